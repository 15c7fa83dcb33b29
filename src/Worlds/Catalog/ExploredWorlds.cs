using Reference.Checking;
using Reference.Worlds.Clusters;
using Reference.Worlds.Disks;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Groups;
using Reference.Worlds.Partitions;
using Reference.Worlds.Services;

namespace Reference.Worlds.Catalog;

/// <summary>The simulations that are available to the <c>explore</c> command.</summary>
public static class ExploredWorlds
{
    public static ImmutableArray<ExploredWorld> All { get; } =
    [
        Of("election",
            "an election: 3 servers with different histories, 1 of them starts late, 1 round",
            EnsembleWorlds.Election(crashes: 0)),
        Of("election-crash",
            "an election: 3 servers with different histories, 1 of them starts late, 1 round, 2 wins, 1 crash",
            EnsembleWorlds.Election() with { Wins = 2 }) with { IsLong = true },
        Of("oracle-1",
            "ZAB without elections: 3 servers, 1 epoch, 2 proposals, 1 crash, unlimited timeouts",
            EnsembleWorlds.Oracle(rounds: 1)),
        Of("oracle-2",
            "ZAB without elections: 3 servers, 2 epochs, 1 proposal, 1 crash, unlimited timeouts",
            EnsembleWorlds.Oracle(rounds: 2, proposals: 1)),
        Of("oracle-1-snapshot",
            "ZAB without elections: 3 servers, 1 epoch, 2 proposals, 1 snapshot, 1 crash, unlimited timeouts",
            EnsembleWorlds.Oracle(rounds: 1, snapshots: 1)),
        Of("oracle-snapshots",
            "ZAB without elections: 3 servers, 2 epochs, 2 proposals, 1 snapshot, 1 crash, unlimited timeouts",
            EnsembleWorlds.Oracle(rounds: 2, snapshots: 1)) with { IsLong = true, Aliases = ["oracle-2-2"] },
        Of("lost-disk",
            "ZAB without elections: 3 servers, 2 epochs, 1 proposal, 1 disk that loses its data, unlimited timeouts",
            EnsembleWorlds.Oracle(rounds: 2, crashes: 0, proposals: 1) with { LostDisks = 1 }),
        Of("full-1",
            "ZAB with elections: 3 servers, 1 round, 1 proposal",
            EnsembleWorlds.Full(rounds: 1, crashes: 0)),
        Of("full-1-crash",
            "ZAB with elections: 3 servers, 1 round, 2 wins, 1 proposal, 1 crash",
            EnsembleWorlds.Full(rounds: 1) with { Wins = 2 }) with { IsLong = true },
        Of("observer",
            "ZAB with elections: 2 voters, 1 observer, 1 round, 1 proposal, 1 crash",
            EnsembleWorlds.WithObserver(EnsembleWorlds.Full(rounds: 1))),
        Of("observer-2",
            "ZAB without elections: 2 voters, 1 observer, 2 epochs, 1 proposal, 1 crash, unlimited timeouts",
            EnsembleWorlds.WithObserver(EnsembleWorlds.Oracle(rounds: 2, proposals: 1))),
        Of("reconfig",
            "ZAB without elections: 1 voter that adds 2 others or hands over to them, 2 epochs, 1 change or proposal, "
            + "1 crash, unlimited timeouts",
            EnsembleWorlds.Oracle(rounds: 2, proposals: 1).Changing(founders: 1, [1, 2, 3], [2, 3])),
        Of("reconfig-2",
            "ZAB without elections: 2 voters, of which a third server replaces one or both, 2 epochs, 2 changes or "
            + "proposals, unlimited timeouts",
            EnsembleWorlds.Oracle(rounds: 2, crashes: 0).Changing(founders: 2, [2, 3], [3])) with { IsLong = true },
        Of("reconfig-lost-disk",
            "ZAB without elections: 2 voters that add a third, 2 epochs, 1 change or proposal, 1 disk that loses its "
            + "data, unlimited timeouts",
            EnsembleWorlds.Oracle(rounds: 2, crashes: 0, proposals: 1).Changing(2, [[1, 2, 3]]) with { LostDisks = 1 }),
        Of("reconfig-join",
            "ZAB with elections: 1 voter that adds an empty server or hands over to it, 2 rounds, 2 wins, 1 change or "
            + "proposal, 1 crash",
            EnsembleWorlds.Full(servers: 2).Changing(founders: 1, [1, 2], [2]) with { Wins = 2 }),
        WithoutReductions(SmallStateMachineWorlds.ConfigFiles),
        WithoutReductions(SmallStateMachineWorlds.EditedFiles),
        WithoutReductions(SmallStateMachineWorlds.ReadOnly),
        WithoutReductions(SmallStateMachineWorlds.TtlQuota),
        Of("isr-small",
            "a partition with an oracle as controller: 3 replicas, min.insync.replicas=2, 2 leader epochs, "
            + "1 record, the ISR shrinks once and expands once",
            PartitionWorlds.Isr(epochs: 2, records: 1, crashes: 0)),
        Of("isr-kill",
            "a partition with an oracle as controller: 3 replicas, min.insync.replicas=2, 2 leader epochs, "
            + "1 record, 1 killed broker, 1 lost response of the ensemble, the ISR shrinks once and expands once",
            PartitionWorlds.Isr(epochs: 2, records: 1) with { OnlyKills = true, LostAnswers = 1 }),
        Of("mixed",
            "a partition of 3 replicas whose first leader is Kafka's: 2 leader epochs, 1 record, the ISR shrinks once "
                + "and expands once",
            PartitionWorlds.Mixed(kafka: 1, epochs: 2, records: 1, crashes: 0)),
        Of("mixed-2",
            "a partition of 3 replicas whose first leader is Kafka's: 2 leader epochs, 2 records, the ISR shrinks once "
                + "and expands once",
            PartitionWorlds.Mixed(kafka: 1, epochs: 2, records: 2, crashes: 0)) with { IsLong = true },
        Of("mixed-kill",
            "a partition of 3 replicas with a follower of Kafka, under either controller: 2 leader epochs, 1 record, "
                + "1 killed broker, the ISR shrinks once and expands once",
            PartitionWorlds.Mixed(kafka: 2, epochs: 2, records: 1, crashes: 1)
                with { OnlyKills = true, KafkaElects = true }) with { IsLong = true },
        Of("mixed-crash",
            "a partition of 3 replicas whose first leader is Kafka's: 3 leader epochs, 1 record, Kafka is killed or "
                + "another broker loses power, the ISR shrinks once and expands once",
            PartitionWorlds.Mixed(kafka: 1, epochs: 3, records: 1, crashes: 1)) with { IsLong = true },
        Of("mixed-report", SmallStateMachineWorlds.MixedReport.About,
            PartitionWorlds.Overlooking(epochs: 4)) with { IsLong = true },
        Of("cluster-2",
            "a partition with real controllers: 2 replicas, 2 controllers, 1 expired session, 1 record",
            ClusterWorlds.Cluster(brokers: 2, minInSync: 1, crashes: 0)),
        Of("cluster-seat",
            "a partition with real controllers: 3 replicas, 2 controllers, 1 expired session, the znode /controller "
            + "is deleted once",
            ClusterWorlds.Cluster(crashes: 0, records: 0) with { ControllerRemovals = 1 }) with { IsLong = true },
        Of("cluster-kill",
            "a partition with real controllers: 3 replicas, 2 controllers, 1 record, 1 killed broker that refuses "
            + "connections",
            ClusterWorlds.Cluster(expiries: 0, onlyKills: true) with { HasRefusedConnections = true }),
        Of("cluster-crash",
            "a partition with real controllers: 3 replicas, 2 controllers, 1 record, 1 power loss",
            ClusterWorlds.Cluster(expiries: 0)),
        Of("cluster-disk",
            "a partition with real controllers: 3 replicas, min.insync.replicas=2, 1 controller, 1 record, 1 killed "
            + "broker whose disk may lose records",
            ClusterWorlds.Cluster(controllers: 1, expiries: 0, onlyKills: true) with { DiskLosses = 1 }),
        Of("cluster-disk-power",
            "a partition with real controllers: 3 replicas, min.insync.replicas=2, 1 controller, 1 record, 1 power "
            + "loss, 1 disk that may lose records",
            ClusterWorlds.Cluster(controllers: 1, expiries: 0) with { DiskLosses = 1 }),
        Of("cluster-disk-all",
            "a partition with real controllers: 3 replicas, min.insync.replicas=2, 1 controller, 1 record, 3 killed "
            + "brokers, 1 disk that may lose records",
            ClusterWorlds.Cluster(controllers: 1, crashes: 3, expands: 0, expiries: 0, onlyKills: true) with
            {
                DiskLosses = 1,
            }, triesTornReads: false) with { IsLong = true },
        Of("cluster-old-disk",
            "a partition with real controllers: 2 replicas, min.insync.replicas=2, 1 controller, 1 record, 2 killed "
            + "brokers, 1 disk that comes back older",
            ClusterWorlds.WithOldDisk()),
        Of("cluster-notes",
            "a partition with real controllers: 2 replicas, 2 controllers, 1 record, 1 killed broker, leaders leave "
            + "notes of ISR changes",
            ClusterWorlds.Cluster(brokers: 2, expiries: 0, onlyKills: true) with { NotifiesIsrChanges = true }),
        Of("cluster-forged",
            "a partition with real controllers: 2 replicas, 2 controllers, 1 expired session, 1 record, 1 client "
            + "that pretends to be a broker",
            ClusterWorlds.Cluster(brokers: 2, crashes: 0) with { Forgeries = 1 }),
        Of("topic-again",
            "a partition with real controllers: 2 replicas, 1 controller, 1 broken connection, the topic is deleted "
            + "and created again",
            ClusterWorlds.Cluster(brokers: 2, controllers: 1, minInSync: 1,
                crashes: 0, expiries: 0, records: 0, breaks: 1) with { Deletions = 1 }),
        Of("move",
            "a partition moves from brokers 1 and 2 to 2 and 3: min.insync.replicas=2, 1 record",
            MoveWorlds.Drain(crashes: 0)),
        Of("move-seat",
            "a replica moves to another broker: 2 controllers, 1 record, the znode /controller is deleted once",
            MoveWorlds.Failover()),
        Of("move-kill",
            "a replica moves to another broker: 2 controllers, 1 record, 1 killed broker",
            MoveWorlds.Kill()),
        Of("move-cancel",
            "a replica moves to another broker, and an operator may cancel: 1 controller, 1 record, 1 killed broker",
            MoveWorlds.Cancel()),
        Of("move-znode",
            "a replica moves to another broker: 2 requests or znodes, 1 controller, the znode /controller is deleted "
            + "once",
            MoveWorlds.Znode()),
        Of("move-crash",
            "a partition moves from brokers 1 and 2 to 2 and 3: min.insync.replicas=2, 2 controllers, 1 record, "
            + "1 power loss",
            MoveWorlds.Drain(), triesTornReads: false) with { IsLong = true },
        .. TimedClusterWorlds.Explored,
        WithoutReductions(SmallStateMachineWorlds.Orders),
        WithoutReductions(SmallStateMachineWorlds.Joining),
        ExploredWorld.Of("disks", DiskWorld.About, () => new DiskWorld(Rules.Correct)),
        Of("isr-controller",
            "a partition with real controllers: 3 replicas, min.insync.replicas=2, 2 controllers, 1 expired "
            + "session, 1 power loss, 1 record, leaders never expand the ISR",
            ClusterWorlds.Cluster(expands: 0), triesTornReads: false) with { IsLong = true },
        Of("isr-controller-expand",
            "a partition with real controllers: 3 replicas, min.insync.replicas=2, 2 controllers, 1 expired "
            + "session, 1 power loss, 1 record, leaders may expand the ISR once",
            ClusterWorlds.Cluster()) with { IsLong = true },
        Of("group-2",
            "a consumer group: 2 members, 1 partition, 2 generations, 1 commit, 1 new coordinator, 1 slow member",
            GroupWorlds.Group(members: 2, partitions: 1, commits: 1, crashes: 0)),
        Of("group-2-crash",
            "a consumer group: 2 members, 1 partition, 2 generations, 2 commits, 1 crash, 1 new coordinator, 1 slow "
            + "member",
            GroupWorlds.Group(members: 2, partitions: 1)),
        Of("group-2-cooperative",
            "a consumer group: 2 cooperative members, 2 partitions, 3 generations, 2 commits, 1 slow member",
            GroupWorlds.Group(members: 2, generations: 3, crashes: 0, failovers: 0) with { IsCooperative = true }),
        Of("group",
            "a consumer group: 3 members, 2 partitions, 2 generations, 2 commits, 1 crash, 1 new coordinator, "
            + "1 slow member",
            GroupWorlds.Group()) with { IsLong = true },
        ExploredWorld.Of("timed-group",
            "a consumer group with clocks: 2 members, 2 generations, 1 crash",
            narrates => new TimedGroup(GroupWorlds.TimedGroup(generations: 2) with { Narrates = narrates })),
        ExploredWorld.Of("timed-group-static",
            "a consumer group with clocks: 2 static members, 2 generations, 1 crash",
            narrates => new TimedGroup(
                GroupWorlds.TimedGroup(generations: 2, isStatic: true) with { Narrates = narrates })),
        ExploredWorld.Of("timed-group-delay",
            "a consumer group with clocks: 2 members, an initial delay, 1 generation",
            narrates => new TimedGroup(
                GroupWorlds.TimedGroup(generations: 1, crashes: 0).WithInitialDelay() with { Narrates = narrates })),
        ExploredWorld.Of("timed-group-more",
            "a consumer group with clocks: 2 members, 3 generations, 1 crash",
            narrates => new TimedGroup(GroupWorlds.TimedGroup() with { Narrates = narrates })) with { IsLong = true },
        ExploredWorld.Of("timed-group-static-more",
            "a consumer group with clocks: 2 static members, 3 generations, 1 crash",
            narrates => new TimedGroup(
                GroupWorlds.TimedGroup(isStatic: true) with { Narrates = narrates })) with { IsLong = true },
        ExploredWorld.Of("timed-group-3",
            "a consumer group with clocks: 3 members, 3 generations, 1 crash",
            narrates => new TimedGroup(
                GroupWorlds.TimedGroup(members: 3) with { Narrates = narrates })) with { IsLong = true },
        ExploredWorld.Of("producer",
            "an idempotent producer: 3 batches, 2 broken connections, 1 refused batch, 1 new leader, 1 restart, "
            + "1 new producer",
            () => new ProducerWorld(PartitionWorlds.Producer())),
        ExploredWorld.Of("producer-broker",
            "an idempotent producer at a broker: 3 batches, 1 broken connection, 1 refused batch, 1 new leader, "
            + "1 new producer",
            () => new ProducerWorld(PartitionWorlds.ProducerAtBroker())),
        ExploredWorld.Of("producer-2",
            "an idempotent producer at a broker: 4 batches, 2 broken connections, 1 refused batch, 2 new leaders, "
            + "1 restart, 1 new producer",
            () => new ProducerWorld(PartitionWorlds.Producer(records: 4, failovers: 2))),
        ExploredWorld.Of("producer-unordered", "like producer, but with REPL-IDEM-4 in place of REPL-IDEM-8",
            () => new ProducerWorld(PartitionWorlds.Unordered())) with { IsLong = true },
        ExploredWorld.Of("load",
            "a leader under constant load, and a follower that fetches everything: 16 ticks",
            () => new LoadWorld((me, lag) => new Reference.Replication.Replicas.Replica(me, lag), 16, isChecked: true)),
        Of("isr",
            "a partition with an oracle as controller: 3 replicas, min.insync.replicas=2, 3 leader epochs, "
            + "2 records, 1 power loss, the ISR shrinks once and expands once",
            PartitionWorlds.Isr()) with { IsLong = true, Aliases = ["isr-crash", "isr-3"] },
        Of("oracle",
            "ZAB without elections: 3 servers, 3 epochs, 2 proposals, 1 crash, unlimited timeouts",
            EnsembleWorlds.Oracle()) with { IsLong = true },
        Of("oracle-3",
            "ZAB without elections: 3 servers, 3 epochs, 3 proposals, 2 crashes, unlimited timeouts",
            EnsembleWorlds.Oracle(crashes: 2, proposals: 3)) with { IsLong = true },
        Of("oracle-5",
            "ZAB without elections: 5 servers, 1 epoch, 1 proposal, 1 crash, unlimited timeouts",
            EnsembleWorlds.Oracle(servers: 5, rounds: 1, proposals: 1, breaks: 0)) with { IsLong = true },
        Of("election-2",
            "an election: 3 servers with different histories, 1 of them starts late, 2 rounds, 4 wins, 1 crash, "
            + "a vote replaces one that still waits",
            EnsembleWorlds.Election(rounds: 2) with { Wins = 4, ReplacesVotes = true }) with { IsLong = true },
        Of("full",
            "ZAB with elections: 3 servers, 2 epochs, 2 rounds, 2 wins, 1 proposal, 1 crash of a leader after "
            + "discovery, a vote replaces one that still waits",
            EnsembleWorlds.Full() with { Wins = 2, ReplacesVotes = true, CrashesOnlyLeaders = true })
            with { IsLong = true },
        .. ServiceWorlds.Explored.Select(name => ExploredWorld.Of(name, ServiceWorlds.About(name),
            () => ServiceWorlds.Start(ServiceWorlds.All[name], Rules.Correct))),
        Healed("heal-2",
            "recovery from every state of an ensemble: 2 servers, 1 crash, 1 broken link, 1 timeout",
            () => RunningEnsemble.Of(2, crashes: 1, breaks: 1, proposals: 0, timeOuts: 1, shortAlarms: 1)),
        Healed("heal-3",
            "recovery from every state of an ensemble: 3 servers, 3 rounds, 1 broken link, 1 timeout, a vote replaces "
            + "one that still waits, and some orders are skipped",
            () => RunningEnsemble.Of(3, crashes: 0, breaks: 1, proposals: 0, timeOuts: 1, shortAlarms: 0).Reducing(3))
            with { IsLong = true },
        Healed("start-2",
            "the start of a new ensemble, with recovery from every state: 2 servers",
            () => RunningEnsemble.Starting(2)),
        Healed("start-3",
            "the start of a new ensemble, with recovery from every state: 3 servers, 2 rounds, a vote replaces one "
            + "that still waits, and some orders are skipped",
            () => RunningEnsemble.Starting(3).Reducing(2)) with { IsLong = true },
        .. ProgressChecks.Explored,
        .. FailoverWorlds.Explored,
        ExploredWorld.Of("timed-2",
            "ZAB with clocks: 2 servers, messages take up to a tick",
            () => LivenessWorlds.Timed3(servers: 2, crashes: 0, breaks: 0, proposals: 0,
                setup: new(InitLimit: 4, 3, 1, 0, 0, LongestPause: 12))),
        ExploredWorld.Of("timed-3",
            "ZAB with clocks: 3 servers",
            () => LivenessWorlds.Timed3(servers: 3, crashes: 0, breaks: 0, proposals: 0,
                setup: new(InitLimit: 4, 2, 0, 0, 0, LongestPause: 12))),
        .. ConsumerWorlds.Explored,
        .. TransactionWorlds.Explored,
        .. LoginWorlds.Explored,
        .. AclWorlds.Explored,
        GateWorlds.Explored,
    ];

