using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Replicas;
using Reference.Worlds.Catalog;
using Reference.Worlds.Clusters;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Groups;
using Reference.Worlds.Partitions;
using Reference.Zab;
using static Reference.Worlds.Zoo.ZooBug;
using static Reference.Worlds.Zoo.ZooWorlds;

namespace Reference.Worlds.Zoo;

/// <summary>The known bugs, each with a simulation in which the checks must find the bug.</summary>
public static class ZooBugs
{
    /// <summary>The numbers of the invariants that are broken when a committed transaction is lost.</summary>
    private static readonly ImmutableArray<string> Lost = ["ZAB-INV-9", "ZAB-INV-10"];

    /// <summary>Data on the disks when a run begins: server 1 has two proposals of epoch 1 that no other server has.
    /// Servers 2 and 3 are already in epoch 2.</summary>
    private static Beginning OldTail { get; } =
        new("old-tail", Disk(1, 1, (1, 1), (1, 2), (1, 3)), Disk(2, 2, (1, 1), (2, 1)), Disk(2, 2, (1, 1), (2, 1)));

    /// <summary>Data on the disks when a run begins: server 1 has a proposal of epoch 1 that no other server has.
    /// Server 3 has never been in an epoch.</summary>
    private static Beginning KeptProposal { get; } = new("kept-proposal", Disk(1, 1, (1, 1)), Disk(1, 1), Disk(0, 0));

    /// <summary>Data on the disks when a run begins: server 3 lacks a transaction that servers 1 and 2 have.</summary>
    private static Beginning Behind { get; } = new("behind", Disk(1, 1, (1, 1)), Disk(1, 1, (1, 1)), Disk(1, 1));

    /// <summary>Data on the disks when a run begins: server 3 has a proposal of epoch 1 that no other server has.
    /// Servers 1 and 2 are already in epoch 2.</summary>
    private static Beginning LongerTail { get; } =
        new("longer-tail", Disk(2, 2, (1, 1)), Disk(2, 2, (1, 1)), Disk(1, 1, (1, 1), (1, 2)));

    /// <summary>Data on the disks when a run begins: all servers have the same single transaction, from epoch
    /// 1.</summary>
    private static Beginning Equal { get; } = new("equal", Disk(1, 1, (1, 1)), Disk(1, 1, (1, 1)), Disk(1, 1, (1, 1)));

    /// <summary>Data on the disks when a run begins: servers 1 and 2 have a transaction of epoch 1. Server 3 is already
    /// in epoch 2, but has no transactions.</summary>
    /// <remarks>Server 3 tried to lead epoch 2, without a quorum. In epoch 3, server 2 copied the transaction from
    /// server 1, but neither of them has entered epoch 3.</remarks>
    private static Beginning OldCopies { get; } = new("old-copies", Disk(3, 1, (1, 1)), Disk(3, 1, (1, 1)), Disk(2, 2));

