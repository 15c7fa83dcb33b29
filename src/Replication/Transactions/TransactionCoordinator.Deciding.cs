using Step = Reference.Kernel.Step<
    Reference.Replication.Transactions.TransactionsState, Reference.Replication.Transactions.TransactionEffect>;

namespace Reference.Replication.Transactions;

/// <summary>The rules for an open transaction, from AddPartitionsToTxn to the decision to commit or abort.</summary>
public partial class TransactionCoordinator
{
    /// <summary>
    /// Handles AddPartitionsToTxn. The partitions are logged before the producer writes to them, so that any later
    /// coordinator knows where to send markers. The first partition starts the transaction and its timeout.
    /// </summary>
    [Rule("TXN-ADD-1")]
    protected virtual Step OnAddRequested(TransactionsState s, AddRequested i)
    {
        if (s.Of(i.Id).Stored is not { } t) return Refuse(s, i, TransactionError.InvalidProducerIdMapping);
        if (Fence(t, i.Producer) is { } error) return Refuse(s, i, error);
        if (t.IsPrepared) return Hold(s, i);
        s = NoteAdded(Confirm(s, i.Id, i.Partitions.Except(i.Unverified)), i.Id, i.Unverified.Except(t.Partitions));
        if (i.Partitions.IsSubsetOf(t.Partitions)) return Accept(s, i, t);

        var opened = t with
        {
            Phase = TransactionPhases.After(t.Phase, TransactionTrigger.PartitionsAdded),
            Partitions = t.Partitions.Union(i.Partitions),
            StartedMs = t.Phase == TransactionPhase.Ongoing ? t.StartedMs : i.NowMs,
            UpdatedMs = i.NowMs,
            Former = null,
        };
        return Write(s, i.Id, opened, i.Token);
    }

    /// <summary>
    /// Verifies a partition for its leader (KIP-890). It must be part of the ongoing transaction, so that a marker is
    /// sure to follow.
    /// </summary>
    [Rule("TXN-VERIFY-1")]
    protected virtual Step OnVerifyRequested(TransactionsState s, VerifyRequested i)
    {
        if (s.Of(i.Id).Stored is not { } t) return Refuse(s, i, TransactionError.InvalidProducerIdMapping);
        if (Fence(t, i.Producer) is { } error) return Refuse(s, i, error);

        return t.Phase == TransactionPhase.Ongoing && t.Partitions.Contains(i.Partition) && !IsOfAnother(s, i)
            ? Accept(Confirm(s, i.Id, [i.Partition]), i, t)
            : Refuse(s, i, TransactionError.InvalidTxnState);
    }

    /// <summary>No leader opens a transaction without a confirmation. So one that is open in a partition that hasn't
    /// been confirmed isn't this transaction, but one that the log has forgotten in a restore.</summary>
    [Rule("TXN-VERIFY-2")]
    private static bool IsOfAnother(TransactionsState s, VerifyRequested i) =>
        i.IsInherited && s.Of(i.Id).Unconfirmed.Contains(i.Partition);

    private static TransactionsState NoteAdded(TransactionsState s, string id, ImmutableSortedSet<PartitionId> added) =>
        added.IsEmpty ? s : s.With(id, s.Of(id) with { Unconfirmed = s.Of(id).Unconfirmed.Union(added) });

    private static TransactionsState Confirm(TransactionsState s, string id, IEnumerable<PartitionId> partitions) =>
        s.Of(id) is { Unconfirmed.IsEmpty: false } entry
            ? s.With(id, entry with { Unconfirmed = entry.Unconfirmed.Except(partitions) })
            : s;

    /// <summary>
    /// Handles EndTxn by logging the commit or abort. A retry succeeds if it asks for the same outcome.
    /// </summary>
    [Rule("TXN-END-1")]
    protected virtual Step OnEndRequested(TransactionsState s, EndRequested i)
    {
        if (s.Of(i.Id).Stored is not { } t) return Refuse(s, i, TransactionError.InvalidProducerIdMapping);
        if (i.RaisesEpoch) return EndAndRaiseEpoch(s, i, t);
        if (Fence(t, i.Producer) is { } error) return Refuse(s, i, error);
        if (t.Phase == TransactionPhase.Ongoing) return Write(s, i.Id, Decided(t, i.Commit, i.NowMs), i.Token);

        return t.Commits == i.Commit ? Accept(s, i, t) : Refuse(s, i, TransactionError.InvalidTxnState);
    }

    /// <summary>
    /// Handles EndTxn with an epoch bump (KIP-890, part 2), so that late requests and batches can't join the next
    /// transaction. An abort bumps the epoch even if no transaction is open, because the request that opens it may be
    /// delayed.
    /// </summary>
    [Rule("TXN-END-2")]
    protected virtual Step EndAndRaiseEpoch(TransactionsState s, EndRequested i, Transaction t)
    {
        if (i.Producer == t.Former && t.Commits is not null) return OnEndRepeated(s, i, t);
        if (Fence(t, i.Producer) is { } error) return Refuse(s, i, error);
        if (t.IsPrepared) return Hold(s, i);
        if (i.Commit && t.Phase != TransactionPhase.Ongoing) return Refuse(s, i, TransactionError.InvalidTxnState);

        var decided = Raised(Decided(t, i.Commit, i.NowMs), i.Producer);
        return IsUsable(decided.Producer)
            ? Write(s, i.Id, decided, i.Token)
            : Write(s, i.Id, decided).Then(after => Hold(after, i));
    }

    /// <summary>
    /// Answers a retried EndTxn with the bumped epoch. If the epochs are exhausted, the producer gets a new producer id
    /// after the markers are written.
    /// </summary>
    private Step OnEndRepeated(TransactionsState s, EndRequested i, Transaction t)
    {
        if (t.Commits != i.Commit) return Refuse(s, i, TransactionError.InvalidTxnState);
        if (IsUsable(t.Producer)) return Accept(s, i, t);

        return t.IsPrepared ? Hold(s, i) : Write(s, i.Id, t with { Producer = new(i.SpareId, 0) }, i.Token);
    }

    [Rule("TXN-TIMEOUT-1")]
    protected virtual Step OnTimeoutsDue(TransactionsState s, TimeoutsDue i)
    {
        if (s.Phase != TermPhase.Active) return Ignore(s, "the coordinator is not active");

        // A start in the future comes from the clock of an earlier coordinator.
        return ForEach(s,
            t => t.Phase == TransactionPhase.Ongoing && (t.StartedMs > i.NowMs || i.NowMs - t.StartedMs > t.TimeoutMs),
            (at, id, t) =>
                Write(at, id, t.StartedMs > i.NowMs ? t with { StartedMs = i.NowMs } : TimedOut(t, i.NowMs)));
    }

    /// <summary>
    /// Aborts a timed-out transaction and bumps the epoch, or the producer would commit only the second half of its
    /// records. It gets the new epoch once it gives the transaction up, with an abort or with InitProducerId.
    /// </summary>
    [Rule("TXN-TIMEOUT-1")]
    protected virtual Transaction TimedOut(Transaction t, long nowMs) =>
        Raised(Decided(t, commit: false, nowMs), heir: t.Producer);

    private static Transaction Decided(Transaction t, bool commit, long nowMs) => t with
    {
        Phase = TransactionPhases.After(t.Phase, commit ? TransactionTrigger.Committed : TransactionTrigger.Aborted),
        StartedMs = t.Phase == TransactionPhase.Ongoing ? t.StartedMs : nowMs,
        UpdatedMs = nowMs,
    };
}
