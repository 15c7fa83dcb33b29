using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Replication.Replicas;

/// <summary>
/// The leader's rules for transactional batches. A producer's first batch opens a transaction in the partition, after
/// the transaction coordinator has verified it (KIP-890). The coordinator's marker ends the transaction.
/// </summary>
public partial class Replica
{
    /// <summary>
    /// Checks a transactional batch like any idempotent batch. A batch that would open a transaction waits for
    /// verification by the coordinator, and the producer's later batches queue behind it.
    /// </summary>
    private Step OnTransactionalBatch(ReplicaState s, ProduceReceived i, ProducerBatch batch, bool isVerified)
    {
        var lead = s.Lead!;
        if (lead.Verifications.FirstOrDefault(one => one.IsFor(batch)) is { } running)
            return new(Replace(s, running, running with { Waiting = running.Waiting.Add(i) }), []);

        var verdict = CheckTransactional(s, i, batch);
        var state = lead.Producers!.States.GetValueOrDefault(batch.ProducerId);
        if (verdict.Duplicate is { } original && MayBeFromBeforeRestore(lead, state!, original))
            return RefuseProduce(s, i, ReplicaError.OutOfOrderSequence);
        if (!verdict.Appends || isVerified || !NeedsVerification(state, batch)) return Obey(s, i, batch, verdict);

        var verification = new Verification(batch.ProducerId, batch.Epoch, [i], SawMarker: false);
        return new(s with { Lead = lead with { Verifications = lead.Verifications.Add(verification) } },
            [verification.Request]);
    }

    /// <summary>
    /// Checks a transactional batch's producer epoch and sequence numbers. Offset commits, which the group coordinator
    /// writes for the producer, have no sequence numbers, so only their epoch is checked.
    /// </summary>
    [Rule("REPL-TXN-2")]
    protected virtual ProducerVerdict CheckTransactional(ReplicaState s, ProduceReceived i, ProducerBatch batch)
    {
        // With an epoch for each transaction, no earlier batch can have been deleted or have expired.
        if (i is { IsInternal: false, RaisesEpoch: true })
            return producers.Check(s.Lead!.Producers!, batch, isWholeLog: true);
        if (!i.IsInternal) return CheckSequence(s, i, batch);
        return s.Lead!.Producers!.States.TryGetValue(batch.ProducerId, out var state) && batch.Epoch < state.Epoch
            ? ProducerVerdict.Refuse(ReplicaError.InvalidProducerEpoch)
            : ProducerVerdict.Append;
    }

    /// <summary>Returns whether a batch is from an earlier leader, and its transaction has ended. No producer still
    /// waits for it, but a restored coordinator may have given its producer epoch to another.</summary>
    [Rule("REPL-TXN-9")]
    private static bool MayBeFromBeforeRestore(Leadership lead, ProducerState state, ProducerBatch batch) =>
        batch.BaseOffset < lead.EpochStart && (!state.IsInTransaction || batch.BaseOffset < state.TransactionStart);

    /// <summary>Returns whether the coordinator must confirm that this partition belongs to the batch's transaction.
    /// That is so unless a transaction of the same producer epoch is open here.</summary>
    [Rule("REPL-TXN-3")]
    protected virtual bool NeedsVerification(ProducerState? state, ProducerBatch batch) =>
        state is not { IsInTransaction: true } || state.Epoch != batch.Epoch;

    /// <summary>
    /// The transaction coordinator has answered a verification. The leader appends the waiting batches in this same
    /// step, or refuses them all.
    /// </summary>
    [Rule("REPL-TXN-3")]
    protected virtual Step OnTransactionVerified(ReplicaState s, TransactionVerified i)
    {
        if (s.Lead?.Verifications.FirstOrDefault(one => one.Token == i.Token) is not { } done)
            return new(s, [], Ignored: "no batch waits for this answer");
        if (i.Error != ReplicaError.None) return Abandon(s, done, i.Error);
        if (!IsStillValid(done)) return new(Replace(s, done, done with { SawMarker = false }), [done.Request]);

        var step = AppendVerified(Replace(s, done, null), done.Waiting[0]);
        foreach (var later in done.Waiting[1..]) step = step.Then(next => OnProduceReceived(next, later));
        return step with { Ignored = null };
    }

    /// <summary>
    /// Returns whether a successful verification still holds. If a marker was appended meanwhile, the verification may
    /// refer to the transaction that has just ended.
    /// </summary>
    [Rule("REPL-TXN-4")]
    protected virtual bool IsStillValid(Verification verification) => !verification.SawMarker;

    private Step AppendVerified(ReplicaState s, ProduceReceived i) => i.Acks == Acks.All && !MayAppend(s)
        ? RefuseProduce(s, i, ReplicaError.NotEnoughReplicas)
        : OnTransactionalBatch(s, i, i.Idempotent!.Value, isVerified: true);

    /// <summary>Appends a coordinator's marker, and acknowledges it once it is committed.</summary>
    [Rule("REPL-TXN-5")]
    protected virtual Step OnMarker(ReplicaState s, ProduceReceived i, ProducerBatch marker)
    {
        var lead = s.Lead!;
        var state = lead.Producers!.States.GetValueOrDefault(marker.ProducerId);
        var error = state is null ? ReplicaError.None : CheckMarker(state, marker, i.RaisesEpoch);
        if (error != ReplicaError.None) return RefuseProduce(s, i, error);

        ImmutableArray<Verification> verifications =
            [.. lead.Verifications.Select(v => v.ProducerId == marker.ProducerId ? v with { SawMarker = true } : v)];
        return AppendBatch(RememberBatch(s with { Lead = lead with { Verifications = verifications } }, marker), i);
    }

    /// <summary>
    /// Refuses a marker from a fenced producer or coordinator. A marker that bumps the epoch is also refused if a
    /// transaction is open in that new epoch: it is a late duplicate, and would end the wrong transaction.
    /// </summary>
    [Rule("REPL-TXN-5")]
    protected virtual ReplicaError CheckMarker(ProducerState state, ProducerBatch marker, bool raisesEpoch)
    {
        var isLate = raisesEpoch && marker.Epoch == state.Epoch && state.IsInTransaction;
        if (marker.Epoch < state.Epoch || isLate) return ReplicaError.InvalidProducerEpoch;
        return marker.CoordinatorEpoch < state.CoordinatorEpoch
            ? ReplicaError.TransactionCoordinatorFenced
            : ReplicaError.None;
    }

    /// <summary>Refuses all batches that wait for a verification, since none may overtake the first.</summary>
    private static Step Abandon(ReplicaState s, Verification verification, ReplicaError error) =>
        new(Replace(s, verification, null), [.. verification.Refusals(error)]);

    private static ReplicaState Replace(ReplicaState s, Verification old, Verification? next)
    {
        var all = s.Lead!.Verifications;
        all = next is null ? all.Remove(old) : all.Replace(old, next);
        return s with { Lead = s.Lead with { Verifications = all } };
    }
}
