using Reference.Clients.Kafka;
using Reference.Integration.Kafka;
using Reference.Integration.Storage;
using Reference.Replication;
using Reference.Wire.Protocol;

namespace Reference.Integration.Partitions;

/// <summary>Our consumer has read five records, when a leader with only two of them takes over and writes five more.
/// </summary>
public sealed class TruncatedUnderConsumer
{
    private static readonly PartitionId T0 = new("t", 0);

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
        await Write(1, 2);
        await all.SetLeader(T0, leader: 1, epoch: 1, isr: [1], replicas: [1]);
        await Write(1, 3);
        using var client = TestBroker.Client(all.Brokers[2].Port);
        List<(long, long)> reported = [];
        var consumer = new Consumer(client, new()
        {
            ResetTo = resets ? -1 : null,
            WasReset = (_, from, to) => reported.Add((from, to)),
        });
        consumer.Assign("t", 0, 0);
        await ReadUpTo(5);

        await all.StopAsync(1, cleanly: true);
        await all.SetLeader(T0, leader: 2, epoch: 2, isr: [2], replicas: [2]);
        await Write(2, 5);

        if (resets) Assert.Equal([2, 3, 4, 5, 6], await ReadUpTo(7));
        else Assert.Contains("2 to 4", (await Assert.ThrowsAsync<KafkaException>(() => ReadUpTo(7))).Message);
        Assert.Equal(resets ? [(5, 2)] : [], reported);

        async Task Write(int leader, int count)
        {
            var request = ReplicationTests.Request(T0, -1, Batches.Of(0, -1, 0, [.. Enumerable.Repeat("v", count)]));
            var response = await all.Brokers[leader].Partitions.Produce(request, default);
            Assert.Equal(ErrorCode.None, response.Topics[0].Partitions[0].Error);
        }

        async Task<List<long>> ReadUpTo(long end)
        {
            List<long> offsets = [];
            while (consumer.Positions[("t", 0)] < end)
                offsets.AddRange((await consumer.PollAsync()).Select(record => record.Offset));
            return offsets;
        }
    }
}
