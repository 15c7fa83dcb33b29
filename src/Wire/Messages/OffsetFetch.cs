using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks for the offsets that a consumer group has committed.</summary>
public sealed class OffsetFetchRequest : Message, IMessage<OffsetFetchRequest>
{
    public string GroupId = "";

    /// <summary>The partitions to look up, or null for all partitions that have a committed offset.</summary>
    public OffsetFetchTopic[]? Topics = [];

    public static Layout<OffsetFetchRequest> Layout { get; } = new()
    {
        { Text, m => ref m.GroupId },
        { NullableArray(OffsetFetchTopic.Layout), m => ref m.Topics, "0+", NullableIn("2+") },
    };
}

public sealed class OffsetFetchTopic
{
    public string Name = "";
    public int[] Partitions = [];

    public static Layout<OffsetFetchTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(Int), m => ref m.Partitions },
    };
}

public sealed class OffsetFetchResponse : Message, IMessage<OffsetFetchResponse>
{
    public int ThrottleTimeMs;
    public OffsetFetchTopicResult[] Topics = [];
    public ErrorCode Error;

    public static Layout<OffsetFetchResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "3+" },
        { Array(OffsetFetchTopicResult.Layout), m => ref m.Topics },
        { Code, m => ref m.Error, "2+" },
    };
}

public sealed class OffsetFetchTopicResult
{
    public string Name = "";
    public OffsetFetchPartitionResult[] Partitions = [];

    public static Layout<OffsetFetchTopicResult> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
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
