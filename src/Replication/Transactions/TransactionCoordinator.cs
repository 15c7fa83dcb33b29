using Step = Reference.Kernel.Step<
    Reference.Replication.Transactions.TransactionsState, Reference.Replication.Transactions.TransactionEffect>;

namespace Reference.Replication.Transactions;

/// <summary>The state machine that decides whether transactions commit. Each partition of <c>__transaction_state</c>
/// has one coordinator, which serves the transactional ids that hash to it.</summary>
/// <remarks>The class has no state of its own, so one object serves all partitions of a broker.</remarks>
public partial class TransactionCoordinator(TransactionSettings settings)
{
    /// <summary>Returns the coordinator's state after an input, and the effects that the broker must carry
    /// out.</summary>
    public Step Take(TransactionsState s, TransactionInput input) => input switch
    {
        TermBegan i => OnTermBegan(s, i),
        TransactionsRead i => OnTransactionsRead(s, i),
        LoadFinished i => OnLoadFinished(s, i),
        TermEnded i => OnTermEnded(s, i),
        RecordStored i => OnRecordStored(s, i),
        StoreFailed i => OnStoreFailed(s, i),
        MarkerAnswered i => OnMarkerAnswered(s, i),
        RetryDue i => OnRetryDue(s, i),
        HoldDue i => OnHoldDue(s, i),
        TimeoutsDue i => OnTimeoutsDue(s, i),
        IdExpiryDue i => OnIdExpiryDue(s, i),
        TransactionRequest i when Refusal(s, i) is { } error => Refuse(s, i, error),
        TransactionRequest i when IsOnReplacedConnection(s, i) => Refuse(s, i, TransactionError.ReplacedConnection),
        TransactionRequest i => OnRequest(s, i).Then(after => new Step(NoteConnection(after, i), [])),
    };

    private Step OnRequest(TransactionsState s, TransactionRequest input) => input switch
    {
        VerifyRequested i => OnVerifyRequested(s, i),
        _ when s.Of(input.Id).Writing is not null => Hold(s, input),
        InitRequested i => OnInitRequested(s, i),
        AddRequested i => OnAddRequested(s, i),
        EndRequested i => OnEndRequested(s, i),
    };

    /// <summary>
    /// Writes a transactional id's new state to the log. When the record is committed, the state takes effect, and the
    /// request with this token gets its response.
    /// </summary>
    [Rule("TXN-LOG-1")]
    protected virtual Step Write(TransactionsState s, string id, Transaction? value, long? token = null) =>
        new(s.With(id, s.Of(id) with { Writing = new(value, token) }), [new Store(s.Epoch, new(id, value))]);

    [Rule("TXN-LOG-1")]
    protected virtual Step OnRecordStored(TransactionsState s, RecordStored i)
    {
        var entry = s.Of(i.Id);
        if (i.Epoch != s.Epoch || entry.Writing is not { } change) return Ignore(s, "from an earlier term");

        var step = new Step(s.With(i.Id, entry with { Stored = change.Value, Writing = null }), []);
        if (change.Token is { } token)
            step = step.Then(new Reply(token, TransactionError.None, change.Value!.Producer));
        if (change.Value is { IsPrepared: true }) step = step.Then(after => SendMarkers(after, i.Id));
        return step.Then(after => Release(after, i.Id));
    }

    /// <summary>
    /// A failed write may still reach the log, so the coordinator retries it until it succeeds. The exception is an
    /// AddPartitionsToTxn whose record is too large.
    /// </summary>
    [Rule("TXN-LOG-2")]
    protected virtual Step OnStoreFailed(TransactionsState s, StoreFailed i)
    {
        var entry = s.Of(i.Id);
        if (i.Epoch != s.Epoch || entry.Writing is not { } change) return Ignore(s, "from an earlier term");

        ImmutableArray<TransactionEffect> reply = change.Token is { } token ? [Refused(token, i.Error)] : [];
        if (i.Error == TransactionError.RecordTooLarge && change.Value?.Phase == TransactionPhase.Ongoing)
            return new Step(s.With(i.Id, entry with { Writing = null }), reply).Then(after => Release(after, i.Id));
        return new(s.With(i.Id, entry with { Writing = new(change.Value, null, HasFailed: true) }),
            [.. reply, new SetRetryAlarm(i.Id, settings.RetryMs)]);
    }

    private Step OnRetryDue(TransactionsState s, RetryDue i) => s.Of(i.Id) switch
    {
        { Writing: { HasFailed: true } change } => Write(s, i.Id, change.Value),
        { Refused.IsEmpty: false } => RepeatMarkers(s, i.Id),
        _ => Ignore(s, "nothing has failed"),
    };

    /// <summary>
    /// Delays a request while its transactional id is busy with a write or with markers. Kafka would respond with
    /// CONCURRENT_TRANSACTIONS at once.
    /// </summary>
    [Rule("TXN-HOLD-1")]
    protected virtual Step Hold(TransactionsState s, TransactionRequest i)
    {
        var entry = s.Of(i.Id);
        return new(s.With(i.Id, entry with { Held = entry.Held.Add(i) }),
            entry.Held.IsEmpty ? [new SetHoldAlarm(i.Id, i.NowMs + settings.HoldMs)] : []);
    }

    /// <summary>
    /// Retries the delayed requests of a transactional id in order. Those that still can't proceed are delayed again.
    /// </summary>
    [Rule("TXN-HOLD-1")]
    protected virtual Step Release(TransactionsState s, string id)
    {
        var entry = s.Of(id);
        if (entry.Held.IsEmpty) return new(s, []);

        return entry.Held.Aggregate(new Step(s.With(id, entry with { Held = [] }), []),
            (step, request) => step.Then(after => OnRequest(after, request)));
    }

    [Rule("TXN-HOLD-1")]
    protected virtual Step OnHoldDue(TransactionsState s, HoldDue i)
    {
        var entry = s.Of(i.Id);
        if (entry.Held.IsEmpty) return Ignore(s, "no request is held");

        var overdue = entry.Held.TakeWhile(request => i.NowMs >= request.NowMs + settings.HoldMs).ToList();
        var rest = entry.Held[overdue.Count..];
        var step = new Step(s.With(i.Id, entry with { Held = rest }),
            [.. overdue.Select(request => Refused(request.Token, TransactionError.ConcurrentTransactions))]);
        return rest.IsEmpty ? step : step.Then(new SetHoldAlarm(i.Id, rest[0].NowMs + settings.HoldMs));
    }

    private static Reply Refused(long token, TransactionError error) => new(token, error, ProducerIdentity.None);

    private static Step Refuse(TransactionsState s, TransactionRequest i, TransactionError error) =>
        new(s, [Refused(i.Token, error)]);

    /// <summary>Answers a request that needs no write. A deposed coordinator may remember an earlier transaction, which
    /// a producer of the older protocol names just like its present one.</summary>
    [Rule("TXN-LOG-3")]
    private static Step Accept(TransactionsState s, TransactionRequest i, Transaction t) => new(s,
    [
        new Reply(i.Token, TransactionError.None, t.Producer)
        {
            NeedsConfirmation = i is AddRequested { Connection: > 0 } or EndRequested { RaisesEpoch: false },
        },
    ]);

    private static Step Ignore(TransactionsState s, string why) => new(s, [], why);
}
