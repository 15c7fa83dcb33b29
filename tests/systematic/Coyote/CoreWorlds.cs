using System.Diagnostics;
using Reference.Checking;
using Reference.Checking.Tools.Coyote;
using Reference.Worlds.Catalog;

namespace Reference.Systematic.Coyote;

/// <summary>Lists the protocol simulations that can run under the testing tool Microsoft Coyote.</summary>
public static class CoreWorlds
{
    private const int StepsPerRun = 120;

    /// <summary>The names of the worlds.</summary>
    public static IEnumerable<string> Names => ["group", "isr", "partition2", "partition3", "producer", "zab"];

    /// <summary>Lets Microsoft Coyote look for bugs in a simulation. If the parameter <c>canary</c> is true, the
    /// simulation gets a deliberately false invariant, to test that Coyote reports violations.</summary>
    public static CoyoteReport Explore(
        string world, string strategy, uint iterations, uint seed, bool canary = false) =>
        WorldCatalog.Find(world)!.Unguarded(new Variant(Rules.Correct, []) { Narrates = false })
            .Accept(new Exploring(world, strategy, iterations, seed, canary));

    private sealed class Exploring(string name, string strategy, uint iterations, uint seed, bool canary)
        : IStageVisitor<CoyoteReport>
    {
        public CoyoteReport Visit<TWorld>(Func<TWorld> make, int nodes) where TWorld : class, IWorld<TWorld>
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
        }
    }
}
