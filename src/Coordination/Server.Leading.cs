namespace Reference.Coordination;

public partial class Server
{
    /// <summary>Creates the initial state of a new leader, and restarts the timeout of every client session.</summary>
    private Leadership NewLeadership(ServiceState committed, Moment at)
    {
        var due = committed.Sessions.ToImmutableSortedDictionary(s => s.Key, s => DeadlineOnActivation(s.Value, at));
        return new(committed, Sequence<Proposal>.Empty, due, [.. due.Select(d => (d.Value, d.Key))],
            ImmutableSortedDictionary<SessionId, ServerId>.Empty);
    }

    /// <summary>Returns a session's expiry time after a change of leader. The session's timeout begins again, because
    /// the new leader doesn't know when the client last sent a request.</summary>
    [Rule("COORD-SESSION-3")]
    protected virtual long DeadlineOnActivation(Session session, Moment at) => Deadline(session.TimeoutMs, at);

    /// <summary>The leader checks a client's write, and turns it into a transaction. A refused write also becomes a
    /// transaction, so that its error response can't overtake the responses to the client's earlier writes.</summary>
    [Rule("COORD-PREP-1")]
    protected virtual Step OnForward(ServerState s, ServerId from, Forward m, Moment at)
    {
        if (s.Leadership is not { } l) return new(s, [], "this server doesn't lead");

        var header = new Header(m.Session, from, m.Connection, m.Xid, at.WallMs);
        var error = m.Request is OpenSessionRequest ? ErrorCode.Ok : CheckSession(l, from, m);
        var prepared = error == ErrorCode.Ok
            ? PrepareWrite(s, l, header, m.Identities, m.Request)
            : new(new Fail(error, -1), l.Proposed);
        if (IsTooLarge(header, prepared.Operation)) prepared = new(Refused(ErrorCode.BadArguments), l.Proposed);
        return Propose(s, l, prepared, header, at);
    }

    /// <summary>A transaction can be several times as large as its request: <c>auth</c> expands, and each byte of a
    /// text that isn't UTF-8 becomes three. A reconfig logs only a limited number of short lines.</summary>
    [Rule("COORD-PREP-10")]
    private bool IsTooLarge(Header header, Operation operation) => operation is not Reconfigure
        && settings.EncodedSize?.Invoke(new(header, operation)) > settings.MaxTransactionBytes;

    /// <summary>Returns an error if the session has expired or has moved. A request to close the session is accepted
    /// from any connection, because no write can follow it, so it can't break the order of writes.</summary>
    private ErrorCode CheckSession(Leadership l, ServerId from, Forward m)
    {
        if (!IsOpen(l.Proposed, m.Session)) return ErrorCode.SessionExpired;
        if (m.Request is CloseSessionRequest) return ErrorCode.Ok;
        return HasSessionMoved(l, from, m.Session) || IsSuperseded(l, m) ? ErrorCode.SessionMoved : ErrorCode.Ok;
    }

    /// <summary>Returns whether a session is still open. The leader treats a session as closed as soon as it has
    /// proposed the transaction that ends the session.</summary>
    [Rule("COORD-SESSION-2")]
    protected virtual bool IsOpen(ServiceState proposed, SessionId session) => proposed.Sessions.ContainsKey(session);

    /// <summary>Returns whether a write was forwarded by a server that no longer owns the client's session. The leader
    /// refuses such a write.</summary>
    [Rule("COORD-MOVE-3")]
    protected virtual bool HasSessionMoved(Leadership l, ServerId from, SessionId session) =>
        l.Owners.TryGetValue(session, out var owner) && owner != from;

    /// <summary>Returns whether a write comes from an old connection of a client that has since reconnected. A follower
    /// still forwards such writes until the leader has confirmed the new connection.</summary>
    [Rule("COORD-MOVE-3")]
    private static bool IsSuperseded(Leadership l, Forward m) =>
        l.ResumedOn.TryGetValue(m.Session, out var newest) && newest != m.Connection;

    /// <summary>Proposes a transaction. The leader checks later writes as if this transaction were already
    /// committed.</summary>
    private Step Propose(ServerState s, Leadership l, PreparedWrite prepared, Header header, Moment at)
    {
        var transaction = new Transaction(header, prepared.Operation);
        var applied = Apply(prepared.BaseState, NextZxid(s, l.Proposed), transaction);
        l = prepared.Operation switch
        {
            CreateSession o => Register(l, header, o.TimeoutMs, at),
            CloseSession => l with
            {
                Deadlines = l.Deadlines.Remove(header.Session),
                Owners = l.Owners.Remove(header.Session),
                ResumedOn = l.ResumedOn.Remove(header.Session),
            },
            _ => l,
        };
        l = l with { Proposed = applied.State, Outstanding = l.Outstanding.Add(new(transaction, applied)) };
        return new(s with { Leadership = l }, [new Propose(transaction)]);
    }

    /// <summary>Predicts the zxid that ZAB will give to the leader's next transaction.</summary>
    private static long NextZxid(ServerState s, ServiceState proposed) =>
        Math.Max(proposed.LastZxid, (long)s.Epoch << 32) + 1;

