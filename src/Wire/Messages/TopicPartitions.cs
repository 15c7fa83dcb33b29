using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Some partitions of one topic.</summary>
internal sealed class TopicPartitions
{
    public string Name = "";
    public int[] Partitions = [];

    public static Layout<TopicPartitions> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(Int), m => ref m.Partitions },
    };
}

/// <summary>The result for each of some partitions of one topic.</summary>
internal sealed class TopicErrors
{
    public string Name = "";
    public PartitionResult[] Partitions = [];

    public static Layout<TopicErrors> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(PartitionResult.Layout), m => ref m.Partitions },
    };
}

public sealed class PartitionResult
{
    public int Index;
    public ErrorCode Error;

    public static Layout<PartitionResult> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Code, m => ref m.Error },
    };
}

/// <summary>The result for each of some partitions of one topic, with the reasons of errors.</summary>
internal sealed class ExplainedTopicErrors
{
    public string Name = "";
    public ExplainedPartitionResult[] Partitions = [];

    public static Layout<ExplainedTopicErrors> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(ExplainedPartitionResult.Layout), m => ref m.Partitions },
    };
}

internal sealed class ExplainedPartitionResult
{
    public int Index;
    public ErrorCode Error;
    public string? ErrorMessage;

    public static Layout<ExplainedPartitionResult> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
    };
}
