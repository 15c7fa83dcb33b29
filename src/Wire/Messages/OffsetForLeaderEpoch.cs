using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks a partition's leader for the offset at which a leader epoch ends. Followers use the response to
/// truncate their logs.</summary>
public sealed class OffsetForLeaderEpochRequest : Message, IMessage<OffsetForLeaderEpochRequest>
{
    public int ReplicaId = -2;
    public OffsetForLeaderTopic[] Topics = [];

    public static Layout<OffsetForLeaderEpochRequest> Layout { get; } = new()
    {
        { Int, m => ref m.ReplicaId, "3+" },
        { Array(OffsetForLeaderTopic.Layout), m => ref m.Topics },
    };
}

public sealed class OffsetForLeaderTopic
{
    public string Name = "";
    public OffsetForLeaderPartition[] Partitions = [];

    public static Layout<OffsetForLeaderTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(OffsetForLeaderPartition.Layout), m => ref m.Partitions },
    };
}

public sealed class OffsetForLeaderPartition
{
    public int Index;

    /// <summary>The latest leader epoch that the client knows, or −1 if the client knows none.</summary>
    public int CurrentLeaderEpoch = -1;

    /// <summary>The leader epoch whose end offset the client wants to know.</summary>
    public int LeaderEpoch;

    public static Layout<OffsetForLeaderPartition> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Int, m => ref m.CurrentLeaderEpoch, "2+" },
        { Int, m => ref m.LeaderEpoch },
    };
}

public sealed class OffsetForLeaderEpochResponse : Message, IMessage<OffsetForLeaderEpochResponse>
{
    public int ThrottleTimeMs;
    public OffsetForLeaderTopicResult[] Topics = [];

    public static Layout<OffsetForLeaderEpochResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "2+" },
        { Array(OffsetForLeaderTopicResult.Layout), m => ref m.Topics },
    };
}

public sealed class OffsetForLeaderTopicResult
{
    public string Name = "";
    public EpochEndOffset[] Partitions = [];

    public static Layout<OffsetForLeaderTopicResult> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(EpochEndOffset.Layout), m => ref m.Partitions },
    };
}

/// <summary>One partition's result in an OffsetForLeaderEpoch response: the offset at which the requested leader epoch
/// ends. If the leader's log doesn't contain this epoch, the result is for the closest epoch before it.</summary>
public sealed class EpochEndOffset
{
    public ErrorCode Error;
    public int Index;
    public int LeaderEpoch = -1;
    public long EndOffset = -1;

    public static Layout<EpochEndOffset> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { Int, m => ref m.Index },
        { Int, m => ref m.LeaderEpoch, "1+" },
        { Long, m => ref m.EndOffset },
    };
}
