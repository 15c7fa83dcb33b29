using System.Buffers.Binary;
using Reference.Broker.Partitions;
using Reference.Clients.Kafka;
using Reference.Integration.Storage;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Partitions;

public class ReplicationTests
{
    private static readonly PartitionId T0 = new("t", 0);
    private static readonly int[] All = [1, 2, 3];

    internal static ProduceRequest Batch(PartitionId id, short acks, params string[] values) =>
        Request(id, acks, Batches.Of(0, -1, 1000, values));

    internal static ProduceRequest Request(PartitionId id, short acks, byte[] batch) => new()
    {
        Acks = acks,
        TimeoutMs = 60_000,
        Topics = [new() { Name = id.Topic, Partitions = [new() { Index = id.Partition, Records = new(batch) }] }],
    };

    internal static async Task<ProducePartitionResult> Produce(KafkaConnection connection, ProduceRequest request)
    {
        using var response = await connection.Send(Apis.Produce, request);
        return response.Topics[0].Partitions[0];
    }

    private static async Task<BrokersOnLoopback> ThreeBrokers(Action<BrokersOnLoopback>? adjust = null)
    {
        var all = new BrokersOnLoopback();
        adjust?.Invoke(all);
        foreach (var id in All) all.Start(id);
        Assert.All((await all.SetLeader(T0, leader: 1, epoch: 0, isr: All, replicas: All)).Values,
            error => Assert.Equal(ErrorCode.None, error));
        return all;
    }

    [Fact, Trait("Rule", "REPL-ACK-3")]
    public async Task With_acks_all_an_acknowledged_batch_is_on_every_replica()
    {
        await using var all = await ThreeBrokers();
        using var leader = await all.Connect(1);
        for (var i = 0; i < 50; i++)
        {
            var result = await Produce(leader, Batch(T0, -1, $"a{i}", $"b{i}"));
            Assert.Equal((ErrorCode.None, i * 2), (result.Error, result.BaseOffset));
        }
        foreach (var broker in all.Brokers.Values) Assert.Equal(100, broker.LogOf(T0).EndOffset);
        var bytes = All.Select(id =>
            File.ReadAllBytes(Path.Combine(all.Brokers[id].FolderPath, "t-0", "00000000000000000000.log"))).ToArray();
        Assert.Equal(bytes[0], bytes[1]);
        Assert.Equal(bytes[0], bytes[2]);
        Assert.Equal(100, all.Brokers[1].ReplicaOf(T0).HighWatermark);
    }

    [Fact, Trait("Rule", "FETCH-READ-3")]
    public async Task A_followers_full_fetch_puts_the_most_recently_served_partition_last()
    {
        await using var all = await ThreeBrokers();
        PartitionId[] ids = [T0, new("t", 1), new("u", 0)];
        foreach (var id in ids[1..]) await all.SetLeader(id, leader: 1, epoch: 0, isr: All, replicas: All);
        using (var leader = await all.Connect(1)) await Produce(leader, Batch(T0, -1, "served"));
        var host = all.Brokers[2].Partitions;

        var request = await host.Ask(() => new FollowerSession().NextRequest(host.Settings, new(1), ids.ToDictionary(
            id => id,
            id => new PartitionFetch(host.Find(id)!, new(0), 0, 0, 0) { Place = host.Find(id)!.FetchPlace })));

        Assert.Equal(["t-1", "u-0", "t-0"],
            request.Topics.SelectMany(t => t.Partitions, (t, p) => $"{t.Name}-{p.Index}"));
    }

