using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Ensemble;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Wire.Traces;

namespace Reference.Integration.Ensemble;

public sealed class EnsembleTests
{
    [Fact]
    public async Task An_ensemble_survives_the_loss_of_its_leader()
    {
        await using var cluster = new Cluster();
        var leader = await cluster.WaitForLeaderAsync();
        await using var client = await cluster.ConnectClientAsync();
        await client.CreateAsync("/a", Blob.Of("one"u8));

        await cluster.StopAsync(leader);
        await cluster.WaitForLeaderAsync();
        await RetryAsync(() => client.SetDataAsync("/a", Blob.Of("two"u8)));
        cluster.Start(leader);
        await cluster.WaitForLeaderAsync();
        await RetryAsync(() => client.SetDataAsync("/a", Blob.Of("three"u8)));
        await cluster.WaitUntilConvergedAsync();
        Assert.All(cluster.RunningIds, id =>
            Assert.Equal("three", Encoding.UTF8.GetString(cluster.StatusOf(id).Service.Tree.Find("/a")!.Data.Span)));
    }

    [Fact]
    public async Task An_ensemble_keeps_its_data_when_all_servers_restart()
    {
        await using var cluster = new Cluster(s => s with { SnapCount = 50 });
        await cluster.WaitForLeaderAsync();
        await using var client = await cluster.ConnectClientAsync();
        await Task.WhenAll(
            Enumerable.Range(0, 200).Select(i => client.CreateAsync($"/n{i}", Blob.Of([(byte)i]))).ToArray());
        await cluster.WaitUntilConvergedAsync();
        var before = cluster.StatusOf(1).Service;

        foreach (var id in cluster.RunningIds.ToArray()) await cluster.StopAsync(id);
        foreach (var id in cluster.Peers.Keys) cluster.Start(id);
        await cluster.WaitForLeaderAsync();
        await cluster.WaitUntilConvergedAsync();
        Assert.Equal(before.Tree.Hash, cluster.StatusOf(3).Service.Tree.Hash);
    }

    [Fact]
    public async Task A_server_that_missed_many_transactions_gets_the_leaders_snapshot()
    {
        await using var cluster = new Cluster(s => s with { SnapCount = 600 });
        var leader = await cluster.WaitForLeaderAsync();
        var away = cluster.RunningIds.First(id => id != leader);
        await using var client = await cluster.ConnectClientAsync();
        await cluster.StopAsync(away);
        for (var batch = 0; batch < 10; batch++)
            await Task.WhenAll(Enumerable.Range(0, 300)
                .Select(i => EnsureCreatedAsync(client, $"/n{batch}-{i}", new byte[100]))
                .ToArray());

        cluster.Start(away);
        await cluster.WaitForLeaderAsync();
        await EnsureCreatedAsync(client, "/last", []);
        await cluster.WaitUntilConvergedAsync();
        Assert.Equal(3005, cluster.StatusOf(away).Service.Tree.Count);
    }

    /// <summary>Creates a znode, and retries if the connection breaks. Ignores the error <c>NodeExists</c>, because an
    /// earlier attempt may have succeeded.</summary>
    private static async Task EnsureCreatedAsync(ZooKeeperClient client, string path, byte[] data)
    {
        try
        {
            await RetryAsync(() => client.CreateAsync(path, Blob.Of(data)));
        }
        catch (ZooKeeperException e) when (e.Error is ZooKeeperError.NodeExists)
        {
            // An earlier attempt succeeded.
        }
    }

