using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Partitions;
using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Worlds.Zoo;

/// <summary>Bug D1: a follower truncates its log to its own high watermark, which may be too low. If this follower
/// becomes leader, an acknowledged record is lost.</summary>
/// <remarks>Source: KIP-101.</remarks>
public class TruncateToHighWatermark(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override Step BeginTruncation(ReplicaState s) => TruncateTo(s, s.HighWatermark).Then(StartFetching);
}

/// <summary>Bug D10: a leader acknowledges a record with <c>acks=all</c> as soon as the record is in its own log. If
/// another replica becomes leader, the acknowledged record is lost.</summary>
public class AckBeforeHw(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override bool IsCommitted(ReplicaState s, Waiter waiter) => true;
}

/// <summary>Bug D12: consumers can read up to the end of the leader's log, instead of its high watermark. If another
/// replica becomes leader, a record that was already read is lost.</summary>
public class ReadsAboveHw(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    public override long ReadableUpTo(ReplicaState s) => s.Log.End;
}

/// <summary>Bug D2: a follower truncates its log after just one OffsetsForLeaderEpoch request, although several
/// requests can be necessary. Suppose that the follower's last records are from epoch 3, and the leader has no records
/// from epoch 3. The follower can then keep records that the leader doesn't have.</summary>
/// <remarks>Source: KIP-279, KAFKA-6361.</remarks>
public class EpochLookupWithoutTail(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override Step TruncateBy(ReplicaState s, EpochEnd leaderEnd) =>
        TruncateTo(s, leaderEnd.EndOffset).Then(StartFetching);
}

/// <summary>Bug D3: a former leader doesn't know that it was replaced, and still tells followers where to truncate
/// their logs. So an acknowledged record can be lost.</summary>
/// <remarks>Source: KIP-320, KAFKA-7395.</remarks>
public class UnfencedTruncation(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override ReplicaError EpochEndRequestError(ReplicaState s, LeaderEpoch epoch) =>
        s.Lead is null ? ReplicaError.NotLeader : ReplicaError.None;
}

/// <summary>Bug D4: a leader accepts a fetch request that a follower sent in an earlier leader epoch. So the leader
/// believes that the follower still has a record that the follower has since deleted.</summary>
/// <remarks>Source: KIP-320.</remarks>
public class FetchIgnoresEpoch(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override ReplicaError FetchEpochError(ReplicaState s, LeaderEpoch epoch) =>
        s.Lead is null ? ReplicaError.NotLeader : ReplicaError.None;
}

/// <summary>Bug D5: a follower joins the ISR as soon as it has all records up to the leader's high watermark. A new
/// leader's high watermark may be too low, so the follower may lack committed records.</summary>
/// <remarks>Source: KAFKA-7128.</remarks>
public class IsrJoinBeforeEpochStart(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override bool HasAllCommitted(ReplicaState s, Follower follower) => follower.EndOffset >= s.HighWatermark;
}

/// <summary>Bug D6: a leader removes a replica from the ISR, and stops waiting for this replica before ZooKeeper has
/// stored the new ISR. If the removed replica becomes leader, an acknowledged record is lost.</summary>
/// <remarks>Source: KIP-497.</remarks>
public class HwOverShrunkIsrFirst(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override BrokerSet MaximalIsr(ReplicaState s) =>
        s.Lead!.Change is { } change && change.Isr.IsSubsetOf(s.Partition!.Isr) ? change.Isr : base.MaximalIsr(s);
}

/// <summary>Bug D7: a leader adds a replica to the ISR, but still commits records without waiting for this replica. If
/// this replica becomes leader, an acknowledged record is lost.</summary>
/// <remarks>Source: KIP-497.</remarks>
public class HwIgnoresExpandingReplica(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override BrokerSet MaximalIsr(ReplicaState s) => s.Partition!.Isr;
}

/// <summary>Bug D8: a former leader overwrites a newer partition state in the ensemble. So the leader epoch in the
/// ensemble goes back to an earlier value.</summary>
/// <remarks>Source: KAFKA-2729, -3042, which describe the opposite mistake.</remarks>
public class StaleIsrWrite(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override int ExpectedVersion(ReplicaState s) => -1;
}

