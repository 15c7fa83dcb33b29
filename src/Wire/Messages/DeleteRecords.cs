using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks the leaders of partitions to delete the oldest records.</summary>
public sealed class DeleteRecordsRequest : Message, IMessage<DeleteRecordsRequest>
{
    public DeleteRecordsTopic[] Topics = [];
    public int TimeoutMs;

    public static Layout<DeleteRecordsRequest> Layout { get; } = new()
    {
        { Array(DeleteRecordsTopic.Layout), m => ref m.Topics },
        { Int, m => ref m.TimeoutMs },
    };
}

public sealed class DeleteRecordsTopic
{
    public string Name = "";
    public DeleteRecordsPartition[] Partitions = [];

    public static Layout<DeleteRecordsTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(DeleteRecordsPartition.Layout), m => ref m.Partitions },
    };
}

public sealed class DeleteRecordsPartition
{
    public int Index;

    /// <summary>The first offset to keep. The value −1 deletes all records below the high watermark.</summary>
    public long Offset;

    public static Layout<DeleteRecordsPartition> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Long, m => ref m.Offset },
    };
}

public sealed class DeleteRecordsResponse : Message, IMessage<DeleteRecordsResponse>
{
    public int ThrottleTimeMs;
    public DeleteRecordsTopicResult[] Topics = [];

    public static Layout<DeleteRecordsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Array(DeleteRecordsTopicResult.Layout), m => ref m.Topics },
    };
}

public sealed class DeleteRecordsTopicResult
{
    public string Name = "";
    public DeleteRecordsPartitionResult[] Partitions = [];

    public static Layout<DeleteRecordsTopicResult> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(DeleteRecordsPartitionResult.Layout), m => ref m.Partitions },
    };
}

public sealed class DeleteRecordsPartitionResult
{
    public int Index;

    /// <summary>The smallest start offset among the logs of the in-sync replicas, or −1 after an error.</summary>
    public long LowWatermark = -1;

    public ErrorCode Error;

    public static Layout<DeleteRecordsPartitionResult> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Long, m => ref m.LowWatermark },
        { Code, m => ref m.Error },
    };
}
