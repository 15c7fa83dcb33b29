using Reference.Replication.Replicas;
using static Reference.Systematic.Replication.Replicas.Given;

namespace Reference.Systematic.Replication.Replicas;

public class ReplicaTransactionsTests
{
    private const long Producer = 7;

    private static ProducerBatch Records(int sequence, short epoch = 0, long producer = Producer, long at = 0) =>
        new(producer, epoch, sequence, 1, at) { Kind = BatchKind.Transactional };

    private static ProducerBatch End(bool commits, long at, long producer = Producer) =>
        ProducerBatch.Marker(producer, 0, commits, 0) with { BaseOffset = at };

    private static ProduceReceived Write(long token, int sequence, short epoch = 0) =>
        new(token, 1, Acks.All, Records(sequence, epoch));

    private static ProduceReceived Marker(long token, short epoch = 0, int coordinator = 0) =>
        new(token, 1, Acks.All, ProducerBatch.Marker(Producer, epoch, commits: false, coordinator));

    /// <summary>
    /// A leader with log end offset 5, whose produce request 1 waits for verification by the transaction coordinator.
    /// </summary>
    private static ReplicaState Verifying(bool raisesEpoch = false) =>
        Leader().After(new ProducersRead(Producers.None, Write(1, 0) with { RaisesEpoch = raisesEpoch }));

    private static ReplicaState InTransaction() => Verifying().After(new TransactionVerified(1, ReplicaError.None));

    private static ReplicaError ErrorOf(ReplicaState s, ProduceReceived request) =>
        s.Take(request).Effects.OfType<AnswerProduce>().SingleOrDefault()?.Error ?? ReplicaError.None;

    [Fact, Trait("Rule", "REPL-TXN-3")]
    public void The_first_batch_of_a_transaction_waits_for_verification_by_the_coordinator()
    {
        var asks = Leader().Take(new ProducersRead(Producers.None, Write(1, 0)));
        Assert.Equal([new VerifyTransaction(1, Producer, 0)], asks.Effects.ToArray());
        var queued = asks.State.Take(Write(2, 1));
        Assert.Empty(queued.Effects);

        var verified = queued.State.Take(new TransactionVerified(1, ReplicaError.None));
        Assert.Equal([new Append(1, new(new(3), 5, 5)), new Append(2, new(new(3), 6, 6))], verified.Effects.ToArray());
        Assert.Equal([new Append(3, new(new(3), 7, 7))], verified.State.Take(Write(3, 2)).Effects.ToArray());
    }

    [Fact, Trait("Rule", "REPL-TXN-3")]
    public void All_batches_that_wait_for_a_transaction_verification_fail_together()
    {
        var waiting = Verifying().After(Write(2, 1));
        Check(new TransactionVerified(1, ReplicaError.InvalidTxnState), ReplicaError.InvalidTxnState);
        Check(new ProduceExpired(1), ReplicaError.RequestTimedOut);
        Check(new LeaderAndIsrReceived(State(2, 4, All), All, 2000), ReplicaError.NotLeader);

        void Check(ReplicaInput input, ReplicaError error)
        {
            var step = waiting.Take(input);
            Assert.Equal([new(1, error, -1), new(2, error, -1)], step.Effects.OfType<AnswerProduce>());
            Assert.NotNull(step.State.Take(new TransactionVerified(1, ReplicaError.None)).Ignored);
        }
    }

    [Fact, Trait("Rule", "REPL-TXN-3")]
    public void A_transaction_verification_survives_the_leaders_reelection()
    {
        var again = Verifying().After(new LeaderAndIsrReceived(State(1, 4, All), All, 2000));
        Assert.Equal(6, again.After(new TransactionVerified(1, ReplicaError.None)).Log.End);
    }

    [Fact, Trait("Rule", "REPL-TXN-3")]
    public void A_batch_after_a_transaction_marker_needs_a_new_verification_unless_it_is_a_duplicate()
    {
        var ended = InTransaction().After(Marker(2));
        Assert.Equal([new VerifyTransaction(3, Producer, 0)], ended.Take(Write(3, 1)).Effects.ToArray());
        Assert.Empty(ended.Take(Write(3, 0)).Effects);
        Assert.Equal([new VerifyTransaction(3, Producer, 1)], InTransaction().Take(Write(3, 0, 1)).Effects.ToArray());
    }

