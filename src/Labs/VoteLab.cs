using Reference.Labs.Judging;
using Reference.Worlds.Ensembles;
using Reference.Zab;
using static Reference.Worlds.Zoo.ZooWorlds;

namespace Reference.Labs;

/// <summary>The lab <c>vote</c>: whom a server votes for, and when a candidate has won.</summary>
public interface IVote : ISolution
{
    /// <summary>Returns the epoch that a server names in its vote for itself.</summary>
    int EpochOfVote(int acceptedEpoch, int currentEpoch);

    /// <summary>Returns whether a server gives up the other vote for this one.</summary>
    bool IsBetter(Vote vote, Vote other);

    /// <summary>Returns whether a candidate counts a vote that was cast for it in that round.</summary>
    bool Counts(int roundOfVote, int ownRound);

    /// <summary>Returns whether so many of all servers may decide.</summary>
    bool IsQuorum(int count, int servers);
}

/// <summary>This lab teaches ZooKeeper's election, which has rounds.</summary>
internal sealed class VoteLab(PeerSettings settings, IVote solution, Asker asker)
    : FastLeaderElection(settings), IAsksSolution
{
    private static readonly Durable[] Disks =
    [
        Disk(1, 1, (1, 1)), Disk(3, 1, (1, 1), (1, 2), (1, 3)), Disk(2, 2, (1, 1), (1, 2)),
        Disk(2, 2, (1, 1), (1, 2), (2, 1)), Disk(1, 1, (1, 1), (1, 2)),
    ];

    public static Trials Of(IVote solution) => (examiner, checks) =>
    {
        Peer Core(PeerSettings settings) => new VoteLab(settings, solution, new(examiner, settings.Self.Value));
        ZabSetup Election(ImmutableSortedSet<int> late, params ImmutableArray<Durable> disks) =>
            EnsembleWorlds.Election(Core, crashes: 0, disks: disks, late: late, invariants: checks);
        var searches = new EnsembleSearches(Core, checks);
        return
        [
            .. from one in Disks
               from other in Disks
               select Trial.Explore("an election of 2 servers", Election([1], one, other), Stuck.InElection),
            Trial.Explore("an election of 3 servers", Election([], Disks[2], Disks[1], Disks[2]), Stuck.InElection),
            .. from servers in (int[])[3, 4, 5]
               select Trial.Walk($"an election of {servers} servers that start late", servers,
                   () => ZabWorld.Start(Election([1, 2], [.. Disks[..servers]])), Stuck.InElection, 30, steps: 100),
            searches.Walk(3, runs: 40),
            searches.Recover(),
        ];
    };

    public IEnumerable<string> AnswersIn(NodeState state, Input input) => asker.AnswersIn(() => Take(state, input));

    protected override Vote OwnVote(NodeState s)
    {
        var (accepted, current) = (s.Durable.AcceptedEpoch, s.Durable.CurrentEpoch);
        var epoch = asker.Ask($"EpochOfVote({accepted}, {current})", () => solution.EpochOfVote(accepted, current));
        return new(Self, epoch, s.LastZxid);
    }

    protected override bool IsBetter(Vote vote, Vote other) =>
        vote != other && asker.Ask($"IsBetter({vote}, {other})", () => solution.IsBetter(vote, other));

#pragma warning disable CS0672 // this election has rounds
    protected override bool CountsInRound(NodeState s, Notification ballot) => ballot.Round <= s.Round
        && asker.Ask($"Counts({ballot.Round}, {s.Round})", () => solution.Counts(ballot.Round, s.Round));
#pragma warning restore CS0672

    protected override bool HasQuorum(IEnumerable<NodeId> servers)
    {
        var count = servers.Distinct().Count();
        return asker.Ask($"IsQuorum({count}, {Members.Count})", () => solution.IsQuorum(count, Members.Count));
    }
}
