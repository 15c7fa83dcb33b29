using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>Stands in for the files of a log that has no folder yet. It is empty, and can't be written.</summary>
internal sealed class MissingFile : IFile
{
    public static readonly MissingFile Instance = new();

    public string Path => "";

    public long Length => 0;

    public long ModifiedMs => 0;

    public int Read(long offset, Span<byte> buffer) => 0;

    public void Write(long offset, ReadOnlySpan<byte> bytes) => throw Refusal();

    public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> parts) => throw Refusal();

    public void SetLength(long length) => throw Refusal();

    public void Preallocate(long length) => throw Refusal();

    public void Flush()
    {
        // Nothing was written.
    }

    public Task FlushAsync() => Task.CompletedTask;

    public void Dispose()
    {
        // Nothing is open.
    }

    private static InvalidOperationException Refusal() => new("a log must get its folder before its first write");
}
