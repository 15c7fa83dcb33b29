using System.CommandLine;
using System.Runtime.CompilerServices;
using Reference.Checking;
using Reference.Checking.Tools;
using Reference.Simulation.Ids;
using Reference.Specifications.Catalog;
using Reference.Worlds.Breaking;
using Reference.Worlds.Catalog;

namespace Reference.Commands;

/// <summary>Lists the simulations of our protocols for the commands <c>explore</c>, <c>walk</c> and
/// <c>replay</c>.</summary>
internal static class OurWorlds
{
    /// <summary>Each protocol, with the beginnings of its worlds' names. The first match counts.</summary>
    private static readonly (string Protocol, string Prefixes)[] Protocols =
    [
        ("controllers", "cluster topic-again move failover-partition failover-reach failover-rebalance orders joining "
            + "isr-controller producer-ids"),
        ("replicas", "isr mixed disks producer load compaction"),
        ("groups", "group timed-group consumers topic-ids"),
        ("transactions", "txn"),
        ("security", "login acls ensemble-logins"),
        ("coordination", "service read-only ttl"),
        ("zab", "election oracle lost-disk full observer reconfig edited-files heal start failover timed ensemble-id"),
    ];

    public static Command MakeExplore() => ExploreCommand.Make(ForExplorer(), example: "oracle-2",
        suggested: ["election", "oracle-1", "isr-small", "cluster-2", "group-2"], ProtocolOf);

    public static Command MakeWalk() => WalkCommand.Make(ForRandomRuns(),
        suggested: ((string[])["zab", "timed3", "partition3", "cluster", "group"])
            .Select(name => (name, WorldCatalog.Find(name)!.About)));

    public static string? ProtocolOf(string world) => Protocols.FirstOrDefault(
        row => row.Prefixes.Split(' ').Any(prefix => world.StartsWith(prefix, StringComparison.Ordinal))).Protocol;

    public static ImmutableArray<ExploredWorld> ForExplorer() =>
        [.. ExploredWorlds.All, .. OfHosts(), ProgressChecks.Livelock, .. ExploredWorlds.Flawed];

    public static ImmutableArray<Stage> ForRandomRuns() =>
        [.. EntriesForRandomRuns().Select(world => world.Make(Rules.Correct, [], null))];

    internal static IEnumerable<WorldEntry> EntriesForRandomRuns() =>
        WorldCatalog.All.Concat(WorldCatalog.Others).Concat(Hostile());

    /// <summary>The native executable leaves these out, so that the file stays small.</summary>
    public static ImmutableArray<WorldEntry> Hostile() =>
        RuntimeFeature.IsDynamicCodeSupported ? SpecifiedWorlds.All : [];

    /// <inheritdoc cref="Hostile"/>
    private static IEnumerable<ExploredWorld> OfHosts() =>
        RuntimeFeature.IsDynamicCodeSupported ? EnsembleIdBounds.Explored : [];

    /// <summary>Recreates the simulation in which a saved run happened, including any deliberate bug that the run
    /// used.</summary>
    public static Stage StageOf(Counterexample run)
    {
        if (run.Mutant is not null && !run.Mutant.Contains('/', StringComparison.Ordinal)) return run.Stage();
        if (run.Mutant is not null)
            return WorldCatalog.Others.Concat(Hostile()).Where(world => world.Name == run.World)
                .Select(world => Mutants.StageOf(world, run.Mutant)).FirstOrDefault() ?? run.Stage();
        var stage = run.Engine == ExploreCommand.Engine
            ? ForExplorer().FirstOrDefault(world => world.HasName(run.World))?.Make(true)
            : ForRandomRuns().FirstOrDefault(world => world.World == run.World);
        return stage ?? run.Stage();
    }
}
