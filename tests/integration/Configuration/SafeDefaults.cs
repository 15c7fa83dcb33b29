using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Storage;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Configuration;

/// <summary>Tests what applies where a file is silent, and Kafka's default could lose records.</summary>
public sealed class SafeDefaults : ConfiguredCluster
{
    private const sbyte Topic = 2, Broker = 4;
    private const string MinInSync = "min.insync.replicas", Factor = "default.replication.factor";
    private const string NoLimit = "9223372036854775807";

    [Theory, Trait("Rule", "LOG-FLUSH-1")]
    [InlineData("", "retention.ms=-1", "1"), InlineData("", "flush.ms=5", NoLimit)]
    [InlineData("log.flush.interval.ms=5", "retention.ms=-1", NoLimit)]
    [InlineData("log.flush.interval.messages=7", "flush.ms=5", "7")]
    [InlineData("log.flush.interval.ms=5", "flush.messages=1", "1")]
    public async Task Flush_messages_is_1_unless_it_or_flush_ms_is_set(string ofFile, string ofTopic, string described)
    {
        var broker = await Start(1, ofFile);

        await Create(broker, "t", [1], ofTopic);

        Assert.Equal(described, await ValueOf(broker, Topic, "t", "flush.messages"));
    }

    [Theory, Trait("Rule", "CTRL-TOPIC-12")]
    [InlineData(1, 1, "1"), InlineData(2, 2, "1"), InlineData(3, 3, "2"), InlineData(4, 3, "2")]
    public async Task A_topic_gets_up_to_three_replicas_and_then_needs_two(int brokers, int replicas, string min)
    {
        var first = await Start(1);
        for (var id = 2; id <= brokers; id++) await Start(id);

        var created = await TryCreate(first, new() { Name = "asked" });

        Assert.Equal(replicas, created.ReplicationFactor);
        Assert.Equal(min, created.Configs!.Single(config => config.Name == MinInSync).Value);
        Assert.Equal(replicas, await ReplicasOf(first, "automatic"));
        Assert.Equal(min, await ValueOf(first, Topic, "automatic", MinInSync));
        Assert.Equal($"{replicas}", await ValueOf(first, Broker, "1", Factor));
        Assert.Equal(min, await ValueOf(first, Broker, "1", MinInSync));
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-12")]
    public async Task The_default_replication_factor_counts_a_known_broker_that_is_down()
    {
        var first = await StartThree();
        await Stop(3);
        await Until(async () => (await first.Send(Apis.Metadata, new MetadataRequest())).Brokers.Length == 2);

        foreach (var topic in (string[])["t", InternalTopics.ConsumerOffsets, InternalTopics.TransactionState])
            Assert.Equal(3, await ReplicasOf(first, topic));
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-12"), Trait("Tier", "Full")]
    public async Task A_single_broker_creates_the_internal_topics()
    {
        var broker = await Start(1);

        Assert.Equal(1, await ReplicasOf(broker, InternalTopics.ConsumerOffsets));
        Assert.Equal(1, await ReplicasOf(broker, InternalTopics.TransactionState));
    }

    [Theory, Trait("Rule", "CTRL-TOPIC-12")]
    [InlineData($"{MinInSync}=1", "1"), InlineData($"{MinInSync}=2", "3"), InlineData($"{Factor}=2", "2")]
    public async Task A_file_that_asks_for_copies_keeps_the_offsets_from_a_single_replica(string line, string replicas)
    {
        var broker = await Start(1, line);

        Assert.Equal(replicas, await ValueOf(broker, Broker, "1", "offsets.topic.replication.factor"));
    }

    [Fact, Trait("Rule", "REPL-ACK-6")]
    public async Task The_leader_of_three_replicas_acknowledges_nothing_alone()
    {
        var leader = await StartThree();
        await Create(leader, "three", [1, 2, 3]);
        await Create(leader, "two", [1, 2]);
        await Create(leader, "lenient", [1, 2, 3], $"{MinInSync}=1");

        await Stop(2);
        await Stop(3);
        foreach (var topic in (string[])["three", "two", "lenient"])
            await Until(async () => (await Describe(leader, topic)).Partitions[0].Isr is [1]);

        Assert.Contains(await Write(leader, "three"),
            (ErrorCode[])[ErrorCode.NotEnoughReplicas, ErrorCode.NotEnoughReplicasAfterAppend]);
        Assert.Equal(ErrorCode.None, await Write(leader, "two"));
        Assert.Equal(ErrorCode.None, await Write(leader, "lenient"));
        Assert.Equal("1", await ValueOf(leader, Topic, "two", MinInSync));
    }

    [Fact, Trait("Rule", "REPL-ACK-6")]
    public async Task A_replica_that_a_move_adds_counts_only_once_the_move_has_ended()
    {
        var leader = await StartThree();
        await Create(leader, "t", [1]);
        await Stop(2);
        await Stop(3);

        await leader.Send(Apis.AlterPartitionReassignments,
            new() { Topics = [new() { Name = "t", Partitions = [new() { Replicas = [1, 2, 3] }] }] });
        await Until(async () => (await Describe(leader, "t")).Partitions[0].Replicas.Length == 3);
        Assert.Equal(ErrorCode.None, await Write(leader, "t"));

        await Start(2);
        await Start(3);
        await Until(async () => (await Describe(leader, "t")).Partitions[0].Isr.Length == 3);
        await Until(async () => (await leader.Send(Apis.ListPartitionReassignments, new())).Topics is []);
        await Stop(2);
        await Stop(3);
        await Until(async () => (await Describe(leader, "t")).Partitions[0].Isr is [1]);
        Assert.NotEqual(ErrorCode.None, await Write(leader, "t"));
    }

    [Theory]
    [InlineData("zookeeper.connect=127.0.0.1:2181")]
    [InlineData("process.roles=controller node.id=1 listeners=CONTROLLER://127.0.0.1:9093 "
        + "controller.listener.names=CONTROLLER controller.quorum.voters=1@127.0.0.1:9093")]
    public void A_file_without_log_dirs_is_refused_with_the_line_to_add(string lines)
    {
        var error = Assert.Throws<UserError>(() => BrokerSettings.From(Properties.Parse("f", lines.Split(' '))));

        Assert.StartsWith("f: log.dirs is missing", error.Message);
        Assert.Contains("log.dirs=/var/lib/kafka/data", error.Message);
    }

    private protected override string[] FileOf(int id) =>
        [.. base.FileOf(id).Where(line => !line.Contains("replication.factor"))];

    private async Task<KafkaConnection> StartThree()
    {
        var first = await Start(1);
        await Start(2);
        await Start(3);
        return first;
    }

    private static async Task<ErrorCode> Write(KafkaConnection leader, string topic) =>
        (await Produce(leader, topic, Batches.Of(0, -1, 1000, "v"))).Error;

    private static async Task<int> ReplicasOf(KafkaConnection broker, string topic)
    {
        await Until(async () => (await Describe(broker, topic, create: true)).Partitions.Length > 0);
        return (await Describe(broker, topic)).Partitions[0].Replicas.Length;
    }

    private static async Task<string?> ValueOf(KafkaConnection broker, sbyte type, string name, string key) =>
        (await broker.Send(Apis.DescribeConfigs,
            new() { Resources = [new() { Type = type, Name = name, Keys = [key] }] })).Results[0].Configs[0].Value;
}
