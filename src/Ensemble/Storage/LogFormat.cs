using System.Buffers.Binary;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Storage;

/// <summary>The kinds of records in the ensemble's log.</summary>
public enum LogRecordKind
{
    /// <summary>The record contains a transaction, which is appended to the server's history.</summary>
    Append = 1,

    /// <summary>A log record that truncates the server's history. All transactions after the zxid in this record are
    /// removed.</summary>
    Truncate = 2,

    /// <summary>Marks the point in the transaction log at which a snapshot replaces all earlier transactions. The
    /// marker's zxid identifies the snapshot file. If the log ends with this marker and the snapshot file is missing,
    /// recovery ignores the marker.</summary>
    /// <remarks>The snapshot file gets its final name only after the log record is written. A crash in between leaves a
    /// record without a snapshot.</remarks>
    InstallSnapshot = 3,

    /// <summary>A log record that changes no data. Its presence proves that all earlier records are on disk.</summary>
    Seal = 4,

    /// <summary>Like <see cref="Append"/>, but for a reconfig: the new configuration precedes the
    /// transaction.</summary>
    AppendMembers = 5,
}

public readonly record struct LogRecord(LogRecordKind Kind, Zxid Zxid, ReadOnlyMemory<byte> Payload);

/// <summary>Encodes and decodes the log files of an ensemble server. Each file is named <c>log.ZXID</c>, where ZXID was
/// the next unused zxid when the file was created.</summary>
/// <remarks>All numbers are big-endian. A file begins with a header of 32 bytes: <c>RFZLOG</c>, version int16 (1), the
/// file's sequence number int64, the first zxid int64, four zero bytes, and the CRC-32C of the 28 bytes before. Then
/// come the records. Each begins at a multiple of 8: payload length uint32, CRC-32C of everything else in the record,
/// group start int64, zxid int64, kind int32, four zero bytes, payload, and zeros up to the next multiple of 8. The
/// rest of the file is zeros. <para>Records that are written and synced together are a group. The group start is the
/// offset of the first record of the group. So each record proves that everything before its group was on disk. This is
/// how recovery distinguishes an incomplete write at the end of the log from a damaged byte.</para></remarks>
public static class LogFormat
{
    public const int FileHeader = 32, RecordHeader = 32, Alignment = 8;

    private static ReadOnlySpan<byte> Magic => "RFZLOG\0\u0001"u8;

    public static void WriteFileHeader(Span<byte> header, long sequence, Zxid first)
    {
        header[..FileHeader].Clear();
        Magic.CopyTo(header);
        BinaryPrimitives.WriteInt64BigEndian(header[8..], sequence);
        BinaryPrimitives.WriteInt64BigEndian(header[16..], first.Value);
        BinaryPrimitives.WriteUInt32BigEndian(header[28..], Crc32C.Of(header[..28]));
    }

    public static bool TryReadFileHeader(ReadOnlySpan<byte> header, out long sequence, out Zxid first)
    {
        sequence = header.Length < FileHeader ? 0 : BinaryPrimitives.ReadInt64BigEndian(header[8..]);
        first = header.Length < FileHeader ? Zxid.Zero : new(BinaryPrimitives.ReadInt64BigEndian(header[16..]));
        return header.Length >= FileHeader && header.StartsWith(Magic)
            && BinaryPrimitives.ReadUInt32BigEndian(header[28..]) == Crc32C.Of(header[..28]);
    }

    /// <summary>Returns the size of a log record in bytes, given the size of its payload.</summary>
    public static int SizeOf(int payload) => (RecordHeader + payload + Alignment - 1) / Alignment * Alignment;

    public static void WriteRecord(Span<byte> to, LogRecordKind kind, Zxid zxid, ReadOnlySpan<byte> payload,
        long groupStart)
    {
        to = to[..SizeOf(payload.Length)];
        to[^Alignment..].Clear();
        BinaryPrimitives.WriteInt32BigEndian(to, payload.Length);
        BinaryPrimitives.WriteInt64BigEndian(to[8..], groupStart);
        BinaryPrimitives.WriteInt64BigEndian(to[16..], zxid.Value);
        BinaryPrimitives.WriteInt32BigEndian(to[24..], (int)kind);
        to[28..RecordHeader].Clear();
        payload.CopyTo(to[RecordHeader..]);
        BinaryPrimitives.WriteUInt32BigEndian(to[4..], ChecksumOf(to));
    }

    /// <summary>Reads the log record at a given offset. Returns false if there is no complete and valid record at this
    /// offset.</summary>
    public static bool TryReadRecord(ReadOnlyMemory<byte> content, int offset, out LogRecord record,
        out long groupStart, out int size)
    {
        record = default;
        groupStart = size = 0;
        var span = content.Span[offset..];
        if (span.Length < RecordHeader) return false;
        var length = BinaryPrimitives.ReadUInt32BigEndian(span);
        groupStart = BinaryPrimitives.ReadInt64BigEndian(span[8..]);
        var kind = BinaryPrimitives.ReadInt32BigEndian(span[24..]);
        if (length > span.Length - RecordHeader || kind is < 1 or > 5 || groupStart < FileHeader || groupStart > offset)
            return false;
        size = SizeOf((int)length);
        if (size > span.Length || BinaryPrimitives.ReadUInt32BigEndian(span[4..]) != ChecksumOf(span[..size]))
            return false;
        record = new((LogRecordKind)kind, new(BinaryPrimitives.ReadInt64BigEndian(span[16..])),
            content.Slice(offset + RecordHeader, (int)length));
        return true;
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> record) => Crc32C.Of(Crc32C.Of(record[..4]), record[8..]);
}
