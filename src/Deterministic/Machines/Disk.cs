using Reference.Deterministic.Scheduling;
using Reference.Hosting;
using Names = System.Collections.Immutable.ImmutableSortedDictionary<
    string, Reference.Deterministic.Machines.StoredFile?>;

namespace Reference.Deterministic.Machines;

/// <summary>Simulates a disk. A loss of power undoes some of the unflushed changes of each file.</summary>
/// <remarks>Creations, renames and deletions of files become durable in the order in which they happened, as in ext4.
/// Flushing one folder therefore also makes such changes in all other folders durable.</remarks>
internal sealed class Disk(Scheduler scheduler, IClock clock) : IDisk
{
    private const int NoSpace = 28, MinFlushUs = 100, MaxFlushUs = 3000;
    private static readonly Names Nothing = Names.Empty.WithComparers(StringComparer.Ordinal);

    // Snapshots of the directory tree, from the last flushed snapshot to the current one.
    // Each snapshot maps a file's path to the file, and a folder's path to null.
    private List<Names> _versions = [Nothing];

    public string Root => "data";

    /// <summary>Whether the disk is full. On a full disk, every write that would make a file longer fails.</summary>
    public bool IsFull { get; set; }

    /// <summary>The simulated time until which all asynchronous flushes are stalled, in microseconds.</summary>
    public long StalledUntilUs { get; set; }

    /// <summary>How much longer than usual each asynchronous flush takes.</summary>
    public long SlownessUs { get; init; }

    /// <summary>The paths of all files.</summary>
    public IEnumerable<string> Files => Current.Keys.Where(Exists);

    private Names Current => _versions[^1];

    public void LosePower()
    {
        _versions = [_versions[scheduler.Random.Next(_versions.Count)]];
        foreach (var file in Current.Values) file?.LosePower(scheduler.Random);
    }

    public void Erase() => _versions = [Nothing];

    public StoredFile Find(string path) => Current.GetValueOrDefault(path) ?? throw new FileNotFoundException(path);

    public bool Exists(string path) => Current.GetValueOrDefault(path) is not null;

    public IReadOnlyList<string> List(string folder) =>
        [.. Current.Keys.Where(path => FolderOf(path) == folder).Select(path => Path.GetFileName(path))];

    public void CreateFolder(string folder)
    {
        if (HasFolder(folder)) return;
        CreateFolder(FolderOf(folder));
        Change(Current.Add(folder, null));
    }

    public IFile Open(string path, bool create)
    {
        if (!HasFolder(FolderOf(path))) throw new DirectoryNotFoundException(path);
        if (create && !Exists(path)) Change(Current.Add(path, new() { ModifiedMs = clock.WallMs }));
        return new OpenFile(this, path, Find(path));
    }

    public void Rename(string from, string to) => Change(Current.Remove(from).SetItem(to, Find(from)));

    public void RenameFolder(string from, string to) => Change(Current.RemoveRange(Below(from))
        .AddRange(Below(from).Select(path => KeyValuePair.Create(to + path[from.Length..], Current[path]))));

    public void Delete(string path) => Change(Current.Remove(path));

    public void DeleteFolder(string folder) => Change(Current.RemoveRange(Below(folder)));

    public void FlushFolder(string folder) => _versions = [Current];

    /// <summary>Pretends to lock a file. Locking always succeeds, because a simulated machine runs one process at a
    /// time.</summary>
    public IDisposable TryLock(string path) => Open(path, create: true);

    public int? LockedBy(string path) => null;

    private static string FolderOf(string path) => path[..Math.Max(0, path.LastIndexOf('/'))];

    private bool HasFolder(string folder) => folder == "" || Current.ContainsKey(folder);

    /// <summary>Returns the paths of a folder and of everything in it.</summary>
    private IEnumerable<string> Below(string folder) =>
        Current.Keys.Where(path => path == folder || path.StartsWith(folder + "/", StringComparison.Ordinal));

    private void Change(Names names)
    {
        if (scheduler.IsOnOwnThread()) _versions.Add(names);
    }

    private void Write(string path, StoredFile file, int at, ReadOnlySpan<byte> bytes)
    {
        if (!scheduler.IsOnOwnThread()) return;
        var fits = IsFull && at + bytes.Length > file.Length ? scheduler.Random.Next(bytes.Length) : bytes.Length;
        file.Write(at, bytes[..fits]);
        file.ModifiedMs = clock.WallMs;
        if (fits < bytes.Length) throw DiskException.Of(path, new IOException("no space", NoSpace));
    }

    private async Task FlushAsync(StoredFile file)
    {
        var changes = file.Changes;
        var stallUs = Math.Max(0, StalledUntilUs - scheduler.NowUs);
        await Process.Running.Sleep(stallUs + SlownessUs + scheduler.Random.Next(MinFlushUs, MaxFlushUs));
        file.Flush(changes);
    }

    private sealed class OpenFile(Disk disk, string path, StoredFile file) : IFile
    {
        private bool _isClosed;

        public string Path => path;

        public long Length => File.Length;

        public long ModifiedMs => File.ModifiedMs;

        private StoredFile File => _isClosed ? throw new ObjectDisposedException(path) : file;

        public int Read(long offset, Span<byte> buffer) => File.Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> bytes) => disk.Write(path, File, (int)offset, bytes);

        public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> parts)
        {
            foreach (var part in parts)
            {
                Write(offset, part.Span);
                offset += part.Length;
            }
        }

        public void SetLength(long length) => File.SetLength((int)length);

        public void Preallocate(long length)
        {
            if (Length < length) SetLength(length);
            Flush();
        }

        public void Flush() => File.Flush(file.Changes);

        public Task FlushAsync() => disk.FlushAsync(File);

        public void Dispose() => _isClosed = true;
    }
}
