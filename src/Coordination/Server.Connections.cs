using System.Buffers.Binary;

namespace Reference.Coordination;

public partial class Server
{
    /// <summary>As in ZAB-VOTE-7.</summary>
    private const int EpochsSkippedAfterRestore = 1000;

    private static readonly Blob NoPassword = Blob.Wrap(new byte[16]);

    /// <summary>Handles a client's request to begin a new session or to resume an existing one. In both cases, the
    /// server passes the request on to the leader.</summary>
    [Rule("COORD-SESSION-1")]
    protected virtual Step OnConnectRequested(ServerState s, ConnectRequested i)
    {
        if (s.Connections.ContainsKey(i.Connection)) return new(s, [], "the connection already exists");
        if (s.Role == Role.Inactive) return new(s, [new Close(i.Connection, "this server belongs to no epoch")]);
        if (IsAhead(s, i.LastZxidSeen))
            return new(s, [new Close(i.Connection, "the client has seen newer data than this server has")]);

        var caller = new Connection(
            i.Connection, ConnectionPhase.Opening, i.Session, i.Password, 0, i.LastZxidSeen,
            [.. WithPrivileges(new("ip", i.Address)).Union(i.Certified)], Sequence<Pending>.Empty);
        if (s.Role == Role.ReadOnly) return ConnectReadOnly(s, caller, i);
        if (i.Session != SessionId.None && HasSeenLostData(s, i.LastZxidSeen))
            return new(s, [new AnswerConnect(i.Connection, SessionId.None, 0, NoPassword),
                new Close(i.Connection, "the client has seen data that a restore from a backup has lost")]);
        if (i.Session != SessionId.None)
            return Send(With(s, caller), s.Leader, new Revalidate(i.Connection, i.Session, i.Password), i.At);

        var timeoutMs = Math.Clamp(i.TimeoutMs, settings.MinSessionTimeoutMs, settings.MaxSessionTimeoutMs);
        var request = new OpenSessionRequest(timeoutMs, PasswordOf(i.RandomA, i.RandomB));
        caller = caller with
        {
            Session = SessionOf(i),
            Password = request.Password,
            TimeoutMs = request.TimeoutMs,
        };
        return Submit(s, caller, new(0, request), i.At);
    }

    /// <summary>Returns whether a client has already seen newer data than this server has. The server refuses such a
    /// client, so that the client never reads older data than before.</summary>
    [Rule("COORD-MOVE-1")]
    protected virtual bool IsAhead(ServerState s, long lastZxidSeen) => lastZxidSeen > s.Committed.LastZxid;

    /// <summary>Returns whether a client has seen a transaction that a restore has lost. The client must not keep its
    /// session, because it would go on trusting watches and locks that are gone.</summary>
    [Rule("COORD-MOVE-4")]
    private static bool HasSeenLostData(ServerState s, long lastZxidSeen) =>
        s.RestoreGap.Before < lastZxidSeen && lastZxidSeen < s.RestoreGap.After;

    [Rule("COORD-MOVE-4")]
    private static ServerState NoteRestoreGap(ServerState s, long next) =>
        (next >> 32) - (s.Committed.LastZxid >> 32) > EpochsSkippedAfterRestore
            ? s with { RestoreGap = (s.Committed.LastZxid, next) }
            : s;

    /// <summary>The leader moves a client's session to another server if the client has sent the correct password.
    /// After the move, the client can write only through its new connection.</summary>
    [Rule("COORD-MOVE-2")]
    protected virtual Step OnRevalidate(ServerState s, ServerId from, Revalidate m, Moment at)
    {
        if (s.Leadership is not { } l) return new(s, [], "this server doesn't lead");
        if (!l.Proposed.Sessions.TryGetValue(m.Session, out var session)
            || !session.Password.FixedTimeEquals(m.Password))
            return Send(s, from, new Revalidated(m.Connection, m.Session, 0), at);

        l = Touch(l, m.Session, at) with
        {
            Owners = l.Owners.SetItem(m.Session, from),
            ResumedOn = l.ResumedOn.SetItem(m.Session, m.Connection),
        };
        var granted = new Revalidated(m.Connection, m.Session, session.TimeoutMs)
        {
            HasWritesInFlight = HasWritesInFlight(l, m.Session),
        };
        return Send(s with { Leadership = l }, from, granted, at);
    }

    /// <summary>Returns whether a session has proposed writes that aren't committed yet. Committed writes need no
    /// check, because they reach the client's new server before the leader's <see cref="Revalidated"/> does.</summary>
    [Rule("COORD-ORDER-3")]
    protected virtual bool HasWritesInFlight(Leadership l, SessionId session) =>
        l.Outstanding.Any(proposal => proposal.Transaction.Header.Session == session);

