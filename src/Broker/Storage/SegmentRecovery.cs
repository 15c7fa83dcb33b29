using Microsoft.Extensions.Logging;
using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>Checks segments for damage when the broker starts, and finds the end of each segment.</summary>
public static class SegmentRecovery
{
    internal const string Shortened = "the file has become shorter while the broker ran";

    private const string Remedy =
        "Stop the broker, move the folder of this partition out of log.dirs, and start the broker again. It then "
            + "copies the partition from the other replicas. If there are none, cut the file at that offset instead, "
            + "which gives up the file's later records.";

    /// <summary>Checks a segment whose records are known to be on disk. If the indexes are undamaged, this method
    /// verifies only the last batches.</summary>
    /// <returns>Whether the segment has lost records, because its file ends inside a batch.</returns>
    /// <exception cref="CorruptFileException">The segment has damage other than a missing end.</exception>
    public static bool CheckDurable(Segment segment, LogSettings settings, ILogger log)
    {
        var length = segment.Log.Length;
        var hasIndexes = !segment.IsIndexing && segment.OffsetIndex.HasWholeEntries && segment.TimeIndex.HasWholeEntries
            && segment.OffsetIndex.Fits(length)
            && (length <= settings.IndexIntervalBytes || segment.TimeIndex.Count > 0);
        if (hasIndexes && TryRestore(segment)) return false;

        segment.BeginIndexing();
        using var whole = Reindex(segment, settings, (_, _) => { });
        segment.Seal();
        if (whole.FollowsMisplacedBatch) throw Misplaced(segment, whole.Fault!);
        segment.EndIndexing();
        return whole.Fault is not null && ReportMissingEnd(segment, whole, log);
    }

    /// <summary>Checks all batches of a segment that is possibly incomplete. Rebuilds the indexes, and removes an
    /// incomplete batch at the end.</summary>
    /// <param name="recoveryPoint">All records below this offset were on disk, so no torn tail can begin there.</param>
    /// <param name="isLast">Whether all later segments are empty.</param>
    /// <returns>Whether the segment has lost records, because its file ends inside a batch and no interrupted write
    /// explains this.</returns>
    /// <exception cref="CorruptFileException">The segment has damage that is neither a torn tail nor a missing end of
    /// the file.</exception>
    public static bool Rebuild(Segment segment, LogSettings settings, long recoveryPoint, bool isLast,
        Action<int, long> onBatch, ILogger log) =>
        Rebuild(segment, settings, recoveryPoint, isLast, onBatch, log, failure: null);

    /// <param name="failure">The power failure that may have torn any unflushed page, or null.</param>
    /// <param name="trustedBelow">The offset below which neither the batches nor the indexes need a check.</param>
    [Rule("LOG-RECOVER-1"), Rule("LOG-RECOVER-2")]
    internal static bool Rebuild(Segment segment, LogSettings settings, long recoveryPoint, bool isLast,
        Action<int, long> onBatch, ILogger log, PowerFailure? failure, long trustedBelow = 0)
    {
        using var scanner = ReindexTail(segment, settings, trustedBelow) ?? Reindex(segment, settings, onBatch);
        if (scanner.Fault is not { } fault) return false;
        if (scanner.FollowsMisplacedBatch) throw Misplaced(segment, fault);
        if (segment.NextOffset < recoveryPoint || !isLast) return ReportMissingEnd(segment, scanner, log);
        if (!settings.Preallocate && scanner.HasLaterBatch(segment.NextOffset))
        {
            if (failure is null || !failure.Explains(segment.NextOffset))
                throw Corrupt(segment, scanner.Position, fault);
            log.LogWarning("{File}: a power failure has left a hole at byte {Position} ({Fault}), which wasn't "
                + "flushed yet. The batches after it are lost, and the log now ends at offset {EndOffset}",
                segment.FullPath, scanner.Position, fault, segment.NextOffset);
        }
        else if (!(settings.Preallocate && scanner.IsAtZeros))
            log.LogWarning("{File}: torn tail at {Offset} ({Fault}). Cut off {Bytes} bytes, which an interrupted write "
                + "had left. The log now ends at offset {EndOffset}",
                segment.FullPath, scanner.Position, fault, segment.Log.Length - scanner.Position, segment.NextOffset);
        segment.CutTail();
        segment.Log.Flush();        // Otherwise the next power failure could mix the old batches with new ones.
        return false;
    }

    /// <summary>Handles a damaged segment. If only the end of the file is missing, this method logs an error. For any
    /// other damage, it throws an exception, which stops the broker.</summary>
    /// <remarks>The file stays unchanged until the file <c>log-ledger</c> records the loss.</remarks>
    [Rule("LOG-LEDGER-2")]
    private static bool ReportMissingEnd(Segment segment, BatchScanner scanner, ILogger log)
    {
        var (fault, position) = (scanner.Fault!, scanner.Position);
        if (scanner.HasWrongLength) throw Corrupt(segment, position, "the batch has a wrong length");
        if (!scanner.IsCutShort || scanner.HasLaterBatch(segment.NextOffset)) throw Corrupt(segment, position, fault);
        log.LogError("{File}: the end of the file is missing ({Fault} at byte {Position}). No interrupted write "
            + "explains this. The segment now ends at offset {EndOffset}",
            segment.FullPath, fault, position, segment.NextOffset);
        return true;
    }

