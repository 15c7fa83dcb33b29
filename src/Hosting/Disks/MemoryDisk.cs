using Names = System.Collections.Immutable.ImmutableSortedDictionary<string, Reference.Hosting.StoredFile?>;

namespace Reference.Hosting;

/// <summary>What an error of a call to a disk would mean.</summary>
internal enum CallKind
{
    Ordinary,

    /// <summary>A write or flush of a file, after whose error nobody knows what the file has.</summary>
    Stores,

    /// <summary>A call that reports no error, such as closing a file.</summary>
    NeverFails,
}

/// <summary>Simulates a disk. A loss of power undoes some of the unflushed changes of each file.</summary>
/// <remarks>Creations, renames and deletions of files become durable in the order in which they happened, as in ext4,
/// unless the disk <see cref="KeepsAnySubset"/>. Flushing one folder therefore also makes such changes in all other
/// folders durable. Only one thread at a time may use the disk.</remarks>
internal class MemoryDisk(IClock clock) : IDisk
{
    private const int NoSpace = 28;
    private static readonly Names Nothing = Names.Empty.WithComparers(StringComparer.Ordinal);

    // Snapshots of the directory tree, from the last flushed snapshot to the current one.
    // Each snapshot maps a file's path to the file, and a folder's path to null.
    private List<Names> _versions = [Nothing];
    private StoredFolder? _tree;

    public string Root { get; init; } = "data";

    /// <summary>A disk without faults, through which sockets read lent files. Without one, none are lent.</summary>
    public MemoryDisk? PageCache { get; set; }

    /// <summary>Whether every change is durable at once, so that the disk needs no memory to undo it.</summary>
    public bool WritesThrough { get; init; }

    /// <summary>Whether flushing a folder makes only the names in that folder durable, which is all that POSIX
    /// promises.</summary>
    public bool FlushesFoldersApart { get; init; }

    /// <summary>Whether a power failure keeps any subset of the unflushed pages and of the changes to names.</summary>
    public bool KeepsAnySubset
    {
        get => _tree is not null;
        init => _tree = value ? new() : null;
    }

    /// <summary>The paths of all files.</summary>
    public IEnumerable<string> Files => from name in Current where name.Value is not null select name.Key;

    /// <summary>How many flushes of files and folders have begun.</summary>
    public long FlushCount { get; private set; }

    /// <summary>The memory that has been allocated for growing files, which a real disk wouldn't need.</summary>
    public long AllocatedBytes { get; private set; }

    private Names Current => _versions[^1];

    public void LosePower(Random random)
    {
        if (_tree is null)
        {
            _versions = [_versions[random.Next(_versions.Count)]];
            foreach (var file in Current.Values) file?.LosePower(random);
            return;
        }
        var keptQuarters = random.Next(4);
        _versions = [Nothing.AddRange(_tree.LosePower(Survives))];
        foreach (var file in Current.Values) file?.LosePages(random, Survives);

        bool Survives() => random.Next(4) < keptQuarters;
    }

    /// <summary>Returns what a power failure could leave at this moment, and leaves this disk as it is.</summary>
    /// <param name="random">Chooses what survives.</param>
    /// <param name="nameOf">Returns a path's name in the copy, or null to leave it out.</param>
    public MemoryDisk CopyAfterPowerLoss(Random random, Func<string, string?> nameOf)
    {
        var names = Nothing.ToBuilder();
        foreach (var (path, file) in _versions[random.Next(_versions.Count)])
            if (nameOf(path) is { } name) names[name] = file?.CopyAfterPowerLoss(random);
        return new(clock) { _versions = [names.ToImmutable()] };
    }

    public void Erase() => (_versions, _tree) = ([Nothing], KeepsAnySubset ? new() : null);

    public StoredFile Find(string path) => Current.GetValueOrDefault(path) ?? throw new FileNotFoundException(path);

    public byte[] BytesOf(string path)
    {
        var bytes = new byte[Find(path).Length];
        Find(path).Read(0, bytes);
        return bytes;
    }

    public bool Exists(string path)
    {
        BeforeCall(path, CallKind.NeverFails);
        return IsFile(path);
    }

