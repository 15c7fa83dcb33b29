using Reference.Broker.Cluster;
using Reference.Clients.Kafka;
using Reference.Integration.Configuration;
using Reference.Integration.Kafka;
using Reference.Integration.ZooKeeper.Client;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Quotas;

/// <summary>Tests the limits on connections that change while a broker runs.</summary>
[Trait("Rule", "SEC-QUOTA-8")]
public sealed class ChangingLimits : ConfiguredCluster
{
    private const string PerIp = "max.connections.per.ip", Overrides = "max.connections.per.ip.overrides";

    [Fact]
    public async Task A_connection_limit_that_would_lock_out_all_clients_is_refused()
    {
        var broker = await Start(1);
        string[][] changes =
        [
            [$"{PerIp}=0"], [$"{PerIp}=0", $"{Overrides}=127.0.0.1:0"], ["max.connections=0"], ["max.connections=1"],
            ["max.connections=2"], ["listener.name.plaintext.max.connections=0"], [$"{Overrides}=127.0.0.1"],
        ];

        foreach (var change in changes)
            foreach (var name in (string[])["", "1"])
                Assert.Equal((change, ErrorCode.InvalidRequest), (change, await Alter(broker, name, change)));
        await Connect(1);
    }

    [Fact]
    public async Task Per_IP_connection_overrides_apply_at_once_and_cannot_be_deleted_if_that_bars_all()
    {
        var broker = await Start(1);

        Assert.Equal(ErrorCode.None, await Alter(broker, "", $"{Overrides}=127.0.0.1:100"));
        Assert.Equal(ErrorCode.None, await Alter(broker, "1", $"{PerIp}=0"));
        await Connect(1);
        Assert.Equal(ErrorCode.InvalidRequest, await Alter(broker, "", Overrides));
        Assert.Equal(ErrorCode.None, await Alter(broker, "", $"{Overrides}=127.0.0.2:100"));
        await Assert.ThrowsAsync<IOException>(() => Connect(1));
    }

    [Fact]
    public async Task The_limit_of_a_listener_changes_at_once()
    {
        const string Key = "listener.name.plaintext.max.connections";
        var broker = await Start(1, "listeners=IN://127.0.0.1:0,PLAINTEXT://127.0.0.1:0",
            "listener.security.protocol.map=IN:PLAINTEXT,PLAINTEXT:PLAINTEXT", "inter.broker.listener.name=IN");

        Assert.Equal(ErrorCode.None, await Alter(broker, "1", $"{Key}=0"));
        await Assert.ThrowsAsync<IOException>(() => Connect(1));
        var shown = await broker.Send(Apis.DescribeConfigs, new() { Resources = [new() { Type = 4, Name = "1" }] });
        Assert.Equal("0", shown.Results[0].Configs.Single(setting => setting.Name == Key).Value);
        Assert.Equal(ErrorCode.None,
            await Alter(broker, "1", Key, "listener.name.plaintext.max.connection.creation.rate=100"));
        await Connect(1);
        Assert.Equal(ErrorCode.InvalidRequest, await Alter(broker, "1", "listener.name.none.max.connections=9"));
    }

    [Theory, InlineData(PerIp), InlineData("max.connections")]
    public async Task A_stored_connection_limit_that_would_lock_out_all_clients_is_ignored(string key)
    {
        using var log = new WarningLog();
        Loggers = log.Factory;
        await using (var ensemble = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}"))
            await EntityConfigs.WriteAsync(ensemble.Client, "brokers/<default>", config => config.SetItem(key, "0"));

        await Start(1);

        Assert.Contains($"{key}=0", await log.NextWithAsync("ignores"));
    }

    [Fact, Trait("Rule", "SEC-QUOTA-5")]
    public async Task A_topic_that_is_created_by_asking_for_it_counts_as_a_mutation()
    {
        await using var it = await QuotaBroker.StartAsync("num.partitions=6", "auto.create.topics.enable=true");
        await it.SetAsync("client-id=maker", "controller_mutation_rate", 0.0005);
        using var maker = await it.ConnectAsync("maker");

        await Until(async () => (await Describe(maker, "first", create: true)).Error == ErrorCode.None);
        var refused = await maker.Send(Apis.Metadata,
            new() { Topics = [new() { Name = "second" }, new() { Name = "t" }], AllowAutoTopicCreation = true });

        Assert.Equal([ErrorCode.LeaderNotAvailable, ErrorCode.None], refused.Topics.Select(topic => topic.Error));
        Assert.True(refused.ThrottleTimeMs > 0);
        Assert.Equal(ErrorCode.None, (await TryCreate(it.Admin, new() { Name = "second" })).Error);
    }

    /// <summary>Each change is <c>key=value</c>, or a key to remove.</summary>
    private static async Task<ErrorCode> Alter(KafkaConnection broker, string name, params string[] changes)
    {
        IncrementalAlterConfigsRequest request = new() { Resources = [new() { Type = 4, Name = name }] };
        foreach (var parts in changes.Select(change => change.Split('=')))
            request.Resources[0].Configs =
            [
                .. request.Resources[0].Configs,
                new() { Name = parts[0], Value = parts.ElementAtOrDefault(1), Operation = (sbyte)(2 - parts.Length) },
            ];
        return (await broker.Send(Apis.IncrementalAlterConfigs, request)).Results[0].Error;
    }
}
