using Reference.Checking;
using Reference.Coordination;
using Reference.Worlds.Nodes;

namespace Reference.Specifications.Services;

/// <summary>A server of <see cref="SpecifiedService"/>.</summary>
/// <param name="Position">The index of the last transaction that it has been given.</param>
/// <param name="Leader">The leader that it has been given, or null.</param>
internal sealed record SimulatedServer(ServerId Id, ServerNode Node, int Position, ServerId? Leader = null)
{
    public ImmutableArray<(Alarm Alarm, long DueMs)> Timers => Node.Alarms;

    public ServerState State => Node.State;

    /// <summary>The messages that are on their way to this server, oldest first.</summary>
    public ImmutableArray<(ServerId From, Message Message)> Inbox { get; init; } = [];

    public bool IsReadOnly { get; init; }

    /// <summary>The transactions that this process has applied just before and after the last restore from a backup.
    /// </summary>
    public (long Before, long After) Restore { get; init; }

    public bool Leads => Leader == Id;
}

/// <summary>Simulates up to three servers whose clients send every kind of request. What the clients see must agree
/// with one map of znodes, <see cref="Specification"/>, which takes the writes in the order of the log.</summary>
[Rule("COORD-INV-23")]
internal sealed partial class SpecifiedService(Rules rules)
    : RandomWorld<SpecifiedService>, IWorld<SpecifiedService>, IEndsQuietly
{
    public const int MaxServers = 3;

    /// <summary>The two clocks differ, so that a run fails if a server reads the wrong one.</summary>
    private const long WallOffsetMs = 1_000_000;

    private const int MaxClients = 3;

    private static readonly Requirement Ignores =
        new("COORD-INV-23", "an input that is stale, misdirected or reported as ignored changes nothing");

    private ImmutableArray<SimulatedServer> _servers = [];
    private ServiceSettings _settings = null!;
    private long _nowMs;

    private enum Event
    {
        Start, Join, Connect, Write, Read, Watch, Receive, Apply, DeliverAll, Timer,
        Disconnect, Leave, StrayMessage, EmptyTransaction, Silence, SlowLink,
    }

    public static IReadOnlyList<string> Kinds { get; } =
    [
        "start", "find a leader", "connect", "write", "read", "watch", "receive", "apply", "deliver all", "timer",
        "!disconnect", "!leave the epoch", "!stray message", "!empty transaction", "!clients fall silent",
        "!slow link",
    ];

    public static IReadOnlyList<string> Goals => ServiceGoals.All;

    private Moment Now => new(_nowMs, _nowMs + WallOffsetMs);

    private IEnumerable<int> Nodes => Enumerable.Range(0, _servers.Length);

    QuietEnd IEndsQuietly.QuietEnd => new((int)Event.Silence);

    protected override void Start()
    {
        var (count, firstId) = (1 + Dice.Below(MaxServers), Dice.AnyOf(1, 1, sbyte.MaxValue));
        (_settings, _log) = (ServiceSettings.Random(Dice), [LogEntry.First()]);
        _servers = [.. Enumerable.Range(firstId, count).Select(id => Boot(new(id), ServiceState.Initial, 0))];
        Note(() => $"{Words.Count(count, "server")}, numbered from {firstId}, with {_settings}");
        foreach (var node in Nodes) Give(node, new Launched());
        foreach (var node in Nodes) Join(node);
    }

    protected override void AddMoves(List<Move> moves)
    {
        for (var node = 0; node < _servers.Length; node++)
        {
            var clients = ClientsOf(node);
            for (var kind = Event.Join; kind <= Event.SlowLink; kind++)
                if (IsPossible(kind, _servers[node], clients)) moves.Add(new((int)kind, node));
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
            case Event.Apply: Deliver(node, _servers[node].Position + 1); break;
            case Event.DeliverAll: DeliverAll(); break;
            case Event.Timer: FireAnyTimer(node); break;
            case Event.Disconnect: Give(node, new ConnectionClosed(AnyClient(node).Id)); break;
            case Event.Leave: Leave(node); break;
            case Event.StrayMessage: RepeatMessage(node); break;
            case Event.EmptyTransaction: ProposeEmptyTransaction(); break;
            case Event.Silence: FallSilent(); break;
            case Event.SlowLink: MoveSlowly(node); break;
        }
    }

    private bool IsPossible(Event kind, SimulatedServer server, ImmutableArray<Client> clients) => kind switch
    {
        Event.Join => server.Leader is null,
        Event.Connect => clients.Length < MaxClients,
        Event.Write or Event.Read or Event.Watch => clients.Any(client => client.IsConfirmed),
        Event.Receive => !server.Inbox.IsEmpty,
        Event.Apply => CanApply(server),
        Event.DeliverAll => HasWork(server),
        Event.Timer => !server.Timers.IsEmpty,
        Event.Disconnect => !clients.IsEmpty,
        Event.StrayMessage => !_recentMessages.IsEmpty,
        Event.EmptyTransaction => server.Leads,
        Event.Silence => server.Leads && !_hasBeenSilent,
        _ => true,
    };

    private void Give(int node, Input input)
    {
        if (Broken is not null) return;
        var before = _servers[node].State;
        var (next, step, _, toServers, _) = _servers[node].Node.Take(input, _nowMs);
        Store(node, _servers[node] with { Node = next });
        Note(() => Wording.Printable($"gets {input} at {_nowMs} ms: {step.Ignored}{string.Join(", ", step.Effects)}"),
            node + 1);
        Pin(input, step.Effects);
        var isStale = !TryObserve(node, input) || step.Ignored is not null;
        Require(Ignores, !isStale || step.Effects.IsEmpty && step.State == before, input);
        foreach (var effect in step.Effects.TakeWhile(_ => Broken is null))
        {
            Judge(node, input, effect);
            if (ServiceGoals.ReachedBy(input, effect) is { } goal) Reach(goal);
        }
        if (Broken is not null) return;

        foreach (var sent in toServers) Send(node, sent);
        CheckDebts(node);
        CheckTimers(_servers[node]);
        CheckStatus(node, before);
        RequireAll(Invariants.OfSteps, (before, step.State));
        if (Dice.OneIn(8)) RequireAll(Invariants.OfServers, step.State);
    }

    /// <summary>Records an input. Returns false if it must change nothing.</summary>
    private bool TryObserve(int node, Input input)
    {
        if (_servers[node].IsReadOnly && input is Restored or Activated) EndReadOnly(node);
        var server = _servers[node];
        switch (input)
        {
            case Launched: break;
            case AlarmFired { Alarm: Alarm.ReadOnly } when server.Leader is null: BeReadOnly(node); break;
            case ConnectRequested i when Find(node, i.Connection) is null: OnConnecting(node, i); break;
            case Requested i when Find(node, i.Connection) is { IsClosing: false } c: OnRequest(c, i); break;
            case ConnectionClosed i when Find(node, i.Connection) is { } c: _clients = _clients.Remove(c); break;
            case Delivered i when i.Zxid > AppliedAt(node).Zxid: OnTransaction(node); break;
            case Restored i: Store(node, server with { Position = IndexOf(i.Service.LastZxid) }); break;
            case Activated i: Store(node, server with { Leader = i.Leader }); break;
            case Deposed when server.Leader is not null:
                Store(node, server with { Leader = null });
                End(client => client.Node == node);
                break;
            case Received { Message: Touched m } i when server.Leads: HearReport(i.From, m.Sessions); break;
            case Received { Message: Revalidated m } i when i.From == server.Leader:
                return Find(node, m.Connection) is { IsConfirmed: false } waiting && waiting.Session == m.Session;
            case Received { Message: Forward or Revalidate }: return server.Leads;
            case LinkMoved i when server.Leads || i.Peer == server.Leader:
                if (server.Leads && i.BringsWrites) HearWrites(i.Peer);
                LetPingsOvertake(node);
                break;
            case LinkEnded i when server.Leads: HearReport(i.Peer, []); break;
            case AlarmFired { Alarm: Alarm.Heartbeat } when server.Leads: HearLeadersClients(server.Id); break;
            case AlarmFired i:
                return i.Alarm == Alarm.Heartbeat ? server.Leader is not null
                    : i.Alarm == Alarm.Containers && server.Leads;
            default: return false;
        }
        return true;
    }

    /// <summary>Hands an effect to the properties that speak about it.</summary>
    private void Judge(int node, Input input, Effect effect)
    {
        switch (effect)
        {
            case Propose e: OnProposal(node, input, e.Transaction); break;
            case SendServer e: OnMessage(node, e); break;
            case SetAlarm e: OnTimerSet(node, e); break;
            case AnswerConnect e when Addressee(node, e.Connection) is { } client:
                OnAnswer(client with { MustSee = LastUncommittedWrite(client, input) }, e);
                break;
            case Reply e when Addressee(node, e.Connection) is { } client: OnReply(client, e); break;
            case Notify e when Addressee(node, e.Connection) is { } client:
                Store(client with { Events = (client.Events.Due, client.Events.Got.Add(e)) });
                break;
            case Close e when Addressee(node, e.Connection) is { } client: OnClose(client); break;
        }
    }

    private void Require(Requirement property, bool holds, object? subject) =>
        Report(holds ? null : new(property.Rule, property.Text, Wording.Printable($"{subject}")));

    private int IndexOf(long zxid) => _log.Count(entry => entry.Zxid < zxid);

    private int NodeOf(ServerId id) => id.Value - _servers[0].Id.Value;

    private void Store(int node, SimulatedServer server) => _servers = _servers.SetItem(node, server);

    /// <summary>Adds an item to a short list, and drops the oldest item if the list is full.</summary>
    private static ImmutableArray<T> WithNewest<T>(ImmutableArray<T> items, T item) => [.. items.TakeLast(4), item];
}