    bool IDisk.IsCopy(string path) => Current.GetValueOrDefault(path) is { IsCopy: true };

    public IReadOnlyList<string> List(string folder)
    {
        BeforeCall(folder);
        var (prefix, names) = (folder == "" ? "" : folder + "/", new List<string>());
        foreach (var (path, _) in Current)
            if (path.StartsWith(prefix, StringComparison.Ordinal) && path.IndexOf('/', prefix.Length) < 0)
                names.Add(path[prefix.Length..]);
        return names;
    }

    public void CreateFolder(string folder)
    {
        BeforeCall(folder);
        if (HasFolder(folder)) return;
        CreateFolder(FolderOf(folder));
        BeforeUse(changes: true);
        ParentOf(folder)?.Add(Path.GetFileName(folder), new StoredFolder());
        Change(Current.Add(folder, null));
    }

    public IFile Open(string path, bool create)
    {
        BeforeCall(path);
        BeforeUse(changes: create);
        if (!HasFolder(FolderOf(path))) throw new DirectoryNotFoundException(path);
        if (create && !IsFile(path))
        {
            var file = new StoredFile { ModifiedMs = clock.WallMs };
            ParentOf(path)?.Add(Path.GetFileName(path), file);
            Change(Current.Add(path, file));
        }
        return new OpenFile(this, path, Find(path));
    }

    public void Rename(string from, string to) => Move(from, to, () => Current.Remove(from).SetItem(to, Find(from)));

    public void RenameFolder(string from, string to) => Move(from, to, () => Current.RemoveRange(Below(from))
        .AddRange(Below(from).Select(path => KeyValuePair.Create(to + path[from.Length..], Current[path]))));

    public void Delete(string path) => Move(path, null, () => Current.Remove(path));

    public void DeleteFolder(string folder) => Move(folder, null, () => Current.RemoveRange(Below(folder)));

    public void FlushFolder(string folder)
    {
        BeforeCall(folder);
        BeforeUse(changes: true);
        FlushCount++;
        _tree?.At(folder).Flush();
        if (!FlushesFoldersApart) _versions = [Current];
        else _versions = _versions.ConvertAll(names => names.RemoveRange(names.Where(IsFlushed).Select(n => n.Key))
            .SetItems(Current.Where(IsFlushed)));

        bool IsFlushed(KeyValuePair<string, StoredFile?> name) => name.Value is null || FolderOf(name.Key) == folder;
    }

    /// <summary>Pretends to lock a file. Locking always succeeds, because a simulated machine runs one process at a
    /// time.</summary>
    public IDisposable TryLock(string path) => Open(path, create: true);

    public int? LockedBy(string path) => null;

    (long Total, long Usable)? IDisk.Space => SpaceAt("");

    /// <inheritdoc cref="IDisk.Space"/>
    public virtual (long Total, long Usable)? SpaceAt(string path) => null;

    /// <summary>Precedes each call that a real disk could hold up.</summary>
    protected virtual void BeforeCall(string path, CallKind kind = CallKind.Ordinary)
    {
        // A subclass may block here, or throw.
    }

    /// <summary>Precedes each use of a file, and each change of a name.</summary>
    protected virtual void BeforeUse(bool changes)
    {
        // A subclass may switch threads here, or end the process.
    }

    /// <summary>Returns whether the caller may change the disk. Otherwise its change is dropped.</summary>
    protected virtual bool MayChange() => true;

    /// <summary>Returns how many bytes fit of a write that makes a file longer.</summary>
    protected virtual int RoomFor(string path, int bytes) => bytes;

    /// <summary>Waits as long as an asynchronous flush takes.</summary>
    protected virtual Task WaitForFlush(string path) => Task.CompletedTask;

    /// <summary>Returns whether the disk lies: it reports a file's flush as finished as soon as it begins.</summary>
    protected virtual bool ReportsFlushEarly(string path) => false;

    /// <summary>Returns whether the disk lies: it accepts these bytes, and drops them.</summary>
    protected virtual bool Drops(ReadOnlySpan<byte> bytes) => false;

    private static string FolderOf(string path) => path[..Math.Max(0, path.LastIndexOf('/'))];

