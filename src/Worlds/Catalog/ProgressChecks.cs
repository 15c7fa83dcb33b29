using Reference.Checking;
using Reference.Replication.Controllers;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Replication.Replicas;
using Reference.Worlds.Clusters;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Groups;
using Reference.Worlds.Partitions;
using Reference.Worlds.Services;
using Reference.Zab;
using Server = Reference.Coordination.Server;

namespace Reference.Worlds.Catalog;

/// <summary>A short, repeatable search for a simulated run in which a protocol gets stuck.</summary>
/// <param name="World">The simulation to search.</param>
/// <param name="Find">Searches with the given protocol rules and seed. Returns a failed run, or null.</param>
public sealed record ProgressCheck(WorldEntry World, Func<Rules, ulong, Finding?> Find);

/// <summary>Lists the simulations that check that the protocols don't get stuck after faults.</summary>
public static class ProgressChecks
{
    private const int Runs = 40, StepsPerRun = 100, MaxStates = 30_000, LongSessionMs = 10_000;

    /// <summary>The simulations that test recovery from random faults. The command <c>walk</c> runs them.</summary>
    public static ImmutableArray<WorldEntry> Recoveries { get; } =
    [
        WorldEntry.Of("heal-partition", Areas.Replicas,
            () => "recovery of a partition: 3 replicas catch up, and then acknowledge a record while 1 of them is down",
            3, v => StartPartition(v).WithRecovery(), typeof(Replica)),
        WorldEntry.Of("heal-service", Areas.Service,
            () => "recovery of the coordination service: 3 servers accept clients, respond, and end silent sessions",
            6, v => ServiceWorlds.Start(ServiceWorlds.Large, v.Rules, v.Invariants).WithRecovery(), typeof(Server)),
        Group("heal-group", isStatic: false),
        Group("heal-group-static", isStatic: true),
        WorldEntry.Of("heal-group-stalled", Areas.Groups,
            () => "recovery of a consumer group: 2 members, 1 crash, and then 1 member stops polling",
            3, v => StartGroup(v, isStatic: false).WithStalledMember(), typeof(Coordinator), typeof(GroupConsumer)),
        WorldEntry.Of("heal-group-outage", Areas.Groups,
            () => "recovery of a consumer group: 2 static members with long sessions, 1 of which loses heartbeats",
            3, v => StartLongSessions(v).WithLostHeartbeats(), typeof(Coordinator), typeof(GroupConsumer)),
        WorldEntry.Of("heal-writes", Areas.Zab,
            () => "a leader finishes its writes: 3 servers without elections, 1 crash, 3 writes",
            3, v => PendingWrites.Start(Entries.PeerFactory(v), v.Invariants), typeof(Peer)),
        WorldEntry.Of("heal-load", Areas.Replicas,
            () => "recovery of a partition: 3 replicas catch up, and then acknowledge a constant stream of records",
            3, v => StartPartition(v).WithLoadAfterRecovery(), typeof(Replica)),
        WorldEntry.Of("heal-cluster", Areas.Controllers,
            () => "recovery of a cluster: 2 brokers, 1 killed broker, 2 expired sessions, 2 forced controller changes",
            2, v => StartCluster(v).WithRecovery(),
            typeof(Replica), typeof(Controller), typeof(Registrar), typeof(ControllerFence)),
    ];

    /// <summary>The simulations in which the command <c>explore</c> looks for livelocks and deadlocks.</summary>
    public static ImmutableArray<ExploredWorld> Explored { get; } =
    [
        ElectionCheck.TwoCrashes.With(Rules.Correct) with { Aliases = [ElectionCheck.OneCrash.Name] },
        ElectionCheck.SilentFailure.With(Rules.Correct),
        ElectionCheck.Frozen.With(Rules.Correct),
    ];

    /// <summary>An election with a deliberate bug, which shows how the command <c>explore</c> reports a
    /// livelock.</summary>
    public static ExploredWorld Livelock => (ElectionCheck.SilentFailure with { Name = "election-livelock" })
        .With(Rules.Correct.With(typeof(KeepsOldVote))) with
    {
        Says = "election-ends-silent with rounds, in which a server keeps its old vote",
        HasBug = true,
    };

    /// <summary>The quick liveness checks, which look for runs in which a protocol gets stuck. A check that passes
    /// takes about a second.</summary>
    public static ImmutableArray<ProgressCheck> All { get; } =
    [
        Simulated(WorldCatalog.Find("heal")!),
        Searched(ElectionCheck.OneCrash),
        Searched(ElectionCheck.SilentFailure),
        Searched(ElectionCheck.Frozen),
        .. Recoveries.Select(Simulated),
    ];

    /// <summary>Returns the simulation with the given name from the list <see cref="Recoveries"/>. The simulations in
    /// that list test recovery from faults.</summary>
    public static WorldEntry Recovery(string name) => Recoveries.Single(world => world.Name == name);

    private static ProgressCheck Simulated(WorldEntry world) => new(world, (rules, seed) =>
        world.Unguarded(new(rules, [], Narrates: false)).Simulate(seed, Runs, stepsPerRun: StepsPerRun).Found);

    private static ProgressCheck Searched(ElectionCheck election) => new(election.World,
        (rules, seed) => election.Explore(rules, seed, new(MaxStates)).Violation?.In(election.Name));

    private static WorldEntry Group(string name, bool isStatic) => WorldEntry.Of(name, Areas.Groups,
        () => $"recovery of a consumer group: 2 {(isStatic ? "static " : "")}members, 1 crash, 1 new coordinator",
        3, v => StartGroup(v, isStatic).WithRecovery(), typeof(Coordinator), typeof(GroupConsumer));

    private static TimedGroup StartGroup(Variant v, bool isStatic) =>
        new(GroupWorlds.TimedGroup(v.Rules, v.Invariants, isStatic) with { Narrates = v.Narrates });

    private static TimedGroup StartLongSessions(Variant v) =>
        new(new TimedGroupSetup(v.Rules, Crashes: 0, IsStatic: true, SessionTimeoutMs: LongSessionMs)
        {
            CheckedIds = v.Invariants,
            Narrates = v.Narrates,
        });

    private static ReplicaWorld StartPartition(Variant v) =>
        PartitionWorlds.Partition3(me => v.Rules.New<Replica>(me, ReplicaSetup.LagMs), v.Invariants);

    private static ClusterWorld StartCluster(Variant v)
    {
        var setup = ClusterWorlds.Cluster(v.Rules, v.Invariants, brokers: 2, records: 0, expiries: 2, onlyKills: true);
        return ClusterWorld.Start(setup.WithNarration(v.Narrates) with { ControllerRemovals = 2 });
    }
}