    private static ImmutableArray<ZooBug> Zab { get; } =
    [
        Of("A1", typeof(HalfIsAQuorum), Whole(0, 0, 0, servers: 4), BySimulation, "ZAB-INV-11"),
        Of("A2", typeof(RepeatedVoteCounts), Oracle(0, 0, 0, rounds: 2, anyLeader: true), ByExplorer, "ZAB-INV-13"),
        Of("A3", typeof(VoteByIdOnly), Election(Behind), ByExplorer, "ZAB-INV-15"),
        Of("A4", typeof(VoteByZxidAlone), Election(LongerTail), ByExplorer, "ZAB-INV-15"),
        Of("A5", typeof(IgnoresRounds), Whole(0, 0, 1), BySimulation, "ZAB-INV-15"),
        Of("A6", typeof(TrustsVotesFromOutside), Whole(1, 0, 0, servers: 5), BySimulation, "ZAB-INV-16"),
        Of("A7", typeof(AcceptedEpochNotPersisted), Oracle(1, 0, 0, rounds: 2), ByExplorer, "ZAB-INV-12"),
        Of("A8", typeof(AcceptsAnOlderEpoch), Oracle(0, 0, 0, anyLeader: true), ByExplorer, "ZAB-INV-12"),
        Of("A9", typeof(CurrentEpochBeforeHistory), Oracle(0, 0, 0, rounds: 2, from: Behind), ByExplorer, Lost),
        Of("A10", typeof(EpochFilesTear), Oracle(1, 0, 0, rounds: 1), ByExplorer, "ZAB-INV-2"),
        Of("A11", typeof(InitialHistoryByLength), Oracle(0, 0, 0, rounds: 2, from: OldTail), ByExplorer, Lost),
        Of("A12", typeof(LeaderPromisesLast), Oracle(1, 0, 0, rounds: 2), ByExplorer, "ZAB-INV-12"),
        Late("A13", typeof(LeadsOnOldVotes), "start", LivenessWorlds.Start),
        Late("A14", typeof(FollowsACandidate), "start", LivenessWorlds.Start),
        Late("A15", typeof(StaysWithoutFollowers), "restart", LivenessWorlds.Restart),
        Of("B1", typeof(DiffIsCommittedAtOnce), Oracle(0, 0, 0, rounds: 1, from: KeptProposal), ByExplorer,
            "ZAB-INV-8"),
        Of("B2", typeof(AckNewLeaderBeforeDisk), Oracle(0, 0, 1, rounds: 1), ByExplorer, Lost),
        Of("B3", typeof(NoTruncate), Oracle(0, 0, 0, rounds: 1, from: OldTail), ByExplorer, "ZAB-INV-7"),
        Of("B4", typeof(TruncateTooLittle), Oracle(0, 0, 0, rounds: 1, from: OldTail), ByExplorer, "ZAB-INV-7",
            "ZAB-INV-14"),
        Of("B5", typeof(TruncateTooMuch), Oracle(0, 0, 0, rounds: 1, from: OldTail), ByExplorer, "ZAB-INV-7",
            "ZAB-INV-14"),
        Of("B6", typeof(TruncateForgottenOnCrash), Oracle(1, 0, 0, rounds: 2, from: OldTail), ByExplorer, "ZAB-INV-7"),
        Of("B7", typeof(SnapshotOfUncommitted), Oracle(1, 0, 2, rounds: 1, snapshots: 1), ByExplorer, "ZAB-INV-7"),
        Of("B8", typeof(DiffAfterHalfSnapshot), Oracle(0, 2, 2, snapshots: 1, reduced: false), BySimulation,
            "ZAB-INV-7", "ZAB-INV-14"),
        Of("B9", typeof(OldTailSurvivesShutdown), Oracle(0, 0, 1, rounds: 2), ByExplorer, "ZAB-INV-14"),
        Of("B10", typeof(LastProcessedTooEarly), Oracle(0, 0, 0, rounds: 2, from: OldTail), ByExplorer, Lost),
        Of("B11", typeof(NewLeaderAckFromOldEpoch), Oracle(0, 0, 0, rounds: 1, from: Equal), ByExplorer, "ZAB-INV-13"),
        Of("B12", typeof(CurrentEpochAtUptodate), Oracle(0, 0, 1, rounds: 1, from: KeptProposal), ByExplorer, Lost),
        Of("B13", typeof(LostInTheGap), Oracle(0, 0, 1, rounds: 1), ByExplorer, "ZAB-INV-17"),
        Of("C1", typeof(CommitOutOfOrder), Oracle(0, 0, 2, rounds: 1), ByExplorer, "ZAB-INV-7"),
        Of("C2", typeof(CommitOldEpochByCount), Oracle(0, 0, 0, rounds: 1, from: OldCopies), ByExplorer, Lost),
        Of("C3", typeof(AckBeforeFsync), Oracle(0, 0, 1, rounds: 1), ByExplorer, Lost),
        Of("C4", typeof(LeaderCountsItselfBeforeFsync), Oracle(0, 0, 1, rounds: 1), ByExplorer, Lost),
        Of("C5", typeof(LeaderWithoutAQuorum), Whole(0, 1, 1), BySimulation, "ZAB-INV-18"),
        Of("C6", typeof(OldLeadersHeartbeatCounts), Whole(1, 0, 1), BySimulation, "ZAB-INV-19"),
        Of("C7", typeof(ZxidOverflow), Whole(0, 0, 4, lastCounter: 2), BySimulation, "ZAB-INV-20"),
        Of("C17", typeof(AckOfTheLastReceived), Oracle(1, 0, 2, rounds: 1), ByExplorer, Lost),
        Of("G1", typeof(EmptyDiskVotes), LostDisk(proposals: 1, rounds: 2), ByExplorer, Lost),
        Of("G2", typeof(VotesOnceUpToDate), LostDisk(proposals: 0, rounds: 2, anyLeader: true), ByExplorer,
            [.. Lost, "ZAB-INV-7"]),
        Of("G3", typeof(NewByAQuorum), NewEnsemble(), BySimulation, Lost),
        Of("G4", typeof(CountsWhatItRead), ReadFromCache(), ByExplorer, Lost),
    ];

