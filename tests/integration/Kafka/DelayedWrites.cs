using System.Net;
using System.Text;
using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.ZooKeeper.Client;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Kafka;

/// <summary>Tests that a delayed ZooKeeper write for a deleted topic can't damage a new topic with the same name. In
/// each test, the network holds back a broker's write while a client deletes the topic and creates it again.</summary>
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

    /// <summary>Makes a broker write to ZooKeeper, and delays that write while topic <c>t</c> is deleted and created
    /// again. The delay lasts about a second at most. Returns the final content of the given znode. The callback
    /// <c>causeWrite</c> triggers the write, and the network recognizes the write by the string <c>text</c>.</summary>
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

    /// <summary>Triggers a ZooKeeper write on broker 2, which is the broker with the delayed writes. The method asks
    /// broker 2 to alter the settings of a topic or broker, but lists no changes. Broker 2 reads those settings and
    /// writes them back unchanged.</summary>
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
