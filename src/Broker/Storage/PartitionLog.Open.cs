using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Replication.Replicas;

namespace Reference.Broker.Storage;

public sealed partial class PartitionLog
{
    /// <summary>Opens the partition log in a folder. If the folder contains no log, creates a new log.</summary>
    /// <param name="stoppedCleanly">Whether the broker shut down cleanly the last time. If not, this method verifies
    /// all records at or after <paramref name="recoveryPoint"/>, and cuts off a torn tail.</param>
    /// <param name="recoveryPoint">The offset up to which the log is known to be on disk.</param>
    /// <param name="startOffset">The first offset that can be read, if it lies after the log's first record.</param>
    /// <param name="lostPower">Whether the machine may have lost unflushed writes since the log was last open.</param>
    /// <param name="entry">The log's line in the file <c>log-ledger</c>, which says how many segments to
    /// expect.</param>
    /// <exception cref="CorruptFileException">A file has a fault that no interrupted write explains.</exception>
    public static PartitionLog Open(IDisk disk, IClock clock, string folder, LogSettings settings, bool stoppedCleanly,
        long recoveryPoint, long startOffset, ILogger log, bool lostPower = false, LedgerEntry? entry = null) =>
        Open(disk, clock, folder, settings, stoppedCleanly, recoveryPoint, startOffset, log, lostPower, entry,
            highWatermark: long.MaxValue);