    [Theory, Trait("Rule", "REPL-TXN-9")]
    [InlineData(true, ReplicaError.OutOfOrderSequence), InlineData(false, ReplicaError.None)]
    public void A_new_leader_takes_a_batch_for_a_retry_only_while_the_transaction_is_open(
        bool hasEnded, ReplicaError expected)
    {
        var inLog = Producers.None.With(Records(0, at: 3));
        if (hasEnded) inLog = inLog.With(End(commits: true, at: 4));
        // A snapshot doesn't say where the last marker is.
        inLog = new(inLog.States.SetItem(Producer, inLog.States[Producer] with { MarkerOffset = hasEnded ? 3 : 4 }));

        var step = Leader().Take(new ProducersRead(inLog, Write(1, 0)));

        Assert.Empty(step.Effects.OfType<Append>());
        Assert.Equal(expected, step.Effects.OfType<AnswerProduce>().SingleOrDefault()?.Error ?? ReplicaError.None);
    }

    [Theory, InlineData(0, 5), InlineData(1, 6), Trait("Rule", "REPL-TXN-10")]
    public void A_new_leader_verifies_a_retry_or_the_next_batch_of_an_inherited_transaction(int sequence, int end)
    {
        var asks = Leader().Take(new ProducersRead(Producers.None.With(Records(0, at: 3)), Write(1, sequence)));
        Assert.Equal([new VerifyTransaction(1, Producer, 0) { IsInherited = true }], asks.Effects.ToArray());
        Assert.Equal([new AnswerProduce(1, ReplicaError.InvalidTxnState, -1)],
            asks.State.Take(new TransactionVerified(1, ReplicaError.InvalidTxnState)).Effects.ToArray());

        var verified = asks.State.After(new TransactionVerified(1, ReplicaError.None));
        Assert.Equal(end, verified.Log.End);
        Assert.Equal(sequence == 1, verified.Take(Write(2, sequence + 1)).Effects.Any(effect => effect is Append));
        Assert.Equal([new AnswerProduce(1, ReplicaError.NotLeader, -1)],
            asks.State.After(Marker(2)).Take(new TransactionVerified(1, ReplicaError.None)).Effects.ToArray());
    }

    [Fact, Trait("Rule", "REPL-TXN-12")]
    public void A_batch_of_a_later_producer_epoch_does_not_join_an_open_transaction()
    {
        var confirmed = new TransactionVerified(2, ReplicaError.None);
        var asking = InTransaction().After(Write(2, 0, epoch: 1));

        Assert.Equal([new AnswerProduce(2, ReplicaError.NotLeader, -1)], asking.Take(confirmed).Effects.ToArray());
        Assert.Equal(8, asking.After(Marker(3), confirmed, Write(2, 0, epoch: 1), confirmed).Log.End);
    }

    [Theory, Trait("Rule", "REPL-TXN-11")]
    [InlineData(3, 0, 1, false), InlineData(3, 0, 2, true), InlineData(3, 1, 0, true)]
    [InlineData(2, 0, 2, false), InlineData(4, 0, 2, false)]
    public void A_marker_needs_the_current_leader_epoch_and_as_many_retries_as_its_coordinators_last_one(
        int leaderEpoch, int coordinator, int retries, bool isAppended)
    {
        var next = InTransaction().After(Marker(2) with { Fence = new(new(3), Retries: 2) }, Write(3, 1),
            new TransactionVerified(3, ReplicaError.None));

        Assert.Equal(isAppended ? ReplicaError.None : ReplicaError.FencedLeaderEpoch,
            ErrorOf(next, Marker(4, coordinator: coordinator) with { Fence = new(new(leaderEpoch), retries) }));
        Assert.Empty(next.After(Marker(4), new ProducersIdle(99, 99)).Lead!.MarkerRetries);
    }

