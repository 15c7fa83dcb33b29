using Reference.Hosting;

namespace Reference.Integration.Storage;

/// <summary>A disk that keeps the case of names but ignores it, as macOS and Windows do.</summary>
internal sealed class CaseFoldingDisk(IDisk disk) : IDisk
{
    public string Root => disk.Root;

    public bool Exists(string path) => disk.Exists(Stored(path));

    public IReadOnlyList<string> List(string folder) => disk.List(Stored(folder));

    public void CreateFolder(string folder) => disk.CreateFolder(Stored(folder));

    public IFile Open(string path, bool create) => disk.Open(Stored(path), create);

    public void Rename(string from, string to) => disk.Rename(Stored(from), Stored(to));

    public void RenameFolder(string from, string to) => disk.RenameFolder(Stored(from), Stored(to));

    public void Delete(string path) => disk.Delete(Stored(path));

    public void DeleteFolder(string folder) => disk.DeleteFolder(Stored(folder));

    public void FlushFolder(string folder) => disk.FlushFolder(Stored(folder));

    public IDisposable? TryLock(string path) => disk.TryLock(Stored(path));

    public int? LockedBy(string path) => disk.LockedBy(Stored(path));

    private string Stored(string path) => path.Split('/').Aggregate("", (folder, name) => Path.Combine(folder,
        disk.List(folder).FirstOrDefault(other => other.Equals(name, StringComparison.OrdinalIgnoreCase), name)));
}
