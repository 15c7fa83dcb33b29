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

        Assert.Equal(("3600000", FromFile), ValueOf("log.retention.ms"));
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
        Assert.Equal(["log.retention.hours", "log.retention.ms"], all["retention.ms"].Synonyms.Select(s => s.Name));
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
