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

    /// <summary>Returns whether an offset is too far from a segment's name for the 32 bits of its indexes.</summary>
    private static bool Overflows(long baseOffset, long offset) => offset - baseOffset > int.MaxValue;

    /// <summary>Makes sure that the last segment can take the first of some batches. A new segment begins where the
    /// log ends, even if compaction has left a gap before the batch, so that a gap between segments means a loss.
    /// </summary>
    [Rule("LOG-ROLL-1"), Rule("LOG-LEDGER-3"), Rule("LOG-SEND-2")]
    private void RollFor(RecordBatch first, int bytes)
    {
        // No truncation leaves a lent segment both empty and last: see CutSparingLent.
        var wouldOverwriteLent = Active.LentUpTo > Active.Size && Active.Size > 0;
        if (wouldOverwriteLent || Overflows(Active.BaseOffset, first.LastOffset)
            || (MustRoll(first, bytes) && !MustDeferRoll(bytes)))
            Roll(Overflows(EndOffset, first.LastOffset) ? first.BaseOffset : EndOffset);
    }

    /// <summary>Returns the size of the first batches, as far as their offsets fit into the last segment.</summary>
    [Rule("LOG-ROLL-1")]
    private int BytesThatFit(ReadOnlySpan<byte> batches)
    {
        var bytes = new RecordBatch(batches).Size;
        while (bytes < batches.Length && !Overflows(Active.BaseOffset, new RecordBatch(batches[bytes..]).LastOffset))
            bytes += new RecordBatch(batches[bytes..]).Size;
        return bytes;
    }

    [Rule("LOG-ROLL-1")]
    private bool MustRoll(RecordBatch first, int bytes)
    {
        if (Active.Size == 0) return false;
        if (bytes > Settings.SegmentBytes - Active.Size) return true;
        if (Active.OffsetIndex.Count >= Settings.SegmentIndexBytes / OffsetEntryBytes) return true;
        // Sealing a segment takes one more entry.
        if (Active.TimeIndex.Count + 1 >= Settings.SegmentIndexBytes / TimeEntryBytes) return true;
        var span = Active.FirstTimestamp >= 0 ? first.MaxTimestamp - Active.FirstTimestamp : 0;
        return Math.Max(span, _clock.WallMs - _activeSinceMs) > MaxSegmentAgeMs();
    }

    private long MaxSegmentAgeMs()
    {
        var ms = Settings.SegmentMs;
        if (Settings.SegmentJitterMs > 0)
            ms -= (long)((_jitter ??= Random.Shared.NextDouble()) * Math.Min(Settings.SegmentJitterMs, ms));
        return Settings.Compacts ? Math.Min(ms, Settings.MaxCompactionLagMs) : ms;
    }

    /// <summary>Returns whether the log must keep writing to its current segment because the broker is short of file
    /// descriptors. Always returns false if the segment would exceed its hard limit of 2 GB.</summary>
    [Rule("LIMIT-ACCEPT-3")]
    private bool MustDeferRoll(int bytes) => Active.Size <= int.MaxValue - bytes && !_disk.HasRoomForFiles;

    private void Roll(long baseOffset)
    {
        if (baseOffset > EndOffset)
        {
            Entry?.AllowGap();
            _isGapless = false;
        }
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