    [Theory, InlineData(0, ReplicaError.FencedLeaderEpoch), InlineData(1, ReplicaError.None)]
    [Trait("Rule", "REPL-TXN-11")]
    public void A_marker_without_retries_resets_their_count_only_if_it_is_from_a_new_coordinator(
        int coordinator, ReplicaError expected)
    {
        var next = InTransaction().After(
            Marker(2) with { Fence = new(new(3), Retries: 9) }, Marker(3, coordinator: coordinator));

        Assert.Equal(expected, ErrorOf(next, Marker(4, coordinator: coordinator) with { Fence = new(new(3), 0) }));
    }

    [Fact, Trait("Rule", "TXN-HANG-1")]
    public void A_hanging_transaction_is_aborted_only_if_its_producer_has_written_nothing_since_it_was_seen()
    {
        var abort = Marker(9) with { Fence = new(new(3), Retries: 0) { LastOffset = 5 } };

        Assert.Equal(ReplicaError.None, ErrorOf(InTransaction(), abort));
        Assert.Equal(ReplicaError.FencedLeaderEpoch, ErrorOf(InTransaction().After(Write(2, 1)), abort));
        Assert.Equal(ReplicaError.FencedLeaderEpoch, ErrorOf(InTransaction().After(Marker(2)), abort));
    }

    [Fact, Trait("Rule", "REPL-TXN-4")]
    public void In_the_older_protocol_a_marker_during_a_verification_makes_the_producer_retry()
    {
        var step = Verifying().After(Marker(2)).Take(new TransactionVerified(1, ReplicaError.None));
        Assert.Equal([new AnswerProduce(1, ReplicaError.NotLeader, -1)], step.Effects.ToArray());
        Assert.Empty(step.State.Lead!.Verifications);
    }

    [Fact, Trait("Rule", "REPL-TXN-4")]
    public void With_an_epoch_for_each_transaction_a_marker_during_a_verification_makes_the_leader_ask_again()
    {
        var step = Verifying(raisesEpoch: true).After(Marker(2)).Take(new TransactionVerified(1, ReplicaError.None));
        Assert.Equal([new VerifyTransaction(1, Producer, 0)], step.Effects.ToArray());
        Assert.Equal(7, step.State.After(new TransactionVerified(1, ReplicaError.None)).Log.End);
    }

    [Fact, Trait("Rule", "REPL-TXN-2")]
    public void With_an_epoch_for_each_transaction_an_unknown_producer_must_begin_at_0()
    {
        var second = new ProduceReceived(3, 1, Acks.All, Records(1, producer: 8)) { FollowsRefusal = false };
        Assert.Equal(ReplicaError.None, ErrorOf(InTransaction(), second));
        Assert.Equal(ReplicaError.OutOfOrderSequence, ErrorOf(InTransaction(), second with { RaisesEpoch = true }));
    }

    [Fact, Trait("Rule", "REPL-TXN-2")]
    public void A_plain_batch_cannot_interrupt_a_transaction()
    {
        var plain = new ProduceReceived(3, 1, Acks.All, new(Producer, 0, 1, 1, 0));
        Assert.Equal(ReplicaError.InvalidTxnState, ErrorOf(InTransaction(), plain));
        Assert.Equal(8, InTransaction().After(Marker(2), plain).Log.End);
    }

    [Fact, Trait("Rule", "REPL-TXN-2")]
    public void Transactional_offset_commits_are_checked_by_producer_epoch_but_not_by_sequence()
    {
        var offsets = Write(3, 0) with { IsInternal = true };
        Assert.Equal(7, InTransaction().After(offsets).Log.End);
        Assert.Equal(ReplicaError.InvalidProducerEpoch, ErrorOf(InTransaction().After(Marker(2, epoch: 1)), offsets));
    }

