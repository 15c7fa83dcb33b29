using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Integration.Ensemble;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Transactions;

/// <summary>Tests coordinators whose logs have records that no coordinator of ours has written.</summary>
public sealed class MalformedRecords : TransactionalBroker
{
    private const string OffsetKey = "0001 0001 67 0001 74 00000000", GroupKey = "0002 0001 67", IdKey = "0000 0001 78";
    private const string Generation = "0000 0001 63 00000007 0001 72", Member = "0001 6d 0000 0000 00001770 00000000";

    private readonly Warnings _warnings = new();

    public MalformedRecords() => Loggers = _warnings;

    [Fact, Trait("Rule", "GROUP-LOAD-5")]
    public async Task Groups_are_served_from_all_other_records()
    {
        await Begin();
        await Append(InternalTopics.ConsumerOffsets,
            (OffsetKey, "0003 00"), (OffsetKey, ""), ("0001 0007", "01"), (GroupKey, "0003 7fff"),
            (GroupKey, $"{Generation} 0001 6d 00000002 {Member} 00000000 {Member} 00000001 01"),
            (GroupKey, $"{Generation} 0001 6e 00000001 {Member} 00000000"),
            (OffsetKey, "0003 0000000000000009 ffffffff 0000 7fffffffffff0000"),
            (OffsetKey, "0001 00"));

        Assert.Equal(9, await OffsetAfterRestart());
        Assert.Contains(_warnings, line => line.Contains("skipped 7 malformed records", StringComparison.Ordinal));
    }

    [Theory, Trait("Rule", "GROUP-LOAD-5")]
    [InlineData("0004 0000000000000009 ffffffff 01 7fffffffffff0000 01 63 02 abcd")]
    [InlineData("0003 0000000000000009 ffffffff 0000 7fffffffffff0000 abcd")]
    public async Task An_offset_counts_if_Kafka_can_read_it(string value)
    {
        await Begin();
        await Append(InternalTopics.ConsumerOffsets, (OffsetKey, value));

        Assert.Equal(9, await OffsetAfterRestart());
    }

    [Fact, Trait("Rule", "TXN-LOAD-1")]
    public async Task Transactional_ids_are_served_from_all_other_records()
    {
        await Begin();
        var producer = await Init();
        await Append(InternalTopics.TransactionState,
            (IdKey, "0000 00"), (IdKey, "0009 00"), ("0000 0007", "00"), (IdKey, ""),
            (IdKey, "0000 0000000000000007 0002 00000009 07 ffffffff 0000000000000005 0000000000000004"));
        await Stop(1);
        var broker = await Start(1);

        await Until(async () => (await broker.Send(Apis.DescribeTransactions, new() { TransactionalIds = [Id] }))
            .Transactions[0] is { Error: ErrorCode.None } found && found.ProducerId == producer.ProducerId);
        Assert.Contains(_warnings, line => line.Contains("skipped 5 malformed records", StringComparison.Ordinal));
    }

    private async Task<long> OffsetAfterRestart()
    {
        await Stop(1);
        var (broker, response) = (await Start(1), new OffsetFetchResponse());
        var request = new OffsetFetchRequest { GroupId = Group, Topics = [new() { Name = Topic, Partitions = [0] }] };
        await Until(async () => (response = await broker.Send(Apis.OffsetFetch, request)).Error == ErrorCode.None);
        return response.Topics[0].Partitions[0].Offset;
    }

    private async Task Append(string topic, params (string Key, string Value)[] records)
    {
        using var admin = await KafkaConnection.ConnectAsync(
            Network, "127.0.0.1", PortOf(1), InternalTopics.AdminClientId, default);
        using var batch = new BatchBuilder(100);
        foreach (var (key, value) in records) batch.Add(true, Bytes(key), true, Bytes(value), Clock.WallMs);
        var bytes = batch.Seal(Compression.None).ToArray();
        await Until(async () => (await Produce(admin, topic, bytes)).Error == ErrorCode.None);

        static byte[] Bytes(string hex) => Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));
    }
}
