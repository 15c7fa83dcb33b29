namespace Reference.Coordination;

/// <summary>One step of a server, together with the server's state before the step.</summary>
public sealed record Seen(ServerId Server, ServerState Before, Input Input, Step Step);

/// <summary>The requests that a client has sent on one connection, and whether the responses came in order.</summary>
/// <param name="Session">The client's session, or none before the session is confirmed.</param>
/// <param name="Asked">The numbers of the requests without a response, in the order in which the client sent
/// them.</param>
/// <param name="InOrder">Whether each response so far belonged to the client's oldest waiting request.</param>
public sealed partial record Conversation(SessionId Session, Sequence<int> Asked, bool InOrder) : IFingerprinted;

/// <summary>Remembers what has happened on all servers and connections. Some invariants need past events that the
/// servers themselves forget.</summary>
public sealed partial record ServiceHistory : IFingerprinted
{
    /// <summary>The empty history, before any server has taken a step.</summary>
    public static readonly ServiceHistory New = new();

    /// <summary>For each transaction's zxid, a hash of all znodes and sessions after that transaction. The hash comes
    /// from the server that applied the transaction first.</summary>
    public ImmutableSortedDictionary<long, ulong> States { get; init; } = ImmutableSortedDictionary<long, ulong>.Empty;

    /// <summary>The zxid of the first transaction after which two servers had different states. The value is 0 if there
    /// is no such transaction.</summary>
    public long Parted { get; init; }

    /// <summary>For each sequential znode, the zxid of the transaction that created it.</summary>
    /// <remarks>The key includes the czxid of the parent, because a client may delete and recreate the
    /// parent.</remarks>
    public ImmutableSortedDictionary<(long Parent, string Path), long> CreatedAt { get; init; } =
        ImmutableSortedDictionary<(long, string), long>.Empty.WithComparers(ByParentAndPath);

    /// <summary>The path of a sequential znode that was created twice, or null if that never happened.</summary>
    public string? Repeated { get; init; }

    public ImmutableSortedDictionary<ConnectionId, Conversation> Conversations { get; init; } =
        ImmutableSortedDictionary<ConnectionId, Conversation>.Empty;

    /// <summary>For each session, the client's most recently accepted connection, and the greatest zxid that the client
    /// has seen.</summary>
    public ImmutableSortedDictionary<SessionId, (ConnectionId Connection, long Zxid)> Sight { get; init; } =
        ImmutableSortedDictionary<SessionId, (ConnectionId, long)>.Empty;

    /// <summary>The id of a session in which a read returned older data than the client had already seen. The value is
    /// 0 if there is no such session.</summary>
    public SessionId WentBack { get; init; }

    /// <summary>The time when each leader last heard from each client session, measured on that leader's
    /// clock.</summary>
    /// <remarks>Two servers may believe at the same time that they lead.</remarks>
    public ImmutableSortedDictionary<(ServerId Leader, SessionId Session), long> HeardMs { get; init; } =
        ImmutableSortedDictionary<(ServerId, SessionId), long>.Empty;

    /// <summary>The last step that any server has taken.</summary>
    [NotInFingerprint("invariants look at it when the step is taken, and never later")]
    public Seen? Latest { get; init; }

    private static IComparer<(long Parent, string Path)> ByParentAndPath { get; } =
        Comparer<(long Parent, string Path)>.Create((a, b) => a.Parent != b.Parent ? a.Parent.CompareTo(b.Parent)
            : string.CompareOrdinal(a.Path, b.Path));

    /// <summary>Adds one step of a server to this history, and returns the new history.</summary>
    public ServiceHistory After(ServerId server, ServerState before, Input input, Step step)
    {
        var next = this with { Latest = new(server, before, input, step) };
        if (step.Ignored is null && input is Delivered d) next = next.SawDelivery(d, step.State);
        if (step.Ignored is null && input is Requested { Request: not AuthRequest } r) next = next.SawRequest(r);
        if (input is ConnectionClosed c) next = next with { Conversations = next.Conversations.Remove(c.Connection) };
        foreach (var effect in step.Effects) next = next.SawEffect(effect);
        return next.Heard(server, before, input, step);
    }

    /// <summary>Removes a connection that the client has closed. From now on, responses on this connection don't reach
    /// the client.</summary>
    public ServiceHistory Parts(ConnectionId connection) =>
        this with { Conversations = Conversations.Remove(connection) };

