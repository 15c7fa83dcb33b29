using Reference.Checking;
using Reference.Specifications.Clusters;
using Reference.Specifications.Groups;
using Reference.Specifications.Partitions;
using Reference.Worlds.Breaking;

namespace Reference.Systematic.Breaking;

/// <summary>Tests that the hostile worlds notice a wrong form of each rule of replicas, controller and groups,
/// even of those that <c>break</c> misses.</summary>
public class HostileBreakTests
{
    /// <summary>A question of the host about its folders, which <c>spec-replica</c> doesn't ask.</summary>
    private static readonly string[] Queries = ["LOG-ID-1"];

    [Theory, Trait("Tier", "Full")]
    [InlineData("spec-replica"), InlineData("spec-controller"), InlineData("spec-registrar")]
    [InlineData("spec-group-coordinator"), InlineData("spec-group-consumer")]
    public void A_wrong_form_of_each_rule_is_noticed(string name)
    {
        var world = PartitionChecks.All.Concat(ClusterChecks.All).Concat(GroupChecks.All).Single(w => w.Name == name);
        var core = world.Cores[0];

        var unnoticed = NaiveForm.RulesOf(core).Except(Queries).Where(rule => !NaiveForm.Of(rule, [core]).Any(form =>
            world.Unguarded(new(Rules.Correct.With(form.Subclass), []))
                .Simulate(seed: 1, runs: 100).Found is not null));

        Assert.Equal("", string.Join(' ', unnoticed));
    }
}
