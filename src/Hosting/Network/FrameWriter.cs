using System.Buffers;
using System.Buffers.Binary;

namespace Reference.Hosting;

/// <summary>Writes frames to a connection. Each frame consists of its length (a big-endian int32) and its
/// content.</summary>
/// <remarks>One thread at a time may add and flush frames, and it never waits for the network. Frames that are flushed
/// during a write are sent together in the next write. Three buffers take turns: the first is being filled, the second
/// waits, and the third is being written. After they have grown to the size that the traffic needs, nothing more is
/// allocated.</remarks>
/// <param name="connection">The connection to write to. The caller disposes it.</param>
/// <param name="broken">Gets the error if the connection breaks. After that, all frames are dropped.</param>
public sealed class FrameWriter(IConnection connection, Action<IOException> broken) : IBufferWriter<byte>
{
    private const int Prefix = sizeof(int);

    private readonly object _gate = new();
    private Bytes _filling = new(), _flushed = new(), _writing = new();
    private int _frameStart;
    private bool _busy, _broken;
    private TaskCompletionSource? _drained;

    /// <summary>The number of bytes that the caller has flushed, but that the connection hasn't sent yet. The number
    /// grows if the receiver reads too slowly.</summary>
    public long UnsentBytes
    {
        get
        {
            lock (_gate) return _flushed.Count + (_busy ? _writing.Count : 0);
        }
    }

    /// <summary>Begins a frame. The caller then writes the content of the frame, and calls <see cref="End"/>.</summary>
    public void Begin()
    {
        _frameStart = _filling.Count;
        GetSpan(Prefix);
        Advance(Prefix);
    }

    /// <summary>Completes the current frame by writing its length in front of its content.</summary>
    public void End() =>
        BinaryPrimitives.WriteInt32BigEndian(_filling.Span[_frameStart..], _filling.Count - _frameStart - Prefix);

    /// <summary>Discards everything that was written since the last call of <see cref="Begin"/>.</summary>
    public void Cancel() => _filling.Count = _frameStart;

    /// <summary>Writes bytes without a length in front of them, for example a response in plain text.</summary>
    public void WriteRaw(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(GetSpan(bytes.Length));
        Advance(bytes.Length);
    }

    /// <summary>Starts to send all complete frames, without waiting for the network. If an earlier write is still in
    /// progress, the frames are sent after it.</summary>
    public void Flush()
    {
        if (_filling.Count == 0) return;
        lock (_gate)
        {
            if (_broken) _filling.Count = 0;
            else if (_flushed.Count == 0) (_filling, _flushed) = (_flushed, _filling);
            else _flushed.Take(_filling);
            if (_busy || _broken) return;
            _busy = true;
        }
        _ = WriteAllAsync();
    }

    /// <summary>Waits until all flushed frames have been sent, or until the connection breaks.</summary>
    public Task DrainedAsync()
    {
        lock (_gate)
        {
            if (!_busy) return Task.CompletedTask;
            _drained ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            return _drained.Task;
        }
    }

    /// <inheritdoc/>
    public void Advance(int count) => _filling.Count += count;

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0) => _filling.Reserve(sizeHint);

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0) => _filling.Reserve(sizeHint).Span;

    private async Task WriteAllAsync()
    {
        try
        {
            while (TakeFlushed()) await connection.WriteAsync(_writing.Written, default).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Break();
            broken(e as IOException ?? new IOException($"a frame can't be sent: {e.Message}", e));
        }
    }

    private bool TakeFlushed()
    {
        TaskCompletionSource? drained;
        lock (_gate)
        {
            _writing.Clear();
            if (_flushed.Count > 0)
            {
                (_writing, _flushed) = (_flushed, _writing);
                return true;
            }
            _busy = false;
            (drained, _drained) = (_drained, null);
        }
        drained?.SetResult();
        return false;
    }

    private void Break()
    {
        TaskCompletionSource? drained;
        lock (_gate)
        {
            (_broken, _busy) = (true, false);
            _flushed.Clear();
            (drained, _drained) = (_drained, null);
        }
        drained?.SetResult();
    }

    private sealed class Bytes
    {
        private const int Initial = 4 * 1024, MaxRetained = 1024 * 1024;

        private byte[] _bytes = ArrayPool<byte>.Shared.Rent(Initial);

        public int Count { get; set; }

        public Span<byte> Span => _bytes.AsSpan(0, Count);

        public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, Count);

        public Memory<byte> Reserve(int sizeHint)
        {
            var needed = Count + Math.Max(sizeHint, 1);
            if (needed > _bytes.Length) Resize(Math.Max(needed, _bytes.Length * 2));
            return _bytes.AsMemory(Count);
        }

        public void Take(Bytes other)
        {
            other.Span.CopyTo(Reserve(other.Count).Span);
            Count += other.Count;
            other.Clear();
        }

        public void Clear()
        {
            Count = 0;
            if (_bytes.Length > MaxRetained) Resize(Initial);
        }

        private void Resize(int size)
        {
            var other = ArrayPool<byte>.Shared.Rent(size);
            Span.CopyTo(other);
            ArrayPool<byte>.Shared.Return(_bytes);
            _bytes = other;
        }
    }
}
