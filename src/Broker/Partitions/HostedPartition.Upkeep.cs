using Reference.Broker.Storage;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Broker.Partitions;

/// <summary>A log's periodic maintenance: retention, compaction and flushes.</summary>
public sealed partial class HostedPartition
{
    private static readonly long MaxCleanerBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4;

    private bool _hasFlushDeadline, _looksForSuccessor, _hasWarnedOfClock;
    private List<AnswerDelete>? _answersAfterStart;     // null while the log's start needn't be stored
    private ReplicaState? _checkpointed;        // a state in which the checkpoint's timer has only set itself again

    private long CleanerNowMs => host.Clock.WallMs - (host.Clocks.AheadMs ?? 0);

    /// <summary>
    /// Tells the replica that a timer has fired. The timer is only rearmed if the disk is stalled, or if it is the
    /// checkpoint timer and the replica hasn't changed since the last time.
    /// </summary>
    internal void Fire(ReplicaAlarm alarm)
    {
        var (before, isCheckpoint) = (State, alarm == ReplicaAlarm.Checkpoint);
        if (IsStalled || (isCheckpoint && ReferenceEquals(before, _checkpointed))) host.Timers.SetAlarm(this, alarm);
        else if (Take(new AlarmFired(alarm, host.Clock.NowMs)) is null && isCheckpoint)
        {
            _checkpointed = ReferenceEquals(before, State) ? before : null;
            RenewSnapshot(State.Log.CheckpointedHighWatermark);
        }
    }

    private void RenewSnapshot(long checkpointed)
    {
        if (IsParked || IsDeleted || IsDiskFull || !log.IsSnapshotDue(checkpointed)) return;
        InBackground(
            log =>
            {
                log.RenewSnapshot(checkpointed);
                return true;
            },
            _ => { });
    }

    internal void LookForSuccessor(BrokerSet fetching)
    {
        if (_looksForSuccessor || !Replica.MayBeDeposed(State, fetching)) return;
        _looksForSuccessor = true;
        var reading = host.Remote.ReadStateAsync(this);
        host.WhenDone(reading, () => WhenReady(() =>
        {
            _looksForSuccessor = false;
            if (reading.Result is not { } stored || host.Replica.CommandAfter(State, stored) is not { } stop) return;
            host.Remote.NoteSuccessor(id, stored);
            TakeOrder(stop);
        }));
    }

    /// <summary>Deletes the log's oldest segments when they are too old or the log is too large. Does nothing unless
    /// <c>cleanup.policy</c> contains "delete". A follower leaves this to its leader, unless its disk is full, because
    /// it then doesn't fetch.</summary>
    [Rule("LOG-RETAIN-1")]
    public void ApplyRetention()
    {
        if (IsParked || (State.Lead is null && !IsDiskFull)) return;
        if (!log.Settings.Deletes) return;
        var (before, nowMs) = (State.Log.Start, ConfirmedNowMs());
        if (State.Partition?.Leader is { Value: >= 0 } leader && leader != host.Replica.Me)
            host.FetcherOf(leader).AskDate();
        var start = StartAt(nowMs);
        if (nowMs is null && !_hasWarnedOfClock && StartAt(host.Clock.WallMs) > start)
        {
            _hasWarnedOfClock = true;
            host.LogWarning($"{id}: retention.ms deletes nothing until another broker has confirmed the date");
        }
        if (start == before) return;
        MoveStart(start);
        host.LogInfo($"{id}: retention deleted the records with offsets {before} to {start - 1}");

        long StartAt(long? nowMs) => Retention.StartAfter(log.Shapes, before,
            new(nowMs is null ? -1 : log.Settings.RetentionMs, log.Settings.RetentionBytes), nowMs ?? 0,
            host.Replica.DeletableUpTo(State));
    }

    /// <summary>Returns the time that another broker's clock has reached too, or null while none is known. No second
    /// clock can be expected of a log whose other replicas are all legacy, or that has none.</summary>
    [Rule("LOG-RETAIN-5")]
    private long? ConfirmedNowMs() => host.Clock.WallMs - (host.Clocks.AheadMs
        ?? (State.Replicas.Remove(host.Replica.Me).All(host.Cluster.IsLegacy) ? 0 : null));

    /// <summary>Starts a compaction of the log. Returns null if the log needs no compaction now.</summary>
    [Rule("LOG-COMPACT-1")]
    public Task<CompactionResult?>? BeginCompaction()
    {
        if (!log.Settings.Compacts || State.Phase is not (ReplicaPhase.Leading or ReplicaPhase.Fetching)) return null;
        if (Future is not null || IsParked || IsDiskFull) return null;
        OnDisk(log => log.RollIfOld(host.Clock.WallMs), rolled => _segments = rolled ? log.SegmentCount : _segments);
        if (IsParked) return null;
        // Compaction covers only flushed segments, and an idle log has no append that would trigger the flush.
        if (log.HasUnflushedSegments) RequestFlush();
        var upTo = host.Replica.CompactableUpTo(State, log.Transactions);
        var bufferBytes = Math.Min(host.Live.LogCleanerDedupeBufferSize, MaxCleanerBytes);
        var legacy = BrokerSet.Of(State.Replicas.Where(host.Cluster.IsLegacy));
        var mayForget = host.Replica.MayForgetBelow(State, upTo, legacy, host.Clock.NowMs);
        var compaction = log.BeginCompaction(upTo, CleanerNowMs, host.Replica, bufferBytes, mayForget);
        _isCompacting = compaction is not null;
        return compaction;
    }

