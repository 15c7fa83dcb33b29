using Microsoft.Extensions.Logging;
using Reference.Hosting;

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

    [Rule("LOG-RECOVER-3")]
    internal static PartitionLog Open(IDisk disk, IClock clock, string folder, LogSettings settings,
        bool stoppedCleanly, long recoveryPoint, long startOffset, ILogger log, bool lostPower, LedgerEntry? entry,
        long highWatermark)
    {
        disk.CreateFolder(folder);
        var names = disk.List(folder);
        var bases = BaseOffsets(disk, folder, names);
        // Whoever has deleted a segment's indexes may have deleted its aborted transactions too.
        var indexedUpTo = bases.FirstOrDefault(
            baseOffset => !disk.Exists(Segment.PathOf(folder, baseOffset, Segment.IndexSuffix)), long.MaxValue);
        // A broker that crashed while it emptied a log on purpose may have left no segment at all.
        var lacksSegments = Math.Max(bases.Count, 1) < entry?.Segments;
        var epochs = LeaderEpochFile.Open(disk, folder);
        var segments = bases.Select(baseOffset => Segment.Open(disk, folder, baseOffset)).ToList();
        if (lostPower && !lacksSegments
            && TornSegment.IndexIn(segments, Math.Max(recoveryPoint, entry?.Durable ?? 0)) is >= 0 and var torn)
            DeleteAfter(torn, segments, disk, entry, log);
        var found = new List<(int Epoch, long StartOffset)>();
        var hasLostData = false;
        for (var i = 0; i < segments.Count; i++)
        {
            var isDurable = stoppedCleanly || (i + 1 < segments.Count && segments[i + 1].BaseOffset <= recoveryPoint);
            hasLostData |= isDurable && !(epochs.Entries.IsEmpty && segments[i].Log.Length > 0)
                ? SegmentRecovery.CheckDurable(segments[i], settings, log)
                : SegmentRecovery.Rebuild(segments[i], settings, isDurable ? long.MaxValue : recoveryPoint,
                    segments.Skip(i + 1).All(later => later.Log.Length == 0), CollectEpoch, log);
        }
        for (var i = 1; i < segments.Count;)
        {
            var previousEnd = segments[i - 1].NextOffset;
            if (segments[i].BaseOffset >= previousEnd || segments[i].NextOffset > previousEnd) i++;
            else
            {
                segments[i].Delete();       // A compaction has already copied this segment into the previous one.
                segments.RemoveAt(i);
            }
        }
        while (segments.Count > 1 && segments[^1].Size == 0 && segments[^2].NextOffset < segments[^1].BaseOffset)
        {
            // The first batch of this new segment was lost together with the torn tail before it.
            // The next start must not report this segment as lost, even if the broker crashes now.
            if (!lacksSegments) entry?.Lower(entry.End);
            segments[^1].Delete();
            segments.RemoveAt(segments.Count - 1);
        }
        if (segments.Count == 0) segments.Add(Segment.Create(disk, folder, startOffset));
        hasLostData |= lostPower && HasHole(segments, recoveryPoint);

        var flushedUpTo = stoppedCleanly ? long.MaxValue : recoveryPoint;
        var opened = new PartitionLog(disk, clock, folder, settings, segments, epochs, startOffset, flushedUpTo, log)
        {
            HasLostData = hasLostData,
            LacksSegments = lacksSegments,
            TopicId = PartitionMetadata.Read(disk, folder, log),
            _producerFiles = new(disk, folder, names, log),
        };
        opened._highWatermark = Math.Clamp(highWatermark, opened.StartOffset, opened.EndOffset);
        opened.LoadProducers(Math.Min(opened._highWatermark, indexedUpTo));
        foreach (var (epoch, offset) in found)
            if (epoch > epochs.LastBefore(opened.EndOffset)) epochs.Assign(epoch, offset);
        return opened;

        void CollectEpoch(int epoch, long baseOffset)
        {
            if (epoch > (found.Count == 0 ? -1 : found[^1].Epoch)) found.Add((epoch, baseOffset));
        }
    }

    /// <summary>Makes a torn segment the last one. It goes backwards, so that after a crash the next start finds the
    /// same tear.</summary>
    [Rule("LOG-RECOVER-1")]
    private static void DeleteAfter(int torn, List<Segment> segments, IDisk disk, LedgerEntry? entry, ILogger log)
    {
        log.LogWarning("{File}: a power failure has destroyed the end of the file, which wasn't flushed yet. The log "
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

    /// <summary>Returns whether the unflushed part of the log has a gap between two segments. A power failure may have
    /// caused it, even if <see cref="TornSegment"/> finds no proof.</summary>
    [Rule("LOG-RECOVER-1")]
    private static bool HasHole(List<Segment> segments, long recoveryPoint) => segments.Zip(segments.Skip(1))
        .Any(pair => recoveryPoint <= pair.First.NextOffset && pair.First.NextOffset < pair.Second.BaseOffset);

    /// <summary>Returns the base offsets of a folder's segments in order, and deletes the files that interrupted work
    /// has left behind.</summary>
    [Rule("LOG-DIR-3")]
    private static List<long> BaseOffsets(IDisk disk, string folder, IReadOnlyList<string> names)
    {
        var bases = new List<long>();
        foreach (var name in names)
            if (LogFiles.OfSegment(name) is (var baseOffset, Segment.LogSuffix)) bases.Add(baseOffset);
        bases.Sort();
        foreach (var name in names.Where(name => LogFiles.IsLeftOver(name) || IsIndexWithoutLog(name)))
            disk.Delete($"{folder}/{name}");
        return bases;

        bool IsIndexWithoutLog(string name) =>
            LogFiles.OfSegment(name) is (var baseOffset, Segment.IndexSuffix or Segment.TimeIndexSuffix)
            && bases.BinarySearch(baseOffset) < 0;
    }
}
