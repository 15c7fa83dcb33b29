namespace Reference.Replication.Replicas;

/// <summary>The topic settings that control compaction.</summary>
/// <param name="MinDirtyRatio">The part of the log, from 0 to 1, that must be dirty before compaction starts
/// (min.cleanable.dirty.ratio).</param>
/// <param name="MinLagMs">The age, in milliseconds, that records must have before their first compaction
/// (min.compaction.lag.ms).</param>
/// <param name="TombstonesKeptMs">How long a tombstone stays after its first compaction, in milliseconds
/// (delete.retention.ms). A consumer that reads the log from its start needs the tombstone to learn that the key was
/// deleted.</param>
public readonly record struct CompactionSettings(double MinDirtyRatio, long MinLagMs, long TombstonesKeptMs);

/// <summary>A finished compaction of a log. The compaction covered all records below the offset
/// <paramref name="UpTo"/>.</summary>
public readonly record struct Compacted(long UpTo, long AtMs);

/// <summary>Compaction removes a record from a log when a later record has the same key.</summary>
public static class Compaction
{
    /// <summary>Returns how many of the log's oldest segments must be compacted now. The result is 0 if the log needs
    /// no compaction yet.</summary>
    /// <param name="segments">All segments of the log, oldest first. The last segment is still being written, so it is
    /// never compacted.</param>
    /// <param name="dirtyFrom">The offset below which all records have been compacted before.</param>
    /// <param name="settings">The topic's compaction settings.</param>
    /// <param name="nowMs">The current time, in milliseconds since the Unix epoch.</param>
    /// <param name="upTo">The offset from which on all records must stay, because they may be uncommitted or not yet on
    /// disk.</param>
    [Rule("LOG-COMPACT-1")]
    public static int Cleanable(IReadOnlyList<SegmentShape> segments, long dirtyFrom, CompactionSettings settings,
        long nowMs, long upTo)
    {
        var count = 0;
        long dirty = 0, all = 0;
        for (var isDirty = false; count < segments.Count - 1; count++)
        {
            var segment = segments[count];
            isDirty |= segment.EndOffset > dirtyFrom;
            if (segment.EndOffset > upTo) break;
            if (isDirty && settings.MinLagMs > 0 && nowMs - segment.AppendedMs < settings.MinLagMs) break;
            all += segment.Bytes;
            if (isDirty) dirty += segment.Bytes;
        }
        return dirty > 0 && dirty >= settings.MinDirtyRatio * all ? count : 0;
    }

    /// <summary>Returns whether compaction keeps a record. Compaction removes a record if its key has a later record,
    /// and also removes old tombstones, which mark keys as deleted.</summary>
    /// <param name="offset">The offset of the record.</param>
    /// <param name="latestOfKey">The highest known offset with the record's key. The value is −1 if the record has no
    /// key, or if no such offset is known.</param>
    /// <param name="isTombstone">Whether the record has a key but no value.</param>
    /// <param name="tombstonesBelow">The offset below which tombstones are old enough to be removed.</param>
    [Rule("LOG-COMPACT-2")]
    public static bool Keeps(long offset, long latestOfKey, bool isTombstone, long tombstonesBelow) =>
        offset >= latestOfKey && !(isTombstone && offset < tombstonesBelow);

    /// <summary>Returns the offset below which tombstones are old enough to be removed. A tombstone is a record that
    /// marks a key as deleted.</summary>
    /// <param name="passes">The finished compactions of the log.</param>
    /// <param name="keptMs">How long a tombstone stays after its first compaction, in milliseconds
    /// (delete.retention.ms).</param>
    /// <param name="nowMs">The current time, in milliseconds since the Unix epoch.</param>
    [Rule("LOG-COMPACT-3")]
    public static long TombstonesBelow(IEnumerable<Compacted> passes, long keptMs, long nowMs) =>
        passes.Where(pass => nowMs - pass.AtMs >= keptMs).Select(pass => pass.UpTo).DefaultIfEmpty(0).Max();
}
