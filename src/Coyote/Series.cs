using Microsoft.Coyote;

namespace Reference.Coyote;

/// <summary>Runs with one strategy and consecutive seeds.</summary>
/// <remarks>Both strategies remember nothing of earlier runs, so a strategy and a seed name a run. <c>random</c> picks
/// any task at each step. <c>probabilistic</c> mostly stays with one, and so lets it get far ahead.</remarks>
internal sealed record Series(string Strategy, uint FirstSeed, uint Runs)
{
    private const string Random = "random", Probabilistic = "probabilistic";

    /// <summary>Runs with a higher seed also switch tasks at accesses to memory and collections. The others switch only
    /// where code synchronizes, so they have fewer orders, and are likelier to hit a rare one among them.</summary>
    private const uint LastCoarseSeed = 1_000_000;

    public bool LooksForRaces => FirstSeed > LastCoarseSeed;

    public static IEnumerable<Series> Of(int runs) => new Series[]
    {
        new(Random, LastCoarseSeed + 1, ((uint)runs + 3) / 4),
        new(Random, 1, ((uint)runs + 1) / 4),
        new(Probabilistic, LastCoarseSeed + 1, ((uint)runs + 2) / 4),
        new(Probabilistic, 1, (uint)runs / 4),
    }.Where(series => series.Runs > 0);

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
