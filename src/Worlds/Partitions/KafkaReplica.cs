using Reference.Replication;
using Reference.Replication.Replicas;
using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Worlds.Partitions;

/// <summary>
/// A replica that follows the rules of Apache Kafka 3.9 where they differ from ours. The invariants apply to it too,
/// but only our own replicas are checked against the proved model.
/// </summary>
internal sealed class KafkaReplica(BrokerId me) : Replica(me, ReplicaSetup.LagMs), IModelExempt
{
    /// <summary>
    /// Kafka knows no eligible leader replicas (ELR), and ignores a LeaderAndIsr for its current leader epoch.
    /// </summary>
    protected override Step OnLeaderAndIsr(ReplicaState s, LeaderAndIsrReceived i) =>
        s.Phase != ReplicaPhase.Offline && i.State.LeaderEpoch == s.EnteredEpoch
            ? new(s, [], Ignored: "the leader epoch isn't new")
            : base.OnLeaderAndIsr(s, i with { State = i.State with { Elr = [] } });

    protected override BrokerSet ElrFor(ReplicaState s, BrokerSet isr) => [];

    protected override Step Resume(ReplicaState s, long nowMs) => Lead(s, nowMs, null);

    /// <summary>
    /// Kafka's leader ignores the follower's broker epoch here, so a fetch from before a restart still counts.
    /// </summary>
    protected override Step OnFetchReceived(ReplicaState s, FetchReceived i) =>
        base.OnFetchReceived(s, i with { BrokerEpoch = default, Registered = default });

    protected override bool IsComparable(ReplicaState s, Follower follower) => true;

    /// <summary>
    /// Kafka's follower fetches at once, and relies on the leader to report a diverging epoch (KIP-595).
    /// </summary>
    protected override Step BeginTruncation(ReplicaState s) => StartFetching(s);

    protected override Step OnEpochEndAnswered(ReplicaState s, EpochEndAnswered i) =>
        s.Phase == ReplicaPhase.Fetching && i.LeaderEpoch == s.EnteredEpoch
            ? TruncateTo(s, Math.Min(i.End.EndOffset, s.Log.Epochs.Floor(i.End.Epoch, s.Log.End).EndOffset))
                .Then(FetchNext)
            : new(s, [], Ignored: "not the response to the latest request");
}
