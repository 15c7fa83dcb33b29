using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks for the offsets that a consumer group has committed.</summary>
public sealed class OffsetFetchRequest : Message, IMessage<OffsetFetchRequest>
{
    public string GroupId = "";

    /// <summary>The partitions to look up, or null for all partitions that have a committed offset.</summary>
    public OffsetFetchTopic[]? Topics = [];

    /// <summary>Replaces <see cref="GroupId"/> and <see cref="Topics"/> from version 8 on.</summary>
    public OffsetFetchGroup[] Groups = [];

    /// <summary>Whether an offset that an open transaction may change is an error (KIP-447).</summary>
    public bool RequireStable;

    public static Layout<OffsetFetchRequest> Layout { get; } = new()
    {
        { Text, m => ref m.GroupId, "0-7" },
        { NullableArray(OffsetFetchTopic.Layout), m => ref m.Topics, "0-7", NullableIn("2-7") },
        { Array(OffsetFetchGroup.Layout), m => ref m.Groups, "8+" },
        { Bool, m => ref m.RequireStable, "7+" },
    };
}

public sealed class OffsetFetchTopic
{
    public string Name = "";
    public int[] Partitions = [];
    public Guid TopicId;

    public static Layout<OffsetFetchTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name, "0-9" },
        { Uuid, m => ref m.TopicId, "10+" },
        { Array(Int), m => ref m.Partitions },
    };
}

public sealed class OffsetFetchResponse : Message, IMessage<OffsetFetchResponse>
{
    public int ThrottleTimeMs;
    public OffsetFetchTopicResult[] Topics = [];
    public ErrorCode Error;
    public OffsetFetchGroupResult[] Groups = [];

    public static Layout<OffsetFetchResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "3+" },
        { Array(OffsetFetchTopicResult.Layout), m => ref m.Topics, "0-7" },
        { Code, m => ref m.Error, "2-7" },
        { Array(OffsetFetchGroupResult.Layout), m => ref m.Groups, "8+" },
    };
}

public sealed class OffsetFetchTopicResult
{
    public string Name = "";
    public OffsetFetchPartitionResult[] Partitions = [];
    public Guid TopicId;

    public static Layout<OffsetFetchTopicResult> Layout { get; } = new()
    {
        { Text, m => ref m.Name, "0-9" },
        { Uuid, m => ref m.TopicId, "10+" },
        { Array(OffsetFetchPartitionResult.Layout), m => ref m.Partitions },
    };
}

public sealed class OffsetFetchPartitionResult
{
    public int Index;

    /// <summary>The committed offset, or −1 if the group has committed none.</summary>
    public long Offset = -1;

    public int LeaderEpoch = -1;
    public string? Metadata = "";
    public ErrorCode Error;

    public static Layout<OffsetFetchPartitionResult> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Long, m => ref m.Offset },
        { Int, m => ref m.LeaderEpoch, "5+" },
        { NullableText, m => ref m.Metadata },
        { Code, m => ref m.Error },
    };
}

public sealed class OffsetFetchGroup
{
    public string GroupId = "";
    public string? MemberId;
    public int MemberEpoch = -1;

    /// <summary>The partitions to look up, or null for all partitions that have a committed offset.</summary>
    public OffsetFetchTopic[]? Topics;

    public static Layout<OffsetFetchGroup> Layout { get; } = new()
    {
        { Text, m => ref m.GroupId },
        { NullableText, m => ref m.MemberId, "9+" },
        { Int, m => ref m.MemberEpoch, "9+" },
        { NullableArray(OffsetFetchTopic.Layout), m => ref m.Topics },
    };
}

public sealed class OffsetFetchGroupResult
{
    public string GroupId = "";
    public OffsetFetchTopicResult[] Topics = [];
    public ErrorCode Error;

    public static Layout<OffsetFetchGroupResult> Layout { get; } = new()
    {
        { Text, m => ref m.GroupId },
        { Array(OffsetFetchTopicResult.Layout), m => ref m.Topics },
        { Code, m => ref m.Error },
    };
}
