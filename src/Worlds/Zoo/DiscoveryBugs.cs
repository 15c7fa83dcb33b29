using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Worlds.Zoo;

/// <summary>Bug A7: a follower acknowledges a leader's new epoch before it has stored the epoch on disk. After a crash,
/// the follower accepts the same epoch from another leader.</summary>
/// <remarks>Source: phase 1 of the ZAB paper; ZOOKEEPER-335.</remarks>
public class AcceptedEpochNotPersisted(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step OnNewEpoch(NodeState s, NodeId from, NewEpoch m)
    {
        var step = base.OnNewEpoch(s, from, m);
        return step.State.Following?.Stage == FollowerStage.Promising
            ? step.Then(n => AnswerNewEpoch(n, promised: true))
            : step;
    }
}

/// <summary>Bug A8: a follower accepts a new leader's epoch although it has already accepted the same epoch or a later
/// one. So two leaders can lead in the same epoch, and use the same transaction numbers.</summary>
/// <remarks>Source: phase 1 of the ZAB paper. ZooKeeper checks this in <c>registerWithLeader</c>.</remarks>
public class AcceptsAnOlderEpoch(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step OnNewEpoch(NodeState s, NodeId from, NewEpoch m)
    {
        var step = base.OnNewEpoch(s, from, m);
        if (step.Ignored is not null || m.Epoch > s.Durable.AcceptedEpoch) return step;
        return AnswerNewEpoch(s with { Following = s.Following! with { Epoch = m.Epoch } }, promised: true);
    }
}

/// <summary>Bug A10: a follower writes two epoch numbers to disk in the wrong order. It records that it has entered an
/// epoch before it records its promise to join that epoch. A crash between the writes leaves the follower in an epoch
/// that it never promised to join.</summary>
/// <remarks>Source: ZOOKEEPER-1653, -2033. ZooKeeper refuses to start from such a disk.</remarks>
public class EpochFilesTear(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step OnNewEpoch(NodeState s, NodeId from, NewEpoch m)
    {
        var step = base.OnNewEpoch(s, from, m);
        return step.State.Following?.Stage == FollowerStage.Promising
            ? Write(s, new EnterEpoch(m.Epoch)).Then(n => base.OnNewEpoch(n, from, m))
            : step;
    }
}

/// <summary>Bug A11: a new leader assumes that the longer of two histories is the more recent one. So a server may lead
/// although a follower has more recent, committed transactions.</summary>
/// <remarks>Source: phase 1 of the ZAB paper; ZooKeeper's <c>waitForEpochAck</c>.</remarks>
public class InitialHistoryByLength(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool IsAhead(NodeState s, AckEpoch m) =>
        Length(m.EpochEnds) > Length(s.Durable.History.EpochEnds());

    private static long Length(IEnumerable<Zxid> epochEnds) => epochEnds.Sum(end => (long)end.Counter);
}

/// <summary>Bug A12: a server wins an election, and proposes a new epoch before it has written the epoch to disk. A
/// crash can make the server forget its proposal. After the restart, the server can follow a different leader that
/// proposes the same epoch.</summary>
/// <remarks>Source: ZOOKEEPER-1291.</remarks>
public class LeaderPromisesLast(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step ChooseEpoch(NodeState s) =>
        base.ChooseEpoch(s).Then(n => n.Epoch == 0 ? new(n, []) : SendNewEpoch(n));
}

/// <summary>Bug A20: a leader that is behind its followers only steps down. If no other server reaches a quorum, it is
/// elected again and again, and never commits.</summary>
/// <remarks>Source: ZooKeeper's <c>waitForEpochAck</c>; the "constrained election" of Omni-Paxos.</remarks>
internal class NeverCatchesUp(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override bool MayCatchUpWith(NodeState s, NodeId follower) => false;
}

/// <summary>Bug A21: a leader that catches up takes its follower's current epoch before that follower's history. After
/// a crash in between, it outranks servers that have more committed transactions.</summary>
/// <remarks>Source: ZOOKEEPER-4643 is the same mistake in a follower.</remarks>
internal class CopiesEpochFirst(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override Step CopyHistory(NodeState s, Message message) =>
        s.Leading is { CatchUp: FollowerStage.Awaiting, MostRecent: { } source }
            ? Write(s, new EnterEpoch(source.CurrentEpoch)).Then(n => base.CopyHistory(n, message))
            : base.CopyHistory(s, message);
}
