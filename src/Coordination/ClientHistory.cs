namespace Reference.Coordination;

/// <summary>A client's request that has no response yet.</summary>
/// <param name="Session">The session that sent the request.</param>
/// <param name="Request">The content of the request.</param>
/// <param name="Floor">The greatest zxid that any client had seen in a response when this request was sent.</param>
public sealed partial record OpenRequest(SessionId Session, Request Request, long Floor) : IFingerprinted;

/// <summary>Describes when a server last received a request from a client's session.</summary>
/// <param name="Server">The server that received the request.</param>
/// <param name="LastMs">When the server received the request, in milliseconds on its own clock.</param>
/// <param name="UnreportedMs">When the server received the first request that it hasn't reported to the leader yet, or
/// −1 if it has reported all.</param>
public readonly partial record struct SessionActivity(ServerId Server, long LastMs, long UnreportedMs) : IFingerprinted;

/// <summary>Stores the requests of all clients and the responses of the servers. Tests compare each response with the
/// class <see cref="Specification"/>, a simple model of the service.</summary>
/// <remarks>
/// <para>Every write and every <c>sync</c> has a place in the log. So the checker needn't search for an order of the
/// requests, as the method of Wing and Gong does. It only checks two things. Each request takes effect between its
/// request and its response, and the response is the one that the model gives at that place.</para>
/// <para>This check is stricter than linearizability, because another order may also explain the responses. But the
/// service promises the order of the log.</para>
/// </remarks>
public sealed partial record ClientHistory : IFingerprinted
{
    /// <summary>Creates a history in which no client has sent a request yet. All servers start in the state given by
    /// <c>service</c>.</summary>
    public static ClientHistory Of(ServiceState service) => new()
    {
        ModelByZxid = ImmutableSortedDictionary<long, Specification>.Empty
            .Add(service.LastZxid, Specification.Of(service)),
    };

    /// <summary>The state that the service should have after each transaction. The key is the transaction's
    /// zxid.</summary>
    public required ImmutableSortedDictionary<long, Specification> ModelByZxid { get; init; }

    /// <summary>Maps each client connection to its session id, once the server has confirmed the session.</summary>
    public ImmutableSortedDictionary<ConnectionId, SessionId> Connections { get; init; } =
        ImmutableSortedDictionary<ConnectionId, SessionId>.Empty;

    /// <summary>The requests that clients have sent, but that haven't taken effect yet. A write takes effect when a
    /// server first applies its transaction. A read takes effect when the server responds.</summary>
    public ImmutableSortedDictionary<(ConnectionId Connection, int Xid), OpenRequest> Open { get; init; } =
        ImmutableSortedDictionary<(ConnectionId, int), OpenRequest>.Empty;

    /// <summary>The write requests that have taken effect, but haven't been answered yet. Each entry contains the
    /// response that the client should get.</summary>
    public ImmutableSortedDictionary<(ConnectionId Connection, int Xid), (long Floor, long Place, Outcome Outcome)> Done
    { get; init; } = ImmutableSortedDictionary<(ConnectionId, int), (long, long, Outcome)>.Empty;

    /// <summary>The greatest zxid that any client has seen in a response.</summary>
    public long MaxSeenZxid { get; init; }

    /// <summary>For each znode that a client watches, the zxid of the last change that the client has seen. The zxid is
    /// 0 if the znode didn't exist.</summary>
    public ImmutableSortedDictionary<(SessionId Session, string Path), long> Watched { get; init; } =
        ImmutableSortedDictionary<(SessionId, string), long>.Empty.WithComparers(BySessionAndPath);

    /// <summary>For each client session, the time of its latest request. An invariant uses these times to check that no
    /// session expires before its timeout. A request counts only if it reached a server that serves clients in the
    /// current leader's epoch. If a request arrives after a whole session timeout of silence, the session's entry is
    /// removed.</summary>
    public ImmutableSortedDictionary<SessionId, SessionActivity> LastHeard { get; init; } =
        ImmutableSortedDictionary<SessionId, SessionActivity>.Empty;

    /// <summary>The epoch of the leader that most recently began to serve clients.</summary>
    public int Epoch { get; init; }

