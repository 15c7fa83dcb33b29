using Reference.Hosting;
using Reference.Replication.Replicas;

namespace Reference.Broker.Partitions;

/// <summary>
/// The partitions' timers: request timeouts, the replicas' own timers, retention, compaction and producer expiry.
/// </summary>
internal sealed class PartitionTimers
{
    private const int RetentionOfFullDiskMs = 2000, FarAheadMs = 60_000;
    // replica.fetch.backoff.ms. It is short, because followers of a new leader wait this long.
    private const int RetryMs = 50;
    // Limits the retry rate, because thousands of retrying followers would use up the CPU.
    private const int RetriesPerMs = 10, LongestRetryMs = 1000;

    private readonly HostedPartitions _host;
    private readonly Dictionary<HostAlarm, HashSet<HostedPartition>> _alarmed =
        new() { [HostAlarm.LagCheck] = [], [HostAlarm.Retry] = [], [HostAlarm.Checkpoint] = [] };
    private readonly RequestTimeouts _timeouts = new();
    private readonly Alarms<HostAlarm> _alarms;
    private long? _timeoutAlarmMs;
    private long _nextRetriesMs;
    private long? _compactionPauseMs;       // null during a round of compactions
    private (bool IsUnfinished, bool IsDiskFull) _compactions;      // whether that holds for any in this round
    private int _producerExpiryPeriodMs;

    public PartitionTimers(HostedPartitions host, MessageQueue<Work> inbox)
    {
        _host = host;
        _alarms = new(_host.Clock, alarm => inbox.Post(Work.Of(() => OnAlarm(alarm))));
        if (_host.Settings.LogCleanerEnable) PauseCompaction();
        ScheduleRetention();
        ScheduleProducerExpiry();
    }

    /// <summary>The latest compaction, which uses its log's files until it ends.</summary>
    public Task Compaction { get; private set; } = Task.CompletedTask;

    /// <summary>Starts the timeout of a waiting request. If the request is still waiting after this time,
    /// <see cref="IDelayedRequest.Expire"/> is called.</summary>
    public void StartTimeout(IDelayedRequest request, int ms)
    {
        _timeouts.Add(request, ms, _host.Clock.NowMs);
        if (_timeoutAlarmMs is { } at && at <= _host.Clock.NowMs + ms) return;
        _timeoutAlarmMs = _host.Clock.NowMs + ms;
        _alarms.Set(HostAlarm.Timeouts, ms);
    }

    /// <summary>Sets a timer for a partition's state machine. Partitions that wait for the same kind of timeout share
    /// one timer.</summary>
    public void SetAlarm(HostedPartition partition, ReplicaAlarm alarm)
    {
        var name = (HostAlarm)alarm;
        var alarmed = _alarmed[name];
        if (alarmed.Count == 0) _alarms.Set(name, PeriodOf(name));
        alarmed.Add(partition);
    }

    public void Forget(HostedPartition partition)
    {
        foreach (var alarmed in _alarmed.Values) alarmed.Remove(partition);
    }

    public void ResumeCheckpointsAfter(long ms) => _alarms.Set(HostAlarm.CheckpointPause, ms);

    public void SaveFlushesAfter(long ms) => _alarms.Set(HostAlarm.RecoveryPoints, ms);

