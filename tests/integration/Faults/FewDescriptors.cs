using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Reference.Clients.Kafka;
using Reference.Integration.ZooKeeper.Client;
using Reference.Integration.ZooKeeper.Servers;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Integration.Faults;

/// <summary>Tests servers that run out of file descriptors. A server must keep running, and accept new clients when
/// descriptors are free again.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class FewDescriptors
{
    private const int SpareDescriptors = 60;       // descriptors that the server may open after the limit is set
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Fact, Trait("Rule", "LIMIT-ACCEPT-1"), Trait("Rule", "LIMIT-ACCEPT-2")]
    public async Task A_broker_refuses_clients_and_serves_again_when_descriptors_are_free()
    {
        await using var all = await OneBroker.StartAsync();
        using (var client = all.Client())
        {
            await OneBroker.CreateTopicAsync(client, "t");
            using var producer = new Producer(client, new());
            Assert.Equal(ErrorCode.None, (await producer.SendAsync("t", null, "before"u8.ToArray())).Error);
            await ExhaustDescriptorsAsync(all.Broker, all.Port, async () =>
            {
                // The broker still serves the client that is connected, and can open its own files.
                Assert.Equal(ErrorCode.None, (await producer.SendAsync("t", null, "meanwhile"u8.ToArray())).Error);
            });
        }
        using var later = all.Client();
        using var again = new Producer(later, new());
        var sent = await again.SendAsync("t", null, "after"u8.ToArray());
        Assert.Equal((ErrorCode.None, 2L), (sent.Error, sent.Offset));
    }

    [Fact, Trait("Rule", "LIMIT-ACCEPT-1"), Trait("Rule", "LIMIT-ACCEPT-2")]
    public async Task An_ensemble_server_refuses_clients_and_serves_again_when_descriptors_are_free()
    {
        await using var all = await OneBroker.StartEnsembleAsync([]);
        await using (var session = await ClientSession.ConnectAsync(all.EnsembleAddress))
        {
            await ExhaustDescriptorsAsync(all.Ensemble, all.EnsemblePort, async () =>
                await session.Client.CreateAsync("/meanwhile", default).WaitAsync(Limit));
        }
        await FourLetters.WaitUntilServingAsync(all.EnsemblePort);
        await using var later = await ClientSession.ConnectAsync(all.EnsembleAddress);
        Assert.NotNull(await later.Client.ExistsAsync("/meanwhile"));
    }

    /// <summary>Lowers the server's limit of open files, and connects clients until the server refuses them. Then runs
    /// the given action, and disconnects the clients.</summary>
    private static async Task ExhaustDescriptorsAsync(ServerProcess server, int port, Func<Task> meanwhile)
    {
        var limit = Directory.GetFiles($"/proc/{server.Pid}/fd").Length + SpareDescriptors;
        string[] arguments = ["--pid", $"{server.Pid}", $"--nofile={limit}:{limit}"];
        using (var limiting = Process.Start("prlimit", arguments))
        {
            await limiting.WaitForExitAsync();
            Assert.Equal(0, limiting.ExitCode);
        }
        var connections = new List<TcpClient>();
        try
        {
            for (var i = 0; i < 3 * SpareDescriptors; i++) connections.Add(await TryConnectAsync(port));
            await server.WaitForOutputAsync("LimitNOFILE");
            await meanwhile();
        }
        finally
        {
            foreach (var connection in connections) connection.Dispose();
        }
        Assert.Single(server.Output.Split('\n'), line => line.Contains("LimitNOFILE", StringComparison.Ordinal));
    }

    private static async Task<TcpClient> TryConnectAsync(int port)
    {
        var client = new TcpClient();
        try
        {
            await client.ConnectAsync(IPAddress.Loopback, port);
        }
        catch (SocketException)
        {
            // The server refused the connection.
        }
        return client;
    }
}
