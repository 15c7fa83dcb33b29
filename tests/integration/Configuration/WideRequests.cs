using Reference.Broker.Connections;
using Reference.Clients.ZooKeeper;
using Reference.Integration.Storage;
using Reference.Integration.ZooKeeper.Client;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using Blob = Reference.Coordination.Blob;

namespace Reference.Integration.Configuration;

/// <summary>Tests the ordering and the limits of requests with many partitions, groups or other entries.</summary>
public sealed class WideRequests : ConfiguredCluster
{
    private const sbyte TopicResource = 2;

    private static readonly byte[] Batch = Batches.Of(0, -1, 1000, "a value");

    [Fact, Trait("Rule", "LIMIT-LOOP-5")]
    public async Task A_small_Produce_does_not_overtake_a_large_Produce_on_the_same_connection()
    {
        var broker = await Start(1);
        await TryCreate(broker, new() { Name = "t", PartitionCount = 1, ReplicationFactor = 1 });
        var batches = Many(2000, _ => new ProducePartition { Records = new(Batch) });

        var wide = broker.Send(Apis.Produce, new() { Acks = 1, Topics = [new() { Name = "t", Partitions = batches }] });
        var next = await Produce(broker, "t", Batch);

        Assert.Equal(Many(2000, i => (long)i), (await wide).Topics[0].Partitions.Select(result => result.BaseOffset));
        Assert.Equal(2000, next.BaseOffset);
    }

    [Theory, Trait("Rule", "LIMIT-RESPONSE-1"), InlineData(-1), InlineData(0)]
    public async Task EndTxn_commits_all_batches_of_large_Produce_requests_pipelined_before_it(short acks)
    {
        const int Partitions = 20, Requests = 30;
        Limits = new() { LogsWithoutJournal = 0 };
        var broker = await Start(1, "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
            "transaction.state.log.num.partitions=1");
        await TryCreate(broker, new() { Name = "t", PartitionCount = Partitions, ReplicationFactor = 1 });
        await broker.Send(Apis.FindCoordinator, new() { Key = "x", KeyType = 1 }, version: 3);
        InitProducerIdResponse producer = new();
        await Until(async () => (producer = await broker.Send(Apis.InitProducerId,
            new() { TransactionalId = "x", TransactionTimeoutMs = 600_000 })).Error == ErrorCode.None);
        var (id, epoch) = (producer.ProducerId, producer.ProducerEpoch);
        TopicPartitions all = new() { Name = "t", Partitions = Many(Partitions, i => i) };
        await broker.Send(Apis.AddPartitionsToTxn,
            new() { TransactionalId = "x", ProducerId = id, ProducerEpoch = epoch, Topics = [all] });

        var produced = Many(Requests, ProduceToAll);
        var ended = await broker.Send(Apis.EndTxn,
            new() { TransactionalId = "x", ProducerId = id, ProducerEpoch = epoch, Committed = true });
        await Task.WhenAll(produced);

        Assert.Equal(ErrorCode.None, ended.Error);
        Assert.All((await broker.Send(Apis.DescribeProducers, new() { Topics = [all] })).Topics[0].Partitions,
            partition => Assert.Equal(Requests - 1, Assert.Single(partition.Producers).LastSequence));

        Task ProduceToAll(int sequence)
        {
            using var builder = new BatchBuilder(bytes: 0);
            builder.Add(key: null, value: [], [], Clock.WallMs);
            Records batch = new(builder.SealTransactional(Compression.None, new(id, epoch, sequence)).ToArray());
            var batches = Many(Partitions, i => new ProducePartition { Index = i, Records = batch });
            ProduceRequest request = new()
            {
                TransactionalId = "x",
                Acks = acks,
                TimeoutMs = 60_000,
                Topics = [new() { Name = "t", Partitions = batches }],
            };
            return acks == 0 ? broker.SendWithoutAcks(request) : broker.Send(Apis.Produce, request);
        }
    }

    [Fact, Trait("Rule", "LIMIT-RESPONSE-1")]
    public async Task DeleteRecords_does_not_overtake_a_large_Produce_on_the_same_connection()
    {
        var broker = await Start(1);
        await TryCreate(broker, new() { Name = "t", PartitionCount = 1, ReplicationFactor = 1 });
        var batches = Many(2000, _ => new ProducePartition { Records = new(Batch) });

        var wide = broker.Send(Apis.Produce, new() { Acks = 1, Topics = [new() { Name = "t", Partitions = batches }] });
        var deleted = await broker.Send(Apis.DeleteRecords,
            new() { TimeoutMs = 60_000, Topics = [new() { Name = "t", Partitions = [new() { Offset = -1 }] }] });
        await wide;

        Assert.Equal(2000, deleted.Topics[0].Partitions[0].LowWatermark);
    }

