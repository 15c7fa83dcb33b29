using Reference.Deterministic;
using Reference.Deterministic.Rewriting;
using Reference.Deterministic.Runs;
using Plan = Reference.Deterministic.Runs.Plan;

namespace Reference.Systematic.Deterministic;

/// <summary>Tests simulations of nodes with <c>process.roles</c>, and the simulated operator.</summary>
public class SimulatedNodeTests
{
    private static IEnumerable<Plan> Plans => Plan.Draw(seed: 1, minutes: 1000);

    [Fact]
    public void Random_simulations_often_use_process_roles_and_cover_each_role_layout_with_an_operator()
    {
        var mixes = Plans.Select(plan => plan.Mix!).ToList();

        Assert.InRange(mixes.Count(mix => mix.Nodes != RoleLayout.None), mixes.Count / 3 + 1, mixes.Count / 2);
        Assert.Equal(6, mixes.Where(mix => mix.HasOperator).DistinctBy(mix => (mix.Nodes, mix.BeginsAlone)).Count());
    }

    [Theory, Trait("Tier", "Full"), InlineData("None"), InlineData("Combined")]
    public void A_simulated_cluster_survives_faults_together_with_maintenance_and_operator_errors(string nodes) =>
        Assert.Empty(
            SimulatorTests.Correct.Run(Plans.First(p => p.Mix!.HasOperator && $"{p.Mix.Nodes}" == nodes)).Findings);

    [Fact, Trait("Tier", "Nightly")]
    public void Writes_may_pause_while_one_of_three_voters_is_frozen_and_another_has_lost_its_disk()
    {
        var plan = Plans.First(plan => !plan.HasTwoLogDirs
            && plan.Mix is { Focus: FaultFocus.Calm, Nodes: RoleLayout.Combined, HasOperator: false }
            && plan.Mix is { Fourth: FourthServerRole.None, HasFiveVoters: false });
        Fault[] faults = [new(1000, 30_000, FaultKind.Pause, Machine: 1), new(2000, 100, FaultKind.EmptyDisk, 2)];

        Assert.Empty(SimulatorTests.Correct.Run(plan with { Minutes = 1, Faults = [.. faults], Disasters = null })
            .Findings);
    }

    [Fact, Trait("Tier", "Nightly")]
    public void A_simulation_of_secured_nodes_is_deterministic()
    {
        var plan = Plans.First(plan =>
            plan.Mix is { Nodes: RoleLayout.Apart, IsSecured: true, Focus: FaultFocus.Ensemble });

        var runs = SimulatorTests.Correct.RunAll(
            Enumerable.Repeat(plan with { Minutes = 1, Faults = plan.Faults[..20] }, 2));

        Assert.Empty(runs[^1].Findings);
        Assert.Single(runs.DistinctBy(run => (run.Digest, run.Steps)));
    }

    [Fact, Trait("Tier", "Nightly")]
    public void Simulate_detects_a_merge_of_standalone_servers_that_rejects_the_server_with_the_data()
    {
        var simulator = new Simulator(PlantedBug.Named("guessed-folder"));
        var plans = Plans.Where(plan => plan.Mix!.BeginsAlone).Select(plan => plan with { Minutes = 0, Faults = [] });

        Assert.Contains(plans.SelectMany(plan => simulator.Run(plan).Findings), found => found.Contains("gives way"));
    }

    [Theory, Trait("Tier", "Nightly")]
    [InlineData("open-controller", "a stranger's read"), InlineData("only-the-seed", "the operator has waited")]
    [InlineData("refused-leaver", "lacks this controller"), InlineData("leftover-folder", "serves after")]
    public void The_simulator_finds_each_bug_injected_into_nodes_with_process_roles(string bug, string finding)
    {
        var simulator = new Simulator(PlantedBug.Named(bug));
        var plans = Plans.Where(plan =>
            plan.Mix is { Nodes: RoleLayout.Apart, Shape: ClusterShape.Whole, HasOperator: true });

        Assert.Contains(plans.SelectMany(plan => simulator.Run(plan).Findings), found => found.Contains(finding));
    }
}
