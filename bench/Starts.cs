using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Commands;
using Reference.Hosting;

namespace Reference.Bench;

/// <summary>Starts new ensembles, and measures how long it takes until all three servers serve clients. The measured
/// time begins when the last server accepts connections.</summary>
/// <remarks>The servers are real processes with ZooKeeper's usual <c>tickTime</c> of 2 s and <c>initLimit</c> of 10
/// ticks. In every second test, the servers start at random moments within 1.5 s.</remarks>
public static class Starts
{
    private const int LongestOffsetMs = 1500;

    /// <summary>How long the benchmark waits for a server to start. This time is longer than <c>initLimit</c>, so that
    /// the benchmark can also measure slow starts.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    /// <summary>Starts a ZooKeeper ensemble several times, and times each start. The stopwatch starts when all servers
    /// accept connections, and stops when all servers serve clients. Returns the exit code 1 if any measured time
    /// exceeds <c>limit</c>.</summary>
    public static async Task<int> RunAsync(string? dir, int times, TimeSpan limit)
    {
        // The first test also compiles this program's client, so it doesn't count.
        await MeasureOnce(dir, new int[LocalCluster.Size]);
        var slowest = new List<double>();
        for (var start = 1; start <= times; start++)
        {
            var longest = start % 2 == 0 ? LongestOffsetMs : 1;
            var offsets = Enumerable.Range(0, LocalCluster.Size).Select(_ => Random.Shared.Next(longest)).ToArray();
            var served = await MeasureOnce(dir, offsets);
            slowest.Add(served.Max());
            var after = string.Join(", ", served.Select(ms => ms.ToString("F0", CultureInfo.InvariantCulture)));
            Console.WriteLine($"start {start}: the servers started after {string.Join(", ", offsets)} ms, and served "
                + $"clients {after} ms after all of them listened");
        }
        var late = slowest.Count(ms => ms > limit.TotalMilliseconds);
        var median = slowest.Order().ElementAt(times / 2);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{times} starts: median {median:F0} ms, at most {slowest.Max():F0} ms, {late} over the limit"));
        return late == 0 ? 0 : 1;
    }

    private static async Task<double[]> MeasureOnce(string? dir, int[] offsets)
    {
        var folder = Path.Combine(dir ?? Path.GetTempPath(), $"reference-start-{Guid.NewGuid():N}");
        var cluster = LocalCluster.OnFreePorts(folder);
        try
        {
            var servers = cluster.Ensemble.ToArray();
            foreach (var server in servers) UseUsualTimes(server.Configuration);
            var clock = Stopwatch.StartNew();
            await Task.WhenAll(servers.Zip(offsets, async (server, offset) =>
            {
                await Task.Delay(offset);
                server.Start();
            }));
            var listened = await Task.WhenAll(servers.Select(server => Until(clock, () => Listens(server.Port))));
            var served = await Task.WhenAll(servers.Select(server => Until(clock, () => Serves(server))));
            return [.. served.Select(ms => Math.Max(0, ms - listened.Max()))];
        }
        finally
        {
            await cluster.DisposeAsync();
            Directory.Delete(folder, recursive: true);
        }
    }

    private static void UseUsualTimes(string configuration)
    {
        var lines = File.ReadAllLines(configuration).Select(line => line.Split('=')[0] switch
        {
            "tickTime" => "tickTime=2000",
            "initLimit" => "initLimit=10",
            "syncLimit" => "syncLimit=5",
            _ => line,
        });
        File.WriteAllLines(configuration, [.. lines]);
    }

    /// <summary>Waits until a condition is true, but not longer than <see cref="MaxWait"/>. Returns the time that the
    /// stopwatch shows after the wait, in milliseconds.</summary>
    private static async Task<double> Until(Stopwatch clock, Func<Task<bool>> holds)
    {
        while (clock.Elapsed < MaxWait && !await holds()) await Task.Delay(5);
        return clock.Elapsed.TotalMilliseconds;
    }

    private static async Task<bool> Listens(int port)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync("127.0.0.1", port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>Returns true if the server reports that it is a leader or a follower, and also answers a read
    /// request.</summary>
    private static async Task<bool> Serves(ClusterProcess server)
    {
        if (await ClusterProbe.ModeOf("127.0.0.1", server.Port) is not ("leader" or "follower")) return false;
        await using var client = new ZooKeeperClient(
            new() { Connect = server.Address, SessionTimeoutMs = 10_000 },
            TcpNetwork.Instance, SystemClock.Instance, NullLogger.Instance);
        client.Start();
        await client.WaitConnectedAsync(10_000);
        return await client.ExistsAsync("/") is not null;
    }
}