    [Rule("LOG-RECOVER-3"), Rule("LOG-RECOVER-7")]
    internal static PartitionLog Open(IDisk disk, IClock clock, string folder, LogSettings settings,
        bool stoppedCleanly, long recoveryPoint, long startOffset, ILogger log, bool lostPower, LedgerEntry? entry,
        long highWatermark)
    {
        disk.CreateFolder(folder);
        if (!stoppedCleanly) disk.FlushFolder(folder);
        var names = SegmentRemoval.Finish(disk, folder);
        var bases = BaseOffsets(disk, folder, names);
        // Whoever has deleted a segment's indexes may have deleted its aborted transactions too.
        var indexedUpTo = bases.FirstOrDefault(
            baseOffset => !disk.Exists(Segment.PathOf(folder, baseOffset, Segment.IndexSuffix)), long.MaxValue);
        // A broker that crashed while it emptied a log on purpose may have left no segment at all.
        var lacksSegments = Math.Max(bases.Count, 1) < entry?.Segments;
        var epochs = LeaderEpochFile.Open(disk, folder);
        var segments = bases.Select(baseOffset => Segment.Open(disk, folder, baseOffset)).ToList();
        var isRestored = lostPower && RestoredFolder.MayBeMixed(disk);
        var isGapless = entry is { IsGapless: true };
        var mayBeCompacted = settings.Compacts || entry is { IsGapless: false };
        var hasLostData = isRestored && RestoredSegments.RemoveOverlaps(segments, mayBeCompacted, entry, log);
        var failure = !lostPower ? null
            : new PowerFailure(Math.Max(recoveryPoint, entry?.Durable ?? 0), entry) { IsRestored = isRestored };
        if (failure is not null && !lacksSegments && TornSegment.IndexIn(segments, failure) is >= 0 and var torn)
            DeleteAfter(torn, segments, disk, entry, log);
        hasLostData |= !isGapless && ReportShortSegments(segments, entry, log);
        var knownEnd = failure?.FlushedUpTo ?? Math.Max(recoveryPoint, entry?.End ?? 0);
        var found = new List<(int Epoch, long StartOffset)>();
        for (var i = 0; i < segments.Count; i++)
        {
            hasLostData |= Recover(segments[i], i + 1 < segments.Count ? segments[i + 1].BaseOffset : null,
                isLast: segments.Skip(i + 1).All(later => later.Log.Length == 0 && later.BaseOffset > knownEnd));
            DeleteCopied(segments, i);
        }
        // A backup copies the ledger at another time than the log, so a gap from compaction can look like damage.
        if (segments.Count > 0 && !(isRestored && mayBeCompacted))
            SegmentRecovery.CheckLastOffset(segments[^1], knownEnd);
        while (!stoppedCleanly && segments is [.., var before, { Size: 0 } last]
            && Math.Max(before.NextOffset, knownEnd) < last.BaseOffset)
        {
            // The first batch of this new segment was lost, perhaps together with the torn tail before it.
            // The next start must not report this segment as lost, even if the broker crashes now.
            if (!lacksSegments) entry?.Lower(entry.End);
            last.Delete();
            segments.RemoveAt(segments.Count - 1);
        }
        if (segments.Count == 0) segments.Add(Segment.Create(disk, folder, startOffset));
        if (!lacksSegments) hasLostData |= ReportGaps(segments, isGapless ? 0 : failure?.FlushedUpTo, log);
        // The segments that were just deleted must not come back.
        if (!stoppedCleanly) disk.FlushFolder(folder);

        var flushedUpTo = stoppedCleanly ? long.MaxValue : recoveryPoint;
        var opened = new PartitionLog(disk, clock, folder, settings, segments, epochs, startOffset, flushedUpTo, log)
        {
            HasLostData = hasLostData,
            LacksSegments = lacksSegments,
            TopicId = PartitionMetadata.Read(disk, folder, log),
            _producerFiles = new(disk, folder, names, log),
        };
        var lost = lacksSegments || hasLostData || entry?.End == LogLedger.Unknown ? GapsAmong(segments) : default;
        opened.LostBelow = !lost.IsEmpty ? lost.Below : lacksSegments ? opened.StartOffset : 0;
        opened._storedGaps = GapMarks.In(names);
        opened.Gaps = opened._storedGaps.And(new(IsCompacted: names.Contains(CompactionProgress.Name), lost));
        opened._highWatermark = Math.Clamp(highWatermark, opened.StartOffset, opened.EndOffset);
        opened.LoadProducers(Math.Min(opened._highWatermark, indexedUpTo));
        // This broker stores an epoch before its first batch, so in its own log a batch that knows better is damaged.
        foreach (var (epoch, offset) in entry is null || epochs.Entries.IsEmpty ? found : [])
            if (epoch > epochs.LastBefore(opened.EndOffset)) epochs.Hold(epoch, offset);
        if (isRestored && found is not []) epochs.AlignWithLog(found, opened.EndOffset);
        epochs.Store();
        opened.RepairFirstEpoch();
        opened.CheckLatestEpochs();
        if (names.Contains(CompactionProgress.Name)) opened.LoadCompactionProgress();
        return opened;

        bool Recover(Segment segment, long? next, bool isLast)
        {
            var isDurable = stoppedCleanly || next <= recoveryPoint;
            if (isDurable && !(epochs.Entries.IsEmpty && segment.Log.Length > 0))
                return SegmentRecovery.CheckDurable(segment, settings, log);
            if (!isDurable && isLast) segment.Log.Flush();      // It may have been truncated.
            // Only a log that this broker has written itself is sure to have all its epochs in their file.
            var trustedBelow = lostPower || entry is null || epochs.Entries.IsEmpty || segment.IsIndexing
                ? 0
                : Math.Max(recoveryPoint, entry.Durable);
            if (isDurable || next is not null) segment.BeginIndexing();
            // Without its file, an epoch starts where the batch before it ends, as on a follower (LOG-COMPACT-4).
            var hasLost = SegmentRecovery.Rebuild(segment, settings, isDurable ? long.MaxValue : recoveryPoint, isLast,
                (epoch, offset) => CollectEpoch(epoch, epochs.Entries.IsEmpty ? segment.NextOffset : offset), log,
                failure, trustedBelow);
            if (next is not null) segment.Seal();
            segment.EndIndexing();
            return hasLost;
        }

        void CollectEpoch(int epoch, long start)
        {
            // Kafka lets epochs fall, for example after its metadata was rebuilt. Only the later ones count then.
            if (epoch >= 0 && found.Count > 0 && epoch < found[^1].Epoch) found.Clear();
            if (epoch > (found.Count == 0 ? -1 : found[^1].Epoch)) found.Add((epoch, start));
        }
    }

