using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks a coordinator for groups of the consumer protocol. A classic group gets GROUP_ID_NOT_FOUND.</summary>
internal sealed class ConsumerGroupDescribeRequest : Message, IMessage<ConsumerGroupDescribeRequest>
{
    public string[] GroupIds = [];
    public bool IncludeAuthorizedOperations;

    public static Layout<ConsumerGroupDescribeRequest> Layout { get; } = new()
    {
        { Array(Text), m => ref m.GroupIds },
        { Bool, m => ref m.IncludeAuthorizedOperations },
    };
}

internal sealed class ConsumerGroupDescribeResponse : Message, IMessage<ConsumerGroupDescribeResponse>
{
    public int ThrottleTimeMs;
    public DescribedConsumerGroup[] Groups = [];

    public static Layout<ConsumerGroupDescribeResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Array(DescribedConsumerGroup.Layout), m => ref m.Groups },
    };
}

internal sealed class DescribedConsumerGroup
{
    public ErrorCode Error;
    public string? ErrorMessage;
    public string GroupId = "";
    public string GroupState = "";
    public int GroupEpoch;
    public int AssignmentEpoch;
    public string AssignorName = "";
    public DescribedConsumer[] Members = [];
    public int AuthorizedOperations = int.MinValue;

    public static Layout<DescribedConsumerGroup> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { Text, m => ref m.GroupId },
        { Text, m => ref m.GroupState },
        { Int, m => ref m.GroupEpoch },
        { Int, m => ref m.AssignmentEpoch },
        { Text, m => ref m.AssignorName },
        { Array(DescribedConsumer.Layout), m => ref m.Members },
        { Int, m => ref m.AuthorizedOperations },
    };
}

internal sealed class DescribedConsumer
{
    public string MemberId = "";
    public string? InstanceId;
    public string? RackId;
    public int MemberEpoch;
    public string ClientId = "";
    public string ClientHost = "";
    public string[] SubscribedTopicNames = [];
    public string? SubscribedTopicRegex;
    public DescribedAssignment Assignment = new();
    public DescribedAssignment TargetAssignment = new();

    /// <summary>0 for the classic protocol, and 1 for the consumer protocol.</summary>
    public sbyte MemberType = -1;

    public static Layout<DescribedConsumer> Layout { get; } = new()
    {
        { Text, m => ref m.MemberId },
        { NullableText, m => ref m.InstanceId },
        { NullableText, m => ref m.RackId },
        { Int, m => ref m.MemberEpoch },
        { Text, m => ref m.ClientId },
        { Text, m => ref m.ClientHost },
        { Array(Text), m => ref m.SubscribedTopicNames },
        { NullableText, m => ref m.SubscribedTopicRegex },
        { Structure(DescribedAssignment.Layout), m => ref m.Assignment },
        { Structure(DescribedAssignment.Layout), m => ref m.TargetAssignment },
        { SignedByte, m => ref m.MemberType, "1+" },
    };
}

internal sealed class DescribedAssignment
{
    public AssignedTopic[] TopicPartitions = [];

    public static Layout<DescribedAssignment> Layout { get; } = new()
    {
        { Array(AssignedTopic.Layout), m => ref m.TopicPartitions },
    };
}

internal sealed class AssignedTopic
{
    public Guid TopicId;
    public string TopicName = "";
    public int[] Partitions = [];

    public static Layout<AssignedTopic> Layout { get; } = new()
    {
        { Uuid, m => ref m.TopicId },
        { Text, m => ref m.TopicName },
        { Array(Int), m => ref m.Partitions },
    };
}
