using Reference.Checking;
using Reference.Worlds.Clusters;
using Reference.Worlds.Partitions;

namespace Reference.Systematic.Worlds;

/// <summary>Random runs of three real controllers, registrars and replicas, with far more faults than the explorer can
/// cover.</summary>
public class ClusterWorldTests
{
    [Fact, Trait("Tier", "Full")]
    public void A_cluster_agrees_on_a_leader_after_many_faults()
    {
        var start = ClusterWorld.Start(Stormy()).WithRecovery();

        var result = SimulatedRuns.Run("cluster", () => start, seed: 1, runs: 60);

        AssertReaches(result, "two that believe they are controller", "registered again");
    }

    [Fact, Trait("Rule", "CTRL-MOVE-5"), Trait("Rule", "CTRL-MOVE-6"), Trait("Tier", "Full")]
    public void Moves_lose_nothing_under_many_faults()
    {
        var start = ClusterWorld.Start(Stormy().Moving([1, 2], [2, 3], requests: 3) with { ReassignsByZnode = true });

        var result = SimulatedRuns.Run("cluster", () => start, seed: 1, runs: 40, stepsPerRun: 500);

        AssertReaches(result, "moved under a later controller", "a move cancelled");
    }

    /// <summary>The invariants of replicas are left out, because they take a recreated topic for the old one.</summary>
    [Fact]
    public void A_topic_is_deleted_and_created_again_under_many_faults()
    {
        var setup = Stormy([.. Enumerable.Range(1, 30).Select(number => $"CTRL-INV-{number}")], records: 0);
        var start = ClusterWorld.Start(setup with { Deletions = 2 });

        AssertReaches(SimulatedRuns.Run("cluster", () => start, seed: 1, runs: 40, stepsPerRun: 500), "deleted");
    }

    [Fact, Trait("Rule", "REPL-INV-15")]
    public void A_fetch_from_before_a_loss_still_counts_as_true_after_another_crash()
    {
        var setup = ClusterWorlds.Cluster(brokers: 2, controllers: 1, crashes: 2, expiries: 0, onlyKills: true);
        var world = ClusterWorld.Start(setup with { DiskLosses = 1 });

        foreach (var kind in "produce,fetch,!crash,!disk forgets,start again,!crash,late fetch".Split(','))
            world = world.After(world.ListMoves().First(move =>
                ClusterWorld.Kinds[move.Kind] == kind && move.Owner == (kind == "produce" ? 0 : 1)))!;

        Assert.Single(world.Replicas.Observed.Acknowledged);
        Assert.Null(world.Broken);
    }

    private static ClusterSetup Stormy(ImmutableArray<string> invariants = default, int records = 3) =>
        ClusterWorlds.Cluster(null, invariants, controllers: 3, records: records, shrinks: 2, expands: 4, crashes: 3,
            expiries: 3, breaks: 3, onlyKills: true).WithNarration(false) with
        {
            ControllerRemovals = 2,
            HasRefusedConnections = true,
            NotifiesIsrChanges = true,
            ReadsOneByOne = true,
            Reduced = false,
        };

    private static void AssertReaches(SimulationResult result, params string[] goals)
    {
        Assert.True(result.Found is null, $"{result}");
        Assert.All(goals, goal => Assert.True(result.Reached[goal] > 0, $"no run reached '{goal}'"));
    }
}
