using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks for an offset in a log: the start, the end, or the offset of the first record whose timestamp is at or
/// after a given time.</summary>
public sealed class ListOffsetsRequest : Message, IMessage<ListOffsetsRequest>
{
    public int ReplicaId = -1;
    public sbyte IsolationLevel;
    public ListOffsetsTopic[] Topics = [];

    /// <summary>How long a search in tiered storage may take. It doesn't limit a search in a local log.</summary>
    public int TimeoutMs;

    public static Layout<ListOffsetsRequest> Layout { get; } = new()
    {
        { Int, m => ref m.ReplicaId },
        { SignedByte, m => ref m.IsolationLevel, "2+" },
        { Array(ListOffsetsTopic.Layout), m => ref m.Topics },
        { Int, m => ref m.TimeoutMs, "10+" },
    };
}

public sealed class ListOffsetsTopic
{
    public string Name = "";
    public ListOffsetsPartition[] Partitions = [];

    public static Layout<ListOffsetsTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(ListOffsetsPartition.Layout), m => ref m.Partitions },
    };
}

public sealed class ListOffsetsPartition
{
    public int Index;
    public int CurrentLeaderEpoch = -1;

    /// <summary>The time to look for, in milliseconds since 1970-01-01 UTC. The value −1 asks for the end of the log,
    /// and −2 for its start.</summary>
    public long Timestamp;
    public int MaxNumOffsets = 1;

    public static Layout<ListOffsetsPartition> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Int, m => ref m.CurrentLeaderEpoch, "4+" },
        { Long, m => ref m.Timestamp },
        { Int, m => ref m.MaxNumOffsets, "0" },
    };
}

public sealed class ListOffsetsResponse : Message, IMessage<ListOffsetsResponse>
{
    public int ThrottleTimeMs;
    public ListOffsetsTopicResult[] Topics = [];

    public static Layout<ListOffsetsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "2+" },
        { Array(ListOffsetsTopicResult.Layout), m => ref m.Topics },
    };
}

public sealed class ListOffsetsTopicResult
{
    public string Name = "";
    public ListOffsetsPartitionResult[] Partitions = [];

    public static Layout<ListOffsetsTopicResult> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(ListOffsetsPartitionResult.Layout), m => ref m.Partitions },
    };
}

public sealed class ListOffsetsPartitionResult
{
    public int Index;
    public ErrorCode Error;
    public long Timestamp = -1;
    public long Offset = -1;
    public int LeaderEpoch = -1;

    /// <summary>The answer of version 0: starts of segments, newest first.</summary>
    public long[] OldStyleOffsets = [];

    public static Layout<ListOffsetsPartitionResult> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Code, m => ref m.Error },
        { Array(Long), m => ref m.OldStyleOffsets, "0" },
        { Long, m => ref m.Timestamp, "1+" },
        { Long, m => ref m.Offset, "1+" },
        { Int, m => ref m.LeaderEpoch, "4+" },
    };
}
