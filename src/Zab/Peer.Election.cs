namespace Reference.Zab;

/// <summary>Phase 0: the servers elect a leader. They exchange votes until a quorum votes for the same
/// server.</summary>
public partial class Peer
{
    /// <summary>Returns the epoch and the zxid that show how recent this server's history is. Elections compare the
    /// epoch first, and then the zxid.</summary>
    /// <remarks>An epoch that the server has only accepted doesn't count.</remarks>
    [Rule("ZAB-ELECT-1")]
    protected virtual (int CurrentEpoch, Zxid LastZxid) RecencyOf(NodeState s) => (s.Durable.CurrentEpoch, s.LastZxid);

    /// <summary>Returns this server's vote for itself. Every server votes for itself at the beginning of an
    /// election.</summary>
    [Rule("ZAB-ELECT-1")]
    protected virtual Vote OwnVote(NodeState s) => new(Self, RecencyOf(s).CurrentEpoch, RecencyOf(s).LastZxid);

    /// <summary>Returns whether the first vote is better than the second vote. The greater epoch decides. If the epochs
    /// are equal, the greater zxid decides, and then the greater server id.</summary>
    [Rule("ZAB-ELECT-2")]
    protected virtual bool IsBetter(Vote vote, Vote other) =>
        (vote.CurrentEpoch, vote.LastZxid, vote.Candidate)
            .CompareTo((other.CurrentEpoch, other.LastZxid, other.Candidate)) > 0;

    /// <summary>Returns whether a vote belongs to this server's election round. Votes of other rounds don't
    /// count.</summary>
    [Rule("ZAB-ELECT-3")]
    protected virtual bool CountsInRound(NodeState s, Notification ballot) => ballot.Round == s.Round;

    /// <summary>Returns whether this server is allowed to vote for the candidate. A server can always vote for itself.
    /// Any other candidate must be connected, and must not have reported that it can't lead, for example after data
    /// loss.</summary>
    [Rule("ZAB-ELECT-7")]
    protected virtual bool MayVoteFor(NodeState s, NodeId candidate) =>
        candidate == Self || (s.Connected.Contains(candidate) && !IsJoining(s, candidate));

    /// <summary>Returns whether this server is voting for a candidate that may have lost data, according to the
    /// candidate's own election message. Such a candidate can't win, so this server must begin the next election
    /// round.</summary>
    [Rule("ZAB-ELECT-7")]
    protected virtual bool HasCandidateLostData(NodeState s) => IsJoining(s, s.Vote.Candidate);

    /// <summary>Returns whether a received vote for this server claims more recent data than this server really has.
    /// This can happen if a crash has erased unsynced writes since the vote was cast.</summary>
    [Rule("ZAB-ELECT-7")]
    private bool OverratesThisServer(NodeState s, Notification m) =>
        m.Vote.Candidate == Self && m.Round >= s.Round && HasVote(s) && IsBetter(m.Vote, OwnVote(s));

    private Vote BetterOf(NodeState s, Vote own, Vote received) =>
        IsBetter(received, own) && MayVoteFor(s, received.Candidate) ? received : own;

    /// <summary>Returns all servers that vote for the same candidate as this server in this election round, including
    /// this server itself.</summary>
    protected virtual ImmutableSortedSet<NodeId> Supporters(NodeState s)
    {
        var agreeing = s.Ballots.Where(b =>
            b.Value.Standing != Standing.Joining
            && CountsInRound(s, b.Value)
            && b.Value.Vote.Candidate == s.Vote.Candidate);
        return [Self, .. agreeing.Select(b => b.Key)];
    }

    /// <summary>Looks for a leader that already has a quorum, so that this server can follow it. Returns the leader's
    /// notification, or null if there is no such leader.</summary>
    /// <remarks>The leader itself must report that it leads. Otherwise, stale reports from followers could make servers
    /// rejoin a dead leader again and again.</remarks>
    [Rule("ZAB-ELECT-6")]
    protected virtual Notification? LeaderToJoin(NodeState s)
    {
        foreach (var (server, ballot) in s.Ballots)
        {
            if (ballot.Standing != Standing.Leading) continue;
            var followers = FollowersOf(s, server);
            if (ballot.Members is { } theirs ? IsQuorumOf(theirs, followers) : IsQuorum(s, followers)) return ballot;
        }

        return null;
    }

