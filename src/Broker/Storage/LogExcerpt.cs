using Microsoft.Win32.SafeHandles;
using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>Whole batches that stay in their file until they are sent. Any one thread may read them.</summary>
/// <remarks>The excerpt has a descriptor of its own, so it outlives retention and compaction. Only a truncation could
/// put other bytes in its place, and after one every read fails.</remarks>
internal sealed class LogExcerpt(IFile file, Func<bool> isIntact) : IFile, IHasHandle
{
    public required int Position { get; init; }

    public required int Bytes { get; init; }

    public required int Records { get; init; }

    /// <summary>The offset after the last record.</summary>
    public required long NextOffset { get; init; }

    /// <summary>The disk's error, if a read has failed.</summary>
    public DiskException? Failure { get; private set; }

    public string Path => file.Path;

    public long Length => file.Length;

    public long ModifiedMs => file.ModifiedMs;

    public SafeFileHandle? Handle => (file as IHasHandle)?.Handle;

    [Rule("LOG-READ-5")]
    public int Read(long offset, Span<byte> buffer)
    {
        try
        {
            var read = file.Read(offset, buffer);
            return isIntact() ? read : throw new IOException($"{Path} was truncated while its records were sent");
        }
        catch (DiskException e)
        {
            Failure = e;
            throw;
        }
    }

    public void Dispose() => file.Dispose();

    void IFile.Write(long offset, ReadOnlySpan<byte> bytes) => throw new NotSupportedException();

    void IFile.Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> parts) => throw new NotSupportedException();

    void IFile.SetLength(long length) => throw new NotSupportedException();

    void IFile.Preallocate(long length) => throw new NotSupportedException();

    void IFile.Flush() => throw new NotSupportedException();

    Task IFile.FlushAsync() => throw new NotSupportedException();
}
