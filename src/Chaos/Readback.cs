using System.Text;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Chaos;

/// <summary>Reads all records, znodes and committed offsets after the cluster has recovered, and checks them.</summary>
public sealed class Readback(ClusterAccess access, Checker checker)
{
    private const int LargestBatch = 16 * 1024 * 1024;
    private const long Start = -2, End = -1;
    private const int TimeoutMs = 60_000;

    /// <summary>Each look costs two transactions. If a simulated leader ran out of zxids again and again for those,
    /// each new leader would restart the sessions' timeouts.</summary>
    private const int EphemeralsPauseMs = 1000;

    /// <summary>Returns a message for each problem in one broker's metadata: missing brokers, a partition without a
    /// leader, or replicas that aren't in sync.</summary>
    public static IReadOnlyList<string> OutOfSync(string broker, MetadataResponse metadata) =>
        metadata.Brokers.Length < FaultPlan.PerKind ? [$"{broker} knows only {metadata.Brokers.Length} brokers"]
        : [.. from topic in metadata.Topics
              from partition in topic.Partitions
              where partition.LeaderId < 0 || partition.Isr.Length < partition.Replicas.Length
              select $"{topic.Name}-{partition.Index} has leader {partition.LeaderId} and in-sync replicas "
                  + $"{string.Join(',', partition.Isr)} of {string.Join(',', partition.Replicas)}"];

    /// <summary>Reads back and checks everything that the test clients have written, and closes their ZooKeeper
    /// sessions. The clients must already have stopped writing.</summary>
    public async Task CheckAllAsync(Workload work)
    {
        using var client = access.NewKafkaClient();
        try
        {
            if (access.Brokers.Count > 0)
            {
                await CheckRecords(client);
                await CheckOffsets(client, Workload.Group);
            }
            foreach (var (name, address) in access.Servers) await CheckZnodes(name, address, [.. work.Parents]);
            await work.CloseSessionsAsync();
            await CheckEphemerals(work.Znodes.Select(w => w.Ephemeral));
        }
        catch (Exception e) when (e is KafkaException or ZooKeeperException or IOException or InvalidDataException)
        {
            checker.ClientFailed("the client that reads everything back", e.Message);
        }
    }

    /// <summary>Reads all records of all topics with a consumer, and checks them.</summary>
    private async Task CheckRecords(ClusterClient cluster)
    {
        var (admin, consumer, ends) =
            (new AdminClient(cluster), new Consumer(cluster, new()), new Dictionary<(string, int), long>());
        foreach (
            var topic in (
                await admin.MetadataAsync([.. checker.Records.Producers.Select(p => p.Topic).Distinct()])).Topics)
            foreach (var partition in topic.Partitions)
            {
                ends[(topic.Name, partition.Index)] = await admin.OffsetAsync(topic.Name, partition.Index, End);
                consumer.Assign(topic.Name, partition.Index,
                    await admin.OffsetAsync(topic.Name, partition.Index, Start));
            }
        var reading = checker.Records.BeginReading("read by a consumer");
        while (ends.Any(end => consumer.Positions[end.Key] < end.Value))
            foreach (var record in await cluster.WithTimeout(consumer.PollAsync(), TimeoutMs))
                reading.Read(record.Topic, record.Partition, record.Offset, record.Key, record.Value);
        checker.EndReading(reading);
    }

    /// <summary>Reads all records in the files of one broker, and checks them. The broker must not be
    /// writing.</summary>
    public void CheckFiles(string broker, IDisk disk) => CheckFiles(broker, [disk]);

    /// <inheritdoc cref="CheckFiles(string, IDisk)"/>
    public void CheckFiles(string broker, IReadOnlyList<IDisk> disks)
    {
        var reading = checker.Records.BeginReading($"in the files of {broker}");
        var topics = checker.Records.Producers.Select(p => p.Topic).Distinct();
        foreach (var (disk, topic) in disks.SelectMany(_ => topics, (disk, topic) => (disk, topic)))
            foreach (var folder in disk.List("").Where(name => IsLogOf(topic, name)))
                foreach (var name in disk.List(folder).Where(name => name.EndsWith(".log", StringComparison.Ordinal)))
                {
                    using var segment = disk.Open($"{folder}/{name}", create: false);
                    ReadSegment(segment, topic, int.Parse(folder[(topic.Length + 1)..]), reading);
                }
        checker.EndReading(reading);
    }

