using System.Diagnostics;
using HdrHistogram;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Hosting;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Bench;

/// <summary>Measures the latency of a modest producer alone, and beside one that offers ten times its quota and ignores
/// the throttle times. Both write with <c>acks=all</c> to partitions that broker 1 leads.</summary>
internal sealed class Neighbours(int port, TimeSpan time)
{
    private const int QuotaBytes = 10_000_000, GreedyBatchBytes = 100_000, GreedyInFlight = 5;
    private const string Modest = "modest", Greedy = "greedy";

    /// <summary>The burst that every quota allows, and the windows that remember it.</summary>
    private static readonly TimeSpan FirstBurst = TimeSpan.FromSeconds(13);

    public static async Task<int> RunAsync(string? dir, int times, TimeSpan time)
    {
        var folder = dir ?? Directory.CreateTempSubdirectory("reference-neighbours-").FullName;
        try
        {
            await using var cluster = await DiskLosses.StartAsync(Path.Combine(folder, "neighbours"));
            var bench = new Neighbours(cluster.Brokers.Single(broker => broker.Id == 1).Port, time);
            await bench.PrepareAsync(cluster);
            await bench.P99Async();
            var ratios = new List<double>();
            for (var round = 0; round < times; round++) ratios.Add(await bench.RoundAsync());
            Console.WriteLine($"median: beside it, the p99 is {ratios.Order().ElementAt(times / 2):F2} times as long");
            return 0;
        }
        finally
        {
            if (dir is null) Directory.Delete(folder, recursive: true);
        }
    }

    private static Task<KafkaConnection> Connect(int port, string name) =>
        KafkaConnection.ConnectAsync(TcpNetwork.Instance, "127.0.0.1", port, name, default);

    private async Task PrepareAsync(LocalCluster cluster)
    {
        using var leader = await Connect(port, "bench");
        var id = (await leader.Send(Apis.Metadata, new MetadataRequest())).ControllerId;
        using var controller = await Connect(cluster.Brokers.Single(broker => broker.Id == id).Port, "bench");
        foreach (var name in (string[])[Modest, Greedy])
        {
            CreatableTopic topic = new() { Name = name, Assignments = [new() { BrokerIds = [1, 2, 3] }] };
            Check((await controller.Send(Apis.CreateTopics, new() { Topics = [topic] })).Topics[0].Error);
            while (await WriteAsync(leader, RequestOf(name, 1)) != ErrorCode.None) await Task.Delay(10);
        }
        QuotaAlteration quota = new()
        {
            Entity = [new() { EntityType = QuotaEntityPart.ClientId, EntityName = Greedy }],
            Ops = [new() { Key = "producer_byte_rate", Value = QuotaBytes }],
        };
        Check((await leader.Send(Apis.AlterClientQuotas, new() { Entries = [quota] })).Entries[0].Error);
    }

    private async Task<double> RoundAsync()
    {
        var alone = await P99Async();
        using var stop = new CancellationTokenSource();
        var (clock, greedy) = (Stopwatch.StartNew(), FloodAsync(stop.Token));
        await Task.Delay(FirstBurst);
        var beside = await P99Async();
        await stop.CancelAsync();
        Console.WriteLine($"p99 alone {alone:F2} ms, beside the greedy producer {beside:F2} ms, which got "
            + $"{await greedy / clock.Elapsed.TotalSeconds / QuotaBytes:F2} of its quota");
        return beside / alone;
    }

    /// <summary>Writes 100 B at a time, about every millisecond.</summary>
    private async Task<double> P99Async()
    {
        using var connection = await Connect(port, Modest);
        var (latencies, request) = (new LongHistogram(1, TimeStamp.Minutes(1), 3), RequestOf(Modest, 100));
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < time; await Task.Delay(1))
        {
            var start = Stopwatch.GetTimestamp();
            Check(await WriteAsync(connection, request));
            latencies.RecordValue(Stopwatch.GetTimestamp() - start);
        }
        return latencies.GetValueAtPercentile(99) * 1e3 / Stopwatch.Frequency;
    }

    /// <summary>Returns how many bytes were acknowledged.</summary>
    private async Task<long> FloodAsync(CancellationToken stop)
    {
        using var connection = await Connect(port, Greedy);
        var (request, inFlight, sent) = (RequestOf(Greedy, GreedyBatchBytes), new Queue<Task<ErrorCode>>(), 0L);
        for (var clock = Stopwatch.StartNew(); !stop.IsCancellationRequested; sent += GreedyBatchBytes)
        {
            while (sent > 10 * QuotaBytes * clock.Elapsed.TotalSeconds) await Task.Delay(1, CancellationToken.None);
            inFlight.Enqueue(WriteAsync(connection, request));
            if (inFlight.Count == GreedyInFlight) Check(await inFlight.Dequeue());
        }
        foreach (var last in inFlight) Check(await last);
        return sent;
    }

    private static ProduceRequest RequestOf(string topic, int bytes)
    {
        using var builder = new BatchBuilder(bytes);
        builder.Add(false, [], true, new byte[bytes], SystemClock.Instance.WallMs);
        ProducePartition partition = new() { Records = new(builder.Seal(Compression.None).ToArray()) };
        return new() { Acks = -1, TimeoutMs = 60_000, Topics = [new() { Name = topic, Partitions = [partition] }] };
    }

    private static async Task<ErrorCode> WriteAsync(KafkaConnection connection, ProduceRequest request) =>
        (await connection.Send(Apis.Produce, request)).Topics[0].Partitions[0].Error;

    private static void Check(ErrorCode error)
    {
        if (error != ErrorCode.None) throw new InvalidOperationException($"the cluster answers {error}");
    }
}
