using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Worlds.Nodes;
using Reference.Worlds.Partitions;
using static Reference.Worlds.Clusters.TimedClusterSetup;

namespace Reference.Worlds.Clusters;

/// <summary>Three brokers with real replicas, controllers, registrars and clocks, and a client that writes with
/// <c>acks=all</c> in every tick. One broker fails, and may return, or links are cut. Each time, the cluster must
/// recover by a deadline, and then stay as it is.</summary>
/// <remarks>Messages take less than a tick, and arrive in any order: the clock ticks only when nothing else is due.
/// Timers count down and timestamps are ages, so states repeat without a limit on epochs. Each move changes a shallow
/// copy of the world.</remarks>
internal sealed partial record TimedCluster : IWorld<TimedCluster>, IDiffersFromServers, IEndsQuietly
{
    // The kinds of events. In a move, Other names a broker, a graph or symptoms, and Detail a timer or an outage.
    internal const int Tick = 0;

    private const int Writes = 1, ServeController = 2, ServeReplica = 3, Order = 4, Fetch = 5, Probe = 6,
        ProbeController = 7, ControllerTimer = 8, ReplicaTimer = 9, Work = 10, Expire = 11, Reconnect = 12, Seat = 13,
        Create = 14, Mend = 15, Fail = 16;

    private const int Nobody = -1;

    private static readonly PartitionId Partition = new("t", 0);
    private static readonly BrokerSet All = BrokerSet.Of(Enumerable.Range(0, Size).Select(Id));

    [NotInFingerprint("the same in every state of a run")]
    private TimedCores _cores;
    private Part<StoreView> _store;
    private ImmutableArray<Part<ControllerNode>> _controllers;
    private ImmutableArray<Part<ReplicaNode>> _replicas;
    private ImmutableArray<TimedBroker> _brokers;

    /// <summary>The sessions from which ZooKeeper gets no heartbeats, and for how many ticks.</summary>
    private ImmutableArray<(long Session, int Ticks)> _unheard = [];

    private Outage _outage;
    private int _victim = Nobody, _faults;
    private CutBrokerLinks _graph;

    /// <summary>While links are cut, the brokers that oblige the partition to serve.</summary>
    private BrokerSet _majority = BrokerSet.Empty;

    /// <summary>Leaders check their followers' lag in every other tick, and the controller's requests time out.
    /// </summary>
    private bool _isEvenTick;

    [NotInFingerprint("text for people")]
    private ImmutableArray<DiagramRow> _rows = [];

    private TimedCluster(TimedCores cores)
    {
        (_cores, _store) = (cores, cores.Stores.Of(new(MetadataStore.Empty)));
        _controllers = [.. All.Select(_ => cores.ControllerNodes.Of(ControllerNode.Started))];
        _replicas = [.. All.Select(id => Recovered(id.Value - 1, ReplicaDisk.Of(ReplicaLog.Empty, []), cleanly: true))];
        _brokers = [.. All.Select(_ => new TimedBroker(RegistrarState.Start(null, tailKept: true)))];
    }

    private enum Link { Open, Refused, Dead }

    public static IReadOnlyList<string> Kinds { get; } =
    [
        "tick", "write", "store serves controller", "store serves replica", "order arrives", "fetch", "probe",
        "probe the controller", "controller's timer", "replica's timer", "work", "session expires", "reconnect",
        "start as controller", "!create topic", "!fault ends", "!fault",
    ];

    public static IReadOnlyList<string> Goals { get; } =
        ["a new leader acknowledges", "a new controller", "a replica is in sync again", "a replica truncates its log"];

    public Broken? Broken => _breach?.Broken;

    public ulong Reached { get; private set; }

    public IReadOnlyList<string> Trail => [.. _rows.Select(row => $"{row.Node} {row.Text}")];

    public QuietEnd QuietEnd => new(Tick, _ticksLeft + 2, _ => true);

