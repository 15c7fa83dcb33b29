using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>Lets any number of files share a limited number of descriptors. A file that hasn't been used for a while
/// gives up its descriptor, and is opened again by its path at its next use. Any thread may use the pool.</summary>
/// <param name="capacity">The most descriptors. Only files that are in use at the same moment can exceed it.</param>
internal sealed partial class FilePool(int capacity)
{
    // The pool keeps this many even if the process is short of descriptors, so that one log can work.
    private const int MinOpen = 6;

    private readonly Gate _gate = new();
    private readonly LinkedList<PooledFile> _open = [];
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _retiring;

    /// <summary>Fails if the last flush of a file does. Its records may be lost, so the broker must stop.</summary>
    public Task Failed => _failed.Task;

    private int Count
    {
        get
        {
            using (_gate.Enter()) return _open.Count;
        }
    }

    /// <summary>Returns a view of a disk whose files belong to this pool.</summary>
    public IDisk Over(IDisk disk) => new PooledDisk(this, disk);

    /// <summary>Returns the disk that <see cref="Over"/> has wrapped, or the disk itself.</summary>
    public static IDisk Beneath(IDisk disk) => disk is PooledDisk pooled ? pooled.Inner : disk;

    /// <summary>Retires a file if the pool is nearly full. The last eighth is for the files that wait for their flush
    /// in the background, so a caller waits for the disk only if those pile up.</summary>
    [Rule("LIMIT-FILES-1")]
    private void MakeRoom(IDisk disk)
    {
        using var uncounted = LoopBudget.Lift();       // The retired files aren't those that the caller works on.
        var isShort = Count >= MinOpen && !disk.HasRoomForFiles;
        do
        {
            (PooledFile Owner, IFile File, bool AtOnce) next;
            using (_gate.Enter())
            {
                var isFull = isShort || _open.Count >= capacity;
                if (!isFull && _open.Count - _retiring < capacity - capacity / 8) return;
                if (Idlest() is not { } idlest) return;
                next = (idlest, idlest.BeginRetiring(), isFull);
            }
            _ = next.Owner.RetireAsync(next.File, next.AtOnce);
        }
        while (Count >= capacity);      // Threads that open files together can overfill the pool.
    }

    /// <summary>Goes round the open files, and returns the first that wasn't used since the last round.</summary>
    private PooledFile? Idlest()
    {
        for (var left = 2 * _open.Count; left > 0; left--)
        {
            var next = _open.First!;
            _open.RemoveFirst();
            _open.AddLast(next);
            if (next.Value.IsIdle()) return next.Value;
        }
        return null;
    }

    private sealed class PooledDisk(FilePool pool, IDisk disk) : IDisk
    {
        public IDisk Inner => disk;

        public string Root => disk.Root;

        public bool HasRoomForFiles => pool.Count >= MinOpen || disk.HasRoomForFiles;

        public bool Exists(string path) => disk.Exists(path);

        bool IDisk.IsCopy(string path) => disk.IsCopy(path);

        public IReadOnlyList<string> List(string folder) => disk.List(folder);

        public void CreateFolder(string folder) => disk.CreateFolder(folder);

        public IFile Open(string path, bool create) => new PooledFile(pool, disk, path, create);

        public void Rename(string from, string to) => disk.Rename(from, to);

        public void RenameFolder(string from, string to) => disk.RenameFolder(from, to);

        public void Delete(string path) => disk.Delete(path);

        public void DeleteFolder(string folder) => disk.DeleteFolder(folder);

        public void FlushFolder(string folder) => disk.FlushFolder(folder);

        public IDisposable? TryLock(string path) => disk.TryLock(path);

        public int? LockedBy(string path) => disk.LockedBy(path);
    }
}