    /// <summary>The simulations in which the protocol of Kafka 3.9 is known to break an invariant.</summary>
    public static ImmutableArray<ExploredWorld> Flawed => [.. TransactionWorlds.Flawed];

    /// <summary>The simulations that take at most a few minutes to explore.</summary>
    public static ImmutableArray<ExploredWorld> Short => [.. All.Where(w => !w.IsLong)];

    private static ExploredWorld WithoutReductions(WorldEntry world) =>
        world.ToExplored() with { MakeUnreduced = null };

    /// <summary>Creates the catalog entry for a simulated ZAB ensemble.</summary>
    private static ExploredWorld Of(string name, string about, ZabSetup setup) => Reducible(name, about, setup.Servers,
        request => ZabModel.Explore(setup with { Reduced = request.Reduced }, request.Seed, request.Bounds),
        // A ZabSetup caches state machines. Each run gets a copy of the ZabSetup, so that runs don't share the cache.
        (_, reduced) => ZabWorld.Start(setup with { Reduced = reduced }));

    /// <summary>Creates the entry for an ensemble that must recover from each of its states.</summary>
    private static ExploredWorld Healed(string name, string about, Func<RunningEnsemble> start) =>
        ExploredWorld.Of(name, about, start) with
        {
            Explore = request => Explorer.Run(RunningEnsemble.Recovering(start, request.Seed), request.Bounds),
        };

