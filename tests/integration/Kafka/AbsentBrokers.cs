using System.Text;
using System.Text.Json.Nodes;
using System.Net;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Configuration;
using Reference.Integration.Storage;
using Reference.Integration.ZooKeeper.Client;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using Blob = Reference.Coordination.Blob;
using Permissions = Reference.Coordination.Permissions;

namespace Reference.Integration.Kafka;

/// <summary>Changes topics while broker 2 is down or unreachable. Broker 1 is the controller.</summary>
public sealed class AbsentBrokers : ConfiguredCluster
{
    private const int TimeoutMs = 30_000;

    private KafkaConnection _controller = null!;

    private string[] OldFolders => Directory.GetDirectories(Folder.At("2"), "t-*");

    [Theory, Trait("Rule", "CTRL-DELETE-2"), Trait("Rule", "CTRL-DELETE-5"), Trait("Rule", "CTRL-SPREAD-3")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_broker_that_returns_to_a_recreated_topic_serves_only_the_new_records(bool logHasId)
    {
        await StartWithTopic();
        await StopSecond();
        if (!logHasId) File.Delete(Path.Combine(OldFolders[0], "partition.metadata"));

        await Delete();
        await CreateAgain();
        await Start(2);

        await AssertSecondTakesOver();
    }

    [Fact, Trait("Rule", "CTRL-DELETE-5")]
    public async Task A_broker_in_the_ELR_of_a_recreated_topic_does_not_reuse_its_old_log_without_a_topic_id()
    {
        await StartWithTopic();
        await StopSecond();
        File.WriteAllText(Path.Combine(OldFolders[0], "partition.metadata"), "");
        await Delete();
        await Create(_controller, "t", [1, 2], "min.insync.replicas=2");
        await _controller.Send(Apis.Produce,
            new() { Acks = 1, Topics = [new() { Name = "t", Partitions = [new() { Records = new(Batch("new")) }] }] });

        await Start(2);

        await Until(async () => (await Fetch(_controller, "t")).Batches is not []);
        Assert.Equal(File.ReadAllBytes(SegmentOf(1)), File.ReadAllBytes(SegmentOf(2)));

        string SegmentOf(int broker) => Path.Combine(Folder.At($"{broker}"), "t-0", $"{0:D20}.log");
    }

    [Fact, Trait("Rule", "CTRL-DELETE-5"), Trait("Rule", "CTRL-CONFIG-4")]
    public async Task A_broker_that_the_controller_cannot_reach_still_drops_a_deleted_topics_log_and_configs()
    {
        var firewall = new Firewall();
        Network = firewall;
        await StartWithTopic("max.message.bytes=200");
        firewall.Block(PortOf(2));

        await Delete();
        await Until(() => Task.FromResult(OldFolders is []));
        await CreateAgain();
        firewall.Block(port: 0);

        var second = await AssertSecondTakesOver();
        Assert.Equal(ErrorCode.None, (await Produce(second, "t", Batch(new string('x', 300)))).Error);
    }

    [Fact, Trait("Rule", "CTRL-DELETE-5"), Trait("Rule", "CTRL-REG-6")]
    public async Task A_broker_whose_only_topic_was_deleted_starts_and_frees_its_disk()
    {
        await StartWithTopic();
        await StopSecond();
        await Delete();
        await Stop(1);

        await Start(2);

        await Until(() => Task.FromResult(OldFolders is []));
        await using var session = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}");
        Assert.Empty(await session.Client.GetChildrenAsync("/admin/missed_deletions/2"));
    }

    [Fact, Trait("Rule", "CTRL-DELETE-5")]
    public async Task After_a_missed_deletion_an_in_sync_log_without_a_topic_id_is_set_aside_and_leaves_the_ISR()
    {
        _controller = await Start(1);
        await Create(_controller, "t", [1]);
        await Produce(_controller, "t", Batch("first"));
        await Stop(1);
        File.Delete(Path.Combine(Folder.At("1"), "t-0", "partition.metadata"));
        await using var session = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}");
        foreach (var below in new[] { "", "/1", "/1/t:AAAAAAAAQAAAAAAAAAAAAQ" })
            await session.Client.CreateAsync($"/admin/missed_deletions{below}", Blob.None);

