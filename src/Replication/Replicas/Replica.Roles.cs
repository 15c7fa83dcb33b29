using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Replication.Replicas;

/// <summary>The rules by which a replica becomes a leader or a follower. The controller decides which replica leads in
/// each leader epoch.</summary>
public partial class Replica
{
    /// <summary>Handles a partition state from the controller. If the leader epoch has risen, the replica becomes the
    /// leader or a follower, as the controller has decided.</summary>
    /// <remarks>An offline replica becomes a leader or a follower even if the leader epoch is unchanged.</remarks>
    [Rule("REPL-ROLE-1")]
    protected virtual Step OnLeaderAndIsr(ReplicaState s, LeaderAndIsrReceived i)
    {
        if (IsStale(s, i.State.LeaderEpoch))
            return Refuse(s, ReplicaError.StaleControllerEpoch, "the order is from an earlier leader epoch");
        if (s.Phase != ReplicaPhase.Offline && i.State.LeaderEpoch == s.EnteredEpoch) return Refresh(s, i);
        // A stopped replica may know a later state of this epoch than a command that has waited.
        if (s.Partition is { } known && known.Version > i.State.Version
            && (known.LeaderEpoch, known.Leader) == (i.State.LeaderEpoch, i.State.Leader))
            i = i with { State = known };
        if (i.State.Leader == me && !MayLead(s, i.State))
            return Refuse(s, ReplicaError.StorageError, "this replica may have lost records that it acknowledged");

        var next = s with
        {
            Partition = i.State,
            Replicas = i.Replicas,
            Adding = i.Adding,
            EnteredEpoch = i.State.LeaderEpoch,
            // A replica that has left the ISR copies every committed record before it joins again. One that is listed
            // as restarted has lost nothing that it acknowledged, and its log is compared before it leads.
            MayLackRecords = s.MayLackRecords && i.State.Leader != me && !i.State.Restarted.Contains(me)
                && (i.State.Isr.Contains(me) || i.State.Elr.Contains(me)),
            AskedEpoch = LeaderEpoch.None,
            CopiedUnder = i.State.Leader == s.Partition?.Leader ? s.CopiedUnder : 0,
        };
        if (i.State.Leader == me)
            return i.State.LeaderEpoch == s.EnteredEpoch ? Resume(next, i.NowMs) : Lead(next, i.NowMs, null);
        return i.State.Leader == BrokerId.None ? AwaitLeader(next) : Follow(next);
    }

    /// <summary>Returns whether a command from the controller is out of date, because the replica already knows a later
    /// leader epoch.</summary>
    [Rule("REPL-ROLE-2"), Rule("CTRL-FENCE-3")]
    protected virtual bool IsStale(ReplicaState s, LeaderEpoch epoch) => epoch < s.EnteredEpoch;

    /// <summary>
    /// Returns whether a log on disk belongs to a deleted topic with the same name, judging by the topic ids. A stored
    /// random id and a commanded derived id don't prove this for an existing partition: an older release's controller
    /// may have dropped Kafka's id from the znode, so that the same topic got a derived id.
    /// </summary>
    /// <param name="stored">The id in the log's folder, or None.</param>
    /// <param name="commanded">The id in the controller's command, or None.</param>
    /// <param name="isNew">Whether the controller has just created the partition.</param>
    [Rule("LOG-ID-1")]
    public virtual bool IsOfEarlierTopic(TopicUuid stored, TopicUuid commanded, bool isNew) =>
        stored != TopicUuid.None && commanded != TopicUuid.None && stored != commanded
        && (isNew || stored.IsDerived || !commanded.IsDerived);

    /// <summary>Returns whether this replica is allowed to become the partition's leader. Normally, a replica that may
    /// have lost records must catch up first: it leaves the ISR, copies all committed records, and rejoins the
    /// ISR.</summary>
    /// <remarks>As an exception, such a replica may lead if no other replica is in the ISR or eligible. Even then, the
    /// replica needs a new leader epoch. In its old epoch, the replica would give the offsets of lost records to other
    /// records.</remarks>
    [Rule("REPL-LEAD-2")]
    protected virtual bool MayLead(ReplicaState s, PartitionState state) =>
        !s.MayLackRecords || (state.LeaderEpoch > s.EnteredEpoch && state.Isr.Union(state.Elr).IsSubsetOf([me]));

