using Reference.Replication;
using Reference.Replication.Replicas;
using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Worlds.Partitions;

/// <summary>A replica with the rules of Kafka 3.9 where they differ from ours. The invariants hold for it too, but the
/// proved model judges only the others.</summary>
internal sealed class KafkaReplica(BrokerId me) : Replica(me, ReplicaSetup.LagMs)
{
    /// <summary>It knows no ELR, and ignores a command of the leader epoch that it is in.</summary>
    protected override Step OnLeaderAndIsr(ReplicaState s, LeaderAndIsrReceived i) =>
        s.Phase != ReplicaPhase.Offline && i.State.LeaderEpoch == s.EnteredEpoch
            ? new(s, [], Ignored: "the leader epoch isn't new")
            : base.OnLeaderAndIsr(s, i with { State = i.State with { Elr = [] } });

    protected override BrokerSet ElrFor(ReplicaState s, BrokerSet isr) => [];

    protected override Step Resume(ReplicaState s, long nowMs) => Lead(s, nowMs, null);

    /// <summary>It knows a follower only by its id, so a fetch from before a restart counts.</summary>
    protected override Step OnFetchReceived(ReplicaState s, FetchReceived i) =>
        base.OnFetchReceived(s, i with { BrokerEpoch = default, Registered = default });

    protected override bool IsComparable(ReplicaState s, Follower follower) => true;

    /// <summary>It fetches at once, and leaves it to the leader to see that the logs differ (KIP-595).</summary>
    protected override Step BeginTruncation(ReplicaState s) => StartFetching(s);

    protected override Step OnEpochEndAnswered(ReplicaState s, EpochEndAnswered i) =>
        s.Phase == ReplicaPhase.Fetching && i.LeaderEpoch == s.EnteredEpoch
            ? TruncateTo(s, Math.Min(i.End.EndOffset, s.Log.Epochs.Floor(i.End.Epoch, s.Log.End).EndOffset))
                .Then(FetchNext)
            : new(s, [], Ignored: "not the response to the latest request");
}
