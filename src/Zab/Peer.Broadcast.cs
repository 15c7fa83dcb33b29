using System.Runtime.InteropServices;

namespace Reference.Zab;

/// <summary>The broadcast phase of ZAB (phase 3), in which the leader sends new transactions to its followers. A
/// transaction is committed when a quorum has it on disk.</summary>
public partial class Peer
{
    /// <summary>An established leader gives a new transaction the next zxid. It then writes the transaction to disk,
    /// and sends the transaction to its followers.</summary>
    [Rule("ZAB-BCAST-1")]
    protected virtual Step OnProposed(NodeState s, Payload txn)
    {
        if (!s.IsEstablished) return Ignore(s, "this server isn't an established leader");
        if (NextZxid(s) is not { } zxid) return Leave(s, "the leader has used up the numbers of its epoch");

        var append = new Append(zxid, txn);
        var propose = new Propose(zxid, txn);
        var learners = s.Leading!.Learners;
        var effects = ImmutableArray.CreateBuilder<Effect>(1 + learners.Length);
        effects.Add(new Persist(append));
        foreach (var learner in learners)
        {
            if (ReceivesProposals(learner)) effects.Add(new Send(learner.Id, propose));
        }

        return new(WithPendingWrite(s, append), effects.DrainToImmutable());
    }

    /// <summary>Returns the zxid for the leader's next transaction. A zxid consists of the leader's epoch and a
    /// counter. Returns null if the counter has reached its maximum.</summary>
    [Rule("ZAB-BCAST-2")]
    protected virtual Zxid? NextZxid(NodeState s)
    {
        var (epoch, last) = (s.Leading!.Epoch, s.LastZxid);
        if (last.Epoch != epoch) return Zxid.Of(epoch, 1);
        return last.Counter < settings.LastCounter ? Zxid.Of(epoch, last.Counter + 1) : null;
    }

    /// <summary>Returns whether the leader sends new proposals to the given follower. The leader must first have sent
    /// all older transactions that the follower lacks.</summary>
    [Rule("ZAB-SYNC-3")]
    protected virtual bool ReceivesProposals(Learner learner) => learner.Stage >= LearnerStage.Synchronizing;

    /// <summary>A follower writes the leader's next transaction to disk. When the transaction is on disk, the follower
    /// acknowledges it.</summary>
    [Rule("ZAB-BCAST-3")]
    protected virtual Step OnPropose(NodeState s, NodeId from, Propose m)
    {
        if (!IsLeader(s, from)) return Ignore(s, "the sender is not this server's leader");
        if (s.Following!.Stage < FollowerStage.Receiving) return Ignore(s, "synchronization has not started");
        if (!s.LastZxid.IsFollowedBy(m.Zxid)) return Leave(s, "the leader skipped a transaction");
        return Write(s, new Append(m.Zxid, m.Txn));
    }

    /// <summary>A follower sends its leader an ACK, which says that all transactions up to <c>zxid</c> are on disk. A
    /// follower sends ACKs only if it has acknowledged NEWLEADER and is allowed to vote.</summary>
    [Rule("ZAB-BCAST-4")]
    protected virtual Step AnswerPropose(NodeState s, Zxid zxid) =>
        s.Following!.Stage >= FollowerStage.Entered && HasVote(s)
            ? new(s, [new Send(s.Vote.Candidate, new Ack(zxid))])
            : new(s, []);

    /// <summary>A leader learns which transactions are on a follower's disk. It then commits the transactions that a
    /// quorum has on disk.</summary>
    [Rule("ZAB-BCAST-5")]
    protected virtual Step OnAck(NodeState s, NodeId from, Ack m)
    {
        if (LearnerOf(s, from) is not { Stage: >= LearnerStage.Synchronized } learner)
            return Ignore(s, "the sender hasn't acknowledged NEWLEADER");
        if (m.Zxid <= learner.Position) return Ignore(s, "the sender has already acknowledged this transaction");
        return AdvanceCommit(With(s, learner with { Position = m.Zxid, HasVote = true }));
    }

