using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Replication.Replicas;

/// <summary>The rules of replication for one partition on one broker. The class is a pure state machine.</summary>
/// <param name="me">The broker that stores the replica.</param>
/// <param name="lagTimeMaxMs">How long a follower may lack records and still stay in the ISR, in milliseconds
/// (replica.lag.time.max.ms).</param>
/// <param name="producers">The rules for the sequence numbers of idempotent producers.</param>
/// <remarks>The controller tells a replica to lead or to follow (Replica.Roles.cs). A leader appends the records of
/// producers, and commits them when all in-sync replicas have them (Replica.Leader.cs, Replica.Isr.cs). A follower
/// first makes its log a prefix of the leader's log, and then fetches the rest (Replica.Follower.cs). The class has no
/// state of its own, so one object serves all partitions of a broker.</remarks>
public partial class Replica(BrokerId me, long lagTimeMaxMs, ProducerRules producers)
{
    /// <summary>Creates the state machine of a replica. It checks the batches of idempotent producers with
    /// <c>ProducerRules.Standard</c>.</summary>
    public Replica(BrokerId me, long lagTimeMaxMs) : this(me, lagTimeMaxMs, ProducerRules.Standard) { }

    /// <summary>The id of the broker that stores the replica.</summary>
    public BrokerId Me => me;

    /// <summary>How long a follower can stay behind the leader before it is removed from the ISR, in
    /// milliseconds.</summary>
    public long LagTimeMaxMs => lagTimeMaxMs;

    /// <summary>Returns the state of a replica whose broker has just started. The controller then decides whether the
    /// replica leads or follows.</summary>
    /// <param name="log">The log as the broker finds it on disk. A crash may have removed records that weren't flushed.
    /// The leader epochs come from the checkpoint, so some of them may start at or after the end of the log.</param>
    /// <param name="settings">The topic's settings.</param>
    /// <param name="cleanly">Whether no unflushed record can have been lost, for example because the broker stopped
    /// cleanly or the machine hasn't rebooted.</param>
    /// <param name="isIncomplete">Whether the disk has lost records of this log.</param>
    [Rule("REPL-LEAD-2")]
    public ReplicaState Recover(ReplicaLog log, ReplicaSettings settings, bool cleanly, bool isIncomplete = false)
    {
        // The replica still remembers its last epoch if the records of this epoch are lost.
        var kept = log.WithEpochs(log.Epochs.TruncateTo(log.End).StartAt(log.Start));
        var highWatermark = Math.Clamp(log.CheckpointedHighWatermark, log.Start, log.End);
        return new(kept, settings, ReplicaPhase.Offline, highWatermark, null, BrokerSet.Empty, log.CurrentEpoch,
            !cleanly || isIncomplete, null, LeaderEpoch.None)
        {
            IsIncomplete = isIncomplete,
            HasLeftoverEpochs = kept.Epochs.Last != log.Epochs.Last,
        };
    }

    /// <summary>Returns the replica's state after an input, and the effects that the broker must carry out.</summary>
    public Step Take(ReplicaState s, ReplicaInput input) => input switch
    {
        ProduceReceived i => OnProduceReceived(s, i),
        ProducersRead i => OnProducersRead(s, i),
        FetchReceived i => OnFetchReceived(s, i),
        FetchAnswered i => OnFetchAnswered(s, i),
        Flushed i => OnFlushed(s, i),
        LeaderAndIsrReceived i => OnLeaderAndIsr(s, i),
        EpochEndAnswered i => OnEpochEndAnswered(s, i),
        IsrWritten i => OnIsrWritten(s, i),
        IsrWriteFailed i => OnIsrWriteFailed(s, i),
        StateRead i => OnStateRead(s, i),
        LeaderUnreachable i => OnLeaderUnreachable(s, i),
        ProduceExpired i => OnProduceExpired(s, i),
        LogStartMoved i => OnLogStartMoved(s, i),
        SettingsChanged i => OnSettingsChanged(s, i),
        StopReplicaReceived i => OnStopReplica(s, i),
        AlarmFired { Alarm: ReplicaAlarm.LagCheck } i => OnLagCheck(s, i.NowMs),
        AlarmFired { Alarm: ReplicaAlarm.Retry } => OnRetry(s),
        AlarmFired { Alarm: ReplicaAlarm.Checkpoint } => OnCheckpoint(s),
        AlarmFired i => throw new ArgumentException($"A replica has no alarm {i.Alarm}.", nameof(input)),
        TransactionVerified i => OnTransactionVerified(s, i),
        ProducersIdle i => OnProducersIdle(s, i),
        DeleteRecordsReceived i => OnDeleteRecords(s, i),
        DeleteExpired i => OnDeleteExpired(s, i),
    };

