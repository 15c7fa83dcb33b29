using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Wire.Messages;

namespace Reference.Commands;

/// <summary>The startup configuration derived from a <see cref="Container"/>. Computing it changes no file.</summary>
internal abstract class ContainerStartupPlan(Properties config)
{
    /// <summary>A log message that says which data directory <see cref="ImageFolders"/> chose, if there was a
    /// choice.</summary>
    public string? FolderChoice { get; init; }

    /// <summary>The JAAS file that the config names, if the image has to write it.</summary>
    public (string Path, string Text)? Jaas { get; init; }

    /// <summary>Writes the JAAS file, readable only by the current user, and returns a copy of the config.</summary>
    public Properties OpenConfig()
    {
        if (Jaas is var (path, text))
        {
            var draft = Path.GetTempFileName();
            File.WriteAllText(draft, text);
            File.Move(draft, path, overwrite: true);
        }
        return config.Copy();
    }
}

internal sealed class EnsemblePlan(Properties config) : ContainerStartupPlan(config)
{
    /// <summary>The server's id, or null if <c>myid</c> has it or none is needed.</summary>
    public int? Id { get; init; }
}

internal sealed class BrokerPlan(Properties config) : ContainerStartupPlan(config)
{
    public required StorageFormatPlan Format { get; init; }

    public required ImmutableArray<FirstUser> Users { get; init; }

    /// <summary>The topics to create once the broker serves.</summary>
    public required ImmutableArray<CreatableTopic> Topics { get; init; }

    /// <summary>Parses the config, and adds the two settings that have no config key.</summary>
    public BrokerSettings SettingsFrom(Properties opened) =>
        BrokerSettings.From(opened) with { FirstUsers = Users };
}
