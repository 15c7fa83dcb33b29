using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.ZooKeeper.Client;
using Reference.Integration.ZooKeeper.Server;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Testing;
using Reference.Wire.Jute;

namespace Reference.Integration.Conformance;

public sealed class ZooKeeperConformanceTests
{
    [InstalledFact(Installed.ApacheZooKeeper), Trait("Tier", "Nightly")]
    public async Task Conform_finds_only_known_differences_from_Apache_ZooKeeper_and_cleans_up()
    {
        await using var apache = await ApacheZooKeeper.StartAsync(null, "maxSessionTimeout=60000", "forceSync=no");

        var run = await Installed.Run(ClusterProcess.DefaultProgram, "",
            "conform", apache.Connect, "--conversations", "200", "--timeout", "60");

        Assert.True(run.ExitCode == 0, run.StandardOutput + run.StandardError);
        Assert.Contains("Known departure: wrong passwords", run.StandardOutput, StringComparison.Ordinal);
        var metrics = await FourLetters.AskAsync(RawClient.PortOf(apache.Connect), "mntr");
        Assert.All(["zk_global_sessions\t0\n", "zk_digest_mismatches_count\t0\n"],
            line => Assert.Contains(line, metrics, StringComparison.Ordinal));
        await using var session = await ClientSession.ConnectAsync(apache.Connect);
        Assert.Equal("zookeeper", Assert.Single(await session.Client.GetChildrenAsync("/")));
    }

    [Fact, Trait("Tier", "Nightly")]
    public async Task Conform_does_not_mistake_a_broken_sync_or_auth_for_an_unsupported_feature()
    {
        await using var cluster = await TestCluster.StartAsync(new() { Brokers = 0 });
        using var relay = new TcpListener(IPAddress.Loopback, 0);
        relay.Start();

        var running = Installed.Run(ClusterProcess.OwnProgram, "", "conform", $"{relay.LocalEndpoint}",
            "--protocol", "zookeeper", "--theme", "acls", "--conversations", "1", "--timeout", "60");
        while (relay.AcceptTcpClientAsync() is var next && await Task.WhenAny(next, running) == next)
            _ = RelayWronglyAsync(await next, RawClient.PortOf(cluster.ZooKeeper));

        var report = (await running).StandardOutput;
        Assert.DoesNotContain("Sync", report.Split("Difference")[0], StringComparison.Ordinal);
        Assert.Contains("ours: no error; theirs: NoAuth", report, StringComparison.Ordinal);
    }

    /// <summary>A proxy that corrupts the path length of each sync request, and the password of each auth
    /// request.</summary>
    private static async Task RelayWronglyAsync(TcpClient client, int port)
    {
        using var server = new TcpClient("127.0.0.1", port);
        using var from = client.GetStream();
        _ = server.GetStream().CopyToAsync(from);
        for (var length = new byte[4]; await from.ReadAtLeastAsync(length, 4, throwOnEndOfStream: false) == 4;)
        {
            var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
            await from.ReadExactlyAsync(frame);
            var opcode = (Opcode)BinaryPrimitives.ReadInt32BigEndian(frame.AsSpan(4));
            if (opcode is Opcode.Sync or Opcode.Auth) frame[opcode == Opcode.Sync ? 8 : ^1]++;
            await server.GetStream().WriteAsync((byte[])[.. length, .. frame]);
        }
    }
}
