using Reference.Worlds.Playground;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Playground;

/// <summary>The project's web page replays saved simulation runs to show what goes wrong when the protocol has a bug.
/// These tests check that the saved runs are up to date. To update the runs, use
/// <c>dotnet run -c Release --project tests/systematic -- runs</c>.</summary>
public class SavedRunTests
{
    [Fact]
    public void Every_saved_run_breaks_an_invariant_in_its_last_step() =>
        Assert.All(SavedRuns.All, run => Assert.NotNull(SavedRuns.BrokenBy(run)));

    [Fact]
    public void Every_known_bug_and_its_rule_have_a_saved_run() => Assert.All(ZooBugs.All, bug =>
    {
        Assert.Contains(SavedRuns.BrokenBy(SavedRuns.OfBug(bug.Id)!)!.Invariant, bug.Invariants);
        var run = SavedRuns.OfRule(bug.Rule)!;
        Assert.Equal([bug.Rule], new Scenario(run.World, run.Off).RulesOff);
    });

    [Fact]
    public void No_saved_run_breaks_an_invariant_with_the_correct_rules() =>
        Assert.All(SavedRuns.All, run => Assert.Null(SavedRuns.BrokenBy(run with { Off = "" })));
}
