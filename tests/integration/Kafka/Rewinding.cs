using Reference.Clients.Kafka;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Kafka;

public sealed class Rewinding
{
    private const string Topic = "topic";

    [Fact]
    public async Task A_consumer_that_goes_back_while_a_fetch_is_in_flight_skips_no_record()
    {
        await using var ensemble = TestEnsemble.Start();
        await using var first = await TestBroker.StartAsync(1, ensemble.Connect);
        await using var second = await TestBroker.StartAsync(2, ensemble.Connect);
        using ClusterClient writing = TestBroker.Client(second.Port), reading = TestBroker.Client(second.Port);
        await new AdminClient(writing)
            .CreateTopicsAsync(new CreatableTopic { Name = Topic, PartitionCount = 2, ReplicationFactor = 1 });
        using var producer = new Producer(writing, new());
        await Write(partition: 0);
        await Write(partition: 1);
        var consumer = new Consumer(reading, new() { MaxWaitMs = 30_000 });
        consumer.Assign(Topic, partition: 0, offset: 0);
        consumer.Assign(Topic, partition: 1, offset: 1);
        Assert.Equal((0, 0), await Read());

        consumer.Assign(Topic, partition: 1, offset: 0);
        await Write(partition: 1);

        Assert.Equal((1, 0), await Read());

        async Task Write(int partition) =>
            Assert.Equal(ErrorCode.None, (await producer.SendAsync(Topic, null, new byte[1], partition)).Error);

        async Task<(int Partition, long Offset)> Read()
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            while (true)
                if (await consumer.PollAsync().WaitAsync(timeout.Token) is [var record, ..])
                    return (record.Partition, record.Offset);
        }
    }
}
