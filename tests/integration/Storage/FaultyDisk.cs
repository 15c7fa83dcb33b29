using Reference.Hosting;

namespace Reference.Integration.Storage;

/// <summary>Uses a real disk, but can pretend to be slow, full, or out of file descriptors.</summary>
internal sealed class FaultyDisk(IDisk disk) : IDisk
{
    private const int NoSpace = 28;     // ENOSPC of Linux

    private bool? _hasRoomForFiles;

    /// <summary>Whether the process has enough free file descriptors to keep another log file open. Tests can override
    /// the real value by setting this property.</summary>
    public bool HasRoomForFiles
    {
        get => _hasRoomForFiles ?? disk.HasRoomForFiles;
        set => _hasRoomForFiles = value;
    }

    /// <summary>Returns true for the paths of files whose writes should fail as if the disk were full. The function is
    /// called each time a file is opened.</summary>
    public Func<string, bool> HasNoRoom { get; init; } = _ => false;

    /// <summary>Background flushes wait until this task has completed.</summary>
    public Task BackgroundFlushesWaitFor { get; set; } = Task.CompletedTask;

    /// <summary>Runs before each flush of a folder. A test can throw an exception here to simulate a crash.</summary>
    public Action BeforeFolderFlush { get; set; } = () => { };

    public Action BeforeRename { get; set; } = () => { };

    /// <summary>Runs after each blocking flush of a file, and gets the file's path.</summary>
    public Action<string> AfterFileFlush { get; init; } = _ => { };

    /// <summary>Runs before a file is opened, read, written, flushed or deleted, with that verb and path.</summary>
    public Action<string, string> BeforeUse { get; init; } = (_, _) => { };

    /// <summary>The disk's size and free bytes, or null if it doesn't tell.</summary>
    public (long Total, long Usable)? Space { get; set; }

    (long Total, long Usable)? IDisk.Space => Space;

    public string Root => disk.Root;

    public bool Exists(string path) => disk.Exists(path);

    public IReadOnlyList<string> List(string folder) => disk.List(folder);

    public void CreateFolder(string folder) => disk.CreateFolder(folder);

    public IFile Open(string path, bool create)
    {
        BeforeUse("open", path);
        return new FaultyFile(disk.Open(path, create), HasNoRoom(path), this);
    }

    public void Rename(string from, string to)
    {
        BeforeRename();
        disk.Rename(from, to);
    }

    public void RenameFolder(string from, string to) => disk.RenameFolder(from, to);

    public void Delete(string path)
    {
        BeforeUse("delete", path);
        disk.Delete(path);
    }

    public void DeleteFolder(string folder) => disk.DeleteFolder(folder);

    public void FlushFolder(string folder)
    {
        BeforeFolderFlush();
        disk.FlushFolder(folder);
    }

    public IDisposable? TryLock(string path) => disk.TryLock(path);

    public int? LockedBy(string path) => disk.LockedBy(path);

    /// <summary>A file whose background flushes can be delayed. If the disk is full, each write fails.</summary>
    private sealed class FaultyFile(IFile file, bool isDiskFull, FaultyDisk disk) : IFile
    {
        public string Path => file.Path;

        public long Length => file.Length;

        public long ModifiedMs => file.ModifiedMs;

        public void Backdate(long modifiedMs) => file.Backdate(modifiedMs);

        public int Read(long offset, Span<byte> buffer) => Used("read").Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> bytes) => Writable().Write(offset, bytes);

        public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> parts) => Writable().Write(offset, parts);

        public void SetLength(long length) => file.SetLength(length);

        public void Preallocate(long length) => Writable().Preallocate(length);

        public void Flush()
        {
            Used("flush").Flush();
            disk.AfterFileFlush(Path);
        }

        public Task FlushAsync() => Task.WhenAll(Used("flush").FlushAsync(), disk.BackgroundFlushesWaitFor);

        public void Dispose() => file.Dispose();

        private IFile Writable() => isDiskFull
            ? throw DiskException.Of(Path, new IOException("No space left on device", NoSpace))
            : Used("write");

        private IFile Used(string verb)
        {
            disk.BeforeUse(verb, Path);
            return file;
        }
    }
}
