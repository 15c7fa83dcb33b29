namespace Reference.Zab;

/// <summary>Synchronization, phase 2 of ZAB: the leader copies its transactions to the disks of a quorum. After that,
/// these transactions are committed.</summary>
public partial class Peer
{
    /// <summary>Once a quorum has accepted the leader's new epoch, the leader stores it as its current epoch. The
    /// leader also sends its history to the followers that have answered NEWEPOCH.</summary>
    [Rule("ZAB-DISC-8"), Rule("ZAB-SYNC-1")]
    protected virtual Step BeginSynchronization(NodeState s)
    {
        if (!MayBeginWith(s, s.Leading!.Promises, LearnerStage.Promised)) return new(s, []);
        var settled = s with
        {
            Phase = Phases.After(s.Phase, Trigger.EpochPromised),
            Leading = s.Leading with { Initial = s.LastZxid, Ahead = [] },
        };
        var step = Write(settled, new EnterEpoch(s.Leading.Epoch)).Then(new SetAlarm(Alarm.Synchronization));
        foreach (var learner in s.Leading.Learners)
        {
            if (learner.Stage == LearnerStage.Promised) step = step.Then(n => Synchronize(n, learner));
        }

        return step;
    }

    /// <summary>Sends a follower the transactions that it lacks, and then NEWLEADER. From then on, the follower also
    /// gets all new transactions.</summary>
    [Rule("ZAB-SYNC-2"), Rule("ZAB-SYNC-3")]
    protected virtual Step Synchronize(NodeState s, Learner learner) =>
        new(With(s, learner with { Stage = LearnerStage.Synchronizing, Last = Zxid.Zero, EpochEnds = [] }),
            HistoryFor(s, learner.Id, learner.Last, learner.EpochEnds, s.Epoch));

    /// <summary>Returns the messages that turn a peer's history into this server's.</summary>
    [Rule("ZAB-SYNC-2"), Rule("ZAB-SYNC-3")]
    private ImmutableArray<Effect> HistoryFor(NodeState s, NodeId to, Zxid last, ImmutableArray<Zxid> ends, int epoch)
    {
        var history = s.Durable.History;
        var common = CommonPoint(history, ends);
        var effects = ImmutableArray.CreateBuilder<Effect>();
        if (common is not { } point) effects.Add(new SendSnapshot(to) { Members = SnapshotMembers(s, s.Delivered) });
        else effects.Add(new Send(to, point == last ? new Diff(point) : new Trunc(point)));
        foreach (var entry in EntriesAfter(history, common ?? s.Delivered))
            effects.Add(new Send(to, new Propose(entry.Zxid, entry.Txn)));
        effects.Add(new Send(to, new NewLeader(epoch, history.Last)));
        return effects.ToImmutable();
    }

    /// <summary>Returns the zxid up to which the leader and the follower have the same history. Returns null if the
    /// leader must send a snapshot instead.</summary>
    /// <remarks>The method finds the last epoch that occurs in both histories. Each history has a last zxid in that
    /// epoch, and the smaller of the two is the common point.</remarks>
    [Rule("ZAB-SYNC-2")]
    protected virtual Zxid? CommonPoint(History history, ImmutableArray<Zxid> ends)
    {
        var own = history.EpochEnds();
        for (var i = ends.Length - 1; i >= 0; i--)
        {
            foreach (var end in own)
            {
                if (end.Epoch != ends[i].Epoch) continue;
                var common = end < ends[i] ? end : ends[i];
                return common < history.Base ? null : common;
            }
        }

        return null;
    }

    /// <summary>Returns all transactions after this zxid, including transactions that aren't committed yet.</summary>
    [Rule("ZAB-SYNC-3")]
    protected virtual IEnumerable<Entry> EntriesAfter(History history, Zxid zxid)
    {
        for (var i = history.IndexAfter(zxid); i < history.Entries.Count; i++) yield return history.Entries[i];
    }

    /// <summary>A follower accepts a DIFF message that starts exactly where the follower's history ends. After any
    /// other DIFF, the follower stops following its leader.</summary>
    [Rule("ZAB-SYNC-4")]
    protected virtual Step OnDiff(NodeState s, NodeId from, Diff m)
    {
        if (!AwaitsHistory(s, from)) return Ignore(s, "this server isn't waiting for the sender's history");
        return m.From == s.LastZxid
            ? StartReceiving(s)
            : Leave(s, "DIFF doesn't begin at the end of the follower's history");
    }