    /// <summary>Describes a bug that delays the recovery of an ensemble after all faults have stopped.</summary>
    private static ZooBug Late(
        string id, CoreClass type, string world, Func<Func<PeerSettings, Peer>, ImmutableArray<string>, HealWorld> make)
    {
        var bug = Explored(id, type.Name, world, 3, Make, Liveness.AllServeAsOne.Rule);
        // From each state, the checker simulates whole recoveries. A state costs as much as 2,000 ordinary states.
        return bug with { HuntAny = (seed, most) => bug.HuntAny(seed, most with { States = most.States / 2000 }) };

        HealWorld Make(bool isMutant, ImmutableArray<string> judged, bool tells)
        {
            var rules = isMutant ? Rules.True.With(type) : Rules.True;
            return make(settings => rules.New<Peer>(settings), judged);
        }
    }

    private static ImmutableArray<ZooBug> Replication { get; } =
    [
        ZooBug.Of("D1", nameof(TruncateToHighWatermark), "partition2", 2, (mutant, judged) =>
            PartitionWorlds.Partition2(mutant ? me => new TruncateToHighWatermark(me) : null, judged), "REPL-INV-10"),
        Of("D2", typeof(EpochLookupWithoutTail), "isr-2.1-3",
            PartitionWorlds.Isr(brokers: 2, minInSync: 1, shrinks: 2, expands: 1, crashes: 0), "REPL-INV-12"),
        Of("D3", typeof(UnfencedTruncation), "isr-4",
            PartitionWorlds.Isr(epochs: 4, records: 1, shrinks: 0, expands: 0, crashes: 0), "REPL-INV-10"),
        Of("D4", typeof(FetchIgnoresEpoch), "isr-4",
            PartitionWorlds.Isr(epochs: 4, records: 1, shrinks: 0, expands: 0, crashes: 0), "REPL-INV-10"),
        Of("D5", typeof(IsrJoinBeforeEpochStart), "isr-3", PartitionWorlds.Isr(records: 1, crashes: 0), "REPL-INV-10"),
        Of("D6", typeof(HwOverShrunkIsrFirst), "isr-small", PartitionWorlds.Isr(epochs: 2, records: 1, crashes: 0),
            "REPL-INV-10"),
        Of("D7", typeof(HwIgnoresExpandingReplica), "isr-small", PartitionWorlds.Isr(epochs: 2, records: 1, crashes: 0),
            "REPL-INV-10"),
        Of("D8", typeof(StaleIsrWrite), "isr-small", PartitionWorlds.Isr(epochs: 2, records: 1, crashes: 0),
            "REPL-INV-17"),
        Of("D9", typeof(AckBelowMinIsr), "isr-small", PartitionWorlds.Isr(epochs: 2, records: 1, crashes: 0),
            "REPL-INV-15"),
        ZooBug.Of("D10", nameof(AckBeforeHw), "partition2", 2, (mutant, judged) => PartitionWorlds.Partition2(mutant
            ? me => new AckBeforeHw(me) : null, judged), "REPL-INV-10"),
        Of("D11", typeof(HwGoesBack), "isr-small", PartitionWorlds.Isr(epochs: 2, records: 1, crashes: 0),
            "REPL-INV-16"),
        ZooBug.Of("D12", nameof(ReadsAboveHw), "partition2", 2, (mutant, judged) => PartitionWorlds.Partition2(mutant
            ? me => new ReadsAboveHw(me) : null, judged), "REPL-INV-11"),
        Of("D13", typeof(LeadsWithoutItsTail), "isr-3-crash", PartitionWorlds.Isr(records: 1)
            with { Oracle = new LeadsWithoutItsTail.RebootedReplicaStaysInIsr() }, "REPL-INV-10")
            with { Name = nameof(LeadsWithoutItsTail.RebootedReplicaStaysInIsr) },
        Of("D14", typeof(LeadsWithoutItsTail), "isr-3-crash-1", PartitionWorlds.Isr(records: 1, expands: 0)
            with { Oracle = new LeadsWithoutItsTail.LastReplicaStanding() }, "REPL-INV-10")
            with { Name = nameof(LeadsWithoutItsTail.LastReplicaStanding) },
        Of("D15", typeof(EpochKnownFromFirstRecord), "isr-2.2-4",
            PartitionWorlds.Isr(brokers: 2, epochs: 4, shrinks: 0, expands: 0, crashes: 0), "REPL-INV-10"),
        Numbered("D16", typeof(OutOfOrderSequenceTaken)),
        Numbered("D17", typeof(ProducerStateForgotten)),
        Explored("D18", nameof(LagByLogEnd), "load", 2, (mutant, _, _) => new LoadWorld((me, lag) => mutant
            ? new LagByLogEnd(me, lag) : new Replica(me, lag), ticks: 16, isJudged: true), "REPL-INV-22"),
    ];

