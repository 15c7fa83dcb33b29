using Reference.Coordination;

namespace Reference.Worlds.Zoo;

/// <summary>Bug C8: a new leader doesn't restart the timeouts of sessions. So sessions expire at once, although their
/// clients were active.</summary>
/// <remarks>Source: ZooKeeper's new leader restarts the timeout of every session.</remarks>
public class SessionClockSurvivesLeader(Settings settings) : Server(settings)
{
    /// <inheritdoc/>
    protected override long DeadlineOnActivation(Session session, Moment at) => at.NowMs;
}

/// <summary>Bug C9: a leader accepts requests of a session that is about to end. So an ephemeral znode can be created
/// after its session has ended, and is never deleted.</summary>
/// <remarks>Source: ZOOKEEPER-1367, -2355, -2926, -4837.</remarks>
public class SessionRevivedAfterClose(Settings settings) : Server(settings)
{
    /// <inheritdoc/>
    protected override bool IsOpen(ServiceState proposed, SessionId session) => true;
}

/// <summary>Bug C10: when a session expires, the leader ends this session only in its own state, and doesn't inform the
/// other servers. So the other servers keep the session's ephemeral znodes.</summary>
/// <remarks>Source: in ZooKeeper, the end of a session is a transaction.</remarks>
public class EphemeralOutlivesSession(Settings settings) : Server(settings)
{
    /// <inheritdoc/>
    protected override Step<ServerState, Effect> Expire(ServerState s, SessionId session, Moment at)
    {
        var close = new Transaction(new(session, Me, ConnectionId.None, 0, at.WallMs), new CloseSession());
        var committed = Apply(s.Committed, s.Committed.LastZxid, close).State;
        var l = s.Leadership!;
        l = l with { Proposed = committed, Deadlines = l.Deadlines.Remove(session), Owners = l.Owners.Remove(session) };
        return new(s with { Committed = committed, Leadership = l }, []);
    }
}

/// <summary>Bug C11: a client moves to another server, and sets its watch again. The new server doesn't report changes
/// that happened during the move, so the client misses a change.</summary>
/// <remarks>Source: ZOOKEEPER-1412.</remarks>
public class WatchLostOnMove(Settings settings) : Server(settings)
{
    /// <inheritdoc/>
    protected override WatchEventType? MissedDataEvent(Node? node, long seenZxid) => null;
}

/// <summary>Bug C12: a server accepts a client that has already seen more recent data on another server. So the client
/// reads older data than before.</summary>
/// <remarks>Source: ZooKeeper's guarantee of a single system image.</remarks>
public class ReadsGoBack(Settings settings) : Server(settings)
{
    /// <inheritdoc/>
    protected override bool IsAhead(ServerState s, long lastZxidSeen) => false;
}

/// <summary>Bug C13: a server numbers a new sequential znode by counting the parent's current children. So after a
/// deletion, a new znode can get a name that was already used.</summary>
/// <remarks>Source: ZOOKEEPER-1046.</remarks>
public class SequenceFromChildren(Settings settings) : Server(settings)
{
    /// <inheritdoc/>
    protected override int SequenceNumber(Node parent) => parent.Children.Count;
}

/// <summary>Bug C14: when a transaction with several operations fails, the leader forgets to undo the first operations.
/// So the leader checks the next request against data that never existed.</summary>
/// <remarks>Source: ZOOKEEPER-1624, -2052.</remarks>
public class MultiHalfApplied(Settings settings) : Server(settings)
{
    /// <inheritdoc/>
    protected override ServiceState StateAfterFailedMulti(ServiceState before, ServiceState partialState) =>
        partialState;
}

/// <summary>Bug C15: a leader checks the expected version of a write only against committed data, and ignores
/// outstanding writes. So two writes that expect the same version both succeed.</summary>
/// <remarks>Source: ZooKeeper's leader keeps outstanding changes for this check.</remarks>
public class VersionCheckAtApply(Settings settings) : Server(settings)
{
    /// <inheritdoc/>
    protected override ServiceState ValidationState(ServerState s, Leadership l) => s.Committed;
}

/// <summary>Bug C16: after a restart, a server reapplies transactions that its snapshot already contains. As a result,
/// it numbers sequential znodes differently from the rest of the ensemble.</summary>
/// <remarks>Source: ZOOKEEPER-3125, -3249.</remarks>
public class SnapshotReplaysTwice(Settings settings) : Server(settings)
{
    /// <inheritdoc/>
    protected override bool IsUnapplied(ServerState s, long zxid) => true;
}

/// <summary>Bug C18: a server orders a client's requests only within one connection. So a client that reconnects
/// doesn't find the znode that it has just asked for, and asks again. A lock's first znode then blocks everybody until
/// the session ends.</summary>
/// <remarks>Source: ZooKeeper's <c>CommitProcessor</c> queues requests by session.</remarks>
public class OrderWithinAConnection(Settings settings) : Server(settings)
{
    /// <inheritdoc/>
    protected override bool HasWritesInFlight(Leadership l, SessionId session) => false;
}