    [Fact, Trait("Rule", "REPL-TXN-5")]
    public void Markers_of_replaced_producers_and_coordinators_are_refused()
    {
        var fenced = InTransaction().After(Marker(2, epoch: 1, coordinator: 4));
        Assert.Equal(ReplicaError.InvalidProducerEpoch, ErrorOf(fenced, Marker(3, epoch: 0, coordinator: 4)));
        Assert.Equal(ReplicaError.TransactionCoordinatorFenced, ErrorOf(fenced, Marker(3, epoch: 1, coordinator: 3)));
        Assert.Equal(8, fenced.After(Marker(3, epoch: 1, coordinator: 4)).Log.End);
        Assert.Equal(ReplicaError.InvalidProducerEpoch, ErrorOf(fenced, Write(3, 1)));
        Assert.Equal(ReplicaError.OutOfOrderSequence, ErrorOf(fenced, Write(3, 1, epoch: 1)));
    }

    [Fact, Trait("Rule", "REPL-TXN-5")]
    public void A_marker_that_raises_the_epoch_cannot_end_the_next_transaction()
    {
        var marker = Marker(2, epoch: 1) with { RaisesEpoch = true };
        var ended = InTransaction().After(marker);
        Assert.Equal(ReplicaError.None, ErrorOf(ended, marker));
        var next = ended.After(Write(3, 0, epoch: 1), new TransactionVerified(3, ReplicaError.None));
        Assert.Equal(ReplicaError.InvalidProducerEpoch, ErrorOf(next, marker));
    }

    [Fact, Trait("Rule", "REPL-TXN-6")]
    public void A_transaction_is_stable_once_its_marker_is_committed()
    {
        var index = TransactionIndex.Of([Records(0, at: 1), Records(0, producer: 8, at: 2), End(commits: true, at: 3)]);
        Assert.Equal([0, 1, 1, 1, 2, 2],
            Enumerable.Range(0, 6).Select(hw => Rules.LastStableOffset(Leader(highWatermark: hw), index)));
        Assert.Equal(2, Rules.LastStableOffset(Leader(highWatermark: 4), index.Trim(0, 4)));
        Assert.Equal(3, Rules.LastStableOffset(Leader(highWatermark: 5).After(new LogStartMoved(3)), index));

        var waiting = Rules.BeginRead(Leader(), index, 0);
        Assert.Equal(1, Rules.ResumeRead(Leader(highWatermark: 3), index, waiting).UpTo);
    }

    [Fact, Trait("Rule", "REPL-TXN-7")]
    public void A_read_lists_the_aborted_transactions_that_it_overlaps()
    {
        var index = TransactionIndex.Of(
        [
            Records(0, at: 0), Records(0, producer: 8, at: 1), End(false, 2, producer: 8), End(false, 3),
            Records(1, at: 4), End(true, 5), Records(2, at: 6), End(false, 7), End(false, 8),
        ]);
        Assert.Equal([new(8, 1, 2, 0), new(7, 0, 3, 4), new(7, 6, 7, 8)], index.Aborted.ToArray());
        Assert.Equal([0], FirstOffsets(0, 1));
        Assert.Equal([0], FirstOffsets(3, 6));
        Assert.Equal([6], FirstOffsets(4, 7));
        Assert.Empty(FirstOffsets(8, 9));
        Assert.True(index.IsAborted(Records(0, at: 0)));
        Assert.False(index.IsAborted(Records(1, at: 4)));

        long[] FirstOffsets(long from, long upTo) =>
            [.. Rules.AbortedIn(index, new(from, upTo, 9, HasWaited: true)).Select(one => one.FirstOffset)];
    }

    [Fact, Trait("Rule", "REPL-IDEM-9")]
    public void An_idle_transactional_producer_expires_later_than_an_idempotent_one()
    {
        Assert.Equal([Producer], Known(InTransaction(), new(9, 9)));
        var ended = InTransaction().After(Marker(2), new ProduceReceived(3, 1, Acks.All, new(8, 0, 0, 1, 0)));
        Assert.Equal([Producer, 8], Known(ended, new(7, 6)));
        Assert.Equal([Producer], Known(ended, new(8, 6)));
        Assert.Empty(Known(ended, new(8, 7)));

        static IEnumerable<long> Known(ReplicaState s, ProducersIdle idle) =>
            s.After(idle).Lead!.Producers!.States.Keys;
    }
}
