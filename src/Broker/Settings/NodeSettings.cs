using System.Globalization;
using System.Text.RegularExpressions;
using Reference.Hosting;

namespace Reference.Broker.Settings;

/// <summary>A node's KRaft-style settings. A node with the role <c>controller</c> runs a ZooKeeper server.</summary>
/// <param name="ListenerNames">The controllers' listeners. Nodes connect to the first.</param>
internal sealed record NodeSettings(bool IsBroker, bool IsController, ImmutableArray<string> ListenerNames)
{
    /// <summary>The controller's listeners that this node opens.</summary>
    public ImmutableArray<BrokerListener> Listeners { get; init; } = [];

    public ImmutableArray<Voter> Voters { get; init; } = [];

    /// <summary>Where a node finds controllers if it knows no <see cref="Voters"/>.</summary>
    public ImmutableArray<(string Host, int Port)> BootstrapServers { get; init; } = [];

    /// <summary>The setting <c>metadata.log.dir</c>, which contains a controller's ZooKeeper data directory.</summary>
    public string MetadataDir { get; init; } = "";

    /// <summary>The setting <c>controller.quorum.fetch.timeout.ms</c>, after which a silent controller counts as
    /// failed.</summary>
    public int SilenceMs { get; init; }

    /// <summary>After how many transactions a controller takes a snapshot, or null for ZooKeeper's default.</summary>
    public int? SnapCount { get; init; }

    public ImmutableArray<(string Host, int Port)> Controllers =>
        Voters.IsEmpty ? BootstrapServers : [.. Voters.Select(voter => (voter.Host, voter.Port))];

    /// <summary>The key by which the file names the controllers.</summary>
    public string ControllersKey { get; init; } = NodeKeys.Voters;

    /// <summary>The <see cref="Controllers"/> in the form of <c>zookeeper.connect</c>.</summary>
    public string Connect => string.Join(',', Controllers.Select(at => Addresses.Join(at.Host, at.Port)));

    /// <summary>Returns this controller as the voter of a cluster that has no other.</summary>
    public Voter AsOnlyVoter(int id)
    {
        var own = Listeners.First(listener => listener.Name == ListenerNames[0]);
        var (host, port) = own.Advertised ?? (own.Host, own.Port);
        return new(id, host is "" or "0.0.0.0" or "::" ? "localhost" : host, port);
    }
}

/// <summary>A controller that votes, and the address of its listener.</summary>
internal sealed partial record Voter(int Id, string Host, int Port)
{
    public const string ListForm = "a list such as 1@host-1:9093,2@host-2:9093, with no id or address twice";

    /// <summary>Returns the voters of a text in <see cref="ListForm"/>, or none if it has another form.</summary>
    public static ImmutableArray<Voter> ParseAll(IReadOnlyCollection<string> items)
    {
        ImmutableArray<Voter> all = [.. items.Select(Parse).OfType<Voter>()];
        return all.DistinctBy(voter => voter.Id).DistinctBy(voter => (voter.Host, voter.Port)).Count() == items.Count
            ? all
            : [];
    }

    /// <summary>Parses a list of <c>id@host:port:directory</c>. The directory id is ignored, because our servers detect
    /// a replaced disk without it.</summary>
    public static ImmutableArray<Voter> ParseInitial(string list) =>
        ParseAll([.. list.Split(',', StringSplitOptions.TrimEntries).Select(v => DirectoryId().Replace(v, "$1"))])
            is [_, ..] voters
            ? voters
            : throw new UserError($"the initial controllers must be {ListForm}");

    /// <summary>Parses <c>host:port</c>. As in Kafka, a listener name in front is skipped, and an empty host means
    /// localhost.</summary>
    public static (string Host, int Port)? AddressIn(string text)
    {
        text = text.Split("://", 2)[^1];
        var colon = text.LastIndexOf(':');
        if (colon < 0) return null;
        var host = text[..colon] is ['[', .. var inner, ']'] ? inner : colon == 0 ? "localhost" : text[..colon];
        return Addresses.IsHost(host) && NumberIn(text[(colon + 1)..]) is > 0 and <= ushort.MaxValue and var port
            ? (host, port)
            : null;
    }

    public override string ToString() => FormattableString.Invariant($"{Id}@{Addresses.Join(Host, Port)}");

    private static Voter? Parse(string text) =>
        text.Split('@') is [var id, var address] && NumberIn(id) >= 0 && AddressIn(address) is var (host, port)
            ? new(NumberIn(id), host, port)
            : null;

    private static int NumberIn(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;

    [GeneratedRegex("(:[0-9]+):[A-Za-z0-9_-]{22}$")]
    private static partial Regex DirectoryId();
}
