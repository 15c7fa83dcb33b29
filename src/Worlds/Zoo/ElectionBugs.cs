using Reference.Worlds.Ensembles;
using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Worlds.Zoo;

/// <summary>Bug A1: half of the servers count as a quorum, for example two of four. So there can be two leaders in the
/// same epoch.</summary>
/// <remarks>Source: a common off-by-one error.</remarks>
public class HalfIsAQuorum(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool HasQuorum(IEnumerable<NodeId> servers) =>
        2 * Members.Intersect(servers).Count >= Members.Count;
}

/// <summary>Bug A2: a leader counts acknowledgements instead of servers. If a follower reconnects and acknowledges
/// again, the leader counts this follower twice, and leads without a quorum.</summary>
/// <remarks>Source: textbooks, which say that a leader must record which servers have acknowledged.</remarks>
public class RepeatedVoteCounts(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool HasQuorum(IEnumerable<NodeId> servers) =>
        servers.Count(Members.Contains) > Members.Count / 2;
}

/// <summary>Bug A3: the server with the greatest id wins the election, even if it lacks transactions. The other servers
/// then refuse this leader again and again.</summary>
/// <remarks>Source: the ZAB paper, which demands the most recent history of an elected leader.</remarks>
public class VoteByIdOnly(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool IsBetter(Vote vote, Vote other) => vote.Candidate > other.Candidate;
}

/// <summary>Bug A4: servers compare votes only by their last zxid, and ignore the current epoch. So a server with old,
/// uncommitted transactions wins against servers in a later epoch.</summary>
/// <remarks>Source: ZOOKEEPER-1082.</remarks>
public class VoteByZxidAlone(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool IsBetter(Vote vote, Vote other) =>
        (vote.LastZxid, vote.Candidate).CompareTo((other.LastZxid, other.Candidate)) > 0;
}

/// <summary>Bug A5: votes from earlier rounds of an election still count. So a server can win with outdated votes,
/// although a voter has more recent transactions.</summary>
/// <remarks>Source: ZOOKEEPER-975, -1514.</remarks>
public class IgnoresRounds(PeerSettings settings) : FastLeaderElection(settings)
{
    /// <inheritdoc/>
#pragma warning disable CS0672 // this election has rounds
    protected override bool CountsInRound(NodeState s, Notification ballot) => ballot.Standing == Standing.Looking;
#pragma warning restore CS0672
}

/// <summary>Bug A6: a server joins any leader that a quorum claims to follow, even if this leader is dead. So the
/// former followers of a dead leader join it again and again.</summary>
/// <remarks>Source: ZOOKEEPER-159, -3537.</remarks>
public class TrustsVotesFromOutside(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override Notification? LeaderToJoin(NodeState s)
    {
        foreach (var ballot in s.Ballots.Values)
        {
            if (ballot.Standing != Standing.Looking && HasQuorum(FollowersOf(s, ballot.Vote.Candidate))) return ballot;
        }

        return base.LeaderToJoin(s);
    }
}

/// <summary>Bug A13: an elected server continues to lead after its voters have chosen another candidate. The server
/// then waits alone for followers until the timeout <c>initLimit</c> ends.</summary>
/// <remarks>Source: this project. ZooKeeper's leader also waits for <c>initLimit</c>.</remarks>
public class LeadsOnOldVotes(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool IsSupported(NodeState s) => true;
}

/// <summary>Bug A14: a server follows a candidate that hasn't begun to lead. If this candidate then votes for another
/// server, the follower waits for a leader that never leads.</summary>
/// <remarks>Source: this project. ZooKeeper's followers try to connect for a few seconds.</remarks>
public class FollowsACandidate(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool HasBegunToLead(NodeState s, NodeId candidate) =>
        base.HasBegunToLead(s, candidate)
        || (candidate == s.Vote.Candidate && HasQuorum(Supporters(s)) && s.Connected.IsSubsetOf(Supporters(s)));
}

/// <summary>Bug A15: a leader that has lost all its followers doesn't step down until the <c>syncLimit</c> timeout
/// expires. As a result, the servers take too long to agree on a leader again.</summary>
/// <remarks>Source: this project.</remarks>
public class StaysWithoutFollowers(PeerSettings settings) : Peer(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool IsSupported(NodeState s) => s.IsEstablished || base.IsSupported(s);
}

/// <summary>Bug A16: a leader that has stepped down can win again at once. If it always wins before it hears of a
/// better candidate, and then steps down when that candidate joins it, the election never ends.</summary>
/// <remarks>Source: this project.</remarks>
internal class NeverBacksOff(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override bool BacksOffAfter(NodeState s) => false;
}

/// <summary>Bug A17: a server votes for its candidate for as long as their link is open. If that candidate freezes, the
/// election never ends.</summary>
/// <remarks>Source: this project.</remarks>
internal class WaitsForFrozenCandidate(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override Step OnElectionResend(NodeState s) => base.OnElectionResend(s with { UnansweredVotes = 0 });
}

/// <summary>Bug A18: a leader whose followers' links have broken stays in office until a timeout, and its clients wait
/// that long.</summary>
/// <remarks>Source: this project.</remarks>
internal class IgnoresLostLinks(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override Step OnLeaderLosesLink(NodeState s) => new(s, []);
}
