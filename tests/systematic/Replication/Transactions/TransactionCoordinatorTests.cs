using Reference.Replication;
using Reference.Replication.Transactions;
using static Reference.Replication.Transactions.TransactionError;
using static Reference.Replication.Transactions.TransactionPhase;

namespace Reference.Systematic.Replication.Transactions;

/// <summary>Tests the coordinator step by step. It starts in coordinator epoch 3, with the id "x" and no
/// records.</summary>
public sealed class TransactionCoordinatorTests
{
    private const string Id = "x";
    private const int Epoch = 3, TimeoutMs = 100, HoldMs = 30, ExpirationMs = 1000;

    private static readonly PartitionId A = new("t", 0), B = new("t", 1);
    private static readonly ProducerIdentity First = new(7, 0);

    private readonly TransactionCoordinator _core = new(new(TimeoutMs, ExpirationMs, HoldMs, RetryMs: 5, LastEpoch: 4));
    private TransactionsState _state = TransactionsState.Start;
    private ImmutableArray<TransactionEffect> _effects = [];

    public TransactionCoordinatorTests() => Take(new TermBegan(Epoch), new LoadFinished(Epoch));

    private Transaction? Stored => _state.Of(Id).Stored;

    private Reply Replied => Assert.Single(_effects.OfType<Reply>());

    private WriteMarkers Markers => Assert.Single(_effects.OfType<WriteMarkers>());

    private static RecordStored Written => new(Epoch, Id);

    [Fact, Trait("Rule", "TXN-LOAD-1")]
    public void A_coordinator_serves_only_after_loading_and_fails_waiting_requests_when_it_resigns()
    {
        Take(Init(), Init() with { Token = 2 }, new TermEnded(Epoch));
        Assert.Equal([(1, NotCoordinator), (2, NotCoordinator)],
            _effects.OfType<Reply>().Select(r => ((int)r.Token, r.Error)));
        Assert.Equal(NotCoordinator, Ask(Init()));
        Take(new TermBegan(Epoch));
        Assert.Empty(_effects);

        Take(new TermBegan(Epoch + 1), new TermEnded(Epoch), new LoadFinished(Epoch));
        Assert.Equal(LoadInProgress, Ask(Init()));
        Assert.Equal(InvalidRequest, Ask(Init() with { Id = "" }));
    }

    [Fact, Trait("Rule", "TXN-LOAD-2")]
    public void A_new_coordinator_sends_all_markers_of_a_prepared_transaction_in_its_own_epoch()
    {
        var prepared = new Transaction(First, PrepareCommit, TimeoutMs, [A, B], 0, 0);
        Take(new TermBegan(4), new TransactionsRead(4, [new("gone", prepared), new(Id, prepared), new("gone", null)]),
            new TransactionsRead(Epoch, [new(Id, null)]), new LoadFinished(4));

        Assert.Equal(new(First, Commit: true, CoordinatorEpoch: 4), Markers.Marker);
        Assert.Equal([A, B], Markers.Partitions);
    }

    [Fact, Trait("Rule", "TXN-LOG-1"), Trait("Rule", "TXN-ADD-1"), Trait("Rule", "TXN-VERIFY-1")]
    public void A_partition_passes_verification_only_between_AddPartitionsToTxn_and_EndTxn()
    {
        Take(Init(), Written, Add(A, nowMs: 10));
        Assert.IsType<Store>(Assert.Single(_effects));
        Assert.Equal(InvalidTxnState, Ask(Verify(A)));

        Take(Written, Add(B, nowMs: 20), Written, Add(A, nowMs: 30));
        Assert.Equal(new Reply(1, None, First), Assert.Single(_effects));
        Assert.Equal((10, 20), (Stored!.StartedMs, Stored.UpdatedMs));
        Assert.Equal((None, InvalidTxnState), (Ask(Verify(A)), Ask(Verify(new("t", 2)))));
        Take(End(commit: true), Written);
        Assert.Equal(InvalidTxnState, Ask(Verify(A)));
    }

