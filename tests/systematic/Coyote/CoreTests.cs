using Reference.Checking.Tools.Coyote;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Coyote;

/// <summary>Lets the tool Microsoft Coyote look for bugs in the protocol code, with each of Coyote's
/// strategies.</summary>
public class CoreTests
{
    public static TheoryData<string, string> All
    {
        get
        {
            var all = new TheoryData<string, string>();
            foreach (var world in CoreWorlds.Names)
                foreach (var strategy in CoyoteStrategies.Names) all.Add(world, strategy);
            return all;
        }
    }

    [Theory, MemberData(nameof(All)), Trait("Tier", "Full")]
    public void No_strategy_of_Coyote_breaks_an_invariant_of_the_cores(string world, string strategy) =>
        AssertClean(world, strategy, schedules: 10);

    [Theory, MemberData(nameof(All)), Trait("Tier", "Nightly")]
    public void No_strategy_of_Coyote_breaks_an_invariant_in_a_longer_search(string world, string strategy) =>
        AssertClean(world, strategy, schedules: 50);

    private static void AssertClean(string world, string strategy, uint schedules)
    {
        var report = CoreWorlds.Explore(world, strategy, schedules, seed: 1);
        Assert.True(report.Bugs == 0, report.Bug);
        Assert.Empty(report.Uncontrolled);
        Assert.Equal(schedules, report.Iterations);
    }

    /// <summary>Tests that Microsoft Coyote finds three known bugs: one in partition replicas, one in idempotent
    /// producers, and one in consumer groups.</summary>
    [Theory, InlineData("D6"), InlineData("D16"), InlineData("E12")]
    public void Coyote_finds_a_bug_by_the_invariant_that_it_breaks(string id)
    {
        var bug = ZooBugs.All.Single(a => a.Id == id);
        var report = bug.Stage.ExploreUnderCoyote(schedules: 2_000, seed: 1);
        Assert.Contains(bug.Invariants,
            invariant => Assert.Single(report.BugReports).Contains(invariant, StringComparison.Ordinal));
        Assert.Empty(report.UncontrolledInvocations);
    }

    [Theory, MemberData(nameof(All)), Trait("Tier", "Full")]
    public void Coyote_reports_a_false_invariant(string world, string strategy) =>
        Assert.Equal(1, CoreWorlds.Explore(world, strategy, iterations: 200, seed: 1, canary: true).Bugs);

    [Fact]
    public void The_command_refuses_unknown_worlds_and_strategies()
    {
        Assert.Equal(2, CoyoteCommand.Make().Parse(["nowhere"]).Invoke());
        Assert.Equal(2, CoyoteCommand.Make().Parse(["zab", "--strategy", "guess"]).Invoke());
    }
}
