using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Replication.Replicas;

/// <summary>The leader's rules for the in-sync replicas (ISR). The leader adds followers that have caught up, and
/// removes followers that lag behind.</summary>
public partial class Replica
{
    /// <summary>Returns whether the leader can add a follower to the ISR now. The leader never makes two ISR changes at
    /// the same time.</summary>
    /// <remarks>The leader must know the follower's broker epoch. The ISR write includes this epoch, and fails if the
    /// broker has registered again since. A broker that restarted may lack records that it had before.</remarks>
    [Rule("REPL-ISR-1")]
    protected virtual bool MayJoin(ReplicaState s, Follower follower) =>
        !s.Partition!.Isr.Contains(follower.Broker)
        && s.Lead!.Change is null
        && follower.BrokerEpoch != BrokerEpoch.Unknown
        && HasAllCommitted(s, follower)
        && IsComparable(s, follower);

    /// <summary>
    /// Returns whether the follower's log is empty or overlaps the leader's log. Otherwise its records were never
    /// checked against the leader's epochs, and it must not join the ISR before it has deleted them.
    /// </summary>
    [Rule("REPL-ISR-8")]
    protected virtual bool IsComparable(ReplicaState s, Follower follower) =>
        follower.EndOffset > s.Log.Start || Math.Max(follower.LogStart, 0) >= follower.EndOffset;

    /// <summary>Returns whether the follower has every record that may already be committed, including all records from
    /// before the leader's election.</summary>
    /// <remarks>The high watermark of a new leader may lag behind records that an earlier leader has
    /// committed.</remarks>
    [Rule("REPL-ISR-2")]
    protected virtual bool HasAllCommitted(ReplicaState s, Follower follower) =>
        follower.EndOffset >= s.HighWatermark && follower.EndOffset >= s.Lead!.EpochStart;

    /// <summary>The leader removes followers from the ISR if they have lagged behind for too long.</summary>
    [Rule("REPL-ISR-3")]
    protected virtual Step OnLagCheck(ReplicaState s, long nowMs)
    {
        if (s.Lead is not { } lead) return new(s, [], Ignored: "the replica does not lead");

        var isr = s.Partition!.Isr;
        foreach (var follower in lead.Followers) if (IsLagging(s, follower, nowMs)) isr = isr.Remove(follower.Broker);
        var step = lead.Change is not null || isr.Equals(s.Partition.Isr) ? ClearElrIfDue(s) : ChangeIsr(s, isr, null);
        return step.Then(new SetAlarm(ReplicaAlarm.LagCheck));
    }

    /// <summary>Returns whether the follower has been behind the leader for longer than
    /// <c>replica.lag.time.max.ms</c>.</summary>
    [Rule("REPL-ISR-3")]
    protected virtual bool IsLagging(ReplicaState s, Follower follower, long nowMs) =>
        follower.EndOffset != s.Log.End && nowMs - follower.CaughtUpMs > lagTimeMaxMs;

    /// <summary>The leader writes a new ISR to the metadata store. Until the store responds, a record is committed only
    /// when every member of the old ISR and of the new ISR has it.</summary>
    [Rule("REPL-ISR-5")]
    protected virtual Step ChangeIsr(ReplicaState s, BrokerSet isr, Follower? joiner)
    {
        var elr = ElrFor(s, isr);
        return new(s with { Lead = s.Lead! with { Change = new(isr, elr, IsUnknown: false) } },
        [
            new WriteIsr(s.Partition!.LeaderEpoch, isr, elr, s.Partition.ControllerEpoch, ExpectedVersion(s),
                joiner?.Broker ?? BrokerId.None, joiner?.BrokerEpoch ?? BrokerEpoch.Unknown)
            {
                Restarted = s.Partition.Restarted.Intersection(elr),
            },
        ]);
    }

    /// <summary>Returns the expected version of the partition state for a conditional ISR write. The write fails if the
    /// metadata store holds a different version.</summary>
    [Rule("REPL-ISR-5")]
    protected virtual int ExpectedVersion(ReplicaState s) => s.Partition!.Version;

