using Reference.Coordination;
using Reference.Worlds.Nodes;
using Reference.Worlds.Services;

namespace Reference.Systematic.Coordination;

/// <summary>Simulates a few ZooKeeper servers without ZAB. The test decides when each server receives its messages and
/// transactions.</summary>
/// <remarks>No transaction is lost. After each step, all invariants are checked.
/// As with ZAB, a link keeps the order of messages and transactions from the leader.</remarks>
internal sealed class SmallService
{
    private readonly SortedDictionary<int, ServerNode> _nodes = [];
    private readonly SortedDictionary<(int From, int To), Queue<Input>> _links = [];
    private readonly SortedDictionary<int, int> _delivered = [];
    private readonly List<Delivered> _log = [];
    private readonly Queue<Delivered> _uncommitted = [];
    private int _epoch;
    private int[] _cutOff = [];
    private long _connections;

    /// <param name="count">The number of servers.</param>
    /// <param name="make">Creates a server, perhaps with a wrong rule. By default, all rules are correct.</param>
    public SmallService(int count = 3, Func<Settings, Server>? make = null)
    {
        make ??= s => new(s);
        for (var i = 1; i <= count; i++)
        {
            _nodes[i] = ServerNode.Start(make(new(new(i))
            {
                MinSessionTimeoutMs = 100,
                MaxSessionTimeoutMs = 10_000,
                HeartbeatMs = 50,
                ContainerCheckMs = 1_000,
            }));
            _delivered[i] = 0;
            for (var j = 1; j <= count; j++) _links[(i, j)] = [];
        }
        ServiceHistory = ServiceHistory.New;
    }

    public ServiceHistory ServiceHistory { get; private set; }

    /// <summary>The first invariant that a step has broken, or null if no invariant is broken.</summary>
    public string? Broken { get; private set; }

    public int Leader { get; private set; }

    /// <summary>While this is true, proposals find no quorum, but messages pass.</summary>
    public bool HoldsCommits
    {
        get;
        set
        {
            field = value;
            while (!value && _uncommitted.TryDequeue(out var proposal)) Commit(proposal);
        }
    }

    public long NowMs { get; set; } = 1_000;

    public Moment Now => new(NowMs, NowMs + 1_000_000);

    public int Count => _nodes.Count;

    public ServerState this[int server] => _nodes[server].State;

    public Server Core(int server) => _nodes[server].Core;

    public IReadOnlyList<Delivered> Log => _log;

    /// <summary>All messages that the servers have sent to clients, listed by connection.</summary>
    public SortedDictionary<long, List<Effect>> Sent { get; } = [];

    public IReadOnlyList<Effect> LastEffects { get; private set; } = [];

    public IEnumerable<(int From, int To)> BusyLinks => _links.Where(l => l.Value.Count > 0).Select(l => l.Key);

    /// <summary>Begins a new epoch with the given leader. The servers in <paramref name="cutOff"/> don't notice the new
    /// epoch.</summary>
    public SmallService Elect(int leader, params int[] cutOff)
    {
        foreach (var queue in _links.Values) queue.Clear();
        _cutOff = cutOff;
        int[] members = [.. _nodes.Keys.Except(cutOff)];
        foreach (var id in members)
            if (this[id].Role != Role.Inactive) Take(id, new Deposed());
        _epoch++;
        Leader = leader;
        foreach (var id in members) CatchUp(id);
        Take(leader, new Activated(_epoch, new(leader), Now));
        foreach (var id in members)
            if (id != leader) Take(id, new Activated(_epoch, new(leader), Now));
        return this;
    }

    /// <summary>Restarts a follower from a snapshot. The follower then receives some transactions that the snapshot
    /// already contains. The parameter <c>replayed</c> says how many.</summary>
    public void Restart(int id, int replayed)
    {
        Leave(id);
        var source = this[Leader].Committed.LastZxid >= this[id].Committed.LastZxid ? Leader : id;
        var snapshot = _nodes[source].Snapshot();
        _delivered[id] = Math.Max(0, _log.FindLastIndex(d => d.Zxid <= snapshot.LastZxid) + 1 - replayed);
        Take(id, new Restored(snapshot));
        CatchUp(id);
        Take(id, new Activated(_epoch, new(Leader), Now));
    }

    /// <summary>Delivers the next message or transaction from one server to another.</summary>
    public void Deliver(int from, int to) =>
        Take(to, _links[(from, to)].Dequeue() is Received r ? r with { At = Now } : _log[_delivered[to]++]);

    /// <summary>Delivers all messages and transactions that are in flight. The excluded servers receive
    /// nothing.</summary>
    public SmallService DeliverAll(params int[] except)
    {
        while (BusyLinks.Where(l => !except.Contains(l.To)).ToList() is { Count: > 0 } busy)
            foreach (var (from, to) in busy) Deliver(from, to);
        return this;
    }

    public void Fire(Alarm alarm, params int[] servers)
    {
        foreach (var id in servers.Length == 0 ? [.. _nodes.Keys] : servers) Take(id, new AlarmFired(alarm, Now));
    }

