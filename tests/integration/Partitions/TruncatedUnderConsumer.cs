using Reference.Clients.Kafka;
using Reference.Integration.Kafka;
using Reference.Integration.Storage;
using Reference.Replication;
using Reference.Wire.Protocol;

namespace Reference.Integration.Partitions;

public sealed class TruncatedUnderConsumer
{
    private static readonly PartitionId T0 = new("t", 0);

    [Fact]
    public async Task A_topic_that_is_created_again_is_not_taken_for_a_truncated_one()
    {
        await using var all = new BrokersOnLoopback { TopicId = Guid.NewGuid() };
        all.Start(1);
        await all.SetLeader(T0, leader: 1, epoch: 0, isr: [1], replicas: [1]);
        await Write(all, 1, 5);
        using var client = TestBroker.Client(all.Brokers[1].Port);
        var consumer = new Consumer(client, new() { ResetTo = -2 });
        consumer.Assign("t", 0, 0);
        await ReadUpTo(consumer, 5);

        await all.Brokers[1].Partitions.Do(() => all.Brokers[1].Partitions.Find(T0)!
            .TakeOrder(new Replication.Replicas.StopReplicaReceived(LeaderEpoch.None, Delete: true)));
        all.TopicId = Guid.NewGuid();
        await all.SetLeader(T0, leader: 1, epoch: 0, isr: [1], replicas: [1]);
        await Write(all, 1, 2);

        List<ConsumedRecord> read = [];
        while (read.Count == 0 && consumer.Positions[("t", 0)] != 2) read = await consumer.PollAsync();
        Assert.Equal([0, 1], read.Select(record => record.Offset));
    }

    /// <summary>The consumer has read five records, when a leader with only two of them writes five more.</summary>
    [Theory, InlineData(true), InlineData(false)]
    public async Task The_consumer_reports_the_truncation_and_skips_no_new_record(bool resets)
    {
        await using var all = new BrokersOnLoopback
        {
            Adjust = s => s with { MinInsyncReplicas = 1 },
            TopicId = Guid.NewGuid(),
        };
        foreach (var id in (int[])[1, 2]) all.Start(id);
        await all.SetLeader(T0, leader: 1, epoch: 0, isr: [1, 2], replicas: [1, 2]);
        await Write(all, 1, 2);
        await all.SetLeader(T0, leader: 1, epoch: 1, isr: [1], replicas: [1]);
        await Write(all, 1, 3);
        using var client = TestBroker.Client(all.Brokers[2].Port);
        List<(long, long)> reported = [];
        var consumer = new Consumer(client, new()
        {
            ResetTo = resets ? -1 : null,
            WasReset = (_, from, to) => reported.Add((from, to)),
        });
        consumer.Assign("t", 0, 0);
        await ReadUpTo(consumer, 5);

        await all.StopAsync(1, cleanly: true);
        await all.SetLeader(T0, leader: 2, epoch: 2, isr: [2], replicas: [2]);
        await Write(all, 2, 5);

        if (resets) Assert.Equal([2, 3, 4, 5, 6], await ReadUpTo(consumer, 7));
        else
            Assert.Contains("2 to 4", (await Assert.ThrowsAsync<KafkaException>(() => ReadUpTo(consumer, 7))).Message);
        Assert.Equal(resets ? [(5, 2)] : [], reported);
    }

    private static async Task Write(BrokersOnLoopback all, int leader, int count)
    {
        var request = ReplicationTests.Request(T0, -1, Batches.Of(0, -1, 0, [.. Enumerable.Repeat("v", count)]));
        var response = await all.Brokers[leader].Partitions.Produce(request, default);
        Assert.Equal(ErrorCode.None, response.Topics[0].Partitions[0].Error);
    }

    private static async Task<List<long>> ReadUpTo(Consumer consumer, long end)
    {
        List<long> offsets = [];
        while (consumer.Positions[("t", 0)] < end)
            offsets.AddRange((await consumer.PollAsync()).Select(record => record.Offset));
        return offsets;
    }
}
