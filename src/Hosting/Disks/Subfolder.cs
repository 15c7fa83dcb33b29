namespace Reference.Hosting;

/// <summary>A folder of a simulated disk, which a server uses as a disk of its own.</summary>
internal sealed class Subfolder(IDisk disk, string name) : IDisk
{
    /// <summary>Returns the folder at a path that begins with the disk's root.</summary>
    public static IDisk At(IDisk disk, string path) =>
        path == disk.Root ? disk : new Subfolder(disk, path[(disk.Root.Length + 1)..].Replace('\\', '/'));

    public string Root => $"{disk.Root}/{name}";

    bool IDisk.SimulatesStalls => disk.SimulatesStalls;

    (long Total, long Usable)? IDisk.Space => (disk as MemoryDisk)?.SpaceAt(name);

    public bool Exists(string path) => disk.Exists(Full(path));

    bool IDisk.IsCopy(string path) => disk.IsCopy(Full(path));

    public IReadOnlyList<string> List(string folder) => disk.List(Full(folder));

    public void CreateFolder(string folder) => disk.CreateFolder(Full(folder));

    public IFile Open(string path, bool create) => disk.Open(Full(path), create);

    public void Rename(string from, string to) => disk.Rename(Full(from), Full(to));

    public void RenameFolder(string from, string to) => disk.RenameFolder(Full(from), Full(to));

    public void Delete(string path) => disk.Delete(Full(path));

    public void DeleteFolder(string folder) => disk.DeleteFolder(Full(folder));

    public void FlushFolder(string folder) => disk.FlushFolder(Full(folder));

    public IDisposable? TryLock(string path) => disk.TryLock(Full(path));

    public int? LockedBy(string path) => null;

    private string Full(string path) => path == "" ? name : $"{name}/{path}";
}