    [Fact, Trait("Rule", "TXN-VERIFY-2")]
    public void An_inherited_transaction_is_confirmed_only_in_a_partition_that_a_leader_may_have_opened()
    {
        var (add, inherited) = (Add(A) with { Unverified = [A] }, Verify(A) with { IsInherited = true });
        Take(Init(), Written, add, Written);
        var ongoing = Stored;
        Assert.Equal(InvalidTxnState, Ask(inherited));
        Take(Verify(A), add);
        Assert.Equal(None, Ask(inherited));

        Take(End(commit: true), Written, Marked(A), add, Written);
        Assert.Equal(InvalidTxnState, Ask(inherited));
        Take(new TermBegan(4), new TransactionsRead(4, [new(Id, ongoing)]), new LoadFinished(4));
        Assert.Equal(None, Ask(inherited));
    }

    [Fact, Trait("Rule", "TXN-MARK-3")]
    public void A_repeated_marker_and_all_later_ones_count_the_retries()
    {
        Take(Init(), Written, Add(A), Written, End(commit: true), Written);
        Assert.Null(Markers.Marker.Fence);
        Take(Marked(A) with { Result = MarkerResult.Failed }, new RetryDue(Id));
        Assert.Equal(1, Markers.Marker.Fence?.Retries);
        Take(Marked(A), Add(B), Written, End(commit: false), Written);
        Assert.Equal(1, Markers.Marker.Fence?.Retries);
    }

    [Fact, Trait("Rule", "TXN-LOG-2")]
    public void A_failed_write_to_the_transaction_log_is_retried_unless_added_partitions_made_it_too_large()
    {
        Take(Init(), Written, Add(A), new StoreFailed(Epoch, Id, RecordTooLarge));
        Assert.Equal((RecordTooLarge, null), (Replied.Error, _state.Of(Id).Writing));

        Take(Add(A), Written, End(commit: true), new StoreFailed(Epoch, Id, NotAvailable));
        Assert.Equal([new Reply(1, NotAvailable, ProducerIdentity.None), new SetRetryAlarm(Id, 5)], _effects.ToList());
        Take(End(commit: false), new RetryDue(Id));
        Assert.Equal(PrepareCommit, Assert.IsType<Store>(Assert.Single(_effects)).Record.Value!.Phase);
        Assert.Equal(InvalidTxnState, Ask(Written));
    }

    [Fact, Trait("Rule", "TXN-HOLD-1"), Trait("Rule", "TXN-MARK-2")]
    public void AddPartitionsToTxn_waits_until_the_previous_transactions_markers_are_written()
    {
        Take(Init(), Written, Add(A), Written, End(commit: true), Written, Add(B, nowMs: 5));
        Assert.Equal(new SetHoldAlarm(Id, 5 + HoldMs), Assert.Single(_effects));

        Take(Marked(A));
        Assert.Equal([(CompleteCommit, false), (Ongoing, true)],
            _effects.Cast<Store>().Select(write => (write.Record.Value!.Phase, write.IsAwaited)));
        Assert.Equal(None, Ask(Written));
        Assert.Equal([B], Stored!.Partitions);
    }

    [Fact, Trait("Rule", "TXN-HOLD-1")]
    public void Each_delayed_request_gets_CONCURRENT_TRANSACTIONS_after_its_own_timeout()
    {
        Take(Init(), Add(A, nowMs: 1), Add(B, nowMs: 9) with { Token = 2 }, new HoldDue(Id, HoldMs));
        Assert.Equal(new SetHoldAlarm(Id, 1 + HoldMs), Assert.Single(_effects));

        Take(new HoldDue(Id, 1 + HoldMs));
        Assert.Equal([new Reply(1, ConcurrentTransactions, ProducerIdentity.None), new SetHoldAlarm(Id, 9 + HoldMs)],
            _effects.ToList());
    }

    [Fact, Trait("Rule", "TXN-INIT-1"), Trait("Rule", "TXN-FENCE-1")]
    public void A_restarted_producer_gets_its_epoch_after_its_open_transaction_is_aborted()
    {
        Assert.Equal((InvalidTimeout, InvalidTimeout),
            (Ask(Init() with { TimeoutMs = 0 }), Ask(Init() with { TimeoutMs = TimeoutMs + 1 })));
        Take(Init(), Written, Add(A), Written, Init(), Written);
        Assert.Equal(new(new(7, 1), Commit: false, Epoch), Markers.Marker);
        Assert.Empty(_effects.OfType<Reply>());

        Take(Marked(A), Written);
        Assert.Equal(new(7, 2), Replied.Producer);
        Assert.Equal([ProducerFenced, ProducerFenced, InvalidProducerIdMapping, InvalidProducerIdMapping],
        [
            Ask(Add(A)), Ask(Add(A) with { Producer = new(7, 3) }), Ask(Add(A) with { Producer = new(8, 2) }),
            Ask(End(commit: true) with { Id = "unknown" }),
        ]);
    }

