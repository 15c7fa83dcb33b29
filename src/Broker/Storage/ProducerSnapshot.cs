using System.Buffers.Binary;
using Reference.Hosting;
using Reference.Replication.Replicas;

namespace Reference.Broker.Storage;

/// <summary>One entry of a <c>.snapshot</c> file: a producer with one of its batches, or with none if
/// <paramref name="LastOffset"/> is −1.</summary>
internal readonly record struct SnapshotEntry(long ProducerId, short Epoch, int LastSequence, long LastOffset,
    int OffsetDelta, long TimestampMs, int CoordinatorEpoch, long TransactionStart)
{
    public ProducerBatch? Batch => LastOffset < 0 ? null : new(ProducerId, Epoch,
        ProducerBatch.After(LastSequence, -OffsetDelta), OffsetDelta + 1, LastOffset - OffsetDelta);

    /// <summary>Returns an entry for each batch, so that a restart forgets no duplicate. Kafka writes only the last of
    /// them, and when it reads several, the last one counts.</summary>
    public static IEnumerable<SnapshotEntry> Of(long producerId, ProducerState state, long timestampMs)
    {
        var bare = new SnapshotEntry(
            producerId, state.Epoch, -1, -1, 0, timestampMs, state.CoordinatorEpoch, state.TransactionStart);
        return state.Batches.Select(batch => bare with
        {
            LastSequence = batch.LastSequence,
            LastOffset = batch.LastOffset,
            OffsetDelta = batch.Records - 1,
        }).DefaultIfEmpty(bare);
    }
}

/// <summary>Kafka's file <c>.snapshot</c>, which holds the producers of a log up to the offset in its name.</summary>
/// <remarks>All numbers are big-endian: the version (int16, 1), a CRC-32C of the rest, the number of entries (int32),
/// and the fields of each <see cref="SnapshotEntry"/> in their order.</remarks>
internal static class ProducerSnapshot
{
    public const string Suffix = ".snapshot";

    private const short Version = 1;
    private const int CrcAt = 2, CountAt = 6, HeaderBytes = 10, EntryBytes = 46;

    public static byte[] Format(IEnumerable<SnapshotEntry> entries, int count)
    {
        var bytes = new byte[HeaderBytes + count * EntryBytes];
        BinaryPrimitives.WriteInt16BigEndian(bytes, Version);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(CountAt), count);
        foreach (var (at, entry) in entries.Index()) Write(bytes.AsSpan(HeaderBytes + at * EntryBytes), entry);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(CrcAt), Crc32C.Of(bytes.AsSpan(CountAt)));
        return bytes;
    }

    /// <summary>Returns null if the bytes are damaged or of another version.</summary>
    public static IEnumerable<SnapshotEntry>? Parse(byte[] file)
    {
        ReadOnlySpan<byte> bytes = file;
        if (bytes.Length < HeaderBytes || BinaryPrimitives.ReadInt16BigEndian(bytes) != Version) return null;
        if (BinaryPrimitives.ReadUInt32BigEndian(bytes[CrcAt..]) != Crc32C.Of(bytes[CountAt..])) return null;
        var count = BinaryPrimitives.ReadInt32BigEndian(bytes[CountAt..]);
        if ((long)count * EntryBytes != bytes.Length - HeaderBytes) return null;
        return Enumerable.Range(0, count).Select(at => Read(file.AsSpan(HeaderBytes + at * EntryBytes)));
    }

    private static void Write(Span<byte> to, SnapshotEntry entry)
    {
        BinaryPrimitives.WriteInt64BigEndian(to, entry.ProducerId);
        BinaryPrimitives.WriteInt16BigEndian(to[8..], entry.Epoch);
        BinaryPrimitives.WriteInt32BigEndian(to[10..], entry.LastSequence);
        BinaryPrimitives.WriteInt64BigEndian(to[14..], entry.LastOffset);
        BinaryPrimitives.WriteInt32BigEndian(to[22..], entry.OffsetDelta);
        BinaryPrimitives.WriteInt64BigEndian(to[26..], entry.TimestampMs);
        BinaryPrimitives.WriteInt32BigEndian(to[34..], entry.CoordinatorEpoch);
        BinaryPrimitives.WriteInt64BigEndian(to[38..], entry.TransactionStart);
    }

    private static SnapshotEntry Read(ReadOnlySpan<byte> from) => new(
        BinaryPrimitives.ReadInt64BigEndian(from), BinaryPrimitives.ReadInt16BigEndian(from[8..]),
        BinaryPrimitives.ReadInt32BigEndian(from[10..]), BinaryPrimitives.ReadInt64BigEndian(from[14..]),
        BinaryPrimitives.ReadInt32BigEndian(from[22..]), BinaryPrimitives.ReadInt64BigEndian(from[26..]),
        BinaryPrimitives.ReadInt32BigEndian(from[34..]), BinaryPrimitives.ReadInt64BigEndian(from[38..]));
}
