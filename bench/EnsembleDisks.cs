using System.Diagnostics;
using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Commands;
using Reference.Coordination;
using Reference.Hosting;

namespace Reference.Bench;

/// <summary>Stops an ensemble, empties the data folder of one server, and starts all servers again. Then
/// counts the acknowledged writes that are lost.</summary>
public static class EnsembleDisks
{
    private const int Writes = 100;

    /// <summary>Restarts an ensemble several times, and empties one server's data folder at each restart. Returns the
    /// number of acknowledged writes that were lost.</summary>
    public static async Task<int> RunAsync(string folder, bool kill, int times)
    {
        await using var cluster = LocalCluster.OnFreePorts(folder);
        foreach (var server in cluster.Ensemble) server.Start();
        var (written, lost) = (0, 0);
        var clock = Stopwatch.StartNew();
        for (var round = 0; round < times; round++)
        {
            written = await WriteAsync(cluster, written);
            foreach (var server in cluster.Ensemble)
                if (kill) server.Kill();
            await Task.WhenAll(cluster.Ensemble.Select(server => server.StopAsync()).ToArray());
            Empty(cluster.Ensemble.ElementAt(round % LocalCluster.Size));
            foreach (var server in cluster.Ensemble) server.Start();
            lost += written - await VersionAsync(cluster);
        }
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"Ensemble folder missing after {(kill ? "kill -9" : "a normal stop")}, {times} times: {lost} of "
                + $"{written} acknowledged writes are lost, {clock.Elapsed.TotalSeconds / times:F1} s per round"));
        return lost;
    }

    /// <summary>Deletes everything in a server's data folder. Then writes the file <c>myid</c> again, which contains
    /// the server's id.</summary>
    private static void Empty(ClusterProcess server)
    {
        var data = Path.Combine(server.Folder, "data");
        Directory.Delete(data, recursive: true);
        Directory.CreateDirectory(data);
        File.WriteAllText(Path.Combine(data, "myid"), string.Create(CultureInfo.InvariantCulture, $"{server.Id}\n"));
    }

    /// <summary>Changes the data of one znode many times, so that the znode's version shows the number of
    /// writes.</summary>
    private static async Task<int> WriteAsync(LocalCluster cluster, int written)
    {
        await using var client = await ClientAsync(cluster);
        if (written == 0) await client.CreateAsync("/writes", Blob.None);
        for (var write = 1; write <= Writes; write++)
            await client.SetDataAsync("/writes", Blob.Of(Encoding.ASCII.GetBytes($"{written + write}")));
        return written + Writes;
    }

    private static async Task<int> VersionAsync(LocalCluster cluster)
    {
        await using var client = await ClientAsync(cluster);
        await client.SyncAsync("/writes");
        return await client.ExistsAsync("/writes") is { } stat ? stat.Version : 0;
    }

    private static async Task<ZooKeeperClient> ClientAsync(LocalCluster cluster)
    {
        var client = new ZooKeeperClient(new() { Connect = cluster.EnsembleAddresses, SessionTimeoutMs = 10_000 },
            TcpNetwork.Instance, SystemClock.Instance, NullLogger.Instance);
        client.Start();
        await client.WaitConnectedAsync(60_000);
        return client;
    }
}
