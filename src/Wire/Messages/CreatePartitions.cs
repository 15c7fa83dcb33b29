using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks the controller to add partitions to topics.</summary>
public sealed class CreatePartitionsRequest : Message, IMessage<CreatePartitionsRequest>
{
    public CreatePartitionsTopic[] Topics = [];
    public int TimeoutMs;
    public bool ValidateOnly;

    public static Layout<CreatePartitionsRequest> Layout { get; } = new()
    {
        { Array(CreatePartitionsTopic.Layout), m => ref m.Topics },
        { Int, m => ref m.TimeoutMs },
        { Bool, m => ref m.ValidateOnly },
    };
}

public sealed class CreatePartitionsTopic
{
    public string Name = "";

    /// <summary>The total number of partitions that the topic has after the request.</summary>
    public int Count;

    /// <summary>The brokers that store each new partition, or null if the controller chooses them.</summary>
    public NewPartitionAssignment[]? Assignments;

    public static Layout<CreatePartitionsTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Int, m => ref m.Count },
        { NullableArray(NewPartitionAssignment.Layout), m => ref m.Assignments },
    };
}

/// <summary>The brokers that store one new partition. The first broker is the preferred leader.</summary>
public sealed class NewPartitionAssignment
{
    public int[] BrokerIds = [];

    public static Layout<NewPartitionAssignment> Layout { get; } = new()
    {
        { Array(Int), m => ref m.BrokerIds },
    };
}

public sealed class CreatePartitionsResponse : Message, IMessage<CreatePartitionsResponse>
{
    public int ThrottleTimeMs;
    public CreatePartitionsResult[] Results = [];

    public static Layout<CreatePartitionsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Array(CreatePartitionsResult.Layout), m => ref m.Results },
    };
}

public sealed class CreatePartitionsResult
{
    public string Name = "";
    public ErrorCode Error;
    public string? ErrorMessage;

    public static Layout<CreatePartitionsResult> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
    };
}
