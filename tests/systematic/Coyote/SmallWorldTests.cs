using Reference.Simulation;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Coyote;

/// <summary>Cross-checks Coyote's exhaustive search and our model checker, which share only the model.</summary>
public class SmallWorldTests
{
    public static IEnumerable<object[]> Bugs =>
        SmallWorld.All.SelectMany(form => form.Bugs.Select(bug => new object[] { form.World.Name, bug }));

    [Theory, Trait("Tier", "Nightly"), InlineData("failover"), InlineData("epoch")]
    public void Coyote_and_the_model_checker_reach_the_same_states(string scenario)
    {
        var form = SmallWorld.Of(scenario)!;
        var (_, states, found) = form.Exhaust(bug: null);

        Assert.Null(found);
        Assert.Equal(form.Explore(bug: null).Order(), states.Order());
    }

    [Theory, Trait("Tier", "Nightly"), MemberData(nameof(Bugs))]
    public void Coyote_finds_a_known_bug_in_a_schedule_that_replays(string scenario, string id)
    {
        var (form, bug) = (SmallWorld.Of(scenario)!, ZooBugs.Find(id));
        var found = form.Exhaust(bug).Found!;

        Assert.Equal(found.Broken.Invariant, form.StageWith(bug, narrates: true).Replay(found.Moves).Broken?.Invariant);
    }
}
