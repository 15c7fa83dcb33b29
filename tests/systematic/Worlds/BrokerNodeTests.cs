using Reference.Checking;
using Reference.Models;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Worlds.Catalog;

namespace Reference.Systematic.Worlds;

public class BrokerNodeTests
{
    [Theory]
    [InlineData("load", typeof(ShowsAll)), InlineData("txn39", typeof(ShowsAll))]
    [InlineData("reach", typeof(KeepsTheEpoch))]
    public void The_proved_model_judges_the_nodes_of_a_world(string world, Type wrong)
    {
        var stage = WorldCatalog.Find(world)!.Make(Rules.Correct.With(wrong), [PartitionJudge.Invariant], null);

        Assert.Equal(PartitionJudge.Invariant, stage.Simulate(seed: 1, runs: 20).Found?.Broken.Invariant);
    }

    private sealed class ShowsAll(BrokerId me, long lagMs) : Replica(me, lagMs)
    {
        public override long ReadableUpTo(ReplicaState s) => s.Log.End;
    }

    private sealed class KeepsTheEpoch(ControllerSettings settings) : Controller(settings)
    {
        protected override LeaderEpoch EpochAfter(PartitionState current) => current.LeaderEpoch;
    }
}
