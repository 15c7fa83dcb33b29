using Reference.Coordination;

namespace Reference.Specifications.Services;

internal sealed partial class ServerModel
{
    /// <summary>Maps each session to the server that its client last connected to during the current epoch.</summary>
    private ImmutableDictionary<SessionId, ServerId> _serverOf = [];

    /// <summary>The time at which each open session expires if its client stays silent.</summary>
    public ImmutableDictionary<SessionId, long> Deadlines { get; private set; } = [];

    private LogEntry Proposed => Log[^1];

    private long NextZxid => Proposed.NextZxid(Activation!.Epoch);

    /// <summary>Validates a client's write, and proposes the resulting transaction. The validation takes the leader's
    /// uncommitted proposals into account. The write fails if the client's session has moved to another
    /// server.</summary>
    private void PrepareWrite(ServerId from, Forward m, Moment at)
    {
        var hasMoved = m.Request is not (OpenSessionRequest or CloseSessionRequest)
            && _serverOf.GetValueOrDefault(m.Session, from) != from;
        var written = hasMoved ? new(Proposed.Data, new ErrorResult(ErrorCode.SessionMoved))
            : Proposed.Data.Write(new KnownCaller(m.Session, m.Identities), m.Request, NextZxid, at.WallMs);
        var header = new Header(m.Session, from, m.Connection, m.Xid, at.WallMs);
        switch (m.Request, written.Result)
        {
            case (OpenSessionRequest r, DoneResult):
                Propose(header, written, Proposed.Sessions.Add(m.Session, new(r.TimeoutMs, r.Password)));
                Attach(m.Session, from, at);
                break;
            case (CloseSessionRequest, DoneResult): EndSession(header); break;
            default: Propose(header, written, Proposed.Sessions); break;
        }
    }

    private void MoveSession(ServerId to, Revalidate m, Moment at)
    {
        var timeoutMs = RefusedTimeoutMs;
        if (Proposed.Sessions.TryGetValue(m.Session, out var open) && open.Password.Span.SequenceEqual(m.Password.Span))
        {
            Attach(m.Session, to, at);
            timeoutMs = open.TimeoutMs;
        }
        Send(to, new Revalidated(m.Connection, m.Session, timeoutMs), at);
    }

    private void Attach(SessionId session, ServerId server, Moment at)
    {
        _serverOf = _serverOf.SetItem(session, server);
        RestartTimeouts([session], at);
    }

    private void RestartTimeouts(IEnumerable<SessionId> sessions, Moment at)
    {
        foreach (var id in sessions.Where(Proposed.Sessions.ContainsKey))
            Deadlines = Deadlines.SetItem(id, at.NowMs + Proposed.Sessions[id].TimeoutMs + timing.HeartbeatMs);
    }

    private void ExpireSilentSessions(Moment at, ImmutableArray<Effect> realEffects)
    {
        var order = realEffects.OfType<Propose>().Select(effect => effect.Transaction.Header.Session).ToList();
        var silent = Deadlines.Where(deadline => deadline.Value <= at.NowMs).Select(deadline => deadline.Key);
        foreach (var session in silent.OrderBy(order.IndexOf)) EndSession(OwnHeader(session, at));
    }

    private void EndSession(Header header)
    {
        Propose(header, Proposed.Data.EndSession(header.Session, NextZxid), Proposed.Sessions.Remove(header.Session));
        (Deadlines, _serverOf) = (Deadlines.Remove(header.Session), _serverOf.Remove(header.Session));
    }

    private void DeleteEmptiedContainers(Moment at)
    {
        foreach (var (path, _) in Applied.Data.Znodes.Where(znode => znode.Value.IsContainer))
        {
            if (Proposed.Data.Find(path) is { IsContainer: true, Stat: { NumChildren: 0, Cversion: > 0 } })
                Propose(OwnHeader(SessionId.None, at), Proposed.Data.Delete(path, NextZxid), Proposed.Sessions);
        }
        Expect(new SetAlarm(Alarm.Containers, timing.ContainerCheckMs));
    }

    /// <summary>Returns the header for a transaction that the leader starts on its own, for example to end an expired
    /// session.</summary>
    private Header OwnHeader(SessionId session, Moment at) => new(session, me, ConnectionId.None, Xid: 0, at.WallMs);

    private void Propose(Header header, Specification.Written written, ImmutableDictionary<SessionId, Session> sessions)
    {
        Log = Log.Add(new(NextZxid, header, written, sessions));
        Expect(EffectComparison.Proposal(header, Proposed.Refusal));
    }
}