    /// <summary>Defines a named simulation of one Kafka partition, for exhaustive search. No controller takes part: the
    /// simulation itself appoints the leaders.</summary>
    private static ExploredWorld Of(string name, string about, IsrSetup setup) => Reducible(name, about, setup.Brokers,
        request => Explore(request,
            () => IsrWorld.Start(setup with { Reduced = request.Reduced, Seed = request.Seed, Narrates = false })),
        (narrates, reduced) => IsrWorld.Start(setup with { Narrates = narrates, Reduced = reduced }));

    /// <summary>Creates the catalog entry for a simulation in which controllers elect a partition's leaders.</summary>
    /// <remarks>Only the largest worlds do without torn reads, so that their searches end.</remarks>
    private static ExploredWorld Of(string name, string about, ClusterSetup setup, bool triesTornReads = true)
    {
        return Reducible(name, about, nodes: 1,
            r => Explorer.Run(new ClusterModel(Start(false, r.Reduced, r.Seed), r.Seed), r.Bounds),
            (narrates, reduced) => Start(narrates, reduced, seed: 0));

        ClusterWorld Start(bool narrates, bool reduced, ulong seed) => ClusterWorld.Start(setup with
        {
            Reduced = reduced,
            ReadsOneByOne = triesTornReads,
            Partition = setup.Partition with { Narrates = narrates, Seed = seed },
        });
    }

