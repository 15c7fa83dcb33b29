using System.Diagnostics;
using Confluent.Kafka;
using Reference.Commands;
using Reference.Wire.Messages;
using AdminClient = Reference.Clients.Kafka.AdminClient;

namespace Reference.Bench.Growth;

/// <summary>Produces 1,000 records a second with <c>acks=all</c>, just after much data was written. A record's latency
/// counts from its planned time, so a stall can't hide by delaying the producer.</summary>
internal sealed record SteadyRecords() : Trial("steady", "MB written before", 1000)
{
    private const string Topic = "steady";
    private const int PerSecond = 1000, Seconds = 8, WarmUpSeconds = 6;

    public override async Task<Figure[]> RunAsync(Subject subject, int size, string folder,
        CancellationToken cancellation)
    {
        var (ms, cores) = await MeasureAsync(subject, WarmUpSeconds, size, folder, cancellation);
        return
        [
            new("1,000 records a second: median", "ms", ms[ms.Length / 2], Scaling.Flat),
            new("1,000 records a second: p99", "ms", ms[ms.Length * 99 / 100], Scaling.Flat),
            new("1,000 records a second: all servers", "cores", cores, Scaling.Flat),
        ];
    }

    /// <summary>Returns the latencies in ascending order, and the cores that the servers have used meanwhile.</summary>
    internal static async Task<(double[] Ms, double Cores)> MeasureAsync(Subject subject, int warmUpSeconds,
        int megabytes, string folder, CancellationToken cancellation)
    {
        await using var cluster = subject.Cluster(folder);
        cluster.Start();
        await ClusterProbe.WaitUntilServing(cluster, cancellation);
        using var client = ClusterProbe.Client(cluster.Bootstrap, "bench");
        await new AdminClient(client).CreateTopicsAsync(
            new CreatableTopic { Name = Topic, PartitionCount = 3, ReplicationFactor = 3 });

        using var steady = Producer(cluster, lingerMs: 0);
        Pace(steady, warmUpSeconds, cancellation);
        Fill(cluster, megabytes, cancellation);
        var (cpu, clock) = (Measurement.CpuSeconds(cluster.Processes), Stopwatch.StartNew());
        var ms = Pace(steady, Seconds, cancellation);
        return (ms, (Measurement.CpuSeconds(cluster.Processes) - cpu) / clock.Elapsed.TotalSeconds);
    }

    private static IProducer<Null, byte[]> Producer(LocalCluster cluster, int lingerMs) =>
        new ProducerBuilder<Null, byte[]>(new ProducerConfig
        {
            BootstrapServers = cluster.Bootstrap,
            Acks = Acks.All,
            LingerMs = lingerMs,
            SocketNagleDisable = true,
            EnableBackgroundPoll = false,
            DeliveryReportFields = "none",
        }).Build();

    private static void Fill(LocalCluster cluster, int megabytes, CancellationToken cancellation)
    {
        const int RecordBytes = 10_000, MaxUnderWay = 5000;
        using var producer = Producer(cluster, lingerMs: 5);
        var (message, underWay) = (new Message<Null, byte[]> { Value = new byte[RecordBytes] }, 0);
        for (var left = megabytes * 1_000_000L; left > 0; left -= RecordBytes, underWay++)
        {
            while (underWay >= MaxUnderWay) Poll(producer, cancellation);
            producer.Produce(Topic, message, report => underWay -= Checked(report));
        }
        while (underWay > 0) Poll(producer, cancellation);
    }

    /// <summary>Returns the latencies in milliseconds, in ascending order.</summary>
    private static double[] Pace(IProducer<Null, byte[]> producer, int seconds, CancellationToken cancellation)
    {
        var message = new Message<Null, byte[]> { Value = new byte[100] };
        var (ms, done, clock) = (new double[seconds * PerSecond], 0, Stopwatch.StartNew());
        foreach (var n in Enumerable.Range(0, ms.Length))
        {
            var plannedMs = 1000.0 * n / PerSecond;
            while (clock.Elapsed.TotalMilliseconds < plannedMs) Poll(producer, cancellation);
            producer.Produce(Topic, message, report =>
            {
                ms[n] = clock.Elapsed.TotalMilliseconds - plannedMs;
                done += Checked(report);
            });
        }
        while (done < ms.Length) Poll(producer, cancellation);
        return [.. ms.Order()];
    }

    private static void Poll(IProducer<Null, byte[]> producer, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        producer.Poll(TimeSpan.FromMilliseconds(1));
    }

    private static int Checked(DeliveryReport<Null, byte[]> report) =>
        report.Error.IsError ? throw new InvalidOperationException($"a record wasn't written: {report.Error}") : 1;
}
