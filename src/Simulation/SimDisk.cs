using Reference.Ensemble.Storage;
using Reference.Hosting;

namespace Reference.Simulation;

/// <summary>The kinds of simulated disk. Every kind except <see cref="Sound"/> has a deliberate bug, which the
/// simulation must detect.</summary>
public enum DiskKind
{
    /// <summary>The disk works correctly: a flush finishes only after all earlier writes are on disk.</summary>
    Sound,

    /// <summary>The disk reports a log flush as finished before the data has been written. ZooKeeper's setting
    /// <c>forceSync=no</c> has the same effect.</summary>
    FlushesEarly,

    /// <summary>The leader's disk reports a flush of the log as complete while the data is still unwritten. The other
    /// servers' disks work correctly.</summary>
    LeaderFlushesEarly,

    /// <summary>The disk ignores truncations of the log. Records that a server has removed reappear after a
    /// crash.</summary>
    ForgetsTruncation,
}

/// <summary>Simulates a server's disk. After a loss of power, all flushed changes and some of the unflushed changes are
/// still there.</summary>
/// <remarks>If an unflushed change is lost, all later unflushed changes are lost too. The oldest lost write may be
/// torn, so that its first bytes survive.</remarks>
internal sealed class SimDisk(SimWorld world, int server, DiskKind kind)
{
    private const string Log = StorageNames.Folder + "/log.";

    private DiskImage _durable = new();
    private DiskImage _visible = new();
    private List<DiskChange> _changes = [];
    private int _lastFile;

    /// <summary>The flushes that haven't finished yet.</summary>
    public List<PendingFlush> Flushes { get; } = [];

    /// <summary>Returns a view of this disk for one simulated process. After the process has died, the view ignores its
    /// writes.</summary>
    public IDisk Of(SimProcess process) => new View(this, process);

    /// <summary>Simulates a crash of the server. Unflushed data can be lost only if the server also loses
    /// power.</summary>
    public void Crash(bool losesPower)
    {
        Flushes.Clear();
        if (!losesPower) return;
        var keeps = world.Below(_changes.Count(c => !c.IsDurable) + 1);
        foreach (var change in _changes)
        {
            if (change.IsDurable || keeps-- > 0) _durable.Apply(change);
            else if (keeps == -1 && change.Kind == DiskChange.Operation.Write && world.Chance(2))
                _durable.Apply(change with { Bytes = change.Bytes![..world.Below(change.Bytes.Length)] });
        }
        _changes = [];
        _visible = _durable.Copy();
        _durable = _durable.Copy();
    }

    public void Erase()
    {
        Flushes.Clear();
        (_durable, _visible, _changes) = (new(), new(), []);
    }

    public void Complete(PendingFlush flush)
    {
        Flushes.Remove(flush);
        for (var i = 0; i < flush.Changes; i++) MarkDurable(_changes[i], flush.File);
        if (flush.Done is { } done) world.Events.Post(flush.By, done.SetResult);
    }

    private static void MarkDurable(DiskChange change, int file)
    {
        if (!change.ChangesName && change.File == file) change.IsDurable = true;
    }

    private void Change(DiskChange change)
    {
        _changes.Add(change);
        _visible.Apply(change);
    }

    private void FlushNow(int file)
    {
        foreach (var change in _changes) MarkDurable(change, file);
    }

    private Task FlushAsync(SimProcess process, int file, string path)
    {
        var isEarly = path.StartsWith(Log, StringComparison.Ordinal)
            && (kind == DiskKind.FlushesEarly || kind == DiskKind.LeaderFlushesEarly && world.Leads(server));
        var flush = new PendingFlush(process, file, _changes.Count, isEarly ? null : new());
        Flushes.Add(flush);
        return flush.Done?.Task ?? Task.CompletedTask;
    }

    private static string FolderOf(string path) => Path.GetDirectoryName(path) ?? "";

    /// <summary>Describes an unfinished flush of one file. The flush covers only the changes that were made before it
    /// began.</summary>
    internal sealed record PendingFlush(SimProcess By, int File, int Changes, TaskCompletionSource? Done);

    private sealed class View(SimDisk disk, SimProcess process) : IDisk, IDisposable
    {
        public string Root => "";

        public bool Exists(string path) => disk._visible.Names.ContainsKey(path);

        public IReadOnlyList<string> List(string folder) =>
            [.. disk._visible.Names.Keys.Where(n => FolderOf(n) == folder).Select(n => Path.GetFileName(n))];

        public void CreateFolder(string folder)
        {
            // This disk stores no folders, only the full paths of files.
        }

        public IFile Open(string path, bool create)
        {
            if (!disk._visible.Names.TryGetValue(path, out var file))
            {
                if (!create) throw new FileNotFoundException(path);
                file = ++disk._lastFile;
                Change(new(DiskChange.Operation.Create, path, file));
            }
            return new OpenFile(disk, process, path, file);
        }

        public void Rename(string from, string to) => Change(new(DiskChange.Operation.Rename, from, 0, to));

        public void RenameFolder(string from, string to) =>
            throw new NotSupportedException("the ensemble renames no folder");

        public void Delete(string path) => Change(new(DiskChange.Operation.Delete, path, 0));

        public void DeleteFolder(string folder) => throw new NotSupportedException("the ensemble deletes no folder");

        public void FlushFolder(string folder)
        {
            if (process.IsDead) return;
            foreach (var change in disk._changes)
                if (change.ChangesName && FolderOf(change.Path) == folder) change.IsDurable = true;
        }

        public IDisposable? TryLock(string path) => this;

        public int? LockedBy(string path) => null;

        public void Dispose()
        {
            // The lock ends with the process.
        }

        private void Change(DiskChange change)
        {
            if (!process.IsDead) disk.Change(change);
        }
    }

    private sealed class OpenFile(SimDisk disk, SimProcess process, string path, int file) : IFile
    {
        public string Path => path;

        public long Length => disk._visible.Files[file].Length;

        public long ModifiedMs => throw new NotSupportedException("the ensemble doesn't ask how old a file is");

        public int Read(long offset, Span<byte> buffer) => disk._visible.Files[file].Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            if (process.IsDead) return;
            process.World.CountActivity();
            if (disk.Discards(bytes)) return;
            disk.Change(new(DiskChange.Operation.Write, "", file, At: offset, Bytes: bytes.ToArray()));
        }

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
            if (!process.IsDead) disk.Change(new(DiskChange.Operation.SetLength, "", file, At: length));
        }

        public void Preallocate(long length)
        {
            // Preallocate only a little space, because a restarting server reads its whole log file.
            length = Math.Min(length, 32 * 1024);
            if (Length < length) SetLength(length);
            Flush();
        }

        public void Flush()
        {
            if (!process.IsDead) disk.FlushNow(file);
        }

        public Task FlushAsync()
        {
            process.World.CountActivity();
            return process.IsDead ? SimProcess.Never<bool>() : disk.FlushAsync(process, file, path);
        }

        public void Dispose()
        {
            // An open file has no resources.
        }
    }

    /// <summary>Returns whether this simulated disk discards the given write. Only the faulty disk kind
    /// <c>ForgetsTruncation</c> does so, and only for writes that start with a <c>Truncate</c> log record.</summary>
    private bool Discards(ReadOnlySpan<byte> bytes) => kind == DiskKind.ForgetsTruncation && bytes.Length >= 32
        && bytes[27] == (byte)LogRecordKind.Truncate && bytes[24..27].IndexOfAnyExcept((byte)0) < 0;
}