    private static ExploredWorld Of(string name, string about, GroupSetup setup) => Reducible(name, about, nodes: 1,
        request => Explore(request, () => GroupWorld.ForExplorer(setup, request.Reduced, request.Seed)),
        (narrates, _) => new GroupWorld(setup with { Narrates = narrates }));

    /// <summary>Creates the catalog entry for a simulation whose state-space reductions can be switched off.</summary>
    /// <remarks>The first argument of <paramref name="start"/> says whether to describe events in words. The second
    /// argument says whether to use reductions.</remarks>
    private static ExploredWorld Reducible<TWorld>(string name, string about, int nodes,
        Func<ExplorationRequest, Exploration> explore, Func<bool, bool, TWorld> start)
        where TWorld : class, IWorld<TWorld>
    {
        return new(name, about, explore, narrates => Make(narrates, reduced: true))
        {
            MakeUnreduced = narrates => Make(narrates, reduced: false),
        };

        Stage Make(bool narrates, bool reduced) =>
            new Stage<TWorld>(() => start(narrates, reduced)) { World = name, Nodes = nodes };
    }

    private static Exploration Explore<TWorld>(ExplorationRequest request, Func<TWorld> start)
        where TWorld : class, IWorld<TWorld> =>
        Explorer.Run(new WorldModel<TWorld>(start, request.Seed), request.Bounds);
}
