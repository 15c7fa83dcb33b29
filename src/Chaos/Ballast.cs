using System.Collections.Immutable;
using System.Text;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using Blob = Reference.Coordination.Blob;

namespace Reference.Chaos;

/// <summary>Fills a cluster with partitions and znodes before the faults, and checks afterwards that all are there.
/// Meanwhile it writes single records to random partitions, so that idle ones wake up during faults too.</summary>
internal sealed class Ballast(ClusterAccess access, int partitions, int znodes, int seed, Checker checker)
{
    private const string Root = "/ballast";
    private const int PartitionsPerTopic = 100, TopicsPerRequest = 10, ZnodesPerParent = 1000, ZnodeBytes = 100;
    private const int RecordsBefore = 50;
    private const int WriteEveryMs = 100, TimeoutMs = 3000, CreationTimeoutMs = 120_000, MaxAttempts = 20;

    private readonly List<(int Partition, long Offset, byte[] Value)> _acknowledged = [];
    private readonly Random _random = new(seed);
    private int _sent;

    public string Summary => $"{partitions} further partitions with {_acknowledged.Count} records, and {znodes} "
        + "further znodes";

    public async Task CreateAsync()
    {
        using var cluster = access.NewKafkaClient();
        var topics = Enumerable.Range(0, partitions).Chunk(PartitionsPerTopic).Select(some => new CreatableTopic
        {
            Name = TopicOf(some[0]),
            PartitionCount = some.Length,
            ReplicationFactor = FaultPlan.PerKind,
            Configs = [new() { Name = "min.insync.replicas", Value = "2" }],
        });
        foreach (var some in topics.Chunk(TopicsPerRequest))
            foreach (var topic in await new AdminClient(cluster, CreationTimeoutMs).CreateTopicsAsync(some))
                if (topic.Error is not (ErrorCode.None or ErrorCode.TopicAlreadyExists))
                    throw new KafkaException(topic.Error, $"creating topic {topic.Name}");
        for (var n = 0; n < Math.Min(partitions, RecordsBefore); n++) await WriteOneAsync(cluster);
        if (znodes == 0) return;
        await using var client = access.NewZooKeeperClient();
        await CreateAllAsync(client, [new CreateOperation(Root, Blob.None)]);
        foreach (var some in Enumerable.Range(0, znodes).Chunk(ZnodesPerParent))
            await CreateAllAsync(client,
            [
                new CreateOperation(ParentOf(some[0]), Blob.None),
                .. some.Select(n => new CreateOperation(PathOf(n), Blob.Wrap(DataOf(n)))),
            ]);
    }

    public async Task WriteAsync(CancellationToken stop)
    {
        using var cluster = access.NewKafkaClient();
        while (partitions > 0 && await access.Clock.TryDelay(WriteEveryMs, stop)) await WriteOneAsync(cluster);
    }

    public async Task CheckAsync()
    {
        try
        {
            await CheckPartitionsAsync();
            foreach (var (name, address) in access.Servers) await CheckZnodesAsync(name, address);
        }
        catch (Exception e) when (e is KafkaException or ZooKeeperException or IOException)
        {
            checker.ClientFailed("the client that reads the further partitions and znodes back", e.Message);
        }
    }

    private static string TopicOf(int partition) => $"ballast.{partition / PartitionsPerTopic}";

    private static string ParentOf(int znode) => $"{Root}/{znode / ZnodesPerParent}";

    private static string PathOf(int znode) => $"{ParentOf(znode)}/{znode}";

    private static byte[] DataOf(int znode) => Encoding.ASCII.GetBytes($"{znode}".PadRight(ZnodeBytes, '.'));

