namespace Reference.Zab;

/// <summary>Servers of older releases elect in numbered rounds, as ZooKeeper does, and count only the votes of their
/// own round. This part gives them the numbers that they expect. No vote of this server depends on one.
/// It also repeats who leads to a peer of any release that may have missed it.</summary>
public partial class Peer
{
    private const string NoRounds = "Only the subclass FastLeaderElection in Reference.Worlds calls this.";

    /// <summary>Repeats this server's vote for a peer that has begun a round, and has forgotten all votes. Such a
    /// peer takes back a vote only in a new round, so this server begins one if the peer credits it with transactions
    /// that it has lost.</summary>
    [Rule("ZAB-ELECT-3")]
    protected virtual Step EchoRound(NodeState s, Notification m, Notification? earlier)
    {
        var round = m.Vote.Candidate == Self && IsBetterByHistory(m.Vote, OwnVote(s)) ? m.Round + 1 : m.Round;
        if (s.Standing != Standing.Looking || m.Standing != Standing.Looking) return new(s, []);
        var later = s with { Round = Math.Max(round, s.Round) };
        return new(later, round > s.Round || m.Round > earlier?.Round ? NotifyAll(later) : []);
    }

    /// <summary>A server has told its peers who leads. It says so again, in the peer's round, to one that may not know
    /// it: one that begins a round, has to repeat its vote, or has yet to adopt this ensemble.</summary>
    [Rule("ZAB-ELECT-3")]
    private Step RepeatLeader(NodeState s, NodeId peer, Notification m)
    {
        var earlier = s.Ballots.GetValueOrDefault(peer);
        var isUnaware = m.Round != (earlier?.Round ?? s.Round)
            || (m.Vote, m.Standing) == (earlier?.Vote, earlier?.Standing)
            || (m.Members is not null && !HasSameFounders(s, m));
        return new(s, HasNoLeader(m) && isUnaware ? [new Send(peer, BallotOf(s) with { Round = m.Round })] : []);
    }

    [Obsolete(NoRounds)]
    protected virtual bool CountsInRound(NodeState s, Notification ballot) => ballot.Round == s.Round;

    [Obsolete(NoRounds)]
    protected virtual bool HasCandidateLostData(NodeState s) => IsJoining(s, s.Vote.Candidate);

    [Obsolete("No rule calls this. Override IsAskedToVote instead.")]
    protected virtual Step OnAskedToVote(NodeState s, Notification m) => Decide(s);

    /// <summary>Returns the servers that claim to follow the given leader. The result includes the leader itself if it
    /// claims to lead.</summary>
    protected static IEnumerable<NodeId> FollowersOf(NodeState s, NodeId leader) =>
        s.Ballots.Where(b => b.Value.Standing != Standing.Looking && b.Value.Vote.Candidate == leader)
            .Select(b => b.Key);
}
