using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Microsoft.Coyote;
using static Reference.Coyote.Runs.Strategy;

namespace Reference.Coyote.Runs;

/// <summary>All that decides a run. Its text is the value of <c>COYOTE_REPLAY</c>.</summary>
internal sealed partial record Plan(string Strategy, uint Seed)
{
    private const string All = "all", One = "one";
    private const uint FirstSeries = 4, LongestSeries = 32;

    /// <summary>Runs with a higher seed also switch tasks at accesses to memory and collections. The others switch only
    /// where code synchronizes, so they have fewer orders, and are likelier to hit a rare one among them.</summary>
    private const uint LastCoarseSeed = 1_000_000;

    /// <summary>The runs with priorities follow a fair one, from which they learn how long a run is.</summary>
    private static readonly (string Strategy, uint FirstSeed)[] Mix =
    [
        (Uniform, LastCoarseSeed + 1), (Uniform, 1), (Pct, LastCoarseSeed + 1), (Race, LastCoarseSeed + 1),
        (Probabilistic, LastCoarseSeed + 1), (Pos, 1), (Pct, 1), (Probabilistic, 1), (Race, 2 * LastCoarseSeed + 1),
        (Pos, LastCoarseSeed + 1),
    ];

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

    /// <summary>How many times the usual work the clock waits before it takes that for a spin. It is in no name.
    /// </summary>
    public int Patience { get; init; } = 1;

    /// <summary>Whether the run has the long <see cref="Runs.Stalls"/> too.</summary>
    public bool IsSlow { get; init; }

    /// <summary>What a strategy with priorities expects, by the runs before this one.</summary>
    public RunLength Length { get; init; }

    /// <summary>The instruction at which the strategy <c>race</c> stops a task.</summary>
    public int Site { get; init; }

    /// <summary>The seed of the priorities with which <c>pct</c> begins, and the choice at which it first preempts.
    /// Without them, it preempts only at instructions that the run has hardly visited.</summary>
    public (int Order, int Choice)? Preemption { get; init; }

    /// <summary>The seed that decides where long loops switch, unless the strategy draws it.</summary>
    public int? Dice { get; init; }

    /// <summary>If set, these take the place of the strategy.</summary>
    public IReadOnlyList<Detour>? Detours { get; init; }

    /// <summary>The runs of an exhaustive search, whose detours are their decisions.</summary>
    public static Plan Exhaustive { get; } = new(All, LastCoarseSeed + 1);

    /// <summary>The same for the runs with up to one preemption that take turns with samples.</summary>
    public static Plan Sweep { get; } = new(One, LastCoarseSeed + 1);

    /// <summary>The first of the runs that look for a known failure again, with few switches.</summary>
    public static Plan Simple { get; } = new(Race, 3 * LastCoarseSeed + 1);

    public bool IsExhaustive => Strategy is All or One;

    public bool IsSweep => Strategy == One;

    public bool HasPriorities => Strategy is Pct or Pos or Race;

    public bool LooksForRaces => Seed > LastCoarseSeed;

    /// <summary>If every run stalled, hardly any would finish its work within a short timeout.</summary>
    public bool Stalls => Seed % 2 == 1;

    public bool MayBeSlow => Seed % 4 == 3;

    /// <summary>Divides the runs into series with consecutive seeds. The strategies take turns, in an order that
    /// doesn't depend on the number of runs, so more runs never find a bug later.</summary>
    public static IEnumerable<(Plan First, uint Runs)> SeriesOf(uint runs)
    {
        for (uint done = 0, length = FirstSeries; ; done += length, length = Math.Min(2 * length, LongestSeries))
        {
            foreach (var (strategy, firstSeed) in Mix)
            {
                yield return (new(strategy, firstSeed + done), Math.Min(length, runs));
                if (runs <= length) yield break;
                runs -= length;
            }
        }
    }

