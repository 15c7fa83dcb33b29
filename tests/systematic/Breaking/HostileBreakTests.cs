using Reference.Checking;
using Reference.Specifications.Clusters;
using Reference.Specifications.Groups;
using Reference.Specifications.Partitions;
using Reference.Worlds.Breaking;

namespace Reference.Systematic.Breaking;

/// <summary>Tests that the properties of the hostile worlds need the rules of replicas, controller and groups, among
/// them those that <c>break</c> can't notice.</summary>
public class HostileBreakTests
{
    [Theory, Trait("Tier", "Full")]
    [InlineData("spec-replica"), InlineData("spec-controller"), InlineData("spec-registrar")]
    [InlineData("spec-group-coordinator"), InlineData("spec-group-consumer")]
    public void A_wrong_form_of_each_rule_breaks_a_property(string name)
    {
        var world = PartitionChecks.All.Concat(ClusterChecks.All).Concat(GroupChecks.All).Single(w => w.Name == name);
        var core = world.Cores[0];

        var unnoticed = NaiveForm.RulesOf(core).Where(rule => !NaiveForm.Of(rule, [core]).Any(form =>
            world.Unguarded(new(Rules.Correct.With(form.Subclass), [])).Simulate(seed: 1, runs: 100).Found
                is { Exception: null }));

        Assert.Equal("", string.Join(' ', unnoticed));
    }
}
