using System.Diagnostics;
using Microsoft.Coyote;
using Microsoft.Coyote.Rewriting;
using Microsoft.Coyote.SystematicTesting;
using Reference.Coyote.Reports;
using Reference.Coyote.Runs;

namespace Reference.Coyote;

/// <summary>Runs a test many times under Microsoft Coyote, each time with another order of its tasks.</summary>
public static class CoyoteTest
{
    private const string ReplayVariable = "COYOTE_REPLAY";

    private static readonly string[] TestAttributes = ["Fact", "Theory", "Test", "TestCase", "TestMethod"];

    /// <summary>Runs <paramref name="test"/> until a run fails, or all have passed. The orders are the same each time.
    /// If the environment variable <c>COYOTE_REPLAY</c> names a run, only that one is made.</summary>
    /// <param name="test">One run. It must create the state that it changes, because runs share everything else.
    /// </param>
    /// <param name="runs">How many orders to try.</param>
    /// <param name="configure">Changes Coyote's settings, except the strategy, the seed and the number of runs.</param>
    /// <exception cref="InvalidOperationException">A run threw, deadlocked, didn't end, raced on a collection, left
    /// an exception unobserved, or called something that Coyote can't control. The message shows the shortest
    /// interleaving found, and how to replay it.</exception>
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
        var search = new Search(configure, create);
        var failure = !string.IsNullOrEmpty(replay) ? search.Replay(Plan.Parse(replay))
            : search.Sample((uint)runs) is { } first ? search.WithReport(search.Shrink(first)) : null;
        if (failure is null) return;

        var filter = RunningTest() is { } name ? $" --filter \"FullyQualifiedName~{name}\"" : "";
        throw new InvalidOperationException($"Coyote's run {failure.Plan} failed. To replay it:\n"
            + $"  dotnet test -e {ReplayVariable}={failure.Plan}{filter}\n\n"
            + (failure.Run?.Report ?? Report.Tidy(failure.Bug)));
    }

    private static string? RunningTest() => new StackTrace().GetFrames().Select(frame => frame.GetMethod())
        .Where(method => method is not null && method.CustomAttributes.Any(attribute =>
            TestAttributes.Any(name => attribute.AttributeType.Name == $"{name}Attribute")))
        .Select(method => method!.Name).FirstOrDefault();
}
