using Reference.Checking;
using Reference.Checking.Tools.Coyote;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Zoo;

/// <summary>Tests that the simulations detect each known bug when it is injected, and report nothing when it
/// isn't.</summary>
public class ZooTests
{
    public static TheoryData<string> Ids => [.. ZooBugs.All.Select(a => a.Id)];

    [Theory, MemberData(nameof(Ids))]
    [Trait("Tier", "Full")]
    public void The_checks_find_a_bug_by_the_invariant_that_it_breaks(string id)
    {
        var bug = ZooBugs.All.Single(a => a.Id == id);
        var result = bug.Search(3, Effort.Default with { Workers = 1 });
        Assert.True(result.Found is not null, $"{bug.Name} wasn't found in {result.Work:N0} runs or states");
        Assert.Contains(result.Found.Broken.Invariant, bug.Invariants);

        var shrunk = bug.Stage.Shrink(result.Found);
        Assert.Equal(result.Found.Broken.Invariant, shrunk.Broken.Invariant);
        Assert.True(shrunk.Moves.Length <= result.Found.Moves.Length);

        // The model refuses a step of the very run that breaks the invariant, unless the bug only costs progress.
        // A5 neglects a duty in other runs, and A13 and A15 in another world.
        if (id is not ("A5" or "A13" or "A15") && bug.JudgedByModel() is { } judged)
            Assert.Equal(!ModelledBugs.Safe.Contains(id),
                judged.Stage.Replay(shrunk.Moves).Broken?.Invariant == judged.Invariants[0]);

        var report = bug.Stage.ReplayUnderCoyote(shrunk);
        Assert.Contains(shrunk.Broken.Invariant, Assert.Single(report.BugReports));

        Assert.Null(bug.Simulation.Unguarded(new(Rules.Correct, bug.Invariants)).Replay(shrunk.Moves).Broken);
    }

    [Theory, MemberData(nameof(Ids)), Trait("Tier", "Nightly")]
    public void The_search_for_a_bug_finds_nothing_in_the_correct_code(string id)
    {
        var bug = ZooBugs.All.Single(a => a.Id == id);
        var unchanged = bug.SearchWithoutBug(3, new(200, 10_000, Workers: 1));
        Assert.True(unchanged.Found is null, $"the correct rules break an invariant in {bug.World}: {unchanged.Found}");
    }

    [Fact]
    [Trait("Tier", "Nightly")]
    public void The_checks_report_no_equivalent_mutant()
    {
        foreach (var control in ZooBugs.HarmlessChanges.Concat(ModelledBugs.Among(ZooBugs.HarmlessChanges)))
        {
            var result = control.Search(1, new(1_000, 100_000));
            Assert.True(result.Found is null, $"{control.Name} does no harm, but was reported: {result.Found}");
        }
    }

    [Fact, Trait("Tier", "Full")]
    public void Every_engine_reports_a_false_invariant_in_every_world()
    {
        foreach (var bug in ZooBugs.All.DistinctBy(a => (a.Engine, a.World)))
            Assert.True(bug.RunCanary().Found?.Broken == Canaries.Violation, $"{bug.World}, {bug.Engine}");
    }
}
