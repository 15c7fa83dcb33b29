using Reference.Worlds.Catalog;
using Reference.Worlds.Clusters;
using static Reference.Worlds.Clusters.ClusterWorlds;
using static Reference.Worlds.Groups.GroupWorlds;
using static Reference.Worlds.Partitions.PartitionWorlds;
using static Reference.Worlds.Zoo.ZooBug;

namespace Reference.Worlds.Zoo;

public static partial class ZooBugs
{
    private static WorldEntry SmallIsr => Entries.Isr("isr-small", Isr(epochs: 2, records: 1, crashes: 0));

    private static WorldEntry FourEpochs =>
        Entries.Isr("isr-4", Isr(epochs: 4, records: 1, shrinks: 0, expands: 0, crashes: 0));

    private static WorldEntry ForgedOrders => Entries.Cluster("cluster-forged",
        rules => Cluster(rules, brokers: 2, crashes: 0, expiries: 0) with { Forgeries = 1 });

    private static ZooBug[] Replication() =>
    [
        new("D1", "REPL-TRUNC-1", "A follower truncates its log to its own high watermark.",
            [typeof(TruncateToHighWatermark)], Named("partition2"), BySimulation, "REPL-INV-10"),
        new("D2", "REPL-TRUNC-2", "A follower asks its leader only once where their logs begin to differ.",
            [typeof(EpochLookupWithoutTail)],
            Entries.Isr("isr-2.1-3", Isr(brokers: 2, minInSync: 1, shrinks: 2, expands: 1, crashes: 0)), ByExplorer,
            "REPL-INV-12"),
        new("D3", "REPL-FENCE-2", "A former leader still tells followers where to truncate their logs.",
            [typeof(UnfencedTruncation)], FourEpochs, ByExplorer, "REPL-INV-10"),
        new("D4", "REPL-FENCE-1", "A leader accepts a fetch request from an earlier leader epoch.",
            [typeof(FetchIgnoresEpoch)], FourEpochs, ByExplorer, "REPL-INV-10") { HeadStart = 3 },
        new("D5", "REPL-ISR-2", "A follower joins the ISR although it may lack committed records.",
            [typeof(IsrJoinBeforeEpochStart)], Entries.Isr("isr-3", Isr(records: 1, crashes: 0)), ByExplorer,
            "REPL-INV-10") { HeadStart = 2 },
        new("D6", "REPL-HW-3", "A leader stops waiting for a replica before the smaller ISR is stored.",
            [typeof(HwOverShrunkIsrFirst)], SmallIsr, ByExplorer, "REPL-INV-10"),
        new("D7", "REPL-HW-3", "A leader doesn't wait for a replica that is joining the ISR.",
            [typeof(HwIgnoresExpandingReplica)], SmallIsr, ByExplorer, "REPL-INV-10"),
        new("D8", "REPL-ISR-5", "A former leader overwrites a newer state of its partition.",
            [typeof(StaleIsrWrite)], SmallIsr, ByExplorer, "REPL-INV-17"),
        new("D9", "REPL-ACK-2", "A leader checks min.insync.replicas only when it appends a record.",
            [typeof(AckBelowMinIsr)], SmallIsr, ByExplorer, "REPL-INV-15"),
        new("D10", "REPL-ACK-3", "A leader acknowledges a record with acks=all before any follower has it.",
            [typeof(AckBeforeHw)], Named("partition2"), BySimulation, "REPL-INV-10"),
        new("D11", "REPL-READ-2", "A new leader reports an outdated high watermark as the end of the log.",
            [typeof(HwGoesBack)], SmallIsr, ByExplorer, "REPL-INV-16"),
        new("D12", "REPL-READ-1", "Consumers can read records that aren't committed.",
            [typeof(ReadsAboveHw)], Named("partition2"), BySimulation, "REPL-INV-11"),
        new("D13", "CTRL-REBOOT-1", "A broker stays in the ISR after a power failure.",
            [typeof(LeadsWithoutItsTail.RebootedReplicaStaysInIsr), typeof(LeadsWithoutItsTail)],
            Entries.Isr("isr-3-crash", Isr(records: 1)), ByExplorer, "REPL-INV-10"),
        new("D14", "CTRL-REBOOT-1", "The last member of the ISR leads although it may have lost records.",
            [typeof(LeadsWithoutItsTail.LastReplicaStanding), typeof(LeadsWithoutItsTail)],
            Entries.Isr("isr-3-crash-1", Isr(records: 1, expands: 0)), ByExplorer, "REPL-INV-10"),
        new("D15", "REPL-LEAD-1", "A leader stores the start of its epoch only with the first record.",
            [typeof(EpochKnownFromFirstRecord)],
            Entries.Isr("isr-2.2-4", Isr(brokers: 2, epochs: 4, shrinks: 0, expands: 0, crashes: 0)), ByExplorer,
            "REPL-INV-10"),
        new("D16", "REPL-IDEM-1", "A leader appends a producer's batch although an earlier batch is missing.",
            [typeof(OutOfOrderSequenceTaken)], Named("producer"), ByExplorer, "REPL-INV-20"),
        new("D17", "REPL-IDEM-6", "A new leader doesn't know which batches a producer has already sent.",
            [typeof(ProducerStateForgotten)], Named("producer"), ByExplorer, "REPL-INV-20"),
        new("D18", "REPL-ISR-4", "A follower counts as caught up only if it has the leader's newest record.",
            [typeof(LagByLogEnd)], Named("load"), ByExplorer, "REPL-INV-22"),
    ];

