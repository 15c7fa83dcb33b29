using Reference.Replication;
using Reference.Replication.Replicas;
using static Reference.Systematic.Replication.Replicas.Given;

namespace Reference.Systematic.Replication.Replicas;

public class ReplicaLeaderTests
{
    [Fact, Trait("Rule", "REPL-PRODUCE-1")]
    public void A_leader_appends_a_batch_at_its_log_end_with_its_own_epoch()
    {
        var step = Leader().Take(new ProduceReceived(9, 2, Acks.All));
        Assert.Equal(new Append(9, new(new(3), 5, 6)), Assert.Single(step.Effects));
        Assert.Equal(7, step.State.Log.End);
        Assert.Equal(new AnswerProduce(9, ReplicaError.NotLeader, -1),
            Assert.Single(Follower().Take(new ProduceReceived(9, 2, Acks.All)).Effects));
    }

    [Fact, Trait("Rule", "REPL-PRODUCE-1")]
    public void With_acks_1_the_response_follows_the_append_and_with_acks_0_there_is_none()
    {
        Assert.Equal([new Append(9, new(new(3), 5, 5)), new AnswerProduce(9, ReplicaError.None, 5)],
            Leader().Take(new ProduceReceived(9, 1, Acks.Leader)).Effects.ToArray());
        Assert.Equal([new Append(9, new(new(3), 5, 5))],
            Leader().Take(new ProduceReceived(9, 1, Acks.None)).Effects.ToArray());
        Assert.Empty(Follower().Take(new ProduceReceived(9, 1, Acks.None)).Effects);
    }

    [Fact, Trait("Rule", "REPL-ACK-1")]
    public void A_batch_with_acks_all_is_refused_below_min_insync_replicas()
    {
        var step = Leader([new(1)]).Take(new ProduceReceived(9, 1, Acks.All));
        Assert.Equal(new AnswerProduce(9, ReplicaError.NotEnoughReplicas, -1), Assert.Single(step.Effects));
        Assert.Equal(5, step.State.Log.End);
        Assert.Equal(6, Leader([new(1)]).After(new ProduceReceived(9, 1, Acks.Leader)).Log.End);
    }

    [Fact, Trait("Rule", "REPL-ACK-2")]
    public void Nothing_is_committed_below_min_insync_replicas()
    {
        Assert.Equal(2, Leader([new(1)], highWatermark: 2).HighWatermark);
        Assert.Equal(5, Leader([new(1)], highWatermark: 2, settings: new(1)).HighWatermark);
        Assert.Equal(5, Leader([new(1)], highWatermark: 2).After(new SettingsChanged(new(1))).HighWatermark);
    }

    [Fact, Trait("Rule", "REPL-ACK-2")]
    public void The_high_watermark_does_not_advance_while_the_ELR_is_not_empty()
    {
        var leader = Leader([new(1), new(2)], [new(3)]);
        var fetched = leader.Take(Fetch(2, 5));
        Assert.Equal(0, fetched.State.HighWatermark);
        Assert.Equal(5, fetched.State.After(new IsrWritten(new(3), 8)).HighWatermark);
    }

    [Fact, Trait("Rule", "REPL-FETCH-1")]
    public void A_fetch_tells_the_leader_which_records_the_follower_has()
    {
        var leader = Leader().After(Fetch(2, 4));
        Assert.Equal(4, leader.Lead!.Followers[0].EndOffset);
        Assert.Equal(ReplicaError.OffsetOutOfRange, Answer(leader, Fetch(2, 6)));
        Assert.Equal(4, leader.After(Fetch(2, 6)).Lead!.Followers[0].EndOffset);
        Assert.Equal(ReplicaError.UnknownTopicOrPartition, Answer(leader, Fetch(8, 4)));
        Assert.Equal(2, leader.After(Fetch(2, 2, brokerEpoch: 5)).Lead!.Followers[0].EndOffset);
        Assert.Equal(2,
            leader.After(Fetch(2, 2, brokerEpoch: 5), Fetch(2, 5, brokerEpoch: 4)).Lead!.Followers[0].EndOffset);
    }

