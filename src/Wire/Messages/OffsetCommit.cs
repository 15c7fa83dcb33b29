using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Saves the offsets from which a consumer group continues to read.</summary>
public sealed class OffsetCommitRequest : Message, IMessage<OffsetCommitRequest>
{
    public string GroupId = "";
    public int GenerationId = -1;
    public string MemberId = "";
    public string? GroupInstanceId;
    public long RetentionTimeMs = -1;
    public OffsetCommitTopic[] Topics = [];

    public static Layout<OffsetCommitRequest> Layout { get; } = new()
    {
        { Text, m => ref m.GroupId },
        { Int, m => ref m.GenerationId, "1+" },
        { Text, m => ref m.MemberId, "1+" },
        { NullableText, m => ref m.GroupInstanceId, "7+" },
        { Long, m => ref m.RetentionTimeMs, "2-4" },
        { Array(OffsetCommitTopic.Layout), m => ref m.Topics },
    };
}

public sealed class OffsetCommitTopic
{
    public string Name = "";
    public OffsetCommitPartition[] Partitions = [];
    public Guid TopicId;

    public static Layout<OffsetCommitTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name, "0-9" },
        { Uuid, m => ref m.TopicId, "10+" },
        { Array(OffsetCommitPartition.Layout), m => ref m.Partitions },
    };
}

public sealed class OffsetCommitPartition
{
    public int Index;
    public long Offset;
    public int LeaderEpoch = -1;
    public long CommitTimestamp = -1;
    public string? Metadata = "";

    public static Layout<OffsetCommitPartition> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Long, m => ref m.Offset },
        { Int, m => ref m.LeaderEpoch, "6+" },
        { Long, m => ref m.CommitTimestamp, "1" },
        { NullableText, m => ref m.Metadata },
    };
}

public sealed class OffsetCommitResponse : Message, IMessage<OffsetCommitResponse>
{
    public int ThrottleTimeMs;
    public OffsetCommitTopicResult[] Topics = [];

    public static Layout<OffsetCommitResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "3+" },
        { Array(OffsetCommitTopicResult.Layout), m => ref m.Topics },
    };
}

public sealed class OffsetCommitTopicResult
{
    public string Name = "";
    public OffsetCommitPartitionResult[] Partitions = [];
    public Guid TopicId;

    public static Layout<OffsetCommitTopicResult> Layout { get; } = new()
    {
        { Text, m => ref m.Name, "0-9" },
        { Uuid, m => ref m.TopicId, "10+" },
        { Array(OffsetCommitPartitionResult.Layout), m => ref m.Partitions },
    };
}

public sealed class OffsetCommitPartitionResult
{
    public int Index;
    public ErrorCode Error;

    public static Layout<OffsetCommitPartitionResult> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Code, m => ref m.Error },
    };
}
