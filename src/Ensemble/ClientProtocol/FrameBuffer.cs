using System.Buffers;
using System.Buffers.Binary;

namespace Reference.Ensemble.ClientProtocol;

/// <summary>Collects several frames, so that they can be sent in one write. Each frame begins with its length, a
/// big-endian int32.</summary>
public sealed class FrameBuffer : IBufferWriter<byte>, IDisposable
{
    private const int MinCapacity = 4 * 1024, MaxKeptCapacity = 256 * 1024;

    private byte[] _bytes = [];
    private int _frameStart;

    /// <summary>The number of bytes in the buffer.</summary>
    public int Length { get; private set; }

    /// <summary>The size of the buffer's memory in bytes.</summary>
    public int Capacity => _bytes.Length;

    /// <summary>The bytes in the buffer. They stay valid until something else is written to the buffer or the buffer is
    /// cleared.</summary>
    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, Length);

    /// <summary>Begins a frame.</summary>
    public void Begin()
    {
        _frameStart = Length;
        GetSpan(sizeof(int));
        Advance(sizeof(int));
    }

    /// <summary>Completes the current frame by writing its length in front of its content.</summary>
    public void End() =>
        BinaryPrimitives.WriteInt32BigEndian(_bytes.AsSpan(_frameStart), Length - _frameStart - sizeof(int));

    /// <inheritdoc/>
    public void Advance(int count) => Length += count;

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsMemory(Length);
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsSpan(Length);
    }

    /// <summary>Empties the buffer. If the buffer has become unusually large, its memory returns to the memory
    /// pool.</summary>
    public void Clear()
    {
        Length = 0;
        if (_bytes.Length > MaxKeptCapacity) Dispose();
    }

    /// <summary>Returns the buffer's memory to the memory pool.</summary>
    public void Dispose()
    {
        if (_bytes.Length > 0) ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = [];
        Length = 0;
    }

    private void Reserve(int count)
    {
        if (_bytes.Length - Length >= Math.Max(count, 1)) return;
        var needed = Math.Max(MinCapacity, Length + Math.Max(count, 1));
        var larger = ArrayPool<byte>.Shared.Rent(Math.Max(needed, _bytes.Length * 2));
        _bytes.AsSpan(0, Length).CopyTo(larger);
        if (_bytes.Length > 0) ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = larger;
    }
}
