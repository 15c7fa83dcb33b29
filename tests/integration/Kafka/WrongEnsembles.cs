using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Integration.Operating;
using Reference.Integration.ZooKeeper.Servers;
using static Reference.Integration.Kafka.ClusterSteps;

namespace Reference.Integration.Kafka;

/// <summary>Tests a broker that has partitions, and meets an ensemble that doesn't know them.</summary>
[Trait("Rule", "CTRL-REG-6"), Trait("Tier", "Full")]
public sealed class WrongEnsembles
{
    [Fact]
    public async Task A_broker_with_partitions_refuses_an_empty_or_foreign_ensemble_and_changes_nothing()
    {
        using var folder = new TemporaryFolder();
        await using var ensemble = TestEnsemble.Start();
        await using var zooKeeper = await OperatorOf(ensemble);
        await using (var own = await TestBroker.StartAsync(1, $"{ensemble.Connect}/own", Patient, folder.Path))
            await own.CreateAsync("t", [1]);
        await (await TestBroker.StartAsync(2, $"{ensemble.Connect}/foreign", Patient)).DisposeAsync();
        var files = FilesIn(folder);

        await AssertRefused("", "is empty");
        await AssertRefused("/missing", "is empty");
        await AssertRefused("/foreign", "belongs to cluster");

        Assert.Equal(files, FilesIn(folder));
        await zooKeeper.Client.SyncAsync();
        Assert.Equal(["foreign", "own", "zookeeper"], (await zooKeeper.Client.GetChildrenAsync("/")).Order());

        // A broker of the same cluster that has no partitions can have stored the id in an empty ensemble.
        var (id, _) = await zooKeeper.Client.GetDataAsync("/own/cluster/id");
        await zooKeeper.Client.SetDataAsync("/foreign/cluster/id", id);
        await AssertRefused("/foreign", "knows none of their topics");

        await using var broker = await TestBroker.StartAsync(1, $"{ensemble.Connect}/own", Patient, folder.Path);
        Assert.Equal("t", Assert.Single((await MetadataAsync(broker.Port)).Topics).Name);

        async Task AssertRefused(string root, string cause)
        {
            var refusal = await Assert.ThrowsAsync<UserError>(() =>
                TestBroker.StartAsync(1, ensemble.Connect + root, Patient, folder.Path));
            Assert.All([cause, folder.Path, "zookeeper.connect"], text => Assert.Contains(text, refusal.Message));
        }
    }

    [Fact]
    public async Task A_running_broker_stops_if_its_next_session_finds_the_cluster_gone()
    {
        var network = new CuttableNetwork();
        await using var ensemble = TestEnsemble.Start();
        await using var zooKeeper = await OperatorOf(ensemble);
        await using var broker = await TestBroker.StartAsync(1, ensemble.Connect,
            s => s with { ZooKeeperSessionTimeoutMs = 1000 }, network: network);
        await broker.CreateAsync("t", [1]);

        network.Cut();
        await Operator.Until(async () => await zooKeeper.Client.ExistsAsync("/brokers/ids/1") is null);
        await zooKeeper.Client.DeleteAsync("/cluster/id");
        network.Heal();

        var refusal =
            await Assert.ThrowsAsync<UserError>(() => broker.Broker.Failed.WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Contains("is empty", refusal.Message);
        Assert.Null(await zooKeeper.Client.ExistsAsync("/cluster/id"));
    }

    private static string[] FilesIn(TemporaryFolder folder) =>
    [
        .. Directory.GetFiles(folder.Path, "*", SearchOption.AllDirectories).Where(f => !f.EndsWith(".lock")).Order()
            .Select(file => $"{file} {Convert.ToHexString(File.ReadAllBytes(file))}"),
    ];
}
