using System.Diagnostics;
using Reference.Checking;
using Reference.Checking.Tools.Coyote;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Groups;
using Reference.Worlds.Partitions;

namespace Reference.Systematic.Coyote;

/// <summary>Lists the protocol simulations that can run under the testing tool Microsoft Coyote.</summary>
public static class CoreWorlds
{
    private const int StepsPerRun = 120;

    private static readonly ImmutableSortedDictionary<string, Func<string, uint, uint, bool, CoyoteReport>> Worlds =
        new Dictionary<string, Func<string, uint, uint, bool, CoyoteReport>>
        {
            ["zab"] = Of("zab", () => EnsembleWorlds.Zab(), 3),
            ["partition3"] = Of("partition3", () => PartitionWorlds.Partition3(), 3),
            ["partition2"] = Of("partition2", () => PartitionWorlds.Partition2(), 2),
            ["isr"] = Of("isr", () => IsrWorld.Start(PartitionWorlds.Isr()), 3),
            ["producer"] = Of("producer", () => new ProducerWorld(PartitionWorlds.Producer()), 2),
            ["group"] = Of("group", () => new GroupWorld(GroupWorlds.Group()), 4),
        }.ToImmutableSortedDictionary(StringComparer.Ordinal);

    /// <summary>The names of the worlds.</summary>
    public static IEnumerable<string> Names => Worlds.Keys;

    /// <summary>Lets Microsoft Coyote look for bugs in a simulation. If the parameter <c>canary</c> is true, the
    /// simulation gets a deliberately false invariant, to test that Coyote reports violations.</summary>
    public static CoyoteReport Explore(
        string world, string strategy, uint iterations, uint seed, bool canary = false) =>
        Worlds[world](strategy, iterations, seed, canary);

    private static Func<string, uint, uint, bool, CoyoteReport> Of<TWorld>(string name, Func<TWorld> make, int nodes)
        where TWorld : class, IWorld<TWorld> => (strategy, iterations, seed, canary) =>
    {
        var clock = Stopwatch.StartNew();
        var reached = new long[TWorld.Goals.Count];
        var how = CoyoteStrategies.Of(strategy, iterations, seed);
        var report = CoyoteStrategies.NeedsTasks(strategy)
            ? CoyoteRuns.Explore(make, how, nodes, StepsPerRun, AtEnd, canary)
            : CoyoteRuns.ExploreInOneTask(make, how, StepsPerRun, AtEnd, canary);
        var goals = TWorld.Goals.Select((g, i) => (g, reached[i]))
            .ToImmutableSortedDictionary(p => p.g, p => p.Item2, StringComparer.Ordinal);
        return new(name, strategy, report.NumOfExploredFairPaths + report.NumOfExploredUnfairPaths,
            clock.Elapsed.TotalSeconds, report.NumOfFoundBugs, [.. report.UncontrolledInvocations], goals,
            report.BugReports.FirstOrDefault());

        void AtEnd(TWorld world)
        {
            for (var goal = 0; goal < reached.Length; goal++)
                if ((world.Reached >> goal & 1) != 0) reached[goal]++;
        }
    };
}
