using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

/// <summary>In these tests, a broker registers again while one of the controller's writes is in flight.</summary>
public class WriteInFlightTests
{
    private static readonly BrokerId Leader = new(3), Follower = new(2);
    private static readonly PartitionId Partition = new("t", 0);

    private readonly Controller _controller = new(new(new BrokerId(1)));
    private readonly SmallCluster _cluster = new();

    [Fact, Trait("Rule", "CTRL-BROKER-4")]
    public void A_leader_that_the_controller_failed_to_replace_gets_a_new_leader_epoch()
    {
        var idle = IdleController();
        var old = idle.Partitions[Partition].State!;
        var replacement = new PartitionChange(Partition, old with { Leader = Follower }, false, false, [], []);
        var failing = replacement with { Partition = new("other", 0) };
        var writing = idle with { Writes = [new ChangeLeaders([replacement, failing])] };

        var after = _controller.Take(writing, new Wrote(Zxid: 0, MetadataError.BadVersion, FailedIndex: 2)).State;

        var next = Assert.IsType<ChangeLeaders>(Assert.Single(after.Writes)).Changes[0].State;
        Assert.Equal((Leader, old.LeaderEpoch.Next), (next.Leader, next.LeaderEpoch));
    }

    [Fact, Trait("Rule", "CTRL-BROKER-4")]
    public void A_leader_that_returns_before_the_controller_has_replaced_it_gets_a_new_leader_epoch()
    {
        var idle = IdleController();
        var without = idle with { Brokers = idle.Brokers.Remove(Leader), Outboxes = idle.Outboxes.Remove(Leader) };

        var after = _controller.Take(without with { PendingReads = 1 },
            new Found([_cluster.Store.Read(MetadataKey.Broker(Leader))])).State;

        var next = Assert.IsType<ChangeLeaders>(Assert.Single(after.Writes)).Changes[0].State;
        Assert.Equal((Leader, idle.Partitions[Partition].State!.LeaderEpoch.Next), (next.Leader, next.LeaderEpoch));
        Assert.Empty(after.Outboxes[Leader].Orders);
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-4")]
    public void The_controller_drops_its_cached_copy_of_a_broker_znode_after_writing_to_that_znode()
    {
        var writing = IdleController() with { Writes = [new ClearLossReport(Follower, new(0))] };

        var after = _controller.Take(writing, new Wrote(Zxid: 100)).State;

        Assert.DoesNotContain(Follower, after.Brokers.Keys);
    }

    private ControllerState IdleController()
    {
        _cluster.StartAll();
        _cluster.Create(SmallCluster.Topic("t", ImmutableDictionary<string, string?>.Empty, 3, 2, 1));
        return _cluster.Active.State;
    }
}