    private static ZooBug[] Controllers() =>
    [
        new("E1", "CTRL-FENCE-1", "A former controller can still write to the ensemble.",
            [typeof(TwoControllers), typeof(TwoControllers.Obeyed)],
            Entries.Cluster("cluster-ousted",
                rules => Cluster(rules, brokers: 2, crashes: 0, records: 0) with { ControllerRemovals = 1 }),
            ByExplorer, "CTRL-INV-8"),
        new("E2", "CTRL-BROKER-1", "A controller doesn't notice that a broker has quickly restarted.",
            [typeof(BouncedBrokerUnnoticed)],
            Entries.Cluster("cluster-2-crash", rules => Cluster(rules, brokers: 2, expiries: 0)), ByExplorer,
            "CTRL-INV-13"),
        new("E3", "CTRL-FENCE-2", "A broker obeys a request that arrives after newer requests.",
            [typeof(StopReplicaLate)],
            Entries.Cluster("topic-again", rules => Cluster(
                rules, brokers: 2, controllers: 1, minInSync: 1, crashes: 0, expiries: 0, records: 0, breaks: 1) with
            {
                Deletions = 1,
            }),
            ByExplorer, "CTRL-INV-12"),
        new("E4", "CTRL-STORE-1", "A controller reads a znode first, and sets its watch later.",
            [typeof(WatchThenRead)], Entries.Cluster("cluster-expiry", rules => Cluster(rules, crashes: 0, records: 0)),
            ByExplorer, "CTRL-INV-9", "CTRL-INV-10"),
        new("E13", "CTRL-REG-2", "A broker with a new session relies on the registration of its old session.",
            [typeof(OldEphemeralTakenForOwn)],
            Entries.Cluster("cluster-1",
                rules => Cluster(rules, brokers: 1, controllers: 1, minInSync: 1, records: 0, onlyKills: true)),
            ByExplorer, "CTRL-INV-11"),
        new("E14", "CTRL-FENCE-6", "A broker obeys a request with an invented controller epoch.",
            [typeof(InventedEpochObeyed)], ForgedOrders, ByExplorer, "CTRL-INV-12", "CTRL-INV-14"),
        new("E15", "CTRL-FENCE-5", "A broker obeys a request with an invented broker epoch.",
            [typeof(InventedBrokerEpochObeyed)], ForgedOrders, ByExplorer, "CTRL-INV-12"),
        new("D19", "REPL-FENCE-4", "A leader trusts any client that fetches with a follower's id.",
            [typeof(InventedFollowerCounts)], ForgedOrders, ByExplorer, "REPL-INV-15"),
        new("E16", "CTRL-DISK-1", "A broker doesn't report that logs are missing from its disk.",
            [typeof(MissingLogTakenForEmpty)],
            Entries.Cluster("cluster-disk",
                rules => Cluster(rules, controllers: 1, expiries: 0, onlyKills: true) with { DiskLosses = 1 }),
            ByExplorer, "CTRL-INV-13"),
        new("E17", "CTRL-MOVE-3", "A move ends as soon as one replica of its target is in sync.",
            [typeof(MoveEndsEarly)], Entries.Cluster("move", rules => MoveWorlds.Drain(rules, crashes: 0)), ByExplorer,
            "CTRL-INV-17"),
        new("E18", "CTRL-MOVE-4", "Cancelling a move drops the only replica that is in sync.",
            [typeof(CancelDropsTheIsr)], Entries.Cluster("move-cancel", MoveWorlds.Cancel), ByExplorer, "CTRL-INV-17")
        {
            HeadStart = 10,
        },
        new("E19", "CTRL-MOVE-6", "A new controller doesn't tell former replicas to delete their logs.",
            [typeof(LeftoverForgotten)],
            Entries.Cluster("move-ousted", rules => MoveWorlds.Failover(rules, records: 0)), ByExplorer,
            "CTRL-LIVE-10"),
        new("E20", "CTRL-REACH-1", "A broker evicts every controller that refuses its connections.",
            [typeof(EvictsOnEveryRefusal)], HalfDeadWorlds.Reach, BySimulation, "CTRL-TIME-2"),
        new("E21", "CTRL-REACH-2", "A controller that all brokers refuse takes them all for dead.",
            [typeof(DoubtsWithoutAWitness)], HalfDeadWorlds.Reach, BySimulation, "CTRL-TIME-2"),
        new("E22", "CTRL-REACH-3", "A controller that reaches no broker stays the controller.",
            [typeof(LonelyControllerStays)], HalfDeadWorlds.Reach, BySimulation, "CTRL-TIME-1"),
        new("E23", "CTRL-REACH-4", "A leader that nobody reaches keeps its partitions.",
            [typeof(SilentLeaderStays)], HalfDeadWorlds.Reach, BySimulation, "CTRL-TIME-1"),
        new("E24", "CTRL-REACH-5", "A leader that only its followers can't reach keeps its partitions.",
            [typeof(StuckLeaderStays)], HalfDeadWorlds.Reach, BySimulation, "CTRL-TIME-1"),
        new("E25", "LIMIT-DISK-8", "Work that waits for a partition stays with the folder that the partition has left.",
            [typeof(WorkStaysBehind)], HalfDeadWorlds.Disks, ByExplorer, "LIMIT-INV-1"),
        new("E26", "CTRL-REG-10", "A broker that has left or registered again leads on until it is told otherwise.",
            [typeof(RolesOutliveRegistration)], HalfDeadWorlds.Disks, ByExplorer, "CTRL-INV-22"),
        new("E27", "CTRL-LEAD-10", "A silent broker holds up a busy controller.",
            [typeof(AwaitsEveryBroker)], TimedClusterWorlds.Busy, ByExplorer, "CTRL-TIME-3"),
        new("E32", "CTRL-ELR-2", "A replica that is away when its partition is created can't be elected.",
            [typeof(NewPartitionWithoutElr)],
            Entries.Cluster("cluster-new",
                rules => Cluster(rules, brokers: 2, controllers: 1) with { CreatesTopicLater = true }),
            ByExplorer, "CTRL-INV-24"),
        new("E33", "CTRL-REACH-3", "A controller notices refused connections, but no unanswered probes.",
            [typeof(NoProbeRounds)], HalfDeadWorlds.Reach, BySimulation, "CTRL-TIME-1"),
        new("E34", "CTRL-REACH-5", "A controller that nobody reaches keeps the partitions whose ISR is full.",
            [typeof(IdleLeaderStays)], TimedClusterWorlds.LostLeader, ByExplorer, "CTRL-TIME-1"),
        new("E35", "CTRL-REACH-6", "Rebalancing returns a partition to a broker that its followers don't reach.",
            [typeof(RebalancesToUnreached)], TimedClusterWorlds.Rebalancing, ByExplorer, "CTRL-TIME-1"),
        new("E36", "CTRL-REBOOT-5", "A broker that restarts with an older disk stays in the ISR.",
            [typeof(RestartedBrokerTrusted)], Entries.Cluster("cluster-old-disk", WithOldDisk), ByExplorer,
            "CTRL-INV-13"),
        new("E37", "CTRL-LEAD-4", "After all replicas have restarted, the first one leads, whatever its log has.",
            [typeof(LogsNotCompared)], Entries.Cluster("cluster-old-disk", WithOldDisk), ByExplorer, "CTRL-INV-13"),
    ];