    public static Plan Parse(string name)
    {
        var parts = Name().Match(name).Groups;
        var dice = 0;
        var (isExhaustive, seed) = (parts["strategy"].Value is All or One, Exhaustive.Seed);
        if (!(isExhaustive || uint.TryParse(parts["seed"].Value, out seed))
            || (parts["dice"].Success && !int.TryParse(parts["dice"].Value, out dice)))
        {
            throw new InvalidOperationException($"COYOTE_REPLAY is '{name}', which names no run. "
                + $"Copy it from the failure, as in {Uniform}:12 or {Probabilistic}:7.");
        }
        var detours = parts["step"].Captures.Zip(parts["to"].Captures,
            (step, to) => new Detour(int.Parse(step.Value), ulong.Parse(to.Value)));
        return new(parts["strategy"].Value, seed)
        {
            HasClock = parts["time"].Success || isExhaustive || parts["v2"].Success,
            IsFirstEdition = !parts["v2"].Success,
            SwitchesAtCalls = parts["calls"].Success || isExhaustive || parts["v2"].Success,
            IsSlow = parts["time"].Value == "slow",
            Spins = [.. parts["spin"].Captures.Select(length => TimeSpan.FromMilliseconds(long.Parse(length.Value)))],
            Length = Numbers("length") is [var a, var b, var c] ? new(a, b, c) : default,
            Preemption = Numbers("cut") is [var order, var choice] ? (order, choice) : null,
            Site = parts["site"].Success ? Convert.ToInt32(parts["site"].Value, 16) : 0,
            Dice = parts["dice"].Success ? dice : null,
            Detours = parts["short"].Success || isExhaustive ? [.. detours] : null,
        };

        int[] Numbers(string part) => [.. parts[part].Captures.Select(it => int.Parse(it.Value))];
    }

    public override string ToString() => (IsExhaustive ? Strategy + (IsSlow ? ":slow" : "")
        : $"{Strategy}:{Seed}" + (SwitchesAtCalls && LooksForRaces ? ":calls" : "")
            + (HasPriorities && Detours is null ? $":of{Length}" + (Site == 0 ? "" : $":at{Site:x}") : "")
            + (Preemption is var (order, choice) && Detours is null ? $":cut{order}.{choice}" : "")
            + (!HasClock ? "" : IsSlow ? ":slow" : ":clock")
            + string.Concat(Spins.Select(length => $":spin{(long)length.TotalMilliseconds}"))
            + (Detours is null ? "" : $":short{Dice}"))
        + string.Concat(Detours?.Select(it => $"-{it.Step}.{it.To}") ?? []) + (IsFirstEdition ? "" : ":v2");

    /// <summary>Coyote's own strategy draws the values, and chooses the steps of the first edition.</summary>
    public Configuration ApplyTo(Configuration configuration, uint runs) =>
        (Strategy == Probabilistic ? configuration.WithProbabilisticStrategy() : configuration.WithRandomStrategy())
        .WithRandomGeneratorSeed(Seed).WithTestingIterations(runs).WithTestIterationsRunToCompletion(false);

    [GeneratedRegex("^((?<strategy>random|probabilistic|(pct|pos|race)(?=.*:v2)):(?<seed>[0-9]+)(?<calls>:calls)?"
        + @"(:of(?<length>[0-9]{1,9})(\.(?<length>[0-9]{1,9})){2})?(:at(?<site>[0-9a-f]{1,8}))?"
        + @"(:cut(?<cut>[0-9]{1,9})\.(?<cut>[0-9]{1,9}))?"
        + "(:(?<time>clock|slow))?(:spin(?<spin>[0-9]{1,10}))*(?<short>:short(?<dice>[0-9]+)?)?"
        + "|(?<strategy>all|one)(:(?<time>slow))?)"
        + @"(-(?<step>[0-9]{1,9})\.(?<to>[0-9]{1,9}))*(?<v2>:v2)?$")]
    private static partial Regex Name();
}
