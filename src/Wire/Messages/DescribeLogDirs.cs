using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks a broker which replicas each of its log directories holds, and how large they are.</summary>
internal sealed class DescribeLogDirsRequest : Message, IMessage<DescribeLogDirsRequest>
{
    /// <summary>The partitions to describe, or null for all.</summary>
    public TopicPartitions[]? Topics;

    public static Layout<DescribeLogDirsRequest> Layout { get; } = new()
    {
        { NullableArray(TopicPartitions.Layout), m => ref m.Topics },
    };
}

internal sealed class DescribeLogDirsResponse : Message, IMessage<DescribeLogDirsResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public DescribedLogDir[] Dirs = [];

    public static Layout<DescribeLogDirsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error, "3+" },
        { Array(DescribedLogDir.Layout), m => ref m.Dirs },
    };
}

internal sealed class DescribedLogDir
{
    public ErrorCode Error;
    public string Path = "";
    public LogDirTopic[] Topics = [];
    public long TotalBytes = -1;
    public long UsableBytes = -1;

    /// <summary>Whether the directory takes no new replicas, which is never so here.</summary>
    public bool IsCordoned;

    public static Layout<DescribedLogDir> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { Text, m => ref m.Path },
        { Array(LogDirTopic.Layout), m => ref m.Topics },
        { Long, m => ref m.TotalBytes, "4+" },
        { Long, m => ref m.UsableBytes, "4+" },
        { Bool, m => ref m.IsCordoned, "5+" },
    };
}

internal sealed class LogDirTopic
{
    public string Name = "";
    public LogDirPartition[] Partitions = [];

    public static Layout<LogDirTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(LogDirPartition.Layout), m => ref m.Partitions },
    };
}

internal sealed class LogDirPartition
{
    public int Index;
    public long Size;

    /// <summary>How many offsets the replica lacks to the high watermark, or a future copy to the current
    /// one.</summary>
    public long OffsetLag;

    /// <summary>Whether this is a copy that will replace the replica in another directory.</summary>
    public bool IsFuture;

    public static Layout<LogDirPartition> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Long, m => ref m.Size },
        { Long, m => ref m.OffsetLag },
        { Bool, m => ref m.IsFuture },
    };
}
