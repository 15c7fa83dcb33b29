using System.Text.Json;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Clients;

/// <summary>Tests that ZooKeeper's own shell can read the brokers' znodes.</summary>
[Collection(SharedCluster.Name), Trait("Tier", "Full")]
public sealed class ZkCli(LocalClusterFixture fixture)
{
    /// <summary>Otherwise the shell can announce the connection in the midst of a command's output.</summary>
    internal const string WaitForConnection = "-waitforconnection";

    [InstalledFact(Installed.ZkCli)]
    public async Task The_ZooKeeper_shell_shows_the_brokers_the_controller_and_a_partitions_state()
    {
        await fixture.EnsureServingAsync();
        Assert.Contains("[1, 2, 3]", await RunZkCli("ls", "/brokers/ids"));

        using var controller = Json(await RunZkCli("get", "/controller"));
        Assert.InRange(controller.RootElement.GetProperty("brokerid").GetInt32(), 1, 3);
        Assert.Equal(2, controller.RootElement.GetProperty("version").GetInt32());
        var timestamp = controller.RootElement.GetProperty("timestamp").GetString()!;
        Assert.True(long.Parse(timestamp, System.Globalization.CultureInfo.InvariantCulture) > 0);

        var topic = fixture.NewName("state");
        using var client = ClusterProbe.Client(fixture.Cluster.Bootstrap);
        var created = await new AdminClient(client)
            .CreateTopicsAsync(new CreatableTopic { Name = topic, PartitionCount = 1, ReplicationFactor = 3 });
        Assert.Equal(ErrorCode.None, created[0].Error);
        using var state = Json(await RunZkCli("get", $"/brokers/topics/{topic}/partitions/0/state"));
        Assert.InRange(state.RootElement.GetProperty("leader").GetInt32(), 1, 3);
        Assert.True(state.RootElement.GetProperty("leader_epoch").GetInt32() >= 0);
        Assert.True(state.RootElement.GetProperty("controller_epoch").GetInt32() >= 1);
        Assert.Equal(1, state.RootElement.GetProperty("version").GetInt32());
        Assert.NotEmpty(state.RootElement.GetProperty("isr").EnumerateArray());
    }

    private async Task<string[]> RunZkCli(params string[] command)
    {
        var ran = await Installed.Run(Installed.ZkCli, "",
            [WaitForConnection, "-server", fixture.Cluster.EnsembleAddresses, .. command]);
        Assert.True(ran.ExitCode == 0, ran.StandardOutput + ran.StandardError);
        return ran.StandardOutput.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
    }

    private static JsonDocument Json(string[] printed) =>
        JsonDocument.Parse(Assert.Single(printed, line => line.StartsWith('{')));
}
