using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks the controller to create topics.</summary>
public sealed class CreateTopicsRequest : Message, IMessage<CreateTopicsRequest>
{
    public CreatableTopic[] Topics = [];
    public int TimeoutMs = 60000;
    public bool ValidateOnly;

    public static Layout<CreateTopicsRequest> Layout { get; } = new()
    {
        { Array(CreatableTopic.Layout), m => ref m.Topics },
        { Int, m => ref m.TimeoutMs },
        { Bool, m => ref m.ValidateOnly, "1+" },
    };
}

/// <summary>A topic to create. The client gives either the numbers of partitions and replicas, or the brokers of each
/// partition.</summary>
public sealed class CreatableTopic
{
    public string Name = "";
    public int PartitionCount = -1;
    public short ReplicationFactor = -1;
    public ReplicaAssignment[] Assignments = [];
    public TopicSetting[] Configs = [];

    public static Layout<CreatableTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Int, m => ref m.PartitionCount },
        { Short, m => ref m.ReplicationFactor },
        { Array(ReplicaAssignment.Layout), m => ref m.Assignments },
        { Array(TopicSetting.Layout), m => ref m.Configs },
    };
}

/// <summary>The brokers that store one partition. The first broker is the preferred leader.</summary>
public sealed class ReplicaAssignment
{
    public int Index;
    public int[] BrokerIds = [];

    public static Layout<ReplicaAssignment> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Array(Int), m => ref m.BrokerIds },
    };
}

public sealed class TopicSetting
{
    public string Name = "";
    public string? Value;

    public static Layout<TopicSetting> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { NullableText, m => ref m.Value },
    };
}

public sealed class CreateTopicsResponse : Message, IMessage<CreateTopicsResponse>
{
    public int ThrottleTimeMs;
    public CreatableTopicResult[] Topics = [];

    public static Layout<CreateTopicsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "2+" },
        { Array(CreatableTopicResult.Layout), m => ref m.Topics },
    };
}

public sealed class CreatableTopicResult
{
    public string Name = "";
    public ErrorCode Error;
    public string? ErrorMessage;
    public Guid TopicId;
    public int PartitionCount = -1;
    public short ReplicationFactor = -1;
    public CreatedTopicSetting[]? Configs = [];

    /// <summary>Why the response lacks the settings, although the topic was created.</summary>
    public ErrorCode ConfigError;

    public static Layout<CreatableTopicResult> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Uuid, m => ref m.TopicId, "7+" },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage, "1+" },
        { Int, m => ref m.PartitionCount, "5+" },
        { Short, m => ref m.ReplicationFactor, "5+" },
        { NullableArray(CreatedTopicSetting.Layout), m => ref m.Configs, "5+" },
        { Code, m => ref m.ConfigError, "5+", 0 },
    };
}

public sealed class CreatedTopicSetting
{
    public string Name = "";
    public string? Value;
    public bool ReadOnly;

    /// <summary>As <see cref="DescribedConfig.Source"/>.</summary>
    public sbyte Source = -1;

    public bool IsSensitive;

    public static Layout<CreatedTopicSetting> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { NullableText, m => ref m.Value },
        { Bool, m => ref m.ReadOnly },
        { SignedByte, m => ref m.Source },
        { Bool, m => ref m.IsSensitive },
    };
}
