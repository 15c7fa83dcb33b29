using Reference.Replication.Groups;
using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>The only request with which a member of the consumer protocol joins, stays and leaves (KIP-848). A field
/// that is null or −1 is unchanged since the member's last heartbeat.</summary>
internal sealed class ConsumerGroupHeartbeatRequest : Message, IMessage<ConsumerGroupHeartbeatRequest>
{
    public string GroupId = "";
    public string MemberId = "";

    /// <summary>0 joins, −1 leaves, and −2 lets a static member leave for a while.</summary>
    public int MemberEpoch;

    public string? InstanceId;
    public string? RackId;
    public int RebalanceTimeoutMs = -1;
    public string[]? SubscribedTopicNames;
    public string? SubscribedTopicRegex;
    public string? ServerAssignor;

    /// <summary>The partitions that the member owns.</summary>
    public TopicIdPartitions[]? TopicPartitions;

    public static Layout<ConsumerGroupHeartbeatRequest> Layout { get; } = new()
    {
        { Text, m => ref m.GroupId },
        { Text, m => ref m.MemberId },
        { Int, m => ref m.MemberEpoch },
        { NullableText, m => ref m.InstanceId },
        { NullableText, m => ref m.RackId },
        { Int, m => ref m.RebalanceTimeoutMs },
        { NullableArray(Text), m => ref m.SubscribedTopicNames },
        { NullableText, m => ref m.SubscribedTopicRegex, "1+" },
        { NullableText, m => ref m.ServerAssignor },
        { NullableArray(TopicIdPartitions.Layout), m => ref m.TopicPartitions },
    };
}

internal sealed class ConsumerGroupHeartbeatResponse : Message, IMessage<ConsumerGroupHeartbeatResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public string? ErrorMessage;
    public string? MemberId;
    public int MemberEpoch;
    public int HeartbeatIntervalMs;

    /// <summary>Null if the member's partitions are unchanged.</summary>
    public PartitionsById? Assignment;

    public static Layout<ConsumerGroupHeartbeatResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { NullableText, m => ref m.MemberId },
        { Int, m => ref m.MemberEpoch },
        { Int, m => ref m.HeartbeatIntervalMs },
        { Optional(PartitionsById.Layout), m => ref m.Assignment },
    };
}

internal sealed class PartitionsById
{
    public TopicIdPartitions[] TopicPartitions = [];

    public static Layout<PartitionsById> Layout { get; } = new()
    {
        { Array(TopicIdPartitions.Layout), m => ref m.TopicPartitions },
    };
}

internal sealed class TopicIdPartitions
{
    public Guid TopicId;
    public int[] Partitions = [];

    public static Layout<TopicIdPartitions> Layout { get; } = new()
    {
        { Uuid, m => ref m.TopicId },
        { Array(Int), m => ref m.Partitions },
    };

    public static TopicIdPartitions[] Of(IEnumerable<TopicIdPartition> partitions) =>
    [
        .. partitions.GroupBy(p => p.Topic, p => p.Partition)
            .Select(topic => new TopicIdPartitions { TopicId = topic.Key.ToGuid(), Partitions = [.. topic] }),
    ];

    public static ImmutableSortedSet<TopicIdPartition> SetOf(TopicIdPartitions[] topics) =>
        [.. topics.SelectMany(t => t.Partitions, (t, p) => new TopicIdPartition(t.TopicId.ToTopicUuid(), p))];
}
