using System.Globalization;
using Microsoft.Coyote;
using Microsoft.Coyote.SystematicTesting;
using Reference.Coyote;
using Reference.Coyote.Runs;

namespace Reference.Schedules;

/// <summary>Compares the outcomes of generated programs under the exhaustive search with those of searches without
/// reduction, and of real threads. The arguments are the first seed, and how many different programs to compare.
/// </summary>
internal static class Program
{
    private const int MostRuns = 200, UnreducedRuns = 200, SampledRuns = 13, RealRuns = 24;

    /// <summary>A statement that is too large in any program gets this many runs, once.</summary>
    private const int MostRunsOnce = 4000;

    /// <summary>The search without reduction takes most of the time, so only one in so many programs gets it.</summary>
    private const int UnreducedShare = 16;

    private static async Task<int> Main(string[] args)
    {
        var (seed, count) = (Number(args[0]), Number(args[1]));
        var (compared, differences) = (0, 0);
        HashSet<string> known = [], large = [], inlined = [];
        for (; compared < count; seed = unchecked(seed + 1) & int.MaxValue) await Check(GeneratedProgram.Of(seed));
        Console.WriteLine($"{compared} programs, {differences} differences. "
            + $"{large.Count} others, or parts of them, had more than {MostRuns} schedules.");
        return differences == 0 ? 0 : 1;

        async Task Check(GeneratedProgram program)
        {
            if (compared == count || !known.Add($"{program}")) return;
            var runs = program.IsInline && inlined.Add($"{program.One}") ? MostRunsOnce : MostRuns;
            var (isCompared, difference) = HasLargePart(program) ? (false, null)
                : await CompareAsync(program, runs, isAlsoUnreduced: seed % UnreducedShare == 0);
            if (difference is not null)
            {
                Console.WriteLine($"{seed}: {program}\n  {difference}");
                differences++;
            }
            if (isCompared) compared++;
            else if (large.Add($"{program}"))
                foreach (var part in program.Smallest) await Check(part);
        }

        bool HasLargePart(GeneratedProgram program) =>
            program.Smaller.Any(part => large.Contains($"{part}") || HasLargePart(part))
            || program.Smallest.Any(part => large.Contains($"{part}"));
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static async Task<(bool IsCompared, string? Difference)> CompareAsync(
        GeneratedProgram program, int runs, bool isAlsoUnreduced)
    {
        try
        {
            var (all, result) = Explore(program, new(runs, null, Trees: Trees.Unbounded));
            if (!result.IsComplete) return (false, null);
            HashSet<string> sampled = [];
            Func<Task> test = async () => sampled.Add(await program.RunAsync());
            CoyoteTest.ThrowIfFailed(
                new Search(StallsOf(program), settings => TestingEngine.Create(settings, test)).Sample(SampledRuns));
            return (true, Missing(sampled, all, "a sampled run")
                ?? (program.IsLong ? null : Missing(await OnRealThreadsAsync(program), all, "a real run"))
                ?? (isAlsoUnreduced ? DifferenceWithoutReduction(program, all) : null));
        }
        catch (InvalidOperationException failure)
        {
            return (true, failure.Message);
        }
    }

    /// <summary>Tries every task at every step, with as many preemptions as the runs allow.</summary>
    private static string? DifferenceWithoutReduction(GeneratedProgram program, Dictionary<string, int> all)
    {
        var (full, result) = Explore(program, new(UnreducedRuns, null, Reduces: false, Trees.Bounded));
        return Missing(full.Keys, all, "a run without reduction") ?? (result.Preemptions is not { } bound ? null
            : Missing(full.Keys.Where(outcome => full[outcome] <= bound),
                Explore(program, new(int.MaxValue, bound)).Outcomes, $"a run with up to {bound} preemptions"));
    }

    /// <summary>Real threads can stall for any time. The programs that don't run on them test the default limits.
    /// </summary>
    private static Action<Configuration>? StallsOf(GeneratedProgram program) =>
        program.IsLong ? null : configuration => configuration.WithLongestStall(TimeSpan.FromHours(1));

    private static string? Missing(IEnumerable<string> expected, Dictionary<string, int> found, string who) =>
        expected.Except(found.Keys).FirstOrDefault() is { } outcome ? $"only {who} shows {outcome}" : null;

    /// <summary>Each outcome comes with the preemptions of the first run that has it.</summary>
    private static (Dictionary<string, int> Outcomes, ExplorationResult Result) Explore(
        GeneratedProgram program, SearchLimits limits)
    {
        Dictionary<string, int> outcomes = [];
        var result = CoyoteTest.Explore(
            async () => outcomes.TryAdd(await program.RunAsync(), ExploredThread.Current!.Execution.Preemptions),
            StallsOf(program), limits);
        return (outcomes, result);
    }

    private static async Task<HashSet<string>> OnRealThreadsAsync(GeneratedProgram program)
    {
        HashSet<string> outcomes = [];
        for (var run = 0; run < RealRuns; run++) outcomes.Add(await program.RunAsync(Jitter));
        return outcomes;
    }

    private static void Jitter()
    {
        if (Random.Shared.Next(3) == 0) Thread.Yield();
        else Thread.SpinWait(Random.Shared.Next(300));
    }
}