    /// <summary>Returns the eligible leader replicas (ELR). These replicas are outside the new ISR, but still have
    /// every committed record.</summary>
    /// <remarks>While the ISR is smaller than min.insync.replicas, nothing is committed. So a replica that leaves such
    /// an ISR still has every committed record.</remarks>
    [Rule("REPL-ISR-6")]
    protected virtual BrokerSet ElrFor(ReplicaState s, BrokerSet isr) =>
        isr.Count >= EffectiveMinInSync(s) ? BrokerSet.Empty : s.Partition!.Isr.Union(s.Partition.Elr).Except(isr);

    /// <summary>Clears the list of eligible leader replicas once the ISR is large enough for
    /// <c>min.insync.replicas</c>. The leader must do this before it commits more records. Otherwise a replica from the
    /// list could be elected without having those records.</summary>
    [Rule("REPL-ISR-6")]
    protected virtual Step ClearElrIfDue(ReplicaState s) =>
        s.Lead!.Change is null && !ElrFor(s, s.Partition!.Isr).Equals(s.Partition.Elr)
            ? ChangeIsr(s, s.Partition.Isr, null)
            : new(s, []);

    /// <summary>The metadata store has accepted the new ISR. From now on, a record is committed when every member of
    /// the new ISR has it.</summary>
    [Rule("REPL-ISR-5")]
    protected virtual Step OnIsrWritten(ReplicaState s, IsrWritten i)
    {
        if (!LeadsInEpoch(s, i.LeaderEpoch) || s.Lead!.Change is not { IsUnknown: false } change)
            return new(s, [], Ignored: "no such ISR write is in flight");

        var restarted = s.Partition!.Restarted.Intersection(change.Elr);
        var partition = i.Version > s.Partition.Version
            ? s.Partition with { Isr = change.Isr, Elr = change.Elr, Restarted = restarted, Version = i.Version }
            : s.Partition;
        return FinishIsrChange(s, partition);
    }

    /// <summary>The leader's write of a new ISR has failed or got no response. The leader reads the stored partition
    /// state to find out which ISR is valid.</summary>
    [Rule("REPL-ISR-7")]
    protected virtual Step OnIsrWriteFailed(ReplicaState s, IsrWriteFailed i)
    {
        if (!LeadsInEpoch(s, i.LeaderEpoch) || s.Lead!.Change is not { IsUnknown: false } change)
            return new(s, [], Ignored: "no such ISR write is in flight");

        return new(s with { Lead = s.Lead with { Change = change with { IsUnknown = true } } },
            [new ReadState(i.LeaderEpoch)]);
    }

    /// <summary>The leader has read the partition state from the metadata store. The leader adopts this state, unless
    /// it belongs to another leader epoch or is older than the leader's own copy.</summary>
    [Rule("REPL-ISR-7")]
    protected virtual Step OnStateRead(ReplicaState s, StateRead i)
    {
        if (!LeadsInEpoch(s, i.LeaderEpoch) || s.Lead!.Change is not { IsUnknown: true })
            return new(s, [], Ignored: "the leader is not waiting for the partition state");
        if (i.State is null) return new(s, [], Ignored: "the partition is being deleted");
        if (i.State.LeaderEpoch != i.LeaderEpoch) return new(s, [], Ignored: "a later leader epoch has started");
        if (i.State.Version < s.Partition!.Version)
            return new(s, [new ReadState(i.LeaderEpoch)], Ignored: "the controller has sent a newer state");

        return FinishIsrChange(s, i.State);
    }

    /// <summary>Ends the leader's attempt to change the ISR, once the outcome is known. The leader adopts the ISR from
    /// the metadata store.</summary>
    private Step FinishIsrChange(ReplicaState s, PartitionState partition) =>
        Advance(s with { Partition = partition, Lead = s.Lead! with { Change = null } }).Then(ClearElrIfDue);

    private static bool LeadsInEpoch(ReplicaState s, LeaderEpoch epoch) =>
        s.Lead is not null && s.Partition!.LeaderEpoch == epoch;
}
