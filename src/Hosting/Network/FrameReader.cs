using System.Buffers;
using System.Buffers.Binary;

namespace Reference.Hosting;

/// <summary>Reports that a received frame is invalid. The receiver then closes the connection.</summary>
public sealed class MalformedFrameException(string reason) : IOException(reason);

/// <summary>Reads frames from a connection. Each frame consists of its length (a big-endian int32) and its
/// content.</summary>
/// <param name="connection">The connection to read from. The caller disposes it.</param>
/// <param name="maximumLength">The greatest allowed length of a frame in bytes, without the four bytes of the
/// length.</param>
/// <param name="capacity">The usual size of the buffer in bytes. A longer frame gets a larger buffer, but only for this
/// frame.</param>
public sealed class FrameReader(IConnection connection, int maximumLength, int capacity = 16 * 1024) : IDisposable
{
    private const int Prefix = sizeof(int);
    private const int GrowthFactor = 64, FastGrowthBytes = 2 * 1024 * 1024;
    // a buffer that is larger than the capacity by more than this factor returns to the pool after the long frame
    private const int OversizeFactor = 4;

    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(capacity);
    private int _start, _end;

    /// <summary>The received bytes that <see cref="TryRead"/> hasn't returned as part of a frame yet.</summary>
    public ReadOnlyMemory<byte> Buffered => _buffer.AsMemory(_start, _end - _start);

    /// <summary>Is called when a part of a frame has arrived, and the reader must wait for more. It tells a slow link
    /// from a silent one.</summary>
    internal Action? PartArrived { get; set; }

    /// <summary>Takes the next frame from the buffer. Returns false if the frame hasn't arrived completely. The frame
    /// stays valid until <see cref="FillAsync"/> or <see cref="ReadAsync"/> is called.</summary>
    /// <exception cref="MalformedFrameException">The length of the frame is negative or too great.</exception>
    public bool TryRead(out ReadOnlyMemory<byte> frame)
    {
        frame = default;
        if (_end - _start < Prefix) return false;
        var length = Length();
        if (_end - _start - Prefix < length) return false;
        frame = _buffer.AsMemory(_start + Prefix, length);
        _start += Prefix + length;
        return true;
    }

    /// <summary>Waits until the buffer contains a given number of bytes. Returns false if the other side closes the
    /// connection before these bytes arrive.</summary>
    /// <exception cref="IOException">The connection broke.</exception>
    public async ValueTask<bool> FillAsync(int count)
    {
        do
        {
            if (GrowthLimit(count) > _buffer.Length && connection is ClientMemory.Client client)
                await client.UntilWithinLimitAsync().ConfigureAwait(false);
            Reserve(GrowthLimit(count));
            if (_end - _start >= count) break;
            if (count > capacity) connection.SetPartialFrameBytes(_buffer.Length);
            if (_end > _start) PartArrived?.Invoke();
            var read = await connection.ReadAsync(_buffer.AsMemory(_end), default).ConfigureAwait(false);
            if (read == 0) return false;
            _end += read;
        }
        while (_end - _start < count);
        if (count > capacity) connection.SetPartialFrameBytes(0);
        return true;
    }

    /// <summary>Waits until the next frame has arrived completely, so that <see cref="TryRead"/> can return it. Returns
    /// false if the other side has closed the connection.</summary>
    /// <exception cref="MalformedFrameException">The length is negative or too great, or the connection ended within a
    /// frame.</exception>
    /// <exception cref="IOException">The connection broke.</exception>
    public async ValueTask<bool> ReadAsync()
    {
        if (await FillAsync(Prefix).ConfigureAwait(false) && await FillAsync(Prefix + Length()).ConfigureAwait(false))
            return true;
        if (_end > _start)
            throw new MalformedFrameException($"the connection ended after {_end - _start} bytes of a frame");
        return false;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
        _start = _end = 0;
    }

    /// <summary>Returns the size to which the buffer may grow now. This limit depends on how many bytes have actually
    /// arrived, because a client could announce a long frame and never send it.</summary>
    private int GrowthLimit(int count)
    {
        long had = _end - _start;
        var limit = Math.Max(2 * had, Math.Min(GrowthFactor * had, FastGrowthBytes));
        return (int)Math.Min(count, Math.Max(capacity, limit));
    }

    private int Length()
    {
        var length = BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(_start));
        if (length < 0) throw new MalformedFrameException($"a frame has the negative length {length}");
        if (length > maximumLength)
            throw new MalformedFrameException($"a frame has {length} bytes, more than the {maximumLength} allowed");
        return length;
    }

    private void Reserve(int count)
    {
        var waiting = _end - _start;
        if (_buffer.Length < count) Move(count);
        else if (_buffer.Length > OversizeFactor * capacity && Math.Max(waiting, count) <= capacity) Move(capacity);
        else if (_start > 0 && (waiting == 0 || _buffer.Length - _start < count)) Compact();

        void Move(int size)
        {
            var other = ArrayPool<byte>.Shared.Rent(size);
            Buffered.Span.CopyTo(other);
            ArrayPool<byte>.Shared.Return(_buffer);
            (_buffer, _start, _end) = (other, 0, waiting);
        }

        void Compact()
        {
            Buffered.Span.CopyTo(_buffer);
            (_start, _end) = (0, waiting);
        }
    }
}