    /// <summary>Returns a task that completes when each log has had its turn.</summary>
    public Task ApplyRetention()
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (_host.Clocks.AheadMs is > FarAheadMs and var aheadMs)
            _host.LogWarning($"this machine's date is {aheadMs / 1000} s ahead of the other brokers', so retention "
                + "follows theirs. Check the clocks");
        Retain(new(_host.Lookup.All), done);
        _host.Sessions.CloseAbandoned(_host.Clock.NowMs);
        ScheduleRetention();
        return done.Task;
    }

    public void Close() => _alarms.Dispose();

    private void ScheduleRetention() => _alarms.Set(HostAlarm.Retention, Math.Min(
        _host.Settings.LogRetentionCheckIntervalMs,
        _host.Workers.All.Any(worker => worker.Folder.IsFull) ? RetentionOfFullDiskMs : long.MaxValue));

    private int PeriodOf(HostAlarm alarm) => alarm switch
    {
        HostAlarm.LagCheck => Math.Max(1, _host.Settings.ReplicaLagTimeMaxMs / 2),
        HostAlarm.Checkpoint => _host.Settings.HighWatermarkCheckpointIntervalMs,
        HostAlarm.ProducerExpiry => (int)Math.Clamp(
            Math.Min(_host.Live.ProducerIdExpirationMs, _host.Live.TransactionalIdExpirationMs) / 4, 100, 600_000),
        _ => (int)Math.Clamp(_nextRetriesMs - _host.Clock.NowMs, RetryMs, LongestRetryMs),
    };

    private void PauseCompaction() =>
        _alarms.Set(HostAlarm.Compaction, (_compactionPauseMs = _host.Live.LogCleanerBackoffMs).Value);

    private void ScheduleProducerExpiry() =>
        _alarms.Set(HostAlarm.ProducerExpiry, _producerExpiryPeriodMs = PeriodOf(HostAlarm.ProducerExpiry));

    /// <summary>
    /// Restarts the timers whose interval was reconfigured, so that a shorter interval applies at once.
    /// </summary>
    public void FollowPeriods()
    {
        if (_compactionPauseMs is { } pause && pause != _host.Live.LogCleanerBackoffMs) PauseCompaction();
        if (_producerExpiryPeriodMs != PeriodOf(HostAlarm.ProducerExpiry)) ScheduleProducerExpiry();
    }

    private void OnAlarm(HostAlarm alarm)
    {
        switch (alarm)
        {
            case HostAlarm.Timeouts: ExpireRequests(); break;
            case HostAlarm.CheckpointPause: _host.Checkpoints.Resume(); break;
            case HostAlarm.RecoveryPoints: _host.Checkpoints.SaveFlushes(); break;
            case HostAlarm.Compaction: BeginCompactions(); break;
            case HostAlarm.Retention: _ = ApplyRetention(); break;
            case HostAlarm.ProducerExpiry: ExpireProducers(); break;
            default: FireReplicas(alarm); break;
        }
    }

    private void ExpireRequests()
    {
        _timeouts.Expire(_host.Clock.NowMs);
        _timeoutAlarmMs = _timeouts.FirstDueMs;
        if (_timeoutAlarmMs is { } due) _alarms.Set(HostAlarm.Timeouts, Math.Max(1, due - _host.Clock.NowMs));
    }

    private void BeginCompactions()
    {
        if (_compactionPauseMs is null) return;
        _compactionPauseMs = null;
        Compact(new(_host.Lookup.All));
    }

    private void ExpireProducers()
    {
        foreach (var partition in _host.Lookup.All.Where(partition => !partition.IsStalled))
            partition.WhenReady(() => partition.ExpireProducers(
                _host.Live.ProducerIdExpirationMs, _host.Live.TransactionalIdExpirationMs));
        ScheduleProducerExpiry();
    }

    private void FireReplicas(HostAlarm alarm)
    {
        var wanted = _alarmed[alarm].ToArray();
        _alarmed[alarm].Clear();
        if (alarm == HostAlarm.Retry) _nextRetriesMs = _host.Clock.NowMs + wanted.Length / RetriesPerMs;
        if (alarm == HostAlarm.LagCheck
            && _host.Contacts.FetchingWithin(_host.Settings.ReplicaLagTimeMaxMs) is var fetching)
            foreach (var partition in wanted) partition.LookForSuccessor(fetching);
        foreach (var partition in wanted) partition.Fire((ReplicaAlarm)alarm);
    }

    /// <summary>Applies retention to one log after the other, so that a partition waits only for its own deletions.
    /// </summary>
    private void Retain(Queue<HostedPartition> round, TaskCompletionSource done)
    {
        while (round.TryDequeue(out var partition))
        {
            if (partition.IsStalled) continue;
            partition.WhenReady(partition.ApplyRetention);
            if (!partition.IsParked || partition.IsStalled) continue;
            AwaitReady(partition, _host.Settings.LogRetentionCheckIntervalMs, _ => Retain(round, done));
            return;
        }
        done.SetResult();
    }

    /// <summary>Compacts each log in the queue that needs compaction, one after the other. When the queue is empty,
    /// this method sets a timer for the next check of all logs, or begins that at once if a log needs another pass.
    /// </summary>
    private void Compact(Queue<HostedPartition> round)
    {
        while (round.TryPeek(out var partition))
        {
            if (partition is { IsParked: true, IsStalled: false, Settings.Compacts: true })
            {
                AwaitReady(partition, _host.Live.LogCleanerBackoffMs, isReady =>
                {
                    if (!isReady) round.Dequeue();
                    Compact(round);
                });
                return;
            }
            if (round.Dequeue().BeginCompaction() is not { } compaction) continue;
            Compaction = compaction;
            _host.WhenDone(compaction, () =>
            {
                _compactions.IsUnfinished |= compaction.Result is { IsUnfinished: true };
                _compactions.IsDiskFull |= compaction.Result is { IsDiskFull: true };
                partition.WhenReady(() => partition.EndCompaction(compaction.Result));
                Compact(round);
            });
            return;
        }
        var goesOn = _compactions is { IsUnfinished: true, IsDiskFull: false };
        _compactions = default;
        if (goesOn) Compact(new(_host.Lookup.All));
        else PauseCompaction();
    }

    /// <summary>Lets a round wait for a parked partition, but only for a while, because its job may hang.</summary>
    private void AwaitReady(HostedPartition partition, long ms, Action<bool> then)
    {
        var wait = new Wait(then);
        partition.WhenReady(() => wait.End(isReady: true));
        StartTimeout(wait, (int)Math.Clamp(ms, 1, int.MaxValue));
    }

    private sealed class Wait(Action<bool> then) : IDelayedRequest
    {
        public bool IsCompleted { get; private set; }

        public void Expire() => End(isReady: false);

        public void End(bool isReady)
        {
            if (IsCompleted) return;
            IsCompleted = true;
            then(isReady);
        }
    }

    /// <summary>The kinds of timer that the event loop sets. The replicas' state machines request the timers
    /// <c>LagCheck</c>, <c>Retry</c> and <c>Checkpoint</c>.</summary>
    private enum HostAlarm
    {
        LagCheck = ReplicaAlarm.LagCheck,
        Retry = ReplicaAlarm.Retry,
        Checkpoint = ReplicaAlarm.Checkpoint,
        Timeouts,
        Retention,
        Compaction,
        ProducerExpiry,
        CheckpointPause,
        RecoveryPoints,
    }
}
