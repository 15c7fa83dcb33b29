using System.Buffers;
using Reference.Hosting;
using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

public sealed partial class PartitionLog
{
    /// <summary>Finds the first record at or after the given time. Returns null if there is no such record, or if its
    /// offset isn't below the given limit.</summary>
    public (long Offset, long Timestamp)? FindByTimestamp(long timestamp, long below)
    {
        LoopBudget.AssertOutside("search", Folder);
        foreach (var segment in _segments)
        {
            if (segment.MaxTimestamp < timestamp || segment.NextOffset <= StartOffset) continue;
            var from = Math.Max(StartOffset, segment.TimeIndex.OffsetBefore(timestamp));
            using var scanner = BatchScanner.Near(segment, from);
            while (scanner.MoveToIntact())
            {
                if (scanner.LastOffset < from || scanner.MaxTimestamp < timestamp) continue;
                if (FindInBatch(segment, scanner.Position, scanner.Size, timestamp) is { } found)
                    return found.Offset < below ? found : null;
            }
        }
        return null;
    }

    /// <summary>The first readable offset of each segment, with the time of the segment's last write.</summary>
    internal IEnumerable<(long Offset, long WrittenMs)> SegmentStarts =>
        _segments.Select(segment => (Math.Max(segment.BaseOffset, StartOffset), segment.WrittenMs));

    /// <summary>Returns the largest timestamp of the batches below an offset, or −1 if none has one.</summary>
    internal long MaxTimestampBelow(long below) => _segments
        .Where(segment => segment.BaseOffset < below && segment.NextOffset > StartOffset)
        .Select(segment => MaxTimestampIn(segment, below)).DefaultIfEmpty(-1).Max();

    private long MaxTimestampIn(Segment segment, long below)
    {
        if (segment.BaseOffset >= StartOffset && segment.NextOffset <= below) return segment.MaxTimestamp;
        LoopBudget.AssertOutside("search", Folder);
        return segment.LatestIn(StartOffset, below).Timestamp;
    }

    private (long Offset, long Timestamp)? FindInBatch(Segment segment, int position, int size, long timestamp)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(size);
        var baseOffset = -1L;
        try
        {
            var bytes = buffer.AsMemory(0, segment.Log.Read(position, buffer.AsSpan(0, size)));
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
