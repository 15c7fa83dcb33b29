using System.Globalization;

namespace Reference.Checking.Playing;

/// <summary>Estimates the risk of an invariant violation at selected steps of a simulated run. The estimate for a step
/// comes from many random runs that start at that step.</summary>
/// <param name="Runs">The number of random continuations from each step.</param>
/// <param name="Points">For each sampled step, the number of random continuations that broke an invariant.</param>
public sealed record Odds(int Runs, ImmutableArray<(int Step, int Broken)> Points)
{
    private const int MaxPoints = 24, StepsPerRun = 30;

    public static readonly Odds Unknown = new(0, []);

    /// <summary>Estimates the risk of an invariant violation at selected steps of a run, by starting random simulations
    /// from those steps. Yields a refined estimate after each round of simulations, and never ends.</summary>
    public static IEnumerable<Odds> Estimate(PlayedRun run)
    {
        var points = Enumerable.Range(0, MaxPoints + 1).Select(i => i * run.DecisiveStep / MaxPoints).Distinct()
            .Select(step => (Step: step, Broken: 0)).ToArray();
        for (var runs = 1; ; runs++)
        {
            for (var i = 0; i < points.Length; i++)
                if (run.Path[points[i].Step].BreaksInRandomRun((ulong)runs, StepsPerRun)) points[i].Broken++;
            yield return new(runs, [.. points]);
        }
    }

    /// <summary>Reads the text that <see cref="ToString"/> has written.</summary>
    public static Odds Parse(string text)
    {
        var numbers = Array.ConvertAll(text.Split(' ', ':'), word => int.Parse(word, CultureInfo.InvariantCulture));
        return new(numbers[0], [.. numbers[1..].Chunk(2).Select(pair => (pair[0], pair[1]))]);
    }

    /// <summary>To estimate the risk at a step, we restart the simulation from that step many times, with random
    /// events. Returns how many of these trials violated an invariant, or null if the step wasn't sampled.</summary>
    public int? At(int step)
    {
        foreach (var point in Points)
            if (point.Step == step) return point.Broken;
        return null;
    }

    /// <inheritdoc/>
    public override string ToString() => $"{Runs}{string.Concat(Points.Select(p => $" {p.Step}:{p.Broken}"))}";
}
