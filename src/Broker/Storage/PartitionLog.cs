using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>Stores the records of one partition on disk. A log consists of segments, and new records are appended to
/// the last segment.</summary>
/// <remarks>The log's folder is called <c>topic-partition</c>, and all files have Kafka's format. Appended records are
/// first in the operating system's page cache. <see cref="BeginFlush"/> gets them to the disk, and
/// <see cref="RecoveryPoint"/> says how far the log is on disk. Only one thread at a time may use a log.</remarks>
public sealed partial class PartitionLog : IDisposable
{
    private readonly IDisk _disk;
    private readonly IClock _clock;
    private readonly ILogger _log;
    private readonly List<Segment> _segments;
    private readonly ReadCursors _cursors = new();
    private int _truncations;
    private bool? _isGapless;       // null after segments have gone

    private PartitionLog(IDisk disk, IClock clock, string folder, LogSettings settings, List<Segment> segments,
        LeaderEpochFile epochs, long startOffset, long recoveryPoint, ILogger log)
    {
        (_disk, _clock, Folder, Settings, _segments, Epochs, _log) =
            (disk, clock, folder, settings, segments, epochs, log);
        StartOffset = Math.Clamp(startOffset, segments[0].BaseOffset, EndOffset);
        RecoveryPoint = Math.Min(recoveryPoint, EndOffset);
        _activeSinceMs = clock.WallMs;
        Horizon = new(EndOffset, Math.Max(1, clock.WallMs));
    }

    /// <summary>The name of the log's folder in the log directory.</summary>
    public string Folder { get; private set; }

    /// <summary>The log directory.</summary>
    internal string Root => _disk.Root;

    /// <summary>The log settings of the topic. These settings can change while the log is open.</summary>
    public LogSettings Settings { get; set; }

    /// <summary>The offset of the first record that can still be read.</summary>
    public long StartOffset { get; private set; }

    /// <summary>The offset that the next appended record will get.</summary>
    public long EndOffset => Active.NextOffset;

    /// <summary>All records before this offset are known to be on disk.</summary>
    public long RecoveryPoint { get; private set; }

    /// <summary>The leader epochs of the log, with the offset at which each epoch starts.</summary>
    public LeaderEpochFile Epochs { get; }

    /// <summary>The total size of all segments in bytes.</summary>
    public long Size => _segments.Sum(segment => (long)segment.Size);

    /// <summary>Contains the end offset, the size and the age of each segment. Retention and compaction use this
    /// data.</summary>
    public IReadOnlyList<SegmentShape> Shapes =>
        [.. _segments.Select(one => new SegmentShape(one.NextOffset, one.Size, one.AgedFromMs(_clock)))];

    public int SegmentCount => _segments.Count;

    internal IReadOnlyList<Segment> Segments => _segments;

    /// <summary>Whether the broker found at startup that this log has lost records. Either a segment file has been cut
    /// short, or segments are apart. An interrupted last write doesn't count as a loss, and neither does a tear that
    /// a power failure has left among unflushed records.</summary>
    public bool HasLostData { get; private init; }

    /// <summary>Whether the broker found fewer segment files at startup than the file <c>log-ledger</c>
    /// lists.</summary>
    public bool LacksSegments { get; private init; }

    /// <summary>The offset below which the broker may have missed records at startup, or 0 if it could miss them only
    /// at the log's end.</summary>
    internal long LostBelow { get; private set; }

    /// <summary>Removes incomplete batches from the ends of log files.</summary>
    /// <remarks>Until this method is called, each start of the broker finds the same damage.</remarks>
    public void CutTails()
    {
        foreach (var segment in _segments.Where(segment => segment.Length > segment.Size))
        {
            segment.CutTail();
            segment.Log.Flush();
        }
    }

    /// <summary>Whether the log has lost records and hasn't recovered from this loss yet.</summary>
    /// <remarks>The file <c>log-ledger</c> keeps the old length until the replica has copied the log again, or leads
    /// without the lost records.</remarks>
    public bool IsIncomplete { get; set; }

    /// <summary>The log's entry in the file <c>log-ledger</c>, or null if the log has no entry.</summary>
    internal LedgerEntry? Entry { get; set; }

