using Reference.Replication;
using Reference.Replication.Replicas;
using static Reference.Systematic.Replication.Replicas.Given;

namespace Reference.Systematic.Replication.Replicas;

public class ReplicaTrafficTests
{
    [Theory, Trait("Rule", "REPL-THROTTLE-1")]
    [InlineData(1), InlineData(7), InlineData(200)]
    public void A_sender_that_obeys_the_throttle_reaches_its_rate(int timerLateMs)
    {
        var (throttle, sent) = (default(Throttle), 0);
        for (long nowMs = 5000; nowMs < 105_000; nowMs += timerLateMs + throttle.WaitMs(1000, nowMs))
        {
            Assert.Equal(0, throttle.WaitMs(1000, nowMs));
            (throttle, sent) = (throttle.After(300, canBeSlowed: true, 1000, nowMs), sent + 300);
        }
        Assert.InRange(sent, 100_000, 100_600);
    }

    [Fact, Trait("Rule", "REPL-THROTTLE-1")]
    public void The_throttle_delay_is_computed_from_the_current_rate()
    {
        var owing = default(Throttle).After(1_000_000, canBeSlowed: true, 1000, 0);
        Assert.Equal(999_000, owing.WaitMs(1000, 1000));
        Assert.Equal(500, owing.WaitMs(2_000_000, 0));
        Assert.Equal(0, owing.WaitMs(Throttle.Unlimited, 0));
        Assert.Equal(11_000, default(Throttle).After(1_000_000, canBeSlowed: false, 1000, 0).WaitMs(1000, 0));
        Assert.Equal(owing, owing.After(1, canBeSlowed: false, 1000, 0));
    }

    [Fact, Trait("Rule", "REPL-THROTTLE-1")]
    public void A_throttle_delay_of_months_is_capped_instead_of_overflowing() =>
        Assert.Equal(int.MaxValue, default(Throttle).After(10_000_000, canBeSlowed: true, 1000, 0).WaitMs(1, 0));

    [Theory, Trait("Rule", "REPL-THROTTLE-1")]
    [InlineData(300, 1000, 300), InlineData(300, 200, 200), InlineData(0, 200, 1), InlineData(300, 0, 1)]
    public void A_throttled_transfer_has_at_least_one_byte_and_at_most_one_seconds_worth(
        int wanted, long rate, int portion) =>
        Assert.Equal(portion, Throttle.Portion(wanted, rate));

    [Fact, Trait("Rule", "REPL-THROTTLE-2")]
    public void A_replica_in_the_isr_is_never_throttled()
    {
        var leader = Leader(isr: [new(1), new(2)]);
        Assert.Equal((false, true), (Rules.MaySlow(leader, new(2)), Rules.MaySlow(leader, new(3))));
        Assert.False(Rules.MaySlow(leader.After(Fetch(3, 5)), new(3)));
        Assert.Equal([false, false, true], new long[] { -1, 5, 6 }.Select(hw => Rules.MayPause(Follower(), hw)));
    }

    [Fact, Trait("Rule", "REPL-READ-6")]
    public void A_consumer_is_sent_to_an_in_sync_follower_in_its_rack_that_has_the_offset()
    {
        var leader = Leader().After(Fetch(2, 3), Fetch(3, 4) with { LogStart = 2 });
        Assert.Equal([2, 3, 3, -1], new[] { 1, 2, 4, 5 }.Select(offset => In(leader, offset, 2, 3)));
        Assert.Equal(-1, In(leader, 2, 1, 2));
        Assert.Equal(-1, In(Leader(isr: [new(1), new(2)]).After(Fetch(3, 4)), 2, 3));

        static int In(ReplicaState s, long offset, params int[] rack) =>
            Rules.PreferredReplica(s, offset, broker => rack.Contains(broker.Value)).Value;
    }

    [Fact, Trait("Rule", "REPL-READ-7")]
    public void A_follower_serves_committed_records_to_consumers_only_after_its_truncation_is_done()
    {
        var follower = Follower().After(Fetched(5, highWatermark: 3));
        Assert.Equal(new(ReplicaError.None, 3, 3, 0), Rules.ReadableOnFollower(follower, LeaderEpoch.None, 5));
        Assert.Equal(ReplicaError.NotLeader, Rules.ReadableOnFollower(follower, LeaderEpoch.None, 6).Error);
        Assert.Equal(ReplicaError.FencedLeaderEpoch, Rules.ReadableOnFollower(follower, new(2), 0).Error);
        Assert.Equal(ReplicaError.NotLeader, Rules.ReadableOnFollower(Truncating(), LeaderEpoch.None, 0).Error);
    }

    [Fact, Trait("Rule", "REPL-FETCH-4")]
    public void A_fetch_from_a_diverged_log_does_not_advance_the_high_watermark()
    {
        var leader = Leader().After(Fetch(2, 5));
        Assert.Equal(new EpochEnd(new(1), 5), Rules.DivergenceOf(leader, new(2), 4));
        Assert.Equal(new EpochEnd(new(1), 5), Rules.DivergenceOf(leader, new(1), 6));
        Assert.Equal(0, leader.After(Fetch(3, 4) with { LastEpoch = new(2) }).HighWatermark);
        Assert.Equal(4, leader.After(Fetch(3, 4) with { LastEpoch = new(1) }).HighWatermark);
    }
}
