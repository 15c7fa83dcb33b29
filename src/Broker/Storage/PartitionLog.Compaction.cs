using Reference.Hosting;
using Reference.Replication.Replicas;

namespace Reference.Broker.Storage;

public sealed partial class PartitionLog
{
    private CompactionProgress _progress = CompactionProgress.None;

    /// <summary>The first offset that hasn't been compacted yet.</summary>
    public long DirtyFrom => _progress.DirtyFrom;

    /// <summary>Whether a segment before the last one may not be on disk yet.</summary>
    internal bool HasUnflushedSegments => _segments is [.., var closed, _] && RecoveryPoint < closed.NextOffset;

    /// <summary>Starts to compact the log on another thread. Returns null instead of a task if no compaction is needed.
    /// When the task has finished, the caller must install the compacted segments by calling
    /// <see cref="Replace(CompactionResult, long)"/>.</summary>
    /// <param name="upTo">The last stable offset. Records at or above it stay unchanged.</param>
    /// <param name="nowMs">The current time.</param>
    /// <param name="rules">Decides which markers go. Without it, all stay.</param>
    /// <param name="bufferBytes">The most memory for the keys.</param>
    /// <param name="mayForget">Whether tombstones, markers and the last batches of producers may go.</param>
    internal Task<CompactionResult?>? BeginCompaction(long upTo, long nowMs, Replica? rules = null,
        long bufferBytes = OffsetMap.DefaultBytes, bool mayForget = true)
    {
        var keptMs = Settings.Compaction.TombstonesKeptMs;
        var below = mayForget ? Compaction.TombstonesBelow(_progress.Passes, keptMs, nowMs) : 0;
        var count = CountCleanable(Math.Min(upTo, RecoveryPoint), below, nowMs);
        if (count == 0) return null;
        var segments = _segments[..count].ToImmutableArray();
        var dirtyFrom = DirtyFrom;
        var truncations = _truncations;
        var compaction = new LogCompaction(_disk, Folder, Settings, ReportUnreadable)
        {
            Latest = new(bufferBytes),
            Transactions = new(mayForget ? rules : null, Aborted, Producers.Known, nowMs, keptMs),
            ForgetsProducers = mayForget,
            EpochStarts = [.. Epochs.Entries.Select(entry => entry.StartOffset)],
        };
        return Task.Run(() =>
        {
            try
            {
                var mapped = compaction.MapKeys(segments, dirtyFrom);
                var (compacted, end) = (compaction.RewriteAll(mapped, below), mapped[^1].NextOffset);
                return (CompactionResult?)new CompactionResult(compacted, compaction.FullAt ?? end, truncations)
                {
                    RewrittenUpTo = end,
                    FirstTombstone = compaction.FirstTombstone,
                    ForgottenBelow = compaction.ForgottenBelow,
                    RemovedAborts = compaction.Transactions.RemovedAborts,
                };
            }
            catch (Exception e) when (
                e is ObjectDisposedException or DirectoryNotFoundException or FileNotFoundException)
            {
                return null;        // part of the log was deleted during the compaction
            }
            catch (IOException e)
            {
                return new([], dirtyFrom, truncations, e);
            }
            catch (Exception) when (truncations != _truncations)
            {
                return null;        // the segments have changed between two reads
            }
        });
    }

    /// <summary>Returns how many segments to compact. The dirty ratio doesn't count if a record is overdue, if a
    /// tombstone has expired, or if the last compaction ended early.</summary>
    [Rule("LOG-COMPACT-7"), Rule("LOG-COMPACT-8")]
    private int CountCleanable(long upTo, long tombstonesBelow, long nowMs)
    {
        var hasExpired = _progress.FirstTombstone < tombstonesBelow;
        var isDue = hasExpired || _progress.IsUnfinished
            || _segments.Any(segment => segment.NextOffset > DirtyFrom && IsOverdue(segment, nowMs));
        var settings = isDue ? Settings.Compaction with { MinDirtyRatio = 0 } : Settings.Compaction;
        var count = Compaction.Cleanable(Shapes, DirtyFrom, settings, nowMs, upTo);
        return count > 0 || !hasExpired || _progress.IsUnfinished ? count
            : _segments.SkipLast(1).Count(one => one.NextOffset <= DirtyFrom);
    }