    [Fact, Trait("Rule", "TXN-INIT-2")]
    public void A_retried_InitProducerId_bumps_the_epoch_only_once_and_a_fenced_producer_is_refused()
    {
        Take(Init(), Written, Init(First), Written, Init(First));
        Assert.Equal(new Reply(1, None, new(7, 1)), Assert.Single(_effects));

        Take(Init(), Written, Add(A) with { Producer = new(7, 2) }, Written);
        Assert.Equal((ProducerFenced, ProducerFenced), (Ask(Init(First)), Ask(Init(new(7, 1)))));
        Take(Init(new(7, 2)), Written);
        Assert.True(Markers.Marker.EndsEarlierEpoch);
        Take(Marked(A), Written);
        Assert.Equal(new(7, 3), Replied.Producer);
    }

    [Fact, Trait("Rule", "TXN-INIT-3")]
    public void The_maximum_producer_epoch_is_used_only_to_fence_and_then_a_new_producer_id_follows()
    {
        Take(Init(), Written, Init(), Written, Init(), Written, Init(), Written);
        Take(Add(A) with { Producer = new(7, 3) }, Written, new TimeoutsDue(TimeoutMs + 1), Written, Marked(A));
        Assert.Equal(ProducerFenced, Ask(Add(A) with { Producer = new(7, 4) }));

        Take(Init() with { SpareId = 8 }, Written);
        Assert.Equal(new(8, 0), Replied.Producer);
    }

    [Fact, Trait("Rule", "TXN-END-1"), Trait("Rule", "TXN-PHASE-1")]
    public void A_repeated_EndTxn_succeeds_only_with_the_same_decision()
    {
        Take(Init(), Written);
        Assert.Equal(InvalidTxnState, Ask(End(commit: false)));

        Take(Add(A), Written, End(commit: false), Written);
        Assert.Equal((None, InvalidTxnState), (Ask(End(commit: false)), Ask(End(commit: true))));
        Take(Marked(A));
        Assert.Equal((None, InvalidTxnState), (Ask(End(commit: false)), Ask(End(commit: true))));
        Assert.Throws<InvalidOperationException>(() =>
            TransactionPhases.After(PrepareAbort, TransactionTrigger.Committed));
    }

    [Fact, Trait("Rule", "TXN-END-2")]
    public void With_an_epoch_bump_per_transaction_a_late_request_cannot_affect_the_next_one()
    {
        var abort = End(commit: false) with { RaisesEpoch = true };
        Take(Init(), Written);
        Assert.Equal(InvalidTxnState, Ask(abort with { Commit = true }));
        Take(abort, Written);
        Assert.Equal((new(7, 1), CompleteAbort), (Replied.Producer, Stored!.Phase));
        Assert.Equal(abort.NowMs, Stored.StartedMs);
        Assert.Equal((None, InvalidTxnState), (Ask(abort), Ask(abort with { Commit = true })));

        Take(Add(A) with { Producer = new(7, 1) }, Written);
        Assert.Equal((ProducerFenced, ProducerFenced), (Ask(abort), Ask(Add(B))));
    }

    [Fact, Trait("Rule", "TXN-TIMEOUT-1"), Trait("Rule", "TXN-EXPIRE-1")]
    public void A_transaction_times_out_and_its_id_expires_no_sooner_and_no_later_than_they_should()
    {
        const long timedOut = 10 + TimeoutMs + 1;
        Take(Init(), Written, Add(A, nowMs: 10), Written, new TimeoutsDue(timedOut - 1),
            new IdExpiryDue(long.MaxValue));
        Assert.Null(_state.Of(Id).Writing);
        Take(new TimeoutsDue(timedOut), Written);
        Assert.Equal(new(new(7, 1), Commit: false, Epoch, EndsEarlierEpoch: true), Markers.Marker);

        Take(new IdExpiryDue(long.MaxValue), Marked(A), new IdExpiryDue(timedOut + ExpirationMs - 1));
        Assert.Equal((ProducerFenced, null), (Ask(Add(A)), _state.Of(Id).Writing));
        Take(new IdExpiryDue(timedOut + ExpirationMs), Written);
        Assert.Empty(_state.Entries);
    }

