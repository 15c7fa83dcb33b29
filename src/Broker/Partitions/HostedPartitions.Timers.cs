using Reference.Broker.Settings;
using Reference.Replication.Replicas;

namespace Reference.Broker.Partitions;

/// <summary>This part of the class does what time asks for: timeouts, the replicas' timers, retention, compaction, and
/// the expiry of producers.</summary>
public sealed partial class HostedPartitions
{
    // Thousands of followers that retry all the time would take the processor from what they are waiting for.
    private const int RetriesPerMs = 10, LongestRetryMs = 1000;

    private long _nextRetriesMs;
    private long? _compactionPauseMs;       // null during a round of compactions
    private int _producerExpiryPeriodMs;

    /// <summary>Starts the timeout of a waiting request. If the request is still waiting after this time,
    /// <see cref="IDelayedRequest.Expire"/> is called.</summary>
    internal void StartTimeout(IDelayedRequest request, int ms)
    {
        _timeouts.Add(request, ms, Clock.NowMs);
        if (_timeoutAlarmMs is { } at && at <= Clock.NowMs + ms) return;
        _timeoutAlarmMs = Clock.NowMs + ms;
        _alarms.Set(HostAlarm.Timeouts, ms);
    }

    /// <summary>Sets a timer for a partition's state machine. Partitions that wait for the same kind of timeout share
    /// one timer.</summary>
    internal void SetAlarm(HostedPartition partition, ReplicaAlarm alarm)
    {
        var name = (HostAlarm)alarm;
        var alarmed = _alarmed[name];
        if (alarmed.Count == 0) _alarms.Set(name, PeriodOf(name));
        alarmed.Add(partition);
    }

    private static int PeriodOfLagCheck(BrokerSettings settings) => Math.Max(1, settings.ReplicaLagTimeMaxMs / 2);

    private int PeriodOf(HostAlarm alarm) => alarm switch
    {
        HostAlarm.LagCheck => PeriodOfLagCheck(Settings),
        HostAlarm.Checkpoint => Settings.HighWatermarkCheckpointIntervalMs,
        HostAlarm.ProducerExpiry =>
            (int)Math.Clamp(Math.Min(Live.ProducerIdExpirationMs, Live.TransactionalIdExpirationMs) / 4, 100, 600_000),
        _ => (int)Math.Clamp(_nextRetriesMs - Clock.NowMs, RetryMs, LongestRetryMs),
    };

    private void PauseCompaction() =>
        _alarms.Set(HostAlarm.Compaction, (_compactionPauseMs = Live.LogCleanerBackoffMs).Value);

    private void ScheduleProducerExpiry() =>
        _alarms.Set(HostAlarm.ProducerExpiry, _producerExpiryPeriodMs = PeriodOf(HostAlarm.ProducerExpiry));

    /// <summary>Sets the timers anew whose periods have changed, or a short period would wait for a long one.</summary>
    private void FollowPeriods()
    {
        if (_compactionPauseMs is { } pause && pause != Live.LogCleanerBackoffMs) PauseCompaction();
        if (_producerExpiryPeriodMs != PeriodOf(HostAlarm.ProducerExpiry)) ScheduleProducerExpiry();
    }

    private void OnAlarm(HostAlarm alarm)
    {
        if (alarm == HostAlarm.Timeouts)
        {
            _timeouts.Expire(Clock.NowMs);
            _timeoutAlarmMs = _timeouts.FirstDueMs;
            if (_timeoutAlarmMs is { } due) _alarms.Set(alarm, Math.Max(1, due - Clock.NowMs));
            return;
        }

        if (alarm == HostAlarm.CheckpointPause)
        {
            _areCheckpointsPaused = false;
            return;
        }
        if (alarm == HostAlarm.Compaction)
        {
            if (_compactionPauseMs is null) return;
            _compactionPauseMs = null;
            Compact(new(_partitions.Values));
            return;
        }
        if (alarm == HostAlarm.Retention)
        {
            foreach (var partition in _partitions.Values) partition.ApplyRetention();
            Sessions.CloseAbandoned(Clock.NowMs);
            _alarms.Set(alarm, Settings.LogRetentionCheckIntervalMs);
            return;
        }

        if (alarm == HostAlarm.ProducerExpiry)
        {
            foreach (var partition in _partitions.Values)
                partition.ExpireProducers(Live.ProducerIdExpirationMs, Live.TransactionalIdExpirationMs);
            ScheduleProducerExpiry();
            return;
        }

        var wanted = _alarmed[alarm].ToArray();
        _alarmed[alarm].Clear();
        if (alarm == HostAlarm.Retry) _nextRetriesMs = Clock.NowMs + wanted.Length / RetriesPerMs;
        if (alarm == HostAlarm.LagCheck && Contacts.FetchingWithin(Settings.ReplicaLagTimeMaxMs) is var fetching)
            foreach (var partition in wanted) partition.LookForSuccessor(fetching);
        foreach (var partition in wanted) partition.Fire((ReplicaAlarm)alarm);
    }

    /// <summary>Applies retention ahead of its next check. Any thread can call this method.</summary>
    internal Task ApplyRetentionAsync()
    {
        var (work, done) = Work.WithResult(() =>
        {
            OnAlarm(HostAlarm.Retention);
            return true;
        });
        Post(work);
        return done;
    }

    /// <summary>Compacts each log in the queue that needs compaction, one after the other. When the queue is empty,
    /// this method sets a timer for the next check of all logs.</summary>
    private void Compact(Queue<HostedPartition> round)
    {
        while (round.TryDequeue(out var partition))
        {
            if (partition.BeginCompaction() is not { } compaction) continue;
            _compaction = compaction;
            WhenDone(compaction, () =>
            {
                partition.EndCompaction(compaction.Result);
                Compact(round);
            });
            return;
        }
        PauseCompaction();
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
    }
}
