using System.Numerics;
using Reference.Replication;
using Reference.Replication.Transactions;
using static Reference.Models.Compiled.Transactions.Action;
using static Reference.Models.TransactionsView;
using M = Reference.Models.Compiled.Transactions;
using Step = Reference.Kernel.Step<
    Reference.Replication.Transactions.TransactionsState, Reference.Replication.Transactions.TransactionEffect>;

namespace Reference.Models;

/// <summary>Checks a transaction coordinator's step against the model in spec/proofs/Transactions.dfy, for each
/// transactional id that the step concerns.</summary>
[Rule("TXN-INV-11"), Rule("TXN-INV-30")]
internal sealed class TransactionsJudge(TransactionsState was, TransactionInput input, TransactionsState now, string id)
{
    public const string Invariant = "TXN-INV-30";
    public const string Claim = "the proved model of transactions allows each step of a broker";

    private readonly TransactionEntry _before = was.Of(id), _after = now.Of(id);

    /// <summary>The model knows partitions by numbers, which have a meaning only within one step.</summary>
    private readonly Dictionary<PartitionId, BigInteger> _numbers = [];

    public static Refusal? Refuses(TransactionsState was, TransactionInput input, Step step)
    {
        var (now, named) = (step.State, IdOf(input));
        var effects = step.Effects.ToLookup(e => (e as Store)?.Record.Id ?? (e as WriteMarkers)?.Id ?? named ?? "");
        var ids = was.Entries.Keys.Concat(now.Entries.Keys)
            .Where(id => was.Phase != now.Phase || was.Epoch != now.Epoch || !ReferenceEquals(was.Of(id), now.Of(id)))
            .Concat(effects.Select(own => own.Key))
            .Concat(named is null ? [] : [named]);
        var read = (input as TransactionsRead)?.Records.ToLookup(record => record.Id);
        foreach (var id in ids.Union(read?.Select(own => own.Key) ?? []))
            if (new TransactionsJudge(was, input, now, id).Judge(read?[id] ?? [], effects[id]) is { } refusal)
                return refusal;
        return null;
    }

    private static string? IdOf(TransactionInput input) => input switch
    {
        TransactionRequest i => i.Id,
        RecordStored i => i.Id,
        StoreFailed i => i.Id,
        MarkerAnswered i => i.Id,
        RetryDue i => i.Id,
        HoldDue i => i.Id,
        _ => null,
    };

    private Refusal? Judge(IEnumerable<TransactionRecord> read, IEnumerable<TransactionEffect> effects)
    {
        var startsAfresh = was.Epoch != now.Epoch || now.Phase == TermPhase.Idle;
        var coordinator = startsAfresh ? M.__default.Elected(now.Epoch) : ViewOf(was, _before);
        var retries = RetriesOf(startsAfresh ? TransactionEntry.Unknown : _before);
        foreach (var (action, what) in Received(read).Select(action => (action, (object)"its input"))
            .Concat(effects.SelectMany(Done, (effect, action) => (action, (object)effect)))
            .Append((create_Become(ViewOf(now, _after)), "its new state")))
        {
            var guard = M.__default.Judge(coordinator, action);
            if (guard.is_Allowed && SendingOf(action, what) is { } sending)
                (guard, retries) = (M.__default.JudgeSending(coordinator, retries, sending),
                    M.__default.AfterSending(coordinator, retries, sending));
            if (!guard.is_Allowed) return Refused(guard, $"{Describe(what)} for the transactional id '{id}'");
            coordinator = M.__default.After(coordinator, action);
        }
        return null;
    }

    /// <summary>Translates the step's input. One for another term or phase becomes no action, so the model refuses a
    /// coordinator that acts on it.</summary>
    private IEnumerable<M._IAction> Received(IEnumerable<TransactionRecord> read) => (input, was.Phase) switch
    {
        (TransactionsRead i, TermPhase.Loading) when i.Epoch == was.Epoch =>
            read.Select(record => create_Read(ViewOf(record.Value))),
        (LoadFinished i, TermPhase.Loading) when i.Epoch == was.Epoch => [create_Loaded()],
        (RecordStored i, TermPhase.Active) when i.Epoch == was.Epoch && i.Id == id => [create_Stored()],
        (StoreFailed { Error: TransactionError.RecordTooLarge } i, TermPhase.Active)
            when i.Epoch == was.Epoch && i.Id == id => [create_Rejected()],
        (MarkerAnswered i, _) when i.Id == id =>
            [create_Hear(i.Epoch, NumberOf(i.Partition), i.Result != MarkerResult.Failed)],
        _ => [],
    };

