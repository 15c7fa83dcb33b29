using System.Runtime.CompilerServices;
using Reference.Checking;
using Reference.Worlds.Breaking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Live;
using Reference.Worlds.Zoo;

namespace Reference.Worlds.Playground;

/// <summary>A simulation together with the rules that are switched off in it.</summary>
/// <param name="World">The name of the simulation.</param>
/// <param name="Off">The wrong versions that replace rules, separated by commas. Each is the number of a known bug, or
/// the name of a <see cref="NaiveForm"/>.</param>
/// <remarks>The members throw <see cref="InvalidDataException"/> if the simulation or a wrong version doesn't
/// exist.</remarks>
public sealed record Scenario(string World, string Off = "")
{
    /// <summary>All simulations, grouped by protocol. The general simulations of a protocol come before those that
    /// were made for a known bug.</summary>
    public static IEnumerable<(string Area, string Name, string About)> Worlds =>
        WorldCatalog.All.Concat(ZooBugs.Each.Select(bug => bug.Home)).DistinctBy(world => world.Name)
            .GroupBy(world => world.Area, world => (world.Area, world.Name, world.About)).SelectMany(area => area);

    /// <summary>Describes the simulation and its limits in one line, without a full stop.</summary>
    public string About => Entry.About;

    /// <summary>The numbers of the rules that are switched off, in the order of <see cref="Off"/>.</summary>
    public IReadOnlyList<string> RulesOff => [.. Versions.Select(WrongVersions.RuleOf)];

    /// <summary>The numbers of all rules that have a wrong version in this simulation.</summary>
    public IReadOnlyList<string> Rules => WrongVersions.RulesIn(Entry);

    /// <summary>The conditions that a reader can combine in a search for a run.</summary>
    public IReadOnlyList<Condition> Conditions => Condition.In(Entry);

    /// <summary>The known bug that this simulation was made for, if no other rule is off. Otherwise null.</summary>
    public ZooBug? Bug => Versions is [var only] && WrongVersions.BugOf(only) is { } bug && bug.World == World
        ? bug : null;

    internal WorldEntry Entry => ZooBugs.Each.FirstOrDefault(bug => bug.World == World)?.Home ?? OtherEntry();

    /// <summary>The rules, and the invariants to evaluate. A known bug may break other invariants by accident before
    /// its real harm shows, so its own simulation evaluates only the invariants that show this harm.</summary>
    internal Variant Variant => new(WrongVersions.Combine(Versions, Entry), Bug?.Invariants ?? []);

    private string[] Versions => Off.Split(',', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns a known bug in the simulation that was made for it.</summary>
    public static Scenario OfBug(string id) => new(WrongVersions.Bug(id).World, id);

    public Stage Stage()
    {
        var variant = Variant;
        return Entry.Make(variant.Rules, variant.Judged, Off is "" ? null : Off);
    }

    /// <summary>Switches a rule off if it is on, and on if it is off.</summary>
    /// <remarks>If a known bug can't be combined with the new wrong rule, a generated version replaces this
    /// bug.</remarks>
    /// <exception cref="InvalidDataException">The simulation can't start without the rule.</exception>
    public Scenario Switch(string rule)
    {
        if (RulesOff.Contains(rule)) return With(Versions.Where(version => WrongVersions.RuleOf(version) != rule));
        return Without(rule)
            ?? With(Versions.Select(version => WrongVersions.AsGenerated(version, Entry))).Without(rule)
            ?? throw new InvalidDataException($"this simulation can't start without the rule {rule}");
    }

    /// <summary>Returns whether the wrong rules can be combined, and whether the servers then get to the first state of
    /// a run.</summary>
    public bool CanStart()
    {
        try
        {
            return Stage().Do([]).Broken is null;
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

    /// <summary>Finds a simulation that no known bug uses. The method isn't inlined, so that a browser creates the
    /// catalog only when it is needed.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private WorldEntry OtherEntry() => LiveWorlds.Find(World) ?? WorldCatalog.Find(World)
        ?? throw new InvalidDataException($"there is no simulation with the name {World}");
}
