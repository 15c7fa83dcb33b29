using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

public class ControllerFenceTests
{
    private static readonly ControllerFence Fence = new();
    private static readonly ControllerSeen Seen = new(3, 10);
    private static readonly BrokerEpoch Mine = new(50);

    private const int StoredEpoch = 4;

    private static ErrorCode ErrorOf(int controllerEpoch, int correlation, long brokerEpoch) => Fence.Check(
        Seen, new StopReplica(new(1), controllerEpoch, new(brokerEpoch), []), correlation, Mine, StoredEpoch).Error;

    [Fact, Trait("Rule", "CTRL-FENCE-4")]
    public void A_broker_does_not_obey_an_earlier_controller()
    {
        Assert.Equal(ErrorCode.StaleControllerEpoch, ErrorOf(2, 11, 50));
        Assert.Equal(ErrorCode.None, ErrorOf(3, 11, 50));
        Assert.Equal(new(4, 1), Fence.Check(Seen, new StopReplica(new(1), 4, Mine, []), 1, Mine, StoredEpoch).Seen);
    }

    [Fact, Trait("Rule", "CTRL-FENCE-5")]
    public void A_broker_refuses_requests_that_name_another_broker_epoch()
    {
        Assert.Equal(ErrorCode.StaleBrokerEpoch, ErrorOf(3, 11, 49));
        Assert.Equal(ErrorCode.StaleBrokerEpoch,
            Fence.Check(Seen, new StopReplica(new(1), 3, Mine, []), 11, BrokerEpoch.Unknown, StoredEpoch).Error);
        // Either a client invented the epoch, or the broker doesn't know its new epoch yet and will get the request
        // again.
        Assert.Equal(ErrorCode.StaleBrokerEpoch, ErrorOf(3, 11, 51));
    }

    [Fact, Trait("Rule", "CTRL-FENCE-6")]
    public void A_broker_refuses_a_controller_epoch_above_ZooKeepers_and_still_obeys_the_real_controller()
    {
        var (error, seen) = Fence.Check(Seen, new StopReplica(new(1), int.MaxValue, Mine, []), 11, Mine, StoredEpoch);
        Assert.Equal(ErrorCode.NotController, error);
        Assert.Equal(Seen, seen);
        Assert.Equal(ErrorCode.None, ErrorOf(4, 1, 50));      // the next real controller is obeyed
    }

    [Fact, Trait("Rule", "CTRL-FENCE-2")]
    public void A_broker_refuses_a_controller_request_that_arrives_out_of_order()
    {
        Assert.Equal(ErrorCode.StaleControllerEpoch, ErrorOf(3, 10, 50));
        Assert.Equal(ErrorCode.None, ErrorOf(4, 1, 50));
    }

    [Fact, Trait("Rule", "CTRL-SEND-3")]
    public void The_first_UpdateMetadata_of_a_controller_epoch_or_broker_epoch_replaces_the_cache()
    {
        UpdateMetadata Update(int epoch, long brokerEpoch) => new(new(1), epoch, new(brokerEpoch), [], []);
        var seen = Fence.Check(Seen, Update(3, 50), 11, Mine, StoredEpoch).Seen;
        Assert.True(Fence.ReplacesAll(Seen, Update(3, 50)));
        Assert.False(Fence.ReplacesAll(seen, Update(3, 50)));
        Assert.True(Fence.ReplacesAll(seen, Update(4, 50)));
        Assert.True(Fence.ReplacesAll(seen, Update(3, 60)));
    }
}
