using System.Diagnostics;
using Confluent.Kafka;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Commands;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Planning;
using Reference.Wire.Messages;

namespace Reference.Bench;

/// <summary>A client that writes to a cluster as fast as it can, for a given time.</summary>
public sealed record Load(string Name, Func<LocalCluster, TimeSpan, Task<Measurement>> RunAsync)
{
    /// <summary>How long a client writes before the measurement begins. During this time, .NET compiles the code of the
    /// servers.</summary>
    public static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(4);

    private const int RecordsPerTransaction = 100;

    public static readonly ImmutableArray<Load> All =
    [
        .. from window in new[] { 1, 10, 100 }
           select new Load($"ensemble: setData of 100 B, {window} in flight",
               (cluster, time) => EnsembleWrites(cluster, window, time)),
        .. from codec in new[] { CompressionType.None, CompressionType.Lz4, CompressionType.Zstd }
           from bytes in new[] { 100, 1024 }
           select new Load($"produce: {bytes} B records, codec {codec.ToString().ToLowerInvariant()}",
               (cluster, time) => Produce(cluster, codec, bytes, time)),
    ];

    /// <summary>The last release has no transactions, so this load isn't among those that compare builds.</summary>
    public static readonly Load Transactional = new($"transactions of {RecordsPerTransaction} × 1 KiB", Transactions);

    /// <summary>Measures how fast one client can write to a znode while connected to a follower. The parameter
    /// <c>window</c> is the number of requests that the client keeps in flight.</summary>
    private static async Task<Measurement> EnsembleWrites(LocalCluster cluster, int window, TimeSpan time)
    {
        var leader = await ClusterProbe.EnsembleLeader(cluster);
        var follower = cluster.Ensemble.First(s => s != leader);
        await using var client = new ZooKeeperClient(new() { Connect = follower.Address, SessionTimeoutMs = 10_000 },
            TcpNetwork.Instance, SystemClock.Instance, NullLogger.Instance);
        client.Start();
        await client.WaitConnectedAsync(10_000);
        var path = await client.CreateAsync("/bench-", Blob.None, CreateMode.PersistentSequential);
        var data = Blob.Of(new byte[100]);

        var measured = new Measurement(100, cluster.Ensemble);
        await Task.WhenAll([.. Enumerable.Range(0, window).Select(_ => WriteOneByOne())]);
        return measured.Stop();

        async Task WriteOneByOne()
        {
            while (measured.Elapsed < time)
            {
                var start = Stopwatch.GetTimestamp();
                await client.SetDataAsync(path, data);
                measured.Record(start);
            }
        }
    }

    /// <summary>Measures how fast one Confluent.Kafka producer can write records to a new topic, with
    /// <c>acks=all</c>.</summary>
    private static async Task<Measurement> Produce(LocalCluster cluster, CompressionType codec, int bytes,
        TimeSpan time)
    {
        var topic = $"bench-{Guid.NewGuid():N}";
        using var client = new ClusterClient(cluster.KafkaNetwork, SystemClock.Instance,
            ClusterProbe.ParseAddresses(cluster.Bootstrap, "the brokers"), "bench");
        var admin = new AdminClient(client);
        await admin.CreateTopicsAsync(new CreatableTopic { Name = topic, PartitionCount = 3, ReplicationFactor = 3 });
        var settings = new ProducerConfig(cluster.Secrets?.ClientSettings(cluster.Bootstrap) ?? [])
        {
            BootstrapServers = cluster.Bootstrap,
            Acks = Acks.All,
            LingerMs = 5,
            CompressionType = codec,
            EnableIdempotence = false,
            AllowAutoCreateTopics = false,
            QueueBufferingMaxMessages = 100_000,
            QueueBufferingMaxKbytes = 64 * 1024,
        };
        using var producer = new ProducerBuilder<Null, byte[]>(settings).Build();
        var values = SampleRecords.Of(bytes);
        // The producer and the followers connect before the measurement begins.
        for (var partition = 0; partition < 3; partition++)
            await producer.ProduceAsync(new Confluent.Kafka.TopicPartition(topic, partition), new() { Value = [] });

        var measured = new Measurement(bytes, cluster.Brokers);
        KeepQueueFull(producer, topic, values, measured, time);
        measured.Stop();
        await admin.DeleteTopicsAsync(topic);
        return measured;
    }

    /// <summary>Measures how many transactions one Confluent.Kafka producer commits, one after the other. Each writes
    /// to three partitions.</summary>
    private static async Task<Measurement> Transactions(LocalCluster cluster, TimeSpan time)
    {
        var (topic, limit) = ($"bench-{Guid.NewGuid():N}", TimeSpan.FromSeconds(30));
        using var client = ClusterProbe.Client(cluster.Bootstrap, "bench");
        var admin = new AdminClient(client);
        await admin.CreateTopicsAsync(new CreatableTopic { Name = topic, PartitionCount = 3, ReplicationFactor = 3 });
        var settings = new ProducerConfig
        {
            BootstrapServers = cluster.Bootstrap,
            TransactionalId = topic,
            LingerMs = 5,
            SocketNagleDisable = true,
            AllowAutoCreateTopics = false,
        };
        using var producer = new ProducerBuilder<Null, byte[]>(settings).Build();
        var values = SampleRecords.Of(1024);
        producer.InitTransactions(limit);
        Commit();

        var measured = new Measurement(RecordsPerTransaction * 1024, cluster.Brokers);
        while (measured.Elapsed < time)
        {
            var start = Stopwatch.GetTimestamp();
            Commit();
            measured.Record(start);
        }
        measured.Stop();
        await admin.DeleteTopicsAsync(topic);
        return measured;

        void Commit()
        {
            producer.BeginTransaction();
            for (var i = 0; i < RecordsPerTransaction; i++)
                producer.Produce(new Confluent.Kafka.TopicPartition(topic, i % 3), new() { Value = values[i] });
            producer.CommitTransaction(limit);
        }
    }

    private static void KeepQueueFull(IProducer<Null, byte[]> producer, string topic, byte[][] values,
        Measurement measured, TimeSpan time)
    {
        Error? failure = null;
        for (long next = 0; measured.Elapsed < time; next++)
        {
            var start = Stopwatch.GetTimestamp();
            try
            {
                producer.Produce(topic, new() { Value = values[next % values.Length] }, report =>
                {
                    if (report.Error.IsError) failure = report.Error;
                    else measured.Record(start);
                });
            }
            catch (ProduceException<Null, byte[]> e) when (e.Error.Code == Confluent.Kafka.ErrorCode.Local_QueueFull)
            {
                producer.Poll(TimeSpan.FromMilliseconds(1));
            }
        }
        producer.Flush(TimeSpan.FromSeconds(30));
        if (failure is not null) throw new InvalidOperationException($"a record wasn't written: {failure}");
    }
}
