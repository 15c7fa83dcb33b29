using System.Buffers.Binary;
using System.IO.Hashing;
using Reference.Hosting;
using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>Refuses healthy logs of Apache Kafka that this broker would serve wrongly, or would take for damaged.
/// </summary>
internal static class KafkaLogs
{
    /// <summary>The size of a message of format 0 that has neither key nor value.</summary>
    private const int MinMessageBytes = 26;

    private const string Remedy = "Run Kafka on this folder, and copy the records with a consumer and a producer";

    /// <summary>Looks at a partition's folder without changing it.</summary>
    /// <param name="names">The names in the folder.</param>
    /// <param name="ownUntilMs">The last time at which this broker is known to have written the log. In files that have
    /// changed since, every batch header is read, because only this finds messages of the old formats.</param>
    /// <exception cref="UserError">The broker can't serve the log.</exception>
    [Rule("LOG-DIR-5")]
    public static void RefuseUnsupported(IDisk disk, string folder, IReadOnlyList<string> names, long ownUntilMs)
    {
        foreach (var name in names)
        {
            var suffix = LogFiles.OfSegment(name)?.Suffix;
            if (suffix is not (Segment.LogSuffix or ".log.swap")) continue;
            using var file = disk.Open($"{folder}/{name}", create: false);
            var path = Path.Combine(disk.Root, folder, name);
            if (suffix is Segment.LogSuffix && file.ModifiedMs <= ownUntilMs) continue;
            var size = Walk(file, 0).Size;
            RefuseOldMessage(file, size, path);
            if (suffix is ".log.swap"
                && (size < file.Length || !KafkaLeftovers.HasRightChecksums(disk, $"{folder}/{name}")))
                throw new UserError($"{path} is damaged. Kafka stopped in the middle of a compaction, so the other "
                    + "files may lack records. Move the folder of this partition out of log.dirs, and the broker "
                    + "copies the partition from another replica");
        }
    }

    /// <summary>Follows the headers of a segment's batches as far as they are whole and of format 2. Returns the size
    /// of these batches, and the offset after them.</summary>
    public static (long Size, long End) Walk(IFile file, long baseOffset)
    {
        Span<byte> header = stackalloc byte[RecordBatch.HeaderSize];
        var (at, end, length) = (0L, baseOffset, file.Length);
        while (file.Read(at, header) == header.Length)
        {
            var batch = new RecordBatch(header);
            if (batch.Magic != RecordBatch.CurrentMagic) break;
            if (batch.Size < header.Length || batch.Size > length - at) break;
            (at, end) = (at + batch.Size, batch.NextOffset);
        }
        return (at, end);
    }

    /// <summary>Anything else at this position is damage, which recovery reports.</summary>
    private static void RefuseOldMessage(IFile file, long at, string path)
    {
        Span<byte> header = stackalloc byte[RecordBatch.HeaderSize];
        if (file.Read(at, header) < MinMessageBytes) return;
        var batch = new RecordBatch(header);
        if (batch.Size < MinMessageBytes || batch.Size > file.Length - at) return;
        if (batch.Magic is 0 or 1 && IsIntactMessage(Read(file, at, batch.Size)))
            throw new UserError($"{path} has messages of format {batch.Magic}, which Kafka wrote before version "
                + $"0.11. This broker reads only format 2. {Remedy}");
    }

    /// <summary>In the formats 0 and 1, the length is followed by a CRC-32 of the rest.</summary>
    private static bool IsIntactMessage(ReadOnlySpan<byte> message) =>
        BinaryPrimitives.ReadUInt32BigEndian(message[RecordBatch.LengthEnd..])
            == Crc32.HashToUInt32(message[RecordBatch.MagicAt..]);

    private static byte[] Read(IFile file, long position, int length)
    {
        var bytes = new byte[length];
        file.Read(position, bytes);
        return bytes;
    }
}
