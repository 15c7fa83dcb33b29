using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>The controller tells a broker to stop some replicas. The request also says whether to delete their
/// data.</summary>
public sealed class StopReplicaRequest : Message, IMessage<StopReplicaRequest>
{
    public int ControllerId;
    public int ControllerEpoch;
    public long BrokerEpoch = -1;
    public StopReplicaTopic[] Topics = [];
    public bool IsKRaftController;

    public static Layout<StopReplicaRequest> Layout { get; } = new()
    {
        { Int, m => ref m.ControllerId },
        { Bool, m => ref m.IsKRaftController, "4+" },
        { Int, m => ref m.ControllerEpoch },
        { Long, m => ref m.BrokerEpoch, "1+" },
        { Array(StopReplicaTopic.Layout), m => ref m.Topics, "3+" },
    };
}

public sealed class StopReplicaTopic
{
    public string Name = "";
    public StopReplicaPartition[] Partitions = [];

    public static Layout<StopReplicaTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(StopReplicaPartition.Layout), m => ref m.Partitions },
    };
}

public sealed class StopReplicaPartition
{
    public int Index;

    /// <summary>The partition's leader epoch. If the value is negative, the broker obeys the StopReplica request
    /// without checking the leader epoch.</summary>
    public int LeaderEpoch = -1;

    public bool Delete;

    public static Layout<StopReplicaPartition> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Int, m => ref m.LeaderEpoch },
        { Bool, m => ref m.Delete },
    };
}

public sealed class StopReplicaResponse : Message, IMessage<StopReplicaResponse>
{
    public ErrorCode Error;
    public PartitionError[] Partitions = [];

    public static Layout<StopReplicaResponse> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { Array(PartitionError.Layout), m => ref m.Partitions },
    };
}
