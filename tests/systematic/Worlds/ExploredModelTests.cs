using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Partitions;

namespace Reference.Systematic.Worlds;

/// <summary>Some bugs, such as a wrong error code, leave the logs and the ISR intact. These tests show that the
/// exhaustive search still finds such bugs, but only by comparing the code with a model of the correct
/// behavior.</summary>
public class ExploredModelTests
{
    [Fact]
    public void Only_the_model_notices_a_refused_duplicate() => AssertOnlyTheModelNotices(new DuplicateRefused());

    [Fact]
    public void Only_the_model_notices_a_duplicate_with_a_wrong_offset() =>
        AssertOnlyTheModelNotices(new DuplicateAtLastOffset());

    [Fact]
    public void Only_the_model_notices_a_wrong_error() => AssertOnlyTheModelNotices(new FencedAsOutOfOrder());

    [Fact]
    public void The_model_notices_a_leader_that_commits_without_its_follower() => Assert.Equal("REPL-INV-25",
        BrokenIn(new LoadWorld((me, lag) => new CommitsAlone(me, lag), ticks: 4, isChecked: true)));

    [Fact, Trait("Rule", "REPL-IDEM-8")]
    public void A_broker_that_forgets_a_refusal_stores_batches_out_of_order() =>
        Assert.Equal("REPL-INV-20", BrokenIn(new ProducerWorld(PartitionWorlds.ProducerAtBroker(new Forgetful()))));

    private static void AssertOnlyTheModelNotices(ProducerRules rules)
    {
        var setup = PartitionWorlds.Producer(rules, records: 2, breaks: 1, refusals: 0, restarts: 0);
        Assert.Equal("REPL-INV-24", BrokenIn(new ProducerWorld(setup)));
        var withoutModel = setup with { CheckedIds = ["REPL-INV-20", "REPL-INV-21", "REPL-INV-23"] };
        Assert.Null(BrokenIn(new ProducerWorld(withoutModel)));
    }

    private static string? BrokenIn<TWorld>(TWorld start) where TWorld : class, IWorld<TWorld> =>
        Explorer.Run(new WorldModel<TWorld>(() => start, 0)).Violation?.Broken.Invariant;

    private sealed class DuplicateRefused : ProducerRules
    {
        protected override ProducerBatch? DuplicateOf(ProducerState state, ProducerBatch batch) => null;
    }

    private sealed class DuplicateAtLastOffset : ProducerRules
    {
        protected override ProducerBatch? DuplicateOf(ProducerState state, ProducerBatch batch) =>
            base.DuplicateOf(state, batch) is null ? null : batch with { BaseOffset = state.Batches[^1].BaseOffset };
    }

    private sealed class FencedAsOutOfOrder : ProducerRules
    {
        protected override ProducerVerdict CheckOtherEpoch(ProducerState state, ProducerBatch batch) =>
            batch.Epoch > state.Epoch
                ? base.CheckOtherEpoch(state, batch)
                : ProducerVerdict.Refuse(ReplicaError.OutOfOrderSequence);
    }

    private sealed class CommitsAlone(BrokerId me, long lagMs) : Replica(me, lagMs)
    {
        protected override long HighWatermarkOf(ReplicaState s) => s.Log.End;
    }

    private sealed class Forgetful : ProducerRules
    {
        public override ProducerVerdict CheckInOrder(Producers producers, ProducerBatch batch, bool followsRefusal) =>
            base.CheckInOrder(producers, batch, followsRefusal: false);
    }
}
