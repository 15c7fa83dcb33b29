using Reference.Broker.Connections;
using Reference.Integration.Configuration;
using Reference.Integration.Storage;
using Reference.Replication;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Partitions;

/// <summary>A leader loses its registration and is replaced. It comes back, but the controller is slow to tell it.
/// </summary>
public sealed class StaleRoles : ConfiguredCluster
{
    private const string Lag = "replica.lag.time.max.ms=3000";

    private readonly TaskCompletionSource _mayBeTold = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _holdsOrders;

    [Theory, InlineData(true), InlineData(false), Trait("Rule", "CTRL-REG-10"), Trait("Tier", "Full")]
    public async Task A_broker_that_has_registered_again_serves_no_role_until_it_is_told(bool leavesForItsDisk)
    {
        using var hang = new Hang();
        DiskOf = (id, disk) => id == 1 ? new FaultyDisk(disk) { BeforeUse = hang.BeforeUse } : disk;
        var controller = await Start(2, Lag);
        Intercept = handler => new SlowOrders(this, handler);
        var leader = await Start(1, Lag);
        await Create(controller, "t", [1, 2]);
        await Until(async () => (await Produce(leader, "t", Batches.Of(0, -1, 1000, "kept"))).Error == ErrorCode.None);
        var (parts, before) = (PartsOf(1), PartsOf(1).Cluster.SelfEpoch);

        _holdsOrders = true;
        hang.At("write", "t-0/", ".log");
        if (leavesForItsDisk) _ = Produce(leader, "t", Batches.Of(0, -1, 1000, "stalled"));
        else parts.Session.Leave();
        await UntilLeader(controller, "t", 2);
        hang.Dispose();
        if (!leavesForItsDisk) parts.Session.Return();
        await Until(() => Task.FromResult(parts.Cluster.SelfEpoch > before));
        // The broker accepts connections only a moment after it has registered.
        await Until(async () => await Record.ExceptionAsync(async () => await Describe(await Connect(1), "t")) is null);

        var back = await Connect(1);
        var written = await ReplicationTests.Produce(back, ReplicationTests.Batch(new PartitionId("t", 0), 1, "lost"));
        var offsets = await back.Send(Apis.ListOffsets,
            new ListOffsetsRequest { Topics = [new() { Name = "t", Partitions = [new() { Timestamp = -1 }] }] });
        var read = await Fetch(back, "t");
        _mayBeTold.SetResult();

        Assert.All([written.Error, offsets.Topics[0].Partitions[0].Error, read.Error],
            error => Assert.Equal(ErrorCode.NotLeaderOrFollower, error));
        await Until(async () => (await Describe(controller, "t")).Partitions[0].Isr.Length == 2);
    }

    private sealed class SlowOrders(StaleRoles test, IRequestHandler handler) : IRequestHandler
    {
        public async ValueTask<Message?> Handle(Api api, Message request, Caller caller)
        {
            if (request is LeaderAndIsrRequest && test._holdsOrders) await test._mayBeTold.Task;
            return await handler.Handle(api, request, caller);
        }
    }
}