    /// <summary>Returns whether this leader is allowed to commit transactions. A quorum must first have the leader's
    /// initial history on disk.</summary>
    [Rule("ZAB-BCAST-6")]
    protected virtual bool MayCommit(NodeState s) => s.IsEstablished;

    /// <summary>Returns the zxid up to which the leader can commit. A transaction can be committed once a quorum of
    /// servers has written it to disk. The leader counts as one of these servers only if its own write has
    /// finished.</summary>
    [Rule("ZAB-BCAST-5")]
    protected virtual Zxid CommitPoint(NodeState s)
    {
        var point = s.Committed;
        if (s.Leading!.Position > point && IsQuorum(s, Holders(s, s.Leading.Position))) point = s.Leading.Position;
        foreach (var learner in s.Leading.Learners)
        {
            if (learner.Position > point
                && learner.Stage >= LearnerStage.Synchronized
                && IsQuorum(s, Holders(s, learner.Position)))
                point = learner.Position;
        }

        return point;
    }

    /// <summary>Returns the servers that have all transactions up to this zxid on disk.</summary>
    protected NodeId[] Holders(NodeState s, Zxid zxid)
    {
        var term = s.Leading!;
        var (count, holders) = (0, new NodeId[1 + term.Learners.Length]);
        if (term.Position >= zxid) holders[count++] = Self;
        foreach (var learner in term.Learners)
        {
            if (learner.Stage >= LearnerStage.Synchronized && learner.Position >= zxid) holders[count++] = learner.Id;
        }

        return count == holders.Length ? holders : holders[..count];
    }

    /// <summary>Commits the transactions that have reached the disks of a quorum. The leader sends COMMIT to every
    /// follower that serves clients.</summary>
    [Rule("ZAB-BCAST-5"), Rule("ZAB-BCAST-6")]
    protected virtual Step AdvanceCommit(NodeState s)
    {
        if (!MayCommit(s)) return new(s, []);
        var point = CommitPoint(s);
        if (point <= s.Committed) return new(s, []);
        return s.Durable.History.Members is { } members && members.At > s.Committed
            ? AdvanceChange(s, members, point)
            : CommitUpTo(s, point);
    }

    private Step CommitUpTo(NodeState s, Zxid point)
    {
        var commit = new Commit(point);
        var sends = ImmutableArray.CreateBuilder<Effect>(s.Leading!.Learners.Length);
        foreach (var learner in s.Leading.Learners)
        {
            if (learner.Stage == LearnerStage.Serving) sends.Add(new Send(learner.Id, commit));
        }

        return new Step(s with { Committed = point, Dropouts = [] }, sends.DrainToImmutable()).Then(DeliverCommitted);
    }

    /// <summary>A follower receives COMMIT, and passes the committed transactions to the ZooKeeper service, which
    /// applies them.</summary>
    [Rule("ZAB-BCAST-7")]
    protected virtual Step OnCommit(NodeState s, NodeId from, Commit m)
    {
        if (!IsLeader(s, from) || s.Following!.Stage != FollowerStage.Serving)
            return Ignore(s, "this server doesn't serve clients under the sender");
        if (m.Zxid <= s.Committed) return Ignore(s, "this server already knows that the transaction is committed");
        if (m.Zxid > s.LastZxid) return Leave(s, "the leader committed a transaction that the follower never received");
        var step = DeliverCommitted(s with { Committed = m.Zxid });
        return s.Durable.HasVote ? step : step.Then(RegainVote);
    }

    /// <summary>Delivers each committed transaction to the application once, in zxid order.</summary>
    [Rule("ZAB-BCAST-7")]
    protected virtual Step DeliverCommitted(NodeState s)
    {
        if (s.Committed <= s.Delivered) return new(s, []);
        var history = s.Durable.History;
        var (from, to) = (history.IndexAfter(s.Delivered), history.IndexAfter(s.Committed));
        var deliveries = new Effect[to - from];
        for (var i = from; i < to; i++)
            deliveries[i - from] = new Deliver(history.Entries[i].Zxid, history.Entries[i].Txn);
        return new(s with { Delivered = s.Committed }, ImmutableCollectionsMarshal.AsImmutableArray(deliveries));
    }
}
