using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Reference.Integration.ZooKeeper.Client;

namespace Reference.Integration.Faults;

/// <summary>Tests that incomplete requests can't exhaust a server's memory. The test opens many connections, and sends
/// only the beginning of a large request on each.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class HalfRequests
{
    private const string HeapLimit = "DOTNET_GCHeapHardLimit", HalfGigabyte = "0x20000000";
    private const int Connections = 1000;

    [Theory, Trait("Rule", "LIMIT-REQUEST-1")]
    [InlineData("broker", 99_000_000)]
    [InlineData("ensemble", 1_000_000)]
    public async Task A_server_survives_many_long_requests_that_are_never_completed(string command, int length)
    {
        Environment.SetEnvironmentVariable(HeapLimit, HalfGigabyte);
        await using var all = await OneBroker.StartAsync();
        Environment.SetEnvironmentVariable(HeapLimit, null);
        var port = command == "broker" ? all.Port : all.EnsemblePort;
        var connections = new List<TcpClient>();
        try
        {
            foreach (var sent in (int[])[0, 20_000])
            {
                var bytes = new byte[sizeof(int) + sent];
                BinaryPrimitives.WriteInt32BigEndian(bytes, length);
                for (var i = 0; i < Connections; i++)
                {
                    connections.Add(new TcpClient());
                    await connections[^1].ConnectAsync(IPAddress.Loopback, port);
                    await connections[^1].GetStream().WriteAsync(bytes);
                }
            }
            using var client = all.Client();
            await OneBroker.CreateTopicAsync(client, "t");
            await using var session = await ClientSession.ConnectAsync(all.EnsembleAddress);
            Assert.NotNull(await session.Client.ExistsAsync("/brokers/topics/t"));
        }
        finally
        {
            foreach (var connection in connections) connection.Dispose();
        }
    }
}
