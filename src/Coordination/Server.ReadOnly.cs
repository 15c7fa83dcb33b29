namespace Reference.Coordination;

/// <summary>The rules of read-only mode, in which a server without a leader serves reads from the last committed state
/// that it knows.</summary>
public partial class Server
{
    private const int IdBits = 56;

    /// <summary>A server that has no leader waits before it becomes read-only, because most elections end
    /// sooner.</summary>
    [Rule("COORD-RO-1")]
    protected virtual Step AwaitLeader(ServerState s) =>
        new(s, settings.ReadOnlyAfterMs > 0 ? [new SetAlarm(Alarm.ReadOnly, settings.ReadOnlyAfterMs)] : []);

    /// <summary>A server that still has no leader becomes read-only. From then on, it closes the connections of clients
    /// that were silent since the last alarm, because no leader expires their sessions.</summary>
    [Rule("COORD-RO-1")]
    protected virtual Step OnStillAlone(ServerState s)
    {
        if (s.IsInEpoch || settings.ReadOnlyAfterMs == 0) return new(s, [], "this server isn't to be read-only");

        var effects = ImmutableArray.CreateBuilder<Effect>();
        foreach (var c in s.Connections.Values)
            if (!s.TouchedSessions.Contains(c.Session)) s = Close(s, c, "the client was silent for too long", effects);
        effects.Add(new SetAlarm(Alarm.ReadOnly, settings.MaxSessionTimeoutMs));
        var role = s.Role == Role.ReadOnly ? s.Role : Roles.After(s.Role, RoleTrigger.StayedAlone);
        return new(s with { Role = role, TouchedSessions = [] }, effects.DrainToImmutable());
    }

    /// <summary>A read-only server accepts a client without asking a leader. A new client gets a local session, which
    /// no server stores.</summary>
    [Rule("COORD-RO-2")]
    protected virtual Step ConnectReadOnly(ServerState s, Connection c, ConnectRequested i)
    {
        if (!i.AcceptsReadOnly) return new(s, [new Close(c.Id, "the client doesn't accept a read-only server")]);
        if (c.Session != SessionId.None && (HasSeenLostData(s, i.LastZxidSeen) || !MayContinueReadOnly(s, c)))
            return new(s, [new Close(c.Id, "only a leader can say whether the client's session is still open")]);

        if (c.Session == SessionId.None)
        {
            var password = PasswordOf(i.RandomA, i.RandomB);
            c = c with { Password = password, Session = new((long)Me.Value << IdBits | LocalIdOf(password)) };
        }
        var timeoutMs = Math.Clamp(i.TimeoutMs, settings.MinSessionTimeoutMs, settings.MaxSessionTimeoutMs);
        var effects = ImmutableArray.CreateBuilder<Effect>();
        s = Open(s, c with { TimeoutMs = timeoutMs }, effects);
        return new(s, [.. effects.Select(e => e is AnswerConnect answer ? answer with { IsReadOnly = true } : e)]);
    }

    /// <summary>Returns whether a client may resume its session on a read-only server. The rest of the ensemble may
    /// have expired the session. So a client that owns an ephemeral znode is refused, because it could wrongly believe
    /// that it still holds a lock.</summary>
    [Rule("COORD-RO-2")]
    protected virtual bool MayContinueReadOnly(ServerState s, Connection c) =>
        s.Committed.Sessions.TryGetValue(c.Session, out var session)
            ? session.Password.FixedTimeEquals(c.Password) && !s.Committed.Tree.Ephemerals.ContainsKey(c.Session)
            : IsLocal(c);

    /// <summary>A read-only server refuses every write and <c>sync</c>. A request to close the session succeeds only
    /// for a local session.</summary>
    [Rule("COORD-RO-3")]
    protected virtual Step RefuseWrite(ServerState s, Connection c, int xid, WriteRequest request)
    {
        var refusal = Reply(s, c, xid, new ErrorResult(ErrorCode.NotReadOnly));
        if (request is not CloseSessionRequest) return new(s, [refusal]);
        var reply = IsLocal(c) ? Reply(s, c, xid, DoneResult.Instance) : refusal;
        return new(Without(s, c), [reply, new Close(c.Id, "the client has given up its session")]);
    }

    /// <summary>A read-only server closes all client connections before it joins a quorum or loads a snapshot. No
    /// leader has confirmed these clients' sessions, and their watches would miss the snapshot's changes.</summary>
    [Rule("COORD-RO-4")]
    protected virtual Step EndReadOnly(ServerState s) => new(
        new() { Role = Roles.After(s.Role, RoleTrigger.CaughtUp), Committed = s.Committed, RestoreGap = s.RestoreGap },
        [.. s.Connections.Keys.Select(c => new Close(c, "this server is no longer read-only"))]);

    /// <summary>Returns whether a read-only server created the session. The id of such a local session is derived from
    /// its password, so every server can recognise it.</summary>
    private static bool IsLocal(Connection c) => (c.Session.Value & (1L << IdBits) - 1) == LocalIdOf(c.Password);

    /// <summary>Derives the id of a local session from its password. The id is even and never 0, while the ids of
    /// normal sessions are odd.</summary>
    private static long LocalIdOf(Blob password) => (long)(Fingerprint.Of(password) >> 64 - IdBits) & ~1L | 2;
}
