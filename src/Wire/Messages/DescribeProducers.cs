using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks a broker which producers some of its partitions remember (KIP-664).</summary>
internal sealed class DescribeProducersRequest : Message, IMessage<DescribeProducersRequest>
{
    public TopicPartitions[] Topics = [];

    public static Layout<DescribeProducersRequest> Layout { get; } = new()
    {
        { Array(TopicPartitions.Layout), m => ref m.Topics },
    };
}

internal sealed class DescribeProducersResponse : Message, IMessage<DescribeProducersResponse>
{
    public int ThrottleTimeMs;
    public TopicProducers[] Topics = [];

    public static Layout<DescribeProducersResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Array(TopicProducers.Layout), m => ref m.Topics },
    };
}

internal sealed class TopicProducers
{
    public string Name = "";
    public PartitionProducers[] Partitions = [];

    public static Layout<TopicProducers> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(PartitionProducers.Layout), m => ref m.Partitions },
    };
}

internal sealed class PartitionProducers
{
    public int Index;
    public ErrorCode Error;
    public string? ErrorMessage;
    public ActiveProducer[] Producers = [];

    public static Layout<PartitionProducers> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { Array(ActiveProducer.Layout), m => ref m.Producers },
    };
}

internal sealed class ActiveProducer
{
    public long ProducerId;
    public int ProducerEpoch;
    public int LastSequence = -1;
    public long LastTimestamp = -1;
    public int CoordinatorEpoch;

    /// <summary>The first offset of the producer's open transaction, or −1 if none is open.</summary>
    public long CurrentTxnStartOffset = -1;

    public static Layout<ActiveProducer> Layout { get; } = new()
    {
        { Long, m => ref m.ProducerId },
        { Int, m => ref m.ProducerEpoch },
        { Int, m => ref m.LastSequence },
        { Long, m => ref m.LastTimestamp },
        { Int, m => ref m.CoordinatorEpoch },
        { Long, m => ref m.CurrentTxnStartOffset },
    };
}
