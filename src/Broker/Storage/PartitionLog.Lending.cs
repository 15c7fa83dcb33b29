using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>Finds batches that a socket can take straight from their file.</summary>
public sealed partial class PartitionLog
{
    /// <summary>Fewer bytes are copied sooner than their end is found.</summary>
    private const int MinLentBytes = 128 * 1024;

    /// <summary>Returns whole batches as a read does, but leaves them in their file, and may end an index interval
    /// earlier. Returns null if they must be read instead.</summary>
    [Rule("LOG-SEND-1")]
    internal RecordSlice? Lend(long offset, int maxBytes, long below)
    {
        var segment = _segments[IndexOf(offset)];
        // A reader without a cursor has only just begun.
        if (!_cursors.TryFind(segment, offset, out var start) || start < segment.SizeAtOpen) return null;
        if (Math.Min(maxBytes, segment.Size - start) < MinLentBytes) return null;

        var end = segment.Size - start <= maxBytes
            ? segment.Size
            : segment.OffsetIndex.BatchStartUpTo(start + maxBytes);
        if (end - start < MinLentBytes) return null;
        var next = end == segment.Size ? segment.NextOffset : BaseOffsetAt(segment, end);
        if (next <= offset || next > below || segment.Log.Lend(start, end - start) is not { } lent) return null;

        segment.LentUpTo = Math.Max(segment.LentUpTo, end);
        _cursors.Remember(segment, next, end);
        return new(lent, start, end - start) { NextOffset = next };
    }

    private static long BaseOffsetAt(Segment segment, int position)
    {
        Span<byte> header = stackalloc byte[RecordBatch.LengthEnd];
        return segment.Log.Read(position, header) == header.Length ? new RecordBatch(header).BaseOffset : -1;
    }
}
