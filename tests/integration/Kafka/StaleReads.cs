using System.Net;
using Reference.Broker.Cluster;
using Reference.Broker.Settings;
using Reference.Ensemble.ClientProtocol;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Integration.Operating;
using Reference.Integration.ZooKeeper.Client;
using static Reference.Integration.Kafka.ClusterSteps;
using Overrides = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace Reference.Integration.Kafka;

/// <summary>Tests that a broker never acts on settings that are outdated, or that it has only failed to find.</summary>
[Trait("Rule", "CTRL-CONFIG-4")]
public sealed class StaleReads
{
    private const string Retention = "retention.ms";
    private const int LongestLagMs = 700;

    private readonly List<TaskCompletionSource<Overrides?>> _reads = [];

    [Fact, Trait("Tier", "Full")]
    public async Task A_broker_gets_the_settings_of_a_new_topic_although_its_ensemble_server_lags()
    {
        LaggingNetwork[] networks = [new(), new(), new()];
        await using var ensemble = TestEnsemble.Start(id => networks[id - 1]);
        await Operator.Until(() => Task.FromResult(ensemble.Servers.All(s => s.Status.IsServing)));
        var leader = ensemble.Servers.First(s => s.Status.Mode == ServerMode.Leader);
        var (index, follower) = ensemble.Servers.Index().First(s => s.Item != leader);
        await using var controller = await TestBroker.StartAsync(1, $"{leader.ClientAddress}", Patient);
        await controller.UntilKnowsBrokers(1);
        await using var broker = await TestBroker.StartAsync(2, $"{follower.ClientAddress}", Patient);
        await broker.UntilKnowsBrokers(2);

        var lag = networks[index].Lag = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var creation = controller.CreateAsync("t", [2, 1], (Retention, "-1"), ("min.insync.replicas", "2"));
        await Task.WhenAny(creation, Task.Delay(LongestLagMs));
        lag.SetResult();
        await creation;

        Assert.Equal("-1", await broker.SettingAsync("t", Retention));
        Assert.Equal("2", await broker.SettingAsync("t", "min.insync.replicas"));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_client_sees_its_change_of_a_setting_on_a_broker_that_has_not_heard_of_it_yet()
    {
        var network = new LaggingNetwork();
        await using var ensemble = TestEnsemble.Start();
        await Operator.Until(() => Task.FromResult(ensemble.Servers.All(s => s.Status.IsServing)));
        var address = $"{ensemble.Servers.First().ClientAddress}";
        await using var controller = await TestBroker.StartAsync(1, address, Patient);
        await controller.UntilKnowsBrokers(1);
        await using var broker = await TestBroker.StartAsync(2, address, Patient, network: network);
        await broker.UntilKnowsBrokers(2);
        await controller.CreateAsync("t", [2, 1], (Retention, "-1"));
        Assert.Equal("-1", await broker.SettingAsync("t", Retention));

        var lag = network.Lag = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Assert.Null((await controller.ChangeAsync("t", Retention, "5000")).ErrorMessage);
        var described = broker.SettingAsync("t", Retention);
        await Task.WhenAny(described, Task.Delay(LongestLagMs));
        lag.SetResult();

        Assert.Equal("5000", await described);
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_new_topic_does_not_inherit_the_settings_of_one_that_was_deleted_while_the_broker_was_down()
    {
        using var folder = new TemporaryFolder();
        await using var ensemble = TestEnsemble.Start();
        await using var zooKeeper = await OperatorOf(ensemble);
        await using var controller = await TestBroker.StartAsync(1, ensemble.Connect, Patient);
        await controller.UntilKnowsBrokers(1);
        await using (var before = await TestBroker.StartAsync(2, ensemble.Connect, Patient, folder.Path))
        {
            await before.UntilKnowsBrokers(2);
            await controller.CreateAsync("t", [2], (Retention, "1000"));
        }
        await zooKeeper.Client.CreateAsync("/admin/delete_topics/t", ClientSession.Bytes(""));
        await Operator.Until(async () => (await MetadataAsync(controller.Port)).Topics.Length == 0);

        await using var broker = await TestBroker.StartAsync(2, ensemble.Connect, Patient, folder.Path);
        await Operator.Until(async () => await zooKeeper.Client.ExistsAsync("/brokers/topics/t") is null);
        await Operator.Until(async () => (await controller.CreateAsync("t", [2], (Retention, "-1"))).Error == 0);

        Assert.Equal("-1", await broker.SettingAsync("t", Retention));
    }

    [Fact]
    public async Task A_read_of_settings_that_a_later_read_has_overtaken_is_dropped()
    {
        var cache = Cache();
        var first = cache.ReadUncached(["t"]);
        Answer(0, "1");
        await first;

        var (slow, quick) = (cache.ReadAgain("t"), cache.ReadAgain("t"));
        Answer(2, "3");
        await quick;
        Answer(1, "2");
        await slow;

        Assert.Equal("3", cache.Of("t").Overrides[Retention]);
    }

    [Fact]
    public async Task A_change_of_settings_during_their_first_read_is_noticed()
    {
        var cache = Cache();
        var first = cache.ReadUncached(["t"]);

        var notified = cache.ReadAgain(Assert.Single(cache.CachedTopics));
        Answer(0, "1");
        Answer(1, "2");
        await Task.WhenAll(first, notified);

        Assert.Equal("2", cache.Of("t").Overrides[Retention]);
    }

    [Fact]
    public async Task A_late_read_does_not_bring_back_the_settings_of_a_deleted_topic()
    {
        var cache = Cache();
        var late = cache.ReadUncached(["t"]);
        cache.Forget("t");
        Answer(0, "1");
        await late;

        Assert.Empty(cache.CachedTopics);
    }

    [Fact]
    public async Task No_record_expires_while_the_settings_of_its_topic_are_unknown()
    {
        var cache = Cache();
        Assert.Equal(-1, cache.Of("t").RetentionMs);

        var unreadable = cache.ReadUncached(["t"]);
        _reads[0].SetResult(null);
        await unreadable;
        Assert.Equal(-1, cache.Of("t").RetentionMs);

        var again = cache.ReadUncached(["t"]);
        Answer(1, "5");
        await again;
        Assert.Equal(5, cache.Of("t").RetentionMs);
    }

    private TopicConfigs Cache()
    {
        var settings = new BrokerSettings
        {
            BrokerId = 1,
            Listener = ("127.0.0.1", 0),
            Advertised = ("127.0.0.1", 0),
            LogDir = "",
            ZooKeeperConnect = "",
        };
        return new(settings, (_, _) =>
        {
            _reads.Add(new());
            return _reads[^1].Task;
        });
    }

    private void Answer(int read, string retention) =>
        _reads[read].SetResult(Overrides.Empty.Add(Retention, retention));

    /// <summary>The network of an ensemble server. It can hold back what the other servers send, while clients are
    /// still served.</summary>
    private sealed class LaggingNetwork : INetwork
    {
        public volatile TaskCompletionSource? Lag;

        public IListener ListenForClients(IPEndPoint endpoint) => TcpNetwork.Instance.ListenForClients(endpoint);

        public IListener Listen(IPEndPoint endpoint) => new Listener(this, TcpNetwork.Instance.Listen(endpoint));

        public async Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
            new Connection(this, await TcpNetwork.Instance.ConnectAsync(host, port, cancellation));

        private sealed class Listener(LaggingNetwork network, IListener inner) : IListener
        {
            public IPEndPoint Local => inner.Local;

            public async Task<IConnection?> AcceptAsync(CancellationToken cancellation) =>
                await inner.AcceptAsync(cancellation) is { } accepted ? new Connection(network, accepted) : null;

            public void Dispose() => inner.Dispose();
        }

        private sealed class Connection(LaggingNetwork network, IConnection inner) : IConnection
        {
            public IPEndPoint Remote => inner.Remote;

            public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
            {
                var count = await inner.ReadAsync(buffer, cancellation);
                if (network.Lag is { } lag) await lag.Task;
                return count;
            }

            public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation) =>
                inner.WriteAsync(bytes, cancellation);

            public void Abort() => inner.Abort();

            public void Dispose() => inner.Dispose();
        }
    }
}
