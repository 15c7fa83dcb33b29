using Reference.Hosting;

namespace Reference.Ensemble.Storage;

/// <summary>
/// Presents <c>dataDir</c> and <c>dataLogDir</c> as one folder. The transaction logs are in <c>dataLogDir</c>, and all
/// other files in <c>dataDir</c>.
/// </summary>
/// <remarks>The file <c>logEnd</c> is in <c>dataDir</c>, so that an outdated <c>dataLogDir</c> is detected.</remarks>
internal sealed class SplitDisk(IDisk data, IDisk logs) : IDisk
{
    public string Root => data.Root;

    /// <summary>Returns the full path of a file, for messages.</summary>
    public static string FullPath(IDisk disk, string path) =>
        Path.Combine((disk is SplitDisk split ? split.Of(path) : disk).Root, path);

    /// <summary>Returns the disk that has the log files.</summary>
    public static IDisk OfLog(IDisk disk) => disk is SplitDisk split ? split.Of(StorageNames.LogPrefix) : disk;

    public bool Exists(string path) => Of(path).Exists(path);

    bool IDisk.IsCopy(string path) => Of(path).IsCopy(path);

    public IReadOnlyList<string> List(string folder) =>
    [
        .. data.List(folder).Where(name => Of($"{folder}/{name}") == data)
            .Concat(logs.List(folder).Where(name => Of($"{folder}/{name}") == logs)).Order(StringComparer.Ordinal),
    ];

    public void CreateFolder(string folder)
    {
        data.CreateFolder(folder);
        logs.CreateFolder(folder);
    }

    public IFile Open(string path, bool create) => Of(path).Open(path, create);

    public void Rename(string from, string to) => Of(from).Rename(from, to);

    public void RenameFolder(string from, string to) =>
        throw new NotSupportedException("the ensemble renames no folder");

    public void Delete(string path) => Of(path).Delete(path);

    public void DeleteFolder(string folder) => throw new NotSupportedException("the ensemble deletes no folder");

    public void FlushFolder(string folder)
    {
        logs.FlushFolder(folder);
        data.FlushFolder(folder);
    }

    public IDisposable? TryLock(string path) => data.TryLock(path);

    public int? LockedBy(string path) => data.LockedBy(path);

    private IDisk Of(string path) => path.StartsWith(StorageNames.LogPrefix, StringComparison.Ordinal) ? logs : data;
}
