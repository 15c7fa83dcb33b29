using System.Buffers;
using System.IO.Hashing;
using K4os.Compression.LZ4;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Reference.Wire.Batches;

/// <summary>Decompresses records in LZ4's frame format.</summary>
/// <remarks>All numbers are little-endian. The frame begins with a magic number (int32), the flags (one byte) and the
/// largest size of a block (one byte). If the flags say so, the size of the content follows (int64). The header ends
/// with a checksum of one byte. Each block begins with its length (int32), and the flags tell whether a checksum
/// follows the block. The highest bit of the length marks a block that isn't compressed. The length 0 marks the end.
/// The flags also tell whether a checksum of the content follows it, and whether a block may refer to the 64 KiB before
/// it.</remarks>
public sealed class Lz4Decompression : Decompression
{
    private const uint Magic = 0x184D2204;
    private const int HeaderBytes = 7, ContentSizeBytes = 8, HistoryBytes = 64 * 1024;
    private const int VersionMask = 0xC0, Version = 0x40;
    private const int IndependentBit = 0x20, BlockChecksumBit = 0x10, ContentSizeBit = 0x08, DictionaryBit = 0x01;
    private const int ContentChecksumBit = 0x04, ReservedFlag = 0x02, ReservedSizeBits = 0x8F;
    private const uint UncompressedBit = 1u << 31;

    private readonly int _blockBytes;
    private readonly bool _hasChecksums, _isStrict;
    private readonly long _statedBytes;     // 0 if the frame doesn't state the size of its content
    private readonly XxHash32? _content;
    private readonly byte[]? _history;      // the last decompressed bytes, because blocks may refer to them
    private int _historyLength;
    private long _written;
    private ReadOnlyMemory<byte> _rest;

    public Lz4Decompression(ReadOnlyMemory<byte> records, long maxBytes) : this(records, maxBytes, isStrict: false)
    {
    }

    internal Lz4Decompression(ReadOnlyMemory<byte> records, long maxBytes, bool isStrict) : base(maxBytes)
    {
        var bytes = records.Span;
        if (bytes.Length < HeaderBytes || ReadUInt32LittleEndian(bytes) != Magic)
            throw Malformed("they aren't in LZ4's frame format");
        var (flags, size) = (bytes[4], bytes[5] >> 4 & 7);
        if ((flags & VersionMask) != Version || (flags & DictionaryBit) != 0)
            throw Malformed($"the LZ4 flags {flags:x2} aren't supported");
        if (size < 4) throw Malformed($"the LZ4 block size {size} is invalid");
        var end = HeaderBytes + ((flags & ContentSizeBit) != 0 ? ContentSizeBytes : 0);
        if (bytes.Length < end || ChecksumOf(bytes[4..(end - 1)]) != bytes[end - 1])
            throw Malformed("the LZ4 header is damaged");
        if (isStrict && ((flags & ReservedFlag) != 0 || (bytes[5] & ReservedSizeBits) != 0))
            throw Malformed("the LZ4 header uses reserved bits");
        if (isStrict && (flags & IndependentBit) == 0)
            throw Malformed("the LZ4 blocks are linked, but Java's consumers read only independent blocks");

        _isStrict = isStrict;
        if ((flags & ContentSizeBit) != 0) _statedBytes = ReadInt64LittleEndian(bytes[6..]);
        if (isStrict && (flags & ContentChecksumBit) != 0) _content = new();
        (_blockBytes, _hasChecksums, _rest) = (1 << (8 + 2 * size), (flags & BlockChecksumBit) != 0, records[end..]);
        if ((flags & IndependentBit) == 0) _history = ArrayPool<byte>.Shared.Rent(HistoryBytes);
    }

    protected override int MaxPieceBytes() => _blockBytes;

    protected override int Decompress(Span<byte> to)
    {
        if (_rest.Length < sizeof(uint)) throw Malformed("the LZ4 frame has no end");
        var head = ReadUInt32LittleEndian(_rest.Span);
        if (head == 0)
        {
            if (_isStrict) CheckEnd(_rest.Span[sizeof(uint)..]);
            return 0;
        }
        var length = (int)(head & ~UncompressedBit);
        var next = sizeof(uint) + (long)length + (_hasChecksums ? sizeof(uint) : 0);
        if (length > _blockBytes || next > _rest.Length)
            throw Malformed($"an LZ4 block has the invalid length {length}");

        var block = _rest.Span.Slice(sizeof(uint), length);
        var checksum = _rest.Span[(sizeof(uint) + length)..];
        if (_hasChecksums && XxHash32.HashToUInt32(block) != ReadUInt32LittleEndian(checksum))
            throw Malformed("an LZ4 block is damaged");
        var bytes = (head & UncompressedBit) != 0 ? Copy(block, to) : Decode(block, to[.._blockBytes]);
        if (bytes <= 0) throw Malformed("an LZ4 block is damaged");
        if (_history is not null) AddToHistory(to[..bytes]);
        _content?.Append(to[..bytes]);
        _written += bytes;
        _rest = _rest[(int)next..];
        return bytes;
    }

    protected override void Close()
    {
        if (_history is not null) ArrayPool<byte>.Shared.Return(_history);
    }

    private void CheckEnd(ReadOnlySpan<byte> afterMark)
    {
        if (afterMark.Length > (_content is null ? 0 : sizeof(uint)))
            throw Malformed("other bytes follow the LZ4 frame");
        if (_statedBytes != 0 && _statedBytes != _written)
            throw Malformed($"the LZ4 frame has {_written} bytes, but its header says {_statedBytes}");
        if (_content is null) return;
        if (!TryReadUInt32LittleEndian(afterMark, out var stated) || stated != _content.GetCurrentHashAsUInt32())
            throw Malformed("the LZ4 frame has a wrong checksum of its content");
    }

    private static byte ChecksumOf(ReadOnlySpan<byte> header) => (byte)(XxHash32.HashToUInt32(header) >> 8);

    private int Decode(ReadOnlySpan<byte> block, Span<byte> to) =>
        LZ4Codec.Decode(block, to, _history.AsSpan(0, _historyLength));

    private static int Copy(ReadOnlySpan<byte> block, Span<byte> to)
    {
        block.CopyTo(to);
        return block.Length;
    }

    private void AddToHistory(ReadOnlySpan<byte> written)
    {
        if (written.Length > HistoryBytes) written = written[^HistoryBytes..];
        var kept = Math.Min(_historyLength, HistoryBytes - written.Length);
        _history.AsSpan(_historyLength - kept, kept).CopyTo(_history);
        written.CopyTo(_history.AsSpan(kept));
        _historyLength = kept + written.Length;
    }
}