    /// <summary>Returns the servers that claim to follow the given leader. The result includes the leader itself if it
    /// claims to lead.</summary>
    protected static IEnumerable<NodeId> FollowersOf(NodeState s, NodeId leader) =>
        s.Ballots.Where(b => b.Value.Standing != Standing.Looking && b.Value.Vote.Candidate == leader)
            .Select(b => b.Key);

    /// <summary>Begins an election round. The server votes for itself and sends its vote to every connected
    /// server.</summary>
    protected virtual Step StartRound(NodeState s, int round)
    {
        var looking = s with { Round = round, Vote = OwnVote(s), Settling = false, UnansweredVotes = 0 };
        return new Step(looking, [.. NotifyAll(looking), new SetAlarm(Alarm.ElectionResend)]).Then(Decide);
    }

    /// <summary>A server receives the vote of another server. What it does depends on its own role.</summary>
    [Rule("ZAB-ELECT-4"), Rule("ZAB-ELECT-8")]
    protected virtual Step OnNotification(NodeState s, NodeId from, Notification m) => s switch
    {
        { Leading: not null } => OnNotificationAsLeader(s, from, m),
        { Following: not null } => OnNotificationAsFollower(s, from, m),
        _ => OnNotificationInElection(WithBallot(s, from, m), from, m),
    };

    /// <summary>A server without a leader begins a new round if the notification shows that a candidate has lost data.
    /// Otherwise it compares the two votes, provided that both servers are voters without a leader.</summary>
    [Rule("ZAB-ELECT-4"), Rule("ZAB-ELECT-7")]
    private Step OnNotificationInElection(NodeState s, NodeId from, Notification m)
    {
        if (OverratesThisServer(s, m)) return StartRound(s, m.Round + 1);
        if (HasCandidateLostData(s)) return StartRound(s, s.Round + 1);
        if (m.Standing != Standing.Looking || !HasVote(s) || s.IsStalled) return Decide(s);

        return Abstains(s) ? OnAskedToVote(s, m) : CompareVotes(s, from, m);
    }

    /// <summary>A vote of a later round moves this server into that round. In the same round, the server adopts a
    /// better vote. It answers a worse vote, or a vote of an earlier round, with its own.</summary>
    [Rule("ZAB-ELECT-4")]
    private Step CompareVotes(NodeState s, NodeId from, Notification m) => m.Round.CompareTo(s.Round) switch
    {
        > 0 => Adopt(s, m.Round, BetterOf(s, OwnVote(s), m.Vote)),
        0 when BetterOf(s, s.Vote, m.Vote) != s.Vote => Adopt(s, m.Round, m.Vote),
        0 => IsBetter(s.Vote, m.Vote) ? AnswerVote(s, from) : Decide(s),
        < 0 => AnswerVote(s, from),
    };

    private Step AnswerVote(NodeState s, NodeId to) => new Step(s, [new Send(to, BallotOf(s))]).Then(Decide);

    /// <summary>Stores a peer's latest notification. If that peer is our candidate, it has shown that it is
    /// alive.</summary>
    private static NodeState WithBallot(NodeState s, NodeId from, Notification m) => s with
    {
        Ballots = s.Ballots.SetItem(from, m),
        UnansweredVotes = from == s.Vote.Candidate ? 0 : s.UnansweredVotes,
    };

    /// <summary>A leader receives another server's vote. If the vote shows that the leader has lost its quorum, the
    /// leader returns to the election.</summary>
    /// <remarks>A leader that still has a quorum replies only if the sender has no leader.</remarks>
    [Rule("ZAB-ELECT-8"), Rule("ZAB-ELECT-9")]
    private Step OnNotificationAsLeader(NodeState s, NodeId from, Notification m)
    {
        var updated = s with { Ballots = SupportingBallots(s, s.Ballots.SetItem(from, m)) };
        if (!IsSupported(updated))
            return ResumeElection(updated, "no quorum supports the leader").Then(n => ReplayVote(n, from, m));
        var step = new Step(s.Epoch == 0 ? updated : s, HasNoLeader(m) ? [new Send(from, BallotOf(s))] : []);
        return s is { Epoch: 0, IsBackingOff: true } ? step.Then(ChooseEpoch) : step;
    }

