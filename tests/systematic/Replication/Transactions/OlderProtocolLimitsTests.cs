using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using Reference.Systematic.Replication.Replicas;

namespace Reference.Systematic.Replication.Transactions;

/// <summary>Shows why the theorems about the older protocol need their assumptions: each test breaks one of them, and
/// the correct cores then break a transaction. That takes a host which ignores TXN-LOG-3, TXN-LOAD-3 or TXN-MARK-3. One
/// partition has a real leader, in leader epoch 3.</summary>
public sealed class OlderProtocolLimitsTests
{
    private const string Id = "x";
    private const int TimeoutMs = 100;

    private static readonly PartitionId A = new("t", 0), B = new("t", 1);
    private static readonly ProducerIdentity Producer = new(7, 0);

    private ReplicaState _leader = Given.Leader(isr: [new(1)], settings: new(MinInSync: 1));
    private long _token;

    private bool IsOpen => _leader.Lead!.Producers!.States[Producer.Id].IsInTransaction;

    [Fact]
    public void EndTxn_at_a_deposed_coordinator_succeeds_although_the_transaction_then_aborts()
    {
        var committed = Record(TransactionPhase.CompleteCommit, []);
        Term deposed = new(0, committed), present = new(1, committed);
        present.Write(Add(A));
        Assert.True(Appends(Batch(0), present));

        Assert.True(deposed.Accepts(End(commit: true)));

        Assert.False(MarkerIn(present.Write(new TimeoutsDue(TimeoutMs + 1))).Commit);
    }

    [Fact]
    public void AddPartitionsToTxn_at_a_deposed_coordinator_leaves_a_hanging_transaction()
    {
        var first = Record(TransactionPhase.Ongoing, [A]);
        Term deposed = new(0, first), present = new(1, first);
        Assert.True(Appends(Batch(0), present));
        Ends(present, commit: true);

        Assert.True(deposed.Accepts(Add(A)));
        Assert.True(Appends(Batch(1), deposed));
        present.Write(Add(B));

        Assert.Equal([B], present.Write(End(commit: true)).OfType<WriteMarkers>().Single().Partitions);
        Assert.True(IsOpen);
    }

    /// <summary>Only the third coordinator's replica has copied the completion, and the second one was replaced before
    /// that replica truncated it.</summary>
    [Fact]
    public void WriteTxnMarkers_of_a_coordinator_that_missed_CompleteCommit_ends_the_next_transaction()
    {
        Term first = new(0, Record(TransactionPhase.Ongoing, [A]));
        Assert.True(Appends(Batch(0), first));
        Ends(first, commit: true);
        var late = MarkerIn(new Term(1, Record(TransactionPhase.PrepareCommit, [A])).Effects);
        Term third = new(2, Record(TransactionPhase.CompleteCommit, []));
        third.Write(Add(A));
        Assert.True(Appends(Batch(1), third));

        Assert.True(late.Commit && Appends(late, leaderEpoch: 3));

        Assert.False(IsOpen);
        Assert.False(MarkerIn(third.Write(End(commit: false))).Commit);
    }

    [Fact]
    public void A_late_WriteTxnMarkers_with_a_higher_leader_epoch_than_its_retry_ends_the_next_transaction()
    {
        Term only = new(0, Record(TransactionPhase.Ongoing, [A]));
        Assert.True(Appends(Batch(0), only));
        var late = MarkerIn(only.Write(End(commit: true)));
        only.Take(new MarkerAnswered(0, Id, A, MarkerResult.Failed));
        Assert.True(Appends(MarkerIn(only.Take(new RetryDue(Id))), leaderEpoch: 3));
        only.Take(new MarkerAnswered(0, Id, A, MarkerResult.Written));
        _leader = _leader.After(new LeaderAndIsrReceived(Given.State(1, 4, [new(1)]), Given.All, 2000));
        only.Write(Add(A));
        Assert.True(Appends(Batch(1), only));

        Assert.True(Appends(late, leaderEpoch: 4));

        Assert.False(IsOpen);
    }

    private static VerifyRequested Verify => new(1, Id, Producer, A, 0);

    private static Transaction Record(TransactionPhase phase, ImmutableSortedSet<PartitionId> partitions) =>
        new(Producer, phase, TimeoutMs, partitions, 0, 0);

    private static AddRequested Add(PartitionId partition) =>
        new(1, Id, Producer, [partition], 0) { Connection = 1, Unverified = [partition] };

    private static EndRequested End(bool commit) => new(1, Id, Producer, commit, 0) { Connection = 1 };

    private static TransactionMarker MarkerIn(ImmutableArray<TransactionEffect> effects) =>
        effects.OfType<WriteMarkers>().Single().Marker;

    private ProduceReceived Batch(int sequence) =>
        new(++_token, 1, Acks.All, new(Producer.Id, 0, sequence, 1, 0) { Kind = BatchKind.Transactional });

    private void Ends(Term term, bool commit)
    {
        var marker = MarkerIn(term.Write(End(commit)));
        Assert.True(Appends(marker, leaderEpoch: 3));
        term.Take(new MarkerAnswered(marker.CoordinatorEpoch, Id, A, MarkerResult.Written));
    }

    private bool Appends(ProduceReceived batch, Term asked) =>
        Lead(batch) is [VerifyTransaction] && asked.Accepts(Verify)
        && Lead(new TransactionVerified(batch.Token, ReplicaError.None)).Any(effect => effect is Append);

    private bool Appends(TransactionMarker m, int leaderEpoch) => Lead(
        new ProduceReceived(++_token, 1, Acks.All, ProducerBatch.Marker(Producer.Id, 0, m.Commit, m.CoordinatorEpoch))
        {
            Fence = new(new(leaderEpoch), m.Fence?.Retries ?? 0),
        }).Any(effect => effect is Append);

    private ImmutableArray<ReplicaEffect> Lead(ReplicaInput input)
    {
        var step = _leader.Take(input);
        if (step.Effects is [ReadProducers])
            step = _leader.Take(new ProducersRead(Producers.None, (ProduceReceived)input));
        _leader = step.State;
        return step.Effects;
    }

    /// <summary>A coordinator that has loaded one record.</summary>
    private sealed class Term
    {
        private static readonly TransactionCoordinator Core = new(new());

        private TransactionsState _state = TransactionsState.Start;

        public Term(int epoch, Transaction loaded)
        {
            Take(new TermBegan(epoch));
            Take(new TransactionsRead(epoch, [new(Id, loaded)]));
            Take(new LoadFinished(epoch));
        }

        public ImmutableArray<TransactionEffect> Effects { get; private set; }

        public ImmutableArray<TransactionEffect> Take(TransactionInput input)
        {
            var step = Core.Take(_state, input);
            _state = step.State;
            return Effects = step.Effects;
        }

        public bool Accepts(TransactionRequest request) => Take(request) is [Reply { Error: TransactionError.None }];

        /// <summary>Takes an input, and then the commit of the record that it causes.</summary>
        public ImmutableArray<TransactionEffect> Write(TransactionInput input)
        {
            Assert.IsType<Store>(Assert.Single(Take(input)));
            return Take(new RecordStored(_state.Epoch, Id));
        }
    }
}
