using Reference.Hosting;
using Reference.Integration.Operating;
using Reference.Integration.ZooKeeper.Servers;
using static Reference.Integration.Kafka.ClusterSteps;

namespace Reference.Integration.Kafka;

[Trait("Rule", "CTRL-REG-6"), Trait("Tier", "Full")]
public sealed class EnsembleFoundedAgain
{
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
