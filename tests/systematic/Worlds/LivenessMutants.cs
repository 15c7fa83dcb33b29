using Reference.Checking;
using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Systematic.Worlds;

/// <summary>A bug: a server ignores the timeout of the discovery phase. So a follower waits forever if its leader stops
/// responding during discovery.</summary>
public class IgnoresDiscoveryTimeout(PeerSettings settings) : Peer(settings)
{
    /// <inheritdoc/>
    protected override Step OnDiscoveryLimit(NodeState s) => new(s, []);
}

/// <summary>A bug: a server continues to follow its leader even after the leader has stopped sending
/// messages.</summary>
public class FollowsSilentLeader(PeerSettings settings) : Peer(settings)
{
    /// <inheritdoc/>
    protected override Step OnLeaderSilent(NodeState s) => new(s, [new SetAlarm(Alarm.LeaderSilent)]);
}

/// <summary>A bug: a server follows a leader based only on reports from other followers, without hearing from the
/// leader itself. The leader may already be dead.</summary>
public class FollowsUnconfirmedLeader(PeerSettings settings) : Peer(settings)
{
    /// <inheritdoc/>
    protected override Step Decide(NodeState s)
    {
        var outside = s.Ballots.Values.FirstOrDefault(b => b.Standing == Standing.Following
            && b.Vote.Candidate != Self
            && HasQuorum([.. FollowersOf(s, b.Vote.Candidate), b.Vote.Candidate]));
        return s.Phase == Phase.Election && outside is not null
            ? Follow(s with { Vote = outside.Vote, Round = outside.Round })
            : base.Decide(s);
    }
}

/// <summary>A bug: a follower stays connected to its old leader. Because messages from the old leader still arrive, the
/// follower doesn't notice that its new leader is silent.</summary>
public class CountsOldLeadersPings(PeerSettings settings) : Peer(settings)
{
    /// <inheritdoc/>
    protected override Step Leave(NodeState s, string why)
    {
        var left = base.Leave(s, why);
        if (s.Following is null) return left;
        return new(left.State with { Connected = s.Connected }, [.. left.Effects.Where(e => e is not Disconnect)]);
    }

    /// <inheritdoc/>
    protected override Step OnPing(NodeState s, NodeId from) => new(s, [new Send(from, new Pong())]);

    /// <inheritdoc/>
    protected override bool IsServingUnder(NodeState s, NodeId from) => s.Following?.Stage == FollowerStage.Serving;
}

/// <summary>A bug: a follower doesn't respond to the leader's heartbeats.</summary>
public class SendsNoPong(PeerSettings settings) : Peer(settings)
{
    /// <inheritdoc/>
    protected override Step OnPing(NodeState s, NodeId from) => base.OnPing(s, from) with { Effects = [] };
}

/// <summary>A bug: the sessions of dead clients never expire.</summary>
public class NeverExpiresSessions(Reference.Coordination.Settings settings) : Reference.Coordination.Server(settings)
{
    /// <inheritdoc/>
    protected override Reference.Kernel.Step<Reference.Coordination.ServerState, Reference.Coordination.Effect> Expire(
        Reference.Coordination.ServerState s, Reference.Coordination.SessionId session,
        Reference.Coordination.Moment at) => new(s, []);
}