/// <summary>Bug D9: a leader checks <c>min.insync.replicas</c> only when it appends a record. If the ISR then shrinks,
/// the leader acknowledges a record that has too few copies.</summary>
/// <remarks>Source: KIP-966.</remarks>
public class AckBelowMinIsr(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override bool HasMinInSync(ReplicaState s) => true;
}

/// <summary>Bug D11: a new leader returns its high watermark when a consumer asks for the latest offset. A new leader's
/// high watermark may be out of date, so the consumer can get a lower offset than before.</summary>
/// <remarks>Source: KIP-207, KAFKA-2334.</remarks>
public class HwGoesBack(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override bool EndIsKnown(ReplicaState s) => true;
}

/// <summary>Bugs D13 and D14: a restarted broker agrees to lead, although its log may lack acknowledged
/// records.</summary>
/// <remarks>This class is only one half of each bug. The controller must also choose such a broker, and the nested
/// classes make it do so. Source: KIP-903, KIP-841, KIP-966.</remarks>
public class LeadsWithoutItsTail(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override bool MayLead(ReplicaState s, PartitionState state) => true;

    /// <summary>Bug D13: the controller keeps a restarted broker in the ISR, although the broker may have lost records.
    /// If this broker becomes leader, an acknowledged record is lost.</summary>
    public sealed class RebootedReplicaStaysInIsr : Oracle, IModelExempt
    {
        /// <inheritdoc/>
        public override (BrokerSet Isr, BrokerSet Elr) AfterDataLoss(PartitionState stored, BrokerId broker) =>
            (stored.Isr, stored.Elr);
    }

    /// <summary>Bug D14: the controller never removes the last broker from the ISR, even if that broker may have lost
    /// records in a restart. It ignores the eligible leader replicas (ELR) outside the ISR, which still have the
    /// records.</summary>
    public sealed class LastReplicaStanding : Oracle, IModelExempt
    {
        /// <inheritdoc/>
        public override (BrokerSet Isr, BrokerSet Elr) AfterDataLoss(PartitionState stored, BrokerId broker) =>
            (stored.Isr.Count > 1 ? stored.Isr.Remove(broker) : stored.Isr, stored.Elr.Remove(broker));
    }
}

/// <summary>Bug D15: a new leader doesn't record where its epoch starts until it appends its first record. In the
/// meantime, a follower can truncate too much of its log and lose an acknowledged record.</summary>
/// <remarks>Source: KAFKA-7415.</remarks>
public class EpochKnownFromFirstRecord(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override LeaderEpochs EpochsOnElection(ReplicaState s) => s.Log.Epochs;
}

/// <summary>Bug D16: a leader appends a producer's batch even if the batch before it is missing. So the producer's
/// records can be in the wrong order.</summary>
/// <remarks>Source: KIP-98.</remarks>
public class OutOfOrderSequenceTaken : ProducerRules
{
    /// <inheritdoc/>
    protected override bool Continues(ProducerState state, ProducerBatch batch) => true;
}

/// <summary>Bug D17: a new leader doesn't know which batches a producer has already sent. If the producer sends a batch
/// again, the records of this batch are in the log twice.</summary>
/// <remarks>Source: KIP-98, KIP-360, KAFKA-7190.</remarks>
public class ProducerStateForgotten : ProducerRules
{
    /// <inheritdoc/>
    public override Producers Adopt(Producers inLog) => Producers.None;
}

/// <summary>Bug D18: a follower counts as caught up only if it has every record that the leader has at this moment.
/// Under constant load, the leader then removes healthy followers from the ISR.</summary>
/// <remarks>Source: KAFKA-1546, KAFKA-4485.</remarks>
public class LagByLogEnd(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override long CaughtUpMs(ReplicaState s, Follower before, FetchReceived i) =>
        i.Offset >= s.Log.End ? i.NowMs : before.CaughtUpMs;
}

/// <summary>Bug D19: a leader accepts a fetch request from any client that uses a follower's id. So the leader can
/// wrongly believe that the follower has copied a record.</summary>
/// <remarks>Source: Kafka before KIP-903, where a fetch names only the broker's id.</remarks>
public class InventedFollowerCounts(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override bool HasCurrentBrokerEpoch(FetchReceived i) => true;
}