    /// <summary>
    /// Under an Apache Kafka controller: returns whether the broker's registration must keep reporting that this
    /// replica has lost records. Kafka's LeaderAndIsr omits the eligible leader replicas (ELR), so the ELR in ZooKeeper
    /// is checked too.
    /// </summary>
    [Rule("CTRL-MIX-15")]
    public virtual bool KeepsReport(ReplicaState s, BrokerSet storedElr) => s.MayLackRecords || storedElr.Contains(me);

    /// <summary>Handles a partition state from the controller when the leader epoch hasn't changed. The replica updates
    /// its copy of the state, but doesn't switch between leading and following.</summary>
    [Rule("REPL-ROLE-1")]
    protected virtual Step Refresh(ReplicaState s, LeaderAndIsrReceived i)
    {
        if (i.State.Leader != s.Partition!.Leader) return new(s, [], Ignored: "this epoch has another leader");
        if (i.State.Version <= s.Partition.Version && i.Replicas.Equals(s.Replicas))
            return new(s, [], Ignored: "the replica already knows this state");

        var next = s with
        {
            Partition = i.State.Version > s.Partition.Version ? i.State : s.Partition,
            Replicas = i.Replicas,
            Adding = i.Adding,
        };
        if (next.Lead is not { } lead) return new(next, []);
        return Advance(next with { Lead = lead with { Followers = FollowersOf(next, i.NowMs, lead.Followers) } })
            .Then(ClearElrIfDue);
    }

    /// <summary>Makes this replica the partition's leader. The new leader saves the start offset of its leader epoch at
    /// once, before it appends any record.</summary>
    [Rule("REPL-LEAD-1")]
    protected virtual Step Lead(ReplicaState s, long nowMs, IsrChange? change)
    {
        var epochs = EpochsOnElection(s);
        var lead = new Leadership(s.Log.End, KeepingLag(s, FollowersOf(s, nowMs, [])),
            s.Lead?.CommitWaiters ?? [], s.Lead?.LocalWaiters ?? [], change, s.Lead?.Producers)
        {
            Verifications = s.Lead?.Verifications ?? [],
            Deletions = s.Lead?.Deletions ?? [],
        };
        var next = s with
        {
            Phase = ReplicaPhases.After(s.Phase, ReplicaTrigger.Elected),
            Log = s.Log.WithEpochs(epochs),
            Lead = lead,
            IsIncomplete = false,
            HasLeftoverEpochs = false,      // the new epoch replaces them
        };

        var effects = ImmutableArray.CreateBuilder<ReplicaEffect>();
        if (s.Lead is null) effects.Add(new StopFetching());
        if (!epochs.Equals(s.Log.Epochs)) effects.Add(new WriteEpoch(epochs.Last, s.Log.End));
        if (s.Lead is null) effects.Add(new SetAlarm(ReplicaAlarm.LagCheck));
        effects.Add(new SetAlarm(ReplicaAlarm.Checkpoint));
        if (AcknowledgedEnd(next) < next.Log.End) effects.Add(new Flush(next.Log.End));
        return new Step(next, effects.ToImmutable()).Then(ClearElrIfDue).Then(Advance);
    }

    /// <summary>A leader that stays in a new epoch remembers since when each member of the ISR has lacked records.
    /// Otherwise a series of epochs would keep a dead follower in the ISR, and nothing would be committed.</summary>
    [Rule("REPL-ISR-10")]
    private static ImmutableArray<Follower> KeepingLag(ReplicaState s, ImmutableArray<Follower> fresh) =>
        s.Lead is null ? fresh : ImmutableArray.CreateRange(fresh, follower =>
            FollowerOf(s, follower.Broker) is { } old && old.EndOffset != s.Log.End
                ? follower with { CaughtUpMs = Math.Min(follower.CaughtUpMs, old.CaughtUpMs) }
                : follower);

