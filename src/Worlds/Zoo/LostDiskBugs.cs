using Reference.Worlds.Catalog;
using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Worlds.Zoo;

/// <summary>Bug G1: a server with an empty disk is allowed to vote at once. If the server isn't new but has lost the
/// data on its disk, a committed transaction can be lost.</summary>
/// <remarks>The server also promises and acknowledges at once. Source: ZOOKEEPER-261, and the default value of
/// <c>zookeeper.db.autocreate</c>.</remarks>
public class EmptyDiskVotes(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool HasVote(NodeState s) => true;
}

/// <summary>Bug G2: a server that lost its data votes again as soon as it has copied a leader's history. If that leader
/// was outdated, the copy may lack a committed transaction. The server can then help to elect a leader that lacks the
/// transaction too.</summary>
/// <remarks>Source: the recovery protocol of "Viewstamped Replication Revisited" (2012). Michael and others describe
/// the mistake in "Recovering shared objects without stable storage" (DISC 2017).</remarks>
public class VotesOnceUpToDate(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step OnUpToDate(NodeState s, NodeId from, UpToDate m) =>
        base.OnUpToDate(s, from, m).Then(n =>
            n.Durable.HasVote || n.Following is not { Stage: FollowerStage.Serving }
            ? new(n, [])
            : Write(n, new GainVote()));
}

/// <summary>Bug G3: servers with empty disks assume that the ensemble is new as soon as they form a quorum. Any
/// committed transactions that another server still has are then lost.</summary>
/// <remarks>Source: the common belief that a quorum may decide everything.</remarks>
public class NewByAQuorum(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool IsNewEnsemble(NodeState s) =>
        HasQuorum([Self, .. s.Ballots.Where(b => !b.Value.HasAcceptedEpoch).Select(b => b.Key)]);
}

/// <summary>Bug G4: after a restart, a server acknowledges transactions that it has read from the page cache, but that
/// aren't synced to disk. If the power then fails, a committed transaction can be lost.</summary>
/// <remarks>Source: this project. A real server implements the violated rule, ZAB-DISK-6, outside its state machine.
/// This class therefore injects the bug into the simulation's restart code.</remarks>
public class CountsWhatItRead : Recovery
{
    /// <inheritdoc/>
    public override bool SyncsWhatItReads => false;
}

/// <summary>Bug G5: a server that knows that its disk comes from a backup votes like any other. Together with a stale
/// server, it can elect a leader that lacks committed transactions.</summary>
/// <remarks>Source: this project, and ZooKeeper, whose servers don't notice a restore.</remarks>
internal class RestoredDiskVotes(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override Step GainVoteAfterRestore(NodeState s) => Write(s, new GainVote());

    protected override bool MayBeginWith(NodeState s, ImmutableArray<NodeId> servers, LearnerStage stage) =>
        HasQuorum(servers);
}
