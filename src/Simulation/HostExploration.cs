using System.Diagnostics;
using Microsoft.Coyote;
using Microsoft.Coyote.Rewriting;
using Microsoft.Coyote.SystematicTesting;
using Reference.Checking.Tools.Coyote;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Simulation;

/// <summary>The results of running the servers' production code many times under the testing tool Coyote.</summary>
public sealed record HostReport(string World, string Strategy, long Iterations, double Seconds, int Bugs,
    ImmutableSortedSet<string> Uncontrolled, ImmutableSortedDictionary<string, long> Reached, string? Bug,
    string? Trace);

/// <summary>Runs the production code of several ensemble servers in a simulation. The testing tool Coyote controls the
/// order of their steps.</summary>
public static class HostExploration
{
    private const int MaxSteps = 100_000;

    /// <summary>The number of steps at the start of a run during which the testing tool Coyote is allowed to starve
    /// tasks. Afterwards, Coyote schedules all tasks fairly, so that the servers can recover.</summary>
    private const int MaxUnfairSteps = 4_000;

    /// <summary>Whether the testing tool Coyote has rewritten the code of the servers and of this simulation. Coyote
    /// can control only rewritten code.</summary>
    public static bool IsRewritten => RewritingEngine.IsAssemblyRewritten(typeof(HostExploration).Assembly)
        && RewritingEngine.IsAssemblyRewritten(typeof(INetwork).Assembly);

    /// <summary>Simulates many runs of an ensemble. The testing tool Coyote chooses the order of events in each
    /// run.</summary>
    /// <param name="setup">The ensemble to simulate.</param>
    /// <param name="configuration">Coyote's settings, such as the strategy and the number of runs.</param>
    /// <param name="strategy">The name of the strategy for the report.</param>
    /// <param name="onBroken">Receives a report of the first broken invariant immediately. Coyote 1.7.11 may fail
    /// later, while it writes down the schedule of that run.</param>
    public static HostReport Run(HostSetup setup, Configuration configuration, string strategy,
        Action<HostReport> onBroken)
    {
        if (!IsRewritten)
            throw new InvalidOperationException(
                "Coyote hasn't rewritten these assemblies. Run the copy in the folder 'rewritten'.");
        var clock = Stopwatch.StartNew();
        var reached = new long[EnsembleHistory.Goals.Length];
        long acknowledged = 0, runs = 0;
        var reported = 0;
        configuration = configuration.WithFullControl()
            .WithCollectionAccessRaceCheckingEnabled(false).WithLockAccessRaceCheckingEnabled(setup.Locks)
            .WithTraceAnalysisEnabled(false)
            .WithMaxSchedulingSteps(MaxUnfairSteps, MaxSteps);
        using var engine = TestingEngine.Create(configuration, () => HostRun.Run(setup, world =>
        {
            runs++;
            acknowledged += world.Acknowledgements.Count;
            for (var goal = 0; goal < reached.Length; goal++)
                if ((world.Reached >> goal & 1) != 0) reached[goal]++;
        }, broken =>
        {
            if (Interlocked.Exchange(ref reported, 1) == 0)
                onBroken(new(setup.Name, strategy, runs + 1, clock.Elapsed.TotalSeconds, 1, [], Goals(), broken, null));
        }));
        engine.Run();
        var report = engine.TestReport;
        return new(setup.Name, strategy, report.NumOfExploredFairPaths + report.NumOfExploredUnfairPaths,
            clock.Elapsed.TotalSeconds, report.NumOfFoundBugs, [.. report.UncontrolledInvocations], Goals(),
            report.BugReports.FirstOrDefault(), report.NumOfFoundBugs > 0 ? engine.ReproducibleTrace : null);

        ImmutableSortedDictionary<string, long> Goals() =>
            EnsembleHistory.Goals.Select((g, i) => (g.Name, reached[i]))
                .ToImmutableSortedDictionary(g => g.Name, g => g.Item2, StringComparer.Ordinal)
                .Add("acknowledged writes", acknowledged).Add("healed", runs);
    }
}
