using Reference.Replication.Replicas;
using static Reference.Systematic.Replication.Replicas.Given;

namespace Reference.Systematic.Replication.Replicas;

public class ReplicaResponsesTests
{
    [Fact, Trait("Rule", "REPL-ACK-3")]
    public void With_acks_all_the_response_waits_for_the_high_watermark()
    {
        var waits = Leader().After(new ProduceReceived(9, 1, Acks.All), Fetch(2, 6));
        Assert.Equal(0, waits.HighWatermark);
        var step = waits.Take(Fetch(3, 6));
        Assert.Equal(
        [
            new HighWatermarkAdvanced(6),
            new AnswerProduce(9, ReplicaError.None, 5),
            new AnswerFetch(new(3), new(3), ReplicaError.None, 6, 6, 6, 0),
        ], step.Effects.ToArray());
        Assert.Empty(step.State.Lead!.CommitWaiters);
    }

    [Fact, Trait("Rule", "REPL-ACK-3")]
    public void Waiting_producers_get_an_error_when_the_isr_becomes_too_small()
    {
        var shrinking = Leader([new(1), new(2)])
            .After(new ProduceReceived(9, 1, Acks.All), new AlarmFired(ReplicaAlarm.LagCheck, 2000));
        var step = shrinking.Take(new IsrWritten(new(3), 8));
        Assert.Equal([new AnswerProduce(9, ReplicaError.NotEnoughReplicasAfterAppend, -1)], step.Effects.ToArray());
        Assert.Equal(6, step.State.Log.End);
    }

    [Fact, Trait("Rule", "REPL-ACK-4")]
    public void With_flush_messages_1_records_are_acknowledged_after_the_flush()
    {
        var flushed = new ReplicaSettings(1, AcknowledgementPoint.Flushed);
        var step = Leader([new(1)], settings: flushed).Take(new ProduceReceived(9, 1, Acks.Leader));
        Assert.Equal([new Append(9, new(new(3), 5, 5)), new Flush(6)], step.Effects.ToArray());
        Assert.Equal(5, step.State.HighWatermark);
        Assert.Equal([new HighWatermarkAdvanced(6), new AnswerProduce(9, ReplicaError.None, 5)],
            step.State.Take(new Flushed(6)).Effects.ToArray());

        var follower = Follower(flushed).Take(Fetched(5, 0, new Batch(new(3), 5, 5)));
        Assert.Equal([new WriteEpoch(new(3), 5), new AppendFetched(5, 6), new Flush(6)], follower.Effects.ToArray());
        Assert.Equal([new Fetch(new(2), new(3), 6)], follower.State.Take(new Flushed(6)).Effects.ToArray());
    }

    [Fact, Trait("Rule", "REPL-ACK-5")]
    public void A_produce_request_that_times_out_gets_exactly_one_response()
    {
        var step = Leader().After(new ProduceReceived(9, 1, Acks.All)).Take(new ProduceExpired(9));
        Assert.Equal([new AnswerProduce(9, ReplicaError.RequestTimedOut, -1)], step.Effects.ToArray());
        Assert.Empty(step.State.Take(new ProduceExpired(9)).Effects);
        Assert.DoesNotContain(step.State.After(Fetch(2, 6)).Take(Fetch(3, 6)).Effects, e => e is AnswerProduce);
    }
}