    public ConnectionId Connect(int server, long seen = 0, SessionId session = default, Blob password = default,
        int timeoutMs = 1_000, bool acceptsReadOnly = false)
    {
        var connection = new ConnectionId(++_connections);
        Sent[connection.Value] = [];
        Take(server, new ConnectRequested(connection, "127.0.0.1", seen, timeoutMs, session, password,
            (ulong)_connections, (ulong)server, Now)
        {
            AcceptsReadOnly = acceptsReadOnly,
        });
        return connection;
    }

    public IReadOnlyList<Effect> Request(int server, ConnectionId connection, int xid, Request request) =>
        Take(server, new Requested(connection, xid, request, Now));

    public IReadOnlyList<Effect> Take(int id, Input input)
    {
        var before = this[id];
        (_nodes[id], var step, var toClients, var toServers, var proposals) = _nodes[id].Take(input, NowMs);
        ServiceHistory = ServiceHistory.After(new(id), before, input, step);
        Broken ??= StepCheck.Of(ServiceHistory)?.ToString();
        foreach (var (to, message) in toClients) Sent[to.Value].Add(message);
        foreach (var (to, message) in toServers.Where(m => !_cutOff.Contains(id) && !_cutOff.Contains(m.To.Value)))
            _links[(id, to.Value)].Enqueue(new Received(new(id), message, default));
        foreach (var proposal in id == Leader ? proposals : []) Propose(proposal);
        LastEffects = step.Effects;
        return step.Effects;
    }

    public SmallService AssertInvariants()
    {
        Assert.Null(Broken);
        return this;
    }

    private void Leave(int id)
    {
        _links[(Leader, id)].Clear();
        _links[(id, Leader)].Clear();
        _cutOff = [.. _cutOff.Where(c => c != id)];
        if (this[id].Role != Role.Inactive) Take(id, new Deposed());
    }

    private void CatchUp(int id)
    {
        while (_delivered[id] < _log.Count) Take(id, _log[_delivered[id]++]);
    }

    private void Propose(Delivered proposal)
    {
        _log.Add(proposal);
        if (HoldsCommits) _uncommitted.Enqueue(proposal);
        else Commit(proposal);
    }

    private void Commit(Delivered proposal)
    {
        foreach (var to in _nodes.Keys.Except(_cutOff)) _links[(Leader, to)].Enqueue(proposal);
    }
}

/// <summary>Simulates a ZooKeeper client. When the client reconnects, it sends the last zxid that it has
/// seen.</summary>
internal sealed class SmallClient(SmallService service)
{
    private int _read;

    public bool AcceptsReadOnly { get; init; }
    public int Server { get; private set; }
    public ConnectionId Connection { get; private set; }
    public SessionId Session { get; private set; }
    public Blob Password { get; private set; }
    public long LastZxid { get; private set; }
    public int Xid { get; private set; }
    public bool IsOpen { get; private set; }
    public List<Reply> Replies { get; } = [];
    public List<Notify> Events { get; } = [];

    /// <summary>Connects the client to a server, and delivers all messages in flight. The client continues its old
    /// session if it has one.</summary>
    public SmallClient Connect(int server, int timeoutMs = 1_000)
    {
        BeginConnect(server, timeoutMs);
        service.DeliverAll();
        return Receive();
    }

    public SmallClient BeginConnect(int server, int timeoutMs = 1_000)
    {
        Receive();
        if (Connection != ConnectionId.None && IsOpen) service.Take(Server, new ConnectionClosed(Connection));
        (Server, _read, IsOpen) = (server, 0, false);
        Connection = service.Connect(server, LastZxid, Session, Password, timeoutMs, AcceptsReadOnly);
        return Receive();
    }

    public int Send(Request request)
    {
        var xid = request switch { PingRequest => -2, AuthRequest => -4, SetWatchesRequest => -8, _ => ++Xid };
        service.Request(Server, Connection, xid, request);
        Receive();
        return xid;
    }

    /// <summary>Sends a request, delivers all messages in flight, and returns the request's result.</summary>
    public Result Call(Request request)
    {
        var xid = Send(request);
        service.DeliverAll();
        Receive();
        return Replies.Last(r => r.Xid == xid).Result;
    }

    public ErrorCode Error(Request request) => Call(request) is ErrorResult e ? e.Error : ErrorCode.Ok;

    public string Create(string path, CreateMode mode = CreateMode.Persistent, string data = "") =>
        Assert.IsType<CreatedResult>(Call(Requests.Create(path, mode, data))).Path;

    /// <summary>Reads all messages that the server has sent since the last call of this method.</summary>
    public SmallClient Receive()
    {
        if (Connection == ConnectionId.None) return this;
        var sent = service.Sent[Connection.Value];
        for (; _read < sent.Count; _read++)
        {
            switch (sent[_read])
            {
                case AnswerConnect { Session: var session, TimeoutMs: > 0 } e:
                    (Session, Password, IsOpen) = (session, e.Password, true);
                    break;
                case AnswerConnect:
                    (Session, Password, IsOpen, LastZxid) = (SessionId.None, Blob.None, false, 0);
                    break;
                case Reply e:
                    Replies.Add(e);
                    LastZxid = Math.Max(LastZxid, e.Zxid);
                    break;
                case Notify e: Events.Add(e); break;
                case Close: IsOpen = false; break;
            }
        }
        return this;
    }
}
