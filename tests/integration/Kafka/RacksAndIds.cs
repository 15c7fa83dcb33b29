using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Integration.Operating;
using Reference.Wire.Messages;
using static Reference.Integration.Kafka.ClusterSteps;

namespace Reference.Integration.Kafka;

[Trait("Tier", "Full")]
public sealed class RacksAndIds
{
    [Fact, Trait("Rule", "CTRL-SPREAD-2"), Trait("Setting", "broker.rack")]
    public async Task Clients_see_the_racks_and_every_new_partition_is_in_both()
    {
        await using var ensemble = TestEnsemble.Start();
        await using TestBroker one = await Start(1, "a"), two = await Start(2, "a"), three = await Start(3, "b");
        foreach (var broker in new[] { one, two, three }) await broker.UntilKnowsBrokers(3);
        using var client = TestBroker.Client(one.Port);
        var admin = new AdminClient(client);

        await admin.CreateTopicsAsync(new CreatableTopic { Name = "t", PartitionCount = 3, ReplicationFactor = 2 });
        await admin.CreatePartitionsAsync(new CreatePartitionsTopic { Name = "t", Count = 6 });
        await Operator.Until(async () =>
            (await client.RefreshAsync(["automatic"], create: true)).Topics[0].Partitions.Length == 3);

        var metadata = await MetadataAsync(one.Port);
        Assert.Equal(["a", "a", "b"], metadata.Brokers.Select(b => b.Rack));
        Assert.Equal(9, metadata.Topics.SelectMany(t => t.Partitions).Count(p => p.Replicas.Contains(3)));

        Task<TestBroker> Start(int id, string rack) => TestBroker.StartAsync(id, ensemble.Connect,
            FromFile($"broker.rack={rack}", "num.partitions=3", "default.replication.factor=2"));
    }

    [Fact, Trait("Rule", "CTRL-REG-7")]
    [Trait("Setting", "reserved.broker.max.id"), Trait("Setting", "broker.id.generation.enable")]
    public async Task Brokers_without_an_id_get_different_ones_and_keep_them()
    {
        using var folder = new TemporaryFolder();
        await using var ensemble = TestEnsemble.Start();
        var settings = FromFile("reserved.broker.max.id=50");
        await using (var first = await TestBroker.StartAsync(-1, ensemble.Connect, settings, folder.Path))
            Assert.Equal(51, first.Broker.Id);
        Assert.Contains("broker.id=51", File.ReadAllLines(folder.At("meta.properties")));

        await using var second = await TestBroker.StartAsync(-1, ensemble.Connect, FromFile());
        await using var again = await TestBroker.StartAsync(-1, ensemble.Connect, settings, folder.Path);

        await again.UntilKnowsBrokers(2);
        Assert.Equal([51, 1002], (await MetadataAsync(again.Port)).Brokers.Select(b => b.NodeId));
        await Assert.ThrowsAsync<UserError>(() =>
            TestBroker.StartAsync(-1, ensemble.Connect, FromFile("broker.id.generation.enable=false")));
    }
}
