using System.Diagnostics;
using System.Text.RegularExpressions;
using Microsoft.Coyote;
using Microsoft.Coyote.Rewriting;
using Microsoft.Coyote.SystematicTesting;
using Reference.Coyote.Races;

namespace Reference.Coyote;

/// <summary>Runs a test many times under Microsoft Coyote, each time with another order of its tasks.</summary>
public static class CoyoteTest
{
    private const string ReplayVariable = "COYOTE_REPLAY";

    /// <summary>Coyote calls a run hung if it takes no step for this long. Its default of a second fails correct tests
    /// on a busy machine.</summary>
    private const uint HangTimeoutMs = 30_000;

    private static readonly string[] TestAttributes = ["Fact", "Theory", "Test", "TestCase", "TestMethod"];

    /// <summary>Runs <paramref name="test"/> until a run fails, or all have passed. The orders are the same each time.
    /// If the environment variable <c>COYOTE_REPLAY</c> names a run, only that one is made.</summary>
    /// <param name="test">One run. It must create the state that it changes, because runs share everything else.
    /// </param>
    /// <param name="runs">How many orders to try.</param>
    /// <param name="configure">Changes Coyote's settings, except the strategy, the seed and the number of runs.</param>
    /// <exception cref="InvalidOperationException">A run threw, deadlocked, didn't end, raced on a collection, or
    /// called something that Coyote can't control. The message says how to replay it.</exception>
    public static void Run(Func<Task> test, int runs = 1000, Action<Configuration>? configure = null) =>
        Explore(test, runs, configure, configuration => TestingEngine.Create(configuration, test));

    /// <inheritdoc cref="Run(Func{Task}, int, Action{Configuration})"/>
    public static void Run(Action test, int runs = 1000, Action<Configuration>? configure = null) =>
        Explore(test, runs, configure, configuration => TestingEngine.Create(configuration, test));

    private static void Explore(
        Delegate test, int runs, Action<Configuration>? configure, Func<Configuration, TestingEngine> create)
    {
        ArgumentNullException.ThrowIfNull(test);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(runs);
        var assembly = test.Method.Module.Assembly;
        if (!RewritingEngine.IsAssemblyRewritten(assembly))
        {
            throw new InvalidOperationException($"{assembly.GetName().Name} isn't rewritten, so Coyote can't control "
                + "it. Reference the package Reference.Coyote in the test project itself, and build again.");
        }

        var replay = Environment.GetEnvironmentVariable(ReplayVariable);
        foreach (var series in string.IsNullOrEmpty(replay) ? Series.Of(runs) : [Series.Parse(replay)])
        {
            using var engine = create(Configure(series, configure));
            var last = 0u;
            engine.RegisterStartIterationCallBack(run => last = run);
            engine.Run();
            if (engine.TestReport.BugReports.FirstOrDefault() is { } bug) throw Failure(bug, series.NameOf(last));
        }
    }

    private static Configuration Configure(Series series, Action<Configuration>? configure)
    {
        var configuration = Strict().WithMemoryAccessRaceCheckingEnabled(series.LooksForRaces);
        configure?.Invoke(configuration);
        Accesses.Enable(configuration, series.LooksForRaces);
        return series.ApplyTo(configuration);
    }

    /// <summary>By default, Coyote lets a run pass that it couldn't control or that didn't end.</summary>
    private static Configuration Strict() => Configuration.Create()
        .WithPartiallyControlledConcurrencyAllowed(false).WithPartiallyControlledDataNondeterminismAllowed(false)
        .WithSystematicFuzzingFallbackEnabled(false).WithFailureOnMaxStepsBoundEnabled()
        .WithDeadlockTimeout(HangTimeoutMs).WithTelemetryEnabled(false).WithTraceAnalysisEnabled(false);

    private static InvalidOperationException Failure(string bug, string run)
    {
        // Coyote suggests options of its command line, which our users don't run.
        bug = Regex.Replace(bug, " As a workaround, .*", " Replace it in this test.").TrimEnd();
        var filter = RunningTest() is { } name ? $" --filter \"FullyQualifiedName~{name}\"" : "";
        return new($"Coyote's run {run} failed. To replay it:\n"
            + $"  dotnet test -e {ReplayVariable}={run}{filter}\n\n{bug}");
    }

    private static string? RunningTest() => new StackTrace().GetFrames().Select(frame => frame.GetMethod())
        .Where(method => method is not null && method.CustomAttributes.Any(attribute =>
            TestAttributes.Any(name => attribute.AttributeType.Name == $"{name}Attribute")))
        .Select(method => method!.Name).FirstOrDefault();
}
