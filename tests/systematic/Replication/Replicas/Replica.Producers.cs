using Reference.Replication.Replicas;
using static Reference.Systematic.Replication.Replicas.Given;

namespace Reference.Systematic.Replication.Replicas;

public class ReplicaProducersTests
{
    /// <summary>Returns a produce request with a batch of one record. The producer's id is 7.</summary>
    private static ProduceReceived Numbered(long token, int sequence, Acks acks = Acks.All, short epoch = 0) =>
        new(token, 1, acks, new(7, epoch, sequence, 1, -1)) { FollowsRefusal = false };

    /// <summary>Builds the state of a leader that has received the given number of batches from one producer (producer
    /// id 7). The first batch has sequence number 0 and is stored at offset 5.</summary>
    private static ReplicaState LeaderAfter(int batches)
    {
        var leader = Leader().After(new ProducersRead(Producers.None, Numbered(0, 0)));
        for (var n = 1; n < batches; n++) leader = leader.After(Numbered(n, n));
        return leader;
    }

    [Fact, Trait("Rule", "REPL-IDEM-6")]
    public void A_new_leader_rebuilds_the_producer_state_from_its_log_before_it_appends_a_batch()
    {
        var asks = Leader().Take(Numbered(9, 3));
        Assert.Equal([new ReadProducers(Numbered(9, 3))], asks.Effects.ToArray());
        Assert.Equal(Leader().Log, asks.State.Log);

        var known = Producers.None.With(new(7, 0, 2, 1, 4));
        var step = asks.State.Take(new ProducersRead(known, Numbered(9, 3)));
        Assert.Equal([new Append(9, new(new(3), 5, 5))], step.Effects.ToArray());
        Assert.Equal([2, 3], step.State.Lead!.Producers!.States[7].Batches.Select(batch => batch.FirstSequence));
        Assert.Equal(5, step.State.Lead.Producers.States[7].Batches[^1].BaseOffset);
    }

    [Fact, Trait("Rule", "REPL-IDEM-6")]
    public void A_leader_that_steps_down_discards_its_producer_state()
    {
        var leader = LeaderAfter(2);
        Assert.NotNull(leader.After(new LeaderAndIsrReceived(State(1, 4, All), All, 2000)).Lead!.Producers);
        var again = leader.After(
            new LeaderAndIsrReceived(State(2, 4, All), All, 2000),
            new LeaderAndIsrReceived(State(1, 5, All), All, 2000));
        Assert.IsType<ReadProducers>(Assert.Single(again.Take(Numbered(9, 2)).Effects));
    }

    [Fact, Trait("Rule", "REPL-IDEM-2")]
    public void A_repeated_batch_waits_for_the_high_watermark()
    {
        var waits = LeaderAfter(2).Take(Numbered(10, 0));
        Assert.Empty(waits.Effects);
        Assert.Equal(7, waits.State.Log.End);
        Assert.True(ReplicaInvariants.OnlyLeadersLead.Holds(waits.State));

        var committed = waits.State.After(Fetch(2, 6)).Take(Fetch(3, 6));
        Assert.Equal([new AnswerProduce(0, ReplicaError.None, 5), new AnswerProduce(10, ReplicaError.None, 5)],
            committed.Effects.OfType<AnswerProduce>());
        Assert.Equal([new AnswerProduce(11, ReplicaError.None, 5)],
            committed.State.Take(Numbered(11, 0)).Effects.ToArray());
        Assert.Equal([new AnswerProduce(12, ReplicaError.None, 6)],
            committed.State.Take(Numbered(12, 1, Acks.Leader)).Effects.ToArray());
        Assert.Empty(committed.State.Take(Numbered(13, 1, Acks.None)).Effects);
    }

    [Fact, Trait("Rule", "REPL-IDEM-2")]
    public void A_repeated_batch_is_refused_if_a_new_batch_would_be_refused()
    {
        Assert.Equal([new AnswerProduce(9, ReplicaError.NotLeader, -1)],
            Follower().Take(Numbered(9, 0)).Effects.ToArray());
        var alone = LeaderAfter(1).After(new LeaderAndIsrReceived(State(1, 3, [new(1)], version: 8), All, 2000));
        Assert.Equal([new AnswerProduce(9, ReplicaError.NotEnoughReplicas, -1)],
            alone.Take(Numbered(9, 0)).Effects.ToArray());
    }

    [Fact, Trait("Rule", "REPL-IDEM-1"), Trait("Rule", "REPL-IDEM-3")]
    public void A_refused_batch_is_not_appended()
    {
        var leader = LeaderAfter(2);
        var refusals = new[]
        {
            (Numbered(9, 3), ReplicaError.OutOfOrderSequence),
            (Numbered(9, 2, epoch: -1), ReplicaError.InvalidProducerEpoch),
        };
        foreach (var (batch, error) in refusals)
        {
            var step = leader.Take(batch);
            Assert.Equal([new AnswerProduce(9, error, -1)], step.Effects.ToArray());
            Assert.Equal(leader, step.State);
            Assert.Empty(leader.Take(batch with { Acks = Acks.None }).Effects);
            Assert.NotNull(leader.Take(batch with { Acks = Acks.None }).Ignored);
        }
    }

    [Fact, Trait("Rule", "REPL-IDEM-8")]
    public void An_unknown_producer_may_start_at_any_sequence_number_unless_it_follows_a_refusal()
    {
        var first = new ProducersRead(Producers.None, Numbered(9, 4));
        Assert.Equal([new Append(9, new(new(3), 5, 5))], Leader().Take(first).Effects.ToArray());

        var overtaking = first with { Waiting = first.Waiting with { FollowsRefusal = true } };
        Assert.Equal([new AnswerProduce(9, ReplicaError.NotLeader, -1)], Leader().Take(overtaking).Effects.ToArray());
    }

    [Fact, Trait("Rule", "REPL-IDEM-4")]
    public void Without_FollowsRefusal_an_unknown_producer_must_start_at_0_until_retention()
    {
        var leader = Leader(highWatermark: 5);
        var first = new ProducersRead(Producers.None, Numbered(9, 4) with { FollowsRefusal = null });
        Assert.Equal([new AnswerProduce(9, ReplicaError.OutOfOrderSequence, -1)], leader.Take(first).Effects.ToArray());
        Assert.Equal([new Append(9, new(new(3), 5, 5))],
            leader.After(new LogStartMoved(2)).Take(first).Effects.ToArray());
    }
}
