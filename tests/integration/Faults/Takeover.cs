using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Integration.ZooKeeper.Client;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Faults;

/// <summary>Tests that another broker takes over when the controller is killed, without waiting for the killed broker's
/// ZooKeeper session to expire.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class Takeover
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    [Fact, Trait("Rule", "CTRL-DOUBT-1"), Trait("Rule", "CTRL-SEAT-5")]
    public async Task A_killed_leader_and_controller_is_replaced_before_its_session_ends()
    {
        var folder = Directory.CreateTempSubdirectory("takeover-").FullName;
        await using var cluster = LocalCluster.OnFreePorts(folder);
        foreach (var broker in cluster.Brokers)
        {
            var text = await File.ReadAllTextAsync(broker.Configuration);
            await File.WriteAllTextAsync(broker.Configuration,
                text.Replace("session.timeout.ms=1000", "session.timeout.ms=40000", StringComparison.Ordinal));
        }
        cluster.Start();
        using var timeout = new CancellationTokenSource(Limit);
        await ClusterProbe.WaitUntilServing(cluster, timeout.Token);
        using var client = ClusterProbe.Client(cluster.Bootstrap);
        var admin = new AdminClient(client);
        var created =
            await admin.CreateTopicsAsync(new CreatableTopic { Name = "t", PartitionCount = 3, ReplicationFactor = 3 });
        Assert.Equal(ErrorCode.None, created[0].Error);

        var metadata = await admin.MetadataAsync(["t"]);
        var controller = cluster.Brokers.Single(b => b.Id == metadata.ControllerId);
        using var producer = new Producer(client, new());
        for (var p = 0; p < 3; p++) Assert.Equal(ErrorCode.None, (await producer.SendAsync("t", null, [1], p)).Error);
        controller.Kill();
        await controller.Ended;
        for (var p = 0; p < 3; p++)
        {
            var delivery = await producer.SendAsync("t", null, [2], p).WaitAsync(Limit);
            Assert.Equal((ErrorCode.None, 1L), (delivery.Error, delivery.Offset));
        }

        await using (var session = await ClientSession.ConnectAsync(cluster.EnsembleAddresses))
            Assert.NotNull(await session.Client.ExistsAsync($"/brokers/ids/{controller.Id}"));
        foreach (var process in cluster.Processes) process.Kill();
        await Task.WhenAll(cluster.Processes.Select(p => p.Ended).ToArray());
        Directory.Delete(folder, recursive: true);
    }
}
