using Reference.Replication;
using Reference.Replication.Replicas;
using static Reference.Systematic.Replication.Replicas.Given;

namespace Reference.Systematic.Replication.Replicas;

public class ReplicaIsrTests
{
    [Fact, Trait("Rule", "REPL-ISR-1")]
    public void A_follower_that_has_caught_up_joins_the_isr()
    {
        var step = Leader([new(1), new(2)]).After(Fetch(2, 5)).Take(Fetch(3, 5, brokerEpoch: 44));
        Assert.Equal(new WriteIsr(new(3), All, [], 1, 7, new(3), new(44)), step.Effects[^1]);
        Assert.Equal([new(1), new(2)], step.State.Partition!.Isr);
        var written = step.State.After(new IsrWritten(new(3), 8)).Partition!;
        Assert.Equal((All, 8), (written.Isr, written.Version));
    }

    [Fact, Trait("Rule", "REPL-ISR-1")]
    public void A_leader_makes_one_isr_change_at_a_time()
    {
        var writing = Leader([new(1)], settings: new(1)).After(Fetch(2, 5));
        Assert.NotNull(writing.Lead!.Change);
        Assert.DoesNotContain(writing.Take(Fetch(3, 5)).Effects, e => e is WriteIsr);
        Assert.Contains(writing.After(new IsrWritten(new(3), 8)).Take(Fetch(3, 5)).Effects, e => e is WriteIsr);
    }

    [Fact, Trait("Rule", "REPL-ISR-1")]
    public void A_broker_without_a_known_registration_does_not_join_the_isr() =>
        Assert.DoesNotContain(Leader([new(1), new(2)]).Take(Fetch(3, 5, brokerEpoch: -1)).Effects, e => e is WriteIsr);

    [Fact, Trait("Rule", "REPL-ISR-2")]
    public void A_follower_that_lacks_records_from_before_the_election_does_not_join_the_isr()
    {
        // This new leader only knows that the records below 2 are committed. Those below 5 may be committed too.
        var leader = Leader([new(1)], highWatermark: 2);
        Assert.DoesNotContain(leader.Take(Fetch(2, 4)).Effects, e => e is WriteIsr);
        Assert.Contains(leader.Take(Fetch(2, 5)).Effects, e => e is WriteIsr);
    }

    [Fact, Trait("Rule", "REPL-ISR-8")]
    public void A_follower_with_records_below_the_leaders_log_start_deletes_them_before_it_joins_the_isr()
    {
        // The leader has committed and deleted five records of epoch 1. The follower has five others, of epoch 0.
        var leader = Leader([new(1), new(2)]).After(Fetch(2, 5), new LogStartMoved(5));
        var answer = Rules.EpochEndOffset(leader, new(3), new(0));
        var follower = Truncating(log: Log(5, At(0, 0))).After(new EpochEndAnswered(new(3), new(0), 0, answer.End));
        Assert.Equal((ReplicaPhase.Fetching, 0, 5), (follower.Phase, follower.Log.Start, follower.Log.End));
        Assert.DoesNotContain(leader.Take(Fetch(3, 5) with { LogStart = 0 }).Effects, e => e is WriteIsr);

        follower = follower.After(Fetched(5, highWatermark: 5) with { LogStart = 5 });
        Assert.Contains(leader.Take(Fetch(3, 5) with { LogStart = follower.Log.Start }).Effects, e => e is WriteIsr);
    }

    [Fact, Trait("Rule", "REPL-ISR-3")]
    public void A_follower_that_lags_too_long_leaves_the_isr()
    {
        var leader = Leader().After(Fetch(2, 5));
        Assert.DoesNotContain(leader.Take(new AlarmFired(ReplicaAlarm.LagCheck, 1050)).Effects, e => e is WriteIsr);
        var step = leader.Take(new AlarmFired(ReplicaAlarm.LagCheck, 1051));
        Assert.Equal(
        [
            new WriteIsr(new(3), [new(1), new(2)], [], 1, 7, BrokerId.None, BrokerEpoch.Unknown),
            new SetAlarm(ReplicaAlarm.LagCheck),
        ], step.Effects.ToArray());
    }

    [Fact, Trait("Rule", "REPL-ISR-10")]
    public void A_new_epoch_of_the_same_leader_restarts_the_lag_only_of_followers_that_have_all_records()
    {
        var leader = Leader().After(Fetch(2, 5), new LeaderAndIsrReceived(State(1, 4, All, version: 8), All, 1040));
        var step = leader.Take(new AlarmFired(ReplicaAlarm.LagCheck, 1051));
        Assert.Equal([new(1), new(2)], Assert.Single(step.Effects.OfType<WriteIsr>()).Isr);
    }

    [Fact, Trait("Rule", "REPL-ISR-10")]
    public void A_new_epoch_of_the_same_leader_does_not_put_off_the_lag_check() =>
        Assert.DoesNotContain(Leader().Take(new LeaderAndIsrReceived(State(1, 4, All, version: 8), All, 1040)).Effects,
            e => e is SetAlarm(ReplicaAlarm.LagCheck));

