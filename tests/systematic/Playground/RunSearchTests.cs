using Reference.Checking;
using Reference.Checking.Playing;
using Reference.Worlds.Playground;

namespace Reference.Systematic.Playground;

/// <summary>Tests the playground's search, which finds a simulated run that meets conditions chosen by the
/// user.</summary>
public class RunSearchTests
{
    private const string Impossible = "There is no such run";
    private static readonly Scenario SmallCluster = new("cluster-1");

    [Fact]
    public void Conditions_have_distinct_names_that_fit_into_an_address() => Assert.All(Scenario.Worlds, world =>
    {
        var ids = new Scenario(world.Name).Conditions.Select(condition => condition.Id).ToList();
        Assert.Distinct(ids);
        Assert.All(ids, id => Assert.Matches("^[a-z-]+$", id));
    });

    [Fact]
    public void The_search_finds_a_bug_in_each_protocol() => Assert.All(["B2", "C14", "D10", "D16", "E13", "E6"], id =>
    {
        var scenario = Scenario.OfBug(id);
        var broken = scenario.Stage().Replay(Find(scenario, "broken").Moves!.Value).Broken;
        Assert.Contains(broken!.Invariant, scenario.Bug!.Invariants);
    });

    [Fact]
    public void A_search_that_begins_inside_a_saved_run_says_so()
    {
        var scenario = Scenario.OfBug("G1");
        var result = Find(scenario, "broken");
        Assert.NotNull(scenario.Stage().Replay(result.Moves!.Value).Broken);
        Assert.Contains("steps of a saved run", result.Explanation);
    }

    [Fact]
    public void The_last_picture_of_a_run_meets_all_conditions()
    {
        var scenario = new Scenario("isr");
        var last = Moment.First(scenario.Stage()).After(Find(scenario, "two-leaders", "down").Moves!.Value);
        Assert.Equal(2, last.Picture.Nodes.Count(node => node.Role == NodeRole.Leader));
        Assert.Contains(last.Picture.Nodes, node => node.Role == NodeRole.Down);
    }

    [Fact]
    public void A_run_may_reach_several_situations_at_different_steps() =>
        Assert.NotNull(Find(new("producer"), "a-gap-turned-away", "a-repetition-recognised", "committed").Moves);

    [Fact]
    public void A_run_is_called_impossible_at_a_fixpoint() =>
        Assert.StartsWith(Impossible, Find(SmallCluster, "broken").Explanation);

    [Fact]
    public void A_run_is_not_called_impossible_if_the_simulation_skips_states() =>
        Assert.Contains("may still exist", Find(SmallCluster, "deleted").Explanation);

    [Fact]
    public void A_search_that_gives_up_says_how_far_it_has_looked()
    {
        var result = RunSearch.Find(new("zab"), ["broken"], _ => { }, TimeSpan.FromMilliseconds(20));
        Assert.Null(result.Moves);
        Assert.Contains("may still exist. The search has visited", result.Explanation);
    }

    private static SearchResult Find(Scenario scenario, params string[] conditions) =>
        RunSearch.Find(scenario, conditions, _ => { });
}
