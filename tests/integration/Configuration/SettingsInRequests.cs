using System.Text;
using Reference.Clients.Kafka;
using Reference.Integration.ZooKeeper.Client;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Configuration;

/// <summary>Tests how requests describe and change settings.</summary>
public sealed class SettingsInRequests : ConfiguredCluster
{
    private const sbyte Topic = 2, Broker = 4, FromFile = 4, FromDefault = 5;

    [Fact]
    public async Task A_broker_describes_every_key_with_its_source_and_without_secrets()
    {
        var broker = await Start(1, "log.retention.hours=1", "num.partitions=1", "num.io.threads=16",
            "ssl.key.password=hunter2", "listener.name.x.plugin.pin=hunter2", "vendor.pin=hunter2");

        var all = await Settings(broker, Broker, "1");

        Assert.Equal((null, FromDefault), ValueOf("log.retention.ms"));
        Assert.Equal(("1", FromFile), ValueOf("log.retention.hours"));
        Assert.Equal(("1", FromFile), ValueOf("num.partitions"));
        Assert.Equal(("16", FromFile), ValueOf("num.io.threads"));
        Assert.Equal(("1048588", FromDefault), ValueOf("message.max.bytes"));
        Assert.Equal((null, FromFile), ValueOf("ssl.key.password"));
        Assert.True(all["ssl.key.password"].IsSensitive);
        Assert.DoesNotContain("hunter2", all.Values.SelectMany(c => c.Synonyms.Select(s => s.Value).Append(c.Value)));

        (string?, sbyte) ValueOf(string name) => (all[name].Value, all[name].Source);
    }

    [Fact]
    public async Task A_topic_describes_all_its_settings_with_the_keys_that_they_come_from()
    {
        var broker = await Start(1, "log.retention.hours=1");
        await Create(broker, "t", [1], "preallocate= FALSE ");

        var all = await Settings(broker, Topic, "t");

        Assert.Equal((36, "false", "3600000"), (all.Count, all["preallocate"].Value, all["retention.ms"].Value));
        Assert.Equal("false: 1 preallocate=false, 5 log.preallocate=false", Line(all["preallocate"]));
        Assert.All(["retention.ms", "segment.ms", "segment.jitter.ms", "flush.ms"],
            name => Assert.Equal((FromDefault, 0), (all[name].Source, all[name].Synonyms.Length)));
    }