    private TimedClusterSetup Setup => _cores.Setup;

    private MetadataStore Store => _store.Value.Store;

    private PartitionState? Stored => Store.StateOf(Partition);

    private BrokerId? ControllerId => ControllerIn(Store);

    /// <summary>Returns a cluster at rest, in which broker 1 leads the partition.</summary>
    public static TimedCluster Start(TimedCores cores, int controller)
    {
        var world = new TimedCluster(cores) { _ticksLeft = int.MaxValue };
        world.Connect(controller);
        for (var events = 0; events < MaxEvents && !world._brokers[controller].ControllerRequests.IsEmpty; events++)
            world.ServeControllerOf(controller);
        world.Settle();
        world.CreateTopic(Partition.Topic, [.. All]);
        world.Settle();
        if (cores.Setup.IsBusy) world.CreateTopic(BusyTopic, [.. All], [Id(0), Id(2), Id(1)]);
        world.Settle();
        world.AdvanceClock();
        world.Settle();
        if (world.Stored is null) throw new InvalidOperationException("the partition never gets a leader");
        return world with { _ticksLeft = Overdue, _faults = cores.Setup.Faults, _rows = [], Reached = 0 };
    }

    IEnumerable<string> IDiffersFromServers.Differences =>
    [
        .. Omitted.If(!Setup.Rebalances, Omitted.LeaderRebalance), Omitted.Restarts, Omitted.TornReads,
        .. Omitted.If(_cores.Reduced, Omitted.SomeOrders),
    ];

    public void Moves(List<Move> moves)
    {
        if (!MustSettle && _ticksLeft == Overdue) return;    // controllers may take turns for ever
        var first = moves.Count;
        AddDueMoves(moves);
        var isQuiet = moves.Count == first;
        if (isQuiet) moves.Add(new(WantsToWrite ? Writes : Tick, 0));
        if (_records == 0)
        {
            // Where the controller is, and when it checks for lag, differs from run to run.
            if (isQuiet && WantsToWrite && _isEvenTick) moves.Add(new(Tick, 0));
            if (_isEvenTick && ControllerId?.Value == Setup.Controllers[0])
                moves.AddRange(Setup.Controllers.Skip(1).Select(id => new Move(Seat, id - 1)));
            return;
        }
        var isAtRest = isQuiet && !WantsToWrite;
        if (Setup.IsBusy && isAtRest && !HasNewTopic) moves.Add(new(Create, 0));
        if (Setup.Outages is [Outage.Cuts]) AddCuts(isAtRest, moves);
        else if (Setup.Outages is [Outage.Sickness]) AddSicknesses(isAtRest, moves);
        else AddOutages(isAtRest, moves);
    }

    /// <summary>A later graph replaces the last one at its deadline.</summary>
    private void AddCuts(bool isAtRest, List<Move> moves)
    {
        if (_faults > 0 && _ticksLeft <= 0 && (isAtRest || (_faults == Setup.Faults && !Setup.OnlyLosesLeader)))
            moves.AddRange(Setup.Graphs.Select(graph => new Move(Fail, 0, graph.Bits, (int)Outage.Cuts)));
    }

    private void AddOutages(bool isAtRest, List<Move> moves)
    {
        var mayEnd = Setup.EndsAtAnyMoment || (isAtRest && !Setup.OnlyLosesLeader);
        if (_outage != Outage.None && mayEnd) moves.Add(new(Mend, _victim));
        var mayBegin = _faults == Setup.Faults ? isAtRest || !Setup.OnlyLosesLeader
            : isAtRest && _faults > 0 && _outage == Outage.None && _ticksLeft < Deadline;
        for (var i = 0; mayBegin && i < (Setup.OnlyLosesLeader ? 1 : Size); i++)
            foreach (var outage in Setup.Outages) moves.Add(new(Fail, i, 0, (int)outage));
    }

