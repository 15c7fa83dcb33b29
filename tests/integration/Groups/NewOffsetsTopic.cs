using Reference.Integration.Kafka;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Groups;

/// <summary>Tests a broker that has the controller's commands for the offsets topic, but not yet its metadata.
/// </summary>
public sealed class NewOffsetsTopic
{
    [Fact, Trait("Rule", "GROUP-LOAD-1")]
    public async Task A_broker_that_knows_only_one_offsets_partition_does_not_coordinate_all_groups()
    {
        await using var ensemble = TestEnsemble.Start();
        await using var broker = await TestBroker.StartAsync(1, ensemble.Connect);
        using var client = TestBroker.Client(broker.Port);
        await client.RefreshAsync([]);
        await broker.Broker.Parts.Partitions.LeaderAndIsr(new()
        {
            Topics =
            [
                new()
                {
                    Name = "__consumer_offsets",
                    Partitions = [new() { ControllerEpoch = 1, Leader = 1, Isr = [1], Replicas = [1] }],
                },
            ],
        });

        var joined = await (await client.ConnectionTo(1)).Send(Apis.JoinGroup, new JoinGroupRequest
        {
            GroupId = "g",
            SessionTimeoutMs = 60_000,
            RebalanceTimeoutMs = 60_000,
            ProtocolType = "consumer",
            Protocols = [new() { Name = "range" }],
        });

        Assert.Equal(ErrorCode.NotCoordinator, joined.Error);
    }
}
