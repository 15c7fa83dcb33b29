using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Replication.Replicas;

/// <summary>The leader's rules for idempotent producers. Such a producer can send a batch several times, but the log
/// gets each batch only once. The class <see cref="ProducerRules"/> checks the sequence numbers.</summary>
public partial class Replica
{
    /// <summary>Returns the idempotent producers that have batches in a log, together with the last batches of each
    /// producer.</summary>
    /// <param name="log">The batches of idempotent producers, in the order of the log.</param>
    public Producers ProducersIn(IEnumerable<ProducerBatch> log) => producers.Of(log);

    /// <summary>Resumes a waiting produce request after the broker has loaded the idempotent producers' state from the
    /// log.</summary>
    [Rule("REPL-IDEM-6")]
    protected virtual Step OnProducersRead(ReplicaState s, ProducersRead i) =>
        OnProduceReceived(s with { Lead = s.Lead! with { Producers = producers.Adopt(i.Producers) } }, i.Waiting);

    /// <summary>
    /// Handles a batch from an idempotent producer. The leader appends the batch, refuses it, or recognises it as a
    /// duplicate. A new leader first loads the producer state from its log.
    /// </summary>
    private Step OnIdempotentBatch(ReplicaState s, ProduceReceived i, ProducerBatch batch)
    {
        if (s.Lead!.Producers is null) return new(s, [new ReadProducers(i)]);
        if (batch.IsMarker) return OnMarker(s, i, batch);
        if (batch.Kind == BatchKind.Transactional) return OnTransactionalBatch(s, i, batch, isVerified: false);

        var verdict = CheckSequence(s, i, batch);
        return verdict.Appends && InterruptsTransaction(s, batch)
            ? RefuseProduce(s, i, ReplicaError.InvalidTxnState)
            : Obey(s, i, batch, verdict);
    }

    private ProducerVerdict CheckSequence(ReplicaState s, ProduceReceived i, ProducerBatch batch) =>
        CustomHostSequenceCheck.Check(producers, s, i, batch)
        ?? producers.CheckInOrder(s.Lead!.Producers!, batch, i.FollowsRefusal is true);

    /// <summary>Returns whether a batch outside a transaction comes from a producer whose transaction is open.
    /// </summary>
    [Rule("REPL-TXN-2")]
    protected virtual bool InterruptsTransaction(ReplicaState s, ProducerBatch batch) =>
        s.Lead!.Producers!.States.TryGetValue(batch.ProducerId, out var state) && state.IsInTransaction;

    private Step Obey(ReplicaState s, ProduceReceived i, ProducerBatch batch, ProducerVerdict verdict)
    {
        if (verdict.Error != ReplicaError.None) return RefuseProduce(s, i, verdict.Error);
        return verdict.Duplicate is { } first ? OnDuplicate(s, i, first) : AppendBatch(RememberBatch(s, batch), i);
    }

    /// <summary>Before the leader appends a batch, it adds the batch to the producer's state. The leader uses this
    /// state to recognise duplicates.</summary>
    [Rule("REPL-IDEM-6")]
    protected virtual ReplicaState RememberBatch(ReplicaState s, ProducerBatch batch) =>
        s with { Lead = s.Lead! with { Producers = s.Lead.Producers!.With(batch with { BaseOffset = s.Log.End }) } };

    /// <summary>Handles a duplicate of a batch that is already in the log. The leader appends nothing, and responds
    /// with the offset of the original batch.</summary>
    /// <remarks>The response waits until the original batch is stored as the producer's <c>acks</c> setting demands. A
    /// retry therefore gets the same guarantee as the first attempt.</remarks>
    [Rule("REPL-IDEM-2")]
    protected virtual Step OnDuplicate(ReplicaState s, ProduceReceived i, ProducerBatch first) =>
        Advance(s with { Lead = WithWaiter(s.Lead!, i, first.BaseOffset, first.LastOffset) });

    /// <summary>The leader forgets the producers that have been idle for too long.</summary>
    [Rule("REPL-IDEM-9")]
    protected virtual Step OnProducersIdle(ReplicaState s, ProducersIdle i)
    {
        if (s.Lead is not { Producers: { } known } lead) return new(s, [], Ignored: "the replica knows no producers");

        var kept = WithoutIdle(known, i);
        var retries = lead.MarkerRetries.RemoveRange(lead.MarkerRetries.Keys.Where(id => !kept.States.ContainsKey(id)));
        return new(s with { Lead = lead with { Producers = kept, MarkerRetries = retries } }, []);
    }

    /// <summary>Returns the producer state without the expired producers.</summary>
    public Producers WithoutIdle(Producers known, ProducersIdle idle) =>
        new(known.States.RemoveRange(known.States.Where(one => MayForget(one.Value, idle)).Select(one => one.Key)));

    /// <summary>
    /// Returns whether a producer's state may expire. It never does during an open transaction. A transactional
    /// producer is kept for <c>transactional.id.expiration.ms</c>, because its epochs fence late batches and the
    /// markers of old coordinators.
    /// </summary>
    [Rule("REPL-IDEM-9")]
    protected virtual bool MayForget(ProducerState state, ProducersIdle idle) => !state.IsInTransaction
        && state.LastOffset < (state.MarkerOffset >= 0 ? idle.TransactionalBelow : idle.IdempotentBelow);
}
