using System.Net;
using System.Net.Sockets;
using Reference.Testing;

namespace Reference.Integration.Testing;

/// <summary>Tests how a <see cref="TestCluster"/> starts and ends, and what it says to mistakes.</summary>
public sealed class TestClusterTests
{
    [Fact]
    public async Task Clusters_side_by_side_share_nothing()
    {
        var clusters = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => TestCluster.StartAsync()));

        await Task.WhenAll(clusters.Select(async (cluster, number) =>
        {
            await using var _ = cluster;
            await cluster.CreateTopicAsync("orders");
            await cluster.SendAsync($"{number}");
            Assert.Equal([$"{number}"], await cluster.ReadAsync());
        }));
    }

    [Fact]
    public async Task Disposing_closes_every_connection_whatever_state_its_server_is_in()
    {
        var cluster = await TestCluster.StartAsync();
        TestServer[] servers = [.. cluster.Brokers, .. cluster.EnsembleServers];
        var sockets = servers.Select(_ => new Socket(SocketType.Stream, ProtocolType.Tcp)).ToArray();
        foreach (var (socket, server) in sockets.Zip(servers))
            await socket.ConnectAsync(IPEndPoint.Parse(server.Address));
        cluster.Broker(1).Pause();
        cluster.Broker(2).CutOff();

        await cluster.DisposeAsync();
        await cluster.DisposeAsync();

        foreach (var socket in sockets)
            using (socket)
                Assert.True(socket.Poll(Users.Patience, SelectMode.SelectRead) && socket.Available == 0);
        Assert.All(servers, server => Assert.Equal(ServerState.Down, server.State));
        await Assert.ThrowsAsync<ObjectDisposedException>(servers[0].RestartAsync);
    }

    [Fact]
    public async Task No_thread_timer_or_socket_keeps_a_disposed_cluster_alive()
    {
        var broker = await Task.Run(UseAndDisposeAsync);

        using var patience = new CancellationTokenSource(Users.Patience);
        while (broker.IsAlive)
        {
            await Task.Delay(100, patience.Token);
            GC.Collect();
        }

        static async Task<WeakReference> UseAndDisposeAsync()
        {
            await using var cluster = await TestCluster.StartAsync();
            await cluster.CreateTopicAsync("orders");
            return new(await cluster.KillLeaderAsync("orders"));
        }
    }

    [Theory]
    [InlineData("num.partitons", "3", "Did you mean num.partitions? The settings are: ")]
    [InlineData("num.partitions", "many", "num.partitions=many")]
    [InlineData("num.partitions", "", "num.partitions has no value")]
    [InlineData("listeners", "PLAINTEXT://127.0.0.1:0", "the cluster chooses")]
    [InlineData("num.network.threads", "3", "has no effect")]
    [InlineData("zookeeper.set.acl", "true", "is refused")]
    public async Task A_wrong_broker_setting_is_refused(string key, string value, string message)
    {
        var e = await Assert.ThrowsAsync<ArgumentException>(
            () => TestCluster.StartAsync(new() { BrokerSettings = { [key] = value } }));

        Assert.Contains(message, e.Message);
    }

    [Fact]
    public async Task Wrong_names_and_numbers_are_refused_with_what_exists()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.CreateTopicAsync("orders", partitions: 2);

        await Refused("topics are: orders.", () => cluster.KillLeaderAsync("odrers"));
        await Refused("partitions are 0 to 1", () => cluster.KillLeaderAsync("orders", partition: 2));
        await Refused("brokers are: 1, 2, 3.", () => cluster.Broker(0).StopAsync());
        await Refused("ensemble servers are: 1.", () => cluster.EnsembleServer(2).StopAsync());
        await Refused("There are no groups", () => cluster.StartRebalanceAsync("readers"));
        await Refused("already exists", () => cluster.CreateTopicAsync("orders"));
        await Refused("broker 3 is running", () => cluster.CreateTopicAsync("wide", replicationFactor: 4));
        await Refused("Did you mean retention.ms?",
            () => cluster.CreateTopicAsync("t", settings: new Dictionary<string, string> { ["retention.m"] = "1" }));
        await Refused("Did you mean tickTime?",
            () => TestCluster.StartAsync(new() { EnsembleSettings = { ["ticktime"] = "1" } }));
        await Refused("a client's own errors",
            () => cluster.FailNextRequest(KafkaRequest.Produce, Confluent.Kafka.ErrorCode.Local_TimedOut).WaitAsync());
        await Refused("EnsembleServers", () => TestCluster.StartAsync(new() { EnsembleServers = 0 }));
        await Refused("delay",
            () => cluster.DelayNextResponse(KafkaRequest.Fetch, Timeout.InfiniteTimeSpan).WaitAsync());
        await Refused("requests that can are: Produce, ",
            () => cluster.FailNextRequest(KafkaRequest.DescribeConfigs, 1).WaitAsync());
        await Refused("There is no request 4.", () => cluster.LoseNextResponse((KafkaRequest)4).WaitAsync());
        await Refused("time", () => cluster.AdvanceClockAsync(TimeSpan.FromSeconds(-1)));

        static async Task Refused(string message, Func<Task> mistake) =>
            Assert.Contains(message, (await Assert.ThrowsAnyAsync<ArgumentException>(mistake)).Message);
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_wait_that_times_out_says_who_led_and_who_was_down()
    {
        await using var cluster = await TestCluster.StartAsync(new() { Timeout = TimeSpan.FromSeconds(8) });
        await cluster.CreateTopicAsync("orders");
        var leader = await cluster.LeaderAsync("orders");
        cluster.EnsembleServer(1).Pause();

        var e = await Assert.ThrowsAsync<TimeoutException>(() => cluster.KillLeaderAsync("orders"));

        Assert.Contains("in vain for a leader of orders-0", e.Message);
        Assert.Contains($"orders-0: led by {leader}", e.Message);
        Assert.Contains($"{leader} is down", e.Message);
        Assert.Contains("ensemble server 1 is paused", e.Message);
    }
}