    /// <summary>The id of the topic to which the log belongs, or None if no controller has named it yet.</summary>
    internal TopicUuid TopicId { get; private set; }

    /// <summary>Whether <see cref="UpdateLedger"/> may have something to write.</summary>
    internal bool IsAheadOfLedger => !IsIncomplete && Entry is { } line
        && (line.End, line.Durable, line.Segments, line.IsGapless)
            != (EndOffset, RecoveryPoint, _segments.Count, _isGapless);

    private Segment Active => _segments[^1];

    /// <summary>Writes the log's end offset, recovery point and segment count to the file <c>log-ledger</c>, which lets
    /// a restarted broker notice missing records. Does nothing if the log has already lost records. The broker must
    /// call this method before it acknowledges new records.</summary>
    [Rule("LOG-LEDGER-1")]
    public void UpdateLedger()
    {
        if (IsIncomplete) return;
        Mark(default);      // The next start won't find the loss that this one has.
        Entry?.Set(EndOffset, RecoveryPoint, _segments.Count, _isGapless ??= !BeforeGaps(_segments).Any());
    }

    /// <summary>Call this method before deleting records or segments on purpose. It reduces the log's expected length
    /// in the file <c>log-ledger</c>. Without this call, a restarted broker would mistake the shorter log for data
    /// loss.</summary>
    private void LowerLedger(long end)
    {
        _isGapless = null;
        if (!IsIncomplete) Entry?.Lower(end);
    }

    /// <summary>Appends batches to the end of the log. The batches must already have their final offsets.</summary>
    /// <remarks>The batches must have been checked before, and their first offset must be at least
    /// <see cref="EndOffset"/>. All go to the same segment, unless their offsets are too far apart.</remarks>
    public void Append(ReadOnlySpan<byte> batches)
    {
        var first = new RecordBatch(batches);
        if (first.BaseOffset < EndOffset)
            throw new ArgumentException(
                $"{Folder}: {first.ToString()} overlaps the log, which ends at offset {EndOffset}", nameof(batches));
        Settle();
        var hasGap = FirstGapIn(batches, EndOffset) < long.MaxValue;
        for (int bytes; !batches.IsEmpty; batches = batches[bytes..])
        {
            RollFor(new(batches), batches.Length);
            bytes = BytesThatFit(batches);
            if (Active.Size == 0) _activeSinceMs = _clock.WallMs;
            PreallocateIfAsked();
            Active.Reserve(bytes, Settings.SegmentBytes);
            Active.Append(batches[..bytes], Settings.IndexIntervalBytes);
            Active.WrittenMs = _clock.WallMs;
            NoteProducers(batches[..bytes]);
        }
        if (hasGap) NoteForgotten(EndOffset);
    }

    /// <summary>Returns the time of the last append to the segment of some batches, or −1 if it isn't closed.</summary>
    internal long ClosedAtMs(RecordSlice read) =>
        _segments[IndexOf(read.NextOffset - 1)] is var segment && segment != Active ? segment.WrittenMs : -1;

    /// <summary>Gives the batches that were just copied the age that they have in their source.</summary>
    /// <param name="appendedMs">The source's <see cref="ClosedAtMs"/>.</param>
    [Rule("LOG-RETAIN-4")]
    internal void Backdate(long appendedMs)
    {
        if (appendedMs >= 0 && appendedMs < _clock.WallMs) Active.Backdate(appendedMs);
    }