    /// <summary>The expected lines follow Kafka's <c>ConfigHelper</c>.</summary>
    [Fact]
    public async Task Values_and_synonyms_are_those_of_Kafka()
    {
        var broker = await Start(1, "log.retention.minutes=2", "log.roll.ms=7", "log.local.retention.ms=9",
            "log.message.timestamp.difference.max.ms=8", "num.io.threads=+4", "log.cleaner.min.cleanable.ratio=1",
            "listener.name.plaintext.max.connections=50", "max.connections=60");
        await Create(broker, "t", [1], "min.cleanable.dirty.ratio=0.0001", "message.timestamp.difference.max.ms=3");
        await Set(broker, Broker, "", "log.retention.ms", "5");
        await Set(broker, Broker, "1", "log.retention.ms", "6");
        await Set(broker, Broker, "1", "leader.replication.throttled.rate", "100");

        var (topic, own) = (await Settings(broker, Topic, "t"), await Settings(broker, Broker, "1"));

        Assert.Equal("6: 2 log.retention.ms=6, 3 log.retention.ms=5, 4 log.retention.minutes=2, "
            + "5 log.retention.hours=168", Line(topic["retention.ms"]));
        Assert.Equal("7: 4 log.roll.ms=7, 5 log.roll.hours=168", Line(topic["segment.ms"]));
        Assert.Equal("9: 4 log.local.retention.ms=9, 5 log.local.retention.ms=-2", Line(topic["local.retention.ms"]));
        Assert.Equal("8: 5 log.message.timestamp.after.max.ms=3600000", Line(topic["message.timestamp.after.max.ms"]));
        Assert.Equal("1.0E-4: 1 min.cleanable.dirty.ratio=1.0E-4, 4 log.cleaner.min.cleanable.ratio=1, "
            + "5 log.cleaner.min.cleanable.ratio=0.5", Line(topic["min.cleanable.dirty.ratio"]));
        Assert.Equal("2: 4 log.retention.minutes=2, 5 log.retention.hours=168", Line(own["log.retention.minutes"]));
        Assert.Equal("168: 5 log.retention.hours=168", Line(own["log.retention.hours"]));
        Assert.Equal("1: 4 node.id=1, 5 node.id=-1", Line(own["node.id"]));
        Assert.Equal("1: 4 broker.id=1, 5 broker.id=-1", Line(own["broker.id"]));
        Assert.Equal("4: 4 num.io.threads=+4, 5 num.io.threads=8", Line(own["num.io.threads"]));
        Assert.Equal("100: 2 leader.replication.throttled.rate=100", Line(own["leader.replication.throttled.rate"]));
        Assert.Equal("50: 4 listener.name.plaintext.max.connections=50, 4 max.connections=60, "
            + "5 max.connections=2147483647", Line(own["listener.name.plaintext.max.connections"]));
        Assert.Equal(("3600000", "1.0"),
            (own["log.message.timestamp.after.max.ms"].Value, own["log.cleaner.min.cleanable.ratio"].Value));
        Assert.Equal(4, own["log.dirs"].Synonyms.Single().Source);
        Assert.All(["log.flush.interval.ms", "log.roll.jitter.ms", "advertised.listeners",
            "inter.broker.listener.name", "zookeeper.connection.timeout.ms"],
            name => Assert.Equal("null: ", Line(own[name])));
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-6")]
    public async Task The_ensemble_holds_values_in_the_spelling_that_older_brokers_read()
    {
        var broker = await Start(1);
        await Create(broker, "t", [1], "min.insync.replicas= +2");
        Assert.Equal(ErrorCode.None, (await Set(broker, Topic, "t", "unclean.leader.election.enable", "True")).Error);
        Assert.Equal(ErrorCode.None, (await Set(broker, Broker, "1", "log.retention.ms", " -5 ")).Error);

        await using var session = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}");
        Assert.Contains("""{"min.insync.replicas":"2","unclean.leader.election.enable":"true"}""",
            await Read("/config/topics/t"), StringComparison.Ordinal);
        Assert.Contains("""{"log.retention.ms":"-1"}""", await Read("/config/brokers/1"), StringComparison.Ordinal);

        async Task<string> Read(string path) =>
            Encoding.UTF8.GetString((await session.Client.GetDataAsync(path)).Data.Memory.Span);
    }

    [Fact]
    public async Task A_change_that_would_have_no_effect_is_refused_with_the_reason()
    {
        var broker = await Start(1, "log.cleaner.min.compaction.lag.ms=10");
        await Create(broker, "t", [1]);
        (sbyte Type, string Key, string Value, string Reason)[] cases =
        [
            (Broker, "queued.max.requests", "4", "no effect here"),
            (Broker, "ssl.key.password", "hunter2", "needs the old passwords"),
            (Broker, "log.retension.ms", "4", "The nearest is log.retention.ms"),
            (Broker, "num.partitions", "4", "restart the broker"),
            (Topic, "remote.storage.enable", "true", "no tiered storage"),
            (Topic, "max.compaction.lag.ms", "9", "must not be larger"),
            (Topic, "retention.ms", new('9', short.MaxValue), "whole number"),
        ];
        foreach (var (type, key, value, reason) in cases)
        {
            var result = await Set(broker, type, type == Topic ? "t" : "1", key, value);
            Assert.NotEqual(ErrorCode.None, result.Error);
            Assert.Contains(reason, result.ErrorMessage, StringComparison.Ordinal);
            Assert.DoesNotContain("hunter2", result.ErrorMessage, StringComparison.Ordinal);
        }
    }

    private static string Line(DescribedConfig config) =>
        $"{config.Value ?? "null"}: {string.Join(", ", config.Synonyms.Select(s => $"{s.Source} {s.Name}={s.Value}"))}";

    private static async Task<AlterConfigsResult> Set(
        KafkaConnection broker, sbyte type, string name, string key, string value) =>
        (await broker.Send(Apis.IncrementalAlterConfigs, new IncrementalAlterConfigsRequest
        {
            Resources = [new() { Type = type, Name = name, Configs = [new() { Name = key, Value = value }] }],
        })).Results[0];

    private static async Task<Dictionary<string, DescribedConfig>> Settings(
        KafkaConnection broker, sbyte type, string name) =>
        (await broker.Send(Apis.DescribeConfigs,
            new DescribeConfigsRequest { Resources = [new() { Type = type, Name = name }], IncludeSynonyms = true }))
        .Results[0].Configs.ToDictionary(config => config.Name);
}
