using System.IO.Compression;
using System.IO.Hashing;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Reference.Wire.Batches;

/// <summary>Decompresses exactly one whole member of gzip's format (RFC 1952).</summary>
/// <remarks><see cref="GZipStream"/> accepts a stream that ends before its trailer, which Java refuses. It also reads
/// further members, which librdkafka ignores. So this class reads header and trailer itself.</remarks>
internal sealed class GzipMember : Decompression
{
    private const int FixedHeaderBytes = 10, TrailerBytes = 8;
    private const int ChecksumBit = 0x02, ExtraBit = 0x04, NameBit = 0x08, CommentBit = 0x10, ReservedBits = 0xE0;

    private readonly ReadOnlyMemory<byte> _trailer;
    private readonly Blocks _blocks;
    private readonly DeflateStream _inflater;
    private readonly Crc32 _checksum = new();
    private uint _length;

    public GzipMember(ReadOnlyMemory<byte> records, long maxBytes) : base(maxBytes)
    {
        if (records.Length < FixedHeaderBytes + TrailerBytes
            || records.Span is not [0x1F, 0x8B, 8, var flags, ..] || (flags & ReservedBits) != 0)
            throw Malformed("they aren't in gzip's format");
        (_trailer, records) = (records[^TrailerBytes..], records[..^TrailerBytes]);
        _blocks = new(records[HeaderLength(records.Span, flags)..]);
        _inflater = new(_blocks, CompressionMode.Decompress);
    }

    protected override int Decompress(Span<byte> to)
    {
        var read = _inflater.Read(to);
        _checksum.Append(to[..read]);
        _length += (uint)read;
        if (read > 0) return read;
        if (_blocks.WasTooShort) throw Malformed("the gzip stream ends before its trailer is complete");
        if (!_blocks.IsUsedUp) throw Malformed("other bytes follow the gzip stream");
        return ReadUInt32LittleEndian(_trailer.Span) == _checksum.GetCurrentHashAsUInt32()
            && ReadUInt32LittleEndian(_trailer.Span[sizeof(uint)..]) == _length
            ? 0
            : throw Malformed("the gzip trailer has a wrong checksum or length");
    }

    protected override void Close() => _inflater.Dispose();

    private static int HeaderLength(ReadOnlySpan<byte> bytes, int flags)
    {
        var rest = bytes[FixedHeaderBytes..];
        if ((flags & ExtraBit) != 0) rest = Skip(Skip(rest, sizeof(ushort)), ReadUInt16LittleEndian(rest));
        if ((flags & NameBit) != 0) rest = Skip(Skip(rest, rest.IndexOf((byte)0)), 1);
        if ((flags & CommentBit) != 0) rest = Skip(Skip(rest, rest.IndexOf((byte)0)), 1);
        if ((flags & ChecksumBit) == 0) return bytes.Length - rest.Length;
        var checksum = (ushort)Crc32.HashToUInt32(bytes[..^rest.Length]);
        return TryReadUInt16LittleEndian(rest, out var stated) && stated == checksum
            ? bytes.Length - rest.Length + sizeof(ushort)
            : throw Malformed("the gzip header has a wrong checksum");
    }

    private static ReadOnlySpan<byte> Skip(ReadOnlySpan<byte> bytes, int count) =>
        (uint)count <= bytes.Length ? bytes[count..] : throw Malformed("the gzip header ends too early");

    /// <summary>The compressed blocks. The inflater doesn't say where they end, but it reads only while it needs more.
    /// So the last byte is handed out alone: the blocks are whole if the inflater asks for it, and for nothing after.
    /// </summary>
    private sealed class Blocks(ReadOnlyMemory<byte> rest) : MemoryStream
    {
        public bool IsUsedUp => rest.IsEmpty;

        public bool WasTooShort { get; private set; }

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override int Read(Span<byte> buffer)
        {
            WasTooShort |= rest.IsEmpty;
            var count = Math.Min(buffer.Length, rest.Length > 1 ? rest.Length - 1 : rest.Length);
            rest.Span[..count].CopyTo(buffer);
            rest = rest[count..];
            return count;
        }
    }
}
