using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;

namespace Reference.Wire.Batches;

/// <summary>One message in format 0 or 1, which clients used before Kafka 0.11.</summary>
/// <remarks>
/// All numbers are big-endian. A compressed message is a <em>wrapper</em>, whose value holds the others.
/// <code>
///  0  offset      int64
///  8  length      int32, of everything after this field
/// 12  checksum    uint32, CRC-32 of everything after this field
/// 16  magic       int8, the format
/// 17  attributes  int8, the codec and the kind of timestamp as in a batch
/// 18  timestamp   int64, only in format 1
///     key         int32 length (−1 means null), then the bytes
///     value       the same
/// </code>
/// </remarks>
internal ref struct OldMessage
{
    private const int CrcAt = 12, AttributesAt = 17, TimestampAt = 18, MinBytes = 26;

    public long Offset, Timestamp;
    public byte Magic, Attributes;
    public bool HasKey, HasValue;
    public ReadOnlySpan<byte> Key, Value;

    public readonly Compression Codec => (Compression)(Attributes & RecordBatch.CompressionMask);

    private readonly int KeyAt => TimestampAt + Magic * sizeof(long);

    /// <summary>Returns whether the bytes begin with a message, and not with a batch.</summary>
    public static bool Begins(ReadOnlySpan<byte> bytes) =>
        bytes.Length > RecordBatch.MagicAt && bytes[RecordBatch.MagicAt] < RecordBatch.CurrentMagic;

    /// <summary>Takes the first message off the bytes.</summary>
    /// <param name="index">The number of the message, for errors.</param>
    /// <exception cref="UnreadableRecordsException">The message is damaged, or of another format.</exception>
    public static OldMessage Read(scoped ref ReadOnlySpan<byte> bytes, int index)
    {
        if (bytes.Length < MinBytes) throw Corrupt(index, "is cut off");
        var size = (long)RecordBatch.LengthEnd + BinaryPrimitives.ReadInt32BigEndian(bytes[RecordBatch.LengthAt..]);
        if (size < MinBytes || size > bytes.Length) throw Corrupt(index, $"claims to have {size} bytes");
        if (!Begins(bytes))
            throw new UnreadableRecordsException(BatchFault.InvalidRecord, index, "the messages differ in format");
        var own = bytes[..(int)size];
        bytes = bytes[own.Length..];
        if (BinaryPrimitives.ReadUInt32BigEndian(own[CrcAt..]) != Crc32.HashToUInt32(own[RecordBatch.MagicAt..]))
            throw Corrupt(index, "has a wrong checksum");

        var message = new OldMessage { Magic = own[RecordBatch.MagicAt], Attributes = own[AttributesAt] };
        message.Offset = BinaryPrimitives.ReadInt64BigEndian(own);
        message.Timestamp = message.Magic == 0 ? -1 : BinaryPrimitives.ReadInt64BigEndian(own[TimestampAt..]);
        var rest = own[message.KeyAt..];
        message.Key = ReadBytes(ref rest, index, out message.HasKey);
        message.Value = ReadBytes(ref rest, index, out message.HasValue);
        return rest.IsEmpty ? message : throw Corrupt(index, "is longer than its key and value");
    }

    /// <summary>Gives an LZ4 frame the checksum of its header that a format expects. In format 0, it wrongly covers
    /// the frame's magic number too.</summary>
    public static void SetLz4Checksum(Span<byte> frame, byte magic)
    {
        const int FlagsAt = 4, ContentSizeBit = 0x08;
        if (frame.Length <= FlagsAt) return;
        var at = FlagsAt + 2 + ((frame[FlagsAt] & ContentSizeBit) != 0 ? sizeof(long) : 0);
        if (at < frame.Length) frame[at] = (byte)(XxHash32.HashToUInt32(frame[(magic == 0 ? 0 : FlagsAt)..at]) >> 8);
    }

    public readonly void Write(IBufferWriter<byte> to)
    {
        var size = KeyAt + 2 * sizeof(int) + Key.Length + Value.Length;
        var bytes = to.GetSpan(size)[..size];
        BinaryPrimitives.WriteInt64BigEndian(bytes, Offset);
        BinaryPrimitives.WriteInt32BigEndian(bytes[RecordBatch.LengthAt..], size - RecordBatch.LengthEnd);
        (bytes[RecordBatch.MagicAt], bytes[AttributesAt]) = (Magic, Attributes);
        if (Magic > 0) BinaryPrimitives.WriteInt64BigEndian(bytes[TimestampAt..], Timestamp);
        WriteBytes(WriteBytes(bytes[KeyAt..], HasKey, Key), HasValue, Value);
        BinaryPrimitives.WriteUInt32BigEndian(bytes[CrcAt..], Crc32.HashToUInt32(bytes[RecordBatch.MagicAt..]));
        to.Advance(size);
    }

    private static ReadOnlySpan<byte> ReadBytes(scoped ref ReadOnlySpan<byte> rest, int index, out bool isThere)
    {
        if (!BinaryPrimitives.TryReadInt32BigEndian(rest, out var length) || length < -1
            || length > rest.Length - sizeof(int)) throw Corrupt(index, "has a key or value of an impossible length");
        isThere = length >= 0;
        var field = rest.Slice(sizeof(int), Math.Max(length, 0));
        rest = rest[(sizeof(int) + field.Length)..];
        return field;
    }

    private static Span<byte> WriteBytes(Span<byte> to, bool isThere, ReadOnlySpan<byte> field)
    {
        BinaryPrimitives.WriteInt32BigEndian(to, isThere ? field.Length : -1);
        field.CopyTo(to[sizeof(int)..]);
        return to[(sizeof(int) + field.Length)..];
    }

    private static UnreadableRecordsException Corrupt(int index, string what) =>
        new(BatchFault.CorruptMessage, index, $"message {index} {what}");
}
