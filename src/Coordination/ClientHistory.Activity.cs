namespace Reference.Coordination;

public sealed partial record ClientHistory
{
    /// <summary>Returns whether every server reports its active sessions to the leader in time. If a report is late,
    /// the leader could expire the session of an active client.</summary>
    public bool IsTimely(long nowMs, int heartbeatMs) =>
        LastHeard.Values.All(h => h.UnreportedMs < 0 || nowMs - h.UnreportedMs <= heartbeatMs);

    /// <summary>Tracks when each client was last active, and whether the client's server has reported that activity to
    /// the leader.</summary>
    private ClientHistory TrackActivity(ServerId server, ServerState before, Input input, Step step)
    {
        var after = step.State;
        switch (input)
        {
            case Activated i when i.Leader == server:
                return this with
                {
                    Epoch = i.Epoch,
                    LastHeard = ImmutableSortedDictionary<SessionId, SessionActivity>.Empty,
                };
            case Deposed:
                if (!LastHeard.Values.Any(h => h.Server == server)) return this;
                var sessions = LastHeard.Where(h => h.Value.Server == server).Select(h => h.Key);
                return this with { LastHeard = LastHeard.RemoveRange(sessions) };
        }
        if (after.Role == Role.Inactive || after.Epoch != Epoch) return this;
        return input switch
        {
            Requested i when step.Ignored is null =>
                AfterActivity(server, before.Connections[i.Connection].Session, before, i.At.NowMs),
            Received { Message: Touched m } when after.Leadership is not null => AfterReport(m.Sessions),
            Received { Message: Revalidate m } i when after.Leadership is not null
                && step.Effects.Any(e => e is SendServer { Message: Revalidated { TimeoutMs: > 0 } }) =>
                AfterRenewal(m.Session, i.From, i.At.NowMs),
            ConnectRequested i when after.Leadership is not null && i.Session != SessionId.None
                && step.Effects.Any(e => e is AnswerConnect { TimeoutMs: > 0 }) =>
                AfterRenewal(i.Session, server, i.At.NowMs),
            Received { Message: Forward { Request: OpenSessionRequest } m } i when after.Leadership is not null =>
                AfterRenewal(m.Session, i.From, i.At.NowMs),
            AlarmFired { Alarm: Alarm.Heartbeat } i when after.Leadership is not null =>
                AfterReport(before.TouchedSessions).CheckExpiries(before, step, i.At.NowMs),
            _ => this,
        };
    }

    private ClientHistory AfterActivity(ServerId server, SessionId session, ServerState state, long nowMs)
    {
        if (!state.Committed.Sessions.TryGetValue(session, out var open)) return this;
        if (!LastHeard.TryGetValue(session, out var last)) return this;
        if (nowMs - last.LastMs >= open.TimeoutMs) return this with { LastHeard = LastHeard.Remove(session) };
        var unreportedMs = last.UnreportedMs >= 0 ? last.UnreportedMs : nowMs;
        return this with { LastHeard = LastHeard.SetItem(session, new(server, nowMs, unreportedMs)) };
    }

    private ClientHistory AfterRenewal(SessionId session, ServerId server, long nowMs) =>
        this with { LastHeard = LastHeard.SetItem(session, new(server, nowMs, -1)) };

    private ClientHistory AfterReport(IEnumerable<SessionId> sessions) => this with
    {
        LastHeard = sessions.Aggregate(LastHeard, (heard, session) =>
            heard.TryGetValue(session, out var h) ? heard.SetItem(session, h with { UnreportedMs = -1 }) : heard),
    };

    private ClientHistory CheckExpiries(ServerState before, Step step, long nowMs)
    {
        var next = this;
        foreach (var effect in step.Effects)
        {
            if (effect is not Propose { Transaction: { Operation: CloseSession, Header.Session: var session } })
                continue;
            if (!LastHeard.TryGetValue(session, out var last)) continue;
            next = next with { LastHeard = next.LastHeard.Remove(session) };
            var timeoutMs = before.Leadership!.Proposed.Sessions[session].TimeoutMs;
            if (nowMs - last.LastMs < timeoutMs)
                next = next.WithViolation("COORD-INV-22",
                    $"session {session} expired at {nowMs} ms, but server {last.Server} had heard from it at "
                    + $"{last.LastMs} ms, and its timeout is {timeoutMs} ms");
        }
        return next;
    }
}
