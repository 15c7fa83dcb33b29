using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks a coordinator for the state of some transactional ids (KIP-664).</summary>
internal sealed class DescribeTransactionsRequest : Message, IMessage<DescribeTransactionsRequest>
{
    public string[] TransactionalIds = [];

    public static Layout<DescribeTransactionsRequest> Layout { get; } = new()
    {
        { Array(Text), m => ref m.TransactionalIds },
    };
}

internal sealed class DescribeTransactionsResponse : Message, IMessage<DescribeTransactionsResponse>
{
    public int ThrottleTimeMs;
    public DescribedTransaction[] Transactions = [];

    public static Layout<DescribeTransactionsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Array(DescribedTransaction.Layout), m => ref m.Transactions },
    };
}

internal sealed class DescribedTransaction
{
    public ErrorCode Error;
    public string TransactionalId = "";
    public string State = "";
    public int TimeoutMs;
    public long StartTimeMs;
    public long ProducerId;
    public short ProducerEpoch;
    public TopicPartitions[] Topics = [];

    public static Layout<DescribedTransaction> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { Text, m => ref m.TransactionalId },
        { Text, m => ref m.State },
        { Int, m => ref m.TimeoutMs },
        { Long, m => ref m.StartTimeMs },
        { Long, m => ref m.ProducerId },
        { Short, m => ref m.ProducerEpoch },
        { Array(TopicPartitions.Layout), m => ref m.Topics },
    };
}
