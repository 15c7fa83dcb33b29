using System.Collections.Concurrent;
using System.Globalization;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Reference.Integration.Clients;

/// <summary>Tests that a topic can get more partitions while producers send records.</summary>
[Collection(SharedCluster.Name), Trait("Tier", "Full")]
public sealed class Growth(LocalClusterFixture fixture)
{
    private const int OldPartitions = 2, NewPartitions = 6, Keys = 40;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    [Fact]
    public async Task A_topic_gets_more_partitions_without_losing_records_or_their_order()
    {
        await fixture.EnsureServingAsync();
        var topic = fixture.NewName("grows");
        using var admin =
            new AdminClientBuilder(new AdminClientConfig { BootstrapServers = fixture.Cluster.Bootstrap }).Build();
        await Retry(() =>
            admin.CreateTopicsAsync([new() { Name = topic, NumPartitions = OldPartitions, ReplicationFactor = 3 }]));

        var acknowledged = new ConcurrentDictionary<(int Partition, long Offset), (string Key, int Number)>();
        using var stop = new CancellationTokenSource();
        var producers = Enumerable.Range(0, 2).Select(p => Produce(topic, p, acknowledged, stop.Token)).ToArray();
        await Until(() => acknowledged.Count > 1000);
        await Retry(() => admin.CreatePartitionsAsync([new() { Topic = topic, IncreaseTo = NewPartitions }]));
        await Until(() => acknowledged.Keys.Select(k => k.Partition).Distinct().Count() == NewPartitions
            && acknowledged.Keys.Count(k => k.Partition >= OldPartitions) > 1000);
        await stop.CancelAsync();
        await Task.WhenAll(producers);

        var read = Read(topic);
        Assert.All(acknowledged, a => Assert.Equal(a.Value, read[a.Key]));
        foreach (var ofKey in read.GroupBy(r => (r.Key.Partition, r.Value.Key)))
        {
            var numbers = ofKey.OrderBy(r => r.Key.Offset).Select(r => r.Value.Number).ToList();
            Assert.Equal(numbers.Order(), numbers);
        }
        Assert.All(read.GroupBy(r => r.Value.Key),
            k => Assert.InRange(k.Select(r => r.Key.Partition).Distinct().Count(), 1, 2));
    }

    /// <summary>Runs a producer until the test stops it. The producer uses a fixed set of record keys, and sends the
    /// values 0, 1, 2 and so on under each key. The test fails unless the brokers acknowledge every record.</summary>
    private async Task Produce(string topic, int producerId,
        ConcurrentDictionary<(int, long), (string, int)> acknowledged, CancellationToken stop)
    {
        using var producer = new ProducerBuilder<string, string>(new ProducerConfig
        {
            BootstrapServers = fixture.Cluster.Bootstrap,
            Acks = Acks.All,
            EnableIdempotence = true,
            LingerMs = 2,
            Partitioner = Confluent.Kafka.Partitioner.Murmur2,
            TopicMetadataRefreshIntervalMs = 200,
        }).Build();
        var failed = new ConcurrentQueue<string>();
        for (var number = 0; !stop.IsCancellationRequested; number++)
        {
            for (var k = 0; k < Keys; k++)
            {
                var (key, sentNumber) = ($"{producerId} {k}", number);
                Message<string, string> record =
                    new() { Key = key, Value = number.ToString(CultureInfo.InvariantCulture) };
                producer.Produce(topic, record, report =>
                {
                    if (report.Error.IsError) failed.Enqueue(report.Error.Reason);
                    else acknowledged[(report.Partition.Value, report.Offset.Value)] = (key, sentNumber);
                });
            }
            await Task.Delay(2, CancellationToken.None);
        }
        producer.Flush(Limit);
        Assert.Empty(failed);
    }

    private Dictionary<(int Partition, long Offset), (string Key, int Number)> Read(string topic)
    {
        using var consumer = new ConsumerBuilder<string, string>(new ConsumerConfig
        {
            BootstrapServers = fixture.Cluster.Bootstrap,
            GroupId = topic,
            EnableAutoCommit = false,
            EnablePartitionEof = true,
        }).Build();
        consumer.Assign(
            Enumerable.Range(0, NewPartitions).Select(p => new TopicPartitionOffset(topic, p, Offset.Beginning)));
        Dictionary<(int, long), (string, int)> read = [];
        for (var ended = new HashSet<int>(); ended.Count < NewPartitions;)
        {
            var result = consumer.Consume(Limit)
                ?? throw new TimeoutException($"{topic}: no more records arrive after {read.Count} records");
            if (result.IsPartitionEOF) ended.Add(result.Partition.Value);
            else read[(result.Partition.Value, result.Offset.Value)] =
                (result.Message.Key, int.Parse(result.Message.Value, CultureInfo.InvariantCulture));
        }
        return read;
    }

    /// <summary>Repeats an admin request while it fails with <c>NotController</c> or <c>RequestTimedOut</c>. These
    /// errors occur during a controller failover.</summary>
    private static async Task Retry(Func<Task> request)
    {
        while (true)
        {
            try
            {
                await request().WaitAsync(Limit);
                return;
            }
            catch (CreateTopicsException e)
                when (e.Results[0].Error.Code is ErrorCode.NotController or ErrorCode.RequestTimedOut)
            {
                // ask again
            }
            catch (CreatePartitionsException e)
                when (e.Results[0].Error.Code is ErrorCode.NotController or ErrorCode.RequestTimedOut)
            {
                // ask again
            }
        }
    }

    private static async Task Until(Func<bool> holds)
    {
        using var timeout = new CancellationTokenSource(Limit);
        while (!holds()) await Task.Delay(20, timeout.Token);
    }
}
