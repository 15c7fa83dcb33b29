using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

public class ControllerProgressTests
{
    private static readonly BrokerId Two = new(2);
    private readonly SmallCluster _cluster = new();

    public ControllerProgressTests()
    {
        _cluster.StartAll();
        _cluster.Create(SmallCluster.Topic("t", ImmutableDictionary<string, string?>.Empty, 2, 3));
    }

    private SmallCluster.Node Second => _cluster.Nodes[Two];

    [Fact, Trait("Rule", "CTRL-LIVE-1")]
    public void A_controller_is_elected()
    {
        _cluster.Write(0, new RemoveEntry(MetadataKey.Controller));
        AssertBecomesTrue(ControllerProgress.AControllerIsElected, () => (_cluster.Active.State, _cluster.Store));
    }

    [Fact, Trait("Rule", "CTRL-LIVE-2")]
    public void A_partition_gets_a_live_leader()
    {
        _cluster.Kill(Two);
        _cluster.EndSession(Two);
        AssertBecomesTrue(ControllerProgress.PartitionsGetLeaders, () => _cluster.Store);
    }

    [Fact, Trait("Rule", "CTRL-LIVE-3")]
    public void An_ISR_change_eventually_reaches_a_brokers_metadata_cache()
    {
        _cluster.WriteIsr(new("t", 0), [Two], []);
        var commands = Second.Replicas.ToDictionary(replica => replica.Key, replica => replica.Value.LeaderEpoch);
        AssertBecomesTrue(ControllerProgress.BrokersLearnTheStoredState,
            () => (new BrokerKnowledge(Two, Second.LiveBrokers, Second.Metadata, commands), _cluster.Store));
    }

    [Fact, Trait("Rule", "CTRL-LIVE-4")]
    public void A_topic_marked_for_deletion_is_eventually_deleted()
    {
        _cluster.Write(0, new CreateEntry(MetadataKey.Deletion("t"), EmptyEntry.Instance));
        AssertBecomesTrue(ControllerProgress.DeletionsEnd, () => _cluster.Store);
    }

    [Fact, Trait("Rule", "CTRL-LIVE-5")]
    public void A_DeleteTopics_request_eventually_gets_a_response()
    {
        var call = _cluster.Call(id => new DeleteTopics(id, ["t"], 30_000));
        AssertBecomesTrue(ControllerProgress.ClientsAreAnswered, () => _cluster.Answers.ContainsKey(call) ? 0 : 1);
    }

    [Fact, Trait("Rule", "CTRL-LIVE-6")]
    public void A_rebooted_brokers_data_loss_flag_in_ZooKeeper_is_eventually_cleared()
    {
        _cluster.Kill(Two);
        _cluster.EndSession(Two);
        _cluster.Start(Two, tailKept: false);
        while (Registration() is null) Assert.True(_cluster.Step());
        AssertBecomesTrue(ControllerProgress.LossReportsAreCleared, () => _cluster.Store);
    }

    [Fact, Trait("Rule", "CTRL-LIVE-7")]
    public void A_broker_whose_znode_was_deleted_eventually_registers_again()
    {
        _cluster.Write(0, new RemoveEntry(MetadataKey.Broker(Two)));
        AssertBecomesTrue(ControllerProgress.BrokersRegister, () => (Second.Registration, Registration()));
    }

    private MetadataNode? Registration() => _cluster.Store.Read(MetadataKey.Broker(Two)).Node;

    private void AssertBecomesTrue<T>(ProgressProperty<T> property, Func<T> now)
    {
        Assert.False(property.Holds(now()));
        _cluster.Run();
        Assert.True(property.Holds(now()));
    }
}
