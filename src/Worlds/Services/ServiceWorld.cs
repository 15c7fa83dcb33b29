using Reference.Checking;
using Reference.Coordination;

namespace Reference.Worlds.Services;

/// <summary>Simulates servers and clients of the coordination service. The servers run the real code, but a simple
/// model replaces ZAB.</summary>
/// <remarks>The model of ZAB is <see cref="Broadcast"/>, and the real ZAB is checked in <c>ZabWorld</c>. An
/// alarm fires only if it has something to do. All servers read the same clock, because only the leader computes
/// deadlines. A run begins with an established leader, a znode <c>/a</c>, and a session for each client.</remarks>
public sealed partial record ServiceWorld(
    [NotInFingerprint("the same in every state of a run")] ServiceSetup Setup,
    [NotInFingerprint("the same in every state of a run")] ImmutableArray<Server> Cores,
    ImmutableArray<ServerState> Servers, Broadcast Broadcast, ImmutableArray<ServiceClient> Clients,
    ServiceHistory ServiceHistory, ClientHistory ClientHistory) : IWorld<ServiceWorld>
{
    private const int Deliver = 0, Commit = 1, Join = 2, SendRequest = 3, Connect = 4, SetWatches = 5, NoticeClose = 6,
        Fire = 7, Elect = 8, LoseLeader = 9, RestartServer = 10, Tick = 11;
    private const int MaxReplayed = 3;

    private static readonly ImmutableArray<Reachable<ServiceHistory>> HistoryGoals =
        [.. ServiceHistory.Goals.Where(g => g.Name != "a container was deleted")];
    private static readonly string[] OwnGoals =
    [
        "a proposal was lost", "a proposal outlived its leader", "a server was left behind",
        "transactions were replayed", "a server caught up by a snapshot", "a sync was answered",
    ];

    /// <inheritdoc/>
    public static IReadOnlyList<string> Kinds { get; } =
    [
        "deliver", "commit", "join", "ask", "!connect", "set watches", "notice", "ring", "!elect", "!lose", "!restart",
        "!tick",
    ];

    /// <inheritdoc/>
    public static IReadOnlyList<string> Goals { get; } = [.. HistoryGoals.Select(g => g.Name), .. OwnGoals];

    /// <inheritdoc/>
    public Broken? Broken { get; private init; }

    /// <inheritdoc/>
    public ulong Reached { get; private init; }

    /// <inheritdoc/>
    public IReadOnlyList<string> Trail { get; private init; } = [];

    /// <summary>The messages that clients received during the most recent step of the simulation.</summary>
    [NotInFingerprint("it belongs to the last move, and the next move doesn't read it")]
    public ImmutableArray<(int Client, Effect Effect)> ToClients { get; private init; } = [];

    /// <summary>If a client sent a request during the most recent step of the simulation, this is that request.
    /// Otherwise null.</summary>
    [NotInFingerprint("it belongs to the last move, and the next move doesn't read it")]
    public Request? LastRequest { get; private init; }

    /// <summary>The time in milliseconds. All servers have the same clock.</summary>
    public long NowMs { get; private init; }

    /// <summary>The number of requests that each client has sent so far.</summary>
    public ImmutableArray<int> RequestCounts { get; private init; } = [];

    /// <summary>Counts how often, in this run so far, an epoch has begun, a server has lost its leader, a server has
    /// restarted, and the clock has ticked.</summary>
    public (int Epochs, int Losses, int Restarts, int Ticks) Spent { get; private init; }

    private static ServiceState InitialState { get; } = ServiceState.Initial.Apply(1, new(
        new(SessionId.None, new(1), ConnectionId.None, 0, 0),
        new Create("/a", Blob.Of([]), AclList.Open, 0, false))).State;

    private Moment Now => new(NowMs, 0);

    /// <summary>Creates the simulation with an established leader and a session for each client.</summary>
    public static ServiceWorld Start(ServiceSetup setup)
    {
        var cores = setup.Cores();
        var world = new ServiceWorld(
            setup, cores, [.. cores.Select(c => c.InitialState(InitialState))], Broadcast.Of(setup.Servers),
            [.. Enumerable.Repeat(new ServiceClient { Reconnects = -1 }, setup.Clients)],
            ServiceHistory.New, ClientHistory.Of(InitialState))
        {
            RequestCounts = [.. new int[setup.Clients]],
        };
        world = world.AfterElection(0, -1, 0);
        for (var i = 1; i < setup.Servers; i++) world = world.AfterJoin(i, bySnapshot: false);
        for (var c = 0; c < setup.Clients; c++)
        {
            world = world.AfterConnect(c, c % setup.Servers);
            while (world.NextDeliveryOrCommit() is { } move) world = world.After(move)!;
        }
        return world with { Reached = 0, Spent = default, Trail = [], ToClients = [] };
    }

    /// <inheritdoc/>
    public void Moves(List<Move> moves)
    {
        for (var i = 0; i < Servers.Length; i++) MovesOf(i, moves);
        for (var c = 0; c < Clients.Length; c++) MovesOfClient(c, moves);
        if (Spent.Ticks < Setup.Ticks && MayTick) moves.Add(new(Tick, 0));
        if (Down != 0) moves.RemoveAll(NeedsStoppedServer);
    }

    /// <inheritdoc/>
    public ServiceWorld? After(Move move) => (this with { ToClients = [], LastRequest = null }).Apply(move);

    private ServiceWorld? Apply(Move move)
    {
        if (Down != 0 && NeedsStoppedServer(move)) return null;
        var (i, other, detail) = (move.Owner, move.Other, move.Detail);
        if (move.Kind is SendRequest or Connect or SetWatches)
        {
            var (c, client) = (i - Servers.Length, Clients[i - Servers.Length]);
            return move.Kind switch
            {
                SendRequest when MaySend(c) && Setup.RequestKinds[detail].Make(client) is { } request =>
                    AfterRequest(c, request),
                Connect when MayConnect(c, other) => AfterConnect(c, other),
                SetWatches when client is { IsOpen: true, MustSetWatches: true } =>
                    With(c, client with { MustSetWatches = false }).Send(c, -8, client.RestoreWatches()),
                _ => null,
            };
        }
        return move.Kind switch
        {
            Deliver when !Broadcast.Queue(other, i).IsEmpty && Servers[i].Role != Role.Inactive =>
                AfterDelivery(other, i),
            Commit when Leads(i) && Broadcast.Outstanding > 0 => AfterCommit(),
            Join when MayJoin(i) => AfterJoin(i, bySnapshot: detail == 1),
            NoticeClose when AbandonedConnections(i).Contains(new(detail)) =>
                (this with { Trail = [$"{i + 1} notices that connection #{detail} is closed"] })
                    .Step(i, new ConnectionClosed(new(detail))),
            Fire when IsAlarmDue(i) =>
                (this with { Trail = [$"{i + 1} alarm Heartbeat"] }).Step(i, new AlarmFired(Alarm.Heartbeat, Now)),
            Elect when Spent.Epochs < Setup.Epochs && other - 1 != i && detail <= Broadcast.Outstanding
                && (other == 0 || MayMissEpoch(other - 1)) =>
                (this with { Spent = Spent with { Epochs = Spent.Epochs + 1 } }).AfterElection(i, other - 1, detail),
            LoseLeader when MayLoseLeader(i) => AfterLeaderLoss(i),
            RestartServer when MayRestart(i) && detail <= Replayable(i) => AfterRestart(i, detail),
            Tick when Spent.Ticks < Setup.Ticks && MayTick => this with
            {
                NowMs = NowMs + ServiceSetup.HeartbeatMs,
                Spent = Spent with { Ticks = Spent.Ticks + 1 },
                Trail = [$"clock {NowMs + ServiceSetup.HeartbeatMs} ms"],
            },
            _ => null,
        };
    }

    /// <inheritdoc/>
    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.AddAll(Servers);
        Broadcast.AddTo(ref f);
        f.AddAll(Clients);
        f.Add(ServiceHistory);
        f.Add(ClientHistory);
        f.Add(NowMs);
        foreach (var count in RequestCounts) f.Add(count);
        f.Add(Spent.Epochs);
        f.Add(Spent.Losses);
        f.Add(Spent.Restarts);
        f.Add(Spent.Ticks);
        if (Down != 0) f.Add((ulong)Down);
        return f.Value;
    }

    private void MovesOf(int i, List<Move> moves)
    {
        var server = Servers[i];
        if (server.Role != Role.Inactive)
        {
            for (var j = 0; j < Servers.Length; j++)
                if (!Broadcast.Queue(j, i).IsEmpty) moves.Add(new(Deliver, i, j));
            foreach (var connection in AbandonedConnections(i))
                moves.Add(new(NoticeClose, i, 0, (int)connection.Value));
            if (IsAlarmDue(i)) moves.Add(new(Fire, i));
        }
        if (Leads(i) && Broadcast.Outstanding > 0) moves.Add(new(Commit, i));
        if (MayJoin(i))
        {
            moves.Add(new(Join, i));
            if (Broadcast.Delivered[i] < Broadcast.Committed) moves.Add(new(Join, i, 0, 1));
        }
        if (MayLoseLeader(i)) moves.Add(new(LoseLeader, i));
        if (MayRestart(i))
            for (var replayed = 0; replayed <= Math.Min(MaxReplayed, Replayable(i)); replayed++)
                moves.Add(new(RestartServer, i, 0, replayed));
        if (Spent.Epochs >= Setup.Epochs) return;
        for (var kept = 0; kept <= Broadcast.Outstanding; kept++)
        {
            moves.Add(new(Elect, i, 0, kept));
            for (var left = 0; left < Servers.Length; left++)
                if (left != i && MayMissEpoch(left)) moves.Add(new(Elect, i, left + 1, kept));
        }
    }

    private void MovesOfClient(int c, List<Move> moves)
    {
        var (owner, client) = (Servers.Length + c, Clients[c]);
        if (client is { IsOpen: true, MustSetWatches: true }) moves.Add(new(SetWatches, owner));
        if (MaySend(c))
            for (var kind = 0; kind < Setup.RequestKinds.Length; kind++)
                if (Setup.RequestKinds[kind].Make(client) is not null) moves.Add(new(SendRequest, owner, 0, kind));
        for (var server = 0; server < Servers.Length; server++)
            if (MayConnect(c, server)) moves.Add(new(Connect, owner, server));
    }

    private bool Leads(int i) =>
        Broadcast.Leader == i && Servers[i].Role == Role.Leading && Servers[i].Epoch == Broadcast.Epoch;

    private bool Follows(int i) =>
        Leads(Broadcast.Leader) && Servers[i].Role == Role.Following && Servers[i].Epoch == Broadcast.Epoch;

    private bool IsStale(int i) => Servers[i].Role != Role.Inactive && Servers[i].Epoch != Broadcast.Epoch;

    private bool MayJoin(int i) => Servers[i].Role == Role.Inactive && Broadcast.Leader != i && Leads(Broadcast.Leader);

    /// <summary>Returns whether the other servers may start a new epoch without server <c>i</c>. They can do so only if
    /// they form a quorum.</summary>
    private bool MayMissEpoch(int i) => Servers.Length > 2 && Servers[i].Role != Role.Inactive
        && !Enumerable.Range(0, Servers.Length).Any(j => j != i && IsStale(j));

    /// <summary>Returns whether a server may stop following its leader now.</summary>
    /// <remarks>A server in an outdated epoch may always leave. For other followers,
    /// <see cref="ServiceSetup.LeaderLosses"/> sets a limit.</remarks>
    private bool MayLoseLeader(int i) =>
        IsStale(i) || Servers[i].Role == Role.Following && Spent.Losses < Setup.LeaderLosses;

    /// <summary>Returns whether server <c>i</c> can restart without exceeding the simulation's limit on restarts.
    /// Restarting the leader begins a new epoch, so it must also fit within the limit on epochs.</summary>
    private bool MayRestart(int i) => Spent.Restarts < Setup.Restarts && (!Leads(i) || Spent.Epochs < Setup.Epochs);

    /// <summary>Counts the transactions that a server has already applied and still keeps in its log.</summary>
    /// <remarks>The transactions that opened the clients' first sessions don't count.</remarks>
    private int Replayable(int i) => Math.Max(0, Broadcast.Delivered[i] - Clients.Length);

    private bool MaySend(int c) =>
        Clients[c] is { IsOpen: true, MustSetWatches: false } client && RequestCounts[c] < Setup.MaxRequests
        && client.Waiting.Count < Setup.MaxInFlight && !client.Waiting.Any(p => p.Request is CloseSessionRequest);

    private bool MayConnect(int c, int server) =>
        Clients[c].Reconnects < Setup.Reconnects && Servers[server].Role != Role.Inactive;

    private bool IsAlarmDue(int i) =>
        Setup.Ticks > 0 && Servers[i] is { Role: not Role.Inactive } s
        && (!s.TouchedSessions.IsEmpty
            || s.Leadership is { ExpiryChecks.IsEmpty: false } l && l.ExpiryChecks.Min.AtMs <= NowMs);

    private bool MayTick =>
        !Setup.ReportsInTime || ClientHistory.IsTimely(NowMs + ServiceSetup.HeartbeatMs, ServiceSetup.HeartbeatMs);

    /// <summary>Returns the connections that no client uses any more, but that the server still believes to be
    /// open.</summary>
    private IEnumerable<ConnectionId> AbandonedConnections(int i) =>
        Servers[i].Connections.Keys.Where(id => Clients.All(c => c.Connection != id));

    private Move? NextDeliveryOrCommit()
    {
        var moves = new List<Move>();
        Moves(moves);
        foreach (var move in moves)
            if (move.Kind is Deliver or Commit) return move;
        return null;
    }
}