    /// <summary>Makes a torn segment the last one. It goes backwards, so that after a crash the next start finds the
    /// same tear.</summary>
    [Rule("LOG-RECOVER-1")]
    private static void DeleteAfter(int torn, List<Segment> segments, IDisk disk, LedgerEntry? entry, ILogger log)
    {
        log.LogWarning("{File}: a power failure has destroyed a part of the file that wasn't flushed yet. The log "
            + "ends there, so the broker deletes the {Count} later segments",
            segments[torn].FullPath, segments.Count - torn - 1);
        entry?.Lower(entry.End);
        while (segments.Count - 1 > torn)
        {
            segments[^1].Delete();
            segments.RemoveAt(segments.Count - 1);
            disk.FlushFolder(segments[torn].Folder);
        }
    }

    /// <summary>Deletes the segments that a compaction has already copied into a recovered one. It has deleted their
    /// indexes before, and never copies the last segment, so any other overlap comes from a damaged offset.</summary>
    [Rule("LOG-COMPACT-5"), Rule("LOG-READ-5")]
    private static void DeleteCopied(List<Segment> segments, int into)
    {
        var end = segments[into].NextOffset;
        var copied = segments.Skip(into + 1).TakeWhile(later => later.BaseOffset < end).ToList();
        if (copied.Exists(later => later == segments[^1] || later.OffsetIndex.Count + later.TimeIndex.Count > 0
            || TornSegment.Scan(later, from: -1).End > end))
            throw SegmentRecovery.Misplaced(segments[into], $"the next segment begins at {copied[0].BaseOffset}");
        copied.ForEach(segment => segment.Delete());
        segments.RemoveRange(into + 1, copied.Count);
    }

    /// <summary>Returns the segments that end before the next one begins.</summary>
    private static IEnumerable<Segment> BeforeGaps(List<Segment> segments) =>
        segments.SkipLast(1).Where((segment, at) => segment.NextOffset < segments[at + 1].BaseOffset);

    private static LostRange GapsAmong(List<Segment> segments) => BeforeGaps(segments).ToList() is [var first, ..] all
        ? new(first.NextOffset, segments[segments.IndexOf(all[^1]) + 1].BaseOffset)
        : default;

    /// <summary>Returns whether the log has a gap between two segments where that may be a loss.</summary>
    /// <param name="from">The offset below which a gap is harmless, or null if all are.</param>
    [Rule("LOG-RECOVER-1"), Rule("LOG-LEDGER-3")]
    private static bool ReportGaps(List<Segment> segments, long? from, ILogger log)
    {
        var shortened = BeforeGaps(segments).Where(segment => segment.NextOffset >= from).ToList();
        foreach (var segment in shortened)
            log.LogError("{File} ends at offset {EndOffset}, and the records up to the next segment are missing",
                segment.FullPath, segment.NextOffset);
        return shortened.Count > 0;
    }

    /// <summary>Where a gap proves nothing, the indexes may. They are rebuilt once the ledger knows of the loss.
    /// </summary>
    [Rule("LOG-LEDGER-3")]
    private static bool ReportShortSegments(List<Segment> segments, LedgerEntry? entry, ILogger log)
    {
        var shortened = segments.SkipLast(1)
            .Where((segment, at) => TornSegment.IsShorterThanIndexes(segment, segments[at + 1].BaseOffset)).ToList();
        foreach (var segment in shortened)
        {
            log.LogError("{File}: the end of the file is missing, since its indexes name later batches",
                segment.FullPath);
            entry?.NoteLoss();
            segment.BeginIndexing();
        }
        return shortened.Count > 0;
    }

    /// <summary>Returns the base offsets of a folder's segments in order, and deletes the files that interrupted work
    /// has left behind.</summary>
    [Rule("LOG-DIR-3")]
    private static List<long> BaseOffsets(IDisk disk, string folder, IReadOnlyList<string> names)
    {
        var bases = new List<long>();
        foreach (var name in names)
            if (LogFiles.OfSegment(name) is (var baseOffset, Segment.LogSuffix)) bases.Add(baseOffset);
        bases.Sort();
        foreach (var name in names.Where(IsUseless)) disk.Delete($"{folder}/{name}");
        return bases;

        bool IsUseless(string name) => LogFiles.OfSegment(name)
            is (var baseOffset, Segment.IndexSuffix or Segment.TimeIndexSuffix or Segment.IndexingSuffix)
            ? bases.BinarySearch(baseOffset) < 0
            : LogFiles.IsLeftOver(name) && name != CompactionProgress.Name;
    }
}