    [Fact, Trait("Rule", "REPL-READ-5")]
    public async Task Followers_respond_to_a_tool_that_compares_replicas()
    {
        const int debugging = -2, consumer = -1;
        await using var all = await ThreeBrokers();
        using (var leader = await all.Connect(1)) await Produce(leader, Batch(T0, -1, "at 1000", "at 1001"));
        using var follower = await all.Connect(2);
        await BrokersOnLoopback.Until(() => all.Brokers[2].ReplicaOf(T0).HighWatermark == 2);
        Assert.Equal((ErrorCode.None, 2), await OffsetAt(-1, debugging));
        Assert.Equal((ErrorCode.None, 0), await OffsetAt(-2, debugging));
        Assert.Equal((ErrorCode.None, 1), await OffsetAt(1001, debugging));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await OffsetAt(-1, consumer)).Error);

        Assert.Equal((ErrorCode.None, Convert.ToHexString(Batches.Of(0, 0, 1000, "at 1000", "at 1001"))),
            await FetchAs(debugging));
        Assert.Equal((ErrorCode.NotLeaderOrFollower, ""), await FetchAs(consumer));

        async Task<(ErrorCode, string)> FetchAs(int replica)
        {
            var topic = new FetchTopic { Name = "t", Partitions = [new() { MaxBytes = 1000 }] };
            using var response =
                await follower.Send(Apis.Fetch, new FetchRequest { ReplicaId = replica, Topics = [topic] });
            var partition = response.Topics[0].Partitions[0];
            return (partition.Error, Convert.ToHexString(partition.Records.Memory.Span));
        }

        async Task<(ErrorCode Error, long Offset)> OffsetAt(long timestamp, int replica)
        {
            var topic = new ListOffsetsTopic { Name = "t", Partitions = [new() { Timestamp = timestamp }] };
            var request = new ListOffsetsRequest { ReplicaId = replica, Topics = [topic] };
            using var response = await follower.Send(Apis.ListOffsets, request);
            return (response.Topics[0].Partitions[0].Error, response.Topics[0].Partitions[0].Offset);
        }
    }

    [Fact]
    public async Task Batches_of_simultaneous_requests_keep_their_order()
    {
        await using var all = await ThreeBrokers();
        using var leader = await all.Connect(1);
        var results =
            await Task.WhenAll(Enumerable.Range(0, 200).Select(i => Produce(leader, Batch(T0, -1, $"{i}"))).ToArray());
        Assert.Equal(Enumerable.Range(0, 200).Select(i => (long)i), results.Select(result => result.BaseOffset));
    }

    [Fact]
    public async Task A_restarted_leader_follows_its_successor()
    {
        await using var all = await ThreeBrokers();
        using (var first = await all.Connect(1))
            for (var i = 0; i < 10; i++) await Produce(first, Batch(T0, -1, $"{i}"));
        await all.StopAsync(1, cleanly: false);
        await all.SetLeader(T0, leader: 2, epoch: 1, isr: [2, 3], replicas: All);
        using (var second = await all.Connect(2))
            for (var i = 10; i < 20; i++) Assert.Equal(i, (await Produce(second, Batch(T0, -1, $"{i}"))).BaseOffset);

        var restarted = all.Start(1);
        Assert.False(restarted.Folder.StoppedCleanly);
        await all.SetLeader(T0, leader: 2, epoch: 2, isr: [2, 3], replicas: All);
        await BrokersOnLoopback.Until(() => restarted.LogOf(T0).EndOffset == 20 && all.StateOf(T0).Isr.Count == 3);
        Assert.Equal("0\n3\n0 0\n1 10\n2 20\n",
            File.ReadAllText(Path.Combine(all.Brokers[2].FolderPath, "t-0", "leader-epoch-checkpoint")));
        await BrokersOnLoopback.Until(() => restarted.ReplicaOf(T0).HighWatermark == 20);
    }

    [Fact, Trait("Rule", "REPL-TRUNC-2")]
    public async Task A_follower_removes_records_that_its_new_leader_does_not_have()
    {
        await using var all =
            await ThreeBrokers(all => all.Adjust = settings => settings with { MinInsyncReplicas = 1 });
        using (var first = await all.Connect(1)) await Produce(first, Batch(T0, -1, "kept"));
        await all.StopAsync(2, cleanly: false);
        await all.StopAsync(3, cleanly: false);
        using (var first = await all.Connect(1))
        {
            foreach (var value in (string[])["lost 1", "lost 2"])
                Assert.Equal(ErrorCode.None, (await Produce(first, Batch(T0, 1, value))).Error);
        }
        await all.StopAsync(1, cleanly: false);
        all.Start(2);
        all.Start(3);
        await all.SetLeader(T0, leader: 2, epoch: 1, isr: [2, 3], replicas: All);
        using (var second = await all.Connect(2))
            Assert.Equal(1, (await Produce(second, Batch(T0, -1, "other"))).BaseOffset);

        var restarted = all.Start(1);
        await all.SetLeader(T0, leader: 2, epoch: 2, isr: [2, 3], replicas: All);
        await BrokersOnLoopback.Until(() => restarted.LogOf(T0).EndOffset == 2 && all.StateOf(T0).Isr.Count == 3);
        Assert.Equal(
            File.ReadAllBytes(Path.Combine(all.Brokers[2].FolderPath, "t-0", "00000000000000000000.log")),
            File.ReadAllBytes(Path.Combine(restarted.FolderPath, "t-0", "00000000000000000000.log")));
    }

    [Fact, Trait("Rule", "REPL-ISR-3")]
    public async Task A_dead_follower_leaves_the_ISR_so_that_producers_can_continue()
    {
        await using var all =
            await ThreeBrokers(all => all.Adjust = settings => settings with { ReplicaLagTimeMaxMs = 1500 });
        await all.StopAsync(3, cleanly: false);
        using var leader = await all.Connect(1);
        var waiting = Produce(leader, Batch(T0, -1, "x"));
        await BrokersOnLoopback.Until(() => !all.StateOf(T0).Isr.Contains(new(3)));
        await waiting;
        // On a slow machine, the other follower may also have left the ISR for a short time.
        await BrokersOnLoopback.Until(() => all.StateOf(T0).Isr.Count == 2);
        Assert.Equal(ErrorCode.None, (await Produce(leader, Batch(T0, -1, "y"))).Error);
    }

    [Fact, Trait("Rule", "REPL-ACK-1")]
    public async Task With_acks_all_a_batch_is_refused_if_the_ISR_is_too_small()
    {
        await using var all = await ThreeBrokers();
        await all.SetLeader(T0, leader: 1, epoch: 1, isr: [1], replicas: All);
        await all.StopAsync(2, cleanly: false);
        await all.StopAsync(3, cleanly: false);
        await all.SetLeader(T0, leader: 1, epoch: 2, isr: [1], replicas: All);
        using var leader = await all.Connect(1);
        Assert.Equal(ErrorCode.NotEnoughReplicas, (await Produce(leader, Batch(T0, -1, "x"))).Error);
        Assert.Equal(ErrorCode.None, (await Produce(leader, Batch(T0, 1, "x"))).Error);
    }

    [Fact, Trait("Rule", "REPL-ACK-5")]
    public async Task A_produce_request_times_out()
    {
        await using var all = await ThreeBrokers();
        await all.StopAsync(3, cleanly: false);
        using var leader = await all.Connect(1);
        var request = Batch(T0, -1, "x");
        request.TimeoutMs = 50;
        Assert.Equal(ErrorCode.RequestTimedOut, (await Produce(leader, request)).Error);
    }

    [Fact]
    public async Task A_deleted_replica_leaves_no_folder()
    {
        await using var all = await ThreeBrokers();
        var broker = all.Brokers[1];
        var answer = await broker.Partitions.StopReplica(new()
        {
            Topics = [new() { Name = "t", Partitions = [new() { Index = 0, LeaderEpoch = -2, Delete = true }] }],
        });
        Assert.Equal(ErrorCode.None, answer.Partitions[0].Error);
        Assert.Empty(Directory.GetDirectories(broker.FolderPath, "t-0"));
        await BrokersOnLoopback.Until(() => Directory.GetDirectories(broker.FolderPath, "t-0*") is []);
        using var connection = await all.Connect(1);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await Produce(connection, Batch(T0, 1, "x"))).Error);
    }

    [Fact]
    public async Task A_clean_restart_preserves_the_records_and_the_high_watermark()
    {
        await using var all = await ThreeBrokers();
        using (var leader = await all.Connect(1)) await Produce(leader, Batch(T0, -1, "x", "y"));
        await BrokersOnLoopback.Until(() => all.Brokers[1].ReplicaOf(T0).HighWatermark == 2);
        await all.StopAsync(1, cleanly: true);
        var restarted = all.Start(1);
        Assert.True(restarted.Folder.StoppedCleanly);
        Assert.Equal((2, 2), (restarted.ReplicaOf(T0).HighWatermark, restarted.ReplicaOf(T0).Log.End));
    }

    [Fact]
    public async Task A_batch_with_a_wrong_checksum_is_not_appended()
    {
        await using var all = await ThreeBrokers();
        using var leader = await all.Connect(1);
        var request = Batch(T0, -1, "x");
        var bytes = request.Topics[0].Partitions[0].Records.Memory.ToArray();
        bytes[^1] ^= 1;
        request.Topics[0].Partitions[0].Records = new(bytes);
        Assert.Equal(ErrorCode.CorruptMessage, (await Produce(leader, request)).Error);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(8), 1);
        Assert.Equal(ErrorCode.CorruptMessage, (await Produce(leader, request)).Error);
        Assert.Equal(0, all.Brokers[1].LogOf(T0).EndOffset);
    }

    [Fact, Trait("Rule", "REPL-EPOCH-1")]
    public async Task A_restarted_follower_removes_an_epoch_without_records_from_its_disk()
    {
        await using var all = await ThreeBrokers();
        using var leader = await all.Connect(1);
        await Produce(leader, Batch(T0, -1, "a", "b"));
        // Only broker 3 learns that it leads epoch 1, so broker 1 appends another record in epoch 0.
        await all.SetLeader(T0, leader: 3, epoch: 1, isr: [3], replicas: [3]);
        await Produce(leader, Batch(T0, 1, "late"));
        await all.StopAsync(3, cleanly: true);

        all.Start(3);
        await all.SetLeader(T0, leader: 1, epoch: 2, isr: All, replicas: All);
        await BrokersOnLoopback.Until(() => all.Brokers[3].LogOf(T0).EndOffset == 3);
        await all.StopAsync(3, cleanly: true);
        Assert.Equal(LeaderEpoch.First, all.Start(3).ReplicaOf(T0).Log.Epochs.Last);
    }

    [Fact, Trait("Rule", "REPL-TRUNC-2")]
    public async Task A_follower_removes_the_whole_batch_in_which_the_leaders_epoch_ends()
    {
        await using var all = new BrokersOnLoopback();
        await LeadAlone(broker: 1, epoch: 0, "a", "b", "c");
        await LeadAlone(broker: 2, epoch: 1, "d");
        await all.SetLeader(T0, leader: 1, epoch: 2, isr: [1], replicas: [1]);

        await all.SetLeader(T0, leader: 2, epoch: 3, isr: [2], replicas: [1, 2]);
        var stopped = all.Brokers[1].Partitions.Completion;
        await BrokersOnLoopback.Until(() => stopped.IsCompleted || all.StateOf(T0).Isr.Count == 2);
        Assert.False(stopped.IsCompleted);
        Assert.Equal(1, all.Brokers[1].LogOf(T0).EndOffset);

        async Task LeadAlone(int broker, int epoch, params string[] values)
        {
            all.Start(broker);
            await all.SetLeader(T0, broker, epoch, isr: [broker], replicas: [broker]);
            using var leader = await all.Connect(broker);
            await Produce(leader, Batch(T0, 1, values));
        }
    }
}