    /// <summary>Removes all batches that contain the given offset or later offsets. The change is on disk when this
    /// method returns.</summary>
    /// <remarks>This method also removes all leader epochs that start at or after <paramref name="offset"/>.</remarks>
    public void TruncateTo(long offset)
    {
        if (offset < EndOffset)
        {
            LoopBudget.AssertOutside("truncate", Folder);
            offset = CutSparingLent(offset);
            var kept = KeptBy(offset);
            var end = offset <= StartOffset || BatchStartAt(offset) == offset ? offset : kept;
            LowerLedger(kept);
            _truncations++;
            _heldSnapshot = null;
            ForgetCompactions(offset);
            _cursors.Clear();
            _producerFiles.DropSnapshots(other => other > offset);
            _disk.FlushFolder(Folder);      // Not even a snapshot that was dropped earlier may come back.
            if (offset <= StartOffset) ReplaceAll(offset);
            else
            {
                DeleteFrom(IndexOf(offset - 1) + 1);
                Active.Truncate(kept);
            }
            Active.Log.Flush();
            if (offset <= Gaps.Lost.From) ForgetLosses();
            (RecoveryPoint, StartOffset, _highWatermark) =
                (Math.Min(RecoveryPoint, end), Math.Min(StartOffset, end), Math.Min(_highWatermark, end));
            if (Producers.LastOffset >= EndOffset) LoadProducers(_highWatermark);
            // In a gap that compaction has left, only the name of a segment can tell a start where the log ends.
            if (EndOffset < end) Roll(end);
        }
        Epochs.TruncateFromEnd(offset);     // last, so that no crash leaves a batch without its epoch
    }

    /// <summary>Returns up to which offset the files stay, even if a crash interrupts a truncation.</summary>
    internal long KeptBy(long truncation) => truncation >= EndOffset ? truncation
        : truncation <= StartOffset ? 0
        : _segments[IndexOf(truncation - 1)].EndBelow(truncation);

    /// <summary>Deletes all records of the log. The next appended record gets the given offset.</summary>
    /// <remarks>The change is on disk when this method returns.</remarks>
    public void RestartAt(long offset)
    {
        Settle();
        LowerLedger(0);      // A crash in this method can leave any number of the old segments, or none.
        _truncations++;
        (_heldSnapshot, _bytesSinceSnapshot) = (null, 0);
        ForgetCompactions(truncation: 0);
        _cursors.Clear();
        _producerFiles.DropSnapshots(_ => true);
        _disk.FlushFolder(Folder);
        ReplaceAll(offset);
        ForgetLosses();
        _producerFiles.DeleteAborted(_ => true);
        (StartOffset, RecoveryPoint, _highWatermark, Producers) = (offset, offset, offset, new());
        Epochs.Clear();
    }

    /// <summary>Deletes all records before the given offset. The files of a segment are deleted when the segment has no
    /// records left.</summary>
    public void RaiseStart(long offset) => RaiseStart(offset, keepsFiles: false);

    /// <inheritdoc cref="RaiseStart(long)"/>
    /// <param name="keepsFiles">Whether to rename the segments' log files instead of deleting them.</param>
    /// <returns>The paths of the renamed files, for <see cref="DeleteFiles"/>.</returns>
    [Rule("LOG-RETAIN-2"), Rule("LOG-RECOVER-1")]
    internal List<string> RaiseStart(long offset, bool keepsFiles)
    {
        List<string> kept = [];
        if (offset <= StartOffset || !HasFolder) return kept;
        if (LosesSegmentAt(offset)) LowerLedger(EndOffset);
        StartOffset = Math.Min(offset, EndOffset);
        if (StartOffset == EndOffset && Active.Size > 0) Roll(EndOffset);
        var gone = _segments[..IndexOf(StartOffset)];
        if (gone.Count > 0) _cursors.Clear();
        SegmentRemoval.Run(_disk, Folder, gone, segment =>
        {
            if (keepsFiles) kept.Add(segment.SetAside());
            segment.Delete();
            _segments.RemoveAt(0);
        });
        if (_segments[0].BaseOffset >= Gaps.Lost.Below) ForgetLosses();
        _producerFiles.DropSnapshots(other => other < _segments[0].BaseOffset);
        _producerFiles.DeleteAborted(other => other < _segments[0].BaseOffset);
        // The start is stored later, so a crash can bring back the rest of the first segment, which needs its epochs.
        Epochs.TruncateFromStart(_segments[0].BaseOffset);
        return kept;
    }

    /// <summary>Returns whether <see cref="RaiseStart(long)"/> would delete a segment.</summary>
    internal bool LosesSegmentAt(long start) => start > StartOffset
        && (start >= EndOffset || (_segments.Count > 1 && _segments[1].BaseOffset <= start));

    internal void DeleteFiles(List<string> paths) => paths.ForEach(_disk.Delete);

