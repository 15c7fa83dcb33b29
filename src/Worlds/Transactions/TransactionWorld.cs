using Reference.Checking;
using Reference.Checking.Observed;
using Reference.Replication.Groups;
using Reference.Replication.Transactions;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Transactions;

/// <summary>Simulates transactional producers against the real transaction coordinator, the real leaders of their
/// partitions, and the real group coordinator. After every change of a log, a read_committed consumer reads
/// it.</summary>
/// <remarks>An event is the arrival of a request, or the commit of a record. Its response arrives in the same event,
/// because a delay there only delays the sender's next request. A lost response is a late message that arrives before
/// its repetition. A failed coordinator is gone at once, but its markers are still on their way.</remarks>
internal sealed partial record TransactionWorld : IWorld<TransactionWorld>, IDiffersFromServers
{
    private const int Send = 0, Deliver = 1, Commit = 2, Retry = 3, Copy = 4, TimeOutAtRest = 5, FailOver = 6,
        Delay = 7, DelayMarker = 8, TimeOut = 9, FailWrite = 10, EndHolding = 11, FailLeader = 12, Restart = 13,
        ExpireIds = 14, ExpireProducers = 15, Clean = 16, Rebalance = 17, CommitPlainly = 18;

    // The details of Send and Delay: what the producer does where it has a choice.
    private const int GoesOn = 0, Aborts = 1;

    private const ulong Committed = 1, Aborted = 2, Held = 4, Unstable = 8, CommittedByNext = 16, TimedOut = 32,
        Fenced = 64, LateRefused = 128, NewProducerId = 256;

    public static IReadOnlyList<string> Kinds { get; } =
    [
        "send", "deliver", "commit", "retry", "copy", "time out at rest", "!new coordinator", "!delay",
        "!delay a marker", "!time out", "!fail a write", "!end holding", "!new leader", "!new instance", "!expire ids",
        "!expire producers", "!compact", "!rebalance", "!commit plainly",
    ];

    public static IReadOnlyList<string> Goals { get; } =
    [
        "a transaction commits", "a transaction aborts", "a request is held", "an open transaction holds back readers",
        "a new coordinator completes a commit", "a transaction times out", "a producer is fenced",
        "a late message is refused", "a producer gets a new id",
    ];

    [NotInFingerprint("the same in every state of a run")]
    private TransactionSetup _setup;
    [NotInFingerprint("the same in every state of a run")]
    private TransactionCores _cores;
    [NotInFingerprint("_compared stands for it")]
    private ImmutableArray<SimulatedPartition> _partitions;
    [NotInFingerprint("text for people")]
    private ImmutableList<DiagramRow>? _rows;
    [NotInFingerprint("it says how a state was reached, not what may come next")]
    private ImmutableStack<(TransactionInput, ImmutableArray<TransactionEffect>)> _steps = [];
    private ImmutableArray<SimulatedPartition> _compared;
    private ImmutableArray<SimulatedClient> _clients;
    private ImmutableArray<Message> _inFlight = [];
    private TransactionsState _coordinator = TransactionsState.Start;
    private ImmutableArray<CoordinatorLog> _logs;
    private CoordinatorState _group = CoordinatorState.Start;
    private CoordinatorState? _deposedGroup;
    [NotInFingerprint("it follows from the group's generation")]
    private GroupRecord? _membership;
    private SeenTransactions _seen = SeenTransactions.None;
    private Faults _faults;
    private long _lastProducerId;

    private TransactionWorld(TransactionSetup setup, TransactionCores cores)
    {
        (_setup, _cores, _faults) = (setup, cores, setup.Faults);
        var empty = SimulatedPartition.Recover(cores.Replica, [], 0);
        _partitions = [.. Enumerable.Repeat(empty, setup.Logs)];
        _logs = [.. Enumerable.Repeat(CoordinatorLog.Empty, setup.Producers)];
        _clients = [.. Enumerable.Range(0, setup.Clients).Select(client => new SimulatedClient(
            client % setup.Producers, ClientStage.Absent, ProducerIdentity.None, [.. new int[setup.Logs]]))];
    }

    public Broken? Broken => Breach?.Broken;

    [NotInFingerprint("a run ends when an invariant is broken")]
    public Breach? Breach { get; private init; }

    [NotInFingerprint("it says how a state was reached, not what may come next")]
    public ulong Reached { get; private init; }

    /// <summary>What the transaction coordinator did in the latest event.</summary>
    public IEnumerable<(TransactionInput Input, ImmutableArray<TransactionEffect> Effects)> Steps => _steps.Reverse();

    /// <remarks>The list is empty, because <see cref="Tell"/> describes each event on demand.</remarks>
    public IReadOnlyList<string> Trail => [];

