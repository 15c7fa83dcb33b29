using Reference.Integration.Transactions;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.ErrorCode;

namespace Reference.Integration.Kafka;

public sealed class RequestsOfKafka4 : TransactionalBroker
{
    [Fact]
    public async Task OffsetCommit_and_OffsetFetch_v10_use_topic_ids()
    {
        await Begin();
        var (id, other) = ((await Describe(Broker, Topic)).TopicId, Guid.NewGuid());
        var committed = await Broker.Send(Apis.OffsetCommit, new()
        {
            GroupId = Group,
            Topics = [.. new[] { id, other }.Select(one =>
                new OffsetCommitTopic { TopicId = one, Partitions = [new() { Offset = 7 }] })],
        }, 10);
        Assert.Equal([(id, None), (other, UnknownTopicId)],
            committed.Topics.Select(t => (t.TopicId, t.Partitions[0].Error)));

        Assert.Equal([(id, None, 7L)], await Offsets(null));
        Assert.Equal([(id, None, 7L), (other, UnknownTopicId, -1L)],
            await Offsets([new() { TopicId = other, Partitions = [0] }, new() { TopicId = id, Partitions = [0] }]));

        DescribeGroupsRequest both = new() { Groups = [Group, "none"] };
        Assert.Equal([None, None], (await Broker.Send(Apis.DescribeGroups, both, 5)).Groups.Select(g => g.Error));
        Assert.Equal([None, GroupIdNotFound],
            (await Broker.Send(Apis.DescribeGroups, both, 6)).Groups.Select(g => g.Error));

        async Task<IEnumerable<(Guid, ErrorCode, long)>> Offsets(OffsetFetchTopic[]? topics) =>
            (await Broker.Send(Apis.OffsetFetch, new() { Groups = [new() { GroupId = Group, Topics = topics }] }, 10))
            .Groups[0].Topics.Select(t => (t.TopicId, t.Partitions[0].Error, t.Partitions[0].Offset));
    }

    [Fact, Trait("Setting", "max.request.partition.size.limit")]
    public async Task DescribeTopicPartitions_paginates_with_a_cursor_and_a_partition_limit()
    {
        var broker = await Start(1, "max.request.partition.size.limit=2");
        await TryCreate(broker, new() { Name = "a", PartitionCount = 3, ReplicationFactor = 1 });
        await Create(broker, "b", [1]);
        await Create(broker, "c", [1]);

        Assert.Equal("a 0 1, next a 2", await Page(null, 100));
        Assert.Equal("a 2, b 0, next c 0", await Page(new() { Topic = "a", Index = 2 }, 100));
        Assert.Equal("c 0", await Page(new() { Topic = "c" }, 100));
        Assert.Equal("a 0, next a 1", await Page(null, -1));
        Assert.Equal("? InvalidTopicException, b 0, x UnknownTopicOrPartition", await Page(null, 9, "x", "b", "?"));
        Assert.Equal("b InvalidRequest", await Page(new() { Topic = "a" }, 9, "b"));
        Assert.Equal("b InvalidRequest", await Page(new() { Topic = "b", Index = -1 }, 9, "b"));

        async Task<string> Page(PartitionCursor? cursor, int limit, params string[] names)
        {
            NamedTopic[] topics = [.. names.Select(name => new NamedTopic { Name = name })];
            var page = await broker.Send(
                Apis.DescribeTopicPartitions, new() { Topics = topics, Cursor = cursor, PartitionLimit = limit });
            return string.Join(", ", page.Topics.Select(t =>
                    $"{t.Name} {(t.Error == None ? string.Join(' ', t.Partitions.Select(p => p.Index)) : t.Error)}"))
                + (page.NextCursor is { } next ? $", next {next.Topic} {next.Index}" : "");
        }
    }

    [Fact]
    public async Task ListConfigResources_ListTransactions_by_regex_and_ListOffsets_v11_are_served()
    {
        await Begin();
        await Init();

        var resources = await Broker.Send(Apis.ListConfigResources, new());
        Assert.Superset(new HashSet<string> { "2 t", "4 1", "8 1" },
            resources.Resources.Select(r => $"{r.Type} {r.Name}").ToHashSet());
        Assert.Empty((await Broker.Send(Apis.ListConfigResources, new(), 0)).Resources);
        Assert.Equal(UnsupportedVersion, (await Broker.Send(Apis.ListConfigResources, new() { Types = [3] })).Error);

        Assert.Equal((None, 1), await Matching("[w-y]"));
        Assert.Equal((None, 0), await Matching("x.+"));
        Assert.Equal((InvalidRegularExpression, 0), await Matching("("));

        Assert.Equal((None, -1), await PendingUpload(11));
        Assert.Equal((UnsupportedVersion, -1), await PendingUpload(10));

        async Task<(ErrorCode, int)> Matching(string pattern)
        {
            var listed = await Broker.Send(Apis.ListTransactions, new() { TransactionalIdPattern = pattern });
            return (listed.Error, listed.Transactions.Length);
        }

        async Task<(ErrorCode, long)> PendingUpload(short version)
        {
            ListOffsetsTopic asked = new() { Name = Topic, Partitions = [new() { Timestamp = -6 }] };
            var found = (await Broker.Send(Apis.ListOffsets, new() { Topics = [asked] }, version)).Topics[0];
            return (found.Partitions[0].Error, found.Partitions[0].Offset);
        }
    }
}
