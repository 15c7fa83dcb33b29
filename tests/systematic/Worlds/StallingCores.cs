using Reference.Replication;
using Reference.Replication.Groups;
using Reference.Replication.Replicas;
using Reference.Zab;
using Service = Reference.Coordination;

namespace Reference.Systematic.Worlds;

/// <summary>Deliberately buggy versions of the protocols. The bugs destroy no data, but make the servers get
/// stuck.</summary>
public static class StallingCores
{
    /// <summary>A deliberate bug: a server takes over any peer's vote, so two servers can keep each other voting for a
    /// dead one.</summary>
    public sealed class PassesOnVotes(PeerSettings settings) : Peer(settings)
    {
        protected override bool MayVoteFor(NodeState s, NodeId candidate) =>
            base.MayVoteFor(s, candidate) || s.Ballots.GetValueOrDefault(candidate)?.Standing == Standing.Looking;
    }

    public sealed class WaitsForDeadFollower(BrokerId me, long lagMs) : Replica(me, lagMs)
    {
        protected override bool IsLagging(ReplicaState s, Follower follower, long nowMs) => false;
    }

    /// <summary>A deliberate bug: the leader commits records only if the ISR is larger than
    /// <c>min.insync.replicas</c>.</summary>
    public sealed class NeedsSpareReplica(BrokerId me, long lagMs) : Replica(me, lagMs)
    {
        protected override bool HasMinInSync(ReplicaState s) =>
            base.HasMinInSync(s) && s.Partition!.Isr.Count > EffectiveMinInSync(s);
    }

    public sealed class NeverExpandsIsr(BrokerId me, long lagMs) : Replica(me, lagMs)
    {
        protected override bool MayJoin(ReplicaState s, Follower follower) => false;
    }

    public sealed class RefusesLatestZxid(Service.Settings settings) : Service.Server(settings)
    {
        protected override bool IsAhead(Service.ServerState s, long seen) => seen >= s.Committed.LastZxid;
    }

    public sealed class KeepsInheritedSessions(Service.Settings settings) : Service.Server(settings)
    {
        protected override long DeadlineOnActivation(Service.Session session, Service.Moment at) => long.MaxValue;
    }

    public sealed class DropsWrites(Service.Settings settings) : Service.Server(settings)
    {
        protected override Step<Service.ServerState, Service.Effect> OnForward(Service.ServerState s,
            Service.ServerId from, Service.Forward m, Service.Moment at) =>
            m.Request is Service.OpenSessionRequest ? base.OnForward(s, from, m, at) : new(s, []);
    }

    /// <summary>A deliberate bug: a new group coordinator starts no session timers for the members that it loads from
    /// its log.</summary>
    public sealed class KeepsInheritedMembers(GroupSettings settings) : Coordinator(settings)
    {
        protected override Step<CoordinatorState, GroupEffect> OnLogRead(CoordinatorState s, LogRead i) =>
            base.OnLogRead(s, i) with { Effects = [] };
    }

    public sealed class NeverFinishesLoading(GroupSettings settings) : Coordinator(settings)
    {
        protected override Step<CoordinatorState, GroupEffect> OnLogRead(CoordinatorState s, LogRead i) => new(s, []);
    }
}