    /// <summary>Creates an exception that reports damage at a certain position of a segment's log file.</summary>
    public static CorruptFileException Corrupt(Segment segment, long position, string what) =>
        new(segment.FullPath, position, what, Remedy);

    /// <summary>Reports that the base offset of the last batch that a segment has recovered is too high.</summary>
    internal static CorruptFileException Misplaced(Segment segment, string evidence) =>
        Corrupt(segment, segment.Find(segment.NextOffset - 1).Position, $"the batch has a wrong offset ({evidence})");

    /// <summary>No batch follows a log's last one. So a gap before it counts as damage if the log would otherwise end
    /// just where it is known to have ended.</summary>
    [Rule("LOG-READ-5")]
    internal static void CheckLastOffset(Segment last, long knownEnd)
    {
        if (last.NextOffset <= knownEnd || knownEnd <= last.BaseOffset) return;
        var gap = last.Find(last.NextOffset - 1).BaseOffset - last.EndBelow(last.NextOffset - 1);
        if (last.NextOffset - gap == knownEnd) throw Misplaced(last, $"the log ended at offset {knownEnd}");
    }

    /// <summary>Reads a segment from its last index entry on. Returns false if one of the two is damaged.</summary>
    private static bool TryRestore(Segment segment)
    {
        using var scanner = BatchScanner.Near(segment, long.MaxValue);
        long next = segment.BaseOffset, latest = -1, latestAt = 0;
        while (scanner.MoveNext(verify: true))
        {
            next = scanner.LastOffset + 1;
            if (scanner.MaxTimestamp > latest) (latest, latestAt) = (scanner.MaxTimestamp, scanner.LastOffset);
        }
        if (scanner.Fault is not null) return false;
        var indexed = segment.TimeIndex.Last;
        if (segment.TimeIndex.Count > 0 && indexed != (latest, latestAt) && !Confirms(segment, indexed)) return false;
        segment.Restore(scanner.Position, next, FirstTimestamp(segment));
        segment.RaiseMaxTimestamp(latest, latestAt);
        return true;
    }

    /// <summary>Returns whether the log has the batch that a time index entry names. Retention goes by the last entry,
    /// and one for a lost batch would make a later start report the loss again.</summary>
    [Rule("LOG-READ-6")]
    private static bool Confirms(Segment segment, (long Timestamp, long Offset) entry)
    {
        using var scanner = BatchScanner.Near(segment, entry.Offset);
        while (scanner.MoveNext(verify: false))
            if (scanner.LastOffset >= entry.Offset) return scanner.MaxTimestamp == entry.Timestamp;
        return false;
    }

    /// <summary>Keeps the index entries below an offset, and reads on from the last one that gives the largest
    /// timestamp so far. Returns null if the log doesn't confirm the entries.</summary>
    [Rule("LOG-RECOVER-8")]
    private static BatchScanner? ReindexTail(Segment segment, LogSettings settings, long below)
    {
        var (offsets, times) = (segment.OffsetIndex, segment.TimeIndex);
        if (below <= segment.BaseOffset || !offsets.HasWholeEntries || !times.HasWholeEntries) return null;
        times.Truncate(below);
        var (latest, entry) = (times.Last, offsets.EntryUpTo(times.Last.Offset));
        if (times.Count == 0 || entry < 0 || !Confirms(segment, latest)) return null;

        var scanner = BatchScanner.Near(segment, latest.Offset);
        if (scanner.Position > 0 && offsets.At(entry) == (scanner.LastOffset, scanner.Position))
        {
            offsets.KeepFirst(entry + 1);
            offsets.IsUnflushed = times.IsUnflushed = true;
            segment.Restore(scanner.Position, scanner.BaseOffset, FirstTimestamp(segment));
            IndexRest(segment, settings, scanner, (_, _) => { });
            if (segment.NextOffset > latest.Offset) return scanner;
        }
        scanner.Dispose();
        return null;
    }

    private static BatchScanner Reindex(Segment segment, LogSettings settings, Action<int, long> onBatch)
    {
        segment.Reset();
        var scanner = new BatchScanner(segment, 0);
        IndexRest(segment, settings, scanner, onBatch);
        return scanner;
    }

    private static void IndexRest(Segment segment, LogSettings settings, BatchScanner scanner,
        Action<int, long> onBatch)
    {
        segment.BeginGathering();
        while (scanner.MoveNext(verify: true))
        {
            onBatch(scanner.LeaderEpoch, scanner.BaseOffset);
            segment.IndexBatch(scanner.LastOffset, scanner.MaxTimestamp, scanner.Position, scanner.Size,
                settings.IndexIntervalBytes);
        }
        segment.EndGathering();
    }

    private static long FirstTimestamp(Segment segment)
    {
        using var scanner = new BatchScanner(segment, 0);
        return scanner.MoveNext(verify: true) ? scanner.MaxTimestamp : -1;
    }
}
