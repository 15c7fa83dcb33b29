using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>The file <c>log-folders</c>, which says with which other directories a log directory was last used. A
/// directory that has always been its broker's only one doesn't have the file.</summary>
/// <param name="Own">The random id of this directory. Kafka's <c>directory.id</c> won't do, because operators copy
/// <c>meta.properties</c> into new directories.</param>
/// <param name="All">The ids of all directories of the broker, separated by commas.</param>
/// <param name="Registration">The name by which the broker recognizes its own registration in ZooKeeper.</param>
internal sealed record FolderSet(string Own, string All, string Registration)
{
    public const string Name = "log-folders";

    private const int Version = 1;

    public string[] Members => All.Split(',');

    /// <summary>Returns whether another directory was in use together with this one, and later without it.</summary>
    public bool IsForgottenBy(FolderSet? other) =>
        other is not null && Members.Contains(other.Own) && !other.Members.Contains(Own);

    /// <summary>Returns null if the file doesn't exist.</summary>
    /// <exception cref="UserError">A later release wrote the file.</exception>
    /// <exception cref="CorruptFileException">The file has another format.</exception>
    public static FolderSet? Read(IDisk disk)
    {
        if (!disk.Exists(Name)) return null;
        FormatVersion.RefuseNewer(disk, Name, Version);
        return TextFile.Read(disk, Name).Split('=', '\n')
            is ["version", "1", "folder", var own, "folders", var all, "registration", var registration, ""]
            ? new(own, all, registration)
            : throw new CorruptFileException(Path.Combine(disk.Root, Name), 0, "the file lacks one of its four lines",
                "Delete the file, and start the broker with the same log.dirs as before.");
    }

    public void Write(IDisk disk) =>
        TextFile.Replace(disk, Name, $"version={Version}\nfolder={Own}\nfolders={All}\nregistration={Registration}\n");
}