    [Fact, Trait("Rule", "REPL-ISR-4")]
    public void A_follower_that_reaches_the_log_end_of_its_previous_fetch_stays_in_the_ISR()
    {
        // Each fetch reaches the log end of the previous fetch, but never the current log end.
        var leader = Leader([new(1), new(2)]).After(Fetch(2, 5));
        for (var n = 0; n < 20; n++)
            leader = leader.After(new ProduceReceived(n, 1, Acks.Leader), Fetch(2, 5 + n, nowMs: 1000 + (40 * n)));
        Assert.DoesNotContain(leader.Take(new AlarmFired(ReplicaAlarm.LagCheck, 1000 + (40 * 19))).Effects,
            e => e is WriteIsr);

        var stuck =
            leader.After(new ProduceReceived(77, 1, Acks.Leader), Fetch(2, 20, nowMs: 1900), Fetch(2, 20, nowMs: 1950));
        Assert.Contains(stuck.Take(new AlarmFired(ReplicaAlarm.LagCheck, 2000)).Effects, e => e is WriteIsr);
    }

    [Theory, Trait("Rule", "REPL-ISR-4"), InlineData(2, true), InlineData(25, true), InlineData(51, false)]
    public void A_follower_that_is_always_several_fetches_behind_is_judged_by_its_delay(int behindMs, bool stays)
    {
        var leader = Leader([new(1), new(2)]).After(Fetch(2, 5));

        // Each millisecond has a record, a fetch and a check. The limit is 50 ms.
        for (var ms = 1; ms <= 200; ms++)
            leader = leader.After(new ProduceReceived(ms, 1, Acks.Leader),
                Fetch(2, 5 + Math.Max(0, ms - behindMs), nowMs: 1000 + ms),
                new AlarmFired(ReplicaAlarm.LagCheck, 1000 + ms));

        Assert.Equal(stays, leader.Lead!.Change is null);
    }

    [Fact, Trait("Rule", "REPL-ISR-5")]
    public void A_leaders_ISR_write_is_conditional_on_the_last_znode_version_that_it_knows()
    {
        var leader = Leader().After(new AlarmFired(ReplicaAlarm.LagCheck, 2000), new IsrWritten(new(3), 12));
        var join = leader.Take(Fetch(2, 5)).Effects.OfType<WriteIsr>().Single();
        Assert.Equal(12, join.ExpectedVersion);
        Assert.NotNull(leader.Take(new IsrWritten(new(2), 13)).Ignored);
    }

    [Fact, Trait("Rule", "REPL-ISR-6")]
    public void A_lagging_follower_joins_the_ELR_if_the_ISR_falls_below_min_insync_replicas()
    {
        var alone = Leader([new(1), new(2)]).Take(new AlarmFired(ReplicaAlarm.LagCheck, 2000));
        Assert.Equal([new(2)], alone.Effects.OfType<WriteIsr>().Single().Elr);
        var pair = Leader().After(Fetch(2, 5)).Take(new AlarmFired(ReplicaAlarm.LagCheck, 1051));
        Assert.Empty(pair.Effects.OfType<WriteIsr>().Single().Elr);

        // The new member makes the ISR large enough, so the same write empties the list of eligible replicas.
        var joined = alone.State.After(new IsrWritten(new(3), 8)).Take(Fetch(3, 5)).Effects.OfType<WriteIsr>().Single();
        Assert.Equal(([new(1), new(3)], []), (joined.Isr, joined.Elr));
    }

    [Fact, Trait("Rule", "REPL-ISR-6")]
    public void After_min_insync_replicas_is_lowered_the_high_watermark_waits_until_the_ELR_is_cleared()
    {
        var step = Leader([new(1)], [new(2)], highWatermark: 2).Take(new SettingsChanged(new(1)));
        Assert.Equal(([new(1)], []),
            (step.Effects.OfType<WriteIsr>().Single().Isr, step.Effects.OfType<WriteIsr>().Single().Elr));
        Assert.Equal(2, step.State.HighWatermark);
        Assert.Equal(5, step.State.After(new IsrWritten(new(3), 8)).HighWatermark);
    }

    [Fact, Trait("Rule", "REPL-ISR-7")]
    public void A_leader_reads_the_partition_state_after_a_failed_isr_write()
    {
        var failed = Leader([new(1), new(2)]).After(Fetch(2, 5), Fetch(3, 5)).Take(new IsrWriteFailed(new(3)));
        Assert.Equal([new ReadState(new(3))], failed.Effects.ToArray());
        var waits = failed.State.After(new ProduceReceived(9, 1, Acks.Leader), Fetch(2, 6));
        Assert.Equal(5, waits.HighWatermark);

        // The store has refused the write.
        Assert.Equal(6, waits.After(new StateRead(new(3), State(1, 3, [new(1), new(2)]))).HighWatermark);
        // The store has accepted the write.
        Assert.Equal(5, waits.After(new StateRead(new(3), State(1, 3, All, version: 8))).HighWatermark);
        var deposed = waits.After(new StateRead(new(3), State(2, 4, [new(2)], version: 9)));
        Assert.Equal(5, deposed.HighWatermark);
        Assert.DoesNotContain(deposed.Take(new AlarmFired(ReplicaAlarm.LagCheck, 9000)).Effects, e => e is WriteIsr);
    }
}
