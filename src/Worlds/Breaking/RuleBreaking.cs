using System.Collections.Concurrent;
using System.Globalization;
using System.Text.RegularExpressions;
using Reference.Checking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Zoo;

namespace Reference.Worlds.Breaking;

/// <summary>Describes how a simulation detected a deliberate bug in a protocol rule.</summary>
/// <param name="Bug">Describes the injected bug.</param>
/// <param name="World">The name of the simulation in which the check noticed the injected bug.</param>
/// <param name="Counterexample">The shortened run that breaks an invariant, or null.</param>
/// <param name="LostGoal">A coverage goal that only the correct code reaches. Null if the bug violated an
/// invariant.</param>
public sealed record Detection(string Bug, string World, Counterexample? Counterexample, string? LostGoal);

/// <summary>Shows why each protocol rule is needed, by simulating a faulty version of the rule and searching for an
/// invariant violation.</summary>
public static partial class RuleBreaking
{
    /// <summary>The ids of all protocol rules into which a simulation can inject a deliberate bug.</summary>
    /// <remarks>The rules are grouped by state machine, and then sorted by number.</remarks>
    public static ImmutableArray<string> Breakable { get; } =
        [.. NaiveForm.Cores
            .SelectMany(core =>
                RuleRecorder.RuleMethods(core).SelectMany(m => m.Rules).Distinct().OrderBy(r => r, SpecRule.ById))
            .Distinct()];

    /// <summary>The distinct prefixes of the protocol rules' ids, such as <c>ZAB</c> in ZAB-SYNC-9.</summary>
    public static ImmutableArray<string> Areas { get; } =
        [.. Breakable.Select(r => r[..r.IndexOf('-', StringComparison.Ordinal)]).Distinct()];

    /// <summary>Returns the known bugs that violate the given protocol rule.</summary>
    /// <remarks>The bugs that the specification names for this rule come first.</remarks>
    public static ImmutableArray<ZooBug> BugsOf(string rule, string specText)
    {
        var named = NamedBugs(specText);
        return [.. ZooBugs.All
            .Select(bug => (Bug: bug, Named: named.Contains(bug.Id), Rules: RulesBrokenBy(bug)))
            .Where(known => known.Named || known.Rules.Contains(rule))
            .OrderBy(known => known.Named ? 0 : known.Rules.Length)
            .Select(known => known.Bug)];
    }

    /// <summary>Returns the bug ids that a text mentions, for example in <c>bugs A1, A2</c> or <c>B3 to
    /// B6</c>.</summary>
    private static ImmutableHashSet<string> NamedBugs(string specText)
    {
        var ids = ImmutableHashSet.CreateBuilder<string>();
        foreach (Match match in Named().Matches(specText))
        {
            ids.Add(match.Groups[1].Value + match.Groups[2].Value);
            if (match.Groups[3].Success)
                for (var n = Number(match.Groups[2]); n <= Number(match.Groups[3]); n++)
                    ids.Add(string.Create(CultureInfo.InvariantCulture, $"{match.Groups[1].Value}{n}"));
        }
        return ids.ToImmutable();

        static int Number(Group digits) => int.Parse(digits.Value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"\b([A-H])(\d+)(?: to [A-H](\d+))?\b")]
    private static partial Regex Named();

    /// <summary>Returns the ids of the protocol rules that a known bug breaks. We inject a bug by overriding methods of
    /// the correct code, so the ids come from the <c>[Rule]</c> attributes of those methods. If the overrides are
    /// spread over several classes, only the first class counts.</summary>
    public static ImmutableArray<string> RulesBrokenBy(ZooBug bug)
    {
        var type = typeof(ZooBugs).Assembly.GetTypes()
            .FirstOrDefault(t => t.Name == bug.Name && t.Namespace == typeof(ZooBugs).Namespace);
        if (type is null) return [];
        var overrides = RuleRecorder.RuleMethods(type).Where(m => m.Method.DeclaringType!.Assembly == type.Assembly);
        return [.. overrides.SelectMany(m => m.Rules).Distinct()];
    }

