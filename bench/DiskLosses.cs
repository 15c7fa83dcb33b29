using System.Diagnostics;
using System.Globalization;
using System.Text;
using Confluent.Kafka;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Wire.Messages;
using OurAdmin = Reference.Clients.Kafka.AdminClient;
using OurProducer = Reference.Clients.Kafka.Producer;

namespace Reference.Bench;

/// <summary>Says which data a server loses from its disk before it restarts.</summary>
public enum DiskLoss
{
    /// <summary>Everything in the data folder.</summary>
    Folder,

    /// <summary>The folder of one partition.</summary>
    Partition,

    /// <summary>One segment of a partition.</summary>
    Segment,

    /// <summary>The last third of a log segment.</summary>
    Third,

    /// <summary>The file <c>log-ledger</c>, which earlier versions of the broker didn't write.</summary>
    Ledger,

    /// <summary>An ensemble server loses everything in its data folder.</summary>
    Ensemble,
}

/// <summary>Stops all brokers, damages the disk of one of them, and starts all brokers again. Then counts the
/// acknowledged records that are lost.</summary>
/// <param name="cluster">A running cluster.</param>
public sealed class DiskLosses(LocalCluster cluster)
{
    /// <summary>The number of records that the benchmark sends to the cluster before it damages a disk.</summary>
    public const int Records = 200;

    private const string Topic = "disks";
    private const int Partitions = 3;

    private readonly Dictionary<(int Partition, long Offset), string> _acknowledged = [];
    private readonly Random _random = new(17);

    /// <summary>Tests each kind of disk loss several times. In one half of the tests, the servers stop normally. In the
    /// other half, they are killed.</summary>
    public static async Task<int> RunAsync(string? dir, int times, IReadOnlyList<DiskLoss> kinds)
    {
        var folder = dir ?? Directory.CreateTempSubdirectory("reference-disks-").FullName;
        try
        {
            var lost = 0;
            if (kinds.Any(kind => kind != DiskLoss.Ensemble))
                lost += await BrokersAsync(Path.Combine(folder, "brokers"), times, kinds);
            if (kinds.Contains(DiskLoss.Ensemble))
                foreach (var kill in (bool[])[false, true])
                    lost += await EnsembleDisks.RunAsync(Path.Combine(folder, $"ensemble-{kill}"), kill, times);
            return lost == 0 ? 0 : 1;
        }
        finally
        {
            if (dir is null) Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task<int> BrokersAsync(string folder, int times, IReadOnlyList<DiskLoss> kinds)
    {
        await using var cluster = await StartAsync(folder);
        var losses = new DiskLosses(cluster);
        await losses.PrepareAsync();
        var lost = 0;
        foreach (var loss in kinds.Where(kind => kind != DiskLoss.Ensemble))
            foreach (var kill in (bool[])[false, true]) lost += await losses.RepeatAsync(loss, kill, times);
        return lost;
    }

    /// <summary>Starts a cluster with long session timeouts, so that a busy machine doesn't end sessions.</summary>
    public static async Task<LocalCluster> StartAsync(string folder)
    {
        var cluster = LocalCluster.OnFreePorts(folder);
        foreach (var broker in cluster.Brokers)
        {
            var settings = (await File.ReadAllTextAsync(broker.Configuration))
                .Replace("session.timeout.ms=1000", "session.timeout.ms=6000", StringComparison.Ordinal);
            await File.WriteAllTextAsync(broker.Configuration, settings + "offsets.topic.num.partitions=3\n");
        }
        cluster.Start();
        await ClusterProbe.WaitUntilServing(cluster, CancellationToken.None);
        return cluster;
    }

    private async Task<int> RepeatAsync(DiskLoss loss, bool kill, int times)
    {
        var lost = 0;
        var clock = Stopwatch.StartNew();
        for (var round = 0; round < times; round++) lost += await RoundAsync(loss, kill, round % LocalCluster.Size + 1);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{loss} missing after {(kill ? "kill -9" : "a normal stop")}, {times} times: "
            + $"{lost} of {_acknowledged.Count} acknowledged records are lost, "
            + $"{clock.Elapsed.TotalSeconds / times:F1} s per round"));
        return lost;
    }

    /// <summary>Creates a topic with small segments.</summary>
    public async Task PrepareAsync()
    {
        using var client = ClusterProbe.Client(cluster.Bootstrap);
        var topic = new CreatableTopic
        {
            Name = Topic,
            PartitionCount = Partitions,
            ReplicationFactor = LocalCluster.Size,
            Configs = [new() { Name = "segment.bytes", Value = "2000" }],
        };
        var created = await new OurAdmin(client).CreateTopicsAsync(topic);
        if (created[0].Error != Reference.Wire.Protocol.ErrorCode.None)
            throw new InvalidOperationException($"the topic {Topic} can't be created: {created[0].Error}");
    }

