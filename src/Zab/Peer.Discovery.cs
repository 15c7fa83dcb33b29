namespace Reference.Zab;

/// <summary>Phase 1 of ZAB: the leader chooses a new epoch, and a quorum of servers promises to reject leaders of
/// earlier epochs. None of these servers may have a more recent history than the leader.</summary>
public partial class Peer
{
    /// <summary>A follower sends its accepted epoch to its leader.</summary>
    [Rule("ZAB-DISC-1")]
    protected virtual Step SendCEpoch(NodeState s)
    {
        var epoch = new CEpoch(s.Durable.AcceptedEpoch) { HasVote = HasVote(s), IsRestored = s.Durable.IsRestored };
        return new(s, [new Send(s.Vote.Candidate, epoch)]);
    }

    /// <summary>A leader learns the accepted epoch of a new follower. When the leader knows the accepted epochs of a
    /// quorum, it chooses a new epoch.</summary>
    [Rule("ZAB-DISC-2"), Rule("ZAB-DISC-3")]
    protected virtual Step OnCEpoch(NodeState s, NodeId from, CEpoch m)
    {
        if (s.Leading is not { } term) return Ignore(s, "this server doesn't lead");
        if (LearnerOf(s, from) is not null) return Ignore(s, "the sender has already sent CEPOCH on this link");
        if (HasLaterEpoch(term, m))
            return Write(s, new AcceptEpoch(m.AcceptedEpoch))
                .Then(n => Leave(n, "a follower has promised a later epoch"));

        var learner = new Learner(from, LearnerStage.Joined, Zxid.Zero, WasHeardFrom: true, Zxid.Zero, [])
        {
            HasVote = m.HasVote,
        };
        var joined = With(s, learner);
        return ChooseEpoch(joined with
        {
            Leading = joined.Leading! with
            {
                MaxAccepted = Math.Max(term.MaxAccepted, m.AcceptedEpoch),
                Restored = m.IsRestored ? term.Restored.Add(from) : term.Restored,
            },
        });
    }

    /// <summary>Returns whether a follower has accepted a later epoch than the leader's epoch. Such a follower can't
    /// join the leader, so the leader steps down.</summary>
    [Rule("ZAB-DISC-3")]
    protected virtual bool HasLaterEpoch(Leading term, CEpoch m) => term.Epoch != 0 && m.AcceptedEpoch > term.Epoch;

    /// <summary>A leader chooses a new epoch when it knows the accepted epochs of a quorum. The leader writes the new
    /// epoch to disk before it sends the epoch to its followers.</summary>
    [Rule("ZAB-DISC-2"), Rule("ZAB-DISC-4")]
    protected virtual Step ChooseEpoch(NodeState s)
    {
        var term = s.Leading!;
        if (term.Epoch != 0) return term.CatchUp is null ? ProposeEpoch(s) : new(s, []);
        if (!MayBeginWith(s, [Self, .. Voters(term).Select(l => l.Id)], LearnerStage.Joined)) return new(s, []);
        if (AwaitsPeers(s)) return new(s, []);
        var epoch = EpochAfter(term.MaxAccepted);
        var chosen = s with { Leading = term with { Epoch = epoch }, Settling = false };
        return Write(chosen, new AcceptEpoch(epoch));
    }

    /// <summary>Returns a new epoch for the leader. The new epoch is later than every epoch that the leader or one of
    /// its followers has accepted.</summary>
    [Rule("ZAB-DISC-2")]
    protected virtual int EpochAfter(int accepted) => accepted + 1;

    /// <summary>The leader sends NEWEPOCH to the followers that are waiting for it. Does nothing if the new epoch isn't
    /// on the leader's disk yet.</summary>
    [Rule("ZAB-DISC-4")]
    protected virtual Step ProposeEpoch(NodeState s) =>
        s.Leading!.Promises.Contains(Self) ? SendNewEpoch(s, id => s.IsEstablished || !IsOutsider(s, id)) : new(s, []);

    /// <summary>Sends NEWEPOCH to every follower that has sent CEPOCH and still waits for a response.</summary>
    protected static Step SendNewEpoch(NodeState s) => SendNewEpoch(s, _ => true);

    private static Step SendNewEpoch(NodeState s, Func<NodeId, bool> isMeant)
    {
        var step = new Step(s, []);
        foreach (var learner in s.Leading!.Learners)
        {
            if (learner.Stage != LearnerStage.Joined || !isMeant(learner.Id)) continue;
            step = new Step(With(step.State, learner with { Stage = LearnerStage.Asked }), step.Effects)
                .Then(new Send(learner.Id, new NewEpoch(s.Leading.Epoch)));
        }

        return step;
    }

    /// <summary>A follower accepts the leader's epoch unless it has already accepted a later epoch. The follower writes
    /// the epoch to disk before it responds.</summary>
    /// <remarks>A follower may join an epoch that it accepted before, but it doesn't promise this epoch again. The
    /// earlier promise may have been for another leader.</remarks>
    [Rule("ZAB-DISC-5")]
    protected virtual Step OnNewEpoch(NodeState s, NodeId from, NewEpoch m)
    {
        if (!IsLeader(s, from)) return Ignore(s, "the sender is not this server's leader");
        if (s.Following!.Stage != FollowerStage.Asking) return Ignore(s, "this server isn't waiting for NEWEPOCH");

        var withEpoch = s with { Following = s.Following with { Epoch = m.Epoch } };
        if (m.Epoch > s.Durable.AcceptedEpoch)
            return Write(
                withEpoch with { Following = withEpoch.Following with { Stage = FollowerStage.Promising } },
                new AcceptEpoch(m.Epoch));
        if (m.Epoch == s.Durable.AcceptedEpoch) return AnswerNewEpoch(withEpoch, promised: false);
        return Leave(s, "the leader's epoch is earlier than the last epoch that the follower accepted");
    }

