namespace Reference.Broker.Storage;

/// <summary>A power failure, which may have kept any subset of a log's unflushed pages.</summary>
/// <param name="FlushedUpTo">All records below this offset were on disk.</param>
/// <param name="Entry">The log's line in the ledger, if it has one.</param>
internal sealed record PowerFailure(long FlushedUpTo, LedgerEntry? Entry)
{
    /// <summary>Whether the log comes from a backup, which may lack a segment that compaction has replaced.</summary>
    public bool IsRestored { get; init; }

    /// <summary>Returns whether it can have destroyed the records from an offset on.</summary>
    public bool Explains(long offset) => offset >= FlushedUpTo;
}

/// <summary>Finds a segment that has lost batches, although later segments have survived. A power failure does that,
/// because a log starts its next segment without waiting for the flush of the last one.</summary>
internal static class TornSegment
{
    /// <summary>Returns the index of the first segment that a power failure has torn, or −1. Changes no file.</summary>
    /// <remarks>Segments are flushed in order, so none after it can have counted as on disk.</remarks>
    [Rule("LOG-RECOVER-1")]
    public static int IndexIn(IReadOnlyList<Segment> segments, PowerFailure failure)
    {
        for (var at = 0; at + 1 < segments.Count; at++)
        {
            var (segment, next) = (segments[at], segments[at + 1].BaseOffset);
            if (next <= failure.FlushedUpTo) continue;
            var (end, isWhole) = Scan(segment, from: -1);
            if (isWhole && failure.IsRestored) continue;
            if (end < next && failure.Explains(end)
                && (!isWhole || failure.Entry is { IsGapless: true } || WasLonger(segment, end))) return at;
        }
        return -1;
    }

    /// <summary>Returns whether a segment ends with a whole batch, but before its indexes and the next segment say.
    /// </summary>
    [Rule("LOG-LEDGER-3")]
    public static bool IsShorterThanIndexes(Segment segment, long next)
    {
        var (end, isWhole) = Scan(segment, from: long.MaxValue);
        return isWhole && end < next && WasLonger(segment, end);
    }

    /// <summary>Reads a segment that isn't recovered yet, as far as its batches are intact.</summary>
    public static (long End, bool IsWhole) Scan(Segment segment, long from)
    {
        using var scanner = from < 0 ? new(segment, 0) : BatchScanner.Near(segment, from);
        var end = segment.BaseOffset;
        while (scanner.MoveNext(verify: true)) end = scanner.LastOffset + 1;
        return (end, scanner.Fault is null);
    }

    /// <summary>Kafka's compaction leaves gaps between segments too. But the indexes are flushed before the next
    /// segment begins, so they can show that batches are missing.</summary>
    private static bool WasLonger(Segment segment, long end) => !segment.IsIndexing
        && ((segment.TimeIndex.Last is ( > 0, var offset) && offset >= end)
            || segment.OffsetIndex.PositionBefore(long.MaxValue) >= Math.Max(segment.Length, 1));
}
