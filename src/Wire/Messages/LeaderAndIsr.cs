using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>The controller tells a broker which partitions the broker must lead or follow.</summary>
public sealed class LeaderAndIsrRequest : Message, IMessage<LeaderAndIsrRequest>
{
    public int ControllerId;
    public int ControllerEpoch;

    /// <summary>The receiver's broker epoch, as the controller knows it. If the receiver's actual broker epoch is
    /// newer, the receiver rejects the request.</summary>
    public long BrokerEpoch = -1;

    public LeaderAndIsrTopic[] Topics = [];
    public LiveLeader[] LiveLeaders = [];
    public bool IsKRaftController;

    /// <summary>Only KRaft sets this field: 1 for changes, 2 for all partitions.</summary>
    public sbyte Type;

    public static Layout<LeaderAndIsrRequest> Layout { get; } = new()
    {
        { Int, m => ref m.ControllerId },
        { Bool, m => ref m.IsKRaftController, "7+" },
        { Int, m => ref m.ControllerEpoch },
        { Long, m => ref m.BrokerEpoch, "2+" },
        { SignedByte, m => ref m.Type, "5+" },
        { Array(LeaderAndIsrTopic.Layout), m => ref m.Topics, "2+" },
        { Array(LiveLeader.Layout), m => ref m.LiveLeaders },
    };
}

public sealed class LeaderAndIsrTopic
{
    public string Name = "";
    public LeaderAndIsrPartition[] Partitions = [];

    /// <summary>Empty if the controller knows no id of the topic.</summary>
    public Guid TopicId;

    public static Layout<LeaderAndIsrTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Uuid, m => ref m.TopicId, "5+" },
        { Array(LeaderAndIsrPartition.Layout), m => ref m.Partitions },
    };
}

/// <summary>The state of one partition, as it is stored in the partition's znode.</summary>
public sealed class LeaderAndIsrPartition
{
    public int Index;
    public int ControllerEpoch;
    public int Leader = -1;
    public int LeaderEpoch;
    public int[] Isr = [];

    /// <summary>The version of the znode that stores the partition's state.</summary>
    public int ZkVersion;

    public int[] Replicas = [];
    public int[] AddingReplicas = [];
    public int[] RemovingReplicas = [];
    public bool IsNew;

    /// <summary>The replicas outside the ISR that can still safely become leader (eligible leader replicas, KIP-966).
    /// This project adds the field to the LeaderAndIsr request as a tagged field, which other implementations
    /// ignore.</summary>
    public int[] Elr = [];

    /// <summary>The members of <see cref="Elr"/> that have restarted, in another tagged field of ours.</summary>
    internal int[] Restarted = [];

    /// <summary>1 if the leader must recover after an unclean election (KIP-704). Our leaders need no such
    /// step.</summary>
    public sbyte LeaderRecoveryState;

    public static Layout<LeaderAndIsrPartition> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Int, m => ref m.ControllerEpoch },
        { Int, m => ref m.Leader },
        { Int, m => ref m.LeaderEpoch },
        { Array(Int), m => ref m.Isr },
        { Int, m => ref m.ZkVersion },
        { Array(Int), m => ref m.Replicas },
        { Array(Int), m => ref m.AddingReplicas, "3+" },
        { Array(Int), m => ref m.RemovingReplicas, "3+" },
        { Bool, m => ref m.IsNew, "1+" },
        { SignedByte, m => ref m.LeaderRecoveryState, "6+" },
        { Array(Int), m => ref m.Elr, "4+", 100 },
        { Array(Int), m => ref m.Restarted, "4+", 101 },
    };
}

/// <summary>An entry in a LeaderAndIsr request's list of broker addresses. Despite the class name, the list includes
/// the followers of the request's partitions as well as the leaders.</summary>
public sealed class LiveLeader
{
    public int BrokerId;
    public string Host = "";
    public int Port;

    /// <summary>The broker's epoch, which is the czxid of its registration znode. Kafka's protocol doesn't have this
    /// field, and other implementations ignore it.</summary>
    public long BrokerEpoch = -1;

    public static Layout<LiveLeader> Layout { get; } = new()
    {
        { Int, m => ref m.BrokerId },
        { Text, m => ref m.Host },
        { Int, m => ref m.Port },
        { Long, m => ref m.BrokerEpoch, "4+", 100 },
    };
}

public sealed class LeaderAndIsrResponse : Message, IMessage<LeaderAndIsrResponse>
{
    public ErrorCode Error;
    public PartitionError[] Partitions = [];
    public LeaderAndIsrTopicResult[] Topics = [];

    /// <summary>The logs of the partitions that have no leader, or whose leader epoch is older than the replica's.
    /// This project adds the field as a tagged field, which other implementations ignore.</summary>
    internal ReportedLog[] Logs = [];

    /// <summary>The partitions whose log directory is full or offline, in another tagged field of ours.</summary>
    internal ReportedFolder[] Folders = [];

    public static Layout<LeaderAndIsrResponse> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { Array(PartitionError.Layout), m => ref m.Partitions, "0-4" },
        { Array(LeaderAndIsrTopicResult.Layout), m => ref m.Topics, "5+" },
        { Array(ReportedLog.Layout), m => ref m.Logs, "4+", 100 },
        { Array(ReportedFolder.Layout), m => ref m.Folders, "4+", 101 },
    };
}

internal sealed class ReportedFolder
{
    public string Topic = "";
    public int Index;

    /// <summary>Otherwise its disk is full.</summary>
    public bool IsOffline;

    public static Layout<ReportedFolder> Layout { get; } = new()
    {
        { Text, m => ref m.Topic },
        { Int, m => ref m.Index },
        { Bool, m => ref m.IsOffline },
    };
}

/// <summary>A replica's <see cref="Replication.Controllers.LogExtent"/>.</summary>
internal sealed class ReportedLog
{
    public string Topic = "";
    public int Index;
    public long Start;
    public long End;
    public long LostBelow;
    public bool IsIncomplete;
    public int KnownEpoch;
    public ReportedEpoch[] Epochs = [];
    public long Committed;
    public int CurrentEpoch = -1;

    public static Layout<ReportedLog> Layout { get; } = new()
    {
        { Text, m => ref m.Topic },
        { Int, m => ref m.Index },
        { Long, m => ref m.Start },
        { Long, m => ref m.End },
        { Long, m => ref m.LostBelow },
        { Bool, m => ref m.IsIncomplete },
        { Int, m => ref m.KnownEpoch },
        { Array(ReportedEpoch.Layout), m => ref m.Epochs },
        { Long, m => ref m.Committed, "4+", 0 },
        { Int, m => ref m.CurrentEpoch, "4+", 1 },
    };
}

internal sealed class ReportedEpoch
{
    public int Epoch;
    public long StartOffset;

    public static Layout<ReportedEpoch> Layout { get; } = new()
    {
        { Int, m => ref m.Epoch },
        { Long, m => ref m.StartOffset },
    };
}

public sealed class PartitionError
{
    public string Topic = "";
    public int Index;
    public ErrorCode Error;

    public static Layout<PartitionError> Layout { get; } = new()
    {
        { Text, m => ref m.Topic },
        { Int, m => ref m.Index },
        { Code, m => ref m.Error },
    };
}

public sealed class LeaderAndIsrTopicResult
{
    public Guid TopicId;
    public PartitionResult[] Partitions = [];

    public static Layout<LeaderAndIsrTopicResult> Layout { get; } = new()
    {
        { Uuid, m => ref m.TopicId },
        { Array(PartitionResult.Layout), m => ref m.Partitions },
    };
}
