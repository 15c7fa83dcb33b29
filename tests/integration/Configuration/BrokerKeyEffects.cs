using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Integration.Storage;
using Reference.Integration.ZooKeeper.Client;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Configuration;

/// <summary>Tests what the keys of one broker's file change for its clients.</summary>
public sealed class BrokerKeyEffects : ConfiguredCluster
{
    [Fact, Trait("Setting", "broker.id"), Trait("Setting", "zookeeper.connect")]
    [Trait("Setting", "zookeeper.session.timeout.ms")]
    public async Task A_broker_registers_where_and_how_its_file_says()
    {
        await Start(7, $"zookeeper.connect=127.0.0.1:{EnsemblePort}/there", "zookeeper.session.timeout.ms=23456");

        await using var session = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}");
        Assert.Equal("7", Assert.Single(await session.Client.GetChildrenAsync("/there/brokers/ids")));
        Assert.Contains("to=23456,", await FourLetters.AskAsync(EnsemblePort, "cons"), StringComparison.Ordinal);
    }

    [Fact, Trait("Setting", "zookeeper.connection.timeout.ms")]
    public async Task A_broker_gives_up_on_an_ensemble_that_is_not_there()
    {
        var error = await Assert.ThrowsAsync<UserError>(() =>
            Start(1, $"zookeeper.connect=127.0.0.1:{Ports.Free()}", "zookeeper.connection.timeout.ms=123"));
        Assert.Contains("within 123 ms", error.Message, StringComparison.Ordinal);
    }

    [Fact, Trait("Setting", "connections.max.idle.ms")]
    public async Task An_idle_connection_is_closed() =>
        await (await Start(1, "connections.max.idle.ms=1000")).Closed.WaitAsync(Limit);

    [Fact, Trait("Setting", "socket.request.max.bytes"), Trait("Setting", "fetch.max.bytes")]
    [Trait("Setting", "max.incremental.fetch.session.cache.slots")]
    public async Task Requests_responses_and_fetch_sessions_have_their_limits()
    {
        var broker = await Start(1,
            "socket.request.max.bytes=2000", "fetch.max.bytes=1024", "max.incremental.fetch.session.cache.slots=1");
        await Create(broker, "t", [1]);
        for (var i = 0; i < 5; i++) await Produce(broker, "t", Batches.Of(0, 0, 5, new string('x', 500)));

        Assert.InRange((await Fetch(broker, "t")).Batches.Length, 500, 1024);
        var opening = FetchOf("t");
        opening.SessionEpoch = 0;
        using var first = await broker.Send(Apis.Fetch, opening);
        using var second = await broker.Send(Apis.Fetch, opening);
        Assert.Equal((true, false), (first.SessionId != 0, second.SessionId != 0));
        await Assert.ThrowsAsync<IOException>(() => Produce(broker, "t", Batches.Of(0, 0, 5, new string('x', 2000))));
    }

    [Fact, Trait("Setting", "num.partitions"), Trait("Setting", "default.replication.factor")]
    [Trait("Setting", "max.partitions.per.topic"), Trait("Setting", "auto.create.topics.enable")]
    [Trait("Setting", "delete.topic.enable")]
    public async Task Topics_are_created_and_deleted_as_the_file_says()
    {
        var broker = await Start(1, "num.partitions: 3", "default.replication.factor 2", "max.partitions.per.topic=4",
            "auto.create.topics.enable=False", "delete.topic.enable=FALSE");

        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await Describe(broker, "t", create: true)).Error);
        Assert.Equal(ErrorCode.InvalidReplicationFactor, (await TryCreate(broker, new() { Name = "t" })).Error);
        Assert.Equal(ErrorCode.InvalidPartitions,
            (await TryCreate(broker, new() { Name = "t", PartitionCount = 5, ReplicationFactor = 1 })).Error);
        await TryCreate(broker, new() { Name = "t", ReplicationFactor = 1 });
        await Until(async () => (await Describe(broker, "t")).Partitions.Length == 3);
        var deleted = await broker.Send(Apis.DeleteTopics, new DeleteTopicsRequest { Names = ["t"] });
        Assert.Equal(ErrorCode.TopicDeletionDisabled, deleted.Topics[0].Error);
    }

    [Fact, Trait("Setting", "replica.high.watermark.checkpoint.interval.ms")]
    public async Task High_watermarks_reach_the_disk_as_often_as_the_file_says()
    {
        var broker = await Start(1, "replica.high.watermark.checkpoint.interval.ms=1");
        await Create(broker, "t", [1]);
        var path = Folder.At("1/replication-offset-checkpoint");
        using var limit = new CancellationTokenSource(Limit);

        for (var end = 1; end <= 15; end++)
        {
            await Produce(broker, "t", Batches.Of(0, 0, 5, "x"));
            await Until(async () =>
                File.Exists(path) && (await File.ReadAllLinesAsync(path, limit.Token)).Contains($"t 0 {end}"));
        }
    }

    [Theory, InlineData("2147483647"), InlineData("9223372036854775807")]
    public async Task A_broker_serves_with_the_longest_times_that_its_file_may_have(string longest)
    {
        var times = ObeyedKeys.All.Where(key => key.Name.EndsWith(".ms", StringComparison.Ordinal)
            && key.Row.Form!.Read(longest) is not null);
        var broker = await Start(1, [.. times.Select(key => key.Name == "group.consumer.heartbeat.interval.ms"
            ? $"{key.Name}={int.MaxValue - 1}"
            : $"{key.Name}={longest}")]);

        await Create(broker, "t", [1]);

        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        Assert.Equal(ErrorCode.None, (await Produce(broker, "t", Batches.Of(0, 0, now, "x"))).Error);
        Assert.NotEmpty((await Fetch(broker, "t")).Batches);
        Assert.False(HasFailed(1));
    }
}
