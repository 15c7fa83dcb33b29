using System.Diagnostics;
using Reference.Clients.Kafka;
using Reference.Commands;

namespace Reference.Bench;

/// <summary>Measures how fast a cluster starts, and how much memory and processor time an idle cluster uses.</summary>
public static class Footprint
{
    private static readonly TimeSpan BetweenScrapes = TimeSpan.FromSeconds(5);

    public static async Task<int> RunAsync(string? dir, string program, int times, TimeSpan idle)
    {
        Console.WriteLine($"size of the executable: {new FileInfo(program).Length / 1e6:F1} MB");
        List<double> starts = [];
        // The first start compiles this benchmark's own client, and isn't counted.
        for (var round = 0; round <= times; round++)
        {
            var folder = Path.Combine(dir ?? Path.GetTempPath(), $"reference-bench-{Guid.NewGuid():N}");
            try
            {
                await using var cluster = LocalCluster.OnFreePorts(folder);
                foreach (var process in cluster.Processes) process.Program = program;
                var time = await FirstRecordAsync(cluster);
                if (round > 0) starts.Add(time.TotalMilliseconds);
                if (round == times) await IdleAsync(cluster, idle);
            }
            finally
            {
                Directory.Delete(folder, recursive: true);
            }
        }
        Console.WriteLine($"from the start to the first acknowledged record: median {Pairs.Median(starts):F0} ms, "
            + $"{starts.Min():F0} to {starts.Max():F0} ms");
        return 0;
    }

    /// <summary>Requests the metrics of each process in the cluster every five seconds, as Prometheus would.</summary>
    public static async Task ScrapeAsync(LocalCluster cluster, CancellationToken ending)
    {
        using var http = new HttpClient();
        while (!ending.IsCancellationRequested)
        {
            foreach (var process in cluster.Processes)
                await http.GetByteArrayAsync($"{process.AdminUrl}/metrics", CancellationToken.None);
            await Task.Delay(BetweenScrapes, ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Starts a new cluster and sends one record to a new topic. Returns the time from the cluster's start
    /// until three replicas have stored the record.</summary>
    private static async Task<TimeSpan> FirstRecordAsync(LocalCluster cluster)
    {
        using var client = ClusterProbe.Client(cluster.Bootstrap, "bench");
        using var producer = new Producer(client, new() { RetryBackoffMs = 10 });
        var clock = Stopwatch.StartNew();
        cluster.Start();
        var delivery = await producer.SendAsync("first", null, [1]);
        return delivery.Offset >= 0 ? clock.Elapsed : throw new KafkaException(delivery.Error, "the first record");
    }

    private static async Task IdleAsync(LocalCluster cluster, TimeSpan time)
    {
        using var over = new CancellationTokenSource(time);
        var (before, clock) = (Measurement.CpuSeconds(cluster.Processes), Stopwatch.StartNew());
        await ScrapeAsync(cluster, over.Token);
        var used = (Measurement.CpuSeconds(cluster.Processes) - before) / clock.Elapsed.TotalSeconds;
        Console.WriteLine($"idle, the six processes together use {100 * used:F1} % of a processor core");
        foreach (var process in cluster.Processes)
        {
            using var own = Process.GetProcessById(process.Pid);
            Console.WriteLine($"idle, {process.Name} uses {own.WorkingSet64 / 1e6:F1} MB of memory (at most "
                + $"{own.PeakWorkingSet64 / 1e6:F1} MB)");
        }
    }
}