    /// <summary>Returns whether a segment's first record is older than <c>max.compaction.lag.ms</c>. A record is at
    /// least as old as the last write to its file, whatever its timestamp says.</summary>
    private bool IsOverdue(Segment segment, long nowMs) => Settings.MaxCompactionLagMs < nowMs && segment.Size > 0
        && (nowMs - segment.WrittenMs > Settings.MaxCompactionLagMs
            || (segment.FirstTimestamp >= 0 && nowMs - segment.FirstTimestamp > Settings.MaxCompactionLagMs));

    /// <summary>Finishes a compaction by installing the compacted segment files and flushing the change to disk.
    /// Segments that were deleted during the compaction stay deleted. If the log was truncated during the compaction,
    /// this method discards the whole result.</summary>
    /// <returns>The number of bytes by which the log became smaller.</returns>
    /// <exception cref="IOException">The compaction failed, and no truncation explains this.</exception>
    internal long Replace(CompactionResult result, long nowMs)
    {
        if (result.Fault is { } fault && result.Truncations == _truncations) throw fault;
        var (before, isPartial) = (Size, IsPartlyDeleted(result));
        Mark(new(IsCompacted: true, Lost: default));
        LowerLedger(EndOffset);
        if (result.Truncations == _truncations && !result.Segments.IsEmpty) ForgetRemovedMarkers(result);
        if (result.ForgottenBelow > 0) NoteForgotten(result.ForgottenBelow);
        var present = _segments.ToHashSet();
        if (result.Truncations == _truncations)
            Install([.. result.Segments.Where(compacted => present.Contains(compacted.Sources[0]))]);
        foreach (var compacted in result.Segments) CompactionOutput.Delete(_disk, compacted.Path);
        if (result.Truncations != _truncations) return 0;
        if (!result.Segments.IsEmpty) StoreAborted(Aborted);
        var below = Compaction.TombstonesBelow(_progress.Passes, Settings.Compaction.TombstonesKeptMs, nowMs);
        if (!isPartial)
            _progress = new([.. _progress.Passes.Where(pass => pass.UpTo >= below), new(result.UpTo, nowMs)],
                result.FirstTombstone, result.IsUnfinished);
        if (_progress != CompactionProgress.None) _progress.Write(_disk, Folder, _segments);
        return before - Size;
    }

    [Rule("LOG-COMPACT-9")]
    private void LoadCompactionProgress()
    {
        _progress = CompactionProgress.Read(_disk, Folder, _segments) ?? CompactionProgress.None;
        if (_progress != CompactionProgress.None) return;
        _disk.Delete($"{Folder}/{CompactionProgress.Name}");
        _disk.FlushFolder(Folder);
    }

    /// <summary>Makes the whole log dirty, unless a truncation leaves all compacted segments closed. The caller flushes
    /// the folder before it removes any record.</summary>
    [Rule("LOG-COMPACT-9")]
    private void ForgetCompactions(long truncation)
    {
        var firstDirty = _segments.Find(segment => segment.BaseOffset >= DirtyFrom);
        if (truncation > StartOffset && truncation > firstDirty?.BaseOffset) return;
        if (_progress != CompactionProgress.None) _disk.Delete($"{Folder}/{CompactionProgress.Name}");
        _progress = CompactionProgress.None;
    }

    /// <summary>Returns whether a new file is useless, although some of its segments remain. They stay dirty.
    /// Otherwise a later compaction would remove a tombstone, but not the value that it hides.</summary>
    [Rule("LOG-COMPACT-3")]
    private bool IsPartlyDeleted(CompactionResult result) => result.Segments.Any(compacted =>
        !_segments.Contains(compacted.Sources[0]) && _segments.Contains(compacted.Sources[^1]));

    /// <summary>Removes what relies on the markers that are about to go. A consumer that is told of an aborted
    /// transaction drops the producer's batches until it finds the marker, and a snapshot that has a transaction open
    /// would keep it open for ever.</summary>
    [Rule("LOG-TXN-2")]
    private void ForgetRemovedMarkers(CompactionResult result)
    {
        _producerFiles.DeleteSnapshots(offset => offset < result.RewrittenUpTo);
        if (result.RemovedAborts.Count == 0) return;
        _producerFiles.StoreAborted(_segments, one => Aborted.EndedIn(one.BaseOffset, one.NextOffset).Where(Stays));
        Producers.Transactions = Transactions with { Aborted = [.. Transactions.Aborted.Where(Stays)] };

        bool Stays(AbortedTransaction aborted) => !result.RemovedAborts.Contains(aborted.LastOffset);
    }

