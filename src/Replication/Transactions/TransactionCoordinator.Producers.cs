using Step = Reference.Kernel.Step<
    Reference.Replication.Transactions.TransactionsState, Reference.Replication.Transactions.TransactionEffect>;

namespace Reference.Replication.Transactions;

/// <summary>The rules that say which instance of a producer owns a transactional id.</summary>
public partial class TransactionCoordinator
{
    /// <summary>
    /// Handles InitProducerId. If a transaction is open, the request waits until it has been aborted.
    /// </summary>
    [Rule("TXN-INIT-1")]
    protected virtual Step OnInitRequested(TransactionsState s, InitRequested i)
    {
        if (i.TimeoutMs <= 0 || i.TimeoutMs > settings.MaxTimeoutMs)
            return Refuse(s, i, TransactionError.InvalidTimeout);
        if (s.Of(i.Id).Stored is not { } t) return Grant(s, i, new(i.SpareId, 0), TransactionPhase.Empty);
        if (!MayInitialize(t, i.Current)) return Refuse(s, i, TransactionError.ProducerFenced);
        if (t.IsPrepared) return Hold(s, i);
        if (t.Phase == TransactionPhase.Ongoing)
            return Write(s, i.Id, Raised(Decided(t, commit: false, i.NowMs), i.Current)).Then(after => Hold(after, i));
        var isRaised = i.Current is { } current && current == t.Former && IsUsable(t.Producer);
        if (isRaised && t.Phase == TransactionPhase.Empty) return Accept(s, i, t);
        return Grant(s, i, isRaised ? t.Producer : Successor(t.Producer, i.SpareId), t.Phase);
    }

    /// <summary>
    /// A newly started producer may always take over its transactional id. A running producer may bump its epoch only
    /// if it hasn't been fenced.
    /// </summary>
    [Rule("TXN-INIT-2")]
    protected virtual bool MayInitialize(Transaction t, ProducerIdentity? current) =>
        current is null || current == t.Producer || current == t.Former;

    /// <summary>Returns the next epoch, or a new producer id if the epochs are used up.</summary>
    [Rule("TXN-INIT-3")]
    protected virtual ProducerIdentity Successor(ProducerIdentity producer, long spareId) =>
        producer.Epoch + 1 < settings.LastEpoch ? new(producer.Id, (short)(producer.Epoch + 1)) : new(spareId, 0);

    /// <summary>
    /// Returns an error unless the request has the current producer id and epoch of the transactional id.
    /// </summary>
    [Rule("TXN-FENCE-1")]
    protected virtual TransactionError? Fence(Transaction t, ProducerIdentity producer)
    {
        if (producer.Id != t.Producer.Id) return TransactionError.InvalidProducerIdMapping;
        return producer == t.Producer && IsUsable(producer) ? null : TransactionError.ProducerFenced;
    }

    /// <summary>
    /// Expires the transactional ids that have no transaction in progress, and have been unused for
    /// <c>transactional.id.expiration.ms</c>.
    /// </summary>
    [Rule("TXN-EXPIRE-1")]
    protected virtual Step OnIdExpiryDue(TransactionsState s, IdExpiryDue i)
    {
        if (s.Phase != TermPhase.Active) return Ignore(s, "the coordinator is not active");

        return ForEach(s,
            t => t.Phase != TransactionPhase.Ongoing && !t.IsPrepared
                && i.NowMs - t.UpdatedMs >= settings.IdExpirationMs,
            (at, id, _) => Write(at, id, null));
    }

    private Step Grant(TransactionsState s, InitRequested i, ProducerIdentity producer, TransactionPhase before)
    {
        var phase = TransactionPhases.After(before, TransactionTrigger.ProducerInitialized);
        return Write(s, i.Id, new(producer, phase, i.TimeoutMs, [], -1, i.NowMs) { Former = i.Current }, i.Token);
    }

    private bool IsUsable(ProducerIdentity producer) => producer.Epoch < settings.LastEpoch;

    /// <summary>
    /// Bumps the producer epoch for a transaction's markers, so that the partitions fence the old epoch. Only the
    /// producer <paramref name="heir"/>, if any, may continue with the new epoch.
    /// </summary>
    private Transaction Raised(Transaction t, ProducerIdentity? heir) => t with
    {
        Producer = t.Producer with { Epoch = (short)Math.Min(t.Producer.Epoch + 1, settings.LastEpoch) },
        Former = heir,
    };
}
