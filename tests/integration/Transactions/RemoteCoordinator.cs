using Reference.Broker.Connections;
using Reference.Clients.Kafka;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Transactions;

/// <summary>Tests what passes between a coordinator on broker 1 and a leader on broker 2.</summary>
public sealed class RemoteCoordinator : TransactionalBroker
{
    private const string Often = "transaction.abort.timed.out.transaction.cleanup.interval.ms=10";

    private KafkaConnection _leader = null!;
    private Func<WriteTxnMarkersRequest, bool> _ignores = _ => false;

    [Fact, Trait("Rule", "REPL-TXN-11"), Trait("Rule", "TXN-MARK-3")]
    public async Task A_WriteTxnMarkers_that_arrives_after_its_retry_does_not_end_the_next_transaction()
    {
        var producer = await BeginTransaction();
        WriteTxnMarkersRequest? late = null;
        _ignores = request => request.Markers is [_] && Interlocked.CompareExchange(ref late, request, null) is null;
        await End(producer, commit: true);
        await UntilState("CompleteCommit");
        await Add(producer, Topic);
        Assert.Equal(ErrorCode.None, await AtLeader(() => Write(producer, sequence: 1)));

        await _leader.Send(Apis.WriteTxnMarkers, late!);

        await End(producer, commit: false);
        await UntilState("CompleteAbort");
        Assert.Equal((4, 1), await AtLeader(ReadCommitted));
    }

    [Fact, Trait("Rule", "TXN-LOAD-3")]
    public async Task A_new_coordinator_commits_a_record_before_it_repeats_a_WriteTxnMarkers()
    {
        var producer = await BeginTransaction();
        _ignores = request => request.Markers is [_];
        await End(producer, commit: true);
        var before = await EndOfCoordinatorsLog();

        await Restart();

        await Until(async () => await EndOfCoordinatorsLog() == before + 1);
        _ignores = _ => false;
        await UntilState("CompleteCommit");
        Assert.Equal((2, 0), await AtLeader(ReadCommitted));
    }

    [Theory, InlineData(true), InlineData(false), Trait("Rule", "TXN-HANG-1")]
    public async Task An_idle_transaction_stays_open_whether_or_not_its_coordinator_answers_the_leader(bool answers)
    {
        var questions = 0;
        _ignores = request => request.Question is not null && Interlocked.Increment(ref questions) > 0 && !answers;
        var producer = await BeginTransaction(Often);

        await Until(() => Task.FromResult(Volatile.Read(ref questions) > 4));

        await End(producer, commit: true);
        await UntilState("CompleteCommit");
        Assert.Equal((2, 0), await AtLeader(ReadCommitted));
    }

    [Fact, Trait("Rule", "TXN-HANG-1")]
    public async Task A_batch_after_its_marker_is_aborted_without_an_operator_if_verification_is_off()
    {
        var producer = await BeginTransaction(Often, "transaction.partition.verification.enable=false");
        await End(producer, commit: true);
        await UntilState("CompleteCommit");

        Assert.Equal(ErrorCode.None, await AtLeader(() => Write(producer, sequence: 1)));

        await Until(async () => await AtLeader(ReadCommitted) == (4, 1));
    }

    private async Task<InitProducerIdResponse> BeginTransaction(params string[] settingsOfLeader)
    {
        Intercept = handler => new Lossy(this, handler);
        Broker = await Start(1);
        await UntilCoordinating();
        _leader = await Start(2, settingsOfLeader);
        await Create(Broker, Topic, [2]);
        await UntilLeader(_leader, Topic, 2);
        await UntilLeader(Broker, Topic, 2);
        var producer = await Init();
        await Add(producer, Topic);
        await Until(async () => await AtLeader(() => Write(producer)) == ErrorCode.None);
        return producer;
    }

    private async Task<long> EndOfCoordinatorsLog() => (await Broker.Send(Apis.ListOffsets, new()
    {
        Topics = [new() { Name = "__transaction_state", Partitions = [new() { Timestamp = -1 }] }],
    })).Topics[0].Partitions[0].Offset;

    private async Task<T> AtLeader<T>(Func<Task<T>> ask)
    {
        (var coordinator, Broker) = (Broker, _leader);
        var answer = await ask();
        Broker = coordinator;
        return answer;
    }

    /// <summary>Gives an empty response to the requests that the test ignores, as Kafka does to a question.</summary>
    private sealed class Lossy(RemoteCoordinator test, IRequestHandler handler) : IRequestHandler
    {
        public ValueTask<Message?> Handle(Api api, Message request, Caller caller) =>
            request is WriteTxnMarkersRequest markers && test._ignores(markers)
                ? new(new WriteTxnMarkersResponse())
                : handler.Handle(api, request, caller);
    }
}
