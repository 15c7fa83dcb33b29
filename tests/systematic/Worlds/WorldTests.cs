using Microsoft.Coyote;
using Reference.Checking;
using Reference.Checking.Tools.Coyote;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Partitions;

namespace Reference.Systematic.Worlds;

/// <summary>Runs simulations of ZooKeeper ensembles and of replicated Kafka partitions, with no injected bugs. All
/// invariants must hold.</summary>
public class WorldTests
{
    [Theory, Trait("Tier", "Nightly")]
    [InlineData(1)]
    [InlineData(20)]
    public void Simulated_runs_of_an_ensemble_break_no_invariant_and_reach_every_goal(ulong seed) =>
        AssertNoBugAndAllGoals(SimulatedRuns.Run("zab", () => EnsembleWorlds.Zab(), seed, runs: 3_000));

    [Fact]
    [Trait("Tier", "Nightly")]
    public void Simulated_runs_of_five_servers_break_no_invariant() =>
        AssertNoBug(
            SimulatedRuns.Run("zab5", () => EnsembleWorlds.Zab(servers: 5), seed: 3, runs: 600, stepsPerRun: 400));

    [Theory]
    [InlineData(1)]
    [InlineData(20)]
    [Trait("Tier", "Full")]
    public void Simulated_runs_of_three_replicas_break_no_invariant_and_reach_every_goal(ulong seed) =>
        AssertNoBugAndAllGoals(SimulatedRuns.Run("partition3", () => PartitionWorlds.Partition3(), seed, runs: 1_200));

    [Fact, Trait("Tier", "Nightly")]
    public void Simulated_runs_of_two_replicas_break_no_invariant() =>
        AssertNoBug(SimulatedRuns.Run("partition2", () => PartitionWorlds.Partition2(), seed: 4, runs: 2_500));

    [Fact, Trait("Tier", "Full")]
    public void The_same_seed_gives_the_same_state_hashes_in_every_world()
    {
        AssertRepeats(seed => SimulatedRuns.Run("zab", () => EnsembleWorlds.Zab(), seed, runs: 20, chain: true).Chain);
        AssertRepeats(seed =>
            SimulatedRuns.Run("partition3", () => PartitionWorlds.Partition3(), seed, runs: 20, chain: true).Chain);

        static void AssertRepeats(Func<ulong, ulong> chain)
        {
            var first = chain(11);
            for (var again = 0; again < 3; again++) Assert.Equal(first, chain(11));
            Assert.NotEqual(first, chain(12));
        }
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void Coyote_finds_no_bug_in_an_ensemble()
    {
        foreach (var strategy in Strategies())
        {
            var report = CoyoteRuns.Explore(() => EnsembleWorlds.Zab(), strategy, nodes: 3);
            Assert.Empty(report.BugReports);
            Assert.Empty(report.UncontrolledInvocations);
        }
    }

    [Fact, Trait("Tier", "Full")]
    public void Coyote_finds_no_bug_in_a_partition()
    {
        foreach (var strategy in Strategies())
        {
            var report = CoyoteRuns.Explore(() => PartitionWorlds.Partition3(), strategy, nodes: 3);
            Assert.Empty(report.BugReports);
            Assert.Empty(report.UncontrolledInvocations);
        }
    }

    [Fact]
    [Trait("Tier", "Nightly")]
    public void An_ensemble_elects_a_leader_and_commits_under_Coyote()
    {
        ulong reached = 0;
        CoyoteRuns.Explore(() => EnsembleWorlds.Zab(),
            Configuration.Create().WithTestingIterations(60).WithRandomStrategy().WithRandomGeneratorSeed(5),
            nodes: 3, stepsPerRun: 600, atEnd: world => reached |= world.Reached);
        foreach (var goal in new[] { "elected", "established", "committed" })
            Assert.True((reached >> ZabWorld.Goals.ToList().IndexOf(goal) & 1) == 1, $"no schedule reached '{goal}'");
    }

    private static IEnumerable<Configuration> Strategies()
    {
        yield return Configuration.Create().WithTestingIterations(40).WithRandomStrategy().WithRandomGeneratorSeed(1);
        yield return Configuration.Create().WithTestingIterations(40).WithPrioritizationStrategy(false, 10)
            .WithRandomGeneratorSeed(2);
        yield return Configuration.Create().WithTestingIterations(40).WithDelayBoundingStrategy(false, 10)
            .WithRandomGeneratorSeed(3);
    }

    private static void AssertNoBugAndAllGoals(SimulationResult result)
    {
        AssertNoBug(result);
        Assert.Empty(result.Reached.Where(goal => goal.Value == 0).Select(goal => goal.Key));
    }

    private static void AssertNoBug(SimulationResult result) => Assert.True(result.Found is null, result.ToString());
}
