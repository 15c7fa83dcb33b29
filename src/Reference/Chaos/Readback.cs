using System.Diagnostics;
using System.Text;
using Reference.Broker.Storage;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Chaos;

/// <summary>Reads all records, znodes and committed offsets after the cluster has recovered, and checks them.</summary>
public static class Readback
{
    private const int LargestBatch = 16 * 1024 * 1024;
    private const long Start = -2, End = -1;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>Reads all records of all topics with a consumer, and checks them.</summary>
    public static async Task RecordsAsync(ClusterClient cluster, Judge judge)
    {
        var (admin, consumer, ends) =
            (new AdminClient(cluster), new Consumer(cluster, new()), new Dictionary<(string, int), long>());
        foreach (
            var topic in (
                await admin.MetadataAsync([.. judge.Records.Producers.Select(p => p.Topic).Distinct()])).Topics)
            foreach (var partition in topic.Partitions)
            {
                ends[(topic.Name, partition.Index)] = await admin.OffsetAsync(topic.Name, partition.Index, End);
                consumer.Assign(topic.Name, partition.Index,
                    await admin.OffsetAsync(topic.Name, partition.Index, Start));
            }
        var reading = judge.Records.BeginReading("read by a consumer");
        while (ends.Any(end => consumer.Positions[end.Key] < end.Value))
            foreach (var record in await consumer.PollAsync().WaitAsync(Patience))
                reading.Read(record.Topic, record.Partition, record.Offset, record.Key, record.Value);
        judge.ReadBack(reading);
    }

    /// <summary>Reads all records in the files of one broker, and checks them. The broker must not be
    /// running.</summary>
    public static void Files(string broker, string folder, Judge judge)
    {
        var reading = judge.Records.BeginReading($"in the files of {broker}");
        foreach (var topic in judge.Records.Producers.Select(p => p.Topic).Distinct())
            foreach (var partition in Directory.GetDirectories(folder, topic + "-*"))
                foreach (var segment in Directory.GetFiles(partition, "*.log").Order(StringComparer.Ordinal))
                    Segment(segment, topic, int.Parse(partition[(partition.LastIndexOf('-') + 1)..]), reading);
        judge.ReadBack(reading);
    }

    /// <summary>Asks one server of the ensemble for every znode that the test has written, and checks the
    /// results.</summary>
    public static async Task ZnodesAsync(string server, string address, IReadOnlyList<string> parents, Judge judge)
    {
        var paths = judge.Znodes.Written;
        var (contents, children) = await Ask(address, async client =>
        {
            await client.SyncAsync();
            var contents = await Task.WhenAll(paths.Select(path => Find(client, path)));
            return (contents, await Task.WhenAll(parents.Select(parent => client.GetChildrenAsync(parent))));
        });
        foreach (var (path, found) in paths.Zip(contents)) judge.Znodes.ReadBack(server, path, found);
        foreach (var (parent, names) in parents.Zip(children)) judge.Znodes.ReadBackChildren(server, parent, names);
    }

    /// <summary>Checks that the ensemble deletes the ephemeral znodes of closed sessions in time.</summary>
    public static async Task EphemeralsGoAsync(string ensemble, IEnumerable<string> parents, Judge judge)
    {
        foreach (var parent in parents)
        {
            ImmutableArray<string> left = [];
            for (var waited = 0; waited < 2 * ZnodeWriter.SessionTimeoutMs; waited += 100)
            {
                left = await Ask(ensemble, async client =>
                {
                    await client.SyncAsync();
                    return await client.GetChildrenAsync(parent);
                });
                if (left.IsEmpty) break;
                await Task.Delay(100);
            }
            if (!left.IsEmpty)
                judge.NotHealed($"{parent} has the ephemeral children {string.Join(", ", left)}, although their "
                    + "session is closed");
        }
    }

    /// <summary>Reads the offsets that a consumer group has committed, and checks them.</summary>
    public static async Task OffsetsAsync(ClusterClient cluster, string group, Judge judge)
    {
        for (var waited = TimeSpan.Zero; waited < Patience; waited += TimeSpan.FromMilliseconds(100))
        {
            if (await Committed(cluster, group) is { } offsets)
            {
                judge.Offsets.Read(offsets);
                return;
            }
            await Task.Delay(100);
        }
        judge.NotHealed($"no coordinator reports the committed offsets of group {group}");
    }

    private static async Task<Dictionary<TopicPartition, long>?> Committed(ClusterClient cluster, string group)
    {
        try
        {
            var connection = await cluster.AnyConnection();
            var found =
                await cluster.Within(connection.Send(Apis.FindCoordinator, new FindCoordinatorRequest { Key = group }),
                    3000);
            if (found.Error != ErrorCode.None) return null;
            var coordinator = await cluster.ConnectionTo(found.NodeId);
            var answer =
                await cluster.Within(coordinator.Send(Apis.OffsetFetch,
                    new OffsetFetchRequest { GroupId = group, Topics = null }), 3000);
            if (answer.Error != ErrorCode.None) return null;
            return answer.Topics.SelectMany(t =>
                t.Partitions.Select(p => (new TopicPartition(t.Name, p.Index), p.Offset))).ToDictionary();
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Sends requests in a new ZooKeeper session. If the session is lost, the requests are repeated in another
    /// session.</summary>
    private static async Task<T> Ask<T>(string servers, Func<ZooKeeperClient, Task<T>> ask)
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(100))
        {
            await using var client = ZnodeWriter.Connect(servers);
            try
            {
                return await ask(client);
            }
            catch (ZooKeeperException e) when (e.Error is ZooKeeperError.ConnectionLoss or ZooKeeperError.SessionExpired
                && clock.Elapsed < Patience)
            {
                // The next attempt uses a new session.
            }
        }
    }

    private static async Task<(int Version, string Data)?> Find(ZooKeeperClient client, string path)
    {
        try
        {
            var found = await client.GetDataAsync(path);
            return (found.Stat.Version, Encoding.ASCII.GetString(found.Data.Span));
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return null;
        }
    }

    private static void Segment(string path, string topic, int partition, RecordReading reading)
    {
        var bytes = File.ReadAllBytes(path).AsSpan();
        while (bytes.Length >= RecordBatch.HeaderSize && new RecordBatch(bytes) is var batch
            && batch.Size <= bytes.Length && BatchFraming.Check(bytes) == BatchFault.None)
        {
            var records = new RecordReader(batch, Decompression.All(batch, LargestBatch));
            while (records.MoveNext())
                reading.Read(topic, partition, records.Offset, records.HasKey ? records.Key : default, records.HasValue
                    ? records.Value : default);
            bytes = bytes[batch.Size..];
        }
    }
}
