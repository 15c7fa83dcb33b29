using System.Net;
using System.Text;
using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.ZooKeeper.Client;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Kafka;

/// <summary>Tests that a delayed ZooKeeper write doesn't affect a new topic with the same name as a deleted one. While
/// the network delays a write from broker 2, a client deletes the topic and recreates it with its replica on broker
/// 1.</summary>
[Trait("Rule", "CTRL-DELETE-4")]
public sealed class DelayedWrites
{
    private const sbyte TopicResource = 2, BrokerResource = 4;
    private const int LongestDelayMs = 1000;

    [Fact]
    public async Task A_delayed_ISR_change_does_not_replace_the_leader_of_a_new_topic() => Assert.Contains(
        "\"leader\":1",
        await ReadAfterDelay("\"isr\":[2]", "/brokers/topics/t/partitions/0/state",
            client => Create(client, replicas: [2, 1], "delete")));

    [Fact]
    public async Task A_delayed_change_of_settings_does_not_erase_the_settings_of_a_new_topic() =>
        Assert.Contains("compact", await ReadAfterDelay("config_change_", "/config/topics/t", async client =>
        {
            await Create(client, replicas: [1], "delete");
            while (await Alter(client, TopicResource, "t") == ErrorCode.UnknownTopicOrPartition) await Task.Yield();
        }));

    /// <summary>Tests a ZooKeeper write that arrives late, and returns the final content of <c>znode</c>. The callback
    /// <c>causeWrite</c> makes a broker send a write that contains the string <c>text</c>. The network holds this write
    /// back until the test has deleted and recreated the topic, but for at most about a second.</summary>
    private static async Task<string> ReadAfterDelay(string text, string znode, Func<ClusterClient, Task> causeWrite)
    {
        // The fetch requests of broker 1 never arrive, so broker 2 soon removes broker 1 from each ISR.
        DelayingNetwork fetches = new("broker-1"), write = new(text);
        await using var ensemble = TestEnsemble.Start();
        await using var controller = await TestBroker.StartAsync(1, ensemble.Connect, Adjust, network: fetches);
        using var client = TestBroker.Client(controller.Port);
        var admin = new AdminClient(client);
        await admin.MetadataAsync();
        await using var writer = await TestBroker.StartAsync(2, ensemble.Connect, Adjust, network: write);
        while ((await admin.MetadataAsync()).Brokers.Length < 2) await Task.Yield();
        using var otherClient = TestBroker.Client(controller.Port);
        var writing = causeWrite(otherClient);
        await write.Delayed.Task.WaitAsync(TimeSpan.FromSeconds(60));

        var replacing = ReplaceTopic(client);
        await Task.WhenAny(replacing, Task.Delay(LongestDelayMs));
        write.Released.SetResult();
        await Task.WhenAll(replacing, writing);
        // ZooKeeper carries out the writes of a session in order, so this request waits for the delayed write.
        Assert.Equal(ErrorCode.None, await Alter(client, BrokerResource, "2"));

        fetches.Released.SetResult();
        await using var reader =
            await ClientSession.ConnectAsync(ensemble.Connect, s => s with { SessionTimeoutMs = 20_000 });
        var (data, _) = await reader.Client.GetDataAsync(znode);
        return Encoding.UTF8.GetString(data.Memory.Span);
    }

    private static BrokerSettings Adjust(BrokerSettings settings) =>
        settings with { ReplicaLagTimeMaxMs = 100, ZooKeeperSessionTimeoutMs = 20_000 };

    private static async Task ReplaceTopic(ClusterClient client)
    {
        Assert.Equal(ErrorCode.None, (await new AdminClient(client).DeleteTopicsAsync("t"))[0].Error);
        await Create(client, replicas: [1], "compact");
    }

    private static async Task Create(ClusterClient client, int[] replicas, string cleanupPolicy) =>
        await new AdminClient(client).CreateTopicsAsync(new CreatableTopic
        {
            Name = "t",
            Assignments = [new() { BrokerIds = replicas }],
            Configs = [new() { Name = "cleanup.policy", Value = cleanupPolicy }],
        });

    /// <summary>Sends broker 2 an IncrementalAlterConfigs request that contains no changes. The request makes the
    /// broker read the settings from ZooKeeper and write them back.</summary>
    private static async Task<ErrorCode> Alter(ClusterClient client, sbyte type, string name)
    {
        var request = new IncrementalAlterConfigsRequest { Resources = [new() { Type = type, Name = name }] };
        var connection = await client.ConnectionTo(2);
        return (await connection.Send(Apis.IncrementalAlterConfigs, request)).Results[0].Error;
    }

    /// <summary>Holds back outgoing messages that contain the given text, until the test releases them. Only
    /// connections opened by <see cref="ConnectAsync"/> are affected.</summary>
    private sealed class DelayingNetwork(string text) : INetwork
    {
        private readonly byte[] _text = Encoding.ASCII.GetBytes(text);

        public TaskCompletionSource Delayed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IListener Listen(IPEndPoint endpoint) => TcpNetwork.Instance.Listen(endpoint);

        public async Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
            new Connection(this, await TcpNetwork.Instance.ConnectAsync(host, port, cancellation));

        private sealed class Connection(DelayingNetwork network, IConnection inner) : IConnection
        {
            public IPEndPoint Remote => inner.Remote;

            public ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation) =>
                inner.ReadAsync(buffer, cancellation);

            public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
            {
                if (bytes.Span.IndexOf(network._text) >= 0)
                {
                    network.Delayed.TrySetResult();
                    await network.Released.Task.WaitAsync(cancellation);
                }
                await inner.WriteAsync(bytes, cancellation);
            }

            public void Abort() => inner.Abort();

            public void Dispose() => inner.Dispose();
        }
    }
}
