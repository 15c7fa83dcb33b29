using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Describes the metadata quorum's members and their replication progress (KIP-595).</summary>
internal sealed class DescribeQuorumRequest : Message, IMessage<DescribeQuorumRequest>
{
    /// <summary>KRaft keeps the metadata in partition 0 of this topic, and no other partition can be asked for.
    /// </summary>
    public const string MetadataTopic = "__cluster_metadata";

    public AskedQuorumTopic[] Topics = [];

    public static Layout<DescribeQuorumRequest> Layout { get; } = new()
    {
        { Array(AskedQuorumTopic.Layout), m => ref m.Topics },
    };
}

internal sealed class AskedQuorumTopic
{
    public string Name = "";
    public AskedQuorumPartition[] Partitions = [];

    public static Layout<AskedQuorumTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(AskedQuorumPartition.Layout), m => ref m.Partitions },
    };
}

internal sealed class AskedQuorumPartition
{
    public int Index;

    public static Layout<AskedQuorumPartition> Layout { get; } = new() { { Int, m => ref m.Index } };
}

internal sealed class DescribeQuorumResponse : Message, IMessage<DescribeQuorumResponse>
{
    public ErrorCode Error;
    public string? ErrorMessage;
    public QuorumTopic[] Topics = [];
    public QuorumNode[] Nodes = [];

    public static Layout<DescribeQuorumResponse> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage, "2+" },
        { Array(QuorumTopic.Layout), m => ref m.Topics },
        { Array(QuorumNode.Layout), m => ref m.Nodes, "2+" },
    };
}

internal sealed class QuorumTopic
{
    public string Name = "";
    public QuorumPartition[] Partitions = [];

    public static Layout<QuorumTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(QuorumPartition.Layout), m => ref m.Partitions },
    };
}

internal sealed class QuorumPartition
{
    public int Index;
    public ErrorCode Error;
    public string? ErrorMessage;
    public int LeaderId = -1;
    public int LeaderEpoch;
    public long HighWatermark;
    public QuorumReplica[] CurrentVoters = [];
    public QuorumReplica[] Observers = [];

    public static Layout<QuorumPartition> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage, "2+" },
        { Int, m => ref m.LeaderId },
        { Int, m => ref m.LeaderEpoch },
        { Long, m => ref m.HighWatermark },
        { Array(QuorumReplica.Layout), m => ref m.CurrentVoters },
        { Array(QuorumReplica.Layout), m => ref m.Observers },
    };
}

/// <summary>A voter or an observer. An offset or a time that isn't known is −1.</summary>
internal sealed class QuorumReplica
{
    public int ReplicaId;
    public Guid DirectoryId;
    public long LogEndOffset = -1;
    public long LastFetchTimestamp = -1;
    public long LastCaughtUpTimestamp = -1;

    public static Layout<QuorumReplica> Layout { get; } = new()
    {
        { Int, m => ref m.ReplicaId },
        { Uuid, m => ref m.DirectoryId, "2+" },
        { Long, m => ref m.LogEndOffset },
        { Long, m => ref m.LastFetchTimestamp, "1+" },
        { Long, m => ref m.LastCaughtUpTimestamp, "1+" },
    };
}

internal sealed class QuorumNode
{
    public int NodeId;
    public QuorumListener[] Listeners = [];

    public static Layout<QuorumNode> Layout { get; } = new()
    {
        { Int, m => ref m.NodeId },
        { Array(QuorumListener.Layout), m => ref m.Listeners },
    };
}

internal sealed class QuorumListener
{
    public string Name = "";
    public string Host = "";

    /// <summary>A uint16 on the wire. Cast it to <c>ushort</c>.</summary>
    public short Port;

    public static Layout<QuorumListener> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Text, m => ref m.Host },
        { Short, m => ref m.Port },
    };
}