    /// <summary>A move leaves other folders beside the logs, such as <c>plain-0.ID-future</c>.</summary>
    private static bool IsLogOf(string topic, string folder) =>
        folder.StartsWith(topic + "-", StringComparison.Ordinal) && folder[(topic.Length + 1)..].All(char.IsAsciiDigit);

    /// <summary>Asks one server of the ensemble for every znode that the test has written, and checks the
    /// results.</summary>
    private async Task CheckZnodes(string server, string address, IReadOnlyList<string> parents)
    {
        var paths = checker.Znodes.Written;
        var (contents, children) = await InSession(address, async client =>
        {
            await client.SyncAsync();
            await new Register(client, checker.Znodes.Shared).ReadAsync();
            var contents = await Task.WhenAll(paths.Select(path => Find(client, path)));
            return (contents, await Task.WhenAll(parents.Select(parent => client.GetChildrenAsync(parent))));
        });
        foreach (var (path, found) in paths.Zip(contents)) checker.Znodes.ReadBack(server, path, found);
        foreach (var (parent, names) in parents.Zip(children)) checker.Znodes.ReadBackChildren(server, parent, names);
    }

    /// <summary>Checks that the ensemble deletes the ephemeral znodes of closed sessions in time.</summary>
    private async Task CheckEphemerals(IEnumerable<string> parents)
    {
        foreach (var parent in parents)
        {
            ImmutableArray<string> left = [];
            for (var waited = 0; waited < 3 * ClusterAccess.SessionTimeoutMs; waited += EphemeralsPauseMs)
            {
                left = await InSession(null, async client =>
                {
                    await client.SyncAsync();
                    return await client.GetChildrenAsync(parent);
                });
                if (left.IsEmpty) break;
                await access.Clock.Delay(EphemeralsPauseMs, default);
            }
            if (!left.IsEmpty)
                checker.NotHealed($"{parent} has the ephemeral children {string.Join(", ", left)}, although their "
                    + "session is closed");
        }
    }

    /// <summary>Reads the offsets that a consumer group has committed, and checks them.</summary>
    private async Task CheckOffsets(ClusterClient cluster, string group)
    {
        for (var waited = 0; waited < TimeoutMs; waited += 100)
        {
            if (await Committed(cluster, group) is { } offsets)
            {
                checker.Offsets.Read(offsets);
                return;
            }
            await access.Clock.Delay(100, default);
        }
        checker.NotHealed($"no coordinator reports the committed offsets of group {group}");
    }

    internal static async Task<Dictionary<TopicPartition, long>?> Committed(ClusterClient cluster, string group)
    {
        try
        {
            var connection = await cluster.AnyConnection();
            var found = await cluster.WithTimeout(
                connection.Send(Apis.FindCoordinator, new FindCoordinatorRequest { Key = group }), 3000);
            if (found.Error != ErrorCode.None) return null;
            if (!cluster.Brokers.ContainsKey(found.NodeId)) await cluster.RefreshAsync([]);
            var coordinator = await cluster.ConnectionTo(found.NodeId);
            var answer =
                await cluster.WithTimeout(coordinator.Send(Apis.OffsetFetch,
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

    /// <summary>Sends requests in a new ZooKeeper session. If the connection or the session is lost, retries them in
    /// another session, for up to a minute.</summary>
    private async Task<T> InSession<T>(string? servers, Func<ZooKeeperClient, Task<T>> ask)
    {
        for (var end = access.Clock.NowMs + TimeoutMs; ; await access.Clock.Delay(100, default))
        {
            await using var client = access.NewZooKeeperClient(servers);
            try
            {
                return await ask(client);
            }
            catch (ZooKeeperException e) when (e.Error is ZooKeeperError.ConnectionLoss or ZooKeeperError.SessionExpired
                && access.Clock.NowMs < end)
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

    private static void ReadSegment(IFile file, string topic, int partition, RecordReading reading)
    {
        var bytes = new byte[file.Length].AsSpan();
        file.Read(0, bytes);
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
