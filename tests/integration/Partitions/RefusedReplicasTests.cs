using Reference.Clients.Kafka;
using Reference.Integration.Configuration;
using Reference.Integration.Kafka;
using Reference.Replication;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Partitions;

public sealed class RefusedReplicasTests : ConfiguredCluster
{
    private readonly WarningLog _log = new();

    public RefusedReplicasTests() => Loggers = _log.Factory;

    [Fact, Trait("Rule", "REPL-FETCH-6"), Trait("Tier", "Full")]
    public async Task A_leader_logs_a_refused_follower_once_and_is_unhealthy_while_it_is_out_of_sync()
    {
        var leader = await Start(1);
        await Start(2);
        await Create(leader, "t", [1, 2]);

        await Until(async () => await FetchAsBroker2(leader) == ErrorCode.StaleBrokerEpoch);
        Assert.Contains("no broker epoch", await _log.NextWithAsync("refuses the fetches of broker 2 for t-0"));
        Assert.Null(WhyNotHealthy(1));

        await Stop(2);
        await Until(async () => await FetchAsBroker2(leader) != ErrorCode.None && WhyNotHealthy(1) is not null);
        Assert.Contains("STALE_BROKER_EPOCH", WhyNotHealthy(1));
        while (!_log.IsEmpty) Assert.DoesNotContain("no broker epoch", await _log.NextAsync());

        await Start(2);
        await Until(() => Task.FromResult(WhyNotHealthy(1) is null));
    }

    [Fact, Trait("Rule", "REPL-FETCH-6"), Trait("Tier", "Full")]
    public async Task Both_sides_say_why_a_follower_stays_refused()
    {
        await using var brokers = new BrokersOnLoopback();
        var (leader, follower, id) = (brokers.Start(1), brokers.Start(2), new PartitionId("t", 0));
        await brokers.SetLeader(id, leader: 1, epoch: 0, isr: [1], replicas: [1]);

        await brokers.SetLeader(id, leader: 1, epoch: 1, isr: [1], replicas: [2]);

        await BrokersOnLoopback.Until(() => Said(leader, "of broker 2 for t-0") && Said(follower, "broker 1 refuses"));

        static bool Said(BrokersOnLoopback.OneBroker broker, string text) => broker.Logged.ToArray()
            .Any(line => line?.Contains(text) == true && line.Contains("UNKNOWN_LEADER_EPOCH"));
    }

    /// <summary>Fetches without a broker epoch, as Kafka's brokers do in all but the newest versions.</summary>
    private static async Task<ErrorCode> FetchAsBroker2(KafkaConnection leader)
    {
        var request = FetchOf("t");
        request.ReplicaId = 2;
        request.Topics[0].Partitions[0].CurrentLeaderEpoch =
            (await Describe(leader, "t")).Partitions[0].LeaderEpoch;
        using var response = await leader.Send(Apis.Fetch, request);
        return response.Topics[0].Partitions[0].Error;
    }
}
