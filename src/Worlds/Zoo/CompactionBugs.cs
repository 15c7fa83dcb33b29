using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Zoo;

/// <summary>Bug F17: as in Kafka, a follower goes on from its log's end, whatever compaction has removed beyond it. So
/// it keeps a value whose tombstone it has missed.</summary>
/// <remarks>Source: Redpanda's "Kafka's log compaction corrupts data", as for the next three.</remarks>
internal class MissesTombstone(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override bool MayHaveMissedForgotten(ReplicaState s, FetchAnswered i) => false;
}

/// <summary>Bug F18: such a follower misses an ABORT marker, so the records commit with the next transaction.</summary>
internal class MissesAbort(BrokerId me, long lagTimeMaxMs) : MissesTombstone(me, lagTimeMaxMs);

/// <summary>Bug F19: it misses a COMMIT marker, so the records are aborted with the next transaction.</summary>
internal class MissesCommit(BrokerId me, long lagTimeMaxMs) : MissesTombstone(me, lagTimeMaxMs);

/// <summary>Bug F20: it misses a producer's last marker, so the transaction stays open for ever.</summary>
internal class MissesLastMarker(BrokerId me, long lagTimeMaxMs) : MissesTombstone(me, lagTimeMaxMs);

/// <summary>Bug F21: a replica forgets what a legacy follower still needs, which never copies a log anew.</summary>
internal class ForgetsBesideLegacy(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    public override bool MayForgetBelow(ReplicaState s, long upTo, BrokerSet legacy, long nowMs) => true;
}
