using Reference.Checking;
using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>Simulates up to three servers whose clients send every kind of request. After each input, a server must
/// agree with its <see cref="ServerModel"/>.</summary>
internal sealed partial class SpecifiedService(Rules rules) : RandomWorld<SpecifiedService>, IWorld<SpecifiedService>
{
    public const int MaxServers = 3;

    /// <summary>How far the simulated wall clock is ahead of the clock that measures timeouts. The clocks differ so
    /// that a run fails if a server reads the wrong clock.</summary>
    private const long WallOffsetMs = 1_000_000;

    private const int MaxClients = 3;

    private ImmutableArray<SimulatedServer> _servers = [];
    private Timing _timing = null!;
    private long _nowMs;

    private enum Event
    {
        Start, Join, Connect, Write, Read, Watch, Receive, Apply, DeliverAll, Timer,
        Disconnect, Leave, StrayMessage, EmptyTransaction, Silence,
    }

    public static IReadOnlyList<string> Kinds { get; } =
    [
        "start", "find a leader", "connect", "write", "read", "watch", "receive", "apply", "deliver all", "timer",
        "!disconnect", "!leave the epoch", "!stray message", "!empty transaction", "!clients fall silent",
    ];

    public static IReadOnlyList<string> Goals => ServiceGoals.All;

    private Moment Now => new(_nowMs, _nowMs + WallOffsetMs);

    private IEnumerable<int> Nodes => Enumerable.Range(0, _servers.Length);

    protected override void Start()
    {
        var (count, firstId) = (1 + Dice.Below(MaxServers), Dice.AnyOf(1, 1, sbyte.MaxValue));
        (_timing, _log) = (Timing.Random(Dice), [LogEntry.First()]);
        _servers = [.. Enumerable.Range(firstId, count).Select(id => Boot(new(id), ServiceState.Initial, 0))];
        Note(() => $"the ensemble has {Words.Count(count, "server")}, numbered from {firstId}");
        Note(_timing.ToString);
        foreach (var node in Nodes) Join(node);
    }

    protected override void AddMoves(List<Move> moves)
    {
        for (var node = 0; node < _servers.Length; node++)
        {
            for (var kind = Event.Join; kind <= Event.Silence; kind++)
                if (IsPossible(kind, _servers[node])) moves.Add(new((int)kind, node));
        }
    }

    protected override void Take(Move move)
    {
        var node = move.Owner;
        if (Dice.OneIn(4)) _nowMs++;
        switch ((Event)move.Kind)
        {
            case Event.Join: Join(node); break;
            case Event.Connect: Connect(node); break;
            case Event.Write: SendRequests(node, requests => requests.Write()); break;
            case Event.Read: SendRequests(node, requests => requests.Read()); break;
            case Event.Watch: SendRequests(node, requests => requests.AboutWatches()); break;
            case Event.Receive: Receive(node); break;
            case Event.Apply: Apply(node); break;
            case Event.DeliverAll: DeliverAll(); break;
            case Event.Timer: FireAnyTimer(node); break;
            case Event.Disconnect: Give(node, new ConnectionClosed(AnyClient(node).Id)); break;
            case Event.Leave: Leave(node); break;
            case Event.StrayMessage: RepeatMessage(node); break;
            case Event.EmptyTransaction: ProposeEmptyTransaction(); break;
            case Event.Silence: FallSilent(); break;
        }
    }

    private bool IsPossible(Event kind, SimulatedServer server) => kind switch
    {
        Event.Join => !server.IsActive,
        Event.Connect => server.Model.Clients.Length < MaxClients,
        Event.Write or Event.Read or Event.Watch => server.Model.Clients.Any(client => client.IsConfirmed),
        Event.Receive => !server.Inbox.IsEmpty,
        Event.Apply => CanApply(server),
        Event.DeliverAll => HasWork(server),
        Event.Timer => !server.Timers.IsEmpty,
        Event.Disconnect => !server.Model.Clients.IsEmpty,
        Event.StrayMessage => !_recentMessages.IsEmpty,
        Event.EmptyTransaction => server.Model.Leads,
        Event.Silence => server.Model.Leads && !_hasBeenSilent,
        _ => true,
    };

    /// <summary>Gives an input to a server under test and to a model of a correct server, and compares their results.
    /// Then does what the server under test has asked for, such as sending messages.</summary>
    private void Give(int node, Input input)
    {
        if (Broken is not null) return;
        var before = _servers[node];
        var step = before.Core.Take(before.State, input);
        var model = before.Model.After(input, _log, step);
        Describe(before, input, step.Effects);
        Pin(input, step.Effects);
        Report(EffectComparison.Compare(model.Effects, step.Effects));
        CompareStates(input, before.State, step.State, model);
        if (Broken is not null) return;

        _log = model.Log;
        Store(node, before with { State = step.State, Model = model });
        foreach (var effect in step.Effects)
        {
            CarryOut(node, effect);
            if (ServiceGoals.ReachedBy(input, effect) is { } goal) Reach(goal);
        }
    }

    /// <remarks>To save time, znodes and watches are compared only when they have changed, and the invariants of a
    /// server's whole state are checked only after some inputs.</remarks>
    private void CompareStates(Input input, ServerState before, ServerState after, ServerModel model)
    {
        Report(StateComparison.CompareStatus(model, after));
        if (before.Committed != after.Committed || model.Applied.Zxid != after.Committed.LastZxid)
            Report(StateComparison.CompareData(model.Applied, after.Committed));
        if (before.Watches != after.Watches) Report(StateComparison.CompareWatches(model, after.Watches));
        Report(StateComparison.CheckFactsForInvariants(input, before, after));
        if (Broken is not null) return;

        Report(StateComparison.FirstBroken(Invariants.OfSteps, (before, after)));
        if (Dice.OneIn(16)) Report(StateComparison.FirstBroken(Invariants.OfServers, after));
    }

    private void CarryOut(int node, Effect effect)
    {
        var server = _servers[node];
        switch (effect)
        {
            case Propose e: _transactions = _transactions.Add(e.Transaction); break;
            case SendServer e: Send(server.Id, NodeOf(e.To), e.Message); break;
            case SetAlarm e: Store(node, server with { Timers = server.Timers.Remove(e.Alarm).Add(e.Alarm) }); break;
            case AnswerConnect { TimeoutMs: > 0 } e: _recentSessions = WithNewest(_recentSessions, e); break;
        }
    }

    private int NodeOf(ServerId id) => id.Value - _servers[0].Id.Value;

    private void Store(int node, SimulatedServer server) => _servers = _servers.SetItem(node, server);

    /// <summary>Adds an item to a short list, and drops the oldest item if the list is full.</summary>
    private static ImmutableArray<T> WithNewest<T>(ImmutableArray<T> items, T item) => [.. items.TakeLast(4), item];
}