    [Fact, Trait("Rule", "REPL-FENCE-1")]
    public void A_fetch_from_another_leader_epoch_is_refused()
    {
        Assert.Equal(ReplicaError.FencedLeaderEpoch, Answer(Leader(), Fetch(2, 5, epoch: 2)));
        Assert.Equal(ReplicaError.UnknownLeaderEpoch, Answer(Leader(), Fetch(2, 5, epoch: 4)));
        Assert.Equal(ReplicaError.FencedLeaderEpoch, Answer(Leader(), Fetch(2, 5, epoch: -1)));
        Assert.Equal(0, Leader().After(Fetch(3, 5), Fetch(2, 5, epoch: 2)).HighWatermark);
        Assert.Equal(5, Leader().After(Fetch(3, 5), Fetch(2, 5)).HighWatermark);
    }

    [Fact, Trait("Rule", "REPL-HW-2")]
    public void The_high_watermark_never_goes_back()
    {
        var leader = Leader().After(Fetch(2, 5), Fetch(3, 5));
        Assert.Equal(5, leader.HighWatermark);
        Assert.Equal(5, leader.After(Fetch(2, 1, brokerEpoch: 2)).HighWatermark);
        Assert.Equal(5, leader.After(new LeaderAndIsrReceived(State(1, 4, All, version: 8), All, 2000)).HighWatermark);
    }

    [Fact, Trait("Rule", "REPL-HW-3")]
    public void The_high_watermark_waits_for_the_old_and_the_new_isr_until_ZooKeeper_responds()
    {
        // The ISR shrinks. Broker 3 counts until the store has the smaller ISR.
        var shrinking = Leader().After(new ProduceReceived(9, 1, Acks.Leader), Fetch(2, 6, nowMs: 1990), Fetch(3, 4),
            new AlarmFired(ReplicaAlarm.LagCheck, 2000));
        Assert.Equal([new(1), new(2)], shrinking.Lead!.Change!.Isr);
        Assert.Equal(4, shrinking.HighWatermark);
        Assert.Equal(6, shrinking.After(new IsrWritten(new(3), 8)).HighWatermark);

        // The ISR grows. Broker 3 counts as soon as the leader starts to write the larger ISR.
        var expanding = Leader([new(1), new(2)])
            .After(Fetch(2, 5), Fetch(3, 5), new ProduceReceived(9, 1, Acks.Leader), Fetch(2, 6));
        Assert.Equal(All, expanding.Lead!.Change!.Isr);
        Assert.Equal(5, expanding.HighWatermark);
    }

    [Fact, Trait("Rule", "REPL-FENCE-4")]
    public void A_followers_fetch_must_carry_its_current_broker_epoch()
    {
        var s = Leader();
        foreach (var invented in new[] { BrokerEpoch.Unknown, new BrokerEpoch(0), new BrokerEpoch(long.MaxValue) })
        {
            var step = s.Take(Fetch(2, 5) with { BrokerEpoch = invented, Registered = new(1) });
            Assert.Equal(ReplicaError.StaleBrokerEpoch, Assert.Single(step.Effects.OfType<AnswerFetch>()).Error);
            Assert.Equal(s, step.State);
        }
        Assert.Equal(ReplicaError.StaleBrokerEpoch,
            Answer(s, Fetch(2, 5) with { BrokerEpoch = BrokerEpoch.Unknown, Registered = BrokerEpoch.Unknown }));
        Assert.Equal(ReplicaError.None, Answer(s, Fetch(2, 5)));
    }

    private static ReplicaError Answer(ReplicaState s, FetchReceived fetch) =>
        Assert.Single(s.Take(fetch).Effects.OfType<AnswerFetch>()).Error;
}
