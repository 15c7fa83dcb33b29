using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Appends record batches to partitions. Each partition receives one batch. From version 12 on, a
/// transactional batch also adds its partition to the transaction (KIP-890).</summary>
public sealed class ProduceRequest : Message, IMessage<ProduceRequest>
{
    public string? TransactionalId;

    /// <summary>Decides when the leader responds. 0 means never, 1 means after its own append, and −1 means after every
    /// in-sync replica has the batch.</summary>
    public short Acks;

    public int TimeoutMs;
    public ProduceTopic[] Topics = [];

    public static Layout<ProduceRequest> Layout { get; } = new()
    {
        { NullableText, m => ref m.TransactionalId, "3+" },
        { Short, m => ref m.Acks },
        { Int, m => ref m.TimeoutMs },
        { Array(ProduceTopic.Layout), m => ref m.Topics },
    };
}

public sealed class ProduceTopic
{
    public string Name = "";
    public ProducePartition[] Partitions = [];
    public Guid TopicId;

    public static Layout<ProduceTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name, "0-12" },
        { Uuid, m => ref m.TopicId, "13+" },
        { Array(ProducePartition.Layout), m => ref m.Partitions },
    };
}

public sealed class ProducePartition
{
    public int Index;
    public Records Records;

    public static Layout<ProducePartition> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { RecordBatches, m => ref m.Records },
    };
}

public sealed class ProduceResponse : Message, IMessage<ProduceResponse>
{
    public ProduceTopicResult[] Topics = [];
    public int ThrottleTimeMs;

    /// <summary>The addresses of the leaders that the results name.</summary>
    public MetadataBroker[] NodeEndpoints = [];

    public static Layout<ProduceResponse> Layout { get; } = new()
    {
        { Array(ProduceTopicResult.Layout), m => ref m.Topics },
        { Int, m => ref m.ThrottleTimeMs, "1+" },
        { Array(MetadataBroker.Layout), m => ref m.NodeEndpoints, "10+", 0 },
    };
}

public sealed class ProduceTopicResult
{
    public string Name = "";
    public ProducePartitionResult[] Partitions = [];
    public Guid TopicId;

    public static Layout<ProduceTopicResult> Layout { get; } = new()
    {
        { Text, m => ref m.Name, "0-12" },
        { Uuid, m => ref m.TopicId, "13+" },
        { Array(ProducePartitionResult.Layout), m => ref m.Partitions },
    };
}

public sealed class ProducePartitionResult
{
    public int Index;
    public ErrorCode Error;

    /// <summary>The offset of the batch's first record.</summary>
    public long BaseOffset = -1;

    /// <summary>The time at which the leader appended the batch. The value is −1 if the topic uses the timestamps that
    /// producers set.</summary>
    public long LogAppendTimeMs = -1;

    public long LogStartOffset = -1;
    public ProduceRecordError[] RecordErrors = [];
    public string? ErrorMessage;

    /// <summary>The leader to try next, if the error says that this broker isn't the leader (KIP-951).</summary>
    public CurrentLeader? CurrentLeader;

    public static Layout<ProducePartitionResult> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Code, m => ref m.Error },
        { Long, m => ref m.BaseOffset },
        { Long, m => ref m.LogAppendTimeMs, "2+" },
        { Long, m => ref m.LogStartOffset, "5+" },
        { Array(ProduceRecordError.Layout), m => ref m.RecordErrors, "8+" },
        { NullableText, m => ref m.ErrorMessage, "8+" },
        { Tagged(CurrentLeader.Layout), m => ref m.CurrentLeader, "10+", 0 },
    };
}

/// <summary>A record that made the leader reject the whole batch.</summary>
public sealed class ProduceRecordError
{
    public int BatchIndex;
    public string? Message;

    public static Layout<ProduceRecordError> Layout { get; } = new()
    {
        { Int, m => ref m.BatchIndex },
        { NullableText, m => ref m.Message },
    };
}

/// <summary>A partition's leader, as far as the responding broker knows.</summary>
public sealed class CurrentLeader
{
    public int LeaderId = -1;
    public int LeaderEpoch = -1;

    public static Layout<CurrentLeader> Layout { get; } = new()
    {
        { Int, m => ref m.LeaderId },
        { Int, m => ref m.LeaderEpoch },
    };
}
