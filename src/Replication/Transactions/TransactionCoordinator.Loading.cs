using Step = Reference.Kernel.Step<
    Reference.Replication.Transactions.TransactionsState, Reference.Replication.Transactions.TransactionEffect>;

namespace Reference.Replication.Transactions;

/// <summary>
/// The rules by which a broker becomes the coordinator for a partition of <c>__transaction_state</c>, and resigns.
/// </summary>
public partial class TransactionCoordinator
{
    /// <summary>Only a coordinator that has read its whole log serves requests.</summary>
    [Rule("TXN-LOAD-1")]
    protected virtual TransactionError? Refusal(TransactionsState s, TransactionRequest i) =>
        i.Id.Length == 0 ? TransactionError.InvalidRequest : s.Unavailable;

    [Rule("TXN-LOAD-1")]
    protected virtual Step OnTermBegan(TransactionsState s, TermBegan i)
    {
        if (i.Epoch <= s.Epoch) return Ignore(s, "the term is not later than the latest one");

        var step = Unload(s, TermPhase.Loading, i.Epoch).Then(new LoadTransactions(i.Epoch));
        return step with { State = step.State with { LastConnection = s.Epoch < 0 ? 0 : i.LastConnection } };
    }

    [Rule("TXN-LOAD-1")]
    protected virtual Step OnTransactionsRead(TransactionsState s, TransactionsRead i)
    {
        if (s.Phase != TermPhase.Loading || i.Epoch != s.Epoch) return Ignore(s, "for another term");

        return new(i.Records.Aggregate(s, (read, r) => read.With(r.Id, read.Of(r.Id) with { Stored = r.Value })), []);
    }

    /// <summary>A new coordinator can't know which markers its predecessor has written, so it sends all markers of
    /// every prepared transaction.</summary>
    [Rule("TXN-LOAD-2")]
    protected virtual Step OnLoadFinished(TransactionsState s, LoadFinished i)
    {
        if (s.Phase != TermPhase.Loading || i.Epoch != s.Epoch) return Ignore(s, "for another term");

        return ForEach(s with { Phase = TermPhase.Active }, t => t.IsPrepared, (at, id, _) => SendMarkers(at, id));
    }

    [Rule("TXN-LOAD-1")]
    protected virtual Step OnTermEnded(TransactionsState s, TermEnded i) =>
        i.Epoch < s.Epoch ? Ignore(s, "a later term has already begun") : Unload(s, TermPhase.Idle, i.Epoch);

    /// <summary>
    /// Drops all transactional ids from memory, and answers every waiting request with NOT_COORDINATOR.
    /// </summary>
    private static Step Unload(TransactionsState s, TermPhase phase, int epoch)
    {
        var waiting = s.Entries.Values
            .SelectMany(e => e.Held.Select(request => (long?)request.Token).Prepend(e.Writing?.Token)).OfType<long>();
        return new(new(phase, epoch, s.Entries.Clear()),
            [.. waiting.Select(token => Refused(token, TransactionError.NotCoordinator))]);
    }

    /// <summary>
    /// Applies <paramref name="take"/> to each transactional id that is due and has no write in flight.
    /// </summary>
    private static Step ForEach(TransactionsState s, Func<Transaction, bool> isDue,
        Func<TransactionsState, string, Transaction, Step> take)
    {
        var effects = ImmutableArray.CreateBuilder<TransactionEffect>();
        foreach (var (id, entry) in s.Entries)
        {
            if (entry is not { Stored: { } t, Writing: null } || !isDue(t)) continue;
            var step = take(s, id, t);
            s = step.State;
            effects.AddRange(step.Effects);
        }
        return new(s, effects.ToImmutable());
    }
}
