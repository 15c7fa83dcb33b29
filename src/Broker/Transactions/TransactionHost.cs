using Reference.Broker.Groups;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Replication.Transactions;

namespace Reference.Broker.Transactions;

/// <summary>Creates the objects that observe the coordinator of one partition of <c>__transaction_state</c>.</summary>
internal delegate IReadOnlyList<IStepObserver<TransactionsState, TransactionInput, TransactionEffect>>
    TransactionObservers(int partition, TransactionSettings settings);

/// <summary>Runs the broker's transaction coordinators, one for each partition of <c>__transaction_state</c> that it
/// leads. They share the event loop and the clock of the group coordinators.</summary>
internal sealed class TransactionHost
{
    private readonly TransactionObservers _observers;
    private readonly TransactionCoordinator _coordinator;
    private readonly Alarms<TransactionAlarm> _alarms;
    private readonly CoordinatorSet<TransactionPartition, Reply> _partitions;

    public TransactionHost(CoordinatorLoop loop, MarkerSender markers, IClock clock, TransactionObservers observers)
    {
        (Loop, Markers, _observers) = (loop, markers, observers);
        Settings = new(loop.Settings.TransactionMaxTimeoutMs, loop.Settings.TransactionalIdExpirationMs);
        _coordinator = new(Settings);
        _alarms = new(clock, alarm => loop.Post(() => OnAlarm(alarm)));
        loop.Closed += _alarms.Dispose;
        _partitions = new(loop, InternalTopics.TransactionState, Create);
    }

    public CoordinatorLoop Loop { get; }

    public MarkerSender Markers { get; }

    public TransactionSettings Settings { get; }

    /// <summary>Returns whether the cluster's <c>transaction.version</c> asks for flexible records.</summary>
    public required Func<bool> WritesFlexible { get; init; }

    /// <inheritdoc cref="Connections.KafkaServer.LastConnection"/>
    public required Func<long> LastConnection { get; init; }

    /// <summary>How many transactions the coordinators have committed and aborted. Belongs to the loop.</summary>
    public (long Committed, long Aborted) Completed { get; set; }

    /// <summary>Passes a request to the coordinator of a partition. The function makes the request from a token and the
    /// current time.</summary>
    public Task<Reply> Ask(int partition, Func<long, long, TransactionRequest> request) =>
        _partitions.Ask(partition, (coordinator, token) => coordinator.Take(request(token, Loop.NowMs)));

    /// <summary>Returns the state of each coordinator, by partition. Any thread can call this method.</summary>
    public Task<TransactionsReport> ReportAsync() => Loop.Ask(() =>
        new TransactionsReport(_partitions.All.ToImmutableSortedDictionary(p => p.Key, p => p.Value.State), Completed,
            Loop.NowMs, Loop.WallOffsetMs));

    public void Reply(Reply reply) => _partitions.Answer(reply.Token, reply);

    public void SetAlarm(TransactionAlarm alarm, long afterMs) => _alarms.Set(alarm, Math.Max(0, afterMs));

    /// <summary>For the test cluster: lets one coordinator look for timeouts as if the time were later.</summary>
    public void CheckTimeouts(int partition, long nowMs) =>
        Loop.Post(() => _partitions.At(partition).Take(new TimeoutsDue(nowMs)));

    private TransactionPartition Create(int index)
    {
        if (_partitions.All.Count == 0)
        {
            SetAlarm(new(AlarmKind.Timeouts), Loop.Settings.TransactionTimeoutCheckIntervalMs);
            SetAlarm(new(AlarmKind.Expiry), Loop.Settings.TransactionalIdExpirationCheckIntervalMs);
        }
        return new(this, index, new(TransactionsState.Start, _coordinator.Take, _observers(index, Settings)));
    }

    private void OnAlarm(TransactionAlarm alarm)
    {
        switch (alarm.Kind)
        {
            case AlarmKind.Retry: _partitions.At(alarm.Partition).Take(new RetryDue(alarm.Id)); break;
            case AlarmKind.Hold: _partitions.At(alarm.Partition).Take(new HoldDue(alarm.Id, Loop.NowMs)); break;
            case AlarmKind.Timeouts:
                TakeEverywhere(new TimeoutsDue(Loop.NowMs));
                SetAlarm(alarm, Loop.Settings.TransactionTimeoutCheckIntervalMs);
                break;
            default:
                TakeEverywhere(new IdExpiryDue(Loop.ConfirmedNowMs()));
                SetAlarm(alarm, Loop.Settings.TransactionalIdExpirationCheckIntervalMs);
                break;
        }
    }

    private void TakeEverywhere(TransactionInput input)
    {
        foreach (var (_, partition) in _partitions.All.OrderBy(p => p.Key))
            if (!partition.State.Entries.IsEmpty) partition.Take(input);
    }
}

/// <summary>The coordinators of a broker at one moment, by partition of <c>__transaction_state</c>.</summary>
internal sealed record TransactionsReport(ImmutableSortedDictionary<int, TransactionsState> Coordinators,
    (long Committed, long Aborted) Completed, long NowMs, long WallOffsetMs)
{
    /// <summary>The transactional ids of the coordinators that have read their logs.</summary>
    public IEnumerable<(string Id, Transaction Transaction)> All =>
        from state in Coordinators.Values
        where state.Phase == TermPhase.Active
        from entry in state.Entries
        where entry.Value.Stored is not null
        select (entry.Key, entry.Value.Stored!);
}

internal enum AlarmKind
{
    Retry,
    Hold,
    Timeouts,
    Expiry,
}

/// <summary>Names a timer. Those for timeouts and expiry serve all partitions and ids.</summary>
internal readonly record struct TransactionAlarm(AlarmKind Kind, int Partition = -1, string Id = "");
