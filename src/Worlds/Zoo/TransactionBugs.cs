using Reference.Replication;
using Reference.Replication.Groups;
using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using GroupStep =
    Reference.Kernel.Step<Reference.Replication.Groups.CoordinatorState, Reference.Replication.Groups.GroupEffect>;
using Step = Reference.Kernel.Step<
    Reference.Replication.Transactions.TransactionsState, Reference.Replication.Transactions.TransactionEffect>;

namespace Reference.Worlds.Zoo;

/// <summary>Bug F1: a producer's transactions share an epoch, as in Kafka 3.9. So an EndTxn that is late ends the next
/// transaction, halfway through.</summary>
/// <remarks>Source: KAFKA-17754, and Jepsen's report on Bufstream 0.1.0.</remarks>
internal class EndTxnHitsTheNext(TransactionSettings settings) : TransactionCoordinator(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step EndAndRaiseEpoch(TransactionsState s, EndRequested i, Transaction t) =>
        OnEndRequested(s, i with { RaisesEpoch = false });
}

/// <summary>Bug F2: a leader takes any transactional batch without asking the coordinator. A batch that arrives after
/// its marker then opens a transaction that nobody ends.</summary>
/// <remarks>Source: KIP-890, KAFKA-14402.</remarks>
internal class LateWriteOpens(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override bool NeedsVerification(ProducerState? state, ProducerBatch batch) => false;
}

/// <summary>Bug F3: the shared epoch of F1 also lets a late batch of an aborted transaction into the next one, with
/// which it commits. Verification doesn't help, because the partition does belong to an open transaction.</summary>
/// <remarks>Source: KIP-890.</remarks>
internal class LateWriteJoins(TransactionSettings settings) : EndTxnHitsTheNext(settings);

/// <summary>Bug F4: a timeout aborts a transaction without fencing its producer, which goes on and commits the
/// rest.</summary>
/// <remarks>Source: KAFKA-6119.</remarks>
internal class TimeoutKeepsEpoch(TransactionSettings settings) : TransactionCoordinator(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Transaction TimedOut(Transaction t, long nowMs) =>
        base.TimedOut(t, nowMs) with { Producer = t.Producer, Former = null };
}

/// <summary>Bug F5: the coordinator confirms a partition before its log has it. The next coordinator then commits
/// without that partition.</summary>
/// <remarks>Source: Redpanda's issue 6018.</remarks>
internal class TransactionInMemory(TransactionSettings settings) : TransactionCoordinator(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step Write(TransactionsState s, string id, Transaction? value, long? token = null) =>
        value is { Phase: TransactionPhase.Ongoing } && token is { } waiting
            ? new(s.With(id, s.Of(id) with { Stored = value }),
            [
                new Store(s.Epoch, new(id, value), IsAwaited: false),
                new Reply(waiting, TransactionError.None, value.Producer),
            ])
            : base.Write(s, id, value, token);
}

/// <summary>Bug F6: a new coordinator sends no markers for the decisions that it finds in its log.</summary>
/// <remarks>Source: KAFKA-5131.</remarks>
internal class PreparedIsForgotten(TransactionSettings settings) : TransactionCoordinator(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step OnLoadFinished(TransactionsState s, LoadFinished i) =>
        new(s with { Phase = TermPhase.Active }, []);
}

/// <summary>Bug F7: after a failed write, the coordinator neither repeats nor drops the change. Every later request
/// for the id waits for it.</summary>
/// <remarks>Source: KAFKA-5351, KAFKA-7519.</remarks>
internal class PendingForever(TransactionSettings settings) : TransactionCoordinator(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step OnStoreFailed(TransactionsState s, StoreFailed i)
    {
        var step = base.OnStoreFailed(s, i);
        return step with { Effects = step.Effects.RemoveAll(effect => effect is SetRetryAlarm) };
    }
}

/// <summary>Bug F8: a completion is logged a second time, when the next transaction has begun. A new coordinator would
/// take that one for complete.</summary>
/// <remarks>Source: KAFKA-10080.</remarks>
internal class CompletedTwice(TransactionSettings settings) : TransactionCoordinator(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step OnRecordStored(TransactionsState s, RecordStored i) =>
        s.Of(i.Id) is { Stored: { Commits: not null } complete, Writing.Value.Phase: TransactionPhase.Ongoing }
            ? base.OnRecordStored(s, i).Then(new Store(s.Epoch, new(i.Id, complete), IsAwaited: false))
            : base.OnRecordStored(s, i);
}

