namespace Reference.Zab;

/// <summary>Phase 0: the servers elect a leader. Each server that has links to a quorum is a candidate, and each server
/// votes for the best candidate to which it has a link. So the best candidate of all gets a quorum of votes.</summary>
/// <remarks>A vote depends only on the open links, and on the last notification that came over each. Nobody passes on
/// what it has heard of others, so nothing outdated can circulate, and the election needs no rounds.</remarks>
public partial class Peer
{
    /// <summary>Returns the epoch and the zxid that show how recent this server's history is. Elections compare the
    /// epoch first, and then the zxid.</summary>
    /// <remarks>An epoch that the server has only accepted doesn't count.</remarks>
    [Rule("ZAB-ELECT-1")]
    protected virtual (int CurrentEpoch, Zxid LastZxid) RecencyOf(NodeState s) => (s.Durable.CurrentEpoch, s.LastZxid);

    /// <summary>Returns this server's vote for itself.</summary>
    [Rule("ZAB-ELECT-1")]
    protected virtual Vote OwnVote(NodeState s) =>
        new(Self, RecencyOf(s).CurrentEpoch, RecencyOf(s).LastZxid) { Failures = s.Failures };

    /// <summary>Returns whether the first vote is better than the second vote. Fewer failures decide, then the
    /// greater epoch, then the greater zxid, and then the greater server id.</summary>
    [Rule("ZAB-ELECT-2")]
    protected virtual bool IsBetter(Vote vote, Vote other) =>
        (-vote.Failures, vote.CurrentEpoch, vote.LastZxid, vote.Candidate)
            .CompareTo((-other.Failures, other.CurrentEpoch, other.LastZxid, other.Candidate)) > 0;

    private bool IsBetterByHistory(Vote vote, Vote other) => IsBetter(vote with { Failures = other.Failures }, other);

    /// <summary>Returns whether a server is a candidate. This server is one if it has links to a quorum of servers that
    /// can vote. A peer is one if it votes for itself.</summary>
    [Rule("ZAB-ELECT-7")]
    protected virtual bool MayVoteFor(NodeState s, NodeId candidate) => candidate == Self
        ? IsQuorum(s, s.Connected.Where(peer => CanCountOn(s, peer)).Append(Self))
        : s.Ballots.GetValueOrDefault(candidate) is { Standing: Standing.Looking, Vote.IsBlank: false } ballot
            && ballot.Vote.Candidate == candidate;

    /// <summary>Returns whether a peer would vote for this server if it were the best candidate.</summary>
    [Rule("ZAB-ELECT-7")]
    private bool CanCountOn(NodeState s, NodeId peer) => s.Ballots.GetValueOrDefault(peer) switch
    {
        null => !s.Dropouts.Contains(peer),
        { CanVote: false } => false,
        { Standing: Standing.Joining } => VotesIfAsked(s, peer),
        { Standing: Standing.Following, Members: { } theirs } => theirs.Counts(peer) || theirs.At <= MembersOf(s).At,
        _ => true,
    };

    internal bool CanWin(NodeState s) => HasVote(s) && MayVoteFor(s, Self);

    /// <summary>Returns the vote for the best candidate, or a blank vote if there is no candidate.</summary>
    [Rule("ZAB-ELECT-7")]
    private protected virtual Vote ChooseVote(NodeState s)
    {
        if (!HasVote(s) || s.IsStalled) return OwnVote(s);
        var best = MayLead(s) && MayVoteFor(s, Self) ? OwnVote(s) : Vote.Blank(Self);
        foreach (var (peer, ballot) in s.Ballots)
        {
            if (MayVoteFor(s, peer) && IsAskedToVote(s, ballot) && (best.IsBlank || IsBetter(ballot.Vote, best)))
                best = ballot.Vote;
        }

        return best.IsBlank && !MayLead(s) ? OwnVote(s) : best;
    }

    private Step StartElection(NodeState s) => StartRound(s, s.Round);

    /// <summary>Begins an election. The server sends its vote to every connected server. Only peers that elect in
    /// rounds read the number.</summary>
    [Rule("ZAB-ELECT-4")]
    protected virtual Step StartRound(NodeState s, int round) =>
        Cast(s with { Round = round }, ChooseVote(s)).Then(new SetAlarm(Alarm.ElectionResend)).Then(Decide);

    private protected Step Cast(NodeState s, Vote vote)
    {
        var voting = WithoutWait(s) with { Vote = vote, UnansweredVotes = 0 };
        if (vote == OwnVote(s)) voting = voting with { Dropouts = [] };
        return new(voting, NotifyAll(voting));
    }

    /// <summary>A server keeps each peer's last notification. If it has a leader, that matters only if it shows
    /// that this leader has failed.</summary>
    [Rule("ZAB-ELECT-4"), Rule("ZAB-ELECT-6"), Rule("ZAB-ELECT-9")]
    protected virtual Step OnNotification(NodeState s, NodeId from, Notification m)
    {
        var informed = WithBallot(s, from, m);
        if (s.Phase == Phase.Election)
            return Decide(informed).Then(n => EchoRound(n, m, s.Ballots.GetValueOrDefault(from)));
        if (IsLeader(s, from) && m.Standing != Standing.Leading) return Leave(informed, "the leader no longer leads");
        if (s.Leading is not null && !IsSupported(informed))
            return Leave(s.Epoch == 0 ? Excused(informed) : informed, "no quorum supports the leader");
        return RepeatLeader(s, from, m) with { State = informed };
    }

