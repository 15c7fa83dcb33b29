using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Worlds.Zoo;

/// <summary>Bug R1: a server counts only the new voters as soon as it has logged a reconfig. Servers that lack the
/// reconfig can then form a second quorum.</summary>
/// <remarks>Source: Ongaro's dissertation, figure 4.2.</remarks>
internal class SwitchesAtOnce(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override bool IsQuorumOf(MemberConfig members, IEnumerable<NodeId> servers) =>
        Quorum.Holds(servers, members.Voters);
}

/// <summary>Bug R2: a server uses a new configuration only while it knows that the reconfig is committed. After a
/// restart, it counts the old voters again.</summary>
/// <remarks>Source: the Raft of Zeebe, camunda/camunda#57386.</remarks>
internal class AwaitsCommitOfMembers(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override MemberConfig? ChangedMembers(NodeState s) => s.Durable.History.MembersAt(s.Committed);
}

/// <summary>Bug R3: a leader begins a reconfig before the previous one is committed, and so bypasses the majority of
/// the original voters.</summary>
/// <remarks>Source: Ongaro's dissertation, section 4.1, and ZooKeeper's error ReconfigInProgress.</remarks>
internal class OverlapsChanges(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override bool IsChanging(NodeState s) => false;
}

/// <summary>Bug R4: a new leader completes an unfinished reconfig in its log before a quorum has the joint
/// configuration. The new voters then commit it without the old voters.</summary>
/// <remarks>Source: the Raft of Zeebe, camunda/camunda#60086.</remarks>
internal class CompletesBeforeEstablished(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override MemberConfig? ChangedMembers(NodeState s) =>
        s is { Leading: not null, Phase: Phase.Synchronization, Durable.History.Members: { } found }
            ? found with { IsJoint = false }
            : base.ChangedMembers(s);
}

/// <summary>Bug R5: a snapshot lacks the configuration, so a server that loads the snapshot counts outdated
/// voters.</summary>
/// <remarks>Source: ScyllaDB's Raft used outdated members after a snapshot, scylladb/scylladb#9551.</remarks>
internal class SnapshotWithoutMembers(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override MemberConfig? SnapshotMembers(NodeState s, Zxid zxid) => null;
}

/// <summary>Bug R6: a server never stands for election once it has logged its own removal. If no other server has
/// logged all of that reconfig, nobody can win.</summary>
/// <remarks>Source: Ongaro's dissertation, section 4.2.2.</remarks>
internal class RetiresBeforeCommit(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override bool MayLead(NodeState s) => MembersOf(s).Counts(Self);
}

/// <summary>Bug R7: a server votes only if its own log makes it a voter. If only the candidate has logged a reconfig,
/// it waits forever for the votes of the new voters.</summary>
/// <remarks>Source: the Raft of Zeebe, camunda/camunda#57386.</remarks>
internal class VotesOnlyAsMember(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override bool IsAskedToVote(NodeState s, Notification m) => MayLead(s);
}

/// <summary>Bug R8: a joining server treats the servers in its own config file as the voters. Two joining servers can
/// then elect one of themselves.</summary>
/// <remarks>Source: ZOOKEEPER-1783, and the warning of ZooKeeper's manual against listing two joiners.</remarks>
internal class JoinerTrustsItsSettings(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override Step OnMembersHeard(NodeState s, NodeId from, Notification m) => OnNotification(s, from, m);
}
