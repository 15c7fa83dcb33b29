namespace Reference.Hosting;

/// <summary>An operation that a disk hasn't finished.</summary>
/// <param name="Root">The log directory.</param>
/// <param name="What">The operation, such as "write".</param>
/// <param name="Path">The file or folder in that directory.</param>
/// <param name="Ticks">The number of periodic checks at which it was still running.</param>
/// <param name="Holds">What the operation blocks.</param>
internal readonly record struct DiskUse(string Root, string What, string Path, int Ticks, Waiting Holds);

internal enum Waiting
{
    /// <summary>Only background work, such as compaction, is blocked.</summary>
    Background,

    /// <summary>Later flushes are blocked, and so are the acknowledgements that wait for them.</summary>
    Flushes,

    /// <summary>An event loop or the log directory's partitions are blocked, and so are their requests.</summary>
    Loop,
}

/// <summary>
/// Wraps a disk, and tracks how long each of its operations has been running. It counts periodic checks instead of
/// elapsed time, so that a paused process doesn't mistake the pause for a disk stall. Each operation first passes
/// <see cref="LoopRule"/> and <see cref="LoopBudget"/>.
/// </summary>
internal sealed class WatchedDisk(IDisk disk) : IDisk
{
    private readonly object _gate = new();
    private readonly List<(long Id, string What, string Path, int Tick, bool HoldsLoop)> _calls = [];
    private readonly LinkedList<string> _flushes = [];
    private long _lastId;
    private int _tick, _oldestFlushTick;

    public string Root => disk.Root;

    public bool HasRoomForFiles
    {
        get
        {
            using (Begin("open", "")) return disk.HasRoomForFiles;
        }
    }

    /// <summary>Returns the underlying disk of a <see cref="WatchedDisk"/>, or any other disk as it is.</summary>
    public static IDisk Beneath(IDisk disk) => disk is WatchedDisk watched ? watched.Inner : disk;

    /// <summary>
    /// Counts one check, and returns the operations that are still running. Background flushes queue, so only the
    /// oldest appears, timed from when it became the oldest.
    /// </summary>
    public List<DiskUse> Tick()
    {
        lock (_gate)
        {
            _tick++;
            var uses = _calls.ConvertAll(call => new DiskUse(
                Root, call.What, call.Path, _tick - call.Tick, call.HoldsLoop ? Waiting.Loop : Waiting.Background));
            if (_flushes.First is { Value: var path })
                uses.Add(new(Root, "flush", path, _tick - _oldestFlushTick, Waiting.Flushes));
            return uses;
        }
    }

    public bool Exists(string path)
    {
        using (Begin("look for", path)) return disk.Exists(path);
    }

    bool IDisk.IsCopy(string path)
    {
        using (Begin("look for", path)) return disk.IsCopy(path);
    }

    public IReadOnlyList<string> List(string folder)
    {
        IReadOnlyList<string> names;
        using (Begin("list", folder)) names = disk.List(folder);
        LoopBudget.CountListed(folder, names);
        return names;
    }

    public void CreateFolder(string folder)
    {
        using (Begin("create", folder)) disk.CreateFolder(folder);
    }

    public IFile Open(string path, bool create)
    {
        using (Begin("open", path)) return new WatchedFile(this, disk.Open(path, create));
    }

    public void Rename(string from, string to)
    {
        using (Begin("rename", from)) disk.Rename(from, to);
    }

    public void RenameFolder(string from, string to)
    {
        using (Begin("rename", from)) disk.RenameFolder(from, to);
    }

    public void Delete(string path)
    {
        using (Begin("delete", path)) disk.Delete(path);
    }

    public void DeleteFolder(string folder)
    {
        LoopBudget.AssertOutside("delete", folder);
        using (Begin("delete", folder)) disk.DeleteFolder(folder);
    }

    public void FlushFolder(string folder)
    {
        using (Begin("flush", folder)) disk.FlushFolder(folder);
    }

    public IDisposable? TryLock(string path)
    {
        using (Begin("lock", path)) return disk.TryLock(path);
    }

    public int? LockedBy(string path)
    {
        using (Begin("read", path)) return disk.LockedBy(path);
    }

    private IDisk Inner => disk;

    private Call Begin(string what, string path, bool waits = true)
    {
        LoopRule.BeforeDiskCall(what, path);
        if (waits) LoopBudget.Count(what, path);
        lock (_gate)
        {
            _calls.Add((++_lastId, what, path, _tick, LoopScope.IsInsideAny));
            return new(this, _lastId);
        }
    }

    private void End(long id)
    {
        lock (_gate)
        {
            var at = _calls.Count - 1;
            while (_calls[at].Id != id) at--;
            _calls.RemoveAt(at);
        }
    }

    private async Task WatchAsync(Task flush, string path)
    {
        LinkedListNode<string> pending = new(path);
        lock (_gate)
        {
            if (_flushes.Count == 0) _oldestFlushTick = _tick;
            _flushes.AddLast(pending);
        }
        try
        {
            await flush.ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                if (pending == _flushes.First) _oldestFlushTick = _tick;
                _flushes.Remove(pending);
            }
        }
    }

    private readonly struct Call(WatchedDisk disk, long id) : IDisposable
    {
        public void Dispose() => disk.End(id);
    }

    private sealed class WatchedFile(WatchedDisk disk, IFile file) : IFile
    {
        public string Path => file.Path;

        public long Length
        {
            get
            {
                using (disk.Begin("measure", Path)) return file.Length;
            }
        }

        public long ModifiedMs
        {
            get
            {
                using (disk.Begin("date", Path)) return file.ModifiedMs;
            }
        }

        public int Read(long offset, Span<byte> buffer)
        {
            using (disk.Begin("read", Path)) return file.Read(offset, buffer);
        }

        IFile? IFile.Lend(long offset, int length)
        {
            using (disk.Begin("read", Path)) return file.Lend(offset, length);
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            using (disk.Begin("write", Path)) file.Write(offset, bytes);
        }

        public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> parts)
        {
            using (disk.Begin("write", Path)) file.Write(offset, parts);
        }

        public void SetLength(long length)
        {
            using (disk.Begin("resize", Path)) file.SetLength(length);
        }

        public void Preallocate(long length)
        {
            using (disk.Begin("resize", Path)) file.Preallocate(length);
        }

        public void Backdate(long modifiedMs)
        {
            using (disk.Begin("date", Path)) file.Backdate(modifiedMs);
        }

        public void Reserve(long offset, long length)
        {
            using (disk.Begin("resize", Path)) file.Reserve(offset, length);
        }

        public void Flush()
        {
            using (disk.Begin("flush", Path)) file.Flush();
        }

        public Task FlushAsync()
        {
            using (disk.Begin("flush", Path, waits: false)) return disk.WatchAsync(file.FlushAsync(), Path);
        }

        public void Dispose()
        {
            using (disk.Begin("close", Path, waits: false)) file.Dispose();
        }
    }
}
