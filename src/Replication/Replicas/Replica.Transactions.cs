using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Replication.Replicas;

/// <summary>
/// The leader's rules for transactional batches. A producer's first batch opens a transaction in the partition, after
/// the transaction coordinator has verified it (KIP-890).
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
        if (isVerified && verdict.Appends && JoinsEarlierEpoch(state, batch))
            return RefuseProduce(s, i, ReplicaError.NotLeader);
        var isInherited = verdict.Error == ReplicaError.None && state?.Epoch == batch.Epoch && IsInherited(lead, state);
        if (isVerified || !(isInherited || (verdict.Appends && NeedsVerification(state, batch))))
            return Obey(s, i, batch, verdict);

        Verification verification = new(batch.ProducerId, batch.Epoch, [i], false) { IsInherited = isInherited };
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

    /// <summary>Returns whether a producer has an open transaction to which this leader has appended nothing. A
    /// restored coordinator may not know it, and may have given its producer epoch to another instance.</summary>
    [Rule("REPL-TXN-10")]
    internal static bool IsInherited(Leadership lead, ProducerState state) =>
        state.IsInTransaction && state.LastOffset < lead.EpochStart;

    /// <summary>A coordinator confirms a later epoch only after the markers of all earlier ones that it knows. So the
    /// open transaction hangs, or this leader is deposed. The producer tries again until one of them ends.</summary>
    [Rule("REPL-TXN-12")]
    private static bool JoinsEarlierEpoch(ProducerState? state, ProducerBatch batch) =>
        state is { IsInTransaction: true } && state.Epoch < batch.Epoch;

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
        if (!IsStillValid(done)) return VerifyAgain(s, done);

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

    /// <summary>Without an epoch for each transaction, the next one would confirm a batch of the aborted one. So only
    /// the producer knows whether to try again.</summary>
    [Rule("REPL-TXN-4")]
    private static Step VerifyAgain(ReplicaState s, Verification old) => old.Waiting[0].RaisesEpoch
        ? new(Replace(s, old, old.Repeated), [old.Repeated.Request])
        : Abandon(s, old, ReplicaError.NotLeader);

    private Step AppendVerified(ReplicaState s, ProduceReceived i) => i.Acks == Acks.All && !MayAppend(s)
        ? RefuseProduce(s, i, ReplicaError.NotEnoughReplicas)
        : OnTransactionalBatch(s, i, i.Idempotent!.Value, isVerified: true);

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
