namespace Reference.Zab;

/// <summary>The rules for servers whose disks come from a backup. Such a server starts without a vote, and normally
/// earns it from a leader, like one with an empty disk. But if most voters are restored, no leader can arise that way.
/// So they vote once all voters run, and their leader compares its history with everybody's.</summary>
/// <remarks>The proofs know no restored disk, so only searches and tests check these rules.</remarks>
public partial class Peer
{
    /// <summary>Must exceed the number of elections that can happen while a backup is taken.</summary>
    private const int EpochsSkippedAfterRestore = 1000;

    /// <summary>A restored server gains its vote once every other voter says that it has no leader.</summary>
    /// <remarks>A leader or candidate from before the restore may rely on a promise that this server has forgotten.
    /// All of those have then given up.</remarks>
    [Rule("ZAB-VOTE-5")]
    protected virtual Step GainVoteAfterRestore(NodeState s) =>
        OtherVoters(s).All(voter => s.Ballots.TryGetValue(voter, out var ballot) && HasNoLeader(ballot))
            ? Write(s, new GainVote())
            : new(s, []);

    /// <summary>Returns whether a leader may begin its epoch with these servers. They must be a quorum without the
    /// restored ones, or else a quorum that leaves out no voter.</summary>
    /// <param name="s">The leader's state.</param>
    /// <param name="servers">Servers that have a vote.</param>
    /// <param name="stage">A follower without a vote isn't left out if it has reached this stage.</param>
    [Rule("ZAB-VOTE-6")]
    protected virtual bool MayBeginWith(NodeState s, ImmutableArray<NodeId> servers, LearnerStage stage) =>
        IsQuorum(s, servers.Except(s.Leading!.Restored))
        || (IsQuorum(s, servers) && OtherVoters(s).All(voter =>
            servers.Contains(voter) || (LearnerOf(s, voter) is { HasVote: false } learner && learner.Stage >= stage)));

    /// <summary>Returns whether a leader must compare its history with that of a follower without a vote. A restored
    /// follower may have joined before it could gain its vote, and yet have the best copy.</summary>
    [Rule("ZAB-VOTE-6")]
    private bool MustCompareWith(NodeState s, NodeId follower) =>
        s.Phase == Phase.Discovery && s.Leading!.Restored.Contains(follower)
        && !IsQuorum(s, Voters(s.Leading).Select(l => l.Id).Append(Self).Except(s.Leading.Restored));

    /// <summary>Returns the last epoch that a new leader must treat as used. An observer or a client may have seen an
    /// epoch that no voter's backup has.</summary>
    [Rule("ZAB-VOTE-7")]
    private static int LastUsedEpoch(Durable disk) =>
        disk.AcceptedEpoch + (disk.IsRestored ? EpochsSkippedAfterRestore : 0);

    private IEnumerable<NodeId> OtherVoters(NodeState s)
    {
        var members = MembersOf(s);
        return members.Voters.Union(members.Former).Remove(Self).Where(members.Counts);
    }
}