    private static ZooBug Numbered(string id, CoreClass rules) => Explored(id, rules.Name, "producer", 2,
        (mutant, judged, _) =>
            new ProducerWorld(PartitionWorlds.Producer((mutant ? Rules.True.With(rules) : Rules.True)
                .New<ProducerRules>(), judged)), "REPL-INV-20");

    private static ImmutableArray<ZooBug> Control { get; } =
    [
        Commanded("E1", "cluster-ousted", rules => ClusterWorlds.Cluster(rules, brokers: 2, crashes: 0, records: 0)
            with { Ousts = 1 }, [typeof(TwoControllers), typeof(TwoControllers.Obeyed)], "CTRL-INV-8"),
        Commanded("E2", "cluster-2-crash", rules => ClusterWorlds.Cluster(rules, brokers: 2, expiries: 0),
            [typeof(BouncedBrokerUnnoticed)], "CTRL-INV-13"),
        Commanded("E3", "topic-again",
            rules =>
            ClusterWorlds.Cluster(rules, brokers: 2, controllers: 1, minInSync: 1, crashes: 0, expiries: 0, records: 0,
                breaks: 1) with { Deletions = 1 }, [typeof(StopReplicaLate)], "CTRL-INV-12"),
        Commanded("E4", "cluster-expiry", rules => ClusterWorlds.Cluster(rules, crashes: 0, records: 0),
            [typeof(WatchThenRead)], "CTRL-INV-9", "CTRL-INV-10"),
        Commanded("E13", "cluster-1", rules => ClusterWorlds.Cluster(rules, brokers: 1, controllers: 1, minInSync: 1,
            records: 0, onlyKills: true), [typeof(OldEphemeralTakenForOwn)], "CTRL-INV-11"),
        Commanded("E14", "cluster-forged", ForgedOrders, [typeof(InventedEpochObeyed)], "CTRL-INV-12", "CTRL-INV-14"),
        Commanded("E15", "cluster-forged", ForgedOrders, [typeof(InventedLifeObeyed)], "CTRL-INV-12"),
        Commanded("D19", "cluster-forged", ForgedOrders, [typeof(InventedFollowerCounts)], "REPL-INV-15"),
        Commanded("E16", "cluster-disk", rules => ClusterWorlds.Cluster(rules, controllers: 1, expiries: 0,
            onlyKills: true) with { DiskLosses = 1 }, [typeof(MissingLogTakenForEmpty)], "CTRL-INV-13"),
    ];

    private static ClusterSetup ForgedOrders(Rules rules) =>
        ClusterWorlds.Cluster(rules, brokers: 2, crashes: 0, expiries: 0) with { Forgeries = 1 };

