using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Worlds.Clusters;
using Reference.Worlds.Nodes;
using Reference.Worlds.Partitions;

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

    /// <summary>Broker 3 acknowledges a record while broker 2 lags, and then loses power.</summary>
    [Fact, Trait("Rule", "CTRL-INV-17")]
    public void Cancelling_may_drop_a_replica_that_may_have_lost_records()
    {
        const string Routine =
            "store serves,order arrives,retry,store takes ISR,store answers,session of the dead ends,start again";
        var setup = ClusterWorlds.Cluster(controllers: 1, shrinks: 1, expiries: 0)
            .Moving(from: [1, 2], to: [2, 3], requests: 2);
        var world = ClusterWorld.Start(setup with { Reduced = false });

        Play("lag", broker: 1, () => Stored().Isr.Count == 1);
        Play("move partition", broker: 1, () => Stored().Isr.Contains(new(3)), thirdFetches: true);
        Play("produce", broker: 1, () => world.Replicas.Observed.Acknowledged.Any(), thirdFetches: true);
        Play("!crash", broker: 3, () => Stored() is { Isr.Count: 1, Elr.IsEmpty: true });
        Play("cancel move", broker: 1,
            () => world.Stored.Read(MetadataKey.Topic("t")).Node?.Value is TopicAssignment { Partitions: [[_, _]] });

        Assert.Null(world.Broken);

        void Play(string first, int broker, Func<bool> isDone, bool thirdFetches = false)
        {
            world = world.After(world.ListMoves().First(move => KindOf(move) == first && move.Owner == broker - 1))!;
            for (var steps = 0; !isDone() || world.ListMoves().Exists(IsRoutine); steps++)
            {
                Assert.True(steps < 200, $"{first} hasn't reached its goal");
                var moves = world.ListMoves();
                world = world.After(moves.Where(IsRoutine).Concat(
                    moves.Where(move => thirdFetches && move.Owner == 2 && KindOf(move) is "ask" or "fetch")).First())!;
            }
        }

        static bool IsRoutine(Move move) => Routine.Split(',').Contains(KindOf(move));

        static string KindOf(Move move) => ClusterWorld.Kinds[move.Kind];

        PartitionState Stored() => world.Stored.StateOf(new("t", 0))!;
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
