using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks the controller to move partitions to other brokers (KIP-455).</summary>
internal sealed class AlterPartitionReassignmentsRequest : Message, IMessage<AlterPartitionReassignmentsRequest>
{
    public int TimeoutMs = 60000;
    public bool AllowReplicationFactorChange = true;
    public ReassignableTopic[] Topics = [];

    public static Layout<AlterPartitionReassignmentsRequest> Layout { get; } = new()
    {
        { Int, m => ref m.TimeoutMs },
        { Bool, m => ref m.AllowReplicationFactorChange, "1+" },
        { Array(ReassignableTopic.Layout), m => ref m.Topics },
    };
}

internal sealed class ReassignableTopic
{
    public string Name = "";
    public ReassignablePartition[] Partitions = [];

    public static Layout<ReassignableTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(ReassignablePartition.Layout), m => ref m.Partitions },
    };
}

internal sealed class ReassignablePartition
{
    public int Index;

    /// <summary>The brokers that shall store the partition, or null to cancel its reassignment.</summary>
    public int[]? Replicas;

    public static Layout<ReassignablePartition> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { NullableArray(Int), m => ref m.Replicas },
    };
}

/// <summary>Success means that the controller has stored a reassignment, not that it is complete.</summary>
internal sealed class AlterPartitionReassignmentsResponse : Message, IMessage<AlterPartitionReassignmentsResponse>
{
    public int ThrottleTimeMs;
    public bool AllowReplicationFactorChange = true;
    public ErrorCode Error;
    public string? ErrorMessage;
    public ExplainedTopicErrors[] Topics = [];

    public static Layout<AlterPartitionReassignmentsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Bool, m => ref m.AllowReplicationFactorChange, "1+" },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { Array(ExplainedTopicErrors.Layout), m => ref m.Topics },
    };
}
