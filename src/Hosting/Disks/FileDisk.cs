using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Reference.Hosting;

/// <summary>A folder in the machine's file system, where a server keeps its files. Some tests use a simulated disk
/// instead.</summary>
/// <remarks>If the operating system refuses an operation, the error is a <see cref="DiskException"/>. Its message names
/// the file and says what to do.</remarks>
public sealed class FileDisk : IDisk, IDisposable
{
    private const int WouldBlock = 11, WouldBlockOfMac = 35, SharingViolationOfWindows = unchecked((int)0x80070020);
    private const int AccessDeniedOfWindows = unchecked((int)0x80070005), LongestPauseMs = 2048;

    /// <summary>A prime, so that partitions of different topics spread as well as those of one.</summary>
    private const int Flushers = 17;

    private readonly Flusher[] _flushers = [.. Enumerable.Range(0, Flushers).Select(_ => new Flusher())];

    /// <summary>Gives access to a folder, and creates the folder if it doesn't exist.</summary>
    /// <exception cref="DiskException">The folder can't be created.</exception>
    public FileDisk(string root) : this(root, creates: true)
    {
    }

    private FileDisk(string root, bool creates)
    {
        Root = Path.GetFullPath(root);
        if (creates) MakeFolder(Root);
    }

    /// <summary>Gives access to a folder that may not exist.</summary>
    internal static IDisk At(string root) => new FileDisk(root, creates: false);

    /// <inheritdoc/>
    public string Root { get; }

    /// <inheritdoc/>
    public bool HasRoomForFiles
    {
        get
        {
            if (!OperatingSystem.IsLinux()) return true;
            using var next = Posix.OpenIgnoringLock(Root);
            return next is not null && Descriptors.IsForLogs(next.DangerousGetHandle());
        }
    }

