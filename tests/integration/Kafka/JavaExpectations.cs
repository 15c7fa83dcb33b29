using System.Buffers.Binary;
using Reference.Broker.Settings;
using Reference.Integration.Storage;
using Reference.Integration.Transactions;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Kafka;

/// <summary>Tests responses on which Kafka's Java clients and tools rely, and which other clients never ask
/// for.</summary>
public sealed class JavaExpectations : TransactionalBroker
{
    private const sbyte TopicType = 2, BrokerType = 4, Delete = 1;

    [Fact]
    public async Task The_group_with_the_empty_id_stores_offsets_and_can_be_deleted()
    {
        await Begin();
        var commit = new OffsetCommitRequest { Topics = [new() { Name = Topic, Partitions = [new() { Offset = 7 }] }] };

        Assert.Equal(1, (await Broker.Send(Apis.FindCoordinator, new FindCoordinatorRequest { Key = "" })).NodeId);
        Assert.Equal(ErrorCode.None, (await Broker.Send(Apis.OffsetCommit, commit)).Topics[0].Partitions[0].Error);
        Assert.Equal([7L], await Offsets());
        Assert.Equal(ErrorCode.None, (await Broker.Send(Apis.DeleteGroups, new() { Groups = [""] })).Results[0].Error);
        Assert.Empty(await Offsets());

        async Task<IEnumerable<long>> Offsets() =>
            (await Broker.Send(Apis.OffsetFetch, new OffsetFetchRequest { Topics = null }))
            .Topics.SelectMany(t => t.Partitions, (_, p) => p.Offset);
    }

    [Fact]
    public async Task DeleteTopics_refuses_a_topic_that_it_names_twice()
    {
        await Begin();

        var deleted = await Broker.Send(Apis.DeleteTopics, new() { Names = [Topic, Topic], TimeoutMs = 60_000 }, 5);

        Assert.Equal(ErrorCode.InvalidRequest, Assert.Single(deleted.Topics).Error);
        Assert.Equal(ErrorCode.None, (await Describe(Broker, Topic)).Error);
    }

    [Fact, Trait("Rule", "GROUP-LOAD-2"), Trait("Rule", "TXN-LOAD-1")]
    public async Task Coordinators_serve_again_after_their_topics_were_deleted()
    {
        await Begin();
        await Init();
        var commit = new OffsetCommitRequest { Topics = [new() { Name = Topic, Partitions = [new()] }] };
        await Broker.Send(Apis.OffsetCommit, commit);

        var deleted = await Broker.Send(Apis.DeleteTopics, new()
        {
            Names = [InternalTopics.ConsumerOffsets, InternalTopics.TransactionState],
            TimeoutMs = 60_000,
        }, 5);
        Assert.All(deleted.Topics, topic => Assert.Equal(ErrorCode.None, topic.Error));
        await UntilCoordinating();

        Assert.Empty((await Broker.Send(Apis.OffsetFetch, new OffsetFetchRequest { Topics = null })).Topics);
        Assert.Equal(ErrorCode.TransactionalIdNotFound, (await Describe()).Error);
        Assert.Equal(ErrorCode.None, (await Broker.Send(Apis.OffsetCommit, commit)).Topics[0].Partitions[0].Error);
        Assert.Equal(ErrorCode.None, (await Init()).Error);
    }

    [Fact]
    public async Task A_throttle_is_listed_only_while_it_is_set()
    {
        await Begin();
        foreach (var name in (string[])["leader.replication.throttled.rate", "follower.replication.throttled.rate",
            "replica.alter.log.dirs.io.max.bytes.per.second"])
        {
            await Change(new() { Name = name, Value = "123" });
            Assert.Equal("123", (await Settings(BrokerType, "1")).Configs.Single(c => c.Name == name).Value);
            await Change(new() { Name = name, Operation = Delete });
            Assert.DoesNotContain(name, (await Settings(BrokerType, "1")).Configs.Select(c => c.Name));
        }
    }

    [Fact]
    public async Task The_settings_of_a_listener_are_shown_unless_they_are_secret()
    {
        const string Prefix = "listener.name.other.ssl.keystore.";
        await Begin($"{Prefix}location=/a.jks", $"{Prefix}password=b", $"{Prefix}key=c", $"{Prefix}unknown=d");

        var shown = (await Settings(BrokerType, "1")).Configs.Where(c => c.Name.Contains(Prefix)).ToList();

        Assert.Equal([(null, true), ("/a.jks", false), (null, true), (null, true)],
            shown.Select(c => (c.Value, c.IsSensitive)));
    }