    /// <summary>On each heartbeat, a server reports its recently active clients to the leader. If the server is itself
    /// the leader, it also ends the sessions that have timed out.</summary>
    [Rule("COORD-SESSION-6")]
    protected virtual Step OnHeartbeat(ServerState s, Moment at)
    {
        if (!s.IsInEpoch) return new(s, [], "this server belongs to no epoch");

        var again = new SetAlarm(Alarm.Heartbeat, settings.HeartbeatMs);
        if (s.TouchedSessions.IsEmpty && s.Leadership is null) return new(s, [again]);
        var reported = Send(s with { TouchedSessions = [] }, s.Leader, new Touched([.. s.TouchedSessions]), at);
        return reported.Then(after => ExpireDue(after, at)).Then(again);
    }

    /// <summary>A server has reported its active clients. The leader restarts the timeouts of their sessions.</summary>
    [Rule("COORD-SESSION-6")]
    protected virtual Step OnTouched(ServerState s, Touched m, Moment at) =>
        s.Leadership is { } l
            ? new(s with { Leadership = m.Sessions.Aggregate(l, (l, session) => Touch(l, session, at)) }, [])
            : new(s, [], "this server doesn't lead");

    /// <summary>Ends each session whose client has been silent for too long.</summary>
    private Step ExpireDue(ServerState s, Moment at)
    {
        // A check can come before the deadline, because client activity extends the deadline but not the check.
        var effects = ImmutableArray.CreateBuilder<Effect>(0);
        while (s.Leadership is { ExpiryChecks.IsEmpty: false } l
            && l.ExpiryChecks.Min is var check && check.AtMs <= at.NowMs)
        {
            var checks = l.ExpiryChecks.Remove(check);
            var isOpen = l.Deadlines.TryGetValue(check.Session, out var due);
            var isSilent = isOpen && due <= at.NowMs;
            if (isOpen && !isSilent) checks = checks.Add((due, check.Session));
            s = s with { Leadership = l with { ExpiryChecks = checks } };
            if (!isSilent) continue;
            (s, var more, _) = Expire(s, check.Session, at);
            effects.AddRange(more);
        }
        return new(s, effects.DrainToImmutable());
    }

    /// <summary>The leader proposes a transaction that ends a session whose client has been silent for too long. All
    /// servers then end this session at the same point in the order of transactions.</summary>
    [Rule("COORD-SESSION-5")]
    protected virtual Step Expire(ServerState s, SessionId session, Moment at)
    {
        var l = s.Leadership!;
        var header = new Header(session, Me, ConnectionId.None, 0, at.WallMs);
        return Propose(s, l, new(new CloseSession(), l.Proposed), header, at);
    }

    /// <summary>The leader deletes containers whose last child is gone, and expired TTL znodes. It looks at the state
    /// that includes uncommitted proposals, so it never deletes a znode that a client has just written.</summary>
    [Rule("COORD-PREP-8"), Rule("COORD-TTL-2")]
    protected virtual Step OnContainers(ServerState s, Moment at)
    {
        if (s.Leadership is null) return new(s, [], "this server doesn't lead");

        var header = new Header(SessionId.None, Me, ConnectionId.None, 0, at.WallMs);
        var effects = ImmutableArray.CreateBuilder<Effect>();
        foreach (var path in s.Committed.Tree.Containers.Concat(s.Committed.Tree.WithTtl))
        {
            if (effects.Count >= settings.MaxDeletionsPerCheck) break;
            var l = s.Leadership!;
            if (l.Proposed.Tree.Find(path) is not { } node || !(IsEmptied(node, at) || HasExpired(node, at))) continue;
            var step = Propose(s, l, new(new DeleteContainer(path), l.Proposed), header, at);
            s = step.State;
            effects.AddRange(step.Effects);
        }
        return new Step(s, effects.DrainToImmutable()).Then(new SetAlarm(Alarm.Containers, settings.ContainerCheckMs));
    }

    [Rule("COORD-PREP-8")]
    private bool IsEmptied(Node node, Moment at) => node is { IsContainer: true, HasChildren: false }
        && (node.Creations > 0
            || (settings.UnusedContainerMs > 0 && at.WallMs - node.MtimeMs > settings.UnusedContainerMs));

    /// <summary>Returns whether a TTL znode has expired: it has no children, and its data is older than its
    /// TTL.</summary>
    [Rule("COORD-TTL-2")]
    protected virtual bool HasExpired(Node node, Moment at) =>
        node is { TtlMs: > 0, HasChildren: false } && at.WallMs - node.MtimeMs > node.TtlMs;

    private Leadership Register(Leadership l, Header header, int timeoutMs, Moment at)
    {
        var due = Deadline(timeoutMs, at);
        return l with
        {
            Deadlines = l.Deadlines.SetItem(header.Session, due),
            ExpiryChecks = l.ExpiryChecks.Add((due, header.Session)),
            Owners = l.Owners.SetItem(header.Session, header.Origin),
        };
    }

    private Leadership Touch(Leadership l, SessionId session, Moment at) =>
        l.Deadlines.ContainsKey(session)
            ? l with { Deadlines = l.Deadlines.SetItem(session, Deadline(l.Proposed.Sessions[session].TimeoutMs, at)) }
            : l;

    /// <summary>Returns the time at which a session expires if its client stays silent. This time includes one extra
    /// heartbeat interval, because followers report client activity to the leader with a delay.</summary>
    private long Deadline(int timeoutMs, Moment at) => at.NowMs + timeoutMs + settings.HeartbeatMs;
}
