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

    /// <summary>The leader's disk reports that the log is flushed before the data has been written. The other servers'
    /// disks work correctly.</summary>
    LeaderFlushesEarly,

    /// <summary>The disk ignores truncations of the log. Records that a server has removed reappear after a
    /// crash.</summary>
    ForgetsTruncation,
}

/// <summary>Simulates a server's disk. After a loss of power, all flushed changes and some of the unflushed changes are
/// still there.</summary>
/// <remarks>Unflushed changes are lost from the end. A part of the first lost write may be there.</remarks>
internal sealed class SimDisk(SimWorld world, int server, DiskKind kind)
{
    private const string Log = StorageNames.Folder + "/log.";

    private DiskImage _kept = new();
    private DiskImage _seen = new();
    private List<DiskChange> _changes = [];
    private int _lastFile;

    /// <summary>The flushes that haven't finished yet.</summary>
    public List<PendingFlush> Flushes { get; } = [];

    /// <summary>Returns a view of this disk for one simulated process. After the process has died, the view ignores its
    /// writes.</summary>
    public IDisk Of(Life life) => new View(this, life);

    /// <summary>Simulates a crash of the server. Unflushed data can be lost only if the server also loses
    /// power.</summary>
    public void Crash(bool losesPower)
    {
        Flushes.Clear();
        if (!losesPower) return;
        var keeps = world.Below(_changes.Count(c => !c.IsDurable) + 1);
        foreach (var change in _changes)
        {
            if (change.IsDurable || keeps-- > 0) _kept.Make(change);
            else if (keeps == -1 && change.Kind == DiskChange.What.Write && world.Chance(2))
                _kept.Make(change with { Bytes = change.Bytes![..world.Below(change.Bytes.Length)] });
        }
        _changes = [];
        _seen = _kept.Copy();
        _kept = _kept.Copy();
    }

    /// <summary>Deletes all data on the disk.</summary>
    public void Empty()
    {
        Flushes.Clear();
        (_kept, _seen, _changes) = (new(), new(), []);
    }

    /// <summary>Finishes a flush.</summary>
    public void Complete(PendingFlush flush)
    {
        Flushes.Remove(flush);
        for (var i = 0; i < flush.Changes; i++) Keep(_changes[i], flush.File);
        if (flush.Done is { } done) world.Debts.Owe(flush.By, done.SetResult);
    }

    private static void Keep(DiskChange change, int file)
    {
        if (!change.IsOfName && change.File == file) change.IsDurable = true;
    }

    private void Change(DiskChange change)
    {
        _changes.Add(change);
        _seen.Make(change);
    }

    private void FlushNow(int file)
    {
        foreach (var change in _changes) Keep(change, file);
    }

    private Task FlushAsync(Life life, int file, string path)
    {
        var isEarly = path.StartsWith(Log, StringComparison.Ordinal)
            && (kind == DiskKind.FlushesEarly || kind == DiskKind.LeaderFlushesEarly && world.Leads(server));
        var flush = new PendingFlush(life, file, _changes.Count, isEarly ? null : new());
        Flushes.Add(flush);
        return flush.Done?.Task ?? Task.CompletedTask;
    }

    private static string FolderOf(string path) => Path.GetDirectoryName(path) ?? "";

    /// <summary>Describes an unfinished flush of one file. The flush covers only the changes that were made before it
    /// began.</summary>
    internal sealed record PendingFlush(Life By, int File, int Changes, TaskCompletionSource? Done);

    private sealed class View(SimDisk disk, Life life) : IDisk, IDisposable
    {
        public string Root => "";

        public bool Exists(string path) => disk._seen.Names.ContainsKey(path);

        public IReadOnlyList<string> List(string folder) =>
            [.. disk._seen.Names.Keys.Where(name => FolderOf(name) == folder).Select(name => Path.GetFileName(name))];

        public void CreateFolder(string folder)
        {
            // A folder exists if the name of a file contains it.
        }

        public IFile Open(string path, bool create)
        {
            if (!disk._seen.Names.TryGetValue(path, out var file))
            {
                if (!create) throw new FileNotFoundException(path);
                file = ++disk._lastFile;
                Change(new(DiskChange.What.Create, path, file));
            }
            return new OpenFile(disk, life, path, file);
        }

        public void Rename(string from, string to) => Change(new(DiskChange.What.Rename, from, 0, to));

        public void RenameFolder(string from, string to) =>
            throw new NotSupportedException("the ensemble renames no folder");

        public void Delete(string path) => Change(new(DiskChange.What.Delete, path, 0));

        public void DeleteFolder(string folder) => throw new NotSupportedException("the ensemble deletes no folder");

        public void FlushFolder(string folder)
        {
            if (life.IsDead) return;
            foreach (var change in disk._changes)
                if (change.IsOfName && FolderOf(change.Path) == folder) change.IsDurable = true;
        }

        public IDisposable? TryLock(string path) => this;

        public int? LockedBy(string path) => null;

        public void Dispose()
        {
            // The lock ends with the process.
        }

        private void Change(DiskChange change)
        {
            if (!life.IsDead) disk.Change(change);
        }
    }

    private sealed class OpenFile(SimDisk disk, Life life, string path, int file) : IFile
    {
        public string Path => path;

        public long Length => disk._seen.Files[file].Length;

        public long ModifiedMs => throw new NotSupportedException("the ensemble doesn't ask how old a file is");

        public int Read(long offset, Span<byte> buffer) => disk._seen.Files[file].Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            if (life.IsDead) return;
            life.World.Stirred();
            if (disk.Loses(bytes)) return;
            disk.Change(new(DiskChange.What.Write, "", file, At: offset, Bytes: bytes.ToArray()));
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
            if (!life.IsDead) disk.Change(new(DiskChange.What.SetLength, "", file, At: length));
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
            if (!life.IsDead) disk.FlushNow(file);
        }

        public Task FlushAsync()
        {
            life.World.Stirred();
            return life.IsDead ? Life.Never<bool>() : disk.FlushAsync(life, file, path);
        }

        public void Dispose()
        {
            // An open file has no resources.
        }
    }

    /// <summary>Returns whether this simulated disk discards the given write. Only the faulty disk kind
    /// <c>ForgetsTruncation</c> does so, and only for writes that start with a <c>Truncate</c> log record.</summary>
    private bool Loses(ReadOnlySpan<byte> bytes) => kind == DiskKind.ForgetsTruncation && bytes.Length >= 32
        && bytes[27] == (byte)LogRecordKind.Truncate && bytes[24..27].IndexOfAnyExcept((byte)0) < 0;
}
