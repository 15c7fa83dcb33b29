using System.Globalization;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using ConfigResource = Confluent.Kafka.Admin.ConfigResource;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace Reference.Integration.Clients;

/// <summary>Tests that an administrator can change the settings of topics and brokers without restarting a
/// broker.</summary>
[Collection(SharedCluster.Name), Trait("Tier", "Full")]
public sealed class Settings(LocalClusterFixture fixture)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Fact, Trait("Rule", "CTRL-CONFIG-3")]
    public async Task Settings_change_at_once_on_every_broker()
    {
        await fixture.EnsureServingAsync();
        var topic = fixture.NewName("settings");
        using var admin =
            new AdminClientBuilder(new AdminClientConfig { BootstrapServers = fixture.Cluster.Bootstrap }).Build();
        await admin.CreateTopicsAsync([new() { Name = topic, NumPartitions = 3, ReplicationFactor = 3 }]);
        using var producer = new ProducerBuilder<string, byte[]>(
            new ProducerConfig { BootstrapServers = fixture.Cluster.Bootstrap, Acks = Acks.All }).Build();

        await Change(Entry("max.message.bytes", "500", AlterConfigOpType.Set),
            Entry("retention.ms", "77777777", AlterConfigOpType.Set));
        for (var partition = 0; partition < 3; partition++) await Until(partition, ErrorCode.MsgSizeTooLarge);
        Assert.Equal(("500", "77777777"), (await ValueOf("max.message.bytes"), await ValueOf("retention.ms")));

        await Change(Entry("max.message.bytes", null, AlterConfigOpType.Delete),
            Entry("cleanup.policy", "compact", AlterConfigOpType.Append));
        for (var partition = 0; partition < 3; partition++) await Until(partition, ErrorCode.NoError);
        Assert.Equal(("delete,compact", "77777777"), (await ValueOf("cleanup.policy"), await ValueOf("retention.ms")));

        await Replace(Entry("segment.bytes", "1000000"));
        Assert.Equal(("1000000", "delete"), (await ValueOf("segment.bytes"), await ValueOf("cleanup.policy")));
        Assert.NotEqual("77777777", await ValueOf("retention.ms"));

        Assert.Equal(ErrorCode.InvalidConfig, await ErrorOfSetting(topic, "no.such.setting", "1"));
        Assert.Equal(ErrorCode.InvalidConfig, await ErrorOfSetting(topic, "retention.ms", "soon"));
        Assert.Equal(ErrorCode.UnknownTopicOrPart, await ErrorOfSetting(topic + "-not", "retention.ms", "1"));
        Assert.Equal("1000000", await ValueOf("segment.bytes"));

        Task Change(params ConfigEntry[] entries) =>
            admin.IncrementalAlterConfigsAsync(new() { [Resource(topic)] = [.. entries] });

        Task Replace(params ConfigEntry[] entries) =>
            admin.AlterConfigsAsync(new() { [Resource(topic)] = [.. entries] });

        async Task<string> ValueOf(string name) =>
            (await admin.DescribeConfigsAsync([Resource(topic)]))[0].Entries[name].Value;

        async Task<ErrorCode> ErrorOfSetting(string of, string name, string value)
        {
            var e = await Assert.ThrowsAsync<IncrementalAlterConfigsException>(() => admin.IncrementalAlterConfigsAsync(
                new() { [Resource(of)] = [Entry(name, value, AlterConfigOpType.Set)] }));
            return Assert.Single(e.Results).Error.Code;
        }

        async Task Until(int partition, ErrorCode error)
        {
            var deadline = DateTime.UtcNow + Limit;
            while (await Produce(partition) != error)
                Assert.True(DateTime.UtcNow < deadline,
                    $"partition {partition} didn't respond with {error} within {Limit}");
        }

        async Task<ErrorCode> Produce(int partition)
        {
            try
            {
                var delivery = await producer.ProduceAsync(
                    new TopicPartition(topic, partition), new() { Key = "k", Value = new byte[1000] });
                return delivery.Status == PersistenceStatus.Persisted ? ErrorCode.NoError : ErrorCode.Unknown;
            }
            catch (ProduceException<string, byte[]> e)
            {
                return e.Error.Code;
            }
        }
    }

    [Fact, Trait("Rule", "CTRL-CONFIG-3")]
    public async Task A_broker_setting_changes_at_once_on_all_brokers_or_on_one()
    {
        await fixture.EnsureServingAsync();
        var topic = fixture.NewName("defaults");
        using var admin =
            new AdminClientBuilder(new AdminClientConfig { BootstrapServers = fixture.Cluster.Bootstrap }).Build();
        await admin.CreateTopicsAsync([new() { Name = topic, NumPartitions = 1, ReplicationFactor = 3 }]);
        var before = await ValueOf(Resource(topic), "index.interval.bytes");
        try
        {
            await Change("", Entry("log.index.interval.bytes", "5000"));
            await Until(Resource(topic), "5000");
            await Until(Broker("2"), "5000", "log.index.interval.bytes");
            Assert.Equal(ConfigSource.DynamicDefaultBrokerConfig,
                (await admin.DescribeConfigsAsync([Broker("2")]))[0].Entries["log.index.interval.bytes"].Source);

            await Change("2", Entry("log.index.interval.bytes", "6000"));
            await Until(Broker("2"), "6000", "log.index.interval.bytes");
            await Until(Broker("1"), "5000", "log.index.interval.bytes");

            await AssertRefused("", "log.index.interval.bytes", "many");
            await AssertRefused("", "num.partitions", "7");
            Assert.Equal("6000", await ValueOf(Broker("2"), "log.index.interval.bytes"));
        }
        finally
        {
            await Change("2", Entry("log.index.interval.bytes", null, AlterConfigOpType.Delete));
            await Change("", Entry("log.index.interval.bytes", null, AlterConfigOpType.Delete));
        }
        await Until(Broker("2"), before, "log.index.interval.bytes");
        await Until(Resource(topic), before);

        Task Change(string broker, params ConfigEntry[] entries) => AlterAndExpect(broker, entries, ErrorCode.NoError);

        Task AssertRefused(string broker, string name, string value) =>
            AlterAndExpect(broker, [Entry(name, value)], ErrorCode.InvalidRequest);

        // Confluent's client can't send an empty broker name, which stands for all brokers. So the test sends the
        // request itself: to the named broker, or to broker 1.
        async Task AlterAndExpect(string broker, ConfigEntry[] entries, ErrorCode error)
        {
            var target = fixture.Cluster.Brokers
                .Single(b => b.Id == (broker.Length == 0 ? 1 : int.Parse(broker, CultureInfo.InvariantCulture)));
            using var connection =
                await KafkaConnection.ConnectAsync(TcpNetwork.Instance, "127.0.0.1", target.Port, "test", default);
            var answer = await connection.Send(Apis.IncrementalAlterConfigs, new IncrementalAlterConfigsRequest
            {
                Resources =
                [
                    new()
                    {
                        Type = 4,
                        Name = broker,
                        Configs = [.. entries.Select(e => new ChangedConfig
                        {
                            Name = e.Name,
                            Operation = (sbyte)e.IncrementalOperation,
                            Value = e.Value,
                        })],
                    },
                ],
            });
            Assert.Equal((short)error, (short)Assert.Single(answer.Results).Error);
        }

        async Task<string> ValueOf(ConfigResource of, string name) =>
            (await admin.DescribeConfigsAsync([of]))[0].Entries[name].Value;

        async Task Until(ConfigResource of, string value, string name = "index.interval.bytes")
        {
            var deadline = DateTime.UtcNow + Limit;
            while (await ValueOf(of, name) is var actual && actual != value)
                Assert.True(DateTime.UtcNow < deadline,
                    $"{of.Name} still has {name}={actual}, not {value}, after {Limit}");
        }

        static ConfigResource Broker(string name) => new() { Type = ResourceType.Broker, Name = name };
    }

    private static ConfigResource Resource(string topic) => new() { Type = ResourceType.Topic, Name = topic };

    private static ConfigEntry Entry(string name, string? value, AlterConfigOpType operation = AlterConfigOpType.Set) =>
        new() { Name = name, Value = value, IncrementalOperation = operation };
}
