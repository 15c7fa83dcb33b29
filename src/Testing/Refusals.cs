using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Testing.KafkaRequest;

namespace Reference.Testing;

/// <summary>Builds responses that have an error wherever a broker would put it.</summary>
internal static class Refusals
{
    /// <summary>The requests that can get an error.</summary>
    public static readonly ImmutableArray<KafkaRequest> Requests =
    [
        Produce, Fetch, ListOffsets, Metadata, OffsetCommit, OffsetFetch, FindCoordinator, JoinGroup, Heartbeat,
        ConsumerGroupHeartbeat, LeaveGroup, SyncGroup, CreateTopics, DeleteTopics, InitProducerId, AddPartitionsToTxn,
        AddOffsetsToTxn, EndTxn, TxnOffsetCommit,
    ];

    /// <summary>Returns the response, or null if it has no place for the error.</summary>
    public static Message? Of(Message? request, ErrorCode error) => request switch
    {
        ProduceRequest r => new ProduceResponse { Topics = [.. r.Topics.Select(t => Of(t, error))] },
        FetchRequest { Topics.Length: > 0 } r =>
            new FetchResponse { Topics = [.. r.Topics.Select(t => Of(t, error))] },
        ListOffsetsRequest r => new ListOffsetsResponse { Topics = [.. r.Topics.Select(t => Of(t, error))] },
        MetadataRequest { Topics: [_, ..] topics } => new MetadataResponse
        {
            Topics = [.. topics.Select(t => new MetadataTopic { Name = t.Name, Error = error })],
        },
        OffsetCommitRequest r => new OffsetCommitResponse { Topics = [.. r.Topics.Select(t => Of(t, error))] },
        OffsetFetchRequest r => new OffsetFetchResponse
        {
            Error = error,
            Topics = [.. (r.Topics ?? []).Select(t => Of(t, error))],
            Groups = [.. r.Groups.Select(g => new OffsetFetchGroupResult
            {
                GroupId = g.GroupId,
                Error = error,
                Topics = [.. (g.Topics ?? []).Select(t => Of(t, error))],
            })],
        },
        FindCoordinatorRequest r => new FindCoordinatorResponse
        {
            Error = error,
            Coordinators = [.. r.Keys.Select(key => new FoundCoordinator { Key = key, Error = error })],
        },
        JoinGroupRequest r => new JoinGroupResponse { Error = error, MemberId = r.MemberId },
        HeartbeatRequest => new HeartbeatResponse { Error = error },
        ConsumerGroupHeartbeatRequest => new ConsumerGroupHeartbeatResponse { Error = error },
        LeaveGroupRequest => new LeaveGroupResponse { Error = error },
        SyncGroupRequest => new SyncGroupResponse { Error = error },
        CreateTopicsRequest r => new CreateTopicsResponse
        {
            Topics = [.. r.Topics.Select(t => new CreatableTopicResult { Name = t.Name, Error = error })],
        },
        DeleteTopicsRequest r => new DeleteTopicsResponse
        {
            Topics = [.. r.Names.Select(name => new DeletableTopicResult { Name = name, Error = error })],
        },
        InitProducerIdRequest => new InitProducerIdResponse { Error = error },
        AddPartitionsToTxnRequest { Topics.Length: > 0 } r =>
            new AddPartitionsToTxnResponse { Topics = [.. r.Topics.Select(t => Of(t.Name, t.Partitions, error))] },
        AddOffsetsToTxnRequest => new AddOffsetsToTxnResponse { Error = error },
        EndTxnRequest => new EndTxnResponse { Error = error },
        TxnOffsetCommitRequest r => new TxnOffsetCommitResponse
        {
            Topics = [.. r.Topics.Select(t => Of(t.Name, t.Partitions.Select(p => p.Index), error))],
        },
        _ => null,
    };

    private static TopicErrors Of(string topic, IEnumerable<int> partitions, ErrorCode error) => new()
    {
        Name = topic,
        Partitions = [.. partitions.Select(index => new PartitionResult { Index = index, Error = error })],
    };

    private static ProduceTopicResult Of(ProduceTopic topic, ErrorCode error) => new()
    {
        Name = topic.Name,
        Partitions = [.. topic.Partitions.Select(p => new ProducePartitionResult { Index = p.Index, Error = error })],
    };

    private static FetchTopicResult Of(FetchTopic topic, ErrorCode error) => new()
    {
        Name = topic.Name,
        TopicId = topic.TopicId,
        Partitions = [.. topic.Partitions.Select(p => new FetchPartitionResult { Index = p.Index, Error = error })],
    };

    private static ListOffsetsTopicResult Of(ListOffsetsTopic topic, ErrorCode error) => new()
    {
        Name = topic.Name,
        Partitions =
            [.. topic.Partitions.Select(p => new ListOffsetsPartitionResult { Index = p.Index, Error = error })],
    };

    private static OffsetCommitTopicResult Of(OffsetCommitTopic topic, ErrorCode error) => new()
    {
        Name = topic.Name,
        Partitions =
            [.. topic.Partitions.Select(p => new OffsetCommitPartitionResult { Index = p.Index, Error = error })],
    };

    private static OffsetFetchTopicResult Of(OffsetFetchTopic topic, ErrorCode error) => new()
    {
        Name = topic.Name,
        Partitions = [.. topic.Partitions.Select(p => new OffsetFetchPartitionResult { Index = p, Error = error })],
    };
}
