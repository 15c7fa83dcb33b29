using Reference.Checking;
using Reference.Checking.Fairness;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Replication.Replicas;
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
    private const int Runs = 40, StepsPerRun = 100, MostStates = 30_000;

    /// <summary>Simulations for the command <c>walk</c>, in which a system must recover from random faults.</summary>
    public static ImmutableArray<WorldEntry> Recoveries { get; } =
    [
        WorldEntry.Of("heal-partition", Areas.Replicas,
            () => "recovery of a partition: 3 replicas catch up, and then acknowledge a record while 1 of them is down",
            3, v => PartitionWorlds.Partition3(me => v.Rules.New<Replica>(me, ReplicaSetup.LagMs), v.Judged)
                .WithRecovery(), typeof(Replica)),
        WorldEntry.Of("heal-service", Areas.Service,
            () => "recovery of the coordination service: 3 servers accept clients, respond, and end silent sessions",
            6, v => ServiceWorlds.Start(ServiceWorlds.Large, v.Rules, v.Judged).WithRecovery(), typeof(Server)),
        Group("heal-group", isStatic: false),
        Group("heal-group-static", isStatic: true),
    ];

    /// <summary>The simulations that the command <c>explore</c> searches for livelocks and deadlocks.</summary>
    public static ImmutableArray<ExploredWorld> Explored { get; } =
        [ExploredElection(crashes: 1), ExploredElection(crashes: 2)];

    /// <summary>All short searches for runs in which a protocol gets stuck. If the protocol is correct, each search
    /// takes about a second.</summary>
    public static ImmutableArray<ProgressCheck> All { get; } =
        [Simulated(WorldCatalog.Find("heal")!), ElectionCheck(), .. Recoveries.Select(Simulated)];

    /// <summary>Looks for an election that never ends.</summary>
    public static Exploration ExploreElection(Rules rules, int crashes, ulong seed, Bounds bounds)
    {
        var start = new Guarded<ElectionWorld>(ElectionWorld.Start(settings => rules.New<Peer>(settings), crashes));
        return FairCycles.Explore(new WorldModel<Guarded<ElectionWorld>>(() => start, seed),
            ElectionWorld.Ends.Of<Guarded<ElectionWorld>>(guarded => guarded.World), bounds);
    }

    private static ProgressCheck Simulated(WorldEntry world) => new(world, (rules, seed) =>
        world.Unguarded(new(rules, [], Tells: false)).Simulate(seed, Runs, stepsPerRun: StepsPerRun).Found);

    private static ProgressCheck ElectionCheck()
    {
        var world = Election(crashes: 1);
        return new(world, (rules, seed) => ExploreElection(rules, 1, seed, new(MostStates)).Violation?.In(world.Name));
    }

    private static ExploredWorld ExploredElection(int crashes)
    {
        var world = Election(crashes);
        return new(world.Name, world.About, asked => ExploreElection(Rules.True, crashes, asked.Seed, asked.Bounds),
            tells => world.Unguarded(new(Rules.True, [], tells)));
    }

    private static WorldEntry Election(int crashes) => WorldEntry.Of($"election-ends-{crashes}", Areas.Zab,
        () => "every election ends: 3 servers, no limit on rounds or timers, the best candidate may crash or lose "
            + $"its disk{(crashes > 1 ? ", and then any server may restart" : "")}",
        3, v => ElectionWorld.Start(Entries.Peers(v), crashes), typeof(Peer));

    private static WorldEntry Group(string name, bool isStatic) => WorldEntry.Of(name, Areas.Groups,
        () => $"recovery of a consumer group: 2 {(isStatic ? "static " : "")}members, 1 crash, 1 new coordinator",
        3, v => new TimedGroup(GroupWorlds.TimedGroup(v.Rules, v.Judged, isStatic) with { Tells = v.Tells })
            .WithRecovery(), typeof(Coordinator), typeof(GroupConsumer));
}
