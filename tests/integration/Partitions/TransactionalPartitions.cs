using Reference.Broker.Partitions;
using Reference.Clients.Kafka;
using Reference.Integration.Storage;
using Reference.Replication;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Partitions;

/// <summary>Tests transactions on replicated partitions. The test plays the transaction coordinator.</summary>
public sealed class TransactionalPartitions : IAsyncLifetime
{
    private static readonly PartitionId T0 = new("t", 0);
    private static readonly int[] Both = [1, 2];

    private readonly BrokersOnLoopback _all = new();

    public async ValueTask InitializeAsync()
    {
        foreach (var id in Both) _all.Start(id);
        await _all.SetLeader(T0, leader: 1, epoch: 0, isr: Both, replicas: Both);
    }

    public async ValueTask DisposeAsync() => await _all.DisposeAsync();

    private static Task<ProducePartitionResult> Write(KafkaConnection leader, int sequence, string? id = "tx")
    {
        var request = ReplicationTests.Request(T0, -1, TransactionLogTests.Records(7, sequence, "k"));
        request.TransactionalId = id;
        return ReplicationTests.Produce(leader, request);
    }

    private Task<ErrorCode> End(int broker, bool commit, int coordinatorEpoch = 1)
    {
        var done = new TaskCompletionSource<ErrorCode>(TaskCreationOptions.RunContinuationsAsynchronously);
        var host = _all.Brokers[broker].Partitions;
        host.Post(new InternalMarker(host, T0, 7, 0, commit, coordinatorEpoch, 60_000, done.SetResult));
        return done.Task;
    }

    private static async Task<(long Stable, bool HasRecords, string Aborted)> Read(
        KafkaConnection leader, int waitMs, long from = 0)
    {
        using var response = await leader.Send(Apis.Fetch, new FetchRequest
        {
            IsolationLevel = 1,
            MinBytes = 1,
            MaxWaitMs = waitMs,
            Topics = [new() { Name = "t", Partitions = [new() { FetchOffset = from, MaxBytes = 10_000 }] }],
        });
        var result = response.Topics[0].Partitions[0];
        return (result.LastStableOffset, result.Records.Length > 0,
            string.Join(' ', result.AbortedTransactions!.Select(one => $"{one.ProducerId}@{one.FirstOffset}")));
    }

    private static async Task<long> Latest(KafkaConnection leader, sbyte isolation) =>
        (await leader.Send(Apis.ListOffsets, new ListOffsetsRequest
        {
            IsolationLevel = isolation,
            Topics = [new() { Name = "t", Partitions = [new() { Timestamp = -1 }] }],
        })).Topics[0].Partitions[0].Offset;

    [Fact, Trait("Rule", "TXN-HANG-1")]
    public async Task The_abort_of_a_hanging_transaction_counts_once_it_is_in_the_leaders_log()
    {
        using var leader = await _all.Connect(1);
        Assert.Equal(ErrorCode.None, (await Write(leader, 0)).Error);
        await _all.StopAsync(2, cleanly: true);
        var done = new TaskCompletionSource<ErrorCode>(TaskCreationOptions.RunContinuationsAsynchronously);
        var host = _all.Brokers[1].Partitions;

        host.Post(new InternalMarker(host, T0, 7, 0, commit: false, 0, timeoutMs: 1, done.SetResult)
        {
            Fence = new(new(0), Retries: 0) { LastOffset = 0 },
        });

        Assert.Equal((ErrorCode.None, 2), (await done.Task, _all.Brokers[1].ReplicaOf(T0).Log.End));
    }

    [Fact, Trait("Rule", "REPL-TXN-6"), Trait("Rule", "REPL-TXN-7")]
    public async Task A_new_leader_hides_an_open_transaction_until_its_marker()
    {
        using var first = await _all.Connect(1);
        Assert.Equal(ErrorCode.None, (await Write(first, 0)).Error);
        Assert.Equal(ErrorCode.None, await End(1, commit: true, coordinatorEpoch: 2));
        Assert.Equal(2, (await Write(first, 1)).BaseOffset);
        Assert.Equal((2, true, ""), await Read(first, 0));

        await _all.SetLeader(T0, leader: 2, epoch: 1, isr: Both, replicas: Both);
        using var second = await _all.Connect(2);
        Assert.Equal(3, (await Write(second, 2)).BaseOffset);
        Assert.Equal((2, 4), (await Latest(second, 1), await Latest(second, 0)));
        var described = await _all.Brokers[1].Partitions.Operators
            .DescribeProducers(new() { Topics = [new() { Name = "t", Partitions = [0] }] });
        Assert.Equal([(7, 2, 2, 2)], described.Topics[0].Partitions[0].Producers
            .Select(one => (one.ProducerId, one.LastSequence, one.CoordinatorEpoch, one.CurrentTxnStartOffset)));

        Assert.Equal(ErrorCode.NotLeaderOrFollower, await End(1, commit: false, coordinatorEpoch: 2));
        Assert.Equal(ErrorCode.TransactionCoordinatorFenced, await End(2, commit: false, coordinatorEpoch: 1));
        Assert.Equal(ErrorCode.None, await End(2, commit: false, coordinatorEpoch: 2));
        Assert.Equal((5, true, "7@2"), await Read(second, 0, from: 3));
    }

    [Fact, Trait("Rule", "REPL-TXN-7")]
    public async Task A_fetch_that_has_waited_lists_the_aborted_transaction()
    {
        using KafkaConnection producer = await _all.Connect(1), consumer = await _all.Connect(1);
        await Write(producer, 0);
        Assert.Equal((0, false, ""), await Read(consumer, 0));
        var waiting = Read(consumer, 60_000);
        await End(1, commit: false);
        Assert.Equal((2, true, "7@0"), await waiting);
    }

    [Fact, Trait("Rule", "REPL-TXN-3")]
    public async Task The_coordinator_is_asked_once_for_a_transaction()
    {
        var answers = new Queue<ErrorCode>([ErrorCode.NotCoordinator, ErrorCode.None, ErrorCode.InvalidTxnState]);
        _all.Brokers[1].Partitions.Verifier = (claim, producer, epoch, partition) => Task.FromResult(
            (claim.Id, producer, epoch, partition) == ("tx", 7, 0, T0)
                ? answers.Dequeue()
                : ErrorCode.UnknownServerError);
        using var leader = await _all.Connect(1);
        Assert.Equal(ErrorCode.TransactionalIdAuthorizationFailed, (await Write(leader, 0, id: null)).Error);
        Assert.Equal(ErrorCode.NotEnoughReplicas, (await Write(leader, 0)).Error);
        var written = await Task.WhenAll(Write(leader, 0), Write(leader, 1), Write(leader, 2));
        Assert.Equal([0, 1, 2], written.Select(result => result.BaseOffset));

        await End(1, commit: false);
        Assert.Contains("the transaction has ended", (await Write(leader, 3)).ErrorMessage, StringComparison.Ordinal);
        Assert.Equal(4, await Latest(leader, 1));
    }
}
