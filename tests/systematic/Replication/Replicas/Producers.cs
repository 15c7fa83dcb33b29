using Reference.Replication.Replicas;

namespace Reference.Systematic.Replication.Replicas;

public class ProducersTests
{
    private static readonly Producers TwoBatches = Producers.None.With(new(7, 1, 0, 3, 10)).With(new(7, 1, 3, 2, 20));

    private static ProducerVerdict Check(
        Producers producers, short epoch, int first, int records, long id = 7, bool isWhole = false) =>
        ProducerRules.Standard.Check(producers, new(id, epoch, first, records, -1), isWhole);

    [Fact, Trait("Rule", "REPL-IDEM-1")]
    public void A_gap_in_the_sequence_numbers_is_refused()
    {
        Assert.Equal(ProducerVerdict.Append, Check(TwoBatches, 1, 5, 1));
        Assert.Equal(ReplicaError.OutOfOrderSequence, Check(TwoBatches, 1, 6, 1).Error);
        Assert.Equal(ReplicaError.OutOfOrderSequence, Check(TwoBatches, 1, 4, 2).Error);
    }

    [Fact, Trait("Rule", "REPL-IDEM-2")]
    public void A_repeated_batch_gets_the_offset_of_the_first_copy()
    {
        Assert.Equal((10L, 12L),
            Check(TwoBatches, 1, 0, 3).Duplicate is { } first ? (first.BaseOffset, first.LastOffset) : default);
        Assert.Equal(20, Check(TwoBatches, 1, 3, 2).Duplicate?.BaseOffset);
        Assert.Null(Check(TwoBatches, 1, 0, 2).Duplicate);

        var six = Producers.None;
        for (var n = 0; n < 6; n++) six = six.With(new(7, 1, n, 1, n));
        Assert.Equal(new(ReplicaError.OutOfOrderSequence, null), Check(six, 1, 0, 1));
        for (var n = 1; n < 6; n++) Assert.Equal(n, Check(six, 1, n, 1).Duplicate?.BaseOffset);
    }

    [Fact, Trait("Rule", "REPL-IDEM-3")]
    public void An_earlier_producer_epoch_is_refused_and_a_later_epoch_starts_at_0()
    {
        Assert.Equal(ReplicaError.InvalidProducerEpoch, Check(TwoBatches, 0, 5, 1).Error);
        Assert.Equal(ReplicaError.OutOfOrderSequence, Check(TwoBatches, 2, 5, 1).Error);
        Assert.Equal(ProducerVerdict.Append, Check(TwoBatches, 2, 0, 1));
        Assert.Equal(ReplicaError.InvalidProducerEpoch, Check(TwoBatches.With(new(7, 2, 0, 1, 30)), 1, 5, 1).Error);
    }

    [Fact, Trait("Rule", "REPL-IDEM-4")]
    public void An_unknown_producer_may_start_at_any_number_after_records_were_deleted()
    {
        Assert.Equal(ProducerVerdict.Append, Check(TwoBatches, 0, 77, 1, id: 8));
        Assert.Equal(ProducerVerdict.Append, Check(TwoBatches, 0, 0, 1, id: 8, isWhole: true));
        Assert.Equal(ReplicaError.OutOfOrderSequence, Check(TwoBatches, 0, 1, 1, id: 8, isWhole: true).Error);
    }

    [Fact, Trait("Rule", "REPL-IDEM-5")]
    public void After_the_largest_sequence_number_comes_0()
    {
        Assert.Equal(0, ProducerBatch.After(int.MaxValue, 1));
        Assert.Equal(1, new ProducerBatch(7, 0, int.MaxValue, 3, 0).LastSequence);
        var largest = Producers.None.With(new(7, 0, int.MaxValue - 1, 2, 0));
        Assert.Equal(ProducerVerdict.Append, Check(largest, 0, 0, 4));
        Assert.Equal(2, Check(largest.With(new(7, 0, 0, 4, 2)), 0, 0, 4).Duplicate?.BaseOffset);
        Assert.Equal(ReplicaError.OutOfOrderSequence, Check(largest, 0, 1, 1).Error);
    }

    [Fact, Trait("Rule", "REPL-IDEM-6")]
    public void A_leader_remembers_the_last_five_batches_of_a_producer()
    {
        var producers = TwoBatches;
        for (var n = 5; n < 10; n++) producers = producers.With(new(7, 1, n, 1, 20 + n));
        Assert.Equal([5, 6, 7, 8, 9], producers.States[7].Batches.Select(batch => batch.FirstSequence));
        Assert.Equal([0], producers.With(new(7, 2, 0, 1, 40)).States[7].Batches.Select(batch => batch.FirstSequence));
    }
}
