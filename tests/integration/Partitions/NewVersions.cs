using Reference.Clients.Kafka;
using Reference.Integration.Configuration;
using Reference.Integration.Storage;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Partitions;

/// <summary>Tests what the requests of Kafka 3.9 ask of a partition, on whole brokers.</summary>
public sealed class NewVersions : ConfiguredCluster
{
    private static Task Write(KafkaConnection leader, long timestamp, params string[] values) => Until(async () =>
        (await Produce(leader, "t", Batches.Of(0, -1, timestamp, values))).Error == ErrorCode.None);

    private static Task<FetchResponse> FetchById(KafkaConnection broker, Guid id, Action<FetchRequest>? change = null)
    {
        var request = FetchOf("");
        request.Topics[0].TopicId = id;
        change?.Invoke(request);
        return broker.Send(Apis.Fetch, request, 17);
    }

    [Fact, Trait("Rule", "LOG-ID-2"), Trait("Rule", "FETCH-LEADER-1"), Trait("Rule", "REPL-FETCH-4")]
    public async Task A_fetch_names_its_topic_by_id_and_learns_of_the_leader()
    {
        KafkaConnection leader = await Start(1), follower = await Start(2), other = await Start(3);
        await Create(leader, "t", [1, 2]);
        await Write(leader, 1000, "a", "b");
        var id = (await Describe(leader, "t")).TopicId;
        using var read = await FetchById(leader, id, request => request.SessionEpoch = 0);
        Assert.Equal((id, 2), (read.Topics[0].TopicId, read.Topics[0].Partitions[0].HighWatermark));
        using var byName = await leader.Send(Apis.Fetch, new() { SessionId = read.SessionId, SessionEpoch = 1 }, 12);
        Assert.Equal(ErrorCode.FetchSessionTopicIdError, byName.Error);
        using var unknown = await FetchById(leader, Guid.NewGuid());
        Assert.Equal(ErrorCode.UnknownTopicId, unknown.Topics[0].Partitions[0].Error);

        using var ahead = await FetchById(leader, id, request =>
            (request.Topics[0].Partitions[0].FetchOffset, request.Topics[0].Partitions[0].LastFetchedEpoch) = (5, 0));
        Assert.True(ahead.Topics[0].Partitions[0] is { Error: 0, DivergingEpoch: { Epoch: 0, EndOffset: 2 } });

        foreach (var broker in (KafkaConnection[])[follower, other])
        {
            await UntilLeader(broker, "t", 1);
            using var refused = await FetchById(broker, id);
            Assert.True(refused.Topics[0].Partitions[0]
                is { Error: ErrorCode.NotLeaderOrFollower, CurrentLeader: { LeaderId: 1, LeaderEpoch: 0 } });
            Assert.Equal(PortOf(1), Assert.Single(refused.NodeEndpoints).Port);
            Assert.Equal(1, (await Produce(broker, "t", Batches.Of(0, -1, 1, "c"))).CurrentLeader?.LeaderId);
        }
    }

    [Fact, Trait("Rule", "LOG-ID-1")]
    public async Task A_log_with_a_different_topic_id_is_renamed_as_stray_and_never_served()
    {
        var broker = await Start(1);
        await Create(broker, "t", [1]);
        await Write(broker, 1000, "old");
        await Stop(1);
        var metadata = Folder.At("1/t-0/partition.metadata");
        var own = await File.ReadAllTextAsync(metadata);
        File.Delete(metadata);
        broker = await Start(1);
        await Until(async () => await Fetch(broker, "t") is (ErrorCode.None, { Length: > 0 }));
        Assert.Equal(own, await File.ReadAllTextAsync(metadata));

        await Stop(1);
        await File.WriteAllTextAsync(metadata, $"version: 0\ntopic_id: {Replication.TopicUuid.Derive("t", 1, 1)}");
        broker = await Start(1);
        await Until(async () => (await Fetch(broker, "t")).Error == ErrorCode.None);
        Assert.Empty((await Fetch(broker, "t")).Batches);
        Assert.Single(Directory.GetDirectories(Folder.At("1"), "t-0.*-stray"));
    }

    [Fact, Trait("Rule", "LOG-READ-4"), Trait("Rule", "LOG-OLD-3")]
    public async Task ListOffsets_knows_the_special_times_of_each_version()
    {
        var broker = await Start(1);
        await Create(broker, "t", [1], "segment.bytes=200", "retention.ms=-1");
        foreach (var timestamp in (long[])[9000, 1000, 5000, 3000, 2000]) await Write(broker, timestamp, "a", "b");
        Assert.True(await Ask(-3, 7) is { Offset: 1, Timestamp: 9001 });
        await broker.Send(Apis.DeleteRecords,
            new() { TimeoutMs = 60_000, Topics = [new() { Name = "t", Partitions = [new() { Offset = 2 }] }] });
        Assert.True(await Ask(-3, 7) is { Offset: 5, Timestamp: 5001 });
        Assert.True(await Ask(-4, 8) is { Offset: 2, Error: 0 });
        Assert.True(await Ask(-5, 9) is { Offset: -1, Error: 0 });
        Assert.Equal(ErrorCode.UnsupportedVersion, (await Ask(-3, 6)).Error);
        Assert.Equal(ErrorCode.UnsupportedVersion, (await Ask(-6, 9)).Error);
        Assert.Equal(ErrorCode.InvalidRequest, (await Ask(-1, 9, times: 2)).Error);
        Assert.Equal("10 8 4", string.Join(' ', (await Ask(-1, 0)).OldStyleOffsets));
        Assert.Equal(2, Assert.Single((await Ask(-2, 0)).OldStyleOffsets));
        Assert.Empty((await Ask(1, 0)).OldStyleOffsets);

        async Task<ListOffsetsPartitionResult> Ask(long time, short version, int times = 1)
        {
            var asked = Enumerable.Repeat(new ListOffsetsPartition { Timestamp = time, MaxNumOffsets = 3 }, times);
            var request = new ListOffsetsRequest { Topics = [new() { Name = "t", Partitions = [.. asked] }] };
            return (await broker.Send(Apis.ListOffsets, request, version)).Topics[0].Partitions[0];
        }
    }

    [Fact, Trait("Rule", "REPL-IDEM-9"), Trait("Setting", "producer.id.expiration.ms")]
    public async Task An_idle_producer_is_forgotten()
    {
        KafkaConnection forgets = await Start(1, "producer.id.expiration.ms=1"), keeps = await Start(2);
        await Create(forgets, "t", [1, 2]);
        var batch = TransactionLogTests.Records(7, 0, "k", inTransaction: false);
        await Until(async () => (await Produce(forgets, "t", batch)).Error == ErrorCode.None);
        await Until(async () => await Producers(forgets) is []);
        Assert.Equal(7, Assert.Single(await Producers(keeps)).ProducerId);

        static async Task<ActiveProducer[]> Producers(KafkaConnection broker) =>
            (await broker.Send(Apis.DescribeProducers, new() { Topics = [new() { Name = "t", Partitions = [0] }] }))
            .Topics[0].Partitions[0].Producers;
    }
}
