using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Hosting;

namespace Reference.Bench;

/// <summary>Gives our ensemble and Apache ZooKeeper the same loads in turns.</summary>
internal static class BesideZooKeeper
{
    private const string Jar = "/usr/share/java/zookeeper.jar";

    /// <summary>Both runtimes compile while they run, and Java's needs this long on two cores.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(20);

    private static readonly Blob Data = Blob.Of(new byte[100]);

    public static async Task<int> RunAsync(string? dir, string program, int rounds, TimeSpan time)
    {
        if (!File.Exists(Jar))
        {
            Console.Error.WriteLine($"{Jar} is missing: install Debian's package zookeeper");
            return 2;
        }
        var prefix = Path.Combine(dir ?? Path.GetTempPath(), $"reference-bench-{Guid.NewGuid():N}");
        using var ours = new ComparedEnsemble($"{prefix}-ours", program, "ensemble", "--config");
        using var apache = new ComparedEnsemble($"{prefix}-apache", "java", "-Xmx1g",
            "-cp", $"{Jar}:/usr/share/java/slf4j-nop.jar", "org.apache.zookeeper.server.quorum.QuorumPeerMain");
        foreach (var ensemble in new[] { ours, apache })
        {
            await PerSecond(ensemble, clients: 3, window: 100, WarmUp, Write);
            await PerSecond(ensemble, clients: 3, window: 100, WarmUp / 4, Read);
        }

        Console.WriteLine($"{"median (range) of " + rounds,-40} {"ours",-32} Apache ZooKeeper");
        await Compare("writes a second, one at a time", e => PerSecond(e, clients: 1, window: 1, time, Write));
        await Compare("writes a second, 30 × 100 in flight", e => PerSecond(e, clients: 30, window: 100, time, Write));
        await Compare("reads a second, 30 × 100 in flight", e => PerSecond(e, clients: 30, window: 100, time, Read));
        await Compare("MB of memory, all three servers", e => Task.FromResult(e.Megabytes));
        await Compare("ms from kill -9 of the leader to a write", TakeoverMs);
        return 0;

        async Task Compare(string what, Func<ComparedEnsemble, Task<double>> measure)
        {
            List<double> first = [], second = [];
            for (var round = 0; round < rounds; round++)
            {
                first.Add(await measure(ours));
                second.Add(await measure(apache));
            }
            Console.WriteLine($"{what,-40} {Summary(first),-32} {Summary(second)}");
        }
    }

    private static Task Write(ZooKeeperClient client, string path) => client.SetDataAsync(path, Data);

    private static Task Read(ZooKeeperClient client, string path) => client.GetDataAsync(path);

    private static string Summary(List<double> values) =>
        $"{values.Order().ElementAt(values.Count / 2):N0} ({values.Min():N0} to {values.Max():N0})";

    private static async Task<double> PerSecond(ComparedEnsemble ensemble, int clients, int window, TimeSpan time,
        Func<ZooKeeperClient, string, Task> request)
    {
        // The first client uses a follower, and the others take the servers in turn.
        var leader = await ensemble.ServeAsync();
        var sessions = await Task.WhenAll(
            Enumerable.Range(leader, clients).Select(n => Connect(ensemble.AddressOf(n % 3 + 1))));
        var measured = new Measurement(Data.Length, []);
        await Task.WhenAll(sessions.SelectMany(session => Enumerable.Range(0, window).Select(async _ =>
        {
            while (measured.Elapsed < time)
            {
                var start = Stopwatch.GetTimestamp();
                await request(session.Client, session.Path);
                measured.Record(start);
            }
        })));
        measured.Stop();
        foreach (var (client, _) in sessions) await client.DisposeAsync();
        return measured.PerSecond;
    }

    private static async Task<double> TakeoverMs(ComparedEnsemble ensemble)
    {
        var leader = await ensemble.ServeAsync();
        var (client, path) = await Connect(ensemble.AddressOf(leader % 3 + 1));
        await using var _ = client;
        var clock = Stopwatch.StartNew();
        ensemble.Kill(leader);
        while (true)
        {
            try
            {
                await Write(client, path);
                return clock.Elapsed.TotalMilliseconds;
            }
            catch (ZooKeeperException e) when (e.Error == ZooKeeperError.ConnectionLoss)
            {
                await client.WaitConnectedAsync(60_000);
            }
        }
    }

    private static async Task<(ZooKeeperClient Client, string Path)> Connect(string address)
    {
        var client = new ZooKeeperClient(new() { Connect = address, SessionTimeoutMs = 30_000 },
            TcpNetwork.Instance, SystemClock.Instance, NullLogger.Instance);
        client.Start();
        await client.WaitConnectedAsync(30_000);
        return (client, await client.CreateAsync("/bench-", Data, CreateMode.PersistentSequential));
    }
}
