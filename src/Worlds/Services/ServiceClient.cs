using Reference.Checking;
using Reference.Coordination;

namespace Reference.Worlds.Services;

/// <summary>The kinds of watch that a client can set. A client that moves to another server sets watches of the same
/// kinds there.</summary>
public enum WatchedAs
{
    /// <summary>The watch was set on a znode that existed.</summary>
    Data,
    /// <summary>The watch was set on a znode that didn't exist yet.</summary>
    Exist,
}

/// <summary>A simulated client of the coordination service, which behaves like ZooKeeper's client libraries.</summary>
/// <remarks>A client that reconnects sends its session, watches and last seen zxid to the new server.
/// Messages to a client arrive immediately. Lost messages need no simulation, because the client can disconnect
/// just before a message is sent.</remarks>
public sealed partial record ServiceClient : IFingerprinted
{
    /// <summary>The index of the server to which the client is connected, or was connected last.</summary>
    public int Server { get; init; }

    /// <summary>The client's connection, if it has one.</summary>
    public ConnectionId Connection { get; init; }

    /// <summary>Whether the server has confirmed the client's session.</summary>
    public bool IsOpen { get; init; }

    /// <summary>The client's session, if it has one.</summary>
    public SessionId Session { get; init; }

    /// <summary>The password of the session.</summary>
    public Blob Password { get; init; }

    /// <summary>The greatest transaction number (zxid) that the client has seen in a response.</summary>
    public long SeenZxid { get; init; }

    /// <summary>The number of times that the client has connected again since it got its first session.</summary>
    public int Reconnects { get; init; }

    /// <summary>The number of the client's last request.</summary>
    public int Xid { get; init; }

    /// <summary>Whether the client must set its watches again before it sends other requests.</summary>
    public bool MustSetWatches { get; init; }

    /// <summary>The client's requests that have no response yet.</summary>
    public Sequence<Pending> Waiting { get; init; } = [];

    /// <summary>The client's watches, by path.</summary>
    public ImmutableSortedDictionary<string, WatchedAs> Watches { get; init; } =
        ImmutableSortedDictionary.Create<string, WatchedAs>(StringComparer.Ordinal);

    /// <summary>The path of the last sequential znode that the client has created.</summary>
    public string? CreatedPath { get; init; }

    /// <summary>Returns the client's state after the loss of its connection. Its outstanding requests never get
    /// responses.</summary>
    public ServiceClient AfterDisconnect() =>
        this with { Connection = ConnectionId.None, IsOpen = false, MustSetWatches = false, Waiting = [] };

    /// <summary>Handles a message from the server, and returns the client's new state.</summary>
    public ServiceClient Receive(Effect effect) => effect switch
    {
        AnswerConnect { TimeoutMs: > 0 } e =>
            this with { Session = e.Session, Password = e.Password, IsOpen = true, MustSetWatches = !Watches.IsEmpty },
        AnswerConnect => WithoutSession(),
        Reply e => AfterReply(e),
        Notify { Type: not WatchEventType.ChildrenChanged } e => this with { Watches = Watches.Remove(e.Path) },
        Close => AfterDisconnect(),
        _ => this,
    };

    /// <summary>Returns the request with which the client sets all its watches again.</summary>
    public SetWatchesRequest RestoreWatches() => Requests.SetWatches(
        SeenZxid,
        [.. Watches.Where(w => w.Value == WatchedAs.Data).Select(w => w.Key)],
        [.. Watches.Where(w => w.Value == WatchedAs.Exist).Select(w => w.Key)]);

    private ServiceClient AfterReply(Reply e)
    {
        var next = this with { SeenZxid = Math.Max(SeenZxid, e.Zxid) };
        if (Waiting.IsEmpty || Waiting[0].Xid != e.Xid) return next;
        next = (Waiting[0].Request, e.Result) switch
        {
            (GetDataRequest { Watch: true } r, DataResult) =>
                next with { Watches = Watches.SetItem(r.Path, WatchedAs.Data) },
            (ExistsRequest { Watch: true } r, StatResult) =>
                next with { Watches = Watches.SetItem(r.Path, WatchedAs.Data) },
            (ExistsRequest { Watch: true } r, ErrorResult) =>
                next with { Watches = Watches.SetItem(r.Path, WatchedAs.Exist) },
            (CreateRequest { Mode: CreateMode.PersistentSequential or CreateMode.EphemeralSequential },
                CreatedResult r) => next with { CreatedPath = r.Path },
            (CloseSessionRequest, DoneResult) => next.WithoutSession(),
            _ => next,
        };
        return next with { Waiting = Waiting.RemoveFirst(1) };
    }

    private ServiceClient WithoutSession() =>
        this with { Session = SessionId.None, Password = Blob.None, SeenZxid = 0, Watches = Watches.Clear() };
}