    /// <summary>Repeats the transaction after a lost connection. If its znodes exist then, it had succeeded.</summary>
    private async Task CreateAllAsync(ZooKeeperClient client, ImmutableArray<Operation> creations)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await client.MultiAsync(creations);
                return;
            }
            catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NodeExists && attempt > 1)
            {
                return;
            }
            catch (ZooKeeperException e) when (e.Error == ZooKeeperError.ConnectionLoss && attempt < MaxAttempts)
            {
                await access.Clock.Delay(WriteEveryMs, default);
            }
        }
    }

    private async Task WriteOneAsync(ClusterClient cluster)
    {
        var (partition, value) = (_random.Next(partitions), Encoding.ASCII.GetBytes($"record {_sent++}"));
        try
        {
            if (await ProduceAsync(cluster, partition, value) is { Error: ErrorCode.None } stored)
                _acknowledged.Add((partition, stored.BaseOffset, value));
        }
        catch (IOException)
        {
            // The record may be stored or not.
        }
    }

    private async Task<ProducePartitionResult> ProduceAsync(ClusterClient cluster, int partition, byte[] value)
    {
        var (topic, index) = (TopicOf(partition), partition % PartitionsPerTopic);
        await cluster.RefreshAsync([topic]);
        using var batch = new BatchBuilder(value.Length);
        batch.Add(hasKey: false, default, hasValue: true, value, access.Clock.WallMs);
        ProducePartition data = new() { Index = index, Records = new(batch.Seal(Compression.None)) };
        var response = await cluster.AskOnceAsync(cluster.LeaderOf(topic, index), Apis.Produce,
            new() { Acks = -1, TimeoutMs = TimeoutMs / 2, Topics = [new() { Name = topic, Partitions = [data] }] },
            TimeoutMs);
        return response.Topics[0].Partitions[0];
    }

    private async Task CheckPartitionsAsync()
    {
        using var cluster = access.NewKafkaClient();
        await cluster.RefreshAsync(null);
        for (var partition = 0; partition < partitions; partition++)
            if (cluster.LeaderOf(TopicOf(partition), partition % PartitionsPerTopic) < 0)
                checker.Report(ProblemKind.Lost,
                    $"{TopicOf(partition)}-{partition % PartitionsPerTopic} has no leader");
        foreach (var (partition, offset, value) in _acknowledged)
        {
            var (topic, index) = (TopicOf(partition), partition % PartitionsPerTopic);
            if (!(await ReadAsync(cluster, topic, index, offset)).AsSpan().SequenceEqual(value))
                checker.Report(ProblemKind.Lost,
                    $"'{Encoding.ASCII.GetString(value)}' was acknowledged at {topic}-{index} offset {offset}");
        }
    }

    /// <summary>Returns the value of the record at an offset, or null if the leader has none.</summary>
    private async Task<byte[]?> ReadAsync(ClusterClient cluster, string topic, int index, long offset)
    {
        FetchPartition wanted = new() { Index = index, FetchOffset = offset, MaxBytes = 1 };
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            using var response = await cluster.AskOnceAsync(cluster.LeaderOf(topic, index), Apis.Fetch,
                new() { MaxBytes = 1, Topics = [new() { Name = topic, Partitions = [wanted] }] }, TimeoutMs);
            var result = response.Topics[0].Partitions[0];
            if (result.Records.Length > 0) return FirstValueOf(result.Records.Memory.Span);
            if (result.Error == ErrorCode.OffsetOutOfRange) break;
            await access.Clock.Delay(WriteEveryMs, default);        // The leader may just be changing.
            await cluster.RefreshAsync([topic]);
        }
        return null;
    }

    private static byte[]? FirstValueOf(ReadOnlySpan<byte> batches)
    {
        var batch = new RecordBatch(batches);
        var records = new RecordReader(batch, Decompression.All(batch, batch.Size));
        return records.MoveNext() ? records.Value.ToArray() : null;
    }

    private async Task CheckZnodesAsync(string server, string address)
    {
        await using var client = access.NewZooKeeperClient(address);
        await client.SyncAsync();
        foreach (var some in Enumerable.Range(0, znodes).Chunk(ZnodesPerParent))
            await Task.WhenAll([.. some.Select(CheckAsync)]);

        async Task CheckAsync(int n)
        {
            try
            {
                if (!(await client.GetDataAsync(PathOf(n))).Data.Span.SequenceEqual(DataOf(n)))
                    checker.Report(ProblemKind.Altered, $"{server} has other data in {PathOf(n)}");
            }
            catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
            {
                checker.Report(ProblemKind.Lost, $"{server} lacks {PathOf(n)}");
            }
        }
    }
}
