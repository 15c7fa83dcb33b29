using Reference.Checking;
using Reference.Worlds.Catalog;
using Reference.Zab;

namespace Reference.Systematic.Worlds;

/// <summary>Tests that a random run goes on without faults until its deadlines have passed.</summary>
public class QuietEndTests
{
    /// <summary>The deadline is 28 ticks, and a run of 20 steps has no time for it before its end.</summary>
    [Fact, Trait("Rule", "ZAB-TIME-6")]
    public void A_short_random_run_finds_a_livelock_of_leaders_that_keep_stepping_down()
    {
        var stage = HalfDeadWorlds.Stall.Make(Rules.Correct.With(typeof(GivesWayAgain)), ["ZAB-TIME-6"], "again");

        var found = stage.Simulate(seed: 2, runs: 100, stepsPerRun: 20).Found;

        Assert.NotNull(found);
        Assert.Equal(found.Broken, stage.Replay(found.Moves).Broken);
        Assert.All(found.Moves[20..], move => Assert.Equal("tick", stage.Kinds[move.Kind]));
    }

    [Theory, InlineData("heal", "healed"), InlineData("heal-partition", "recovered")]
    public void Every_random_run_ends_by_checking_that_the_cluster_recovers(string name, string goal)
    {
        var world = WorldCatalog.Find(name) ?? ProgressChecks.Recovery(name);

        var result = world.Unguarded(new(Rules.Correct, [])).Simulate(seed: 1, runs: 5, stepsPerRun: 1);

        Assert.Equal(5, result.Reached[goal]);
    }

    private sealed class GivesWayAgain(PeerSettings settings) : Peer(settings)
    {
        protected override Step<NodeState, Effect> OnWriteOverdue(NodeState s) =>
            base.OnWriteOverdue(s with { HasGivenWay = false });
    }
}