    [Fact, Trait("Rule", "TXN-TIMEOUT-1"), Trait("Rule", "TXN-END-2")]
    public void After_a_timeout_only_an_abort_with_EndTxn_5_gets_the_raised_epoch()
    {
        Take(Init(), Written, Add(A), Written, new TimeoutsDue(TimeoutMs + 1), Written, Marked(A));
        Assert.Equal(InvalidTxnState, Ask(End(commit: true) with { RaisesEpoch = true }));
        Assert.Equal(ProducerFenced, Ask(End(commit: false)));
        Assert.Equal((None, new(7, 1)), (Ask(End(commit: false) with { RaisesEpoch = true }), Replied.Producer));

        Take(Init(), Written);
        Assert.Equal(ProducerFenced, Ask(End(commit: false) with { RaisesEpoch = true }));
    }

    [Fact, Trait("Rule", "TXN-TIMEOUT-1"), Trait("Rule", "TXN-INIT-2")]
    public void After_a_timeout_InitProducerId_gets_the_raised_epoch_and_sets_a_new_timeout()
    {
        Take(Init(), Written, Add(A), Written, new TimeoutsDue(TimeoutMs + 1), Written, Marked(A));
        Take(Init(First) with { TimeoutMs = 50 }, Written);
        Assert.Equal((new(7, 1), Empty, 50), (Replied.Producer, Stored!.Phase, Stored.TimeoutMs));
        Assert.Equal(ProducerFenced, Ask(End(commit: false) with { RaisesEpoch = true }));
    }

    [Fact, Trait("Rule", "TXN-TIMEOUT-1")]
    public void A_transaction_that_began_by_a_clock_that_is_ahead_times_out_by_this_coordinators_clock()
    {
        Take(Init(), Written, Add(A, nowMs: 600_000), Written);
        Take(new TimeoutsDue(10), Written, new TimeoutsDue(10 + TimeoutMs));
        Assert.Equal((Ongoing, 10, null), (Stored!.Phase, Stored.StartedMs, _state.Of(Id).Writing));

        Take(new TimeoutsDue(11 + TimeoutMs), Written);
        Assert.Equal(new(new(7, 1), Commit: false, Epoch, EndsEarlierEpoch: true), Markers.Marker);
    }

    [Theory, InlineData(MarkerResult.Written), InlineData(MarkerResult.PartitionDeleted)]
    [InlineData(MarkerResult.Outdated), Trait("Rule", "TXN-MARK-1")]
    public void Only_a_failed_marker_is_retried_and_responses_for_an_old_coordinator_epoch_are_ignored(
        MarkerResult result)
    {
        Take(Init(), Written, Add(A), Written, Add(B), Written, End(commit: true), Written);
        Take(Marked(A) with { Epoch = Epoch - 1 }, Marked(A) with { Result = MarkerResult.Failed }, new RetryDue(Id));
        Assert.Equal([A], Markers.Partitions);

        Take(Marked(B));
        Assert.Equal(PrepareCommit, Stored!.Phase);
        Take(Marked(A) with { Result = result });
        Assert.Equal(CompleteCommit, Stored!.Phase);
    }

    private static InitRequested Init(ProducerIdentity? current = null) =>
        new(1, Id, TimeoutMs, current, SpareId: 7, 0);

    private static AddRequested Add(PartitionId partition, long nowMs = 0) => new(1, Id, First, [partition], nowMs);

    private static EndRequested End(bool commit) => new(1, Id, First, commit, 0);

    private static VerifyRequested Verify(PartitionId partition) => new(1, Id, First, partition, 0);

    private static MarkerAnswered Marked(PartitionId partition) => new(Epoch, Id, partition, MarkerResult.Written);

    private TransactionError Ask(TransactionInput input)
    {
        Take(input);
        return Replied.Error;
    }

    /// <summary>Keeps the effects of the last input.</summary>
    private void Take(params TransactionInput[] inputs)
    {
        foreach (var input in inputs)
        {
            var before = _state;
            (_state, _effects, _) = _core.Take(before, input);
            Assert.All(TransactionsState.Invariants, rule => Assert.True(rule.Holds(_state), $"{rule}"));
            Assert.All(TransactionsState.StepInvariants, rule => Assert.True(rule.Holds((before, _state)), $"{rule}"));
        }
    }
}
