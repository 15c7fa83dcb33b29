using System.Globalization;
using Microsoft.Coyote;
using Reference.Coyote;

namespace Reference.Schedules;

/// <summary>Compares the outcomes of generated programs under the exhaustive search with those under a search without
/// reduction, and on real threads. The arguments are the first seed and the number of programs.</summary>
internal static class Program
{
    private const int MostRuns = 200, MostUnreducedRuns = 500, SampledRuns = 24, RealRuns = 24;

    /// <summary>The search without reduction takes most of the time, so only one in so many programs gets it.</summary>
    private const int UnreducedShare = 10;

    private static int _explored, _unreduced;

    private static async Task<int> Main(string[] args)
    {
        var (first, count) = (Number(args[0]), Number(args[1]));
        var differences = 0;
        for (var seed = first; seed < first + count; seed++)
        {
            var program = GeneratedProgram.Of(seed);
            if (await DifferenceAsync(program, seed % UnreducedShare == 0) is not { } difference) continue;
            Console.WriteLine($"{seed}: {program}\n  {difference}");
            differences++;
        }
        Console.WriteLine($"{count} programs, {differences} differences. {_explored} were explored completely, and "
            + $"{_unreduced} also with a bound and without reduction.");
        return differences == 0 ? 0 : 1;
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static async Task<string?> DifferenceAsync(GeneratedProgram program, bool isAlsoUnreduced)
    {
        try
        {
            if (isAlsoUnreduced && DifferenceWithinBound(program) is { } difference) return difference;
            var (all, result) = Explore(program, new(MostRuns, null, Trees: Trees.Unbounded));
            if (!result.IsComplete) return null;
            _explored++;
            HashSet<string> sampled = [];
            CoyoteTest.Run(async () => sampled.Add(await program.RunAsync()), SampledRuns, Stall);
            return Missing(sampled, all, "a sampled run")
                ?? Missing(await OnRealThreadsAsync(program), all, "a real run");
        }
        catch (InvalidOperationException failure)
        {
            return failure.Message;
        }
    }

    /// <summary>Compares the searches with as many preemptions as the one without reduction can finish.</summary>
    private static string? DifferenceWithinBound(GeneratedProgram program)
    {
        var limits = new SearchLimits(MostUnreducedRuns, null, Reduces: false, Trees.Bounded);
        if (Explore(program, limits).Result.Preemptions is not { } bound) return null;
        _unreduced++;
        limits = limits with { Preemptions = bound };
        return Missing(Explore(program, limits).Outcomes, Explore(program, limits with { Reduces = true }).Outcomes,
            $"a run with up to {bound} preemptions");
    }

    private static void Stall(Configuration configuration) => configuration.WithLongestStall(TimeSpan.FromHours(1));

    private static string? Missing(HashSet<string> expected, HashSet<string> found, string who) =>
        expected.Except(found).FirstOrDefault() is { } outcome ? $"only {who} shows {outcome}" : null;

    private static (HashSet<string> Outcomes, ExplorationResult Result) Explore(
        GeneratedProgram program, SearchLimits limits)
    {
        HashSet<string> outcomes = [];
        return (outcomes, CoyoteTest.Explore(async () => outcomes.Add(await program.RunAsync()), Stall, limits));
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