    /// <summary>Returns the state in which each producer has its first epoch. In a world with a group, the consumer of
    /// producer 1 owns the input, and the others wait for a rebalance.</summary>
    public static TransactionWorld Start(TransactionSetup setup, Rules rules)
    {
        var world = new TransactionWorld(setup, TransactionCores.Of(rules, setup));
        for (var at = 0; at < setup.Logs; at++) world = world.Appoint(at, new(0));
        world = (world with { _compared = world._partitions }).Elect();
        if (setup.HasConnections)
            world = world with { _clients = [.. world._clients.Select(client => client with { Connection = 1 })] };
        for (var client = 0; client < setup.Producers; client++)
            world = world.With(client, world._clients[client] with { Stage = ClientStage.Initializing })
                .OnSend(client, GoesOn).OnCommit(client);
        if (!setup.HasGroup) return world;
        for (var client = 1; client < setup.Producers; client++)
            world = world.With(client, world._clients[client] with { Stage = ClientStage.Absent });
        return world.LoadGroup().Join(0);
    }

    IEnumerable<string> IDiffersFromServers.Differences =>
        [Omitted.InitialDelay, .. Omitted.If(_setup.OrdersProducers, Omitted.SomeOrders)];

    public void Moves(List<Move> moves)
    {
        AddWork(moves);
        AddFaults(moves);
        KeepOneOrder(moves);
    }