    private ServiceHistory SawDelivery(Delivered d, ServerState after)
    {
        var hash = after.Committed.Hash;
        var next = States.TryGetValue(d.Zxid, out var first)
            ? first == hash || Parted != 0 ? this : this with { Parted = d.Zxid }
            : this with { States = States.Add(d.Zxid, hash) };
        foreach (var change in after.LastApplied!.Changes)
        {
            if (!change.Sequential || after.Committed.Tree.Find(Paths.Parent(change.Path)) is not { } parent) continue;
            var key = (parent.Czxid, change.Path);
            if (!next.CreatedAt.TryGetValue(key, out var zxid))
                next = next with { CreatedAt = next.CreatedAt.Add(key, d.Zxid) };
            else if (zxid != d.Zxid) next = next with { Repeated = change.Path };
        }
        return next;
    }

    private ServiceHistory SawRequest(Requested r)
    {
        var conversation = Conversations.GetValueOrDefault(r.Connection)
            ?? new(SessionId.None, Sequence<int>.Empty, true);
        return this
            with { Conversations = Conversations.SetItem(r.Connection, conversation
                with { Asked = conversation.Asked.Add(r.Xid) }) };
    }

    private ServiceHistory SawEffect(Effect effect) => effect switch
    {
        AnswerConnect e when e.Session != SessionId.None => this with
        {
            Conversations = Conversations.SetItem(e.Connection, new(e.Session, Sequence<int>.Empty, true)),
            Sight = Sight.SetItem(e.Session, (e.Connection, Sight.GetValueOrDefault(e.Session).Zxid)),
        },
        Reply e => Answered(e),
        Close e => this with { Conversations = Conversations.Remove(e.Connection) },
        _ => this,
    };

    private ServiceHistory Answered(Reply e)
    {
        if (!Conversations.TryGetValue(e.Connection, out var conversation)) return this;
        var next = this;
        if (e.Xid != AuthXid)
        {
            var isFirst = !conversation.Asked.IsEmpty && conversation.Asked[0] == e.Xid;
            next = next
                with { Conversations = Conversations.SetItem(e.Connection, conversation
                    with { Asked = isFirst ? conversation.Asked.RemoveFirst(1)
                        : conversation.Asked, InOrder = conversation.InOrder && isFirst }) };
        }
        if (!Sight.TryGetValue(conversation.Session, out var sight) || sight.Connection != e.Connection) return next;
        return e.Zxid < sight.Zxid ? next with { WentBack = conversation.Session }
            : next with { Sight = Sight.SetItem(conversation.Session, (e.Connection, e.Zxid)) };
    }

    /// <summary>Records when the leader last heard from each client session. When a server becomes the leader, records
    /// the current time for all sessions.</summary>
    private ServiceHistory Heard(ServerId server, ServerState before, Input input, Step step)
    {
        var after = step.State;
        if (after.Leadership is null) return this;
        return input switch
        {
            Activated i => (this with { HeardMs = HeardMs.RemoveRange(HeardMs.Keys.Where(k => k.Leader == server)) })
                .Heard(server, after.Committed.Sessions.Keys, i.At),
            Received { Message: Touched m } i => Heard(server, m.Sessions, i.At),
            Received { Message: Revalidate m } i when step.Effects.Any(e =>
                e is SendServer { Message: Revalidated { TimeoutMs: > 0 } }) => Heard(server, [m.Session], i.At),
            Received { Message: Forward { Request: OpenSessionRequest } m } i => Heard(server, [m.Session], i.At),
            AlarmRang { Alarm: Alarm.Heartbeat } i => Heard(server, before.Heard, i.At),
            ConnectRequested i =>
                Heard(server, after.Leadership.Owners.Keys.Where(s => s == i.Session
                    && after.Attached.GetValueOrDefault(s) == i.Connection || !HeardMs.ContainsKey((server, s))), i.At),
            _ => this,
        };
    }

    private ServiceHistory Heard(ServerId leader, IEnumerable<SessionId> sessions, Moment at) =>
        this
            with { HeardMs = sessions.Aggregate(HeardMs,
                (heard, session) => heard.SetItem((leader, session), at.NowMs)) };

    private const int AuthXid = -4;
}