    /// <summary>Handles an election notification that a follower receives. If the follower's own leader reports that it
    /// has stepped down, the follower looks for a new leader. If a server without a leader sent the notification, the
    /// follower replies with its own vote.</summary>
    [Rule("ZAB-ELECT-8")]
    private Step OnNotificationAsFollower(NodeState s, NodeId from, Notification m)
    {
        if (IsLeader(s, from) && m.Standing != Standing.Leading) return ResumeElection(s, "the leader no longer leads");
        return HasNoLeader(m) ? new(s, [new Send(from, BallotOf(s))]) : Ignore(s, "this server has a leader");
    }

    /// <summary>Returns whether a quorum supports this leader. The leader's supporters are its followers and the
    /// servers that still vote for it.</summary>
    [Rule("ZAB-ELECT-9")]
    protected virtual bool IsSupported(NodeState s) =>
        IsQuorum(s, Supporters(s).Union(Voters(s.Leading!).Select(l => l.Id)));

    /// <summary>Returns the received votes that agree with this server's own vote.</summary>
    private ImmutableSortedDictionary<NodeId, Notification> SupportingBallots(
        NodeState s, ImmutableSortedDictionary<NodeId, Notification> ballots) =>
        ballots.RemoveRange(ballots.Keys.Except(Supporters(s with { Ballots = ballots })));

    /// <summary>Called when a vote from another server has just made this server step down as leader. This server is
    /// now electing a leader again, so it processes the vote like any other vote in that election.</summary>
    private Step ReplayVote(NodeState s, NodeId from, Notification m) =>
        s.Phase == Phase.Election && s.Connected.Contains(from) ? OnNotification(s, from, m) : new(s, []);

    /// <summary>Makes this server stop leading or following, and return to the election. Normally, the server starts a
    /// new election round. If it doesn't know the new epoch yet, it stays in the same round.</summary>
    [Rule("ZAB-ELECT-9")]
    private Step ResumeElection(NodeState s, string why) => s.Epoch == 0 ? EndTerm(s, why, s.Round) : Leave(s, why);

    private Step Adopt(NodeState s, int round, Vote vote)
    {
        var adopted = s with { Round = round, Vote = vote, Settling = false, UnansweredVotes = 0 };
        return new Step(adopted, NotifyAll(adopted)).Then(Decide);
    }

    /// <summary>During an election, checks whether this server can now begin to lead or to follow a leader.</summary>
    /// <remarks>A candidate needs a quorum of votes. If all connected voters support the candidate, it leads at once.
    /// Otherwise it waits for <see cref="Alarm.ElectionSettles"/>, because a better vote may still arrive.</remarks>
    [Rule("ZAB-ELECT-5")]
    protected virtual Step Decide(NodeState s)
    {
        if (s.Phase != Phase.Election) return Ignore(s, "this server has a leader");
        if (IsGainingVote(s) || s.IsStalled) return new(s, []);
        if (LeaderToJoin(s) is { } ballot) return Follow(s with { Vote = ballot.Vote, Round = ballot.Round });
        if (!HasVote(s)) return GainVoteIfNew(s);
        if (s.Vote.Candidate != Self) return HasBegunToLead(s, s.Vote.Candidate) ? Follow(s) : new(s, []);
        if (s.IsBackingOff) return AwaitUnanimity(s);

        var supporters = Supporters(s);
        if (!IsQuorum(s, supporters)) return new(s, []);
        if (s.Connected.All(peer => supporters.Contains(peer) || IsJoining(s, peer) || IsOutsider(s, peer)))
            return Lead(s);
        return s.Settling ? new(s, []) : new(s with { Settling = true }, [new SetAlarm(Alarm.ElectionSettles)]);
    }

    /// <summary>Returns whether <c>candidate</c> has announced its victory in the current election round.</summary>
    [Rule("ZAB-ELECT-5")]
    protected virtual bool HasBegunToLead(NodeState s, NodeId candidate) =>
        s.Ballots.GetValueOrDefault(candidate) is { Standing: Standing.Leading } ballot && ballot.Round == s.Round;