    private static ZooBug Commanded(
        string id, string world, Func<Rules, ClusterSetup> setup, ImmutableArray<CoreClass> players,
        params ImmutableArray<string> invariants)
    {
        return Explored(id, players[0].Name, world, setup(Rules.True).Partition.Brokers, Start, invariants) with
        {
            Explore = (judged, reduced, bounds) =>
            {
                var made = Setup(true, judged, false) with { Reduced = reduced };
                var model = new WorldModel<ClusterWorld>(() => ClusterWorld.Start(made));
                return Explorer.Run(model, bounds);
            },
        };

        ClusterWorld Start(bool mutant, ImmutableArray<string> judged, bool tells) =>
            ClusterWorld.Start(Setup(mutant, judged, tells));

        ClusterSetup Setup(bool mutant, ImmutableArray<string> judged, bool tells)
        {
            var made = setup(mutant ? players.Aggregate(Rules.True, (rules, player) => rules.With(player))
                : Rules.True);
            return made with { Partition = made.Partition with { Judged = judged, Tells = tells } };
        }
    }

    private static ImmutableArray<ZooBug> Groups { get; } =
    [
        Timed("E5", typeof(HeartbeatFromPoll), isStatic: false, "GROUP-INV-7"),
        Timed("E6", typeof(BackgroundHeartbeatOnly), isStatic: false, "GROUP-INV-8"),
        Timed("E7", typeof(OldGenerationHeartbeats), isStatic: true, "GROUP-INV-9"),
        Grouped("E8", typeof(StaleCommitAccepted), "group-2-commits",
            GroupWorlds.Group(members: 2, partitions: 1, commits: 3, crashes: 0, failovers: 0), "GROUP-INV-4"),
        Grouped("E9", typeof(AssignedTwice), "group-3-joins",
            GroupWorlds.Group(generations: 3, crashes: 0, failovers: 0, commits: 0, slow: 0), "GROUP-INV-6"),
        Timed("E10", typeof(RebalanceStuck), isStatic: false, "GROUP-INV-10"),
        Timed("E11", typeof(EvictedByLateAlarm), isStatic: false, "GROUP-INV-7"),
        Grouped("E12", typeof(CoordinatorBeforeLoad), "group-2-failover",
            GroupWorlds.Group(members: 2, partitions: 1, crashes: 0), "GROUP-INV-5"),
    ];

    private static ZooBug Timed(string id, CoreClass rules, bool isStatic, params ImmutableArray<string> invariants) =>
        Explored(id, rules.Name, isStatic ? "timed-group-static" : "timed-group", 3,
        (mutant, judged, tells) =>
            new TimedGroup(GroupWorlds.TimedGroup(mutant ? Rules.True.With(rules) : Rules.True, judged, isStatic)
                with { Tells = tells }), invariants);

    private static ZooBug Grouped(string id, CoreClass rules, string world, GroupSetup setup,
        params ImmutableArray<string> invariants) => Explored(id, rules.Name, world, setup.Members + 1,
        (mutant, judged, tells) =>
            new GroupWorld(new GroupSetup(setup.Members, setup.Partitions, setup.Generations, setup.Commits,
                setup.Crashes, setup.Failovers, setup.Slow,
            (mutant ? Rules.True.With(rules) : Rules.True)
                .New<Coordinator>(new GroupSettings(InitialDelayMs: 0))) { Judged = judged, Tells = tells }),
                invariants);

    public static ImmutableArray<ZooBug> All { get; } =
        [.. Zab, .. ServiceBugs.All, .. Replication, .. Control, .. Groups];

    /// <summary>State machines that were changed in a harmless way, to test for false alarms. No simulation may report
    /// a bug in any of them.</summary>
    public static ImmutableArray<ZooBug> Controls { get; } =
    [
        Of("control-1", typeof(SaysPongTwice), Whole(3, 3, 5, snapshots: 2), BySimulation),
        Of("control-2", typeof(PersistsOnceMore), Oracle(1, 0, 1, rounds: 2), ByExplorer),
        Of("control-3", typeof(CountsAcksOfAnyTerm), Oracle(1, 0, 1, rounds: 2), ByExplorer),
    ];
}