    [Fact, Trait("Rule", "LIMIT-RESPONSE-1")]
    public async Task A_large_DeleteGroups_does_not_delete_an_OffsetCommit_pipelined_after_it()
    {
        var broker = await Start(1, "offsets.topic.replication.factor=1", "offsets.topic.num.partitions=1");
        await TryCreate(broker, new() { Name = "t", PartitionCount = 1, ReplicationFactor = 1 });
        await broker.Send(Apis.FindCoordinator, new() { Key = "g0" }, version: 3);
        await Until(async () => await Commit("g0") == ErrorCode.None);

        var wide = broker.Send(Apis.DeleteGroups, new() { Groups = Many(3000, i => $"g{i}") });
        Assert.Equal(ErrorCode.None, await Commit("g2999"));

        Assert.Equal(ErrorCode.GroupIdNotFound, (await wide).Results[^1].Error);

        async Task<ErrorCode> Commit(string group) => (await broker.Send(Apis.OffsetCommit,
            new() { GroupId = group, Topics = [new() { Name = "t", Partitions = [new()] }] }))
            .Topics[0].Partitions[0].Error;
    }

    [Theory, Trait("Rule", "LIMIT-RESPONSE-1"), InlineData(0), InlineData(7)]
    public async Task A_small_OffsetCommit_does_not_overtake_a_large_one_on_the_same_connection(short version)
    {
        Limits = new() { LogsWithoutJournal = 0 };
        var broker = await Start(1);
        await TryCreate(broker, new() { Name = "t", PartitionCount = 401, ReplicationFactor = 1 });
        await broker.Send(Apis.FindCoordinator, new() { Key = "g" }, version: 3);
        await Until(async () => (await Commit([new()])).Topics[0].Partitions[0].Error == ErrorCode.None);

        await Task.WhenAll(Commit(Many(401, i => new OffsetCommitPartition { Index = 400 - i, Offset = 1 })),
            Commit([new() { Offset = 2 }]));

        var fetched = await broker.Send(Apis.OffsetFetch,
            new() { GroupId = "g", Topics = [new() { Name = "t", Partitions = [0] }] }, version);
        Assert.Equal(2, fetched.Topics[0].Partitions[0].Offset);

        Task<OffsetCommitResponse> Commit(OffsetCommitPartition[] offsets) => broker.Send(Apis.OffsetCommit,
            new() { GroupId = "g", Topics = [new() { Name = "t", Partitions = offsets }] }, version);
    }

    [Fact, Trait("Rule", "LIMIT-RESPONSE-1")]
    public async Task A_large_DeleteRecords_does_not_delete_a_Produce_pipelined_after_it()
    {
        var broker = await Start(1);
        await TryCreate(broker, new() { Name = "t", PartitionCount = 1, ReplicationFactor = 1 });
        await Produce(broker, "t", Batch);
        var unknownAndThenOurs = Many(20_000, i => new DeleteRecordsPartition { Index = 19_999 - i, Offset = -1 });

        var wide = broker.Send(Apis.DeleteRecords,
            new() { TimeoutMs = 60_000, Topics = [new() { Name = "t", Partitions = unknownAndThenOurs }] });
        await Produce(broker, "t", Batch);

        Assert.Equal(1, (await wide).Topics[0].Partitions[^1].LowWatermark);
    }

    [Fact, Trait("Rule", "LIMIT-QUEUE-2")]
    public async Task A_Produce_from_a_closed_connection_is_dropped_unless_acks_is_0()
    {
        Intercept = handler => new ClosesBeforeProduce(handler);
        var broker = await Start(1);
        await TryCreate(broker, new() { Name = "t", PartitionCount = 1, ReplicationFactor = 1 });

        Assert.Equal(ErrorCode.RequestTimedOut, (await Produce(broker, "t", Batch)).Error);
        await broker.SendWithoutAcks(
            new() { Acks = 0, Topics = [new() { Name = "t", Partitions = [new() { Records = new(Batch) }] }] });

        await Until(async () => (await Fetch(broker, "t")).Batches.Length > 0);
        var stored = await broker.Send(Apis.DescribeLogDirs, new DescribeLogDirsRequest { Topics = null });
        Assert.Equal(Batch.Length, stored.Dirs[0].Topics[0].Partitions[0].Size);
    }

