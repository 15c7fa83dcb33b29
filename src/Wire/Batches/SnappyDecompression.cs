using System.Buffers.Binary;
using Snappier;

namespace Reference.Wire.Batches;

/// <summary>Decompresses records that were compressed with Snappy. The compressed data is either a single block, or
/// several blocks in the format of Java clients.</summary>
/// <remarks>The format of Java clients begins with a magic number of eight bytes and two versions (int32). Each block
/// begins with its length (int32).</remarks>
public sealed class SnappyDecompression : Decompression
{
    private const int HeaderBytes = 16;

    /// <summary>The largest possible ratio of a Snappy block's decompressed size to its compressed size. A block that
    /// declares a larger size is rejected before memory is allocated.</summary>
    private const int MaxExpansion = 22;

    private readonly long _maxBytes;
    private readonly bool _isFramed;
    private readonly bool _hasInvalidVersion;
    private ReadOnlyMemory<byte> _rest;

    public SnappyDecompression(ReadOnlyMemory<byte> records, long maxBytes) : base(maxBytes)
    {
        (_maxBytes, _isFramed) = (maxBytes, records.Span.StartsWith(Magic));
        if (_isFramed && records.Length < HeaderBytes) throw Malformed("the Snappy frame ends too early");
        _rest = _isFramed ? records[HeaderBytes..] : records;
        _hasInvalidVersion = _isFramed && BinaryPrimitives.ReadInt32BigEndian(records.Span[Magic.Length..]) < 1;
    }

    /// <summary>Whether to refuse what Google's Snappy library or its Java frames refuse.</summary>
    internal bool IsStrict { get; init; }

    private static ReadOnlySpan<byte> Magic => [0x82, 0x53, 0x4E, 0x41, 0x50, 0x50, 0x59, 0x00];

    protected override int MaxPieceBytes()
    {
        if (_rest.IsEmpty) return 0;
        var block = Block();
        var bytes = Snappy.GetUncompressedLength(block);
        var max = (long)MaxExpansion * block.Length;
        if (bytes < 0 || bytes > max)
            throw Malformed($"a Snappy block of {block.Length} bytes claims to expand to {bytes}");
        return bytes <= _maxBytes ? bytes : throw TooLarge();
    }

    protected override int Decompress(Span<byte> to)
    {
        if (_rest.IsEmpty) return 0;
        var block = Block();
        var bytes = Snappy.Decompress(block, to);
        if (IsStrict && _hasInvalidVersion) throw Malformed("the Snappy frame has a version below 1");
        if (IsStrict && !EndsWithElement(block)) throw Malformed("other bytes follow a Snappy block");
        _rest = _rest[((_isFramed ? sizeof(int) : 0) + block.Length)..];
        return bytes > 0 || _rest.IsEmpty ? bytes : throw Malformed("a Snappy block is empty");
    }

    /// <summary>Returns whether a block ends with a whole element, because Snappier ignores a last one that is cut
    /// short. The two low bits of an element's tag say whether it is a literal, or a copy with 1, 2 or 4 more bytes.
    /// </summary>
    private static bool EndsWithElement(ReadOnlySpan<byte> block)
    {
        const int longestInTag = 60;
        long at = block.IndexOfAnyInRange((byte)0, (byte)0x7F) + 1;      // after the varint with the block's length
        while (at < block.Length)
        {
            int tag = block[(int)at++], kind = tag & 3, length = (tag >> 2) + 1;
            if (kind != 0 || length <= longestInTag)
            {
                at += kind == 0 ? length : 1 << kind >> 1;
                continue;
            }
            long literal = 1;
            for (var i = 0; i < length - longestInTag && at < block.Length; i++)
                literal += (long)block[(int)at++] << 8 * i;
            at += literal;
        }
        return at == block.Length;
    }

    private ReadOnlySpan<byte> Block()
    {
        if (!_isFramed) return _rest.Span;
        var length = _rest.Length < sizeof(int) ? -1 : BinaryPrimitives.ReadInt32BigEndian(_rest.Span);
        if (length <= 0 || length > _rest.Length - sizeof(int)) throw Malformed("the Snappy frame ends too early");
        return _rest.Span.Slice(sizeof(int), length);
    }
}
