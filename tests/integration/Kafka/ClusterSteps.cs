using Reference.Broker.Cluster;
using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Integration.Operating;
using Reference.Integration.ZooKeeper.Client;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using Control = Reference.Replication.Controllers;

namespace Reference.Integration.Kafka;

/// <summary>Steps that many tests of a cluster take.</summary>
internal static class ClusterSteps
{
    public const sbyte TopicResource = 2;

    /// <summary>Keeps a busy machine from expiring the broker's session.</summary>
    public static BrokerSettings Patient(BrokerSettings settings) =>
        settings with { ZooKeeperSessionTimeoutMs = 20_000 };

    /// <summary>Gives a test's broker the settings of a file with these lines.</summary>
    public static Func<BrokerSettings, BrokerSettings> FromFile(params string[] lines) => usual =>
    {
        string[] file =
        [
            $"broker.id={usual.BrokerId}", $"log.dirs={usual.LogDir}", $"zookeeper.connect={usual.ZooKeeperConnect}",
            "listeners=PLAINTEXT://127.0.0.1:0", "zookeeper.session.timeout.ms=20000",
            "offsets.topic.num.partitions=4", "offsets.topic.replication.factor=1", .. lines,
        ];
        return BrokerSettings.From(TestSettings.Parse("server.properties", file));
    };

    public static Task<ClientSession> OperatorOf(TestEnsemble ensemble) =>
        ClientSession.ConnectAsync(ensemble.Connect, s => s with { SessionTimeoutMs = 20_000 });

    public static async Task<Control.TopicAssignment> AssignmentAsync(this ZooKeeperClient client, string topic)
    {
        var key = Control.MetadataKey.Topic(topic);
        var (data, stat) = await client.GetDataAsync(key.Path);
        return (Control.TopicAssignment)ZnodeJson.Read(key, data.Memory, stat.Version);
    }

    public static Task<KafkaConnection> ConnectAsync(int port, string host = "127.0.0.1") =>
        KafkaConnection.ConnectAsync(TcpNetwork.Instance, host, port, "test", default);

    public static async Task<MetadataResponse> MetadataAsync(int port, string host = "127.0.0.1")
    {
        using var connection = await ConnectAsync(port, host);
        return await connection.Send(Apis.Metadata, new MetadataRequest { Topics = null });
    }

    public static Task UntilKnowsBrokers(this TestBroker broker, int count) =>
        Operator.Until(async () => (await MetadataAsync(broker.Port)).Brokers.Length == count);

    /// <summary>Asks the controller to create a topic with one partition.</summary>
    public static async Task<CreatableTopicResult> CreateAsync(this TestBroker broker, string topic, int[] replicas,
        params (string Name, string Value)[] settings)
    {
        using var client = TestBroker.Client(broker.Port);
        return (await new AdminClient(client).CreateTopicsAsync(new CreatableTopic
        {
            Name = topic,
            Assignments = [new() { BrokerIds = replicas }],
            Configs = [.. settings.Select(s => new TopicSetting { Name = s.Name, Value = s.Value })],
        }))[0];
    }

    /// <summary>Returns the value that this very broker uses for a setting of a topic.</summary>
    public static async Task<string?> SettingAsync(this TestBroker broker, string topic, string name)
    {
        using var connection = await ConnectAsync(broker.Port);
        var described = await connection.Send(Apis.DescribeConfigs,
            new DescribeConfigsRequest { Resources = [new() { Type = TopicResource, Name = topic }] });
        Assert.Equal(ErrorCode.None, described.Results[0].Error);
        return described.Results[0].Configs.Single(c => c.Name == name).Value;
    }

    public static async Task<AlterConfigsResult> ChangeAsync(this TestBroker broker, string topic, string name,
        string value)
    {
        using var connection = await ConnectAsync(broker.Port);
        var change = new ChangedConfig { Name = name, Value = value };
        var request = new IncrementalAlterConfigsRequest
        {
            Resources = [new() { Type = TopicResource, Name = topic, Configs = [change] }],
        };
        return (await connection.Send(Apis.IncrementalAlterConfigs, request).WaitAsync(TimeSpan.FromSeconds(30)))
            .Results[0];
    }
}