    /// <remarks>An older release ignores failures. If this server kept them, each could vote for the other.</remarks>
    private protected static NodeState WithBallot(NodeState s, NodeId from, Notification m) => s with
    {
        Ballots = s.Ballots.SetItem(from, m),
        UnansweredVotes = from == s.Vote.Candidate ? 0 : s.UnansweredVotes,
        Failures = m.CanVote is null ? 0 : s.Failures,
    };

    /// <summary>Runs whenever a server without a leader has learned something. The server joins a leader if it knows
    /// one, and otherwise votes anew.</summary>
    [Rule("ZAB-ELECT-5")]
    protected virtual Step Decide(NodeState s)
    {
        if (s.Phase != Phase.Election) return Ignore(s, "this server has a leader");
        if (IsGainingVote(s) || s.IsStalled) return new(s, []);
        if (LeaderToJoin(s) is { } ballot) return Follow(s with { Vote = ballot.Vote });
        if (!HasVote(s)) return s.Durable.IsRestored ? GainVoteAfterRestore(s) : GainVoteIfNew(s);

        var vote = ChooseVote(s);
        return vote == s.Vote ? CountVotes(s) : Cast(s, vote).Then(CountVotes);
    }

    /// <summary>Returns the notification of a connected server that leads, or null if there is none. That server may be
    /// the only one that this server reaches, so nobody else has to confirm it.</summary>
    [Rule("ZAB-ELECT-6")]
    protected virtual Notification? LeaderToJoin(NodeState s) =>
        s.Ballots.LastOrDefault(b => HasBegunToLead(s, b.Key)).Value;

    /// <summary>Returns whether <c>candidate</c> itself has said that it leads.</summary>
    [Rule("ZAB-ELECT-6")]
    protected virtual bool HasBegunToLead(NodeState s, NodeId candidate) =>
        s.Ballots.GetValueOrDefault(candidate) is { Standing: Standing.Leading } b && b.Vote.Candidate == candidate;

    /// <summary>This server becomes a follower. It sends CEPOCH to its leader, and tells all other connected servers
    /// whom it follows.</summary>
    [Rule("ZAB-ELECT-4"), Rule("ZAB-ELECT-6")]
    protected virtual Step Follow(NodeState s)
    {
        var following = WithoutWait(s) with
        {
            Phase = Phases.After(s.Phase, Trigger.LeaderDecided),
            Following = new(FollowerStage.Asking, 0, Zxid.Zero),
            UnansweredVotes = 0,
            Dropouts = [],
        };
        return SendCEpoch(following).Then([.. NotifyAll(following), new SetAlarm(Alarm.Discovery)]);
    }

    /// <summary>During an election, a server regularly repeats its vote, which shows that it is alive.</summary>
    [Rule("ZAB-ELECT-4")]
    protected virtual Step OnElectionResend(NodeState s)
    {
        if (s.Phase != Phase.Election) return Ignore(s, "this server has a leader");
        var again = new SetAlarm(Alarm.ElectionResend);
        if (IsCandidateSilent(s))
            return new Step(s, [new Disconnect(s.Vote.Candidate, "the candidate has been silent for syncLimit"), again])
                .Then(n => OnDisconnected(n, s.Vote.Candidate));

        var counted = s with
        {
            UnansweredVotes = s.UnansweredVotes + (s.Vote.Candidate == Self ? 0 : 1),
            ResentVotes = Math.Min(s.ResentVotes + 1, settings.MaxUnansweredVotes),
        };
        return new(counted, [.. NotifyAll(s), again]);
    }

    /// <summary>Returns whether this server's candidate has stopped repeating its vote. A frozen server does that,
    /// although its operating system keeps the link open.</summary>
    /// <remarks>The timeout counts resent votes instead of elapsed time. So a server that was paused itself doesn't
    /// blame its candidate.</remarks>
    [Rule("ZAB-ELECT-7")]
    protected virtual bool IsCandidateSilent(NodeState s) =>
        s.Vote.Candidate != Self && s.UnansweredVotes >= settings.MaxUnansweredVotes;

    private protected Notification BallotOf(NodeState s) =>
        new(s.Vote, s.Round, Abstains(s) ? Standing.Joining : s.Standing)
        {
            HasAcceptedEpoch = s.Durable.HasPast,
            CanVote = HasVote(s) && s is not { IsStalled: true, Phase: Phase.Election },
            Members = MembersOf(s),
        };

    private bool Abstains(NodeState s) => s.Phase == Phase.Election && s.Vote.Candidate == Self && !MayLead(s);

    private static bool HasNoLeader(Notification m) => m.Standing is Standing.Looking or Standing.Joining;

    private protected static bool IsJoining(NodeState s, NodeId peer) =>
        s.Ballots.TryGetValue(peer, out var ballot) && ballot.Standing == Standing.Joining;

    /// <summary>A follower's leader needs no notification, because CEPOCH and ACK say the same.</summary>
    private ImmutableArray<Effect> NotifyAll(NodeState s)
    {
        var notification = BallotOf(s);
        return [.. s.Connected.Where(peer => !IsLeader(s, peer)).Select(peer => new Send(peer, notification))];
    }
}
