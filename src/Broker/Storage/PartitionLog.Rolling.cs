using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>Decides when a log starts a new segment, and starts it.</summary>
public sealed partial class PartitionLog
{
    private const int OffsetEntryBytes = 8, TimeEntryBytes = 12;

    private long _activeSinceMs;        // when the last segment got its first batch, or was opened
    private double? _jitter;            // the last segment's share of segment.jitter.ms

    /// <summary>Closes the last segment of a compacted log if it is too old, so that compaction reaches its records
    /// even if no batch follows them. Returns whether there is a new segment.</summary>
    [Rule("LOG-COMPACT-7")]
    internal bool RollIfOld(long nowMs)
    {
        if (Active.Size == 0 || !(nowMs - _activeSinceMs > MaxSegmentAgeMs() || IsOverdue(Active, nowMs))) return false;
        if (!_disk.HasRoomForFiles) return false;
        Roll(EndOffset);
        return true;
    }

    /// <summary>Gives the last segment's file its full size at once, if the topic asks for this.</summary>
    [Rule("LOG-ROLL-2")]
    internal void PreallocateIfAsked()
    {
        if (Settings.Preallocate) Active.Preallocate(Settings.SegmentBytes);
    }

    [Rule("LOG-ROLL-1")]
    private bool MustRoll(RecordBatch first, int bytes)
    {
        if (Active.Size == 0) return false;
        if (bytes > Settings.SegmentBytes - Active.Size) return true;
        if (first.LastOffset + int.MaxValue / 2 - Active.BaseOffset > int.MaxValue) return true;
        if (Active.OffsetIndex.Count >= Settings.SegmentIndexBytes / OffsetEntryBytes) return true;
        // Sealing a segment takes one more entry.
        if (Active.TimeIndex.Count + 1 >= Settings.SegmentIndexBytes / TimeEntryBytes) return true;
        var waited = Active.FirstTimestamp >= 0 && first.MaxTimestamp >= 0
            ? first.MaxTimestamp - Active.FirstTimestamp
            : _clock.WallMs - _activeSinceMs;
        return waited > MaxSegmentAgeMs();
    }

    private long MaxSegmentAgeMs()
    {
        var ms = Settings.SegmentMs;
        if (Settings.SegmentJitterMs > 0)
            ms -= (long)((_jitter ??= Random.Shared.NextDouble()) * Math.Min(Settings.SegmentJitterMs, ms));
        return Settings.Compacts ? Math.Min(ms, Settings.MaxCompactionLagMs) : ms;
    }

    /// <summary>Returns whether the log must keep writing to its current segment because the broker is short of file
    /// descriptors. Always returns false if the segment would exceed its hard limit of 2 GB or 2^30 offsets.</summary>
    [Rule("LIMIT-ACCEPT-3")]
    private bool MustDeferRoll(RecordBatch first, int bytes)
    {
        var fits = Active.Size <= int.MaxValue - bytes && first.LastOffset - Active.BaseOffset <= int.MaxValue / 2;
        return fits && !_disk.HasRoomForFiles;
    }

    private void Roll(long baseOffset)
    {
        Active.Seal();
        // Recovery expects a torn tail only before empty files, and the next file won't be empty.
        if (Settings.Preallocate) Active.Log.Flush();
        Active.OffsetIndex.Flush();
        Active.TimeIndex.Flush();
        SnapshotProducers(baseOffset);
        _segments.Add(Segment.Create(_disk, Folder, baseOffset));
        _jitter = null;
        _disk.FlushFolder(Folder);
    }
}
