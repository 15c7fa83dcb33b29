using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Servers;

namespace Reference.Integration.Faults;

/// <summary>Tests mistakes that an operator can correct, such as a wrong configuration. The server must print one line
/// of advice, and stop with exit code 2.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class WrongStarts
{
    [Theory]
    [InlineData("ensemble", "syncLimit=many", "whole number")]
    [InlineData("broker", "min.insync.replicas=-1", "whole number")]
    [InlineData("broker", "listeners=PLAINTEXT://a b:1", "host:9092")]
    public async Task A_server_rejects_a_wrong_configuration_and_gives_advice(
        string command, string line, string advice)
    {
        using var folder = new TemporaryFolder();
        string[] rest = command == "ensemble"
            ? ServerProcess.EnsembleConfig(Data(folder), Ports.Free())
            : ServerProcess.BrokerConfig(1, Data(folder), Ports.Free(), "127.0.0.1:1");
        await using var process = ServerProcess.Start(command, folder, [.. rest, line]);
        await AssertRefusedAsync(process, line.Split('=')[0], advice);
    }

    [Fact]
    public async Task A_server_id_must_not_be_negative()
    {
        using var folder = new TemporaryFolder();
        await using var process = ServerProcess.Start(["ensemble", "--id=-1"], folder,
            ServerProcess.EnsembleConfig(Data(folder), Ports.Free()));
        await AssertRefusedAsync(process, "-1", "at least 0");
    }

    [Theory]
    [InlineData("ensemble")]
    [InlineData("broker")]
    public async Task A_server_does_not_start_if_its_port_is_in_use(string command)
    {
        using var folder = new TemporaryFolder();
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var taken = ((IPEndPoint)listener.LocalEndpoint).Port;
        var ensemblePort = Ports.Free();
        using var other = new TemporaryFolder();
        await using var ensemble =
            ServerProcess.Start("ensemble", other, ServerProcess.EnsembleConfig(Data(other), ensemblePort));
        await FourLetters.WaitUntilServingAsync(ensemblePort);
        var config = command == "ensemble"
            ? ServerProcess.EnsembleConfig(Data(folder), taken)
            : ServerProcess.BrokerConfig(1, Data(folder), taken, AddressOf(ensemblePort));
        await using var process = ServerProcess.Start(command, folder, config);
        await AssertRefusedAsync(process, taken.ToString(CultureInfo.InvariantCulture), "in use");
    }

    [Fact]
    public async Task A_server_does_not_start_if_its_folder_is_in_use_or_belongs_to_another_server()
    {
        using var folder = new TemporaryFolder();
        var (ensemblePort, brokerPort) = (Ports.Free(), Ports.Free());
        Directory.CreateDirectory(folder.At("broker"));
        await using var ensemble =
            ServerProcess.Start("ensemble", folder, ServerProcess.EnsembleConfig(Data(folder), ensemblePort));
        await FourLetters.WaitUntilServingAsync(ensemblePort);
        await using var broker = ServerProcess.Start(
            "broker", folder, ServerProcess.BrokerConfig(1, folder.At("broker"), brokerPort, AddressOf(ensemblePort)));
        await broker.WaitForBrokerAsync(brokerPort);

        var config = ServerProcess.EnsembleConfig(Data(folder), Ports.Free());
        await using (var second = ServerProcess.Start("ensemble", folder, config))
            await AssertRefusedAsync(second, Data(folder), ensemble.Pid.ToString(CultureInfo.InvariantCulture));
        config = ServerProcess.BrokerConfig(2, folder.At("broker"), Ports.Free(), AddressOf(ensemblePort));
        await using (var second = ServerProcess.Start("broker", folder, config))
            await AssertRefusedAsync(second, folder.At("broker"), broker.Pid.ToString(CultureInfo.InvariantCulture));

        await broker.KillAsync();
        config = ServerProcess.BrokerConfig(2, folder.At("broker"), Ports.Free(), AddressOf(ensemblePort));
        await using (var stranger = ServerProcess.Start("broker", folder, config))
            await AssertRefusedAsync(stranger, folder.At("broker"), "broker 1");
        await ensemble.KillAsync();
        File.WriteAllText(Path.Combine(Data(folder), "myid"), "2\n");
        config = ServerProcess.EnsembleConfig(Data(folder), Ports.Free());
        await using (var stranger = ServerProcess.Start("ensemble", folder, config))
            await AssertRefusedAsync(stranger, Data(folder), "1");
    }

    private static string AddressOf(int port) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}");

    private static string Data(TemporaryFolder folder)
    {
        var data = folder.At("data");
        if (Directory.Exists(data)) return data;
        Directory.CreateDirectory(data);
        File.WriteAllText(Path.Combine(data, "myid"), "1\n");
        return data;
    }

    private static async Task AssertRefusedAsync(ServerProcess process, params string[] expectedTexts)
    {
        var code = await process.WaitForExitAsync();
        Assert.True(code == 2, $"exit code {code}: {process.Errors}{process.Output}");
        var line = Assert.Single(process.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        foreach (var name in expectedTexts) Assert.Contains(name, line, StringComparison.Ordinal);
    }
}
