using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

#pragma warning disable CS0618 // the rules for rounds are obsolete everywhere but here

namespace Reference.Worlds.Ensembles;

/// <summary>Bug A19: servers elect as ZooKeeper does. In numbered rounds, they pass on the best vote that they have
/// heard, whether or not its candidate reaches a quorum. That works while all running servers reach each other. If only
/// some links fail, the votes can stay split for ever.</summary>
/// <remarks>Source: ZooKeeper's class of this name; Ng, Haridi and Carbone, "Omni-Paxos" (EuroSys 2023).</remarks>
public class FastLeaderElection(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <summary>Any connected server is a candidate, unless it has said that it can't lead.</summary>
    protected override bool MayVoteFor(NodeState s, NodeId candidate) =>
        candidate == Self || (s.Connected.Contains(candidate) && !IsJoining(s, candidate));

    /// <summary>Each round begins with a server's vote for itself.</summary>
    protected override Step StartRound(NodeState s, int round) =>
        Cast(s with { Round = round }, OwnVote(s)).Then(new SetAlarm(Alarm.ElectionResend)).Then(Decide);

    /// <summary>A server takes up a later round and a better vote, and answers any other with its own.</summary>
    protected override Step OnNotification(NodeState s, NodeId from, Notification m)
    {
        if (s.Phase != Phase.Election) return base.OnNotification(s, from, m);
        s = WithBallot(s, from, m);
        if (m.Vote.Candidate == Self && m.Round >= s.Round && HasVote(s) && IsBetter(m.Vote, OwnVote(s)))
            return StartRound(s, m.Round + 1);
        if (HasCandidateLostData(s)) return StartRound(s, s.Round + 1);
        if (m.Standing != Standing.Looking || !HasVote(s) || s.IsStalled || !IsAskedToVote(s, m)) return Decide(s);

        var held = m.Round > s.Round ? OwnVote(s) : s.Vote;
        var best = IsBetter(m.Vote, held) && MayVoteFor(s, m.Vote.Candidate) ? m.Vote : held;
        if (m.Round > s.Round || (m.Round == s.Round && best != s.Vote))
            return Cast(s with { Round = m.Round }, best).Then(Decide);
        var needsAnswer = m.Round < s.Round || IsBetter(s.Vote, m.Vote);
        return new Step(s, needsAnswer ? [new Send(from, BallotOf(s))] : []).Then(Decide);
    }

    /// <summary>A server takes back a vote only by beginning the next round.</summary>
    protected override Step Decide(NodeState s) =>
        s.Phase == Phase.Election && s.Vote.Candidate != Self && !s.Connected.Contains(s.Vote.Candidate)
            ? StartRound(s, s.Round + 1)
            : base.Decide(s);

    private protected override Vote ChooseVote(NodeState s) => s.Vote;

    /// <summary>Only the votes of this round count.</summary>
    protected override ImmutableSortedSet<NodeId> Supporters(NodeState s) =>
    [
        Self,
        .. s.Ballots.Where(b => b.Value.Standing != Standing.Joining && CountsInRound(s, b.Value)
            && b.Value.Vote.Candidate == s.Vote.Candidate).Select(b => b.Key),
    ];

    /// <summary>A server follows the winner for whom it has voted, or a leader that a quorum says it follows.</summary>
    protected override Notification? LeaderToJoin(NodeState s) => s.Ballots.FirstOrDefault(b =>
        HasBegunToLead(s, b.Key) && ((b.Key, b.Value.Round) == (s.Vote.Candidate, s.Round)
            || IsQuorumOf(b.Value.Members ?? MembersOf(s), FollowersOf(s, b.Key)))).Value;

    /// <summary>A server forgets all votes with its term, and begins the next round.</summary>
    protected override Step Leave(NodeState s, string why) =>
        base.Leave(s with { Round = s.Round + 1, Ballots = s.Ballots.Clear() }, why);

    /// <summary>Failures don't lower a server's rank.</summary>
    protected override Vote OwnVote(NodeState s) => base.OwnVote(s) with { Failures = 0 };

    /// <summary>A leader never copies a follower's history.</summary>
    protected override bool MayCatchUpWith(NodeState s, NodeId follower) => false;
}
