using System.Runtime.CompilerServices;
using Reference.Checking;
using Reference.Worlds.Breaking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Zoo;

namespace Reference.Worlds.Playground;

/// <summary>Finds deliberate bugs by their ids, and injects one or more of them into the protocol code. Hand-written
/// bugs have ids like <c>B2</c>. Automatically generated bugs have ids like <c>ZAB-DISC-7/IsAhead/never</c>.</summary>
internal static class WrongVersions
{
    public static ZooBug Bug(string id) =>
        ZooBugs.Find(id) ?? throw new InvalidDataException($"there is no bug with the number {id}");

    /// <summary>Returns the hand-written bug whose id is <c>version</c>, such as "B2". Returns null if <c>version</c>
    /// is the id of an automatically generated bug.</summary>
    public static ZooBug? BugOf(string version) => IsGenerated(version) ? null : Bug(version);

    public static string RuleOf(string version) => BugOf(version)?.Rule ?? NaiveForm.PresentRule(version.Split('/')[0]);

    public static IReadOnlyList<string> RulesIn(WorldEntry world)
    {
        var rules = ZooBugs.Each.Where(bug => bug.Fits(world)).Select(bug => bug.Rule);
        if (RuntimeFeature.IsDynamicCodeSupported) rules = rules.Concat(world.Cores.SelectMany(NaiveForm.RulesOf));
        return [.. rules.Distinct().Order(SpecRule.ById)];
    }

    /// <summary>Returns the ids of all deliberate bugs that break the given protocol rule and can be injected into the
    /// given simulation. The list starts with the bugs that we wrote by hand for this simulation. Next come the other
    /// hand-written bugs, and then the automatically generated ones.</summary>
    public static IEnumerable<string> Of(string rule, WorldEntry world)
    {
        var bugs = ZooBugs.Each.Where(bug => bug.Rule == rule && bug.Fits(world));
        foreach (var bug in bugs.Where(bug => bug.World == world.Name)) yield return bug.Id;
        foreach (var bug in bugs.Where(bug => bug.World != world.Name)) yield return bug.Id;
        foreach (var version in Generated(rule, world)) yield return version;
    }

    /// <summary>Swaps a hand-written bug for an automatically generated bug that breaks the same protocol rule. Both
    /// <c>version</c> and the result are bug ids. The id comes back unchanged if its bug is already a generated one, or
    /// if no replacement exists.</summary>
    public static string AsGenerated(string version, WorldEntry world) =>
        IsGenerated(version) ? version : Generated(RuleOf(version), world).FirstOrDefault(version);

    /// <summary>Returns the protocol code with all the given bugs injected. Two hand-written bugs can't be combined if
    /// they change the same class. This restriction doesn't apply to automatically generated bugs.</summary>
    public static Rules Combine(string[] versions, WorldEntry world)
    {
        var rules = Rules.Correct;
        foreach (var version in versions)
            if (BugOf(version) is { } bug) rules = WithBug(rules, bug, world);
        foreach (var version in versions)
            if (IsGenerated(version)) rules = WithGenerated(rules, version, world);
        return rules;
    }

    private static bool IsGenerated(string version) => version.Contains('/', StringComparison.Ordinal);

    private static IEnumerable<string> Generated(string rule, WorldEntry world)
    {
        if (!RuntimeFeature.IsDynamicCodeSupported) return [];
        var harmful = SavedRuns.OfRule(rule)?.Off;
        return NaiveForm.Of(rule, world.Cores).Select(form => form.Id).OrderBy(version => version != harmful);
    }

    private static Rules WithBug(Rules rules, ZooBug bug, WorldEntry world)
    {
        if (!bug.Fits(world)) throw new InvalidDataException($"the simulation {world.Name} can't have bug {bug.Id}");
        if (bug.Classes.Select(wrong => Rules.CoreOf(wrong.Type)).Any(core => rules.ClassOf(core) != core))
            throw new InvalidDataException($"bug {bug.Id} can't be combined with another bug in the same code");
        return bug.AddTo(rules);
    }

    private static Rules WithGenerated(Rules rules, string version, WorldEntry world)
    {
        if (!RuntimeFeature.IsDynamicCodeSupported)
            throw new InvalidDataException($"a native executable can't compile the wrong rule {version}");
        var form = NaiveForm.Find(version, world.Cores)
            ?? throw new InvalidDataException($"the simulation {world.Name} has no wrong rule {version}");
        return rules.With(form.SubclassOf(rules.ClassOf(form.Core)));
    }
}