    private IEnumerable<M._IAction> Done(TransactionEffect effect) => effect switch
    {
        Store { IsAwaited: true } e =>
            [create_Write(ViewOf(e.Record.Value), ViewOf(Cause), answers: _after.Writing?.Token is not null)],
        Store e => [create_Finish(ViewOf(e.Record.Value))],
        WriteMarkers e => e.Partitions.Select(to => create_Mark(M.Parcel.create(NumberOf(to), EntryOf(e.Marker)))),
        Reply { Error: TransactionError.None } e =>
        [
            .. RequestWith(e.Token) is { } request ? [create_Accept(ViewOf(request))] : Array.Empty<M._IAction>(),
            create_Answer(M.Reply.create(e.Token, ProducerOf(e.Producer))),
        ],
        Reply or LoadTransactions or SetRetryAlarm or SetHoldAlarm => [],
    };

    /// <summary>Returns what an action means for the count of a marker's retries, or null if nothing.</summary>
    private M._ISending? SendingOf(M._IAction action, object what) =>
        what is WriteMarkers { Marker: var marker }
            ? M.Sending.create_Try(action.dtor_parcel.dtor_to, marker.CoordinatorEpoch, marker.Fence?.Retries ?? 0)
        : action.is_Hear && action.dtor_term == now.Epoch && !action.dtor_isDone
            ? M.Sending.create_Failure(action.dtor_partition)
        : action.is_Become ? M.Sending.create_Recount(RetriesOf(_after))
        : null;

    private M._IRetries RetriesOf(TransactionEntry e) => M.Retries.create(e.Retries, SetOf(e.Refused));

    /// <summary>The request that has caused the step's write, or null if a timer has. It either waits for that write,
    /// or is the first held request, such as an InitProducerId that aborts a transaction.</summary>
    private TransactionRequest? Cause => _after.Writing?.Token is { } token ? RequestWith(token)
        : input is TimeoutsDue or IdExpiryDue ? null
        : _after.Held.FirstOrDefault();

    private TransactionRequest? RequestWith(long token) =>
        input is TransactionRequest request && request.Token == token
            ? request
            : _before.Held.FirstOrDefault(held => held.Token == token);

    private static string Describe(object what) => what switch
    {
        Store e => $"the record {e.Record.Value?.Phase.ToString() ?? "that deletes it"}",
        WriteMarkers e => $"the {(e.Marker.Commit ? "COMMIT" : "ABORT")} marker",
        Reply => "a response",
        _ => $"{what}",
    };

    private M._ICoordinator ViewOf(TransactionsState s, TransactionEntry e) => M.Coordinator.create(
        s.Epoch, s.Phase == TermPhase.Active, ViewOf(e.Stored),
        e.Writing is null
            ? M.Option<M._IValue>.create_None()
            : M.Option<M._IValue>.create_Some(ViewOf(e.Writing.Value)),
        e.Writing is { Token: { } token } change
            ? Dafny.Set<M._IReply>.FromElements(M.Reply.create(token, ProducerOf(change.Value?.Producer)))
            : Dafny.Set<M._IReply>.Empty,
        Dafny.Set<M._IReply>.Empty, SetOf(e.Unmarked), SetOf(e.Unmarked.Except(e.Refused)));

    private M._IValue ViewOf(Transaction? t) => t is null ? M.__default.NoValue : M.Value.create(
        t.Commits is not { } commits
            ? t.Phase == TransactionPhase.Empty ? M.Phase.create_Empty() : M.Phase.create_Ongoing()
            : t.IsPrepared ? M.Phase.create_Prepared(commits) : M.Phase.create_Complete(commits),
        ProducerOf(t.Producer), ProducerOf(t.Former), SetOf(t.Partitions));

    private M._IRequest ViewOf(TransactionRequest? request) => request switch
    {
        InitRequested i => M.Request.create_Init(i.Token, ProducerOf(i.Current)),
        AddRequested i => M.Request.create_Add(i.Token, ProducerOf(i.Producer), SetOf(i.Partitions)),
        VerifyRequested i => M.Request.create_Add(i.Token, ProducerOf(i.Producer), SetOf([i.Partition])),
        EndRequested i => M.Request.create_End(i.Token, ProducerOf(i.Producer), i.Commit, i.RaisesEpoch),
        _ => M.Request.create_Timer(),
    };

    private Dafny.ISet<BigInteger> SetOf(IReadOnlyCollection<PartitionId> partitions) => partitions.Count == 0
        ? Dafny.Set<BigInteger>.Empty
        : Dafny.Set<BigInteger>.FromCollection(partitions.Select(NumberOf));

    private BigInteger NumberOf(PartitionId partition) =>
        _numbers.TryGetValue(partition, out var number) ? number : _numbers[partition] = _numbers.Count;
}
