using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks the controller which partitions are moving.</summary>
internal sealed class ListPartitionReassignmentsRequest : Message, IMessage<ListPartitionReassignmentsRequest>
{
    public int TimeoutMs = 60000;

    /// <summary>The partitions to look at, or null for all.</summary>
    public TopicPartitions[]? Topics;

    public static Layout<ListPartitionReassignmentsRequest> Layout { get; } = new()
    {
        { Int, m => ref m.TimeoutMs },
        { NullableArray(TopicPartitions.Layout), m => ref m.Topics },
    };
}

internal sealed class ListPartitionReassignmentsResponse : Message, IMessage<ListPartitionReassignmentsResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public string? ErrorMessage;
    public MovingTopic[] Topics = [];

    public static Layout<ListPartitionReassignmentsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { Array(MovingTopic.Layout), m => ref m.Topics },
    };
}

internal sealed class MovingTopic
{
    public string Name = "";
    public MovingPartition[] Partitions = [];

    public static Layout<MovingTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(MovingPartition.Layout), m => ref m.Partitions },
    };
}

internal sealed class MovingPartition
{
    public int Index;

    /// <summary>The target replicas, followed by those that will be removed.</summary>
    public int[] Replicas = [];

    public int[] AddingReplicas = [];
    public int[] RemovingReplicas = [];

    public static Layout<MovingPartition> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Array(Int), m => ref m.Replicas },
        { Array(Int), m => ref m.AddingReplicas },
        { Array(Int), m => ref m.RemovingReplicas },
    };
}
