using Microsoft.Coyote;

namespace Reference.Coyote;

/// <summary>Runs with one strategy and consecutive seeds.</summary>
/// <remarks>Both strategies remember nothing of earlier runs, so a strategy and a seed name a run. <c>random</c> picks
/// any task at each step. <c>probabilistic</c> mostly stays with one, and so lets it get far ahead.</remarks>
internal sealed record Series(string Strategy, uint FirstSeed, uint Runs)
{
    private const string Random = "random", Probabilistic = "probabilistic";

    public static IEnumerable<Series> Of(int runs) =>
        new Series[] { new(Random, 1, (uint)(runs - runs / 2)), new(Probabilistic, 1, (uint)(runs / 2)) }
            .Where(series => series.Runs > 0);

    /// <summary>Returns the single run that <see cref="NameOf"/> has named.</summary>
    public static Series Parse(string name) =>
        name.Split(':') is [Random or Probabilistic, var number] parts && uint.TryParse(number, out var seed)
            ? new(parts[0], seed, 1)
            : throw new InvalidOperationException($"COYOTE_REPLAY is '{name}', which names no run. "
                + $"Copy it from the failure, as in {Random}:12 or {Probabilistic}:7.");

    public string NameOf(uint index) => $"{Strategy}:{FirstSeed + index}";

    public Configuration ApplyTo(Configuration configuration) =>
        (Strategy == Random ? configuration.WithRandomStrategy() : configuration.WithProbabilisticStrategy())
        .WithRandomGeneratorSeed(FirstSeed).WithTestingIterations(Runs).WithTestIterationsRunToCompletion(false);
}
