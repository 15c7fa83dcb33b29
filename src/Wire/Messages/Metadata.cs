using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks for the cluster's brokers, and for the partitions and leaders of topics.</summary>
public sealed class MetadataRequest : Message, IMessage<MetadataRequest>
{
    /// <summary>The topics to describe, or null for all topics. In version 0 of the Metadata request, an empty list
    /// means all topics.</summary>
    public MetadataTopicName[]? Topics = [];

    public bool AllowAutoTopicCreation = true;
    public bool IncludeClusterAuthorizedOperations;
    public bool IncludeTopicAuthorizedOperations;

    public static Layout<MetadataRequest> Layout { get; } = new()
    {
        { NullableArray(MetadataTopicName.Layout), m => ref m.Topics, "0+", NullableIn("1+") },
        { Bool, m => ref m.AllowAutoTopicCreation, "4+" },
        { Bool, m => ref m.IncludeClusterAuthorizedOperations, "8-10" },
        { Bool, m => ref m.IncludeTopicAuthorizedOperations, "8+" },
    };
}

public sealed class MetadataTopicName
{
    /// <summary>From version 10 on, null if the client asks by id.</summary>
    public string Name = "";

    public Guid TopicId;

    public static Layout<MetadataTopicName> Layout { get; } = new()
    {
        { Uuid, m => ref m.TopicId, "10+" },
        { TextOrNull, m => ref m.Name, "0+", NullableIn("10+") },
    };
}

/// <summary>Describes the cluster as the responding broker knows it.</summary>
public sealed class MetadataResponse : Message, IMessage<MetadataResponse>
{
    public int ThrottleTimeMs;
    public MetadataBroker[] Brokers = [];
    public string? ClusterId;
    public int ControllerId = -1;
    public MetadataTopic[] Topics = [];

    /// <summary>A bit set of the operations that the client is allowed to perform. int.MinValue means that the set is
    /// unknown.</summary>
    public int ClusterAuthorizedOperations = int.MinValue;

    /// <summary>With this, a proxy can send a client back to its bootstrap servers. Brokers leave it unset.</summary>
    public ErrorCode Error;

    public static Layout<MetadataResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "3+" },
        { Array(MetadataBroker.Layout), m => ref m.Brokers },
        { NullableText, m => ref m.ClusterId, "2+" },
        { Int, m => ref m.ControllerId, "1+" },
        { Array(MetadataTopic.Layout), m => ref m.Topics },
        { Int, m => ref m.ClusterAuthorizedOperations, "8-10" },
        { Code, m => ref m.Error, "13+" },
    };
}

public sealed class MetadataBroker
{
    public int NodeId;
    public string Host = "";
    public int Port;
    public string? Rack;

    public static Layout<MetadataBroker> Layout { get; } = new()
    {
        { Int, m => ref m.NodeId },
        { Text, m => ref m.Host },
        { Int, m => ref m.Port },
        { NullableText, m => ref m.Rack, "1+" },
    };
}

public sealed class MetadataTopic
{
    public ErrorCode Error;

    /// <summary>Null if the client asked for an id that no topic has.</summary>
    public string Name = "";

    public bool IsInternal;
    public MetadataPartition[] Partitions = [];
    public int TopicAuthorizedOperations = int.MinValue;
    public Guid TopicId;

    public static Layout<MetadataTopic> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { TextOrNull, m => ref m.Name, "0+", NullableIn("12+") },
        { Uuid, m => ref m.TopicId, "10+" },
        { Bool, m => ref m.IsInternal, "1+" },
        { Array(MetadataPartition.Layout), m => ref m.Partitions },
        { Int, m => ref m.TopicAuthorizedOperations, "8+" },
    };
}

public sealed class MetadataPartition
{
    public ErrorCode Error;
    public int Index;
    public int LeaderId = -1;
    public int LeaderEpoch = -1;
    public int[] Replicas = [];
    public int[] Isr = [];
    public int[] OfflineReplicas = [];

    public static Layout<MetadataPartition> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { Int, m => ref m.Index },
        { Int, m => ref m.LeaderId },
        { Int, m => ref m.LeaderEpoch, "7+" },
        { Array(Int), m => ref m.Replicas },
        { Array(Int), m => ref m.Isr },
        { Array(Int), m => ref m.OfflineReplicas, "5+" },
    };
}