    /// <summary>Damages the disk of one broker while all brokers are stopped. Returns the number of lost records. If
    /// the consumer group's committed offset is lost, it counts as one more record.</summary>
    public async Task<int> RoundAsync(DiskLoss loss, bool kill, int victim)
    {
        await ProduceAsync();
        var committed = Commit();
        foreach (var broker in cluster.Brokers)
            if (kill) broker.Kill();
        await Task.WhenAll(cluster.Brokers.Select(b => b.StopAsync()).ToArray());
        Damage(Path.Combine(cluster.Brokers.Single(b => b.Id == victim).Folder, "data"), loss);
        foreach (var broker in cluster.Brokers) broker.Start();
        await ClusterProbe.WaitUntilServing(cluster, CancellationToken.None);
        await WaitUntilInSyncAsync();
        return await CountLostAsync() + (Committed() == committed ? 0 : 1);
    }

    private async Task ProduceAsync()
    {
        using var client = ClusterProbe.Client(cluster.Bootstrap);
        using var producer = new OurProducer(client, new() { BatchBytes = 500 });
        var sent = Enumerable.Range(0, Records)
            .Select(i =>
                string.Create(CultureInfo.InvariantCulture, $"record {_acknowledged.Count + i} {new string('.', 80)}"))
            .ToArray();
        var sending = sent
            .Select((value, i) => producer.SendAsync(Topic, null, Encoding.UTF8.GetBytes(value), i % Partitions));
        var delivered = await Task.WhenAll([.. sending]);
        for (var i = 0; i < sent.Length; i++)
            if (delivered[i].Error == Reference.Wire.Protocol.ErrorCode.None)
                _acknowledged[(delivered[i].Partition, delivered[i].Offset)] = sent[i];
    }

    private void Damage(string data, DiskLoss loss)
    {
        var partition = Path.Combine(data, $"{Topic}-{_random.Next(Partitions)}");
        var segments = Directory.GetFiles(partition, "*.log").Where(f => new FileInfo(f).Length > 0).ToArray();
        var segment = segments[_random.Next(segments.Length)];
        switch (loss)
        {
            case DiskLoss.Folder:
                Directory.Delete(data, recursive: true);
                Directory.CreateDirectory(data);
                break;
            case DiskLoss.Partition:
                Directory.Delete(partition, recursive: true);
                break;
            case DiskLoss.Segment:
                File.Delete(segment);
                break;
            case DiskLoss.Ledger:
                File.Delete(Path.Combine(data, "log-ledger"));
                break;
            default:
                using (var file = File.OpenWrite(segment)) file.SetLength(file.Length * 2 / 3);
                break;
        }
    }

    private async Task WaitUntilInSyncAsync()
    {
        using var client = ClusterProbe.Client(cluster.Bootstrap);
        var admin = new OurAdmin(client);
        var clock = Stopwatch.StartNew();
        while (true)
        {
            var metadata = await admin.MetadataAsync();
            var behind = metadata.Topics
                .SelectMany(t => t.Partitions
                    .Where(p => p.LeaderId < 0 || p.Isr.Length < p.Replicas.Length)
                    .Select(p => $"{t.Name}-{p.Index}: leader {p.LeaderId}, ISR {string.Join(',', p.Isr)}"))
                .ToArray();
            if (metadata.Topics.Length > 0 && behind.Length == 0) return;
            if (clock.Elapsed.TotalSeconds > 60)
                throw new TimeoutException(
                    $"some replicas aren't in sync after a minute: {string.Join("; ", behind.Take(5))}");
            await Task.Delay(50);
        }
    }

    private async Task<int> CountLostAsync()
    {
        using var client = ClusterProbe.Client(cluster.Bootstrap);
        var admin = new OurAdmin(client);
        var consumer = new Consumer(client, new());
        var ends = new long[Partitions];
        for (var p = 0; p < Partitions; p++)
        {
            ends[p] = await admin.OffsetAsync(Topic, p, -1);
            consumer.Assign(Topic, p, 0);
        }
        var read = new Dictionary<(int, long), string>();
        while (Enumerable.Range(0, Partitions).Any(p => consumer.Positions[(Topic, p)] < ends[p]))
            foreach (var record in await consumer.PollAsync())
                read[(record.Partition, record.Offset)] = Encoding.UTF8.GetString(record.Value!);
        return _acknowledged.Count(a => read.GetValueOrDefault(a.Key) != a.Value);
    }

    private IConsumer<Ignore, Ignore> Group()
    {
        var settings =
            new ConsumerConfig { BootstrapServers = cluster.Bootstrap, GroupId = "disks", EnableAutoCommit = false };
        return new ConsumerBuilder<Ignore, Ignore>(settings).SetLogHandler((_, _) => { }).Build();
    }

    private long Commit()
    {
        using var group = Group();
        group.Commit([new TopicPartitionOffset(Topic, 0, _acknowledged.Count)]);
        return _acknowledged.Count;
    }

    private long Committed()
    {
        using var group = Group();
        return group.Committed([new TopicPartition(Topic, 0)], TimeSpan.FromSeconds(60))[0].Offset.Value;
    }
}