    /// <summary>Makes a reconnected client's requests wait for the writes from its previous connections. To do so, the
    /// server sends a <c>sync</c> on the client's behalf.</summary>
    [Rule("COORD-ORDER-3")]
    private Step AwaitEarlierWrites(ServerState s, Revalidated m, Moment at) =>
        m.HasWritesInFlight && s.Attached.GetValueOrDefault(m.Session) == m.Connection
            ? Submit(s, s.Connections[m.Connection], new(0, new SyncRequest("/")) { IsUnasked = true }, at)
            : new(s, []);

    /// <summary>The leader has decided whether a client is allowed to continue its session at this server. This server
    /// now accepts or refuses the client.</summary>
    [Rule("COORD-MOVE-2")]
    protected virtual Step OnRevalidated(ServerState s, ServerId from, Revalidated m)
    {
        if (s.Role == Role.Inactive || from != s.Leader) return new(s, [], "the sender isn't this server's leader");
        if (!s.Connections.TryGetValue(m.Connection, out var c)
            || c.Phase != ConnectionPhase.Opening || c.Session != m.Session)
            return new(s, [], "no client waits for this message");

        var effects = ImmutableArray.CreateBuilder<Effect>();
        s = m.TimeoutMs > 0 ? Open(s, c with { TimeoutMs = m.TimeoutMs }, effects) : Refuse(s, c, effects);
        return new(s, effects.DrainToImmutable());
    }

    /// <summary>A leader of an older release reports that a session has moved. The old connection stays open, because
    /// its client would otherwise reconnect at once and take the session back.</summary>
    [Rule("COORD-MOVE-3")]
    protected virtual Step OnMoved(ServerState s, ServerId from, Moved m) =>
        new(s, [], "the old connection of a session stays open until it writes");

    /// <summary>Forgets a connection that has ended. The session stays open, because the client can connect
    /// again.</summary>
    private static Step OnConnectionClosed(ServerState s, ConnectionClosed i) =>
        s.Connections.TryGetValue(i.Connection, out var c)
            ? new(Without(s, c), [])
            : new(s, [], "the connection is unknown");

    /// <summary>Tells a client that its session is confirmed. If the session also has an older connection, the server
    /// closes the older connection.</summary>
    private static ServerState Open(ServerState s, Connection c, ImmutableArray<Effect>.Builder effects)
    {
        s = CloseConnectionOf(s, c.Session, "the session has moved to another connection", effects);
        effects.Add(new AnswerConnect(c.Id, c.Session, c.TimeoutMs, c.Password));
        s = With(s, c with { Phase = ConnectionPhases.After(c.Phase, ConnectionTrigger.SessionConfirmed) });
        return s with
        {
            Attached = s.Attached.SetItem(c.Session, c.Id),
            TouchedSessions = s.TouchedSessions.Add(c.Session),
        };
    }

    /// <summary>Closes the connection of a client whose session doesn't exist, or whose password is wrong.</summary>
    private static ServerState Refuse(ServerState s, Connection c, ImmutableArray<Effect>.Builder effects)
    {
        effects.Add(new AnswerConnect(c.Id, SessionId.None, 0, NoPassword));
        return Close(s, c, "the session doesn't exist, or its password is wrong", effects);
    }

    private static ServerState CloseConnectionOf(ServerState s, SessionId session, string why,
        ImmutableArray<Effect>.Builder effects) =>
        s.Attached.TryGetValue(session, out var id) ? Close(s, s.Connections[id], why, effects) : s;

    private static ServerState Close(ServerState s, Connection c, string why, ImmutableArray<Effect>.Builder effects)
    {
        effects.Add(new Close(c.Id, why));
        return Without(s, c);
    }

    private static ServerState With(ServerState s, Connection c) =>
        s with { Connections = s.Connections.SetItem(c.Id, c) };

    /// <summary>Removes a connection and its watches. The client's session stays open.</summary>
    private static ServerState Without(ServerState s, Connection c) => s with
    {
        Connections = s.Connections.Remove(c.Id),
        Attached = s.Attached.TryGetValue(c.Session, out var id) && id == c.Id
            ? s.Attached.Remove(c.Session)
            : s.Attached,
        Watches = s.Watches.RemoveAll(c.Id),
    };

    /// <summary>Returns a new session id. The id begins with the lowest byte of this server's number, and doesn't
    /// reveal the session's password.</summary>
    private SessionId SessionOf(ConnectRequested i) => new((long)((ulong)settings.Me.Value << 56 | SessionBitsOf(i)));

    private static ulong SessionBitsOf(ConnectRequested i)
    {
        if (i.SessionBits != 0) return i.SessionBits;
        var fingerprint = new Fingerprint(i.RandomA);
        fingerprint.Add(i.RandomB);
        return fingerprint.Value >> 8 | 1;
    }

    private static Blob PasswordOf(ulong randomA, ulong randomB)
    {
        var bytes = new byte[16];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, randomA);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(8), randomB);
        return Blob.Wrap(bytes);
    }
}
