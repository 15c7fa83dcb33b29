using System.Diagnostics;
using System.Globalization;
using System.Net;
using Confluent.Kafka;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Testing;

namespace Reference.Bench;

/// <summary>Measures what a <see cref="TestCluster"/> costs a test.</summary>
/// <remarks>Confluent.Kafka often waits 50 ms between two new connections, so our own producer is measured
/// too.</remarks>
internal static class TestClusters
{
    private const int SideBySide = 20, WarmUps = 3;

    public static async Task<int> RunAsync(int times)
    {
        List<double> cold = [], warm = [], own = [];
        for (var i = 0; i < times; i++) cold.Add(await InNewProcessAsync());

        var clusters = await Task.WhenAll(Enumerable.Range(0, SideBySide).Select(_ => FirstRecordAsync()));
        using (var process = Process.GetCurrentProcess())
            Console.WriteLine($"{SideBySide} clusters side by side, each with a record: the whole process has "
                + $"{process.WorkingSet64 / 1e6:F0} MB, and had at most {process.PeakWorkingSet64 / 1e6:F0} MB");
        foreach (var (cluster, _) in clusters) await cluster.DisposeAsync();

        for (var i = -WarmUps; i < times; i++)
        {
            var (cluster, ms) = await FirstRecordAsync();
            await cluster.DisposeAsync();
            var ownMs = await FirstRecordOfOwnProducerAsync();
            if (i < 0) continue;
            warm.Add(ms);
            own.Add(ownMs);
        }
        Print("warm process, our producer", own);
        Print("warm process, Confluent.Kafka", warm);
        Print("cold process from its start, Confluent.Kafka", cold);
        return 0;
    }

    /// <summary>Prints a line when the first record is acknowledged.</summary>
    public static async Task<int> RunOnceAsync()
    {
        var (cluster, ms) = await FirstRecordAsync();
        Console.WriteLine(ms.ToString("F0", CultureInfo.InvariantCulture));
        await cluster.DisposeAsync();
        return 0;
    }

    private static async Task<(TestCluster Cluster, double Ms)> FirstRecordAsync()
    {
        var watch = Stopwatch.StartNew();
        var cluster = await TestCluster.StartAsync();
        await cluster.CreateTopicAsync("orders", partitions: 3);
        var config = new ProducerConfig { BootstrapServers = cluster.BootstrapServers, Acks = Acks.All, LingerMs = 0 };
        using var producer = new ProducerBuilder<Null, string>(config).Build();
        await producer.ProduceAsync("orders", new() { Value = "first" });
        return (cluster, watch.Elapsed.TotalMilliseconds);
    }

    private static async Task<double> FirstRecordOfOwnProducerAsync()
    {
        var watch = Stopwatch.StartNew();
        await using var cluster = await TestCluster.StartAsync();
        await cluster.CreateTopicAsync("orders", partitions: 3);
        var broker = IPEndPoint.Parse(cluster.Broker(1).Address);
        using var client =
            new ClusterClient(TcpNetwork.Instance, SystemClock.Instance, [($"{broker.Address}", broker.Port)], "bench");
        using var producer = new Producer(client, new());
        var delivery = await producer.SendAsync("orders", null, "first"u8.ToArray());
        return delivery.Error == Wire.Protocol.ErrorCode.None
            ? watch.Elapsed.TotalMilliseconds
            : throw new IOException($"the record was refused: {delivery.Error}");
    }

    private static async Task<double> InNewProcessAsync()
    {
        var program = Path.Combine(AppContext.BaseDirectory, typeof(TestClusters).Assembly.GetName().Name!);
        var watch = Stopwatch.StartNew();
        using var child =
            Process.Start(new ProcessStartInfo(program, "testcluster --once") { RedirectStandardOutput = true })!;
        var line = await child.StandardOutput.ReadLineAsync();
        var ms = watch.Elapsed.TotalMilliseconds;
        await child.WaitForExitAsync();
        return line is not null && child.ExitCode == 0 ? ms : throw new IOException("the cold process has failed");
    }

    private static void Print(string what, List<double> ms) => Console.WriteLine(
        $"three brokers to the first acknowledged record, {what}: median {Pairs.Median(ms):F0} ms, "
        + $"{ms.Min():F0} to {ms.Max():F0} ms");
}
