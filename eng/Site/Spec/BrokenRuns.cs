using Reference.Checking.Drawing;
using Reference.Checking.Playing;
using Reference.Worlds.Playground;
using Reference.Worlds.Zoo;

namespace Reference.Site.Spec;

/// <summary>A saved run that breaks an invariant.</summary>
internal sealed record BrokenRun(Address Address, Moment Last)
{
    public string Drawing => field ??= RunSvg.Of(Last);

    public string DrawingFile => $"runs/{Address.World}-{Address.Off.Replace('/', '-')}.svg";

    /// <summary>Repeats a saved run. Returns null if there is no run, or if the run no longer breaks an
    /// invariant.</summary>
    /// <remarks>A stale run must not fail the build, because the command that finds new runs needs the build.</remarks>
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

/// <summary>Finds the saved run and the known bugs that belong to a rule or to an invariant.</summary>
internal sealed class BrokenRuns
{
    private readonly List<(ZooBug Bug, BrokenRun? Run)> _bugs =
        [.. ZooBugs.All.Select(bug => (bug, BrokenRun.Of(SavedRuns.OfBug(bug.Id))))];

    private readonly Dictionary<string, BrokenRun> _shown = [];

    /// <summary>The runs that <see cref="Show"/> has returned. The site needs a drawing of each.</summary>
    public IEnumerable<BrokenRun> Shown => _shown.Values;

    /// <summary>Returns the run in which a rule is switched off. For an invariant, returns the shortest run in which a
    /// known bug breaks this invariant. Returns null if there is no such run.</summary>
    public BrokenRun? Show(string id)
    {
        var run = BrokenRun.Of(SavedRuns.OfRule(id))
            ?? BugsOf(id).Select(bug => bug.Run).OfType<BrokenRun>().MinBy(other => other.Last.Number);
        if (run is null) return null;
        _shown.TryAdd(run.DrawingFile, run);
        return _shown[run.DrawingFile];
    }

    public IEnumerable<(ZooBug Bug, BrokenRun? Run)> BugsOf(string id) =>
        _bugs.Where(known => known.Bug.Rule == id || known.Run?.Last.Broken?.Invariant == id);
}
