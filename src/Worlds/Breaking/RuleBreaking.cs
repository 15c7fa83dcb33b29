using System.Collections.Concurrent;
using System.Globalization;
using System.Text.RegularExpressions;
using Reference.Checking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Zoo;

namespace Reference.Worlds.Breaking;

/// <summary>Describes how a simulation detected a deliberate bug in a protocol rule.</summary>
/// <param name="Broken">The known bug or the wrong version that replaced the rule.</param>
/// <param name="World">The name of the simulation in which the check noticed the wrong rule.</param>
/// <param name="Kept">The shortened run that breaks an invariant, or null.</param>
/// <param name="LostGoal">A situation that runs no longer reach, if no invariant was broken. Otherwise null.</param>
public sealed record Noticed(string Broken, string World, Counterexample? Kept, string? LostGoal);

/// <summary>Shows why each protocol rule is needed, by simulating a faulty version of the rule and searching for an
/// invariant violation.</summary>
public static partial class RuleBreaking
{
    /// <summary>The numbers of all protocol rules into which a simulation can inject a deliberate bug.</summary>
    /// <remarks>The rules are in the order of their state machines and numbers.</remarks>
    public static ImmutableArray<string> Breakable { get; } =
        [.. NaiveForm.Cores.SelectMany(core => RuleRecorder.RuleMethods(core).SelectMany(m => m.Rules).Distinct()
            .OrderBy(r => r, SpecRule.ById)).Distinct()];

    /// <summary>The distinct prefixes of the rule numbers, such as <c>ZAB</c> in ZAB-SYNC-9.</summary>
    public static ImmutableArray<string> Areas { get; } =
        [.. Breakable.Select(r => r[..r.IndexOf('-', StringComparison.Ordinal)]).Distinct()];

    /// <summary>Returns the known bugs that violate the given protocol rule.</summary>
    /// <remarks>The bugs that the specification names for this rule come first.</remarks>
    public static ImmutableArray<ZooBug> BugsOf(string rule, string why)
    {
        var named = NamedBugs(why);
        return [.. ZooBugs.All.Select(a => (ZooBug: a, Named: named.Contains(a.Id), Rules: Overridden(a)))
            .Where(a => a.Named || a.Rules.Contains(rule)).OrderBy(a => a.Named ? 0 : a.Rules.Length)
            .Select(a => a.ZooBug)];
    }

    /// <summary>Returns the bug ids that a text mentions, for example in <c>bugs A1, A2</c> or <c>B3 to
    /// B6</c>.</summary>
    private static ImmutableHashSet<string> NamedBugs(string why)
    {
        var ids = ImmutableHashSet.CreateBuilder<string>();
        foreach (Match match in Named().Matches(why))
        {
            ids.Add(match.Groups[1].Value + match.Groups[2].Value);
            if (match.Groups[3].Success)
                for (var n = Number(match.Groups[2]); n <= Number(match.Groups[3]); n++)
                    ids.Add(string.Create(CultureInfo.InvariantCulture, $"{match.Groups[1].Value}{n}"));
        }
        return ids.ToImmutable();

        static int Number(Group digits) => int.Parse(digits.Value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"\b([A-G])(\d+)(?: to [A-G](\d+))?\b")]
    private static partial Regex Named();

    /// <summary>Returns the numbers of the rules that a known bug breaks.</summary>
    public static ImmutableArray<string> Overridden(ZooBug bug) =>
        typeof(ZooBugs).Assembly.GetTypes()
            .FirstOrDefault(t => t.Name == bug.Name && t.Namespace == typeof(ZooBugs).Namespace) is not { } type ? []
            : [.. RuleRecorder.RuleMethods(type).Where(m => m.Method.DeclaringType!.Assembly == type.Assembly)
                .SelectMany(m => m.Rules).Distinct()];

    /// <summary>Injects one bug after another into a protocol rule, until a simulation violates an invariant. Returns
    /// how the bug was detected, or null if no bug was detected.</summary>
    /// <remarks>If no invariant is broken, the result may name a situation that runs no longer reach.</remarks>
    /// <param name="rule">The number of the rule.</param>
    /// <param name="why">The text below the rule in the specification, which may name bugs.</param>
    /// <param name="seed">The seed of the random runs.</param>
    /// <param name="runs">The number of simulated runs for each wrong version and each simulation.</param>
    /// <param name="bugs">Whether to try the known bugs first.</param>
    /// <param name="goalIsEnough">Whether to stop as soon as runs no longer reach some situation.</param>
    public static Noticed? Hunt(string rule, string why, ulong seed, long runs, bool bugs = true,
        bool goalIsEnough = false)
    {
        foreach (var bug in bugs ? BugsOf(rule, why) : [])
            if (bug.Hunt(seed, Effort.Usual).Found is { } found)
                return new($"bug {bug.Id}, {bug.Name}", bug.World,
                    Counterexample.Of(bug.Stage, bug.Stage.Shrink(found), "break"), null);

        Noticed? goal = null;
        var rest = new List<Stage>();
        var few = Math.Max(200, runs / 10);
        foreach (var form in NaiveForm.Of(rule))
            foreach (var world in WorldsOf(form).Where(w => w.Name != Dear))
            {
                if (goal is not null && goalIsEnough) return goal;
                var stage = world.Make(Rules.True.With(form.Player), [], form.Id);
                var result = stage.Simulate(seed, few);
                if (result.Found is { } found) return Kept(stage, found);
                if (Lost(result, RightRun(world, seed, few)) is { } lost)
                    goal ??= new(form.About, world.Name, null, lost);
                else rest.Add(stage);
            }
        if (goal is not null && goalIsEnough) return goal;
        foreach (var form in NaiveForm.Of(rule))
            foreach (var world in WorldsOf(form).Where(w => w.Name == Dear))
            {
                var stage = world.Make(Rules.True.With(form.Player), [], form.Id);
                if (stage.Simulate(seed, Math.Max(10, runs / 50)).Found is { } found) return Kept(stage, found);
            }
        foreach (var stage in rest)
        {
            var result = stage.Simulate(seed + 1, runs);
            if (result.Found is { } found) return Kept(stage, found);
            if (Lost(result, RightRun(WorldCatalog.Find(stage.World)!, seed + 1, runs)) is { } lost)
                goal ??= new(NaiveForm.Named(stage.Mutant!)!.About, stage.World, null, lost);
        }
        return goal;
    }

    /// <summary>The name of a simulation that is much slower than all others.</summary>
    private const string Dear = "heal";

    private static IEnumerable<WorldEntry> WorldsOf(NaiveForm form) =>
        WorldCatalog.All.Where(w => w.Cores.Contains(form.Core));

    private static Noticed Kept(Stage stage, Finding found) =>
        new(NaiveForm.Named(stage.Mutant!)!.About, stage.World, Counterexample.Of(stage, stage.Shrink(found), "break"),
            null);

    /// <summary>Returns a coverage goal that simulations often reach with the correct code, but never with the injected
    /// bug. Returns null if there is no such goal.</summary>
    private static string? Lost(SimulationResult broken, SimulationResult right) =>
        right.Reached.FirstOrDefault(g => g.Value >= 15 && broken.Reached[g.Key] == 0).Key;

    private static readonly ConcurrentDictionary<(string World, ulong Seed, long Runs), SimulationResult> RightRuns =
        [];

    private static SimulationResult RightRun(WorldEntry world, ulong seed, long runs) =>
        RightRuns.GetOrAdd((world.Name, seed, runs), _ => world.Make(Rules.True, [], null).Simulate(seed, runs));
}