    [Fact]
    public async Task Garbage_on_the_port_between_servers_does_no_harm()
    {
        await using var cluster = new Cluster();
        await cluster.WaitForLeaderAsync();
        byte[][] garbage =
        [
            Encoding.ASCII.GetBytes("GET / HTTP/1.1\r\n\r\n"),
            [255, 255, 255, 255],
            [0, 0, 0, 3, 193, 193, 193],
            [0, 0, 0, 0],
            [0, 0, 1, 0, 1],
        ];
        foreach (var bytes in garbage)
        {
            using var connection = await TcpNetwork.Instance.ConnectAsync("127.0.0.1", cluster.Peers[1].Port, default);
            await connection.WriteAsync(bytes, default);
            if (bytes is not [0, 0, 1, ..]) Assert.True(await IsClosedAsync(connection));
        }
        await using var client = await cluster.ConnectClientAsync();
        await client.CreateAsync("/still", Blob.Of([]));
    }

    [Fact]
    public async Task A_server_does_not_start_if_its_folder_or_port_is_in_use()
    {
        await using var cluster = new Cluster();
        var settings = new EnsembleSettings
        {
            MyId = 1,
            DataDir = cluster.Folder.At("1"),
            Servers = cluster.Peers,
            ClientAddress = cluster.ClientAddresses[1],
        };
        using var same = new FileDisk(settings.DataDir);
        Assert.Contains("in use by process", StartError(settings, same), StringComparison.Ordinal);
        using var other = new FileDisk(cluster.Folder.At("other"));
        Assert.Contains(
            $"port {cluster.Peers[1].Port} is in use", StartError(settings, other), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_trace_replays_to_the_same_effects_and_states_even_if_its_end_is_missing()
    {
        using var traces = new Hosting.TemporaryFolder();
        await using (var cluster = new Cluster(s => s with { Trace = traces.At($"trace{s.MyId}"), SnapCount = 100 }))
        {
            await cluster.WaitForLeaderAsync();
            await using var client = await cluster.ConnectClientAsync();
            await client.CreateAsync("/seq", Blob.Of([]));
            await Task.WhenAll(Enumerable.Range(0, 300).Select(i =>
            {
                var mode = i % 2 == 0 ? CreateMode.PersistentSequential : CreateMode.EphemeralSequential;
                return client.CreateAsync("/seq/n", Blob.None, mode);
            }).ToArray());
            await client.MultiAsync(
                new CreateOperation("/m", Blob.Of([1])), new SetDataOperation("/seq", Blob.Of([2])));
            await client.GetChildrenAsync("/seq");
            await cluster.WaitUntilConvergedAsync();
        }

        foreach (var file in Directory.GetFiles(traces.Path))
        {
            var bytes = await File.ReadAllBytesAsync(file);
            var report = Replay.Run(new MemoryStream(bytes));
            Assert.True(report.Conforms, report.Difference);
            Assert.Equal(["broadcast", "service"], report.Cores.Select(c => c.Kind));
            Assert.Equal(0, report.TornBytes);
            Assert.All(report.Cores, core => Assert.True(core.Steps > 300));

            var cut = Replay.Run(new MemoryStream(bytes, 0, bytes.Length / 2));
            Assert.True(cut.Conforms, cut.Difference);
            Assert.True(cut.Cores[0].Steps < report.Cores[0].Steps);
        }
    }

    private static string StartError(EnsembleSettings settings, FileDisk disk)
    {
        var error = Assert.Throws<UserError>(() =>
            EnsembleServer.Open(settings, TcpNetwork.Instance, disk, SystemClock.Instance, NullLoggerFactory.Instance));
        return error.Message;
    }

    private static async Task<bool> IsClosedAsync(IConnection connection)
    {
        try
        {
            return await connection.ReadAsync(new byte[1], default) == 0;
        }
        catch (IOException)
        {
            return true;
        }
    }

    /// <summary>Sends a request, and repeats it if the connection breaks.</summary>
    internal static async Task RetryAsync(Func<Task> request)
    {
        while (true)
        {
            try
            {
                await request();
                return;
            }
            catch (ZooKeeperException e) when (e.Error is ZooKeeperError.ConnectionLoss)
            {
                await SystemClock.Instance.Delay(20, default);
            }
        }
    }
}