    private static ZooBug[] Groups() =>
    [
        new("E5", "GROUP-MEMBER-2", "A member sends heartbeats only when its application polls.",
            [typeof(HeartbeatFromPoll)], Named("timed-group"), ByExplorer, "GROUP-INV-7"),
        new("E6", "GROUP-MEMBER-3", "A member sends heartbeats although its application no longer polls.",
            [typeof(BackgroundHeartbeatOnly)], Named("timed-group"), ByExplorer, "GROUP-INV-8"),
        new("E7", "GROUP-FENCE-2", "The coordinator accepts heartbeats from earlier generations of a group.",
            [typeof(OldGenerationHeartbeats)], Named("timed-group-static"), ByExplorer, "GROUP-INV-9"),
        new("E8", "GROUP-FENCE-2", "The coordinator accepts an offset from a former owner of the partition.",
            [typeof(StaleCommitAccepted)],
            Entries.Group("group-2-commits", Group(members: 2, partitions: 1, commits: 3, crashes: 0, failovers: 0)),
            ByExplorer, "GROUP-INV-4"),
        new("E9", "GROUP-SYNC-1", "During a rebalance, the coordinator gives a member its old partitions.",
            [typeof(AssignedTwice)],
            Entries.Group("group-3-joins", Group(generations: 3, crashes: 0, failovers: 0, commits: 0, stalls: 0)),
            ByExplorer, "GROUP-INV-6"),
        new("E10", "GROUP-JOIN-6", "The coordinator waits forever for a member that never joins.",
            [typeof(RebalanceStuck)], Named("timed-group"), ByExplorer, "GROUP-INV-10"),
        new("E11", "GROUP-BEAT-2", "An outdated alarm ends the session of a healthy member.",
            [typeof(EvictedByLateAlarm)], Named("timed-group"), ByExplorer, "GROUP-INV-7"),
        new("E12", "GROUP-LOAD-1", "A new coordinator responds before it has read its log.",
            [typeof(CoordinatorBeforeLoad)],
            Entries.Group("group-2-failover", Group(members: 2, partitions: 1, crashes: 0)), ByExplorer, "GROUP-INV-5"),
    ];
}
