using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Specifies which messages a follower accepts from its leader, and how the follower responds.</summary>
internal sealed partial class ServerModel
{
    /// <summary>The messages that this follower has exchanged with its leader.</summary>
    private Transcript LeaderDialog => DialogWith(Candidate);

    private bool HasBegunSync => LeaderDialog.Has<Diff>() || LeaderDialog.Has<Trunc>() || LeaderDialog.Has<Snap>();

    /// <summary>The zxid at which the leader's history ends, according to the leader's NEWLEADER message.</summary>
    private Zxid SyncEnd => LeaderDialog.Latest<NewLeader>()!.LastZxid;

    /// <summary>Returns whether the follower expects this message from its leader now. A message is unexpected if it is
    /// stale, or arrives at the wrong stage of the protocol.</summary>
    private bool FollowerExpects(Message message) => message switch
    {
        NewEpoch => !LeaderDialog.Has<NewEpoch>(),
        Diff or Trunc or Snap => LeaderDialog.Has<AckEpoch>() && !HasBegunSync,
        Propose => HasBegunSync,
        NewLeader => HasBegunSync && !LeaderDialog.Has<NewLeader>(),
        UpToDate => LeaderDialog.IsBetween<AckNewLeader, UpToDate>(),
        Commit m => LeaderDialog.Has<UpToDate>() && m.Zxid.Value > Applied,
        _ => message is Ping,
    };

    /// <summary>Returns whether a message from the leader is inconsistent with the follower's epoch or log.</summary>
    private bool ContradictsFollower(Message message) => message switch
    {
        NewEpoch m => m.Epoch < Memory.AcceptedEpoch,                           // ZAB-DISC-5
        Diff m => m.From.Value != Log.Last,                                     // ZAB-SYNC-4
        Trunc m => !Log.After(Applied).AllZxids.Contains(m.To.Value),             // ZAB-SYNC-5
        Snap m => m.Zxid.Value < Applied,                                       // ZAB-SYNC-6
        NewLeader m => m != new NewLeader(Term.Epoch, new(Log.Last)),           // ZAB-SYNC-8
        Propose m => !Zxids.AreConsecutive(Log.Last, m.Zxid.Value),             // ZAB-BCAST-3
        Commit m => m.Zxid.Value > Log.Last,                                    // ZAB-BCAST-7
        _ => false,
    };

    private void ReceiveFromLeader(Message message)
    {
        switch (message)
        {
            case NewEpoch m: Term = Term with { Epoch = m.Epoch }; break;
            case Trunc m: Store(new Truncate(m.To)); break;
            case Snap m: Install(m); break;
            case Propose m: Store(new Append(m.Zxid, m.Txn)); break;
            case NewLeader m: Store(new EnterEpoch(m.Epoch)); break;
            case UpToDate m: ApplyUpTo(m.Committed.Value); break;
            case Commit m: ApplyUpTo(m.Zxid.Value); break;
            case Ping: Send(Candidate, new Pong()); break;
        }
        if (message is UpToDate) ServeClients();
        if (message is Commit && !Memory.MayVote && Applied > SyncEnd.Value) Store(new GainVote());    // ZAB-VOTE-4
        if (Term.ServesClients) Require(new SetAlarm(Alarm.LeaderSilent));
    }

    private void Install(Snap snapshot)
    {
        Store(new InstallSnapshot(snapshot.Zxid, snapshot.Content));
        Require(new Restore(snapshot.Zxid, snapshot.Content));
        Applied = snapshot.Zxid.Value;
    }

    /// <summary>The follower responds to NEWEPOCH once the new epoch is on its disk. The response doesn't count toward
    /// a quorum if the follower isn't allowed to vote, or had already accepted this epoch (ZAB-DISC-5).</summary>
    private void AnswerNewEpoch()
    {
        if (Term.Epoch > Memory.AcceptedEpoch) Store(new AcceptEpoch(Term.Epoch));
        var isNew = Term.StartedWrites.Has<AcceptEpoch>();
        if (isNew && !Term.FinishedWrites.Has<AcceptEpoch>()) return;
        Send(Candidate, new AckEpoch(isNew && Disk.MayVote, Memory.CurrentEpoch, new(Log.Last), Log.EpochEnds));
        Require(new SetAlarm(Alarm.Synchronization));
    }

    /// <summary>Tells the leader what has reached the follower's disk (ZAB-SYNC-9, ZAB-VOTE-4, ZAB-BCAST-4).</summary>
    private void Acknowledge(ImmutableArray<Write> finished)
    {
        if (!Term.FinishedWrites.Has<EnterEpoch>()) return;
        if (!LeaderDialog.Has<AckNewLeader>()) Send(Candidate, new AckNewLeader(Term.Epoch, SyncEnd));
        if (!Disk.MayVote || Term.LastAppended <= SyncEnd.Value) return;
        if (finished.Contains(new GainVote())) Send(Candidate, new Ack(new(Math.Max(Term.LastAppended, Log.Start))));
        if (finished.Any(write => write is Append)) Send(Candidate, new Ack(new(Term.LastAppended)));
    }
}
