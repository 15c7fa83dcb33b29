using System.Text;
using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Integration.Configuration;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Transactions;

/// <summary>The base of tests that send single requests of the transactional id "x" to a broker with the topic
/// "t".</summary>
public abstract class TransactionalBroker : ConfiguredCluster
{
    private protected const string Id = "x", Topic = "t", Group = "g";

    private protected KafkaConnection Broker { get; set; } = null!;

    private protected async Task Begin(params string[] settings)
    {
        Broker = await Start(1, settings);
        await Create(Broker, Topic, [1]);
        await UntilCoordinating();
    }

    private protected async Task Restart()
    {
        await Stop(1);
        Broker = await Start(1);
        await UntilCoordinating();
    }

    private protected Task<InitProducerIdResponse> Init(int timeoutMs = 60_000, InitProducerIdResponse? current =
        null) =>
        Broker.Send(Apis.InitProducerId, new InitProducerIdRequest
        {
            TransactionalId = Id,
            TransactionTimeoutMs = timeoutMs,
            ProducerId = current?.ProducerId ?? -1,
            ProducerEpoch = current?.ProducerEpoch ?? -1,
        });

    private protected async Task<ErrorCode[]> Add(InitProducerIdResponse producer, params string[] topics) =>
    [
        .. (await Broker.Send(Apis.AddPartitionsToTxn, new AddPartitionsToTxnRequest
        {
            TransactionalId = Id,
            ProducerId = producer.ProducerId,
            ProducerEpoch = producer.ProducerEpoch,
            Topics = [.. topics.Select(topic => new TopicPartitions { Name = topic, Partitions = [0] })],
        })).Topics.Select(topic => topic.Partitions[0].Error),
    ];

    private protected async Task<ErrorCode> Write(InitProducerIdResponse producer, int sequence = 0, short version = 11)
    {
        using var batch = new BatchBuilder(100);
        batch.Add(null, Encoding.UTF8.GetBytes($"{sequence}"), [], Clock.WallMs);
        var bytes = batch.SealTransactional(Compression.None,
            new(producer.ProducerId, producer.ProducerEpoch, sequence));
        return (await Broker.Send(Apis.Produce, new ProduceRequest
        {
            TransactionalId = Id,
            Acks = -1,
            TimeoutMs = 60_000,
            Topics = [new() { Name = Topic, Partitions = [new() { Records = new(bytes.ToArray()) }] }],
        }, version)).Topics[0].Partitions[0].Error;
    }

    private protected async Task<ErrorCode> End(InitProducerIdResponse producer, bool commit, short version = 4) =>
        (await Broker.Send(Apis.EndTxn, new EndTxnRequest
        {
            TransactionalId = Id,
            ProducerId = producer.ProducerId,
            ProducerEpoch = producer.ProducerEpoch,
            Committed = commit,
        }, version)).Error;

    private protected async Task<DescribedTransaction> Describe() =>
        (await Broker.Send(Apis.DescribeTransactions, new DescribeTransactionsRequest { TransactionalIds = [Id] }))
        .Transactions[0];

    private protected Task UntilState(string state) => Until(async () => (await Describe()).State == state);

    /// <summary>Returns the last stable offset, and the number of aborted transactions below it.</summary>
    private protected async Task<(long Stable, int Aborted)> ReadCommitted()
    {
        var request = FetchOf(Topic);
        request.IsolationLevel = 1;
        using var response = await Broker.Send(Apis.Fetch, request);
        var partition = response.Topics[0].Partitions[0];
        return (partition.LastStableOffset, partition.AbortedTransactions?.Length ?? 0);
    }

    private protected async Task UntilCoordinating()
    {
        foreach (var type in (sbyte[])[0, 1])
            await Until(async () => (await Broker.Send(Apis.FindCoordinator,
                new FindCoordinatorRequest { Key = Id, KeyType = type })).Error == ErrorCode.None);
        await UntilLeader(Broker, InternalTopics.TransactionState, 1);
        await Until(async () => (await Describe()).Error is ErrorCode.None or ErrorCode.TransactionalIdNotFound);
        await Until(async () =>
            (await Broker.Send(Apis.OffsetFetch, new OffsetFetchRequest { GroupId = Group })).Error == ErrorCode.None);
    }
}
