using System.Globalization;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Client;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Faults;

/// <summary>Tests that a server stops if one bit in its log file is wrong. The error message must name the file and the
/// offset.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class FlippedBits
{
    [Fact]
    public async Task A_server_with_a_flipped_bit_in_its_log_stops_and_names_file_and_offset()
    {
        using var folder = new TemporaryFolder();
        string data = folder.At("ensemble"), logs = folder.At("broker");
        Directory.CreateDirectory(data);
        Directory.CreateDirectory(logs);
        File.WriteAllText(Path.Combine(data, "myid"), "1\n");
        var (ensemblePort, brokerPort) = (Ports.Free(), Ports.Free());
        var at = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{ensemblePort}");
        var ensembleConfig = ServerProcess.EnsembleConfig(data, ensemblePort);
        var brokerConfig = ServerProcess.BrokerConfig(1, logs, brokerPort, at);

        await using var ensemble = ServerProcess.Start("ensemble", folder, ensembleConfig);
        await FourLetters.WaitUntilServingAsync(ensemblePort);
        await using (var broker = ServerProcess.Start("broker", folder, brokerConfig))
        {
            await broker.WaitForBrokerAsync(brokerPort);
            using var client =
                ClusterProbe.Client(string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{brokerPort}"));
            var created = await new AdminClient(client)
                .CreateTopicsAsync(new CreatableTopic { Name = "t", PartitionCount = 1, ReplicationFactor = 1 });
            Assert.Equal(ErrorCode.None, created[0].Error);
            using var producer = new Producer(client, new());
            for (var i = 0; i < 5; i++)
                Assert.Equal(ErrorCode.None,
                    (await producer.SendAsync("t", null, "a value of some length"u8.ToArray())).Error);
            await broker.KillAsync();
        }
        var segment = Path.Combine(logs, "t-0", "00000000000000000000.log");
        Flip(segment, 70);
        await using (var broker = ServerProcess.Start("broker", folder, brokerConfig))
            await AssertStopsAsync(broker, segment);

        await using (var session = await ClientSession.ConnectAsync(at))
            for (var i = 0; i < 5; i++) await session.Client.CreateAsync($"/{i}", ClientSession.Bytes("data"));
        await ensemble.KillAsync();
        var log =
            Directory.EnumerateFiles(data, "log.*", SearchOption.AllDirectories).Order(StringComparer.Ordinal).First();
        Flip(log, 70);
        await using (var again = ServerProcess.Start("ensemble", folder, ensembleConfig))
            await AssertStopsAsync(again, log);
    }

    private static void Flip(string file, long offset)
    {
        using var stream = new FileStream(file, FileMode.Open, FileAccess.ReadWrite);
        stream.Position = offset;
        var original = stream.ReadByte();
        stream.Position = offset;
        stream.WriteByte((byte)(original ^ 1));
    }

    private static async Task AssertStopsAsync(ServerProcess process, string file)
    {
        var code = await process.WaitForExitAsync();
        Assert.True(code == 3, $"exit code {code}: {process.Errors}{process.Output}");
        Assert.Contains(file, process.Errors, StringComparison.Ordinal);
        Assert.Matches(@"at offset \d+", process.Errors);
    }
}