        _controller = await Start(1);

        await Until(async () =>
            await PartsOf(1).Cluster.ReadState(new("t", 0)) is { Isr.IsEmpty: true, Elr.IsEmpty: true });
        Assert.Single(Directory.GetDirectories(Folder.At("1"), "t-0*-stray"));
        Assert.Empty(await session.Client.GetChildrenAsync("/admin/missed_deletions/1"));
    }

    [Fact, Trait("Rule", "CTRL-STORE-2")]
    public async Task DeleteTopics_waits_for_an_offline_broker_if_an_ACL_forbids_the_missed_deletions_znode()
    {
        await StartWithTopic();
        await StopSecond();
        var epoch = await PartsOf(1).Cluster.ReadControllerEpoch();
        await DenyCreationBelow("/admin");

        var deleted = Delete();
        await Until(() => Task.FromResult(WhyNotHealthy(1)?.Contains("missed_deletions") == true));
        await Start(2);

        await deleted;
        Assert.Equal(epoch, await PartsOf(1).Cluster.ReadControllerEpoch());
    }

    [Fact, Trait("Rule", "CTRL-REG-11")]
    public async Task CreateTopics_accepts_unknown_broker_ids_if_an_ACL_denies_the_list_of_known_brokers()
    {
        await Start(1);
        await Stop(1);
        await using var session = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}");
        await DenyCreationBelow("/brokers");
        await session.Client.DeleteAsync("/brokers/known");

        var created =
            await TryCreate(await Start(1), new() { Name = "t", Assignments = [new() { BrokerIds = [1, 2] }] });

        Assert.Equal(ErrorCode.None, created.Error);
    }

    [Fact, Trait("Rule", "CTRL-REG-11")]
    public async Task The_brokers_known_znode_marks_a_downgraded_broker_as_legacy_until_its_upgrade()
    {
        await StartWithTopic();
        await using var session = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}");
        var registration = JsonNode.Parse((await session.Client.GetDataAsync("/brokers/ids/2")).Data.Memory.Span)!;
        registration.AsObject().Remove("cleared_for");      // Only a controller writes this.
        await StopSecond();

        await session.Client.CreateAsync("/brokers/ids/2", Blob.Of(Encoding.UTF8.GetBytes($"{registration}")));
        await Until(IsLegacy);
        await session.Client.DeleteAsync("/brokers/ids/2");
        await Start(2);

        Assert.False(await IsLegacy());

        async Task<bool> IsLegacy() =>
            (await session.Client.GetDataAsync("/brokers/known")).Data.Memory.Span.IndexOf("\"legacy\":[2]"u8) >= 0;
    }

    [Fact, Trait("Rule", "CTRL-DELETE-2")]
    public async Task DeleteTopics_removes_a_topic_that_is_assigned_to_a_nonexistent_broker()
    {
        _controller = await Start(1);
        await using var session = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}");
        await session.Client.CreateAsync("/brokers/topics/t",
            Blob.Of("""{"version":1,"partitions":{"0":[1,99],"1":[98,99]}}"""u8));
        await UntilLeader(_controller, "t", 1);

        await Delete();

        await Create(_controller, "t", [1]);
    }

    [Theory, Trait("Rule", "CTRL-TOPIC-11"), Trait("Rule", "CTRL-REG-11"), Trait("Rule", "CTRL-MOVE-1")]
    [InlineData(2, ErrorCode.None)]
    [InlineData(99, ErrorCode.InvalidReplicaAssignment)]
    public async Task A_replica_assignment_may_name_an_offline_broker_but_not_an_unknown_broker_id(
        int id, ErrorCode error)
    {
        await StartWithTopic();
        await Stop(2);
        await Stop(1);
        _controller = await Start(1);

        Assert.Equal(error, await CreateOn(1, id));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, await CreateOn(id));
        Assert.Equal(error, await Grow(new() { Name = "t", Count = 2, Assignments = [new() { BrokerIds = [id, 1] }] }));
        Assert.Equal(ErrorCode.None, await Grow(new() { Name = "t", Count = 3, Assignments = null }));

        await Delete();
        await Create(_controller, "t", [1]);
        var moved = await _controller.Send(Apis.AlterPartitionReassignments,
            new() { Topics = [new() { Name = "t", Partitions = [new() { Replicas = [id] }] }] });
        Assert.Equal(error, moved.Topics[0].Partitions[0].Error);
        await Delete();

        async Task<ErrorCode> CreateOn(params int[] replicas) => (await TryCreate(_controller,
            new() { Name = $"on-{replicas.Length}", Assignments = [new() { BrokerIds = replicas }] })).Error;

        async Task<ErrorCode> Grow(CreatePartitionsTopic topic) =>
            (await _controller.Send(Apis.CreatePartitions, new() { Topics = [topic], TimeoutMs = TimeoutMs }))
            .Results[0].Error;
    }

    private byte[] Batch(string value) => Batches.Of(0, 0, Clock.WallMs, value);

    private async Task StartWithTopic(params string[] settings)
    {
        _controller = await Start(1);
        await Start(2);
        await Create(_controller, "t", [1, 2], settings);
        Assert.Equal(ErrorCode.None, (await Produce(_controller, "t", Batch("old"))).Error);
    }

    private async Task DenyCreationBelow(string path)
    {
        await using var session = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}");
        await session.Client.SetAclAsync(path, new([new(Permissions.All & ~Permissions.Create, "world", "anyone")]));
    }

    private async Task StopSecond()
    {
        await Stop(2);
        await Until(async () => (await _controller.Send(Apis.Metadata, new())).Brokers.Length == 1);
    }

    private async Task Delete() => Assert.Equal(ErrorCode.None,
        (await _controller.Send(Apis.DeleteTopics, new() { Names = ["t"], TimeoutMs = TimeoutMs })).Topics[0].Error);

    /// <summary>Recreates the topic, and writes a record with the same offset and leader epoch as the deleted
    /// record.</summary>
    private async Task CreateAgain()
    {
        Assert.Equal(ErrorCode.None, (await TryCreate(_controller, new() { Name = "t", ReplicationFactor = 2 })).Error);
        Assert.Equal(0, (await Produce(_controller, "t", Batch("new"))).BaseOffset);
    }

    private async Task<KafkaConnection> AssertSecondTakesOver()
    {
        var (written, second) = ((await Fetch(_controller, "t")).Batches, await Connect(2));
        await Until(async () => (await PartsOf(1).Cluster.ReadState(new("t", 0)))!.Isr.Count == 2);
        await Stop(1);
        await Until(async () => (await Fetch(second, "t")).Batches is not []);
        Assert.Equal(written, (await Fetch(second, "t")).Batches);
        await Until(() => Task.FromResult(OldFolders.Length == 1));
        return second;
    }

    /// <summary>Breaks the connections to one port, and sends new ones to a port that refuses them.</summary>
    private sealed class Firewall : INetwork
    {
        private readonly List<(int Port, IConnection Connection)> _open = [];
        private readonly int _closed = Ports.Free();
        private volatile int _blocked;

        public void Block(int port)
        {
            _blocked = port;
            AbortBlocked();
        }

        public IListener Listen(IPEndPoint endpoint) => TcpNetwork.Instance.Listen(endpoint);

        public async Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation)
        {
            var connection =
                await TcpNetwork.Instance.ConnectAsync(host, port == _blocked ? _closed : port, cancellation);
            lock (_open) _open.Add((port, connection));
            AbortBlocked();
            return connection;
        }

        private void AbortBlocked()
        {
            lock (_open) _open.FindAll(one => one.Port == _blocked).ForEach(one => one.Connection.Abort());
        }
    }
}
