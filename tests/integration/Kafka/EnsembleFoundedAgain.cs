using Reference.Hosting;
using Reference.Integration.Operating;
using Reference.Integration.ZooKeeper.Servers;
using static Reference.Integration.Kafka.ClusterSteps;

namespace Reference.Integration.Kafka;

[Trait("Rule", "CTRL-REG-6"), Trait("Tier", "Full")]
public sealed class EnsembleFoundedAgain
{
    [Theory, InlineData(true), InlineData(false)]
    public async Task A_folder_of_an_earlier_cluster_with_the_same_id_and_topic_is_refused(bool hasFoundingFile)
    {
        using var folder = new Hosting.TemporaryFolder();
        await using var ensemble = TestEnsemble.Start();
        foreach (var cluster in (string[])["old", "new"])
        {
            Directory.CreateDirectory(folder.At(cluster));
            File.WriteAllText(folder.At($"{cluster}/meta.properties"), "version=0\nbroker.id=1\ncluster.id=fixed\n");
            await using var broker = await Start(cluster, cluster);
            await broker.CreateAsync("t", [1]);
            await Operator.Until(() => Task.FromResult(File.Exists(folder.At($"{cluster}/t-0/partition.metadata"))));
        }
        if (!hasFoundingFile) File.Delete(folder.At("old/cluster-founding"));

        var refusal = await Assert.ThrowsAsync<UserError>(async () => await (await Start("new", "old")).DisposeAsync());

        Assert.StartsWith($"{folder.At("old")} holds the partitions of an earlier cluster", refusal.Message);
        // As after its znodes were copied to a new ensemble, the id of the topic shows that the folder fits.
        File.Copy(folder.At("new/cluster-founding"), folder.At("old/cluster-founding"), overwrite: true);
        await (await Start("old", "old")).DisposeAsync();

        Task<TestBroker> Start(string cluster, string data) =>
            TestBroker.StartAsync(1, $"{ensemble.Connect}/{cluster}", folder: folder.At(data));
    }

    [Fact]
    public async Task An_added_log_folder_with_only_unknown_topics_is_refused_without_a_founding_file()
    {
        await using var nodes = new Nodes.NodeFiles();
        foreach (var name in (string[])["old", "new"])
        {
            await using var node = await Run(name, nodes.Folder.At(name));
            var topic = new Wire.Messages.CreatableTopic { Name = name, PartitionCount = 1, ReplicationFactor = 1 };
            await Operator.Until(async () => await Record.ExceptionAsync(() => node.Broker!.Topics!.CreateAsync(topic))
                is null && File.Exists(nodes.Folder.At($"{name}/{name}-0/partition.metadata")));
        }
        File.Delete(nodes.Folder.At("old/cluster-founding"));

        var refusal = await Assert.ThrowsAsync<UserError>(
            () => Run("new", $"{nodes.Folder.At("new")},{nodes.Folder.At("old")}"));

        Assert.StartsWith($"{nodes.Folder.At("old")} holds the partitions of an earlier cluster", refusal.Message);

        Task<Broker.KafkaNode> Run(string cluster, string folders)
        {
            nodes.Write(1, "broker,controller", nodes.Voters(1), $"log.dirs={folders}",
                $"metadata.log.dir={nodes.Folder.At($"metadata-{cluster}")}");
            return nodes.RunAsync(1);
        }
    }

    [Fact]
    public async Task A_running_broker_stops_if_its_cluster_id_was_stored_anew_while_it_was_away()
    {
        var network = new CuttableNetwork();
        await using var ensemble = TestEnsemble.Start();
        await using var zooKeeper = await OperatorOf(ensemble);
        await using var broker = await TestBroker.StartAsync(1, ensemble.Connect,
            s => s with { ZooKeeperSessionTimeoutMs = 1000 }, network: network);
        await broker.CreateAsync("t", [1]);
        await LoseSessionAsync();
        network.Heal();
        await Operator.Until(IsRegisteredAsync);

        await LoseSessionAsync();
        var (id, _) = await zooKeeper.Client.GetDataAsync("/cluster/id");
        await zooKeeper.Client.DeleteAsync("/cluster/id");
        await zooKeeper.Client.CreateAsync("/cluster/id", id);
        network.Heal();

        await Operator.Until(async () => broker.Broker.Failed.IsCompleted || await IsRegisteredAsync());
        Assert.False(await IsRegisteredAsync());
        Assert.Contains("founded again", (await Assert.ThrowsAsync<UserError>(() => broker.Broker.Failed)).Message);

        async Task<bool> IsRegisteredAsync() => await zooKeeper.Client.ExistsAsync("/brokers/ids/1") is not null;

        Task LoseSessionAsync()
        {
            network.Cut();
            return Operator.Until(async () => !await IsRegisteredAsync());
        }
    }
}
