using System.Buffers;
using Reference.Zab;

namespace Reference.Wire.Peers;

/// <summary>Copies the bytes of small transactions into blocks that they share. A history keeps them long enough for
/// the garbage collector to move each twice, which costs far less for one block than for a hundred arrays.</summary>
internal sealed class PayloadStore
{
    private const int BlockBytes = 16 * 1024, MaxSharedBytes = BlockBytes / 16;

    private Memory<byte> _free;

    public Payload Copy(ReadOnlyMemory<byte> bytes) => Copy(new ReadOnlySequence<byte>(bytes));

    public Payload Copy(in ReadOnlySequence<byte> bytes)
    {
        if (bytes.Length > MaxSharedBytes) return new(bytes.ToArray());
        var length = (int)bytes.Length;
        if (length > _free.Length) _free = new byte[BlockBytes];
        var copy = _free[..length];
        bytes.CopyTo(copy.Span);
        _free = _free[length..];
        return new(copy);
    }
}
