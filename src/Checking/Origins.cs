using System.Runtime.InteropServices;

namespace Reference.Checking;

/// <summary>Remembers how the explorer first reached each state. So the explorer can later reconstruct the run that
/// led to a state.</summary>
internal sealed class Origins
{
    public const uint None = uint.MaxValue;
    private const int BlockBits = 16;
    private readonly uint[]?[] _parents = new uint[1 << (32 - BlockBits)][];
    private readonly ushort[]?[] _steps = new ushort[1 << (32 - BlockBits)][];
    private int _blocks;

    public (uint From, uint To) NewBlock()
    {
        var block = Interlocked.Increment(ref _blocks) - 1;
        _parents[block] = new uint[1 << BlockBits];
        _steps[block] = new ushort[1 << BlockBits];
        return ((uint)block << BlockBits, ((uint)block + 1) << BlockBits);
    }

    public void Set(uint number, uint parent, int step)
    {
        _parents[number >> BlockBits]![number & ((1 << BlockBits) - 1)] = parent;
        _steps[number >> BlockBits]![number & ((1 << BlockBits) - 1)] = checked((ushort)step);
    }

    public (uint Parent, int Step) Of(uint number) =>
        (_parents[number >> BlockBits]![number & ((1 << BlockBits) - 1)],
            _steps[number >> BlockBits]![number & ((1 << BlockBits) - 1)]);

    public void Save(BinaryWriter to)
    {
        to.Write(_blocks);
        for (var block = 0; block < _blocks; block++)
        {
            to.Write(MemoryMarshal.AsBytes(_parents[block].AsSpan()));
            to.Write(MemoryMarshal.AsBytes(_steps[block].AsSpan()));
        }
    }

    public void Load(BinaryReader from)
    {
        for (var blocks = from.ReadInt32(); _blocks < blocks;)
        {
            NewBlock();
            from.ReadExactly(MemoryMarshal.AsBytes(_parents[_blocks - 1].AsSpan()));
            from.ReadExactly(MemoryMarshal.AsBytes(_steps[_blocks - 1].AsSpan()));
        }
    }
}