    /// <summary>Called when a leader has restarted and its leader epoch hasn't changed. The leader reads the partition
    /// state from ZooKeeper, to learn the current ISR. Until the response arrives, the leader commits only records that
    /// all replicas have.</summary>
    /// <remarks>Before the restart, the leader may have written a larger ISR than the controller knows.</remarks>
    [Rule("REPL-LEAD-3")]
    protected virtual Step Resume(ReplicaState s, long nowMs) =>
        Lead(s, nowMs, new(s.Replicas, s.Partition!.Elr, IsUnknown: true)).Then(new ReadState(s.Partition.LeaderEpoch));

    /// <summary>Returns the leader epochs in the log of a new leader. The leader's own epoch starts at the current end
    /// of the log.</summary>
    [Rule("REPL-LEAD-1")]
    protected virtual LeaderEpochs EpochsOnElection(ReplicaState s) =>
        s.Log.Epochs.Enter(s.Partition!.LeaderEpoch, s.Log.End);

    /// <summary>The replica becomes a follower. Before the follower fetches records, it compares its log with the
    /// leader's log.</summary>
    [Rule("REPL-ROLE-3")]
    protected virtual Step Follow(ReplicaState s) =>
        StepDown(s, ReplicaTrigger.LeaderNamed)
            .Then(new SetAlarm(ReplicaAlarm.Checkpoint))
            .Then(BeginTruncation);

    /// <summary>The partition has no leader, so the replica waits for the next leader epoch.</summary>
    [Rule("REPL-ROLE-3")]
    protected virtual Step AwaitLeader(ReplicaState s) =>
        StepDown(s, ReplicaTrigger.LeaderMissing).Then(new StopFetching());

    /// <summary>The controller has stopped the replica. The replica no longer serves requests or fetches records, and
    /// deletes its log if the controller demands this.</summary>
    /// <remarks>The replica refuses a command of an earlier leader epoch, because the controller may have assigned the
    /// replica again since.</remarks>
    [Rule("REPL-ROLE-4")]
    protected virtual Step OnStopReplica(ReplicaState s, StopReplicaReceived i)
    {
        if (i.LeaderEpoch != LeaderEpoch.None && IsStale(s, i.LeaderEpoch))
            return Refuse(s, ReplicaError.FencedLeaderEpoch, "the order is from an earlier leader epoch");

        var stopped = StepDown(s, ReplicaTrigger.Stopped).Then(new StopFetching());
        return i.Delete
            ? stopped.Then(new DeleteLog()) with { State = Recover(ReplicaLog.Empty, s.Settings, cleanly: true) }
            : stopped;
    }

    /// <summary>The replica gives up its role. A former leader responds to all waiting producers with
    /// NOT_LEADER.</summary>
    [Rule("REPL-ACK-5")]
    protected virtual Step StepDown(ReplicaState s, ReplicaTrigger why)
    {
        var next = s with { Phase = ReplicaPhases.After(s.Phase, why), Lead = null, AskedEpoch = LeaderEpoch.None };
        if (s.Lead is not { } lead) return new(next, []);
        var waiters = lead.LocalWaiters.Concat(lead.CommitWaiters);
        return new(next,
        [
            .. waiters.Select(w => new AnswerProduce(w.Token, ReplicaError.NotLeader, -1)),
            .. lead.Verifications.SelectMany(verification => verification.Refusals(ReplicaError.NotLeader)),
            .. lead.Deletions.Select(deletion => new AnswerDelete(deletion.Token, ReplicaError.NotLeader, -1)),
        ]);
    }

    private static Step Refuse(ReplicaState s, ReplicaError error, string why) =>
        new(s, [new RefuseOrder(error, why)], Ignored: why);

    /// <summary>Returns what the leader knows about each follower. A new leader initially treats all ISR members as
    /// caught up, so that they have time to send their first fetch request.</summary>
    private ImmutableArray<Follower> FollowersOf(ReplicaState s, long nowMs, ImmutableArray<Follower> known) =>
    [
        .. from broker in s.Replicas
           where broker != me
           select known.FirstOrDefault(f => f.Broker == broker)
               ?? new Follower(broker, BrokerEpoch.Unknown, -1,
                   s.Partition!.Isr.Contains(broker) ? nowMs : long.MinValue / 2, 0, long.MaxValue),
    ];
}