    [Theory]
    [InlineData(5, 3)]
    [InlineData(5000, 1000)]
    public async Task A_refusal_names_each_invalid_record_up_to_a_limit(int records, int named)
    {
        await Begin("log.cleanup.policy=compact");
        using var batch = new BatchBuilder(100);
        for (var i = 0; i < records; i++) batch.Add(i % 2 == 1, "k"u8, true, "v"u8, Clock.WallMs);

        var refusal = await Produce(Broker, Topic, batch.Seal(Compression.None).ToArray());

        Assert.Equal(ErrorCode.InvalidRecord, refusal.Error);
        Assert.Equal(Enumerable.Range(0, named).Select(i => 2 * i), refusal.RecordErrors.Select(e => e.BatchIndex));
    }

    [Fact]
    public async Task Mistakes_of_an_administrator_get_Kafkas_error_codes()
    {
        await Begin();
        var growth = new CreatePartitionsRequest { Topics = [new() { Name = Topic, Count = 2, Assignments = [] }] };

        Assert.Equal(ErrorCode.InvalidTopicException, (await Settings(TopicType, "(no name)")).Error);
        var altered = await Broker.Send(Apis.AlterConfigs, new() { Resources = [new() { Type = TopicType }] });
        Assert.Equal(ErrorCode.InvalidRequest, altered.Results.Single().Error);
        var producers = await Broker.Send(Apis.DescribeProducers,
            new() { Topics = [new() { Name = "(no name)", Partitions = [0] }] });
        Assert.Equal(ErrorCode.InvalidTopicException, producers.Topics.Single().Partitions.Single().Error);
        Assert.Equal(ErrorCode.InvalidReplicaAssignment,
            (await Broker.Send(Apis.CreatePartitions, growth)).Results.Single().Error);
        Assert.Single((await Describe(Broker, Topic)).Partitions);
    }

    [Fact, Trait("Setting", "transaction.partition.verification.enable")]
    public async Task Verification_can_be_switched_off_while_the_broker_runs()
    {
        await Begin();
        var producer = await Init();
        Assert.Equal(ErrorCode.TransactionAbortable, await Write(producer));

        await Change(new() { Name = "transaction.partition.verification.enable", Value = "false" });

        Assert.Equal(ErrorCode.None, await Write(producer));
    }

    [Fact, Trait("Setting", "log.cleaner.backoff.ms"), Trait("Setting", "producer.id.expiration.ms")]
    public async Task A_shortened_cleaner_or_expiry_interval_applies_without_waiting_for_the_old_one()
    {
        await Begin("log.cleaner.backoff.ms=86400000");
        await Create(Broker, "c", [1], "cleanup.policy=compact", "segment.ms=1", "max.compaction.lag.ms=1");
        await Produce(Broker, Topic, TransactionLogTests.Records(7, 0, "k", inTransaction: false));
        Assert.Single(await Producers());

        await Change(new() { Name = "producer.id.expiration.ms", Value = "1" });
        await Change(new() { Name = "log.cleaner.backoff.ms", Value = "1" });

        await Until(async () => await Producers() is []);
        await Until(async () =>
        {
            using var batch = new BatchBuilder(100);
            batch.Add("k"u8.ToArray(), "v"u8.ToArray(), [], Clock.WallMs);
            await Produce(Broker, "c", batch.Seal(Compression.None).ToArray());
            return BinaryPrimitives.ReadInt64BigEndian((await Fetch(Broker, "c")).Batches) > 0;
        });

        async Task<ActiveProducer[]> Producers() =>
            (await Broker.Send(Apis.DescribeProducers, new() { Topics = [new() { Name = Topic, Partitions = [0] }] }))
            .Topics[0].Partitions[0].Producers;
    }

    private async Task Change(ChangedConfig change) => Assert.Null((await Broker.Send(Apis.IncrementalAlterConfigs,
        new() { Resources = [new() { Type = BrokerType, Name = "1", Configs = [change] }] })).Results[0].ErrorMessage);

    private async Task<DescribeConfigsResult> Settings(sbyte type, string name) =>
        (await Broker.Send(Apis.DescribeConfigs, new() { Resources = [new() { Type = type, Name = name }] }))
        .Results[0];
}
