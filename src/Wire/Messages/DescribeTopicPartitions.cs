using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks for one page of partitions, in the order of their topics' names (KIP-966).</summary>
internal sealed class DescribeTopicPartitionsRequest : Message, IMessage<DescribeTopicPartitionsRequest>
{
    /// <summary>The topics, or none for all.</summary>
    public NamedTopic[] Topics = [];

    public int PartitionLimit = 2000;

    /// <summary>Where the page begins, or null for the first page.</summary>
    public PartitionCursor? Cursor;

    public static Layout<DescribeTopicPartitionsRequest> Layout { get; } = new()
    {
        { Array(NamedTopic.Layout), m => ref m.Topics },
        { Int, m => ref m.PartitionLimit },
        { Optional(PartitionCursor.Layout), m => ref m.Cursor },
    };
}

internal sealed class NamedTopic
{
    public string Name = "";

    public static Layout<NamedTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
    };
}

internal sealed class PartitionCursor
{
    public string Topic = "";
    public int Index;

    public static Layout<PartitionCursor> Layout { get; } = new()
    {
        { Text, m => ref m.Topic },
        { Int, m => ref m.Index },
    };
}

internal sealed class DescribeTopicPartitionsResponse : Message, IMessage<DescribeTopicPartitionsResponse>
{
    public int ThrottleTimeMs;
    public PagedTopic[] Topics = [];

    /// <summary>Where the next page begins, or null after the last.</summary>
    public PartitionCursor? NextCursor;

    public static Layout<DescribeTopicPartitionsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Array(PagedTopic.Layout), m => ref m.Topics },
        { Optional(PartitionCursor.Layout), m => ref m.NextCursor },
    };
}

internal sealed class PagedTopic
{
    public ErrorCode Error;
    public string? Name = "";
    public Guid TopicId;
    public bool IsInternal;
    public PagedPartition[] Partitions = [];
    public int AuthorizedOperations = int.MinValue;

    public static Layout<PagedTopic> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { NullableText, m => ref m.Name },
        { Uuid, m => ref m.TopicId },
        { Bool, m => ref m.IsInternal },
        { Array(PagedPartition.Layout), m => ref m.Partitions },
        { Int, m => ref m.AuthorizedOperations },
    };
}

internal sealed class PagedPartition
{
    public ErrorCode Error;
    public int Index;
    public int LeaderId = -1;
    public int LeaderEpoch = -1;
    public int[] Replicas = [];
    public int[] Isr = [];

    /// <summary>The protocol allows null here and in <see cref="LastKnownElr"/>, but Java's client fails on it.
    /// </summary>
    public int[]? Elr = [];

    public int[]? LastKnownElr = [];
    public int[] OfflineReplicas = [];

    public static Layout<PagedPartition> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { Int, m => ref m.Index },
        { Int, m => ref m.LeaderId },
        { Int, m => ref m.LeaderEpoch },
        { Array(Int), m => ref m.Replicas },
        { Array(Int), m => ref m.Isr },
        { NullableArray(Int), m => ref m.Elr },
        { NullableArray(Int), m => ref m.LastKnownElr },
        { Array(Int), m => ref m.OfflineReplicas },
    };
}
