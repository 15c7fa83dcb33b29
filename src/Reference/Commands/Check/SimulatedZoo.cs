using Reference.Deterministic;
using Reference.Deterministic.Runs;
using Reference.Worlds.Zoo;

namespace Reference.Commands;

/// <summary>Measures which bugs of the zoo <c>simulate</c> finds, without a world that was made for them.</summary>
internal static class SimulatedZoo
{
    private const int MinutesAtMost = 1_000_000;

    /// <summary>Searches for each bug on one thread, until it is found or its CPU time is used up.</summary>
    public static int Measure(int seed, IReadOnlyList<ZooBug> bugs, double seconds)
    {
        var (simulator, found) = (new Simulator(), 0);
        foreach (var bug in bugs)
        {
            var began = Environment.CpuUsage.TotalTime;
            var failed = Plan.Draw(seed, MinutesAtMost).TakeWhile(_ => Used() < seconds)
                .Select(plan => simulator.Run(plan with { Bug = bug.Id }))
                .FirstOrDefault(run => run.HasFailed && Used() < seconds);
            // A run that fails without the bug proves nothing about the bug.
            var used = Used();
            if (failed is not null && simulator.Run(failed.Plan with { Bug = null }) is { HasFailed: true } defect)
            {
                Screen.Line($"simulate --seed {seed} fails without any bug: {defect.Findings[0]}", "bold red");
                return 1;
            }
            if (failed is not null) found++;
            Screen.Line($"{bug.Id,-4} {used,5:F1} s  {failed?.Findings[0].Split('\n')[0] ?? "not found"}",
                failed is null ? "yellow" : "default");

            double Used() => (Environment.CpuUsage.TotalTime - began).TotalSeconds;
        }
        Screen.Line($"found {found} of {bugs.Count} bugs, within {seconds} CPU seconds each", "bold");
        return 0;
    }
}
