using System.Buffers;
using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

public sealed partial class PartitionLog
{
    /// <summary>Finds the first record at or after the given time. Returns null if there is no such record, or if its
    /// offset isn't below the given limit.</summary>
    public (long Offset, long Timestamp)? FindByTimestamp(long timestamp, long below)
    {
        foreach (var segment in _segments)
        {
            if (segment.MaxTimestamp < timestamp || segment.NextOffset <= StartOffset) continue;
            var from = Math.Max(StartOffset, segment.TimeIndex.OffsetBefore(timestamp));
            using var scanner = new BatchScanner(segment, segment.OffsetIndex.PositionBefore(from));
            while (scanner.MoveNext(verify: false))
            {
                if (scanner.LastOffset < from || scanner.MaxTimestamp < timestamp) continue;
                if (FindInBatch(segment, scanner.Position, scanner.Size, timestamp) is { } found)
                    return found.Offset < below ? found : null;
            }
        }
        return null;
    }

    private (long Offset, long Timestamp)? FindInBatch(Segment segment, int position, int size, long timestamp)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(size);
        var baseOffset = -1L;
        try
        {
            var bytes = buffer.AsMemory(0, segment.Log.Read(position, buffer.AsSpan(0, size)));
            if (BatchFraming.Check(bytes.Span) != BatchFault.None)
                throw SegmentRecovery.Corrupt(segment, position, "the batch has a wrong checksum");
            baseOffset = new RecordBatch(bytes.Span).BaseOffset;
            using var record = new RecordScanner(bytes, BatchCheck.DecompressionLimit(Settings));
            while (record.MoveNext())
            {
                var offset = baseOffset + record.OffsetDelta;
                if (offset >= StartOffset && record.Timestamp >= timestamp) return (offset, record.Timestamp);
            }
        }
        catch (UnreadableRecordsException e)
        {
            ReportUnreadable(segment, position, baseOffset, e.Message);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
        return null;
    }
}