    public TimedCluster? After(Move move)
    {
        if (!this.ListMoves().Contains(move)) return null;
        if (move.Kind == Seat) return Start(_cores, move.Owner);
        var next = this with { _rows = [] };
        next.Do(move);
        return _cores.Reduced ? next.AfterRoutineEvents() : next;
    }

    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.Add(_store.Hash);
        for (var i = 0; i < Size; i++)
        {
            f.Add(_controllers[i].Hash);
            f.Add(_replicas[i].Hash);
            f.Add(_brokers[i]);
        }
        foreach (var (session, ticks) in _unheard) f.Add(session << 8 | (uint)ticks);
        f.AddAll(_acknowledged);
        foreach (var number in (ReadOnlySpan<int>)[(int)_outage, _victim, _faults, _ticksLeft, _records, _awaited])
            f.Add(number);
        foreach (var flag in (ReadOnlySpan<bool>)[_isEvenTick, _hasSent, _isServed, _mayEvict]) f.Add(flag);
        foreach (var number in (ReadOnlySpan<int>)[_graph.Bits, (int)_symptoms, _pauseTicks]) f.Add(number);
        f.Add(_majority);
        return f.Value;
    }

    private static BrokerId Id(int index) => new(index + 1);

    private static BrokerId? ControllerIn(MetadataStore store) =>
        (store.Read(MetadataKey.Controller).Node?.Value as ControllerZnode)?.Broker;

    /// <summary>Adds the events that must happen before the clock ticks.</summary>
    private void AddDueMoves(List<Move> moves)
    {
        for (var i = 0; i < Size; i++)
        {
            if (!IsRunning(i)) continue;
            var broker = _brokers[i];
            if (HasSession(i) && !broker.ControllerRequests.IsEmpty) moves.Add(new(ServeController, i));
            if (HasSession(i) && !broker.ReplicaRequests.IsEmpty) moves.Add(new(ServeReplica, i));
            if (ReachesEnsemble(i) ? !HasSession(i) : broker.IsConnected && 3 * Unheard(i) >= 2 * Setup.SessionTicks)
                moves.Add(new(Reconnect, i));
            AddControllerMoves(i, moves);
            if (IsFetchDue(i)) moves.Add(new(Fetch, i));
            foreach (var alarm in broker.DueAlarms) moves.Add(new(ReplicaTimer, i, 0, (int)alarm));
        }
        foreach (var (index, unheard) in _unheard.Index())
            if (unheard.Ticks >= Setup.SessionTicks) moves.Add(new(Expire, 0, 0, index));
    }

    /// <summary>A tick's probes follow the end of the last round, so that each round has its own.</summary>
    private void AddControllerMoves(int i, List<Move> moves)
    {
        var (broker, node, endsRound) = (_brokers[i], _controllers[i].Value, false);
        foreach (var send in node.Awaited)
            if (CommandLinkOf(i, send.To.Value - 1) != Link.Dead || broker.DueTimeouts.Contains(send.To))
                moves.Add(new(Order, i, send.To.Value - 1));
        for (var t = 0; t < node.Timers.Length; t++)
        {
            if (node.Timers[t].AfterMs > 0) continue;
            moves.Add(new(ControllerTimer, i, 0, t));
            endsRound |= node.Timers[t].Alarm is ProbeRoundEnds;
        }
        foreach (var probed in endsRound ? BrokerSet.Empty : broker.DueProbes)
            moves.Add(new(Probe, i, probed.Value - 1));
        if (broker.IsControllerProbeDue) moves.Add(new(ProbeController, i));
        if (broker.IsWorkDue) moves.Add(new(Work, i));
    }

    private bool IsFetchDue(int i) => AskedBy(i) is var leader and not Nobody && LinkOf(i, leader) switch
    {
        Link.Dead => _brokers[i].FetchAge >= (_brokers[i].Unreached.Contains(Id(leader)) ? 1 : FetchTicks),
        _ when _brokers[i].IsFetchLost => _brokers[i].FetchAge >= FetchTicks,
        _ when IsSlow(i, leader) => _brokers[i].FetchAge >= SlowFetchTicks,
        _ => !_brokers[i].IsFetchHeld,
    };

    /// <summary>Returns the leader to which a replica has a request.</summary>
    private int AskedBy(int i) => _replicas[i].Value.Request switch
    {
        Fetch fetch => fetch.Leader.Value - 1,
        AskEpochEnd ask => ask.Leader.Value - 1,
        _ => Nobody,
    };

    private bool IsRunning(int i) =>
        i != _victim || !(_outage is Outage.Kill or Outage.PowerLoss or Outage.Freeze || IsRestarting);

    private bool AnswersClients(int i) => IsRunning(i) && (i, _outage) != (_victim, Outage.Silence);

    private bool ReachesEnsemble(int i) =>
        IsRunning(i) && (i, _outage) != (_victim, Outage.CutOff) && _graph.ReachesEnsemble(i);

    private bool HasSession(int i) =>
        ReachesEnsemble(i) && _brokers[i].IsConnected && Store.Sessions.Contains(_brokers[i].Client.Session);

    private int Unheard(int i) => _unheard.FirstOrDefault(one => one.Session == _brokers[i].Client.Session).Ticks;

    private Link LinkOf(int from, int to) => (_outage, From: from == _victim, To: to == _victim) switch
    {
        (Outage.Kill, _, To: true) or (Outage.Refusal, From: true, To: false) => Link.Refused,
        (Outage.PowerLoss or Outage.Freeze or Outage.Silence, _, To: true) => Link.Dead,
        (Outage.CutOff or Outage.Isolation or Outage.Hiding, From: false, To: true) => Link.Dead,
        (Outage.CutOff or Outage.Isolation, From: true, To: false) => Link.Dead,
        _ when IsCutBySickness(from, to) => Link.Dead,
        (_, _, To: true) when IsRestarting => Link.Refused,
        _ when !_graph.Connects(from, to) => _graph.Refuses ? Link.Refused : Link.Dead,
        _ => Link.Open,
    };

    private void Set(int i, TimedBroker broker) => _brokers = _brokers.SetItem(i, broker);

    private void Do(Move move)
    {
        var i = move.Owner;
        switch (move.Kind)
        {
            case Tick: EndTick(); break;
            case Writes: WriteRecord(); break;
            case ServeController: ServeControllerOf(i); break;
            case ServeReplica: ServeReplicaOf(i); break;
            case Order: DeliverOrder(i, move.Other); break;
            case Fetch: AskLeader(i); break;
            case Probe: ProbeBroker(i, Id(move.Other)); break;
            case ProbeController: ProbeControllerFrom(i); break;
            case ControllerTimer: FireControllerTimer(i, move.Detail); break;
            case ReplicaTimer: FireReplicaTimer(i, (ReplicaAlarm)move.Detail); break;
            case Work: GiveWork(i); break;
            case Expire: EndSession(_unheard[move.Detail].Session); break;
            case Reconnect: Connect(i); break;
            case Create: CreateNewTopic(); break;
            case Mend: EndOutage(); break;
            case Fail when move.Detail == (int)Outage.Cuts: Cut(new(move.Other)); break;
            case Fail when move.Detail == (int)Outage.Sickness: Sicken(i, (BrokerSymptoms)move.Other); break;
            case Fail: BeginOutage(i, (Outage)move.Detail); break;
        }
    }

    /// <summary>Runs all due events in one fixed order, up to a limit, because buggy code may never become
    /// idle.</summary>
    private void Settle()
    {
        var due = new List<Move>();
        for (var events = 0; events < MaxEvents && _breach is null; events++)
        {
            due.Clear();
            AddDueMoves(due);
            if (due.Count == 0) return;
            Do(due[0]);
        }
    }
}
