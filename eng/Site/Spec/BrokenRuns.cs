using Reference.Checking;
using Reference.Checking.Drawing;
using Reference.Checking.Playing;
using Reference.Worlds.Playground;
using Reference.Worlds.Zoo;

namespace Reference.Site.Spec;

/// <summary>A saved run that breaks an invariant.</summary>
internal sealed record BrokenRun(Address Address, Moment Last)
{
    public string? Invariant => Last.Broken?.Invariant;

    public string Drawing => field ??= RunSvg.Of(Last);

    public string DrawingFile => $"runs/{Address.World}-{Address.Off.Replace('/', '-')}.svg";

    /// <summary>Replays the saved simulation run that <c>address</c> describes. Returns null if <c>address</c> is null,
    /// or if the run no longer breaks an invariant.</summary>
    /// <remarks>An outdated saved run must not fail the build. Otherwise nobody could build the tool that updates the
    /// saved runs.</remarks>
    public static BrokenRun? Of(Address? address)
    {
        if (address is null) return null;
        try
        {
            var (last, _) = address.Replay(Moment.First(new Scenario(address.World, address.Off).Stage()));
            return last.Verdict is null ? null : new(address, last);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }
}

/// <summary>Looks up the examples that illustrate a protocol rule or an invariant: a saved simulation run, and related
/// known bugs.</summary>
internal sealed class BrokenRuns
{
    private readonly List<(ZooBug Bug, BrokenRun? Run)> _bugs =
        [.. ZooBugs.All.Select(bug => (bug, BrokenRun.Of(SavedRuns.OfBug(bug.Id))))];

    private readonly HashSet<string> _switches = [.. Scenario.Worlds.SelectMany(w => new Scenario(w.Name).Rules)];

    private readonly Dictionary<string, BrokenRun> _shown = [];

    /// <summary>The examples of protocol failures that the web site displays. Each example is a simulated run. The
    /// site's build draws each run as an SVG file.</summary>
    public IEnumerable<BrokenRun> Shown => _shown.Values;

    /// <summary>Returns a saved simulation run that shows why a protocol rule is needed, or null if there is none. The
    /// run is also added to the list of runs to draw for the project's web site.</summary>
    public BrokenRun? Show(SpecRule rule)
    {
        var run = BrokenRun.Of(SavedRuns.OfRule(rule.Id)) ?? _bugs.Select(known => known.Run).OfType<BrokenRun>()
            .Where(other => other.Invariant == rule.Id).MinBy(other => other.Last.Number);
        if (run is null) return null;
        _shown.TryAdd(run.DrawingFile, run);
        return _shown[run.DrawingFile];
    }

    public bool CanSwitchOff(SpecRule rule) => _switches.Contains(rule.Id);

    /// <summary>Returns the known bugs that belong to one rule or invariant of the specification. A bug belongs to a
    /// rule if the bug violates the rule, or if the rule's "Checked by" note names the bug.</summary>
    public IEnumerable<(ZooBug Bug, BrokenRun? Run)> BugsOf(SpecRule rule)
    {
        var listed = rule.Why.Split("*Checked by*") is [_, var checks] ? checks.Split(' ', ',', ';', '.') : [];
        return _bugs.Where(known =>
            known.Bug.Rule == rule.Id || known.Run?.Invariant == rule.Id || listed.Contains(known.Bug.Id));
    }
}