/// <summary>Bug F9: a response to a marker of an earlier term makes the coordinator drop the markers that it is waiting
/// for now. The transaction stays prepared.</summary>
/// <remarks>Source: KAFKA-16352.</remarks>
internal class AnotherTermsMarkers(TransactionSettings settings) : TransactionCoordinator(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step OnMarkerAnswered(TransactionsState s, MarkerAnswered i) => i.Epoch == s.Epoch
        ? base.OnMarkerAnswered(s, i)
        : new(s.With(i.Id, s.Of(i.Id) with { Unmarked = [] }), []);
}

/// <summary>Bug F10: a partition forgets an idle producer together with its coordinator's epoch, and then takes the
/// marker of a deposed coordinator.</summary>
/// <remarks>Source: KAFKA-9144.</remarks>
internal class CoordinatorEpochForgotten(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override bool MayForget(ProducerState state, ProducersIdle idle) =>
        !state.IsInTransaction && state.LastOffset < idle.IdempotentBelow;
}

/// <summary>Bug F11: a read that has found no open transaction looks at the high watermark a second time. By then, it
/// may lie inside one.</summary>
/// <remarks>Source: KAFKA-9807.</remarks>
internal class TwoWatermarks(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    public override StableRead ResumeRead(ReplicaState s, TransactionIndex transactions, StableRead waiting) =>
        waiting.UpTo == waiting.HighWatermark
            ? waiting with { UpTo = s.HighWatermark, HasWaited = true }
            : base.ResumeRead(s, transactions, waiting);
}

/// <summary>Bug F12: a fetch that has waited is answered without the list of aborted transactions.</summary>
/// <remarks>Source: KAFKA-5376.</remarks>
internal class AbortedListLost(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    public override ImmutableArray<AbortedTransaction> AbortedIn(TransactionIndex transactions, StableRead read) =>
        read.HasWaited ? [] : base.AbortedIn(transactions, read);
}

/// <summary>Bug F13: compaction removes an old marker although its records are still there. The producer's next marker
/// then decides about them.</summary>
/// <remarks>Source: KAFKA-14055, KAFKA-13727.</remarks>
internal class MarkerCleanedFirst(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    public override bool MayRemoveMarker(bool hasBatches, bool isExpired) => isExpired;
}

/// <summary>Bug F14: while it serves, a group's coordinator lets a transaction's offset replace one that is later in
/// the log. Its successor reads the log, and decides the other way.</summary>
/// <remarks>Source: KAFKA-5247.</remarks>
internal class OffsetsInCommitOrder(GroupSettings settings) : Coordinator(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override CoordinatorState Supersede(
        CoordinatorState s, string group, IEnumerable<TopicPartition> partitions) =>
        s.Phase == CoordinatorPhase.Active ? s : base.Supersede(s, group, partitions);
}

/// <summary>Bug F15: a group's coordinator acknowledges a marker before it shows the offsets, so the producer's
/// consumer can fetch older ones than it has committed.</summary>
/// <remarks>Source: KAFKA-17507.</remarks>
internal class MarkerBeforeOffsets(GroupSettings settings) : Coordinator(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override GroupStep OnMarkerStored(CoordinatorState s, StoreMarker p, long nowMs) =>
        p.Commit ? new(s, [new Answer(p.Token, new(GroupError.None))]) : base.OnMarkerStored(s, p, nowMs);
}

/// <summary>Bug F16: a transaction may commit offsets for a consumer that has lost its partitions. Their new owner
/// processes the same input again.</summary>
/// <remarks>Source: KIP-447, KAFKA-9365.</remarks>
internal class ZombieMemberCommits(GroupSettings settings) : Coordinator(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override GroupError? TransactionalCommitError(Group? group, TransactionalCommitRequested i) => null;
}

/// <summary>Bug F22: a leader can't tell a marker's failed try from the next transaction's marker, as in Kafka 3.9.
/// </summary>
/// <remarks>Source: KIP-1228.</remarks>
internal class LateMarkerEndsTheNext(BrokerId me, long lagTimeMaxMs) : Replica(me, lagTimeMaxMs), IModelExempt
{
    /// <inheritdoc/>
    protected override bool MayBeLate(ReplicaState s, ProducerState? state, ProduceReceived i) => false;
}

/// <summary>Bug F23: a group's coordinator answers a stable OffsetFetch from memory, although it may have been
/// replaced.</summary>
internal class DeposedCoordinatorAnswers(GroupSettings settings) : Coordinator(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool MustConfirmLeadership(CoordinatorState s, OffsetsRequested i) => false;
}