    /// <summary>Replaces the files of old segments with compacted files. After a crash at any moment, the broker can
    /// still open the log.</summary>
    /// <remarks>First the old indexes are deleted. Then each new file replaces its first old log file. Finally, the
    /// other old log files are deleted. After a crash between these steps, the broker finds a complete log and rebuilds
    /// the indexes. All files take each step together, so that they share the folder's flush.</remarks>
    [Rule("LOG-COMPACT-5")]
    private void Install(List<CompactedSegment> all)
    {
        if (all.Count == 0) return;
        foreach (var source in all.SelectMany(compacted => compacted.Sources))
        {
            source.Dispose();
            _disk.Delete(Segment.PathOf(Folder, source.BaseOffset, Segment.IndexSuffix));
            _disk.Delete(Segment.PathOf(Folder, source.BaseOffset, Segment.TimeIndexSuffix));
        }
        _disk.FlushFolder(Folder);
        foreach (var (sources, path, _) in all)
            _disk.Rename(path, Segment.PathOf(Folder, sources[0].BaseOffset, Segment.LogSuffix));
        _disk.FlushFolder(Folder);
        foreach (var source in all.SelectMany(compacted => compacted.Sources[1..]))
            _disk.Delete(Segment.PathOf(Folder, source.BaseOffset, Segment.LogSuffix));

        var segments = all.ConvertAll(one => Segment.Create(_disk, Folder, one.Sources[0].BaseOffset, exists: true));
        Segment.BeginIndexing(segments);
        foreach (var (segment, compacted) in segments.Zip(all)) Index(segment, compacted);
    }

    private void Index(Segment segment, CompactedSegment compacted)
    {
        segment.BeginGathering();
        foreach (var (lastOffset, maxTimestamp, position, size) in CompactionOutput.BatchesOf(_disk, compacted.Path))
            segment.IndexBatch(lastOffset, maxTimestamp, position, size, Settings.IndexIntervalBytes);
        segment.EndGathering();
        if (segment.Size != segment.Log.Length)
            throw new IOException($"{segment.FullPath}: the disk has lost the list of its batches. A start mends that");
        segment.Seal();
        segment.EndIndexing();
        var at = _segments.IndexOf(compacted.Sources[0]);
        _segments.RemoveRange(at, compacted.Sources.Length);
        _segments.Insert(at, segment);
        _cursors.Clear();
    }
}

/// <summary>The result of a compaction.</summary>
/// <param name="Segments">The new files, each with the segments that it replaces.</param>
/// <param name="UpTo">The offset below which each key has only one record.</param>
/// <param name="Truncations">How often the log had been truncated when the compaction began.</param>
/// <param name="Fault">The reason why the compaction failed, or null. The log is unchanged then.</param>
public sealed record CompactionResult(ImmutableArray<CompactedSegment> Segments, long UpTo, int Truncations,
    IOException? Fault = null)
{
    /// <summary>Whether the compaction failed only because the disk had no room for the new files.</summary>
    public bool IsDiskFull => Fault is DiskException { IsFull: true };

    /// <summary>The end of the segments that the compaction has copied.</summary>
    internal long RewrittenUpTo { get; init; }

    /// <summary>Whether dirty records are left among those, because their keys found no room.</summary>
    internal bool IsUnfinished => UpTo < RewrittenUpTo;

    /// <inheritdoc cref="LogCompaction.FirstTombstone"/>
    internal long FirstTombstone { get; init; } = long.MaxValue;

    /// <inheritdoc cref="LogCompaction.ForgottenBelow"/>
    internal long ForgottenBelow { get; init; }

    /// <inheritdoc cref="TransactionCleaning.RemovedAborts"/>
    internal IReadOnlySet<long> RemovedAborts { get; init; } = ImmutableHashSet<long>.Empty;
}
