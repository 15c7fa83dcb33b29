using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>Finds batches that a socket can take straight from their file.</summary>
public sealed partial class PartitionLog
{
    /// <summary>Returns whole batches as a read does, but leaves them in their file, and may end an index interval
    /// earlier. Returns null if they must be read instead.</summary>
    /// <param name="isCommitted">Whether the leader must report damage in these batches itself.</param>
    [Rule("LOG-SEND-1")]
    internal RecordSlice? Lend(long offset, int maxBytes, long below, bool isCommitted = true,
        int minBytes = StorageLimits.DefaultMinLentBytes)
    {
        var segment = _segments[IndexOf(offset)];
        if (Math.Min(maxBytes, segment.Size - segment.SizeAtOpen) < minBytes) return null;
        if (!_cursors.TryFind(segment, offset, out var start)) start = segment.Find(offset).Position;
        // A follower asks again if it has found damage, which only a read can report.
        if (start < segment.SizeAtOpen || (isCommitted && start == segment.LentFrom)) return null;

        var end = segment.Size - start <= maxBytes
            ? segment.Size
            : segment.OffsetIndex.BatchStartUpTo(start + maxBytes);
        if (end - start < minBytes) return null;
        var next = end == segment.Size ? segment.NextOffset : BaseOffsetAt(segment, end);
        if (next <= offset || next > below || !HasRightEnds(segment, start..end, offset, next)
            || segment.Log.Lend(start, end - start) is not { } lent) return null;

        if (isCommitted) segment.LentFrom = start;
        segment.LentUpTo = Math.Max(segment.LentUpTo, end);
        _cursors.Remember(segment, next, end);
        return new(lent, start, end - start) { NextOffset = next };
    }

    /// <summary>Exchanges batches that were read and verified for their place in the file, if the system can.</summary>
    [Rule("LOG-SEND-1")]
    internal RecordSlice LendInstead(RecordSlice read)
    {
        var segment = _segments[IndexOf(read.NextOffset - 1)];
        if (LendLoaded(segment, read.Position, read.Length) is not { } lent) return read;
        read.Release();
        return lent with { NextOffset = read.NextOffset, Records = read.Records };
    }

    /// <summary>Lends bytes that a read has just brought into the page cache.</summary>
    private static RecordSlice? LendLoaded(Segment segment, int position, int length)
    {
        if (segment.Log.Lend(position, length: 0) is not { } lent) return null;
        segment.LentUpTo = Math.Max(segment.LentUpTo, position + length);
        return new(lent, position, length);
    }

    /// <summary>A cut within a segment's first batch would leave an empty file, and no new segment could take its name.
    /// So if the file is lent, the cut moves to the segment's start, which deletes it.</summary>
    [Rule("LOG-SEND-2")]
    private long CutSparingLent(long offset) =>
        _segments[IndexOf(offset)] is { LentUpTo: > 0 } segment
        && BatchStartAt(offset) < offset && segment.EndBelow(offset) == segment.BaseOffset
            ? segment.BaseOffset
            : offset;

    /// <summary>No checksum covers offsets and epochs. The follower compares a batch's with those of its neighbours,
    /// which the first and the last one lack.</summary>
    [Rule("LOG-READ-5")]
    private bool HasRightEnds(Segment segment, Range bytes, long offset, long next)
    {
        Span<byte> header = stackalloc byte[RecordBatch.HeaderSize];
        segment.Log.Read(bytes.Start.Value, header);
        var first = new RecordBatch(header);
        var listed = Epochs.LastBefore(next);
        if (first.BaseOffset != offset || (listed != -1 && listed != first.LeaderEpoch)) return false;
        using var last = BatchScanner.Near(segment, next - 1);
        while (last.MoveNext(verify: false))
            if (last.Position + last.Size >= bytes.End.Value)
                return last.LastOffset == next - 1 && last.LeaderEpoch == first.LeaderEpoch;
        return false;
    }

    private static long BaseOffsetAt(Segment segment, int position)
    {
        Span<byte> header = stackalloc byte[RecordBatch.LengthEnd];
        return segment.Log.Read(position, header) == header.Length ? new RecordBatch(header).BaseOffset : -1;
    }
}