    /// <summary>Only a restore from a backup makes a leader forget what was committed. The host exits for this reason.
    /// </summary>
    internal const string LeaderLacksDelivered = "the leader lacks transactions that this server has applied";

    /// <summary>A follower removes the transactions that its leader doesn't have. If the follower has already applied
    /// one of them, it stops following this leader instead.</summary>
    [Rule("ZAB-SYNC-5")]
    protected virtual Step OnTrunc(NodeState s, NodeId from, Trunc m)
    {
        if (!AwaitsHistory(s, from)) return Ignore(s, "this server isn't waiting for the sender's history");
        if (m.To < s.Delivered) return Leave(s, LeaderLacksDelivered);
        if (!s.Durable.History.Contains(m.To))
            return Leave(s, "the follower can't remove what TRUNC asks it to remove");
        return TruncateTo(s, m.To).Then(StartReceiving);
    }

    /// <summary>Removes all transactions after this zxid from the disk.</summary>
    [Rule("ZAB-SYNC-5")]
    protected virtual Step TruncateTo(NodeState s, Zxid zxid) => Write(s, new Truncate(zxid));

    /// <summary>Handles a snapshot that the leader has sent to this follower. The follower discards its own
    /// transactions and application state, and continues from the snapshot.</summary>
    [Rule("ZAB-SYNC-6")]
    protected virtual Step OnSnap(NodeState s, NodeId from, Snap m)
    {
        if (!AwaitsHistory(s, from)) return Ignore(s, "this server isn't waiting for the sender's history");
        if (m.Zxid < s.Delivered) return Leave(s, "the leader's snapshot is older than the follower's service");
        return Install(s, m)
            .Then(n => StartReceiving(n with { Committed = m.Zxid, Delivered = m.Zxid }))
            .Then(new Restore(m.Zxid, m.Content));
    }

    /// <summary>Writes the snapshot to disk in one atomic step. After a crash, the disk has either the whole old
    /// history or the whole snapshot.</summary>
    [Rule("ZAB-SYNC-7")]
    protected virtual Step Install(NodeState s, Snap m) => Write(s, new InstallSnapshot(m.Zxid, m.Content));

    /// <summary>A follower begins to copy the leader's history. It changes its current epoch only when the copy is
    /// complete.</summary>
    [Rule("ZAB-SYNC-8")]
    protected virtual Step StartReceiving(NodeState s) =>
        new(s with { Following = s.Following! with { Stage = FollowerStage.Receiving } }, []);

    /// <summary>A follower has received the leader's whole history. It writes this history to disk first, and then the
    /// leader's epoch.</summary>
    [Rule("ZAB-SYNC-8")]
    protected virtual Step OnNewLeader(NodeState s, NodeId from, NewLeader m)
    {
        if (!IsLeader(s, from) || s.Following!.Stage != FollowerStage.Receiving)
            return Ignore(s, "this server isn't receiving the sender's history");
        if (m.Epoch != s.Following.Epoch || m.LastZxid != s.LastZxid)
            return Leave(s, "NEWLEADER doesn't fit the epoch and the history that the follower received");
        return Write(s with { Following = s.Following with { Stage = FollowerStage.Entering, Target = m.LastZxid } },
            new EnterEpoch(m.Epoch));
    }

    /// <summary>A follower acknowledges NEWLEADER, because it has the leader's history and epoch on disk.</summary>
    [Rule("ZAB-SYNC-9")]
    protected virtual Step AnswerNewLeader(NodeState s) =>
        new(s with { Following = s.Following! with { Stage = FollowerStage.Entered } },
            [new Send(s.Vote.Candidate, new AckNewLeader(s.Following.Epoch, s.Following.Target))]);

