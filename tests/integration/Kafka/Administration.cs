using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Reference.Coordination;
using Reference.Integration.Operating;
using Reference.Wire.Messages;
using static Reference.Integration.Kafka.ClusterSteps;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Integration.Kafka;

/// <summary>Tests the newer requests of administration tools.</summary>
public sealed class Administration
{
    private const sbyte BrokerResource = 4;

    [Fact]
    public async Task A_created_topic_is_described_with_its_id_its_numbers_and_its_typed_settings()
    {
        await using var ensemble = TestEnsemble.Start();
        await using var broker = await TestBroker.StartAsync(1, ensemble.Connect, Patient);
        await broker.UntilKnowsBrokers(1);
        using var connection = await ConnectAsync(broker.Port);

        var created = await broker.CreateAsync("t", [1], ("retention.ms", "5000"));
        var described = await connection.Send(Apis.DescribeConfigs,
            new() { Resources = [new() { Type = TopicResource, Name = "t" }], IncludeDocumentation = true });
        var cluster = await connection.Send(Apis.DescribeCluster, new());

        Assert.NotEqual(Guid.Empty, created.TopicId);
        Assert.Equal((1, (short)1), (created.PartitionCount, created.ReplicationFactor));
        var settings = described.Results[0].Configs;
        Assert.Equal(settings.Select(c => (c.Name, c.Value, c.Source)),
            created.Configs!.Select(c => (c.Name, c.Value, c.Source)));
        Assert.All(settings, c => Assert.False(string.IsNullOrEmpty(c.Documentation)));
        string[] byType =
        [
            "preallocate", "message.format.version", "segment.bytes", "retention.ms", "min.cleanable.dirty.ratio",
            "cleanup.policy",
        ];
        Assert.Equal([1, 2, 3, 5, 6, 7], byType.Select(name => (int)settings.Single(c => c.Name == name).Type));
        Assert.Equal((1, broker.Port), (cluster.ControllerId, Assert.Single(cluster.Brokers).Port));
        Assert.Equal(ErrorCode.MismatchedEndpointType,
            (await connection.Send(Apis.DescribeCluster, new() { EndpointType = 2 })).Error);
    }

    [Fact, Trait("Rule", "CTRL-MOVE-7"), Trait("Rule", "CTRL-LEAD-9")]
    public async Task A_partition_is_reassigned_by_znode_and_librdkafka_elects_its_preferred_leader()
    {
        await using var ensemble = TestEnsemble.Start();
        await using var first = await TestBroker.StartAsync(1, ensemble.Connect, Patient);
        await using var second = await TestBroker.StartAsync(2, ensemble.Connect, Patient);
        await first.UntilKnowsBrokers(2);
        await first.CreateAsync("t", [1]);
        await using var session = await OperatorOf(ensemble);

        const string Znode = "/admin/reassign_partitions";
        foreach (var json in new[] { "no JSON", """{"partitions":[{"topic":"t","partition":0,"replicas":[2,1]}]}""" })
        {
            await session.Client.CreateAsync(Znode, Blob.Wrap(Encoding.UTF8.GetBytes(json)));
            await Operator.Until(async () => await session.Client.ExistsAsync(Znode) is null);
        }
        Assert.Equal("0:[2,1]", $"{await session.Client.AssignmentAsync("t")}");

        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = $"127.0.0.1:{first.Port}" })
            .SetLogHandler((_, _) => { }).Build();
        await admin.ElectLeadersAsync(ElectionType.Preferred, [new("t", 0)]);
        Assert.Equal(2, (await MetadataAsync(second.Port)).Topics[0].Partitions[0].LeaderId);
    }

    [Theory]
    [InlineData(BrokerResource, "sasl.kerberos.min.time.before.relogin", ErrorCode.InvalidRequest)]
    [InlineData(BrokerResource, "listener.name.plaintext.sasl.login.refresh.buffer.seconds", ErrorCode.InvalidRequest)]
    [InlineData(Broker.Cluster.GroupConfigs.ResourceType, "streams.session.timeout.ms", ErrorCode.InvalidConfig)]
    public async Task A_key_that_only_tunes_Kafka_is_checked_stored_and_warned_about(
        sbyte type, string key, ErrorCode refusal)
    {
        using var warnings = new WarningLog();
        await using var ensemble = TestEnsemble.Start();
        await using var broker = await TestBroker.StartAsync(1, ensemble.Connect, Patient, log: warnings.Factory);
        await broker.UntilKnowsBrokers(1);
        using var connection = await ConnectAsync(broker.Port);

        Assert.Equal((refusal, ErrorCode.None), (await Set("many"), await Set("580")));

        Assert.Contains("no effect", await warnings.NextWithAsync(key));
        var described = await connection.Send(Apis.DescribeConfigs,
            new() { Resources = [new() { Type = type, Name = "1", Keys = [key] }] });
        Assert.Equal("580", described.Results[0].Configs[0].Value);

        async Task<ErrorCode> Set(string value) => (await connection.Send(Apis.IncrementalAlterConfigs,
            new() { Resources = [new() { Type = type, Name = "1", Configs = [new() { Name = key, Value = value }] }] }))
            .Results[0].Error;
    }

    [Fact, Trait("Rule", "CTRL-CONFIG-5")]
    public async Task A_broker_setting_takes_effect_at_once_or_is_warned_about_or_is_refused()
    {
        using var warnings = new WarningLog();
        await using var ensemble = TestEnsemble.Start();
        await using var broker = await TestBroker.StartAsync(1, ensemble.Connect, Patient, log: warnings.Factory);
        await broker.UntilKnowsBrokers(1);
        using var connection = await ConnectAsync(broker.Port);

        Assert.Equal(ErrorCode.InvalidRequest, await Set("log.dirs", "/elsewhere"));
        Assert.Equal(ErrorCode.InvalidRequest, await Set("num.io.threads", "many"));
        Assert.Equal(ErrorCode.None, await Set("num.io.threads", "16"));
        Assert.Contains("no effect", await warnings.NextWithAsync("num.io.threads"));
        Assert.Equal(ErrorCode.None, await Set("min.insync.replicas", "2"));
        Assert.Equal(new(2, false), (await broker.Broker.Parts.Controller.StateAsync()).Defaults);
        Assert.Equal(ErrorCode.None, await Set("max.connections.per.ip", "1"));
        await Assert.ThrowsAsync<IOException>(() => ConnectAsync(broker.Port));

        async Task<ErrorCode> Set(string name, string value) => (await connection.Send(Apis.IncrementalAlterConfigs,
            new() { Resources = [new() { Type = BrokerResource, Configs = [new() { Name = name, Value = value }] }] }))
            .Results[0].Error;
    }
}