    (long Total, long Usable)? IDisk.Space
    {
        get
        {
            try
            {
                var drive = new DriveInfo(Root);
                return drive.TotalSize > 0 ? (drive.TotalSize, ReservedBlocks.UsableBytes(Root, drive)) : null;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
            {
                return null;
            }
        }
    }

    /// <inheritdoc/>
    public bool Exists(string path) => File.Exists(Full(path));

    bool IDisk.IsCopy(string path) => Posix.WasCreatedAfterLastWrite(Full(path));

    /// <inheritdoc/>
    public IReadOnlyList<string> List(string folder)
    {
        string[] names = [];
        RunIfPresent(folder, Directory.Exists, full =>
            names = [.. Directory.EnumerateFileSystemEntries(full).Select(entry => Path.GetFileName(entry)!)]);
        Array.Sort(names, StringComparer.Ordinal);
        return names;
    }

    /// <inheritdoc/>
    public void CreateFolder(string folder) => MakeFolder(Full(folder));

    void IDisk.KeepPrivate(string path)
    {
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(Full(path), UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    /// <inheritdoc/>
    public IFile Open(string path, bool create) => RunOnPath(path, full =>
    {
        var mode = create ? FileMode.OpenOrCreate : FileMode.Open;
        var share = FileShare.ReadWrite | FileShare.Delete;
        var flusher = FlusherOf(Path.GetDirectoryName(path.AsSpan()));
        return new OpenFile(path, full, File.OpenHandle(full, mode, FileAccess.ReadWrite, share), flusher);
    });

    /// <inheritdoc/>
    public void Rename(string from, string to) => Move(to, full => File.Move(Full(from), full, overwrite: true));

    /// <inheritdoc/>
    public void RenameFolder(string from, string to) => Move(to, full => Directory.Move(Full(from), full));

    /// <inheritdoc/>
    public void Delete(string path) => RunIfPresent(path, File.Exists, File.Delete);

    /// <inheritdoc/>
    public void DeleteFolder(string folder) =>
        RunIfPresent(folder, Directory.Exists, full => Directory.Delete(full, recursive: true));

    /// <inheritdoc/>
    public void FlushFolder(string folder) => RunOnPath(folder, Posix.FlushFolder);

    /// <inheritdoc/>
    public IDisposable? TryLock(string path) => RunOnPath(path, full =>
    {
        SafeFileHandle handle;
        try
        {
            // Windows enforces the lock, so it must let others read who holds it.
            var share = OperatingSystem.IsWindows() ? FileShare.Read : FileShare.None;
            handle = File.OpenHandle(full, FileMode.OpenOrCreate, FileAccess.ReadWrite, share);
        }
        catch (IOException e) when (e.HResult is WouldBlock or WouldBlockOfMac or SharingViolationOfWindows)
        {
            return null;
        }

        try
        {
            RandomAccess.SetLength(handle, 0);
            RandomAccess.Write(handle, Encoding.ASCII.GetBytes($"{Environment.ProcessId}\n"), 0);
            return handle;
        }
        catch (IOException)
        {
            handle.Dispose();
            throw;
        }
    });

    /// <inheritdoc/>
    public int? LockedBy(string path)
    {
        using var handle = Posix.OpenIgnoringLock(Full(path));
        if (handle is null) return null;
        Span<byte> text = stackalloc byte[16];
        var length = RandomAccess.Read(handle, text, 0);
        return int.TryParse(Encoding.ASCII.GetString(text[..length]), out var pid) ? pid : null;
    }

    /// <inheritdoc/>
    public void Dispose() => Array.ForEach(_flushers, flusher => flusher.Dispose());

    /// <summary>Code that awaits the result continues on the thread that flushes a folder's files.</summary>
    internal Flusher.Turn OnOwnThread(string folder) => new(FlusherOf(folder));

    /// <summary>Returns the descriptor of a file that <see cref="IFile.Lend"/> has returned, or else null.</summary>
    internal static SafeFileHandle? HandleOfLent(IFile file) => (file as OpenFile)?.Lender;

    /// <summary>Different folders are flushed at the same time, because a disk and a file system's journal serve many
    /// flushes in little more time than one. A file keeps to one thread, since Linux tells only one of two concurrent
    /// flushes that a write has failed.</summary>
    private Flusher FlusherOf(ReadOnlySpan<char> folder)
    {
        var number = 0;
        foreach (var c in folder) number = (number * 10 + c) % Flushers;
        return _flushers[number];
    }

    private string Full(string path) => Path.Combine(Root, path);

    private static void MakeFolder(string full)
    {
        try
        {
            Directory.CreateDirectory(full);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DiskException.OfFolder(full, e);
        }
    }

    /// <summary>Windows neither replaces an open file, nor renames a folder that holds one. A flush in the background
    /// or a virus scanner can keep a file open that we have closed, so this waits for them.</summary>
    private void Move(string to, Action<string> move) => RunOnPath(to, full =>
    {
        for (var pauseMs = 1; ; pauseMs *= 2)
        {
            try
            {
                move(full);
                return;
            }
            catch (Exception e) when (OperatingSystem.IsWindows() && pauseMs <= LongestPauseMs
                && e.HResult is AccessDeniedOfWindows or SharingViolationOfWindows)
            {
                Thread.Sleep(pauseMs);
            }
        }
    });

    private void RunIfPresent(string path, Func<string, bool> exists, Action<string> act) => RunOnPath(path, full =>
    {
        try
        {
            if (exists(full)) act(full);
        }
        catch (DirectoryNotFoundException)
        {
            // Another thread has renamed or deleted the folder since the check.
        }
    });

    private void RunOnPath(string path, Action<string> act) => RunOnPath(path, full =>
    {
        act(full);
        return true;
    });

    private T RunOnPath<T>(string path, Func<string, T> act)
    {
        var full = Full(path);
        try
        {
            return act(full);
        }
        catch (Exception e) when (DiskException.CanExplain(e))
        {
            throw DiskException.Of(full, e);
        }
    }

    private sealed class OpenFile(string path, string full, SafeFileHandle handle, Flusher flusher) : IFile
    {
        /// <summary>Linux gives a long write blocks of memory that are as long. Those are slower to fill, because they
        /// exceed the processor's cache, and a virtual machine may first have to get them back from its host.</summary>
        private const int LongWriteBytes = 512 << 10, PieceBytes = 256 << 10;

        private const int ZerosLength = 64 * 1024;
        private static readonly byte[] Zeros = new byte[ZerosLength];

        private bool _isReturned;

        public string Path { get; } = path;

        /// <summary>The descriptor that this file keeps open without owning it.</summary>
        public SafeFileHandle? Lender { get; private init; }

        public long Length => RandomAccess.GetLength(handle);

        public long ModifiedMs => new DateTimeOffset(File.GetLastWriteTimeUtc(handle)).ToUnixTimeMilliseconds();

        public int Read(long offset, Span<byte> buffer)
        {
            try
            {
                var total = 0;
                while (total < buffer.Length)
                {
                    var read = RandomAccess.Read(handle, buffer[total..], offset + total);
                    if (read == 0) break;
                    total += read;
                }
                return total;
            }
            catch (Exception e) when (DiskException.CanExplain(e))
            {
                throw DiskException.Of(full, e);
            }
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            try
            {
                for (var isLong = bytes.Length > LongWriteBytes; isLong && bytes.Length > PieceBytes;)
                {
                    var piece = PieceBytes - (int)(offset % PieceBytes);
                    RandomAccess.Write(handle, bytes[..piece], offset);
                    bytes = bytes[piece..];
                    offset += piece;
                }
                RandomAccess.Write(handle, bytes, offset);
            }
            catch (Exception e) when (DiskException.CanExplain(e))
            {
                throw DiskException.Of(full, e);
            }
        }

        public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> parts)
        {
            try
            {
                RandomAccess.Write(handle, parts, offset);
            }
            catch (Exception e) when (DiskException.CanExplain(e))
            {
                throw DiskException.Of(full, e);
            }
        }

        public void SetLength(long length)
        {
            try
            {
                // Once a file was cut to nothing, ext4 writes all of it out at the next close, even before a deletion.
                if (length > 0 || Length > 0) RandomAccess.SetLength(handle, length);
            }
            catch (Exception e) when (DiskException.CanExplain(e))
            {
                throw DiskException.Of(full, e);
            }
        }

        public void Preallocate(long length)
        {
            var at = Length;
            if (at >= length) return;
            for (; at < length; at += ZerosLength) Write(at, Zeros.AsSpan(0, (int)Math.Min(ZerosLength, length - at)));
            Flush();
        }

        public void Reserve(long offset, long length) => Posix.Reserve(handle, offset, length);

        public void Backdate(long modifiedMs)
        {
            try
            {
                File.SetLastWriteTimeUtc(handle, DateTime.UnixEpoch.AddMilliseconds(modifiedMs));
            }
            catch (Exception e) when (DiskException.CanExplain(e))
            {
                // Only a file's owner may do this.
            }
        }

        public void Flush()
        {
            try
            {
                Posix.FlushData(handle);
            }
            catch (Exception e) when (DiskException.CanExplain(e))
            {
                throw DiskException.Of(full, e);
            }
        }

        public Task FlushAsync() => flusher.FlushAsync(handle, full);

        IFile? IFile.Lend(long offset, int length)
        {
            if (!Posix.TryLoad(handle, offset, length)) return null;
            var isHeld = false;
            handle.DangerousAddRef(ref isHeld);
            return new OpenFile(Path, full, handle, flusher) { Lender = handle };
        }

        public void Dispose()
        {
            if (Lender is null) handle.Dispose();
            else if (!Interlocked.Exchange(ref _isReturned, true)) Lender.DangerousRelease();
        }
    }
}