    /// <summary>A follower responds to NEWEPOCH with ACKEPOCH, and then waits for the leader's history.</summary>
    [Rule("ZAB-DISC-5")]
    protected virtual Step AnswerNewEpoch(NodeState s, bool promised)
    {
        var answered = s with
        {
            Phase = Phases.After(s.Phase, Trigger.EpochPromised),
            Following = s.Following! with { Stage = FollowerStage.Awaiting },
        };
        return new(answered,
            [new Send(s.Vote.Candidate, AckEpochOf(s, promised && HasVote(s))), new SetAlarm(Alarm.Synchronization)]);
    }

    /// <summary>Creates the message in which a follower reports its history to the leader. The reported history
    /// includes transactions that are still being written to disk.</summary>
    [Rule("ZAB-DISC-6")]
    protected virtual AckEpoch AckEpochOf(NodeState s, bool promised) =>
        new(promised, s.Durable.CurrentEpoch, s.LastZxid, s.Durable.History.EpochEnds());

    /// <summary>A leader receives a follower's response to NEWEPOCH. If a voting follower has a more recent history,
    /// the leader steps down or prepares to catch up.</summary>
    /// <remarks>During discovery, the leader counts the follower's promise to join the epoch. In later phases, the
    /// leader synchronizes the follower immediately.</remarks>
    [Rule("ZAB-DISC-7"), Rule("ZAB-DISC-8")]
    protected virtual Step OnAckEpoch(NodeState s, NodeId from, AckEpoch m)
    {
        if (LearnerOf(s, from) is not { Stage: LearnerStage.Asked } learner)
            return Ignore(s, "the sender has no NEWEPOCH to answer");
        if (s.Leading!.CatchUp is not null) return Ignore(s, "the leader has given up its epoch");
        if (learner.HasVote && IsAhead(s, m) && (m.CurrentEpoch >= s.Leading.Epoch || !MayCatchUpWith(s, from)))
            return Leave(s, "a follower has a more recent history than the leader");
        if (!learner.HasVote && IsAhead(s, m) && MustCompareWith(s, from))
            return Leave(s, "a restored follower has a more recent history than the leader");

        var updated = With(s, learner with
        {
            Stage = LearnerStage.Promised,
            Last = m.LastZxid,
            EpochEnds = m.EpochEnds,
        });
        if (m.Promised && s.Phase == Phase.Discovery)
        {
            var term = updated.Leading!;
            term = IsAhead(s, m)
                ? WithFollowerAhead(term, from, m)
                : term with { Promises = InsertSorted(term.Promises, from) };
            updated = updated with { Leading = term };
        }
        if (s.Phase != Phase.Discovery) return Synchronize(updated, LearnerOf(updated, from)!);
        return IsEpochRejected(updated) ? GiveUpEpoch(updated) : BeginSynchronization(updated);
    }

    /// <summary>Returns whether a follower's history is more recent than the leader's history. In that case, the leader
    /// could lack committed transactions.</summary>
    [Rule("ZAB-DISC-7")]
    protected virtual bool IsAhead(NodeState s, AckEpoch m) => (m.CurrentEpoch, m.LastZxid).CompareTo(RecencyOf(s)) > 0;

    /// <summary>Returns whether a new leader must step down because too few servers will join its epoch. The leader
    /// waits until a quorum has answered its NEWEPOCH message. It then adds up the servers that have promised to join
    /// and the connected voters that haven't answered yet. If the total is less than a quorum, the result is
    /// true.</summary>
    /// <remarks>A follower promises an epoch only once. If its link breaks before the promise arrives, the follower
    /// comes back and answers without a promise. A leader with failures waits for all answers, because the slowest
    /// follower may be the only one that can send its history.</remarks>
    [Rule("ZAB-DISC-9")]
    protected virtual bool IsEpochRejected(NodeState s)
    {
        var answered = Voters(s.Leading!).Where(l => l.Stage == LearnerStage.Promised).Select(l => l.Id);
        var awaited = Voters(s.Leading!).Where(l => l.Stage != LearnerStage.Promised).Select(l => l.Id);
        if (s.Failures > 0 && awaited.Any(MembersOf(s).Counts)) return false;
        return IsQuorum(s, [Self, .. answered])
            && !MayBeginWith(s, [.. s.Leading!.Promises, .. awaited], LearnerStage.Joined);
    }

    /// <summary>A server returns to the election if the leader and its followers don't agree on an epoch in
    /// time.</summary>
    [Rule("ZAB-BEAT-4")]
    protected virtual Step OnDiscoveryLimit(NodeState s) =>
        s.Phase == Phase.Discovery ? Leave(s, "discovery took longer than initLimit") : Ignore(s, "discovery is over");
}