    /// <summary>Handles a follower's confirmation that it has written the leader's history and epoch to disk. Once a
    /// quorum has confirmed, the leader lets the follower serve clients.</summary>
    [Rule("ZAB-SYNC-10"), Rule("ZAB-SYNC-12")]
    protected virtual Step OnAckNewLeader(NodeState s, NodeId from, AckNewLeader m)
    {
        if (LearnerOf(s, from) is not { Stage: LearnerStage.Synchronizing } learner)
            return Ignore(s, "the sender has no NEWLEADER to acknowledge");
        if (!IsOfThisTerm(s, m)) return Ignore(s, "the sender acknowledges another epoch");

        if (!learner.HasVote)
            return OnNonVoterSynchronized(With(s, learner with { Stage = LearnerStage.Synchronized }));
        var synchronized = With(s, learner with { Stage = LearnerStage.Synchronized, Position = m.LastZxid });
        if (s.IsEstablished) return SendUpToDate(synchronized).Then(AdvanceCommit);
        return Establish(synchronized with
        {
            Leading = synchronized.Leading! with { Acks = InsertSorted(synchronized.Leading.Acks, from) },
        });
    }

    /// <summary>Returns whether the follower's acknowledgement is for the leader's present epoch.</summary>
    [Rule("ZAB-SYNC-10")]
    protected virtual bool IsOfThisTerm(NodeState s, AckNewLeader m) => m.Epoch == s.Leading!.Epoch;

    /// <summary>A leader is established when a quorum has the leader's history and epoch on disk. The history is then
    /// committed, and the leader begins to serve clients.</summary>
    [Rule("ZAB-SYNC-11")]
    protected virtual Step Establish(NodeState s)
    {
        if (s.Phase != Phase.Synchronization || !IsQuorum(s, s.Leading!.Acks)) return new(s, []);
        var established = s with
        {
            Phase = Phases.After(s.Phase, Trigger.QuorumSynchronized),
            Committed = s.Leading.Initial,
            Dropouts = [],
        };
        return DeliverCommitted(established)
            .Then(SendUpToDate)
            .Then(new Activate(s.Leading.Epoch, Self), new SetAlarm(Alarm.Heartbeat), new SetAlarm(Alarm.QuorumCheck))
            .Then(ProveQuorum)
            .Then(AdmitObservers)
            .Then(n => n.Durable.History.Members is { IsJoint: true } ? CompleteChange(n) : new(n, []));
    }

    /// <summary>An established leader sends UPTODATE to every follower that has acknowledged NEWLEADER. The message
    /// contains the last committed zxid.</summary>
    [Rule("ZAB-SYNC-12")]
    protected virtual Step SendUpToDate(NodeState s)
    {
        var step = new Step(s, []);
        foreach (var learner in s.Leading!.Learners)
        {
            if (learner.Stage != LearnerStage.Synchronized) continue;
            step = new Step(With(step.State, learner with { Stage = LearnerStage.Serving }), step.Effects)
                .Then(new Send(learner.Id, new UpToDate(s.Committed)));
        }

        return step;
    }

    /// <summary>A follower learns that its leader is established. The follower applies the committed transactions, and
    /// begins to serve clients.</summary>
    [Rule("ZAB-SYNC-13")]
    protected virtual Step OnUpToDate(NodeState s, NodeId from, UpToDate m)
    {
        if (!IsLeader(s, from) || s.Following!.Stage != FollowerStage.Entered)
            return Ignore(s, "this server isn't waiting for the sender's UPTODATE");
        var serving = s with
        {
            Phase = Phases.After(s.Phase, Trigger.QuorumSynchronized),
            Following = s.Following with { Stage = FollowerStage.Serving },
            Committed = m.Committed,
        };
        var step = DeliverCommitted(serving);
        return AwaitsVoteToServe(s) ? step : step.Then(new Activate(s.Following.Epoch, from));
    }

    /// <summary>A server returns to the election if copying the leader's history takes too long.</summary>
    [Rule("ZAB-BEAT-4")]
    protected virtual Step OnSynchronizationLimit(NodeState s) =>
        s.Phase == Phase.Synchronization
            ? Leave(s, "synchronization took longer than initLimit")
            : Ignore(s, "synchronization is over");

    private static bool AwaitsHistory(NodeState s, NodeId from) =>
        IsLeader(s, from) && s.Following is { Stage: FollowerStage.Awaiting, HasSentHistory: false };
}
