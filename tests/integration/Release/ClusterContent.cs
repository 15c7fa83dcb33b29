using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Commands;
using Reference.Coordination;
using Reference.Hosting;

namespace Reference.Integration.Release;

/// <summary>Writes one of everything that a cluster stores, and reads it all back as lines of text.</summary>
internal static class ClusterContent
{
    public const int RecordsPerTopic = 300, Partitions = 2;
    private const string Group = "readers";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);
    private static readonly CompressionType[] Codecs = Enum.GetValues<CompressionType>();
    private static readonly string[] Topics = ["plain", "segmented"];

    private static IEnumerable<TopicPartition> AllPartitions =>
        Topics.SelectMany(_ => Enumerable.Range(0, Partitions), (topic, p) => new TopicPartition(topic, p));

    public static async Task Write(LocalCluster cluster)
    {
        await CreateTopic(cluster, "plain", Partitions, new() { ["retention.ms"] = "-1" });
        await CreateTopic(cluster, "segmented", Partitions,
            new() { ["retention.ms"] = "-1", ["segment.bytes"] = "2000" });
        foreach (var codec in Codecs) await Produce(cluster, codec);
        using (var consumer = Consumer(cluster))
            await Operating.Operator.Until(() => Task.FromResult(Commits(consumer)));
        if (cluster.Nodes is not null) return;

        await using var client = await Connect(cluster);
        await client.CreateAsync("/kept", Text("first"));
        for (var n = 0; n < 250; n++)
            await client.CreateAsync("/kept/n-", Text($"{n}"), CreateMode.PersistentSequential);
        await client.SetDataAsync("/kept", Text("second"));
        await client.DeleteAsync("/kept/n-0000000007");
        await client.SetAclAsync("/kept/n-0000000008", AclList.ReadOnly);
    }

    public static async Task<List<string>> Read(LocalCluster cluster)
    {
        List<string> lines = [.. Records(cluster, AllPartitions).Select(Describe).Order(StringComparer.Ordinal)];
        using (var consumer = Consumer(cluster))
            lines.AddRange(consumer.Committed(AllPartitions, Limit).Select(offset => $"committed {offset}").Order());
        // Each server must have the znodes itself.
        foreach (var server in cluster.ZooKeepers)
        {
            await using var client = await Connect(cluster, server.Address);
            await client.SyncAsync();
            var children = (await client.GetChildrenAsync("/kept")).Order().Select(child => $"/kept/{child}");
            foreach (var path in children.Append("/kept").Append("/config/topics/plain").Append("/cluster/id"))
            {
                var (znode, acl) = (await client.GetDataAsync(path), await client.GetAclAsync(path));
                lines.Add($"{path} {Encoding.UTF8.GetString(znode.Data.Memory.Span)} {acl.Acl} {znode.Stat}");
            }
        }
        return lines;
    }

    public static async Task CreateTopic(LocalCluster cluster, string name, int partitions,
        Dictionary<string, string>? settings = null)
    {
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = cluster.Bootstrap })
            .SetLogHandler((_, _) => { }).Build();
        TopicSpecification topic =
            new() { Name = name, NumPartitions = partitions, ReplicationFactor = 3, Configs = settings };
        await admin.CreateTopicsAsync([topic], new() { RequestTimeout = Limit, OperationTimeout = Limit });
    }

    /// <summary>Reads partitions from their start to their end.</summary>
    public static List<ConsumeResult<string, string>> Records(LocalCluster cluster,
        IEnumerable<TopicPartition> partitions)
    {
        using var consumer = Consumer(cluster);
        using var timeout = new CancellationTokenSource(Limit);
        var (unread, records) = (partitions.ToHashSet(), new List<ConsumeResult<string, string>>());
        consumer.Assign(unread.Select(partition => new TopicPartitionOffset(partition, Offset.Beginning)));
        while (unread.Count > 0)
        {
            var read = consumer.Consume(timeout.Token);
            if (read.IsPartitionEOF) unread.Remove(read.TopicPartition);
            else records.Add(read);
        }
        return records;
    }

    public static async Task<ZooKeeperClient> Connect(LocalCluster cluster, string? server = null)
    {
        ZooKeeperClientSettings settings =
            new() { Connect = server ?? cluster.EnsembleAddresses, SessionTimeoutMs = 30_000 };
        var client = new ZooKeeperClient(settings, TcpNetwork.Instance, new SystemClock(), NullLogger.Instance);
        client.Start();
        await client.WaitConnectedAsync((long)Limit.TotalMilliseconds);
        return client;
    }

    public static Blob Text(string text) => Blob.Wrap(Encoding.UTF8.GetBytes(text));

    private static async Task Produce(LocalCluster cluster, CompressionType codec)
    {
        var settings = new ProducerConfig
        {
            BootstrapServers = cluster.Bootstrap,
            EnableIdempotence = true,
            CompressionType = codec,
            BatchNumMessages = 10,
        };
        using var producer = new ProducerBuilder<string, string>(settings).SetLogHandler((_, _) => { }).Build();
        await Task.WhenAll(Topics.SelectMany(_ => Enumerable.Range(0, RecordsPerTopic / Codecs.Length), (topic, n) =>
            producer.ProduceAsync(new TopicPartition(topic, n % Partitions), new()
            {
                Key = $"key {n}",
                Value = $"{codec} {n} {new string('x', 100)}",
                Headers = new() { { "n", [(byte)n] } },
            }))).WaitAsync(Limit);
    }

    private static bool Commits(IConsumer<string, string> consumer)
    {
        try
        {
            consumer.Commit(AllPartitions.Select(partition => new TopicPartitionOffset(partition, 42)));
            return true;
        }
        catch (KafkaException e) when (!e.Error.IsFatal)
        {
            return false;       // the first commit creates the topic of the offsets
        }
    }

    private static IConsumer<string, string> Consumer(LocalCluster cluster) => new ConsumerBuilder<string, string>(
        new ConsumerConfig
        {
            BootstrapServers = cluster.Bootstrap,
            GroupId = Group,
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            CheckCrcs = true,
        }).SetLogHandler((_, _) => { }).Build();

    private static string Describe(ConsumeResult<string, string> r) =>
        $"record {r.TopicPartitionOffset} {r.Message.Timestamp.UnixTimestampMs} "
        + $"{r.Message.Headers.GetLastBytes("n")[0]} {r.Message.Key} {r.Message.Value}";
}
