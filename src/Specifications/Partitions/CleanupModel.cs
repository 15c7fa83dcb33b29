using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Specifies which log segments are deleted by retention, and which are rewritten by compaction.</summary>
/// <param name="segments">All segments of the log, oldest first.</param>
/// <param name="committed">The records below this offset are committed and on disk.</param>
/// <param name="nowMs">The current time.</param>
internal sealed class CleanupModel(ImmutableArray<SegmentShape> segments, long committed, long nowMs)
{
    /// <summary>Returns the segments that retention must delete (LOG-RETAIN-1).</summary>
    public IEnumerable<SegmentShape> Expired(RetentionSettings settings) => segments.TakeWhile((segment, at) =>
    {
        var isTooOld = settings.Ms != Absent.Number && AgeOf(segment) > settings.Ms;
        var isSurplus = settings.Bytes != Absent.Number && SizeOf(segments.Skip(at + 1)) >= settings.Bytes;
        return segment.Bytes > 0 && segment.EndOffset <= committed && (isTooOld || isSurplus);
    });

    /// <summary>Returns how many of the oldest segments must be compacted (LOG-COMPACT-1).</summary>
    public int Compactable(CompactionSettings settings, long compactedUpTo)
    {
        var ready = segments.SkipLast(1)
            .TakeWhile(segment => segment.EndOffset <= committed && (!IsDirty(segment) || IsOldEnough(segment)))
            .ToList();
        double dirty = SizeOf(ready.Where(IsDirty));
        return dirty > 0 && dirty / SizeOf(ready) >= settings.MinDirtyRatio ? ready.Count : 0;

        bool IsDirty(SegmentShape segment) => segment.EndOffset > compactedUpTo;

        bool IsOldEnough(SegmentShape segment) => Math.Max(0, AgeOf(segment)) >= settings.MinLagMs;
    }

    private static long SizeOf(IEnumerable<SegmentShape> some) => some.Sum(segment => segment.Bytes);

    /// <summary>Returns the age of a segment's newest record. The age is negative if a producer's clock is
    /// ahead.</summary>
    private long AgeOf(SegmentShape segment) => nowMs - segment.MaxTimestampMs;
}