    private bool IsFile(string path) => Current.GetValueOrDefault(path) is not null;

    private bool HasFolder(string folder) => folder == "" || Current.ContainsKey(folder);

    /// <summary>Returns the paths of a folder and of everything in it.</summary>
    private IEnumerable<string> Below(string folder) => Current.Keys.Where(path =>
        path.StartsWith(folder, StringComparison.Ordinal) && (path == folder || path[folder.Length] == '/'));

    private StoredFolder? ParentOf(string path) => _tree?.At(FolderOf(path));

    private void Move(string from, string? to, Func<Names> result)
    {
        BeforeCall(from);
        BeforeUse(changes: true);
        if (Current.ContainsKey(from)) ParentOf(from)?.Rename(Path.GetFileName(from), Path.GetFileName(to));
        Change(result());
    }

    private void Change(Names names)
    {
        if (!MayChange()) return;
        if (WritesThrough || KeepsAnySubset) _versions.Clear();
        _versions.Add(names);
    }

    private void Write(string path, StoredFile file, int at, ReadOnlySpan<byte> bytes)
    {
        if (!MayChange() || Drops(bytes)) return;
        var fits = at + bytes.Length > file.Length ? RoomFor(path, bytes.Length) : bytes.Length;
        var capacity = file.Capacity;
        file.Write(at, bytes[..fits]);
        if (file.Capacity > capacity) AllocatedBytes += file.Capacity;
        (file.ModifiedMs, file.IsCopy) = (clock.WallMs, false);
        if (WritesThrough) file.Flush(file.Changes);
        if (fits < bytes.Length) throw DiskException.Of(path, new IOException("no space", NoSpace));
    }

    private async Task FlushAsync(string path, StoredFile file)
    {
        var changes = file.Changes;
        FlushCount++;
        await WaitForFlush(path);
        file.Flush(changes);
    }

    private sealed class OpenFile(MemoryDisk disk, string path, StoredFile file) : IFile
    {
        private bool _isClosed;

        public string Path => path;

        public long Length => Use(changes: false).Length;

        public long ModifiedMs => Use(changes: false).ModifiedMs;

        public int Read(long offset, Span<byte> buffer) => Use(changes: false).Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> bytes) =>
            disk.Write(path, Use(changes: true), (int)offset, bytes);

        public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> parts)
        {
            foreach (var part in parts)
            {
                Write(offset, part.Span);
                offset += part.Length;
            }
        }

        public void SetLength(long length)
        {
            Use(changes: true).SetLength((int)length);
            if (disk.WritesThrough) Flush();
        }

        public void Preallocate(long length)
        {
            if (Length < length) SetLength(length);
            Flush();
        }

        public void Flush()
        {
            var changes = UseAtOnce(changes: true).Changes;
            disk.BeforeCall(path, CallKind.Stores);
            disk.FlushCount++;
            file.Flush(changes);
        }

        public Task FlushAsync()
        {
            var flush = disk.FlushAsync(path, UseAtOnce(changes: true));
            return disk.ReportsFlushEarly(path) ? Task.CompletedTask : flush;
        }

        public void Backdate(long modifiedMs) => file.ModifiedMs = modifiedMs;

        public void Reserve(long offset, long length)
        {
            disk.BeforeCall(path, CallKind.NeverFails);
            file.Reserved = offset + length;
        }

        IFile? IFile.Lend(long offset, int length)
        {
            disk.BeforeCall(path, CallKind.NeverFails);
            return disk.PageCache is { } cache ? new OpenFile(cache, path, file) : null;
        }

        public void Dispose()
        {
            if (_isClosed) return;
            _isClosed = true;
            disk.BeforeCall(path, CallKind.NeverFails);
        }

        /// <summary>A call that has begun ends normally, even if another thread closes the file meanwhile.</summary>
        private StoredFile Use(bool changes)
        {
            UseAtOnce(changes);
            disk.BeforeCall(path, changes ? CallKind.Stores : CallKind.Ordinary);
            return file;
        }

        private StoredFile UseAtOnce(bool changes)
        {
            disk.BeforeUse(changes);
            return _isClosed ? throw new ObjectDisposedException(path) : file;
        }
    }
}