    [Fact, Trait("Rule", "CTRL-CONFIG-7")]
    public async Task IncrementalAlterConfigs_of_many_topics_writes_one_change_notification_for_all()
    {
        var leader = await Start(1);
        await leader.Send(Apis.CreateTopics,
            new() { TimeoutMs = 60_000, Topics = Many(20, i => new CreatableTopic { Name = $"t{i}" }) });
        var other = await Start(2);
        await UntilLeader(other, "t19", 1);

        var response = await other.Send(Apis.IncrementalAlterConfigs,
            new() { Resources = Many(21, i => Setting($"t{i}", "max.message.bytes", i == 0 ? "many" : "20")) });

        Assert.Equal([ErrorCode.InvalidConfig, .. Many(19, _ => ErrorCode.None), ErrorCode.UnknownTopicOrPartition],
            response.Results.Select(result => result.Error));
        foreach (var topic in response.Results[1..^1])
            await Until(async () => (await Produce(leader, topic.Name, Batch)).Error == ErrorCode.MessageTooLarge);
        await using var session = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}");
        Assert.Single(await session.Client.GetChildrenAsync("/config/changes"));
    }

    [Fact, Trait("Rule", "CTRL-CONFIG-3")]
    public async Task Pipelined_IncrementalAlterConfigs_of_one_topic_take_effect_in_order()
    {
        var broker = await Start(1);
        await TryCreate(broker, new() { Name = "t", PartitionCount = 1, ReplicationFactor = 1 });

        await Task.WhenAll(Many(30, i =>
            broker.Send(Apis.IncrementalAlterConfigs, new() { Resources = [Setting("t", "retention.ms", $"{i}")] })));

        var described = await broker.Send(Apis.DescribeConfigs,
            new() { Resources = [new() { Type = TopicResource, Name = "t", Keys = ["retention.ms"] }] });
        Assert.Equal("29", described.Results[0].Configs[0].Value);
    }

    [Fact, Trait("Rule", "CTRL-CONFIG-3")]
    public async Task A_small_AlterClientQuotas_does_not_overtake_a_large_one_on_the_same_connection()
    {
        var broker = await Start(1);

        await Task.WhenAll(broker.Send(Apis.AlterClientQuotas, new() { Entries = Many(600, i => Quota(i, 1000)) }),
            broker.Send(Apis.AlterClientQuotas, new() { Entries = [Quota(599, 2000)] }));

        var described = await broker.Send(Apis.DescribeClientQuotas,
            new() { Components = [new() { EntityType = QuotaEntityPart.User, Match = "u599" }] });
        Assert.Equal(2000, Assert.Single(described.Entries!).Values[0].Value);

        static QuotaAlteration Quota(int user, int rate) => new()
        {
            Entity = [new() { EntityType = QuotaEntityPart.User, EntityName = $"u{user}" }],
            Ops = [new() { Key = "producer_byte_rate", Value = rate }],
        };
    }

    [Fact]
    public async Task Message_max_bytes_limits_OffsetCommit_but_not_DeleteGroups()
    {
        var broker = await Start(1, "message.max.bytes=500", "offsets.topic.replication.factor=1");
        await TryCreate(broker, new() { Name = "t", PartitionCount = 40, ReplicationFactor = 1 });
        await broker.Send(Apis.FindCoordinator, new() { Key = "g" }, version: 3);
        var offsets = Many(40, i => new OffsetCommitPartition { Index = i });
        foreach (var few in offsets.Chunk(4)) await Until(async () => await Commit(few) == ErrorCode.None);

        Assert.Equal(28, (int)await Commit(offsets));
        Assert.Equal(ErrorCode.None, (await broker.Send(Apis.DeleteGroups, new() { Groups = ["g"] })).Results[0].Error);

        async Task<ErrorCode> Commit(OffsetCommitPartition[] some) => (await broker.Send(Apis.OffsetCommit,
            new() { GroupId = "g", Topics = [new() { Name = "t", Partitions = some }] })).Topics[0].Partitions[0].Error;
    }

    [Fact, Trait("Rule", "COORD-ACL-2")]
    public async Task A_multi_whose_auth_ACLs_expand_beyond_the_quorum_packet_limit_gets_InvalidAcl()
    {
        await using var session = await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}");
        await session.Client.AddAuthAsync("digest", [.. Many(30_000, _ => (byte)'u'), .. ":password"u8]);
        var creations = Many(150,
            i => new CreateOperation($"/{i}", Blob.None, Acl: new([new(Coordination.Permissions.All, "auth", "")])));

        var refusal = await Assert.ThrowsAnyAsync<ZooKeeperException>(() => session.Client.MultiAsync([.. creations]));

        Assert.Equal(ZooKeeperError.InvalidAcl, refusal.Error);
        Assert.Equal(10, (await session.Client.MultiAsync([.. creations[..10]])).Length);
    }

    private static T[] Many<T>(int count, Func<int, T> entry) => [.. Enumerable.Range(0, count).Select(entry)];

    private static ChangedResource Setting(string topic, string name, string value) =>
        new() { Type = TopicResource, Name = topic, Configs = [new() { Name = name, Value = value }] };

    private sealed class ClosesBeforeProduce(IRequestHandler next) : IRequestHandler
    {
        public ValueTask<Message?> Handle(Api api, Message request, Caller caller) =>
            next.Handle(api, request, caller with { Closed = new(canceled: request is ProduceRequest) });
    }
}