    /// <summary>Finishes a compaction by replacing old segments of the log with their compacted copies. If the
    /// compaction has failed because the disk is full, the log stays unchanged, and the broker tries again
    /// later.</summary>
    [Rule("LIMIT-DISK-2")]
    public void EndCompaction(CompactionResult? result)
    {
        _isCompacting = false;
        if (IsDeleted || result is null) return;
        if (result.IsDiskFull)
        {
            host.LogWarning($"{id}: the log can't be compacted, because the disk has no room for the compacted copy. "
                + $"The log stays as it was, and the broker tries again in {host.Live.LogCleanerBackoffMs} ms. "
                + "Free some space, because the broker stops or restarts when an append fails");
            return;
        }
        InBackground(log => log.Replace(result, CleanerNowMs), saved => OnCompacted(result, saved));
    }

    private void OnCompacted(CompactionResult result, long saved)
    {
        Future?.NoteTruncation(0);      // The copy will share this log's producers, so it needs the same batches.
        host.MarkChanged(this);
        _segments = log.SegmentCount;
        host.LogInfo($"{id}: compacted up to offset {result.UpTo}, which saved {saved} bytes"
            + (result.IsUnfinished ? ". The keys have filled the buffer, so another pass follows" : ""));
    }

    /// <summary>Deletes all records before the given offset from this leader's log.</summary>
    public void MoveStart(long offset)
    {
        if (Take(new LogStartMoved(offset)) is null) WhenReady(() => RaiseStart(State.Log.Start));
    }

    private void RaiseStart(long start)
    {
        var (raised, worker, delayMs) = (log, Worker, IsDiskFull ? 0 : log.Settings.FileDeleteDelayMs);
        if (log.LosesSegmentAt(start)) InBackground(Raise, OnRaised);
        else OnDisk(Raise, OnRaised);

        List<string> Raise(PartitionLog log) => log.RaiseStart(start, keepsFiles: delayMs > 0);

        void OnRaised(List<string> files)
        {
            if (files.Count > 0) After(delayMs, () => worker.DeleteLater(() => raised.DeleteFiles(files)));
            _segments = log.SegmentCount;
            if (State.Settings.Acknowledges == AcknowledgementPoint.Flushed) StoreStart();
            host.Checkpoints.RequestForLogs();
            host.MarkChanged(this);
        }
    }

    /// <summary>Holds back what would confirm the log's new start until that is on disk: a leader's responses to
    /// DeleteRecords, and a follower's next fetch.</summary>
    [Rule("REPL-READ-4")]
    private void StoreStart()
    {
        var answers = _answersAfterStart = [];
        host.Checkpoints.WhenStartsStored(Worker, () =>
        {
            if (_answersAfterStart == answers) _answersAfterStart = null;
            answers.ForEach(RunAnswerDelete);
            FetchAgain();
        });
    }

    /// <summary>Makes sure that a flush begins within <c>flush.ms</c> if the log has unflushed records.</summary>
    /// <param name="anew">Whether the setting has changed, so that a running deadline may be too late.</param>
    [Rule("LOG-FLUSH-1")]
    internal void SetFlushDeadline(bool anew = false)
    {
        var ms = log.Settings.FlushMs;
        if (ms == long.MaxValue || (_hasFlushDeadline && !anew) || log.RecoveryPoint == log.EndOffset) return;
        _hasFlushDeadline = true;
        After(ms, () =>
        {
            _hasFlushDeadline = false;
            if (log.RecoveryPoint < log.EndOffset) RequestFlush();
        });
    }

    /// <summary>Runs an action on the event loop after a time, unless the partition has been deleted by then.</summary>
    private void After(long ms, Action act) =>
        host.Timers.StartTimeout(new Deadline(this, act), (int)Math.Min(ms, int.MaxValue));

    /// <summary>Starts to flush the log to disk if a flush is due and no other flush is running.</summary>
    public void FlushIfRequested()
    {
        if (!_flushRequested || _flushing || IsDeleted || IsParked) return;
        (_flushRequested, _flushing, _unflushed) = (false, true, 0);
        BeginFlush(host.Clock.NowUs);
    }

    private void BeginFlush(long startUs) =>
        OnDisk(log => log.BeginFlush(), flush => AwaitFlush(log, flush.Done, flush.Point, startUs));

    private void AwaitFlush(PartitionLog flushed, Task done, FlushPoint point, long startUs)
    {
        var awaited = State.Settings.Acknowledges == AcknowledgementPoint.Flushed ? 1 : 0;
        host.Statistics.CountAwaitedFlushes(flushed.Root, awaited);
        host.WhenDone(done, () =>
        {
            host.Statistics.CountAwaitedFlushes(flushed.Root, -awaited);
            WhenReady(() => OnFlushed(flushed, point, startUs));
        });
    }

    private void OnFlushed(PartitionLog flushed, FlushPoint point, long startUs)
    {
        host.Statistics.Flushes.Record(startUs, host.Clock.NowUs);
        _flushing = false;
        if (IsDeleted) return;
        if (flushed == log && log.MarkFlushed(point))
        {
            SaveLedger();
            Take(new Flushed(point.Offset));
            host.Checkpoints.NoteFlush();
        }
        host.MarkChanged(this);
    }

    private sealed class Deadline(HostedPartition partition, Action act) : IDelayedRequest
    {
        public bool IsCompleted => partition.IsDeleted;

        public void Expire() => partition.WhenReady(() =>
        {
            if (!IsCompleted) act();
        });
    }
}