    /// <summary>Starts to flush the log to disk. When the returned task has completed, the caller must call
    /// <see cref="MarkFlushed"/>.</summary>
    public (Task Done, FlushPoint Point) BeginFlush()
    {
        return (FlushAsync([.. _segments[IndexOf(RecoveryPoint)..]]), new(EndOffset, _truncations));
    }

    /// <summary>Updates <see cref="RecoveryPoint"/> after a flush. Ignores the flush if the log was truncated after the
    /// flush began.</summary>
    /// <returns>False if the flush was ignored.</returns>
    public bool MarkFlushed(FlushPoint point)
    {
        if (point.Truncations != _truncations) return false;
        RecoveryPoint = Math.Max(RecoveryPoint, point.Offset);
        return true;
    }

    /// <summary>Flushes the whole log to disk.</summary>
    public void Flush()
    {
        LoopBudget.AssertOutside("flush", Folder);
        foreach (var segment in _segments) if (segment.NextOffset > RecoveryPoint) segment.Flush();
        // A flush in the background leaves out the last segment's indexes, which a clean start trusts.
        if (Active.OffsetIndex.IsUnflushed) Active.OffsetIndex.Flush();
        if (Active.TimeIndex.IsUnflushed) Active.TimeIndex.Flush();
        RecoveryPoint = EndOffset;
    }

    /// <summary>Completes the indexes of the last segment before a clean shutdown, and saves the producers.</summary>
    public void Seal()
    {
        Active.Seal();
        SnapshotProducers(EndOffset);
    }

    /// <summary>Stores the topic's id, and waits until it is on disk. A log without a folder only notes it.</summary>
    internal void AssignTopicId(TopicUuid id)
    {
        if (HasFolder)
        {
            Settle();       // A note counts only for the id that it names.
            PartitionMetadata.Write(_disk, Folder, id);
        }
        TopicId = id;
        if (NotedIn is var (home, partition)) home.Note(partition, this);
    }

    /// <summary>Gives a log that has all batches of another the rest of its state, and flushes it.</summary>
    internal void CompleteAsCopyOf(PartitionLog original)
    {
        if (original.TopicId != TopicUuid.None) AssignTopicId(original.TopicId);
        RaiseStart(original.StartOffset);
        Mark(original.Gaps);
        Epochs.HoldCurrent(original.Epochs.Current);
        Epochs.Replace(original.Epochs.Entries);
        Epochs.Store();
        TakeProducersOf(original);
        StoreAborted(original.Aborted);
        Seal();
        Flush();
        _disk.FlushFolder(Folder);
    }

    /// <summary>Closes the log's files and renames the log's folder. Returns the folder's new name.</summary>
    /// <remarks><see cref="LogFolder"/> then deletes the folder.</remarks>
    internal string CloseAndRename(string to)
    {
        Dispose();
        _disk.RenameFolder(Folder, to);
        return Folder = to;
    }

    public void Dispose()
    {
        foreach (var segment in _segments) segment.Dispose();
    }

    private static async Task FlushAsync(Segment[] segments)
    {
        foreach (var segment in segments)
        {
            try
            {
                await segment.Log.FlushAsync().ConfigureAwait(false);
            }
            catch (ObjectDisposedException)
            {
                // If retention deleted this segment in the meantime, the later segments still need their flush. If the
                // log was truncated or deleted, the flush doesn't count.
            }
        }
    }

    private int IndexOf(long offset)
    {
        var at = _segments.Count - 1;
        while (at > 0 && _segments[at].BaseOffset > offset) at--;
        return at;
    }

    private void DeleteFrom(int first) =>
        SegmentRemoval.Run(_disk, Folder, [.. Enumerable.Reverse(_segments[first..])], segment =>
        {
            segment.Delete();
            _segments.RemoveAt(_segments.Count - 1);
        });

    private void ReplaceAll(long offset)
    {
        DeleteFrom(0);
        _segments.Add(Segment.Create(_disk, Folder, offset));
        _disk.FlushFolder(Folder);
    }
}

/// <summary>Describes the part of a log that a flush writes to disk.</summary>
/// <param name="Offset">The flush covers all records below this offset.</param>
/// <param name="Truncations">How often the log had been truncated when the flush began.</param>
public readonly record struct FlushPoint(long Offset, int Truncations);
