using System.Runtime.CompilerServices;
using Reference.Checking;
using Reference.Worlds.Breaking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Live;
using Reference.Worlds.Zoo;

namespace Reference.Worlds.Playground;

/// <summary>Identifies a simulation and the protocol rules that are switched off in that simulation.</summary>
/// <param name="World">The name of the simulation.</param>
/// <param name="Off">A comma-separated list of the bugs to inject. Each item is the id of a known bug or the name of a
/// <see cref="NaiveForm"/>.</param>
/// <remarks>The methods and properties throw <see cref="InvalidDataException"/> if <c>World</c> or <c>Off</c> contains
/// an unknown name.</remarks>
public sealed record Scenario(string World, string Off = "")
{
    /// <summary>All simulations, grouped by protocol. In each group, the general-purpose simulations come first,
    /// followed by the simulations that reproduce a specific bug.</summary>
    public static IEnumerable<(string Area, string Name, string About)> Worlds =>
        WorldCatalog.All.Concat(ZooBugs.Each.Select(bug => bug.Simulation)).DistinctBy(world => world.Name)
            .GroupBy(world => world.Area, world => (world.Area, world.Name, world.About)).SelectMany(area => area);

    /// <summary>A one-line description of the simulation and its limits, with no period at the end.</summary>
    public string About => Entry.About;

    /// <summary>The ids of the protocol rules that are switched off in this scenario. Each injected bug switches off
    /// one rule, so the list has one id for each bug.</summary>
    public IReadOnlyList<string> RulesOff => [.. Versions.Select(WrongVersions.RuleOf)];

    /// <summary>The ids of all protocol rules that a user can replace with a deliberately wrong version in this
    /// simulation.</summary>
    public IReadOnlyList<string> Rules => WrongVersions.RulesIn(Entry);

    /// <summary>The search filters that this simulation offers, such as "two servers lead". A user combines filters to
    /// find a simulated run in which these things happen.</summary>
    public IReadOnlyList<Condition> Conditions => Condition.In(Entry);

    /// <summary>The known bug that this scenario reproduces. Null unless exactly one bug is injected and the simulation
    /// was designed for that bug.</summary>
    public ZooBug? Bug =>
        Versions is [var only] && WrongVersions.BugOf(only) is { } bug && bug.World == World ? bug : null;

    internal WorldEntry Entry => ZooBugs.Each.FirstOrDefault(bug => bug.World == World)?.Simulation ?? OtherEntry();

    /// <summary>The configuration for this scenario's simulation: the protocol code with any injected bugs, and the
    /// invariants to check. When a known bug is being reproduced, only that bug's invariants are checked. Otherwise an
    /// unrelated violation could end the run early.</summary>
    internal Variant Variant => new(WrongVersions.Combine(Versions, Entry), Bug?.Invariants ?? []);

    private string[] Versions => Off.Split(',', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns the scenario that reproduces the known bug with the given id.</summary>
    public static Scenario OfBug(string id) => new(WrongVersions.Bug(id).World, id);

    public Stage Stage()
    {
        var variant = Variant;
        return Entry.Make(variant.Rules, variant.Invariants, Off is "" ? null : Off);
    }

    /// <summary>Returns a copy of this scenario with the given protocol rule toggled: off if it was on, and on if it
    /// was off.</summary>
    /// <remarks>Switching a rule off can conflict with a known bug that is already injected. The method then replaces
    /// the known bug with an automatically generated bug that affects the same rule as the known bug.</remarks>
    /// <exception cref="InvalidDataException">The simulation can't start without the rule.</exception>
    public Scenario Toggle(string rule)
    {
        if (RulesOff.Contains(rule)) return With(Versions.Where(version => WrongVersions.RuleOf(version) != rule));
        return Without(rule)
            ?? With(Versions.Select(version => WrongVersions.AsGenerated(version, Entry))).Without(rule)
            ?? throw new InvalidDataException($"this simulation can't start without the rule {rule}");
    }

    /// <summary>Returns whether this scenario's simulation can start. The bugs selected for injection must be
    /// compatible with each other, and must cause no error during setup.</summary>
    public bool CanStart()
    {
        try
        {
            return Stage().Replay([]).Broken is null;
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    /// <inheritdoc/>
    public override string ToString() => Off is "" ? World : $"{World} with {Off}";

    private Scenario With(IEnumerable<string> versions) => this with { Off = string.Join(',', versions) };

    private Scenario? Without(string rule) => WrongVersions.Of(rule, Entry)
        .Select(version => With([.. Versions, version])).FirstOrDefault(scenario => scenario.CanStart());

    /// <summary>Returns the simulation whose name is in the property <c>World</c>. The result is either a simulation
    /// that starts from the logs of a real cluster, or an entry in the catalog of predefined simulations. Inlining is
    /// disabled so that the catalog isn't built before it is needed.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private WorldEntry OtherEntry() => LiveWorlds.Find(World) ?? WorldCatalog.Find(World)
        ?? throw new InvalidDataException($"there is no simulation with the name {World}");
}