    /// <summary>Returns the offset up to which this replica reports its records as stored. Unless the topic's
    /// settings ask for less, only records on disk count.</summary>
    [Rule("REPL-ACK-4")]
    protected virtual long AcknowledgedEnd(ReplicaState s) =>
        s.Settings.Acknowledges == AcknowledgementPoint.Flushed ? s.Log.Flushed : s.Log.End;

    /// <summary>Handles a finished flush of the log. A leader responds to producers that were waiting for the flush. A
    /// follower that was waiting for it sends its next fetch.</summary>
    [Rule("REPL-ACK-4")]
    protected virtual Step OnFlushed(ReplicaState s, Flushed i)
    {
        var flushed = Math.Min(i.Offset, s.Log.End);
        if (flushed <= s.Log.Flushed) return new(s, [], Ignored: "these records were already known to be on disk");

        var next = s with { Log = s.Log with { Flushed = flushed } };
        if (next.Lead is not null) return Advance(next);
        var wasWaiting = next.Phase == ReplicaPhase.Fetching && AcknowledgedEnd(s) < s.Log.End;
        return wasWaiting && AcknowledgedEnd(next) == s.Log.End ? FetchNext(next) : new(next, []);
    }

    /// <summary>The replica regularly writes its high watermark to disk. After a restart, the replica then knows which
    /// records are committed.</summary>
    [Rule("REPL-HW-5")]
    protected virtual Step OnCheckpoint(ReplicaState s)
    {
        if (s.Phase == ReplicaPhase.Offline && s.HighWatermark == s.Log.CheckpointedHighWatermark)
            return new(s, [], Ignored: "this high watermark is already on disk");
        if (s.HighWatermark == s.Log.CheckpointedHighWatermark) return new(s, [new SetAlarm(ReplicaAlarm.Checkpoint)]);

        return new(s with { Log = s.Log with { CheckpointedHighWatermark = s.HighWatermark } },
            s.Phase == ReplicaPhase.Offline
                ? [new CheckpointHighWatermark(s.HighWatermark)]
                : [new CheckpointHighWatermark(s.HighWatermark), new SetAlarm(ReplicaAlarm.Checkpoint)]);
    }

    /// <summary>The oldest records of the leader's log have been deleted, so the log now starts at a later
    /// offset.</summary>
    [Rule("REPL-READ-3")]
    protected virtual Step OnLogStartMoved(ReplicaState s, LogStartMoved i)
    {
        var start = Math.Min(i.Offset, DeletableUpTo(s));
        return start <= s.Log.Start ? new(s, [], Ignored: "already deleted") : new(StartLogAt(s, start), []);
    }

    /// <summary>The topic's settings have changed. If min.insync.replicas is lower now, the leader can sometimes commit
    /// more records.</summary>
    [Rule("REPL-HW-2")]
    protected virtual Step OnSettingsChanged(ReplicaState s, SettingsChanged i)
    {
        var next = s with { Settings = i.Settings };
        if (next.Phase == ReplicaPhase.Fetching) return FetchNext(next);
        if (next.Lead is null) return new(next, []);

        var step = new Step(next, AcknowledgedEnd(next) < next.Log.End ? [new Flush(next.Log.End)] : []);
        return step.Then(ClearElrIfDue).Then(Advance);
    }

    private static ReplicaState StartLogAt(ReplicaState s, long start) =>
        s with { Log = s.Log with { Start = start, Epochs = s.Log.Epochs.StartAt(start) } };
}