    /// <summary>For each broken invariant, a description of the first violation. The key is the number of the
    /// invariant.</summary>
    [NotInFingerprint("a text for readers, and the key already names the invariant", Part = "Value")]
    public ImmutableSortedDictionary<string, string> Violations { get; init; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    private static IComparer<(SessionId Session, string Path)> BySessionAndPath { get; } =
        Comparer<(SessionId Session, string Path)>.Create((a, b) =>
            a.Session != b.Session ? a.Session.CompareTo(b.Session) : string.CompareOrdinal(a.Path, b.Path));

    /// <summary>Adds one step of a server to this history, and returns the new history.</summary>
    public ClientHistory After(ServerId server, ServerState before, Input input, Step step)
    {
        var next = TrackActivity(server, before, input, step);
        if (step.Ignored is null)
        {
            next = input switch
            {
                ConnectRequested { Session.Value: 0 } i
                    when step.State.Connections.TryGetValue(i.Connection, out var c) =>
                    next.AfterRequest(i.Connection, 0, c.Session, new OpenSessionRequest(i.TimeoutMs, i.Password)),
                ConnectRequested { Session.Value: not 0 } i =>
                    next with { Newest = Newest.SetItem(i.Session, i.Connection) },
                Requested { Xid: > 0 } i =>
                    next.AfterRequest(i.Connection, i.Xid, before.Connections[i.Connection].Session, i.Request),
                Delivered i => next.CheckTransaction(i, step.State),
                ConnectionClosed i => next.WithoutConnection(i.Connection),
                _ => next,
            };
        }
        foreach (var effect in step.Effects)
        {
            next = effect switch
            {
                AnswerConnect e when e.Session != SessionId.None =>
                    next with { Connections = next.Connections.SetItem(e.Connection, e.Session) },
                Notify e => next.AfterWatchEvent(e),
                Reply e when before.IsInEpoch && before.Epoch == Epoch => next.OrderReply(e).CheckReply(server, e),
                Reply e => next.CheckReply(server, e),
                Close e => next.WithoutConnection(e.Connection),
                _ => next,
            };
        }
        return next;
    }

    private ClientHistory AfterRequest(ConnectionId connection, int xid, SessionId session, Request request) =>
        this with { Open = Open.SetItem((connection, xid), new(session, request, MaxSeenZxid)) };

    /// <summary>Checks a transaction the first time that any server applies it. The check runs the client's request on
    /// a simple model of ZooKeeper. The server and the model must get the same result.</summary>
    private ClientHistory CheckTransaction(Delivered d, ServerState after)
    {
        var (last, before) = (ModelByZxid.Keys.Last(), ModelByZxid.Values.Last());
        if (d.Zxid <= last) return this;

        var (header, operation) = (d.Transaction.Header, d.Transaction.Operation);
        var key = (header.Connection, header.Xid);
        Specification now;
        ClientHistory next;
        if (Open.TryGetValue(key, out var asked) && asked.Request is WriteRequest request)
        {
            (now, var outcome) = operation is Fail { Error: ErrorCode.SessionMoved }
                ? (before, new(ErrorCode.SessionMoved, ""))
                : before.Apply(header.Session, request, d.Zxid, header.WallMs);
            var isConnected = Connections.ContainsKey(header.Connection);
            next = this with
            {
                Open = Open.Remove(key),
                Done = isConnected ? Done.SetItem(key, (asked.Floor, d.Zxid, outcome)) : Done,
            };
            if (request is not MultiRequest && (operation is Fail f ? f.Error : ErrorCode.Ok) != outcome.Error)
                next = next.WithViolation("COORD-INV-17",
                    $"{request} ({header}) should give {outcome}, but became {operation}; "
                    + $"before it, there was {before}");
        }
        else
        {
            now = operation is CloseSession ? before.EndSession(header.Session, d.Zxid).After : before;
            next = this;
        }
        next = next.OrderWrite(d) with { ModelByZxid = next.ModelByZxid.Add(d.Zxid, now) };
        if (now.Matches(after.Committed)) return next;
        return next.WithViolation("COORD-INV-17",
            $"after {operation} ({header}), there should be {now}, but there is {Specification.Of(after.Committed)}; "
            + $"the request was {asked?.Request.ToString() ?? "none"}");
    }

    private ClientHistory CheckReply(ServerId server, Reply e)
    {
        if (!Connections.TryGetValue(e.Connection, out var session)) return this;
        var next = this;
        var outcome = Outcome.Of(e.Result);
        if (Done.TryGetValue((e.Connection, e.Xid), out var done))
        {
            next = next with { Done = Done.Remove((e.Connection, e.Xid)) };
            if (outcome != done.Outcome)
                next = next.WithViolation("COORD-INV-18",
                    $"request {e.Xid} on {e.Connection} should give {done.Outcome} at 0x{done.Place:x}, "
                    + $"but the response was {outcome}");
            if (e.Zxid != done.Place || done.Place <= done.Floor)
                next = next.WithViolation("COORD-INV-18",
                    $"request {e.Xid} on {e.Connection} took effect at 0x{done.Place:x}, but its response names "
                    + $"0x{e.Zxid:x}, and a client had seen 0x{done.Floor:x} before the request");
        }
        else if (Open.TryGetValue((e.Connection, e.Xid), out var asked))
        {
            next = next with { Open = Open.Remove((e.Connection, e.Xid)) };
            next = asked.Request switch
            {
                SyncRequest when e.Zxid < asked.Floor =>
                    next.WithViolation("COORD-INV-18",
                        $"server {server} responded to a sync on {e.Connection} at 0x{e.Zxid:x}, but a client had "
                        + $"seen 0x{asked.Floor:x} before the sync"),
                SyncRequest => next,
                WriteRequest w when outcome.Error == ErrorCode.Ok =>
                    next.WithViolation("COORD-INV-18",
                        $"{w} on {e.Connection} got the response {outcome}, but has no transaction"),
                WriteRequest => next,
                var read => next.CheckRead(session, read, outcome, e.Zxid),
            };
        }
        foreach (var ((_, path), place) in next.Watched.Where(w => w.Key.Session == session))
            if (ModelByZxid.TryGetValue(e.Zxid, out var now) && now.ChangedAt(path) != place)
                next = next.WithViolation("COORD-INV-20",
                    $"session {session} watches {path} since 0x{place:x} and got a response at 0x{e.Zxid:x}, "
                    + $"but no event for the change at 0x{now.ChangedAt(path):x}");
        return next with { MaxSeenZxid = Math.Max(next.MaxSeenZxid, e.Zxid) };
    }

    private ClientHistory CheckRead(SessionId session, Request read, Outcome outcome, long zxid)
    {
        if (!ModelByZxid.TryGetValue(zxid, out var model))
            return WithViolation("COORD-INV-19",
                $"{read} of session {session} got a response at 0x{zxid:x}, but no transaction has this zxid");
        var expected = model.Read(read);
        var next = expected == outcome ? this
            : WithViolation("COORD-INV-19",
                $"{read} of session {session} should give {expected} at 0x{zxid:x}, but the response was {outcome}");
        var path = read switch
        {
            GetDataRequest { Watch: true } r when outcome.Error == ErrorCode.Ok => r.Path,
            ExistsRequest { Watch: true } r => r.Path,
            _ => null,
        };
        return path is null || next.Watched.ContainsKey((session, path)) ? next
            : next with { Watched = next.Watched.Add((session, path), model.ChangedAt(path)) };
    }

    private ClientHistory AfterWatchEvent(Notify e) =>
        Connections.TryGetValue(e.Connection, out var session) && e.Type != WatchEventType.ChildrenChanged
            ? this with { Watched = Watched.Remove((session, e.Path)) }
            : this;

    /// <summary>Called when a client's connection closes. The test stops expecting responses on that
    /// connection.</summary>
    public ClientHistory WithoutConnection(ConnectionId connection) => this with
    {
        Connections = Connections.Remove(connection),
        Open = Open.RemoveRange(
            Open.Where(o => o.Key.Connection == connection && o.Value.Request is not WriteRequest).Select(o => o.Key)),
        Done = Done.RemoveRange(Done.Keys.Where(k => k.Connection == connection)),
    };

    private ClientHistory WithViolation(string rule, string description) =>
        Violations.ContainsKey(rule) ? this : this with { Violations = Violations.Add(rule, description) };
}
