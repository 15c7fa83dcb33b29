using Reference.Broker.Partitions;
using Reference.Integration.Configuration;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Integration.Kafka;

[Trait("Rule", "REPL-FORGET-2")]
public sealed class UpToDateBrokers : ConfiguredCluster
{
    [Fact]
    public async Task A_broker_of_this_release_is_not_legacy_even_while_it_is_down()
    {
        await Start(2);
        await Stop(2);

        await Start(1);

        ICluster cluster = PartsOf(1).Cluster;
        Assert.Equal((false, true), (cluster.IsLegacy(new(2)), cluster.IsLegacy(new(3))));
    }

    [Fact]
    public void A_broker_that_has_registered_again_with_an_older_release_is_legacy()
    {
        BrokerId me = new(1), other = new(2);
        var both = StoredRoster.Empty.UpdatedBy(other, new(5), []).UpdatedBy(me, new(6), []);
        Assert.Equal([me, other], both.UpToDate);

        var downgraded = both with { Vouched = both.Vouched.SetItem(other, 7) };

        Assert.Equal([me], downgraded.UpdatedBy(me, new(6), []).UpToDate);
    }
}
