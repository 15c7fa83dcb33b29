using Reference.Broker.Nodes;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Wire.Messages;

namespace Reference.Commands;

/// <summary>What the usual images' scripts do for a broker besides writing its file.</summary>
internal sealed class ImageStart
{
    /// <summary>The default of Apache's image. It is fixed, so that all nodes agree without a variable.</summary>
    private const string DefaultCluster = "5L6g3nShT-eMCtK--X86sw";

    /// <summary>The id with which new folders are formatted, or null for the default.</summary>
    public string? Cluster { get; set; }

    /// <summary>Whether folders that are formatted with another id keep it. Otherwise they are refused.</summary>
    public bool StoredClusterWins { get; set; }

    /// <summary>As for <c>kafka-storage format --initial-controllers</c>.</summary>
    public string? InitialControllers { get; set; }

    public List<FirstUser> Users { get; } = [];

    public List<CreatableTopic> Topics { get; } = [];

    /// <inheritdoc cref="BrokerSettings.FitsInternalTopics"/>
    public bool FitsInternalTopics { get; set; }

    /// <summary>Formats a node's new folders, and returns the settings to start with.</summary>
    /// <exception cref="UserError">The folders are another node's.</exception>
    public BrokerSettings Prepare(BrokerSettings settings)
    {
        settings = settings with { FitsInternalTopics = FitsInternalTopics };
        if (settings.Node is not { } node) return settings with { FirstUsers = [.. Users] };
        var storage = new NodeStorage(settings);
        var cluster = storage.ReadCluster(StoredClusterWins ? null : Cluster) ?? Cluster ?? DefaultCluster;
        storage.Format(cluster,
            !node.Voters.IsEmpty || !node.IsController ? []
            : InitialControllers is { } list ? StorageTool.InitialControllers(list)
            : StorageTool.IsOwnBootstrapServer(node) ? [node.AsOnlyVoter(settings.BrokerId)]
            : [],
            Users);
        return settings;
    }
}
