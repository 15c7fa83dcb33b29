namespace Reference.Hosting;

/// <summary>A folder on disk where a server keeps its files. Data that wasn't flushed can be lost in a crash.</summary>
/// <remarks>Paths are relative to this folder, and use '/'. All errors are of type <see cref="IOException"/>.</remarks>
public interface IDisk
{
    /// <summary>The path of the folder, for use in log messages and error messages.</summary>
    string Root { get; }

    /// <summary>Whether the process has enough free file descriptors to keep another log file open.</summary>
    bool HasRoomForFiles => true;

    /// <summary>Whether this is a simulated disk whose calls can block, like those of a real one.</summary>
    internal bool SimulatesStalls => false;

    /// <summary>The size of the file system and its free space in bytes, or null if they are unknown.</summary>
    internal (long Total, long Usable)? Space => null;

    /// <summary>Returns whether a file with this path exists.</summary>
    bool Exists(string path);

    /// <summary>Returns whether a file was put here by a tool that keeps modification times, such as <c>tar</c>, and
    /// hasn't been written since. Returns false if the file system can't tell.</summary>
    internal bool IsCopy(string path) => false;

    /// <summary>Returns the names of all files and folders in a folder, in ordinal order. The list is empty if the
    /// folder doesn't exist.</summary>
    IReadOnlyList<string> List(string folder);

    /// <summary>Creates a folder. Also creates its parent folders if they don't exist.</summary>
    void CreateFolder(string folder);

    /// <summary>Opens a file for reading and writing.</summary>
    /// <param name="path">The path of the file.</param>
    /// <param name="create">Whether to create an empty file if the file is missing.</param>
    /// <exception cref="FileNotFoundException">The file is missing, and <paramref name="create"/> is false.</exception>
    IFile Open(string path, bool create);

    /// <summary>Renames a file in one atomic step. An existing file with the new name is replaced.</summary>
    /// <remarks>A crash may undo the change until <see cref="FlushFolder"/> is called.</remarks>
    void Rename(string from, string to);

    /// <summary>Renames a folder. Until <see cref="FlushFolder"/> is called, a crash can undo the renaming.</summary>
    void RenameFolder(string from, string to);

    /// <summary>Lets only this process's user read and write a file.</summary>
    internal void KeepPrivate(string path)
    {
        // Only a real file system has other users.
    }

    /// <summary>Deletes a file if it exists.</summary>
    void Delete(string path);

    /// <summary>Deletes a folder and all its files. Does nothing if the folder doesn't exist.</summary>
    void DeleteFolder(string folder);

    /// <summary>Makes the creation, renaming and deletion of files in a folder durable. Otherwise a crash could undo
    /// these changes.</summary>
    void FlushFolder(string folder);

    /// <summary>Reserves this folder for the current process by locking a file. Returns null if another process has
    /// reserved the folder.</summary>
    /// <remarks>The lock ends when it is disposed, or when the process ends.</remarks>
    /// <param name="path">The path of the lock file.</param>
    IDisposable? TryLock(string path);

    /// <summary>Returns the id of the process that has locked the folder, or null if the id is unknown.</summary>
    int? LockedBy(string path);
}

/// <summary>An open file. Written data can be lost in a crash until <see cref="Flush"/> is called.</summary>
public interface IFile : IDisposable
{
    /// <summary>The path that was used to open the file.</summary>
    string Path { get; }

    /// <summary>The length of the file in bytes.</summary>
    long Length { get; }

    /// <summary>The time of the last write, in milliseconds since 1970 (Unix time).</summary>
    long ModifiedMs { get; }

    /// <summary>Reads bytes from an offset in the file, until the buffer is full or the file ends. Returns how many
    /// bytes were read.</summary>
    int Read(long offset, Span<byte> buffer);

    /// <summary>Writes bytes at an offset in the file. The file grows if necessary.</summary>
    void Write(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>Writes several pieces of data one after another, beginning at an offset in the file. If possible, one
    /// system call writes all pieces.</summary>
    void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> parts);

    /// <summary>Changes the length of the file. If the file grows, the new bytes are zeros.</summary>
    void SetLength(long length);

    /// <summary>Extends the file with zeros in advance. Later flushes are faster, because the length of the file then
    /// stays the same.</summary>
    void Preallocate(long length);

    /// <summary>Asks for space on the disk for bytes that will be appended. The file keeps its length and content, and
    /// <see cref="SetLength"/> gives the space back. It never fails, because the writes work without it.</summary>
    void Reserve(long offset, long length)
    {
        // Only a real file system gains from it.
    }

    /// <summary>Sets <see cref="ModifiedMs"/> to an earlier time, if the system allows that.</summary>
    void Backdate(long modifiedMs)
    {
        // The file then merely seems younger.
    }

    /// <summary>Brings some bytes into the page cache, and returns a file from which a connection can send them
    /// without a copy. That file stays open until it is disposed itself. Returns null if the system can't do this.
    /// </summary>
    internal IFile? Lend(long offset, int length) => null;

    /// <summary>Makes all written data durable. Blocks the thread until the disk has finished.</summary>
    void Flush();

    /// <summary>Flushes all previously written data to disk, without blocking the caller's thread.</summary>
    Task FlushAsync();
}
