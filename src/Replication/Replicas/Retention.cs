namespace Reference.Replication.Replicas;

/// <summary>The facts about a log segment that retention and compaction need.</summary>
/// <param name="EndOffset">The offset after the last record of the segment.</param>
/// <param name="Bytes">The size of the segment.</param>
/// <param name="AppendedMs">The time of the last append, in milliseconds since the Unix epoch, or −1 if the segment is
/// empty.</param>
public readonly record struct SegmentShape(long EndOffset, long Bytes, long AppendedMs);

/// <summary>The topic settings that decide how long records are kept.</summary>
/// <param name="Ms">The age, in milliseconds, after which a segment is deleted (retention.ms). It counts from the
/// last append. With −1, no segment is too old.</param>
/// <param name="Bytes">The size that the log keeps when old segments are deleted (retention.bytes). With −1, the log
/// may grow to any size.</param>
public readonly record struct RetentionSettings(long Ms, long Bytes);

/// <summary>Retention deletes a log's oldest records when they are too old or the log is too large.</summary>
public static class Retention
{
    /// <summary>Returns the new start of the log after retention has deleted old segments. Retention deletes only whole
    /// segments, oldest first.</summary>
    /// <param name="segments">All segments of the log, oldest first. The last segment is still being written.</param>
    /// <param name="start">The current start of the log.</param>
    /// <param name="settings">The topic's retention settings.</param>
    /// <param name="nowMs">The current time, in milliseconds since the Unix epoch.</param>
    /// <param name="deletableUpTo">The offset from which on all records must stay. This is the high watermark.</param>
    [Rule("LOG-RETAIN-1")]
    public static long StartAfter(IReadOnlyList<SegmentShape> segments, long start, RetentionSettings settings,
        long nowMs, long deletableUpTo)
    {
        var excess = settings.Bytes < 0 ? -1 : segments.Sum(segment => segment.Bytes) - settings.Bytes;
        foreach (var segment in segments)
        {
            var isOld = settings.Ms >= 0 && segment.AppendedMs >= 0 && nowMs - segment.AppendedMs > settings.Ms;
            if (segment.Bytes == 0) continue;       // It goes with the next one, if there is any.
            if (segment.EndOffset > deletableUpTo || !(isOld || excess >= segment.Bytes)) return start;
            excess -= segment.Bytes;
            start = Math.Max(start, segment.EndOffset);
        }
        return start;
    }

    /// <summary>Returns the lowest start offset among the logs of the in-sync replicas. No in-sync replica has a record
    /// below this offset.</summary>
    /// <param name="start">The start of the leader's log.</param>
    /// <param name="me">The leader.</param>
    /// <param name="isr">The in-sync replicas.</param>
    /// <param name="starts">The log starts that the followers have reported in this leader epoch.</param>
    /// <returns>The offset that DeleteRecords waits for and returns, or −1 if an in-sync replica hasn't reported its
    /// log start.</returns>
    [Rule("REPL-READ-4")]
    public static long LowWatermark(
        long start, BrokerId me, BrokerSet isr, IReadOnlyDictionary<BrokerId, long> starts) =>
        isr.Where(broker => broker != me)
            .Aggregate(start, (low, broker) => Math.Min(low, starts.GetValueOrDefault(broker, -1)));
}