    public TransactionWorld? After(Move move)
    {
        List<Move> possible = [];
        if (move.Kind < FailOver) AddWork(possible);
        else AddFaults(possible);
        return possible.Contains(move) ? Apply(move) : null;
    }

    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.AddAll(_compared);
        f.AddAll(_clients);
        f.AddAll(_inFlight);
        if (_setup.ForgetsStableRecords) AddOutdatedMarkers(ref f);
        f.Add(_coordinator);
        f.AddAll(_logs);
        f.Add(_setup.HasGroup ? _group : null);
        if (_setup.KeepsDeposedGroup) f.Add(_deposedGroup);
        f.Add(_setup.ForgetsStableRecords ? Undecided() : _seen);
        f.Add(_faults);
        f.Add(_lastProducerId);
        return f.Value;
    }

    /// <summary>Adds the events that must happen sooner or later. An open transaction times out if nothing else is
    /// left.</summary>
    private void AddWork(List<Move> moves)
    {
        var before = moves.Count;
        for (var client = 0; client < _clients.Length; client++)
        {
            if (!CanSend(client)) continue;
            moves.Add(new(Send, client, 0, GoesOn));
            if (_clients[client] is { Stage: ClientStage.Ending, Commits: null })
                moves.Add(new(Send, client, 0, Aborts));
        }
        foreach (var message in _inFlight) moves.Add(new(Deliver, ReceiverOf(message) - 1, 0, message.Token));
        for (var id = 0; id < _logs.Length; id++)
        {
            if (_logs[id].IsAwaited) moves.Add(new(Commit, CoordinatorNode - 1, id));
            if (_logs[id].HasAlarm) moves.Add(new(Retry, CoordinatorNode - 1, id));
        }
        for (var at = 0; at < _partitions.Length; at++)
            if (_setup.HasFollowers && _partitions[at].State.HighWatermark < _partitions[at].Log.Length)
                moves.Add(new(Copy, NodeOf(at) - 1, at));
        if (moves.Count == before && Reacts(Timeouts)) moves.Add(new(TimeOutAtRest, CoordinatorNode - 1));
    }

    private void AddFaults(List<Move> moves)
    {
        var coordinator = CoordinatorNode - 1;
        if (_faults.Failovers > 0)
            for (var kept = 0; kept < _logs.Aggregate(1, (ways, log) => ways * (log.Uncommitted.Length + 1)); kept++)
                moves.Add(new(FailOver, coordinator, 0, kept));
        if (_faults.LateMessages > 0) AddDelays(moves);
        if (_faults.Timeouts > 0 && Reacts(Timeouts)) moves.Add(new(TimeOut, coordinator));
        for (var id = 0; id < _logs.Length && _faults.Stalls > 0; id++)
        {
            if (_logs[id].IsAwaited)
                moves.AddRange(new(FailWrite, coordinator, id), new(FailWrite, coordinator, id, 1));
            if (Reacts(new HoldDue(NameOfId(id), Later))) moves.Add(new(EndHolding, coordinator, id));
        }
        if (_faults.Restarts > 0) moves.Add(new(Restart, _clients.Length - 1));
        if (_faults.Expiries > 0 && Reacts(Expiry)) moves.Add(new(ExpireIds, coordinator));
        if (_faults.Rebalances > 0) moves.Add(new(Rebalance, NodeOf(_setup.Partitions) - 1));
        if (_faults.PlainCommits > 0) moves.Add(new(CommitPlainly, NodeOf(_setup.Partitions) - 1));
        for (var at = 0; at < _partitions.Length; at++) AddFaults(moves, at, _partitions[at]);
    }

    private void AddFaults(List<Move> moves, int at, SimulatedPartition partition)
    {
        for (var kept = (int)partition.State.HighWatermark; kept <= partition.Log.Length; kept++)
            if (_faults.LeaderFailovers > 0)
                moves.Add(new(FailLeader, NodeOf(at) - 1, at, partition.Log.Length - kept));
        if (_faults.Expiries > 0 && !partition.Log.IsEmpty) moves.Add(new(ExpireProducers, NodeOf(at) - 1, at));
        for (var offset = 0; offset < partition.Log.Length && _faults.Cleanings > 0 && at < _setup.Partitions; offset++)
            if (partition.MayClean(_cores.Replica, offset)) moves.Add(new(Clean, NodeOf(at) - 1, at, offset));
    }

    private void AddDelays(List<Move> moves)
    {
        for (var client = 0; client < (_setup.OnlyFirstIsLate ? 1 : _clients.Length); client++)
        {
            var sender = _clients[client];
            var kind = sender.Stage switch
            {
                ClientStage.Writing => Lateness.Batches,
                ClientStage.Ending => Lateness.Ends,
                _ => Lateness.Others,
            };
            if (sender.Stage == ClientStage.Fetching || !CanSend(client) || !_setup.Late.HasFlag(kind)) continue;
            moves.Add(new(Delay, client, 0, GoesOn));
            if (sender is { Stage: ClientStage.Writing } or { Stage: ClientStage.Ending, Commits: null })
                moves.Add(new(Delay, client, 0, Aborts));
        }
        foreach (var message in _inFlight)
            if (message is { Kind: MessageKind.Marker, IsLate: false } && _setup.Late.HasFlag(Lateness.Others)
                && message.CoordinatorEpoch == _coordinator.Epoch && (message.Client == 0 || !_setup.OnlyFirstIsLate))
                moves.Add(new(DelayMarker, CoordinatorNode - 1, 0, message.Token));
    }

    private TransactionWorld Apply(Move move)
    {
        var next = this with { Breach = null, _rows = _rows?.Clear(), _steps = [], _faults = Spent(move.Kind) };
        return (move.Kind switch
        {
            Send => next.OnSend(move.Owner, move.Detail),
            Deliver => next.Without(InFlight(move)).Receive(InFlight(move)),
            Commit => next.OnCommit(move.Other),
            Retry => next.OnRetry(move.Other),
            Copy => next.OnCopy(move.Other),
            TimeOut or TimeOutAtRest => next.Reaching(TimedOut).Coordinate(Timeouts),
            FailOver => next.OnFailOver(move.Detail),
            Delay => next.OnDelay(move.Owner, move.Detail),
            DelayMarker => next.OnDelayMarker(InFlight(move)),
            FailWrite => next.OnFailWrite(move.Other, isCommitted: move.Detail == 1),
            EndHolding => next.Coordinate(new HoldDue(NameOfId(move.Other), Later)),
            FailLeader => next.OnFailLeader(move.Other, lost: move.Detail),
            Restart => next.OnRestart(move.Owner),
            ExpireIds => next.Coordinate(Expiry),
            ExpireProducers => next.OnExpireProducers(move.Other),
            Clean => next.OnClean(move.Other, move.Detail),
            Rebalance => next.OnRebalance(),
            _ => next.OnCommitPlainly(),
        }).Judged(this);
    }

    private Faults Spent(int kind) => kind switch
    {
        FailOver => _faults with { Failovers = _faults.Failovers - 1 },
        Delay or DelayMarker => _faults with { LateMessages = _faults.LateMessages - 1 },
        TimeOut => _faults with { Timeouts = _faults.Timeouts - 1 },
        FailWrite or EndHolding => _faults with { Stalls = _faults.Stalls - 1 },
        FailLeader => _faults with { LeaderFailovers = _faults.LeaderFailovers - 1 },
        Restart => _faults with { Restarts = 0 },
        ExpireIds or ExpireProducers => _faults with { Expiries = _faults.Expiries - 1 },
        Clean => _faults with { Cleanings = _faults.Cleanings - 1 },
        Rebalance => _faults with { Rebalances = 0 },
        CommitPlainly => _faults with { PlainCommits = _faults.PlainCommits - 1 },
        _ => _faults,
    };

    private TransactionWorld Receive(Message message) => message.Kind switch
    {
        MessageKind.Init or MessageKind.Add or MessageKind.End => Coordinate(RequestOf(message)),
        MessageKind.Verify => OnVerify(message),
        MessageKind.Verified => OnVerified(message),
        _ when message.Partition == _setup.Partitions => AskGroup(message),
        _ => Produce(message),
    };

    /// <summary>Gives a response to the sender of a request, unless that has stopped waiting.</summary>
    private TransactionWorld Respond(long token, short error, ProducerIdentity granted)
    {
        var request = Message.Of(token);
        if (request.IsLate) return error == 0 ? this : Reaching(LateRefused).Says(request, error);
        return request.Kind switch
        {
            MessageKind.PlainCommit => this,
            MessageKind.Marker => Says(request, error).OnMarkerAnswered(request, error),
            _ => Says(request, error).OnResponse(request.Client, error, granted),
        };
    }

    private Message InFlight(Move move) => _inFlight.First(message => message.Token == move.Detail);

    private TransactionWorld Without(Message message) => this with { _inFlight = _inFlight.Remove(message) };

    private TransactionWorld Sending(Message message) =>
        this with { _inFlight = _inFlight.Insert(_inFlight.Count(other => other.Token <= message.Token), message) };

    private TransactionWorld Reaching(ulong goals) =>
        (Reached & goals) == goals ? this : this with { Reached = Reached | goals };
}
