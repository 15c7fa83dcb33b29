using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Worlds.Clusters;

namespace Reference.Systematic.Replication.Controllers;

public class MoveWorldTests
{
    [Theory, InlineData(true), InlineData(false), Trait("Rule", "CTRL-INV-17"), Trait("Rule", "CTRL-LIVE-10")]
    public void A_reassignment_completes_in_some_explored_run_and_no_run_breaks_a_property(bool reduced)
    {
        var result = Explore(Rules.Correct, reduced);
        Assert.Null(result.Violation?.Broken);
        Assert.True(result.Fixpoint && result.Reached["moved"] > 0);
    }

    [Theory, InlineData(true), InlineData(false), Trait("Rule", "CTRL-LIVE-9"), Trait("Rule", "CTRL-INV-18")]
    public void The_explorer_finds_reassignment_bugs_with_and_without_reductions(bool reduced)
    {
        Assert.Equal("CTRL-LIVE-9", BrokenBy(typeof(NeverArrives)));
        Assert.Equal("REPL-INV-30", BrokenBy(typeof(KeepsTheIsr)));
        Assert.Equal("CTRL-INV-18", BrokenBy(typeof(KeepsTheIsr), "CTRL-INV-18"));

        string? BrokenBy(Type wrong, params ImmutableArray<string> checks) =>
            Explore(Rules.Correct.With(wrong), reduced, checks).Violation?.Broken.Invariant;
    }

    private static Exploration Explore(Rules rules, bool reduced, params ImmutableArray<string> checks)
    {
        var setup = ClusterWorlds.Cluster(rules, brokers: 2, controllers: 1, minInSync: 1, crashes: 0, expiries: 0)
            .Moving(from: [1], to: [2]);
        setup = setup with { Partition = setup.Partition with { CheckedIds = checks } };
        setup = setup.WithNarration(false) with { Reduced = reduced };
        return Explorer.Run(new ClusterModel(ClusterWorld.Start(setup), 1), new(200_000, Workers: 1));
    }

    public class NeverArrives(ControllerSettings settings) : Controller(settings)
    {
        protected override bool HasArrived(PartitionState? state, ImmutableArray<BrokerId> target) => false;
    }

    public class KeepsTheIsr(ControllerSettings settings) : Controller(settings)
    {
        protected override PartitionState StateOn(
            ControllerState s, PartitionId id, ImmutableArray<BrokerId> replicas) =>
            base.StateOn(s, id, replicas) with { Isr = s.Partitions[id].State!.Isr };
    }
}
