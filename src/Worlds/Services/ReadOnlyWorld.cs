using Reference.Checking;
using Reference.Coordination;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Services;

/// <summary>A client moves between a leader and a second server, which lags, loses its leader, becomes read-only,
/// restarts with older data, and catches up again.</summary>
/// <remarks>The leader commits at once, with a quorum that isn't simulated. Messages arrive at once too, so only the
/// second server's transactions can be late.</remarks>
internal sealed partial record ReadOnlyWorld : IWorld<ReadOnlyWorld>
{
    private const int Connect = 0, Read = 1, Write = 2, Lock = 3, Deliver = 4, Wait = 5, Rejoin = 6, Snapshot = 7,
        CutOff = 8, Restart = 9, Expire = 10;
    private const int Leader = 0, Other = 1, Epoch = 1;

    private static readonly Moment Late = new(long.MaxValue / 2, 0);

    public static IReadOnlyList<string> Kinds { get; } =
    [
        "connect", "read", "write", "lock", "deliver", "wait", "rejoin", "snapshot", "!cut off", "!restart",
        "!session expires",
    ];

    public static IReadOnlyList<string> Goals { get; } =
        ["a stale read", "a write is refused", "a session continues read-only", "a read-only server refuses a client"];

    public Broken? Broken { get; private init; }

    public ulong Reached { get; private init; }

    public IReadOnlyList<string> Trail { get; private init; } = [];

    private ImmutableArray<ServerNode> Servers { get; init; }

    private Sequence<Delivered> Log { get; init; } = [];

    private ServiceHistory History { get; init; } = ServiceHistory.New;

    private Visitor Client { get; init; } = new(-1, false, SessionId.None, Blob.None, 0);

    private (int Connects, int Requests, int Faults) Left { get; init; }

    /// <summary>How many transactions of the log the second server has applied.</summary>
    private int Applied => Log.Count(d => d.Zxid <= Servers[Other].State.Committed.LastZxid);

    private ConnectionId Connection => new(1 + Left.Connects);

    public static ReadOnlyWorld Start(Func<Settings, Server> make, int connects = 2, int requests = 2, int faults = 2)
    {
        ImmutableArray<Server> cores = [make(new(new(1))), make(new(new(2)) { ReadOnlyAfterMs = 1 })];
        var world = new ReadOnlyWorld
        {
            Servers = [.. cores.Select(core => ServerNode.Start(core))],
            Left = (connects, requests, faults),
        };
        return world.Activate(Leader).Activate(Other);
    }

    public void Moves(List<Move> moves)
    {
        var isInEpoch = Servers[Other].State.IsInEpoch;
        // Other is 1 for a client that allows read-only servers. Detail is 1 for one that wants a new session.
        if (Left.Connects > 0)
            moves.AddRange(
                [new(Connect, Leader), new(Connect, Other), new(Connect, Other, 1), new(Connect, Other, 1, 1)]);
        if (Left.Requests > 0 && Client.IsOpen)
            moves.AddRange([new(Read, Client.Server), new(Write, Client.Server), new(Lock, Client.Server)]);
        if (isInEpoch && Applied < Log.Count) moves.Add(new(Deliver, Other));
        if (!isInEpoch) moves.AddRange([new(Wait, Other), new(Rejoin, Other), new(Snapshot, Other)]);
        if (Left.Faults == 0) return;
        if (isInEpoch) moves.Add(new(CutOff, Other));
        for (var kept = 0; kept <= Applied; kept++) moves.Add(new(Restart, Other, 0, kept));
        if (!Servers[Leader].State.Committed.Sessions.IsEmpty) moves.Add(new(Expire, Leader));
    }

