using System.Buffers.Binary;
using Reference.Replication.Replicas;

namespace Reference.Broker.Storage;

/// <summary>Kafka's file <c>.txnindex</c>, which lists the transactions whose ABORT marker is in one segment.</summary>
/// <remarks>An entry has a version (int16, 0) and the fields of an <see cref="AbortedTransaction"/> in their order, all
/// big-endian. A segment without aborted transactions has no such file.</remarks>
internal static class AbortedIndex
{
    public const string Suffix = ".txnindex";

    /// <summary>Our own file beside the index, with the index's CRC-32C, big-endian.</summary>
    public const string ChecksumSuffix = ".txncrc";

    public const int EntryBytes = 34;

    public static byte[] Format(IReadOnlyList<AbortedTransaction> entries)
    {
        var bytes = new byte[entries.Count * EntryBytes];
        for (var at = 0; at < entries.Count; at++)
        {
            var to = bytes.AsSpan(at * EntryBytes);
            BinaryPrimitives.WriteInt64BigEndian(to[2..], entries[at].ProducerId);
            BinaryPrimitives.WriteInt64BigEndian(to[10..], entries[at].FirstOffset);
            BinaryPrimitives.WriteInt64BigEndian(to[18..], entries[at].LastOffset);
            BinaryPrimitives.WriteInt64BigEndian(to[26..], entries[at].LastStableOffset);
        }
        return bytes;
    }

    /// <summary>Returns null if the bytes can't be the index of the segment with this base offset.</summary>
    public static AbortedTransaction[]? Parse(ReadOnlySpan<byte> bytes, long baseOffset)
    {
        if (bytes.Length % EntryBytes != 0) return null;
        var entries = new AbortedTransaction[bytes.Length / EntryBytes];
        for (var at = 0; at < entries.Length; at++, bytes = bytes[EntryBytes..])
        {
            var entry = entries[at] = new(
                BinaryPrimitives.ReadInt64BigEndian(bytes[2..]), BinaryPrimitives.ReadInt64BigEndian(bytes[10..]),
                BinaryPrimitives.ReadInt64BigEndian(bytes[18..]), BinaryPrimitives.ReadInt64BigEndian(bytes[26..]));
            var isInOrder = entry.LastOffset >= (at == 0 ? baseOffset : entries[at - 1].LastOffset + 1)
                && entry.FirstOffset < entry.LastOffset && entry.LastStableOffset <= entry.LastOffset + 1;
            if (BinaryPrimitives.ReadInt16BigEndian(bytes) != 0 || !isInOrder) return null;
        }
        return entries;
    }
}
