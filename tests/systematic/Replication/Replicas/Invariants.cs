using Reference.Replication.Replicas;
using static Reference.Replication.Replicas.ReplicaInvariants;
using static Reference.Systematic.Replication.Replicas.Given;

namespace Reference.Systematic.Replication.Replicas;

public class ReplicaInvariantsTests
{
    [Theory, Trait("Rule", "REPL-INV-4")]
    [InlineData(1)]
    [InlineData(2)]
    public void A_new_leader_epoch_must_not_lower_the_high_watermark(int newLeader)
    {
        var before = Leader(highWatermark: 3);

        var after = before.After(new LeaderAndIsrReceived(State(newLeader, 4, All), All, 2000));

        Assert.True(HighWatermarkNeverGoesBack.Holds((before, after)));
        Assert.False(HighWatermarkNeverGoesBack.Holds((before, after with { HighWatermark = 2 })));
    }

    [Fact, Trait("Rule", "REPL-INV-4")]
    public void Deleting_a_replica_or_dropping_a_damaged_log_may_lower_the_high_watermark()
    {
        var log = Log(5, At(1, 0)) with { CheckpointedHighWatermark = 3 };
        var before = Rules.Recover(log, MinTwo, cleanly: false, isIncomplete: true);

        var deleted = before.After(new StopReplicaReceived(new(3), Delete: true));
        var asking = before.After(new LeaderAndIsrReceived(State(2, 3, All), All, 1000));
        var following = asking.After(new EpochEndAnswered(new(3), new(1), ReplicaError.None, new(new(1), 8)));

        Assert.Equal((0L, 0L), (deleted.HighWatermark, following.HighWatermark));
        Assert.True(HighWatermarkNeverGoesBack.Holds((before, deleted)));
        Assert.True(HighWatermarkNeverGoesBack.Holds((asking, following)));
    }
}
