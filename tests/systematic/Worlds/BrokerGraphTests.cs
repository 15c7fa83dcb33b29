using Reference.Checking;
using Reference.Worlds.Clusters;

namespace Reference.Systematic.Worlds;

/// <summary>One random run for each graph and controller. That includes the graphs without a majority, which have too
/// many states for a search, and only have to be safe.</summary>
public class BrokerGraphTests
{
    [Theory, Trait("Rule", "CTRL-TIME-1"), Trait("Tier", "Full"), InlineData(1), InlineData(2)]
    public void A_partition_is_safe_on_every_graph_and_serves_if_that_has_a_majority(int minInSync)
    {
        Assert.Equal((119, 33), (BrokerGraph.WithCuts.Length, BrokerGraph.WithMajority.Length));
        var setup = new TimedClusterSetup(Outage.Cuts) { Rebalances = true, MinInSync = minInSync };
        var cores = new TimedCores(setup, Rules.Correct, [], seed: 0) { Narrates = false, Reduced = false };
        var random = new Random(minInSync);
        for (var controller = 0; controller < TimedClusterSetup.Size; controller++)
        {
            var start = TimedCluster.Start(cores, controller);
            while (!start.Offer().Any(IsCut)) start = start.After(start.Offer().First())!;
            foreach (var cut in start.Offer().Where(IsCut))
                if (Run(start.After(cut)!, random) is { } broken)
                    Assert.Fail($"controller {controller + 1}, without {new BrokerGraph(cut.Other)}: {broken}");
        }
    }

    private static bool IsCut(Move move) => TimedCluster.Kinds[move.Kind] == "!fault";

    private static Broken? Run(TimedCluster world, Random random)
    {
        for (var ticks = 0; ticks < 20 && world.Broken is null && world.Offer().ToList() is [_, ..] moves;)
        {
            var move = moves[random.Next(moves.Count)];
            (world, ticks) = (world.After(move)!, ticks + (move.Kind == TimedCluster.Tick ? 1 : 0));
        }
        return world.Broken;
    }
}
