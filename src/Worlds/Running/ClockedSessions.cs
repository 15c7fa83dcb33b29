using Reference.Checking;
using Reference.Coordination;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Running;

/// <summary>Two clients of an ensemble: the worker creates an ephemeral znode, and the watcher watches it.</summary>
/// <remarks>The ensemble is one server of the coordination service, whose proposals are always committed.</remarks>
internal sealed class ClockedSessions : ClockedCluster
{
    private const string Path = "/alive";
    private const int Worker = 1, Ensemble = 2, Watcher = 3, PingMs = 1200, SessionMs = 3000, CheckMs = 200;
    private const int PingXid = -2;

    private static readonly Server Core = new(new(new(1)) { MinSessionTimeoutMs = SessionMs, HeartbeatMs = CheckMs });

    private ServerNode _node = ServerNode.Start(Core);
    private ImmutableArray<Client> _clients = [new(), new()];
    private int _requests;

    public ClockedSessions() : base(firstWriteMs: 1500)
    {
        Take(new Activated(1, new(1), At));
        SetTimer(Worker, new PingRequest(), 0);
        SetTimer(Watcher, new PingRequest(), PingMs / 2);
    }

    public override int Nodes => Watcher;

    protected override string Caption => $"A session expires after {SessionMs / 1000} s of silence.";

    protected override string WriteText => $"The worker creates {Path}";

    protected override string ReadText => $"The watcher watches {Path}";

    private Moment At => new(Now, Now);

    private bool Exists => _node.State.Committed.Tree.Find(Path) is not null;

    private Client this[int node]
    {
        get => _clients[node / 2];
        set => _clients = _clients.SetItem(node / 2, value);
    }

    public override string NameOf(int node) =>
        node switch { Worker => "the worker", Watcher => "the watcher", _ => "the ensemble" };

    public override bool MayFail(int node) => node != Ensemble;

    protected override object StateOf(int node) => node == Ensemble ? _node.State : this[node];

    protected override void Write()
    {
        if (Exists) return;
        Ask(Worker, new CreateRequest(Path, Blob.None, AclList.Open, CreateMode.Ephemeral, false), "create");
    }

    protected override void Read() => Ask(Watcher, new ExistsRequest(Path, Watch: true), "watch");

    protected override void OnKilled(int node) { }

    protected override void OnRestarted(int node)
    {
        this[node] = new();
        SetTimer(node, new PingRequest(), 0);
    }

    protected override void Handle(int node, int from, object what)
    {
        switch (what)
        {
            case ConnectRequested connect: Take(connect with { At = At }); break;
            case Requested request when _node.State.Connections.ContainsKey(request.Connection):
                Take(request with { At = At });
                break;
            case Requested request: Tell(request.Connection, new Close(request.Connection, "it has ended")); break;
            case Alarm alarm: Take(new AlarmFired(alarm, At)); break;
            case Delivered delivered: Commit(delivered); break;
            case PingRequest: PingOrConnect(node); break;
            case AnswerConnect answer when answer.Connection == this[node].Connection:
                this[node] = this[node] with { Session = answer.Session };
                break;
            case Close close when close.Connection == this[node].Connection: this[node] = new(); break;
            case Reply { Result: StatResult }: this[node] = this[node] with { Sees = $"{Path} exists" }; break;
            case Notify change: this[node] = this[node] with { Sees = $"{Path} {Verb(change)}" }; break;
        }
    }

    protected override NodePicture DrawNode(int node, long atMs)
    {
        if (node == Ensemble)
            return new(NameOf(node), "E", NodeRole.Store,
                $"has {Words.Count(_node.State.Committed.Sessions.Count, "session")}")
            {
                Memory = _node.State.Watches.All.Any() ? [new(BlockKind.Other, "a watch")] : [],
                Disk = Exists ? [new(BlockKind.Entry, Path)] : [],
            };
        var client = this[node];
        var status = client.Session == SessionId.None ? "has no session" : "has a session";
        return new(NameOf(node), node == Worker ? "1" : "2", NodeRole.Client, status)
        {
            Memory = client.Sees is { } sees ? [new(BlockKind.Other, sees)] : [],
            SessionLeft = Left(_node.State.Leadership!.Deadlines.GetValueOrDefault(client.Session), atMs, SessionMs),
        };
    }

    private static string Verb(Notify change) => change.Type == WatchEventType.Deleted ? "is gone" : "exists";

    /// <summary>The last digit of a connection's id is its client's node.</summary>
    private static int NodeOf(ConnectionId connection) => (int)(connection.Value % 10);

    private void PingOrConnect(int node)
    {
        SetTimer(node, new PingRequest(), PingMs);
        if (this[node].Session != SessionId.None)
        {
            Ask(node, new PingRequest(), "heartbeat");
            return;
        }
        this[node] = new(new(10L * ++_requests + node));
        Send(node, Ensemble, new ConnectRequested(this[node].Connection, "127.0.0.1", 0, SessionMs, SessionId.None,
            Blob.None, (ulong)_requests, (ulong)_requests, At), "connect");
    }

    private void Ask(int node, Request request, string verb)
    {
        if (!IsUp(node) || this[node].Session == SessionId.None) return;
        var isPing = request is PingRequest;
        Send(node, Ensemble, new Requested(this[node].Connection, isPing ? PingXid : ++_requests, request, At),
            isPing ? verb : $"{verb} {Path}", isRoutine: isPing);
    }

    private void Commit(Delivered delivered)
    {
        var existed = Exists;
        if (delivered.Transaction.Operation is CreateSession) Note(Ensemble, "opens a session");
        if (delivered.Transaction.Operation is CloseSession)
            Note(Ensemble, "ends a session", MarkKind.Change, "A session expires, because its client was silent.");
        Take(delivered);
        if (existed == Exists) return;
        var verb = existed ? "deletes" : "creates";
        Note(Ensemble, $"{verb} {Path}", MarkKind.Commit, $"The ensemble {verb} the znode {Path}.");
    }

    private void Take(Input input)
    {
        var (next, _, toClients, _, proposals) = _node.Take(input);
        _node = next with { Alarms = [] };
        foreach (var (to, message) in toClients) Tell(to, message);
        foreach (var proposal in proposals) SetTimer(Ensemble, proposal, DiskMs);
        foreach (var (alarm, inMs) in next.Alarms) SetTimer(Ensemble, alarm, inMs);
    }

    private void Tell(ConnectionId to, Effect message) => Send(Ensemble, NodeOf(to), message, message switch
    {
        AnswerConnect => "connected",
        Notify change => $"“{Path} {Verb(change)}”",
        Close => "session expired",
        _ => message is Reply { Result: ErrorResult } ? "“no”" : "OK",
    }, isRoutine: message is Reply { Xid: PingXid });

    private sealed record Client(ConnectionId Connection = default, SessionId Session = default, string? Sees = null);
}