    /// <summary>Called when this server has finished waiting for late votes in an election. The server becomes the
    /// leader if it still has the votes of a quorum.</summary>
    [Rule("ZAB-ELECT-5")]
    protected virtual Step OnElectionSettles(NodeState s)
    {
        if (s.Phase != Phase.Election) return Ignore(s, "this server has a leader");
        if (!HasVote(s) || s.IsStalled) return Ignore(s, "this server has no vote");
        if (s.IsBackingOff && !s.Settling) return Ignore(s, "the servers haven't agreed during the whole wait");
        var settled = s with { Settling = false };
        return s.Vote.Candidate == Self && IsQuorum(s, Supporters(s)) ? Lead(settled) : Decide(settled);
    }

    /// <summary>During an election, a server regularly repeats its vote, in case an earlier message was lost.</summary>
    [Rule("ZAB-ELECT-4")]
    protected virtual Step OnElectionResend(NodeState s)
    {
        if (s.Phase != Phase.Election) return Ignore(s, "this server has a leader");
        if (IsCandidateSilent(s)) return DropCandidate(s);

        var counted = s.Vote.Candidate != Self ? s with { UnansweredVotes = s.UnansweredVotes + 1 } : s;
        return new(counted, [.. NotifyAll(s), new SetAlarm(Alarm.ElectionResend)]);
    }

    /// <summary>Returns whether this server's candidate has stopped responding. A live candidate repeats its own vote,
    /// or answers ours. A frozen one does neither, although its operating system keeps the link open.</summary>
    /// <remarks>The timeout counts resent votes instead of elapsed time. So a server that was paused itself doesn't
    /// blame its candidate.</remarks>
    [Rule("ZAB-ELECT-7")]
    protected virtual bool IsCandidateSilent(NodeState s) =>
        s.Vote.Candidate != Self && s.UnansweredVotes >= settings.MaxUnansweredVotes;

    private Step DropCandidate(NodeState s) =>
        new Step(s, [new Disconnect(s.Vote.Candidate, "the candidate has been silent for longer than syncLimit")])
            .Then(n => OnDisconnected(n, s.Vote.Candidate));

    /// <summary>This server has won the election. The server begins to lead, and tells every connected
    /// server.</summary>
    [Rule("ZAB-ELECT-8")]
    protected virtual Step Lead(NodeState s)
    {
        var leading = s with
        {
            Phase = Phases.After(s.Phase, Trigger.LeaderDecided),
            Leading = new(0, s.Durable.AcceptedEpoch, [], [], [], Zxid.Zero, Zxid.Zero),
            Settling = false,
            Ballots = SupportingBallots(s, s.Ballots),
        };
        var step = new Step(leading, [.. NotifyAll(leading), new SetAlarm(Alarm.Discovery)]);
        return (s.IsBackingOff ? step.Then(BackoffTimer) : step).Then(ChooseEpoch);
    }

    /// <summary>This server becomes a follower of the candidate that it voted for. It sends CEPOCH to the new leader,
    /// and tells all other connected servers whom it follows.</summary>
    [Rule("ZAB-ELECT-8")]
    protected virtual Step Follow(NodeState s)
    {
        var following = s with
        {
            Phase = Phases.After(s.Phase, Trigger.LeaderDecided),
            Following = new(FollowerStage.Asking, 0, Zxid.Zero),
            Settling = false,
            Ballots = ImmutableSortedDictionary<NodeId, Notification>.Empty,
        };
        var others = following with { Connected = s.Connected.Remove(s.Vote.Candidate) };
        return SendCEpoch(following).Then([.. NotifyAll(others), new SetAlarm(Alarm.Discovery)]);
    }

    private Notification BallotOf(NodeState s) => new(s.Vote, s.Round, Abstains(s) ? Standing.Joining : s.Standing)
    {
        HasAcceptedEpoch = s.Durable.HasPast,
        Members = MembersOf(s),
    };

    private bool Abstains(NodeState s) => s.Phase == Phase.Election && s.Vote.Candidate == Self && !MayLead(s);

    private static bool HasNoLeader(Notification m) => m.Standing is Standing.Looking or Standing.Joining;

    private static bool IsJoining(NodeState s, NodeId peer) =>
        s.Ballots.TryGetValue(peer, out var ballot) && ballot.Standing == Standing.Joining;

    private ImmutableArray<Effect> NotifyAll(NodeState s)
    {
        var notification = BallotOf(s);
        return [.. s.Connected.Select(peer => new Send(peer, notification))];
    }
}