    public ReadOnlyWorld? After(Move move)
    {
        List<Move> possible = [];
        Moves(possible);
        if (!possible.Contains(move)) return null;
        var world = this with
        {
            Trail = [move.Name(Kinds)],
            Left = move.Kind >= CutOff ? Left with { Faults = Left.Faults - 1 } : Left,
        };
        return move.Kind switch
        {
            Connect => world.Reconnect(move.Owner, acceptsReadOnly: move.Other == 1, isNew: move.Detail == 1),
            Read => world.Ask(new GetDataRequest("/", Watch: false)),
            Write => world.Ask(Requests.Set("/", "")),
            Lock => world.Ask(Requests.Create("/lock", CreateMode.Ephemeral)),
            Deliver => world.Take(Other, Log[Applied]),
            Wait => world.Take(Other, new AlarmFired(Alarm.ReadOnly, default)),
            Rejoin => Log.Skip(Applied).Aggregate(world, (w, next) => w.Take(Other, next)).Activate(Other),
            Snapshot => world.Take(Other, new Restored(Servers[Leader].State.Committed)),
            CutOff => world.Take(Other, new Deposed()),
            Restart => world.RestartWith(move.Detail),
            _ => world.Take(Leader, new AlarmFired(Alarm.Heartbeat, default))
                .Take(Leader, new AlarmFired(Alarm.Heartbeat, Late)),
        };
    }

    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        foreach (var server in Servers) f.Add(server.State);
        foreach (var delivered in Log) f.Add(delivered);
        f.Add(History);
        f.Add(Client);
        f.Add(Left.Connects);
        f.Add(Left.Requests);
        f.Add(Left.Faults);
        return f.Value;
    }

    private ReadOnlyWorld Activate(int i) => Take(i, new Activated(Epoch, new(Leader + 1), default));

    private ReadOnlyWorld Reconnect(int i, bool acceptsReadOnly, bool isNew)
    {
        var world = Client.Server < 0 ? this : Take(Client.Server, new ConnectionClosed(Connection));
        var client = Client with { Server = i, IsOpen = false, Session = isNew ? SessionId.None : Client.Session };
        world = world with { Client = client, Left = Left with { Connects = Left.Connects - 1 } };
        world = world.Take(i, new ConnectRequested(world.Connection, "127.0.0.1", client.SeenZxid, 0, client.Session,
            client.Password, (ulong)Left.Connects, 0, default)
        {
            AcceptsReadOnly = acceptsReadOnly,
        });
        if (Servers[i].State.Role != Role.ReadOnly || !acceptsReadOnly) return world;
        return world.Reach(2, world.Client.IsOpen && Servers[i].State.Committed.Sessions.ContainsKey(client.Session))
            .Reach(3, !world.Client.IsOpen);
    }

    private ReadOnlyWorld Ask(Request request) => (this with { Left = Left with { Requests = Left.Requests - 1 } })
        .Take(Client.Server, new Requested(Connection, Left.Requests, request, default));

    private ReadOnlyWorld RestartWith(int transactions)
    {
        var data = Log.Take(transactions)
            .Aggregate(ServiceState.Initial, (s, d) => s.Apply(d.Zxid, d.Transaction).State);
        return (this with
        {
            Servers = Servers.SetItem(Other, ServerNode.Start(Servers[Other].Core, data)),
            Client = Client.Server == Other ? Client with { Server = -1, IsOpen = false } : Client,
        }).Take(Other, new Launched());
    }

    private ReadOnlyWorld Take(int i, Input input)
    {
        var (node, step, toClients, toServers, proposals) = Servers[i].Take(input);
        var history = History.After(new(i + 1), Servers[i].State, input, step);
        var world = this with
        {
            Servers = Servers.SetItem(i, node),
            History = history,
            Broken = Broken ?? StepCheck.Of(history),
        };
        foreach (var (_, message) in toClients) world = world.Receive(message);
        foreach (var (to, message) in world.Servers[Other].State.IsInEpoch ? toServers : [])
            world = world.Take(to.Value - 1, new Received(new(i + 1), message, default));
        return proposals.Aggregate(world, (w, proposal) => w.Commit(proposal.Transaction));
    }

    private ReadOnlyWorld Commit(Transaction proposed)
    {
        var next = new Delivered(((long)Epoch << 32) + Log.Count + 1, proposed);
        return (this with { Log = Log.Add(next) }).Take(Leader, next);
    }

    private ReadOnlyWorld Receive(Effect message) => message switch
    {
        AnswerConnect e => this with
        {
            Client = Client with { IsOpen = e.TimeoutMs > 0, Session = e.Session, Password = e.Password },
        },
        Reply e => Receive(e),
        Close e when e.Connection == Connection => this with { Client = Client with { IsOpen = false } },
        _ => this,
    };

    /// <summary>A client that gets a new local session is still the same program, so this check spans
    /// sessions.</summary>
    private ReadOnlyWorld Receive(Reply reply)
    {
        var rule = ServiceHistory.ReadsNeverGoBack;
        if (reply.Zxid < Client.SeenZxid)
            return this with { Broken = new(rule.Rule, rule.Claim, $"{reply} after 0x{Client.SeenZxid:x}") };
        var isStale = Servers[Client.Server].State.Role == Role.ReadOnly
            && reply.Zxid < Servers[Leader].State.Committed.LastZxid;
        return (this with { Client = Client with { SeenZxid = reply.Zxid } })
            .Reach(0, isStale && reply.Result is DataResult)
            .Reach(1, reply.Result is ErrorResult { Error: ErrorCode.NotReadOnly });
    }

    private ReadOnlyWorld Reach(int goal, bool isReached) =>
        isReached ? this with { Reached = Reached | 1ul << goal } : this;

    /// <param name="Server">The index of the server that the client has last tried, or −1.</param>
    private sealed partial record Visitor(int Server, bool IsOpen, SessionId Session, Blob Password, long SeenZxid)
        : IFingerprinted;
}
