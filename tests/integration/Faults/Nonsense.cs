using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Commands;
using Reference.Hosting;
using Reference.Integration.Storage;
using Reference.Integration.ZooKeeper.Client;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Faults;

/// <summary>Sends meaningless bytes to each port of a running cluster. The cluster must continue to serve its other
/// clients.</summary>
[Collection(SharedCluster.Name), Trait("Tier", "Full")]
public sealed class Nonsense(LocalClusterFixture fixture)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    public static TheoryData<string, string> PortsAndNonsense
    {
        get
        {
            var data = new TheoryData<string, string>();
            foreach (var port in new[] { "Kafka", "ZooKeeper", "peer" })
                foreach (var nonsense in new[] { "garbage", "oversized", "negative", "truncated" })
                    data.Add(port, nonsense);
            return data;
        }
    }

    [Theory]
    [MemberData(nameof(PortsAndNonsense))]
    public async Task A_server_closes_only_the_connection_that_sends_meaningless_bytes(string port, string nonsense)
    {
        await fixture.EnsureServingAsync();
        using var kafka = await KafkaConnection.ConnectAsync(
            TcpNetwork.Instance, "127.0.0.1", fixture.Cluster.Brokers.First().Port, "test", default);
        await using var session = await ClientSession.ConnectAsync(fixture.Cluster.EnsembleAddresses,
            s => s with { SessionTimeoutMs = 30_000 });
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port switch
        {
            "Kafka" => fixture.Cluster.Brokers.First().Port,
            "ZooKeeper" => fixture.Cluster.Ensemble.First().Port,
            _ => fixture.Cluster.Ensemble.First().Port + 100,
        });
        var stream = client.GetStream();
        await stream.WriteAsync(nonsense switch
        {
            "garbage" => [0, 0, 0, 40, .. Enumerable.Repeat((byte)0xC3, 40)],
            "oversized" => Length(int.MaxValue),
            "negative" => Length(-7),
            _ => [.. Length(100), 1, 2, 3],
        });
        if (nonsense == "truncated") client.Client.Shutdown(SocketShutdown.Send);
        await WaitUntilClosedAsync(stream);

        using var answer = await kafka.Send(Apis.Metadata, new() { Topics = [] }).WaitAsync(Limit);
        Assert.NotEmpty(answer.Brokers);
        Assert.NotNull(await Retry(() => session.Client.ExistsAsync("/brokers")));
        Assert.All(fixture.Cluster.Processes, p => Assert.True(p.IsRunning, p.Name));
    }

    [Fact]
    public async Task A_broker_rejects_a_corrupt_batch_and_appends_nothing()
    {
        var topic = fixture.NewName("corrupt");
        using var client = ClusterProbe.Client(fixture.Cluster.Bootstrap);
        var admin = new AdminClient(client);
        var created = await admin.CreateTopicsAsync(
            new CreatableTopic { Name = topic, PartitionCount = 1, ReplicationFactor = 3 });
        Assert.Equal(ErrorCode.None, created[0].Error);
        using var producer = new Producer(client, new());
        Assert.Equal(ErrorCode.None, (await producer.SendAsync(topic, null, "right"u8.ToArray())).Error);
        var end = await admin.OffsetAsync(topic, 0, -1);

        var batch = Batches.Of(0, -1, 1_700_000_000_000, "a value", "another");
        batch[^3] ^= 1;
        var error = ErrorCode.NotLeaderOrFollower;
        for (var attempt = 0; attempt < 50 && error == ErrorCode.NotLeaderOrFollower; attempt++)
        {
            // The leader may have changed, because on a slow machine a broker's session may expire.
            await client.RefreshAsync([topic]);
            var (host, port) = client.Brokers[client.LeaderOf(topic, 0)];
            using var leader = await KafkaConnection.ConnectAsync(TcpNetwork.Instance, host, port, "test", default);
            using var answer = await leader.Send(Apis.Produce, new()
            {
                Acks = -1,
                TimeoutMs = 30_000,
                Topics = [new() { Name = topic, Partitions = [new() { Records = new(batch) }] }],
            }).WaitAsync(Limit);
            error = answer.Topics[0].Partitions[0].Error;
        }
        Assert.Equal(ErrorCode.CorruptMessage, error);
        Assert.Equal(end, await admin.OffsetAsync(topic, 0, -1));
    }

    [Fact]
    public async Task An_unknown_topic_gets_Kafkas_error_code()
    {
        var name = fixture.NewName("nobody-made");
        var metadata = await ClusterProbe.Metadata(fixture.Cluster.Brokers.First().Address, [name], default);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, Assert.Single(metadata!.Topics).Error);
        using var kafka = await KafkaConnection.ConnectAsync(
            TcpNetwork.Instance, "127.0.0.1", fixture.Cluster.Brokers.First().Port, "test", default);
        using var answer = await kafka.Send(Apis.Produce, new()
        {
            Acks = 1,
            TimeoutMs = 1000,
            Topics =
            [
                new()
                {
                    Name = name,
                    Partitions = [new() { Records = new(Batches.Of(0, -1, 1_700_000_000_000, "x")) }],
                },
            ],
        }).WaitAsync(Limit);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, answer.Topics[0].Partitions[0].Error);
    }

    /// <summary>Sends a request, and repeats it if the connection breaks. An election in the ensemble can break the
    /// connection during the test.</summary>
    private static async Task<T> Retry<T>(Func<Task<T>> request)
    {
        using var timeout = new CancellationTokenSource(Limit);
        while (true)
        {
            try
            {
                return await request().WaitAsync(timeout.Token);
            }
            catch (ZooKeeperException e) when (e.Error == ZooKeeperError.ConnectionLoss)
            {
                await Task.Delay(50, timeout.Token);
            }
        }
    }

    private static byte[] Length(int length)
    {
        var bytes = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(bytes, length);
        return bytes;
    }

    private static async Task WaitUntilClosedAsync(NetworkStream stream)
    {
        using var timeout = new CancellationTokenSource(Limit);
        var buffer = new byte[1024];
        try
        {
            while (await stream.ReadAsync(buffer, timeout.Token) > 0) { }
        }
        catch (IOException)
        {
            // A reset also closes the connection.
        }
    }
}
