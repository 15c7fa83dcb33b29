using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Worlds.Zoo;

/// <summary>Bug C1: when several transactions are committed at once, a server applies only the last of them, and skips
/// the others.</summary>
/// <remarks>Source: phase 3 of the ZAB paper.</remarks>
public class CommitOutOfOrder(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step DeliverCommitted(NodeState s)
    {
        var step = base.DeliverCommitted(s);
        return step.Effects.Length > 1 ? step with { Effects = [step.Effects[^1]] } : step;
    }
}

/// <summary>Bug C2: a new leader commits transactions of earlier epochs too soon. It only checks that a quorum has
/// copies of them, and doesn't wait for a quorum to finish synchronizing. A server that lacks these transactions can
/// then still become leader.</summary>
/// <remarks>Source: figure 8 of the Raft paper, which describes the same mistake.</remarks>
public class CommitOldEpochByCount(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step BeginSynchronization(NodeState s)
    {
        var step = base.BeginSynchronization(s);
        if (step.State.Phase != Phase.Synchronization) return step;
        var copies = s.Leading!.Learners
            .Where(l => l.Stage == LearnerStage.Promised && l.EpochEnds.Contains(s.LastZxid))
            .Select(l => l.Id);
        return HasQuorum([Self, .. copies])
            ? step.Then(n => DeliverCommitted(n with { Committed = n.LastZxid }))
            : step;
    }
}

/// <summary>Bug C3: a follower acknowledges a proposal before the proposal is on disk. After a crash, a committed
/// transaction can be lost.</summary>
/// <remarks>Source: ZooKeeper's setting <c>forceSync=no</c>.</remarks>
public class AckBeforeFsync(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step OnPropose(NodeState s, NodeId from, Propose m)
    {
        var step = base.OnPropose(s, from, m);
        return step.Ignored is null && step.State.Following is not null
            ? step.Then(n => AnswerPropose(n, m.Zxid))
            : step;
    }
}

/// <summary>Bug C4: a leader acknowledges its own proposal before the proposal is on its disk. If the leader then
/// crashes, a committed transaction can be lost.</summary>
/// <remarks>Source: section 10.2.1 of Ongaro's thesis. There, a leader may commit before its own write finishes only if
/// a quorum of other servers has the proposal.</remarks>
public class LeaderCountsItselfBeforeFsync(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step OnProposed(NodeState s, Payload txn)
    {
        var step = base.OnProposed(s, txn);
        return step.State.Leading is null || step.Ignored is not null
            ? step
            : step.Then(n => AdvanceCommit(n with { Leading = n.Leading! with { Position = n.LastZxid } }));
    }
}

/// <summary>Bug C7: when a leader has used up the zxids of its epoch, the counter overflows into the next epoch. No
/// leader has been elected for that epoch.</summary>
/// <remarks>Source: ZOOKEEPER-1277.</remarks>
public class ZxidOverflow(PeerSettings settings) : Peer(settings), IModelExempt
{
    private readonly uint _last = settings.LastCounter;

    /// <inheritdoc/>
    protected override Zxid? NextZxid(NodeState s) => base.NextZxid(s) ?? (s.LastZxid.Counter < _last
        ? Zxid.Of(s.LastZxid.Epoch, s.LastZxid.Counter + 1)
        : Zxid.Of(s.LastZxid.Epoch + 1, 0));
}

/// <summary>Bug C17: when a proposal is on disk, a follower also acknowledges later proposals that aren't on disk yet.
/// So a committed transaction can be lost.</summary>
/// <remarks>This bug does harm only if messages can arrive while a write is in flight.</remarks>
public class AckOfTheLastReceived(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step OnAppended(NodeState s, Zxid zxid) =>
        base.OnAppended(s, s.Leading is null ? s.LastZxid : zxid);
}