    /// <summary>Tries deliberately wrong versions of a protocol rule, one at a time, until a simulation violates an
    /// invariant. Returns how a wrong version was detected, or null if none was detected.</summary>
    /// <remarks>If no invariant is violated, the result may name a coverage goal that only the correct code
    /// reaches.</remarks>
    /// <param name="rule">The number of the rule.</param>
    /// <param name="specText">The text below the rule in the specification, which may name bugs.</param>
    /// <param name="seed">The seed of the random runs.</param>
    /// <param name="runs">The number of simulated runs for each wrong version and each simulation.</param>
    /// <param name="tryKnownBugs">Whether to try the known bugs first.</param>
    /// <param name="goalIsEnough">Whether to stop as soon as a bug keeps the runs from reaching a coverage
    /// goal.</param>
    public static Detection? Search(string rule, string specText, ulong seed, long runs, bool tryKnownBugs = true,
        bool goalIsEnough = false)
    {
        foreach (var bug in tryKnownBugs ? BugsOf(rule, specText) : [])
            if (bug.Search(seed, Effort.Default).Found is { } found)
                return DetectionOf(bug.Stage, found);

        Detection? goal = null;
        var undetected = new List<Stage>();
        var quickRuns = Math.Max(200, runs / 10);
        foreach (var form in NaiveForm.Of(rule))
            foreach (var world in WorldsOf(form).Where(w => w.Name != SlowWorld))
            {
                if (goal is not null && goalIsEnough) return goal;
                var stage = world.Make(Rules.Correct.With(form.Subclass), [], form.Id);
                if (!CanStart(stage))
                {
                    goal ??= new(form.About, world.Name, null, "the servers start");
                    continue;
                }
                var result = stage.Simulate(seed, quickRuns);
                if (result.Found is { } found) return DetectionOf(stage, found);
                if (LostGoalOf(result, BaselineOf(world, seed, quickRuns)) is { } lost)
                    goal ??= new(form.About, world.Name, null, lost);
                else undetected.Add(stage);
            }
        if (goal is not null && goalIsEnough) return goal;
        foreach (var form in NaiveForm.Of(rule))
            foreach (var world in WorldsOf(form).Where(w => w.Name == SlowWorld))
            {
                var stage = world.Make(Rules.Correct.With(form.Subclass), [], form.Id);
                if (!CanStart(stage)) continue;
                if (stage.Simulate(seed, Math.Max(10, runs / 50)).Found is { } found) return DetectionOf(stage, found);
            }
        foreach (var stage in undetected)
        {
            var result = stage.Simulate(seed + 1, runs);
            if (result.Found is { } found) return DetectionOf(stage, found);
            if (LostGoalOf(result, BaselineOf(WorldCatalog.Find(stage.World)!, seed + 1, runs)) is { } lost)
                goal ??= new(NaiveForm.Find(stage.Mutant!)!.About, stage.World, null, lost);
        }
        return goal ?? SearchByModel(rule, specText, seed);
    }

    /// <summary>Returns a run of the given worlds in which a simple wrong form of a rule breaks a property. An
    /// exception shows no harm, so it counts only on request.</summary>
    internal static (Stage Stage, Finding Found)? FindIn(
        IEnumerable<WorldEntry> worlds, string rule, ulong seed, long runs, bool countsExceptions = false)
    {
        foreach (var world in worlds)
            foreach (var form in NaiveForm.Of(rule, world.Cores))
            {
                var stage = world.Make(Rules.Correct.With(form.Subclass), [], form.Id);
                if (CanStart(stage) && stage.Simulate(seed, runs).Found is { } found
                    && (countsExceptions || found.Broken.Invariant != Thrown.InvariantId)) return (stage, found);
            }
        return null;
    }

    private static bool CanStart(Stage stage)
    {
        try
        {
            stage.Replay([]);
            return true;
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    /// <summary>Lets the proved model judge a rule's simple wrong forms, in the worlds of that rule's known bugs. It
    /// needs only the wrong step, where an invariant needs the harm.</summary>
    internal static Detection? SearchByModel(string rule, string specText, ulong seed) =>
        (from form in NaiveForm.Of(rule)
         let model = ModelledBugs.ModelOf(form.Core)
         where model is not null
         from world in BugsOf(rule, specText).Select(bug => bug.Simulation).DistinctBy(world => world.Name)
         let stage = world.Make(Rules.Correct.With(form.Subclass), [model], form.Id)
         let found = stage.Simulate(seed, RunsForModel).Found
         where found?.Broken.Invariant == model
         select DetectionOf(stage, found)).FirstOrDefault();

    private const int RunsForModel = 500;

    /// <summary>The name of a simulation that is much slower than all others.</summary>
    private const string SlowWorld = "heal";

    private static IEnumerable<WorldEntry> WorldsOf(NaiveForm form) =>
        WorldCatalog.All.Where(w => w.Cores.Contains(form.Core));

    internal static Detection DetectionOf(Stage stage, Finding found) =>
        new(About(stage.Mutant!), stage.World, Counterexample.Of(stage, stage.Shrink(found), "break"), null);

    private static string About(string mutant) =>
        NaiveForm.Find(mutant)?.About ?? $"bug {mutant}, {ZooBugs.Find(mutant)!.Name}";

    /// <summary>Returns a goal, such as "a transaction is committed", that simulated runs reach often with the correct
    /// code but never with the faulty code. Returns null if there is no such goal.</summary>
    private static string? LostGoalOf(SimulationResult broken, SimulationResult baseline) =>
        baseline.Reached.FirstOrDefault(g => g.Value >= 15 && broken.Reached[g.Key] == 0).Key;

    private static readonly ConcurrentDictionary<(string World, ulong Seed, long Runs), SimulationResult> Baselines =
        [];

    private static SimulationResult BaselineOf(WorldEntry world, ulong seed, long runs) =>
        Baselines.GetOrAdd((world.Name, seed, runs), _ => world.Make(Rules.Correct, [], null).Simulate(seed, runs));
}
