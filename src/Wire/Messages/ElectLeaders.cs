using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks the controller to choose new leaders (KIP-460).</summary>
internal sealed class ElectLeadersRequest : Message, IMessage<ElectLeadersRequest>
{
    /// <summary>0 elects the preferred replica. 1 elects any live replica for a partition without a leader, which can
    /// lose records.</summary>
    public sbyte ElectionType;

    /// <summary>The partitions, or null for all that need the election.</summary>
    public TopicPartitions[]? Topics = [];

    public int TimeoutMs = 60000;

    public static Layout<ElectLeadersRequest> Layout { get; } = new()
    {
        { SignedByte, m => ref m.ElectionType, "1+" },
        { NullableArray(TopicPartitions.Layout), m => ref m.Topics },
        { Int, m => ref m.TimeoutMs },
    };
}

internal sealed class ElectLeadersResponse : Message, IMessage<ElectLeadersResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public ExplainedTopicErrors[] Topics = [];

    public static Layout<ElectLeadersResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error, "1+" },
        { Array(ExplainedTopicErrors.Layout), m => ref m.Topics },
    };
}
