namespace Reference.Broker.Storage;

/// <summary>Finds a segment whose end a power failure has destroyed, although later segments have survived. That
/// happens because a log starts its next segment without waiting for the flush of the last one.</summary>
internal static class TornSegment
{
    /// <summary>Returns the index of the first such segment, or −1. Changes no file.</summary>
    /// <remarks>Segments are flushed in order, so none after it can have counted as on disk.</remarks>
    /// <param name="flushedUpTo">All records below this offset were on disk.</param>
    [Rule("LOG-RECOVER-1")]
    public static int IndexIn(IReadOnlyList<Segment> segments, long flushedUpTo)
    {
        for (var at = 0; at + 1 < segments.Count; at++)
        {
            var (segment, next) = (segments[at], segments[at + 1].BaseOffset);
            if (next <= flushedUpTo) continue;
            using var scanner = new BatchScanner(segment, 0);
            var end = segment.BaseOffset;
            while (scanner.MoveNext(verify: true)) end = scanner.LastOffset + 1;
            if (end >= next) continue;
            var isExplained = scanner.Fault is null ? WasLonger(segment, end) : !scanner.HasLaterBatch(end);
            if (isExplained && end >= flushedUpTo) return at;
        }
        return -1;
    }

    /// <summary>Compaction leaves gaps between segments too. But the indexes are flushed before the next segment
    /// begins, so they can show that batches are missing.</summary>
    private static bool WasLonger(Segment segment, long end) =>
        (segment.TimeIndex.Count > 0 && segment.TimeIndex.Last.Offset >= end)
        || !segment.OffsetIndex.Fits(segment.Log.Length);
}
