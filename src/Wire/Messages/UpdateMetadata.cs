using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>The controller tells a broker the state of the cluster. The broker answers Metadata requests from this
/// state.</summary>
public sealed class UpdateMetadataRequest : Message, IMessage<UpdateMetadataRequest>
{
    public int ControllerId;
    public int ControllerEpoch;
    public long BrokerEpoch = -1;
    public UpdateMetadataTopic[] Topics = [];
    public UpdateMetadataBroker[] LiveBrokers = [];
    public bool IsKRaftController;

    /// <summary>2 if the request lists all partitions. For changes, our controller sends 0 and KRaft's sends 1. Kafka's
    /// ZooKeeper-based controller always sends 0.</summary>
    public sbyte Type;

    public static Layout<UpdateMetadataRequest> Layout { get; } = new()
    {
        { Int, m => ref m.ControllerId },
        { Bool, m => ref m.IsKRaftController, "8+" },
        { Int, m => ref m.ControllerEpoch },
        { Long, m => ref m.BrokerEpoch, "5+" },
        { Array(UpdateMetadataTopic.Layout), m => ref m.Topics, "5+" },
        { Array(UpdateMetadataBroker.Layout), m => ref m.LiveBrokers },
        { SignedByte, m => ref m.Type, "8+", 0 },
    };
}

public sealed class UpdateMetadataTopic
{
    public string Name = "";
    public UpdateMetadataPartition[] Partitions = [];

    /// <summary>Empty if the controller knows no id of the topic.</summary>
    public Guid TopicId;

    public static Layout<UpdateMetadataTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Uuid, m => ref m.TopicId, "7+" },
        { Array(UpdateMetadataPartition.Layout), m => ref m.Partitions },
    };
}

public sealed class UpdateMetadataPartition
{
    public int Index;
    public int ControllerEpoch;

    /// <summary>The broker id of the leader. −1 means no leader, −2 means that the topic is being deleted.</summary>
    public int Leader = -1;

    public int LeaderEpoch;
    public int[] Isr = [];
    public int ZkVersion;
    public int[] Replicas = [];
    public int[] OfflineReplicas = [];

    public static Layout<UpdateMetadataPartition> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Int, m => ref m.ControllerEpoch },
        { Int, m => ref m.Leader },
        { Int, m => ref m.LeaderEpoch },
        { Array(Int), m => ref m.Isr },
        { Int, m => ref m.ZkVersion },
        { Array(Int), m => ref m.Replicas },
        { Array(Int), m => ref m.OfflineReplicas, "4+" },
    };
}

public sealed class UpdateMetadataBroker
{
    public int Id;
    public UpdateMetadataEndpoint[] Endpoints = [];
    public string? Rack;

    /// <summary>The broker's epoch, which is the id of the ZooKeeper transaction that created the broker's registration
    /// znode. Kafka's protocol doesn't have this field, and other implementations ignore it.</summary>
    public long BrokerEpoch = -1;

    public static Layout<UpdateMetadataBroker> Layout { get; } = new()
    {
        { Int, m => ref m.Id },
        { Array(UpdateMetadataEndpoint.Layout), m => ref m.Endpoints, "1+" },
        { NullableText, m => ref m.Rack, "2+" },
        { Long, m => ref m.BrokerEpoch, "6+", 100 },
    };
}

public sealed class UpdateMetadataEndpoint
{
    public int Port;
    public string Host = "";
    public string Listener = "";
    public short SecurityProtocol;

    public static Layout<UpdateMetadataEndpoint> Layout { get; } = new()
    {
        { Int, m => ref m.Port },
        { Text, m => ref m.Host },
        { Text, m => ref m.Listener, "3+" },
        { Short, m => ref m.SecurityProtocol },
    };
}

public sealed class UpdateMetadataResponse : Message, IMessage<UpdateMetadataResponse>
{
    public ErrorCode Error;

    public static Layout<UpdateMetadataResponse> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
    };
}
