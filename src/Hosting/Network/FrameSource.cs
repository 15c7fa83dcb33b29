using System.Buffers;
using System.Buffers.Binary;

namespace Reference.Hosting;

/// <summary>The content of a received frame, without the length in front of it. Dispose each frame exactly once, so
/// that its memory can be used for other frames.</summary>
public sealed class Frame(ReadOnlyMemory<byte> bytes, Chunk chunk) : IDisposable
{
    public ReadOnlyMemory<byte> Bytes => bytes;

    /// <inheritdoc/>
    public void Dispose() => chunk.Release();
}

/// <summary>A block of memory that several frames can share. The block returns to the memory pool when all its users
/// have released it.</summary>
public sealed class Chunk(int size)
{
    private int _holders = 1;

    public byte[] Bytes { get; } = ArrayPool<byte>.Shared.Rent(size);

    public bool IsShared => Volatile.Read(ref _holders) > 1;

    public void Hold() => Interlocked.Increment(ref _holders);

    public void Release()
    {
        if (Interlocked.Decrement(ref _holders) == 0) ArrayPool<byte>.Shared.Return(Bytes);
    }
}

/// <summary>Reads frames from a connection. Each frame consists of its length (a big-endian int32) and its content. A
/// frame stays valid until it is disposed, even if later frames are read.</summary>
/// <remarks>One read of the connection may return many short frames. A long frame is read directly into its own
/// memory.</remarks>
/// <param name="connection">The connection to read from. The caller disposes it.</param>
/// <param name="maximumLength">The greatest allowed length of a frame in bytes, without the four bytes of the
/// length.</param>
public sealed class FrameSource(IConnection connection, int maximumLength) : IDisposable
{
    private const int Prefix = sizeof(int);
    private const int ChunkBytes = 16 * 1024;

    /// <summary>The size in bytes up to which the receive buffer grows in large steps. Beyond this size, the buffer
    /// grows in smaller steps.</summary>
    /// <remarks>A client can announce a long frame and never send it. The buffer therefore never grows far beyond the
    /// bytes that have arrived.</remarks>
    private const int FastGrowthBytes = 2 * 1024 * 1024, GrowthFactor = 64;

    private Chunk _chunk = new(ChunkBytes);
    private int _start, _end;
    private int _longest;       // of the frames from a server, which is trusted to send that much again

    /// <summary>The limit for the next frame. A server raises it once a client has logged in.</summary>
    internal int MaximumLength { get; set; } = maximumLength;

    /// <summary>A number that changes whenever bytes arrive. Another thread may see it late.</summary>
    internal int Reads { get; private set; }

    /// <summary>Whether a frame has begun to arrive. Another thread may see it late.</summary>
    internal bool HasPart => _end > _start;

    /// <summary>Returns the next frame, or null if the other side has closed the connection.</summary>
    /// <exception cref="MalformedFrameException">The length is negative or too great, or the connection ended within a
    /// frame.</exception>
    /// <exception cref="IOException">The connection broke.</exception>
    public async ValueTask<Frame?> ReadAsync()
    {
        int count;
        while (_end - _start < (count = BytesNeeded()))
        {
            if (count > ChunkBytes && _chunk.Bytes.Length - _start < count && connection is ClientMemory.Client client)
                await client.UntilWithinLimitAsync().ConfigureAwait(false);
            MakeRoom(count);
            var read = await connection.ReadAsync(_chunk.Bytes.AsMemory(_end), default).ConfigureAwait(false);
            Reads++;
            if (read > 0) _end += read;
            else if (_end == _start) return null;
            else throw new MalformedFrameException($"the connection ended after {_end - _start} bytes of a frame");
        }
        if (count > ChunkBytes) connection.SetPartialFrameBytes(0);
        if (count > _longest && connection is not ClientMemory.Client) _longest = count;
        _chunk.Hold();
        var frame = new Frame(_chunk.Bytes.AsMemory(_start + Prefix, count - Prefix), _chunk);
        _start += count;
        return frame;
    }

    /// <inheritdoc/>
    public void Dispose() => _chunk.Release();

    /// <summary>Returns the size of the next frame with its prefix, or only that of the prefix until it has arrived.
    /// </summary>
    private int BytesNeeded()
    {
        if (_end - _start < Prefix) return Prefix;
        var length = BinaryPrimitives.ReadInt32BigEndian(_chunk.Bytes.AsSpan(_start));
        if (length < 0) throw new MalformedFrameException($"a frame has the negative length {length}");
        if (length > MaximumLength)
            throw new MalformedFrameException($"a frame has {length} bytes, more than the {MaximumLength} allowed");
        return Prefix + length;
    }

    /// <summary>Makes sure that the buffer has room for more bytes. The buffer grows step by step while a long frame
    /// arrives.</summary>
    private void MakeRoom(int count)
    {
        var had = _end - _start;
        if (had == 0 && !_chunk.IsShared) _start = _end = 0;
        var growthLimit = Math.Max(2L * Math.Max(had, _longest), Math.Min((long)GrowthFactor * had, FastGrowthBytes));
        var wanted = (int)Math.Max(Math.Min(count, growthLimit), ChunkBytes);
        var hasRoom = _chunk.Bytes.Length - _start >= Math.Min(count, wanted) && _end < _chunk.Bytes.Length;
        if (hasRoom && !IsOversized(count)) return;
        var next = new Chunk(wanted);
        if (count > ChunkBytes) connection.SetPartialFrameBytes(next.Bytes.Length);
        _chunk.Bytes.AsSpan(_start, had).CopyTo(next.Bytes);
        _chunk.Release();
        (_chunk, _start, _end) = (next, 0, had);
    }

    /// <summary>Returns whether the buffer is empty and much larger than the next frame needs.</summary>
    private bool IsOversized(int count) =>
        count <= ChunkBytes && _end == _start && _chunk.Bytes.Length > 4 * ChunkBytes;
}
