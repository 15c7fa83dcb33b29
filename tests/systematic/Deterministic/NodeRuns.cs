using Reference.Deterministic;
using Reference.Deterministic.Rewriting;
using Reference.Deterministic.Runs;
using Plan = Reference.Deterministic.Runs.Plan;

namespace Reference.Systematic.Deterministic;

/// <summary>Tests the simulated nodes with <c>process.roles</c>, and their operator.</summary>
public class NodeRuns
{
    private static IEnumerable<Plan> Plans => Plan.Draw(seed: 1, minutes: 1000);

    [Fact]
    public void A_third_of_the_runs_have_nodes_and_the_operator_works_on_each_kind_of_cluster()
    {
        var mixes = Plans.Select(plan => plan.Mix!).ToList();

        Assert.InRange(mixes.Count(mix => mix.Nodes != Nodes.None), mixes.Count / 3 + 1, mixes.Count / 2);
        Assert.Equal(6, mixes.Where(mix => mix.HasOperator).DistinctBy(mix => (mix.Nodes, mix.BeginsAlone)).Count());
    }

    [Theory, Trait("Tier", "Full"), InlineData("None"), InlineData("Combined")]
    public void All_procedures_and_mistakes_of_the_operator_end_well_during_faults(string nodes) => Assert.Empty(
        SimulatorTests.Correct.Run(Plans.First(p => p.Mix!.HasOperator && $"{p.Mix.Nodes}" == nodes)).Findings);

    [Fact, Trait("Tier", "Full")]
    public void A_run_of_secured_nodes_repeats_exactly()
    {
        var plan = Plans.First(plan => plan.Mix is { Nodes: Nodes.Apart, IsSecured: true, Focus: Focus.Ensemble });

        var runs = SimulatorTests.Correct.RunAll(
            Enumerable.Repeat(plan with { Minutes = 1, Faults = plan.Faults[..20] }, 2));

        Assert.Empty(runs[^1].Findings);
        Assert.Single(runs.DistinctBy(run => (run.Digest, run.Steps)));
    }

    [Theory, Trait("Tier", "Nightly")]
    [InlineData("open-controller", "a stranger's read"), InlineData("only-the-seed", "the operator has waited")]
    [InlineData("refused-leaver", "lacks this controller"), InlineData("leftover-folder", "serves after")]
    public void A_planted_bug_of_nodes_is_found(string bug, string finding)
    {
        var simulator = new Simulator(PlantedBug.Named(bug));
        var plans = Plans.Where(plan => plan.Mix is { Nodes: Nodes.Apart, Shape: Shape.Whole, HasOperator: true });

        Assert.Contains(plans.SelectMany(plan => simulator.Run(plan).Findings), found => found.Contains(finding));
    }
}
