using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Worlds.Zoo;

/// <summary>Bug A9: a follower writes its leader's epoch to disk before it has the leader's transactions. After a
/// crash, this server can win an election although it lacks committed transactions.</summary>
/// <remarks>Source: ZOOKEEPER-4643.</remarks>
public class CurrentEpochBeforeHistory(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step StartReceiving(NodeState s) =>
        base.StartReceiving(s).Then(n => Write(n, new EnterEpoch(n.Following!.Epoch)));
}

/// <summary>Bug B1: a follower applies the transactions of a new leader before a quorum has them. The next leader may
/// lack these transactions.</summary>
/// <remarks>Source: ZOOKEEPER-3911, -4394.</remarks>
public class DiffIsCommittedAtOnce(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step OnNewLeader(NodeState s, NodeId from, NewLeader m)
    {
        var step = base.OnNewLeader(s, from, m);
        return step.State.Following?.Stage == FollowerStage.Entering
            ? step.Then(n => DeliverCommitted(n with { Committed = m.LastZxid }))
            : step;
    }
}

/// <summary>Bug B2: a follower acknowledges the transactions of a new leader before they are on disk. After a crash, a
/// committed transaction can be lost.</summary>
/// <remarks>Source: ZOOKEEPER-4646, -4785.</remarks>
public class AckNewLeaderBeforeDisk(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step OnNewLeader(NodeState s, NodeId from, NewLeader m)
    {
        var step = base.OnNewLeader(s, from, m);
        return step.State.Following?.Stage == FollowerStage.Entering ? step.Then(AnswerNewLeader) : step;
    }
}

/// <summary>Bug B3: a follower keeps transactions that its new leader doesn't have. So the follower writes the leader's
/// next transactions after these wrong ones.</summary>
/// <remarks>Source: ZOOKEEPER-2845.</remarks>
public class NoTruncate(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step TruncateTo(NodeState s, Zxid zxid) => new(s, []);
}

/// <summary>Bug B4: a follower must remove transactions that its leader doesn't have, but removes one too few. So one
/// wrong transaction stays in the follower's history.</summary>
/// <remarks>Source: ZOOKEEPER-1154, where the server read the position after a record instead of before it.</remarks>
public class TruncateTooLittle(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step TruncateTo(NodeState s, Zxid zxid)
    {
        var history = s.Durable.History;
        return base.TruncateTo(s, history.Entries[history.IndexAfter(zxid)].Zxid);
    }
}

/// <summary>Bug B5: a follower must remove transactions that its leader doesn't have, but removes one too many. The
/// leader doesn't send this transaction again, so the follower's history has a gap.</summary>
/// <remarks>Source: ZOOKEEPER-1156.</remarks>
public class TruncateTooMuch(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step TruncateTo(NodeState s, Zxid zxid)
    {
        var history = s.Durable.History;
        var index = history.IndexAfter(zxid);
        return base.TruncateTo(s, index >= 2 ? history.Entries[index - 2].Zxid : history.Base);
    }
}

/// <summary>Bug B6: when the leader tells a follower to truncate its log, the follower truncates only its copy in
/// memory. The discarded transactions stay on disk, and come back after a restart.</summary>
/// <remarks>Source: ZOOKEEPER-1489, -3701.</remarks>
public class TruncateForgottenOnCrash(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step TruncateTo(NodeState s, Zxid zxid) =>
        new(s with { Durable = s.Durable with { History = s.Durable.History.TruncatedTo(zxid) } }, []);
}

/// <summary>Bug B8: a follower loads its leader's snapshot into memory, but doesn't write it to disk. The next leader
/// sends only newer transactions, so the snapshot's data never reaches the follower's disk.</summary>
/// <remarks>Source: ZOOKEEPER-3642.</remarks>
public class DiffAfterHalfSnapshot(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step Install(NodeState s, Snap m) =>
        new(s with { Durable = s.Durable with { History = new(m.Zxid, []) } }, []);
}

/// <summary>Bug B11: a new leader counts a follower towards its quorum although the follower has acknowledged only an
/// earlier epoch. So the leader may lead without a quorum.</summary>
/// <remarks>Source: phase 2 of the ZAB paper, where an acknowledgement names its epoch. The earlier acknowledgement
/// can't arrive again, because each link carries only one term (ZAB-BEAT-5). See
/// <see cref="CountsAcksOfAnyTerm"/>.</remarks>
public class NewLeaderAckFromOldEpoch(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step Synchronize(NodeState s, Learner learner)
    {
        var step = base.Synchronize(s, learner);
        var term = step.State.Leading!;
        if (learner.Last != s.LastZxid || learner.Last == Zxid.Zero || term.Acks.Contains(learner.Id)) return step;
        term = term with { Acks = [.. term.Acks.Add(learner.Id).Order()] };
        return step with { State = step.State with { Leading = term } };
    }
}

/// <summary>Bug B12: a follower doesn't write its leader's epoch to disk until UPTODATE arrives. In the meantime, a
/// server with an outdated history can win an election, so a committed transaction can be lost.</summary>
/// <remarks>Source: ZOOKEEPER-1282. At NEWLEADER, the follower writes its old epoch again. So the acknowledgement still
/// waits until the history is on disk.</remarks>
public class CurrentEpochAtUptodate(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Step OnNewLeader(NodeState s, NodeId from, NewLeader m)
    {
        var step = base.OnNewLeader(s, from, m);
        if (step.State.Following is not { Stage: FollowerStage.Entering } following) return step;
        return Write(s with { Following = following }, new EnterEpoch(s.Durable.CurrentEpoch));
    }

    /// <inheritdoc/>
    protected override Step OnUpToDate(NodeState s, NodeId from, UpToDate m)
    {
        var step = base.OnUpToDate(s, from, m);
        return step.Ignored is null ? step.Then(n => Write(n, new EnterEpoch(n.Epoch))) : step;
    }
}

/// <summary>Bug B13: a leader sends no new proposals to a joining follower until the follower has acknowledged all
/// earlier transactions. So the follower misses the proposals that are made while it catches up.</summary>
/// <remarks>Source: ZOOKEEPER-1264.</remarks>
public class LostInTheGap(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool ReceivesProposals(Learner learner) => learner.Stage >= LearnerStage.Synchronized;
}
