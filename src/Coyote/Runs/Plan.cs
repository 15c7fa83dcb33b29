using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Microsoft.Coyote;

namespace Reference.Coyote.Runs;

/// <summary>All that decides a run. Its text is the value of <c>COYOTE_REPLAY</c>.</summary>
/// <remarks>Both strategies remember nothing of earlier runs. <c>random</c> picks any task at each step.
/// <c>probabilistic</c> mostly stays with one, and so lets it get far ahead.</remarks>
internal sealed partial record Plan(string Strategy, uint Seed)
{
    private const string Random = "random", Probabilistic = "probabilistic", All = "all";

    /// <summary>Runs with a higher seed also switch tasks at accesses to memory and collections. The others switch only
    /// where code synchronizes, so they have fewer orders, and are likelier to hit a rare one among them.</summary>
    private const uint LastCoarseSeed = 1_000_000;

    /// <summary>A name without <c>:v2</c> keeps the switches between tasks of the release that has printed it.
    /// </summary>
    public bool IsFirstEdition { get; init; }

    /// <summary>Without our clock, delays and timeouts are Coyote's own, which saved names rely on.</summary>
    public bool HasClock { get; init; } = true;

    /// <summary>Whether a run that looks for races also switches at calls into code that isn't rewritten. Saved names
    /// without it don't.</summary>
    public bool SwitchesAtCalls { get; init; } = true;

    /// <summary>The lengths of the timers for which the test is known to spin. Zero stands for the clock itself.
    /// </summary>
    public ImmutableSortedSet<TimeSpan> Spins { get; init; } = [];

    /// <summary>Whether the run has the long <see cref="Runs.Stalls"/> too.</summary>
    public bool IsSlow { get; init; }

    /// <summary>The seed that decides where long loops switch, unless the strategy draws it.</summary>
    public int? Dice { get; init; }

    /// <summary>If set, these take the place of the strategy.</summary>
    public IReadOnlyList<Detour>? Detours { get; init; }

    /// <summary>The runs of an exhaustive search, whose detours are their decisions.</summary>
    public static Plan Exhaustive { get; } = new(All, LastCoarseSeed + 1);

    public bool IsExhaustive => Strategy == All;

    public bool LooksForRaces => Seed > LastCoarseSeed;

    /// <summary>If every run stalled, hardly any would finish its work within a short timeout.</summary>
    public bool Stalls => Seed % 2 == 1;

    public bool MayBeSlow => Seed % 4 == 3;

    private string Rules => !IsFirstEdition ? ":v2" : SwitchesAtCalls && LooksForRaces && !IsExhaustive ? ":calls" : "";

    /// <summary>Divides the runs into series with consecutive seeds.</summary>
    public static IEnumerable<(Plan First, uint Runs)> SeriesOf(uint runs) => new (Plan, uint Runs)[]
    {
        (new(Random, LastCoarseSeed + 1), (runs + 3) / 4),
        (new(Random, 1), (runs + 1) / 4),
        (new(Probabilistic, LastCoarseSeed + 1), (runs + 2) / 4),
        (new(Probabilistic, 1), runs / 4),
    }.Where(series => series.Runs > 0);

    public static Plan Parse(string name)
    {
        var parts = Name().Match(name).Groups;
        var dice = 0;
        var (isExhaustive, seed) = (parts["strategy"].Value == All, Exhaustive.Seed);
        if (!(isExhaustive || uint.TryParse(parts["seed"].Value, out seed))
            || (parts["dice"].Success && !int.TryParse(parts["dice"].Value, out dice)))
        {
            throw new InvalidOperationException($"COYOTE_REPLAY is '{name}', which names no run. "
                + $"Copy it from the failure, as in {Random}:12 or {Probabilistic}:7.");
        }
        var detours = parts["step"].Captures.Zip(parts["to"].Captures,
            (step, to) => new Detour(int.Parse(step.Value), ulong.Parse(to.Value)));
        return new(parts["strategy"].Value, seed)
        {
            HasClock = parts["time"].Success || isExhaustive,
            IsFirstEdition = parts["rules"].Value != ":v2",
            SwitchesAtCalls = parts["rules"].Success || isExhaustive,
            IsSlow = parts["time"].Value == "slow",
            Spins = [.. parts["spin"].Captures.Select(length => TimeSpan.FromMilliseconds(long.Parse(length.Value)))],
            Dice = parts["dice"].Success ? dice : null,
            Detours = parts["short"].Success || isExhaustive ? [.. detours] : null,
        };
    }

    public override string ToString() => (IsExhaustive ? All + Rules + (IsSlow ? ":slow" : "")
        : $"{Strategy}:{Seed}{Rules}"
            + (!HasClock ? "" : IsSlow ? ":slow" : ":clock")
            + string.Concat(Spins.Select(length => $":spin{(long)length.TotalMilliseconds}"))
            + (Detours is null ? "" : $":short{Dice}"))
        + string.Concat(Detours?.Select(it => $"-{it.Step}.{it.To}") ?? []);

    public Configuration ApplyTo(Configuration configuration, uint runs) =>
        (Strategy == Probabilistic ? configuration.WithProbabilisticStrategy() : configuration.WithRandomStrategy())
        .WithRandomGeneratorSeed(Seed).WithTestingIterations(runs).WithTestIterationsRunToCompletion(false);

    [GeneratedRegex("^((?<strategy>random|probabilistic):(?<seed>[0-9]+)(?<rules>:calls|:v2)?(:(?<time>clock|slow))?"
        + "(:spin(?<spin>[0-9]{1,10}))*(?<short>:short(?<dice>[0-9]+)?)?|(?<strategy>all)(?<rules>:v2)?"
        + "(:(?<time>slow))?)"
        + @"(-(?<step>[0-9]{1,9})\.(?<to>[0-9]{1,9}))*$")]
    private static partial Regex Name();
}
