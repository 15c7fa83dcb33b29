using System.Globalization;
using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>The file <c>meta.properties</c>, which says to which broker and cluster a log directory belongs.</summary>
/// <param name="BrokerId">The id of the broker.</param>
/// <param name="ClusterId">The id of the cluster, or null if an older broker version wrote the file.</param>
/// <param name="Directory">The random id of this log directory (<c>directory.id</c>), or null if an older broker
/// version wrote the file.</param>
public sealed record MetaProperties(int BrokerId, string? ClusterId, string? Directory = null)
{
    public const string Name = "meta.properties";

    /// <summary>Reads the file <c>meta.properties</c> from a log directory. Returns null if the file doesn't
    /// exist.</summary>
    /// <exception cref="UserError">The file has another format or version.</exception>
    public static MetaProperties? Read(IDisk disk)
    {
        if (!disk.Exists(Name)) return null;
        Dictionary<string, string> entries = [];
        foreach (var line in PropertiesSyntax.Read(TextFile.Read(disk, Name)))
            if (line is { Key: { } key, Value: { } value }) entries[key] = value.Trim();
        if (entries.GetValueOrDefault("version") == "1")
            throw OfKRaft($"{Path.Combine(disk.Root, Name)}, with its newer format version 1,");
        if (int.TryParse(entries.GetValueOrDefault("version"), CultureInfo.InvariantCulture, out var version)
            && version > 0)
            throw FormatVersion.Newer(disk, Name, version, known: 0);
        return entries.GetValueOrDefault("version") == "0"
            && int.TryParse(
                entries.GetValueOrDefault("broker.id"), NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            ? new(id, entries.GetValueOrDefault("cluster.id"), entries.GetValueOrDefault("directory.id"))
            : throw new UserError($"{Path.Combine(disk.Root, Name)} isn't a meta.properties file of version 0. "
                + $"Choose another log.dirs, or restore the file");
    }

    internal static UserError OfKRaft(string what) => new($"{what} belongs to Kafka's KRaft, whose metadata this "
        + "server can't read. Nothing was changed. Keep that folder, and choose another log.dirs");

    /// <summary>Marks a log directory as belonging to this broker and cluster. Throws an exception if the directory
    /// belongs to another broker or cluster.</summary>
    /// <exception cref="UserError">The log directory belongs to another broker or cluster.</exception>
    public void CheckAndWrite(IDisk disk)
    {
        var stored = Read(disk);
        if (stored is not null && stored.BrokerId != BrokerId)
            throw new UserError($"{disk.Root} belongs to broker {stored.BrokerId} by its {Name}, but broker.id is "
                + $"{BrokerId}. Choose another log.dirs, or set broker.id={stored.BrokerId}");
        if (stored?.ClusterId is not null && stored.ClusterId != ClusterId)
            throw new UserError($"{disk.Root} belongs to cluster {stored.ClusterId} by its {Name}, but the ensemble "
                + $"serves cluster {ClusterId}. Choose another log.dirs or zookeeper.connect");
        if (stored != this) TextFile.Replace(disk, Name, Text);
    }

    /// <summary>Marks a blank folder of a node with <c>process.roles</c>. The line <c>node.id</c> is for scripts:
    /// Bitnami's Helm chart takes the id from it when a pod restarts.</summary>
    internal void WriteForNode(IDisk disk) =>
        TextFile.Replace(disk, Name, string.Create(CultureInfo.InvariantCulture, $"{Text}node.id={BrokerId}\n"));

    private string Text => string.Create(CultureInfo.InvariantCulture,
        $"#\n{PropertiesSyntax.Line("cluster.id", ClusterId)}\nversion=0\nbroker.id={BrokerId}\n"
        + $"{(Directory is null ? "" : $"directory.id={Directory}\n")}");
}
