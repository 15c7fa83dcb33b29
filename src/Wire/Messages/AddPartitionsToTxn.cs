using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>A producer adds partitions to its transaction, in versions up to 3. In later versions, a leader asks the
/// same for several transactions, or only verifies them (KIP-890).</summary>
internal sealed class AddPartitionsToTxnRequest : Message, IMessage<AddPartitionsToTxnRequest>
{
    public TransactionPartitions[] Transactions = [];
    public string TransactionalId = "";
    public long ProducerId;
    public short ProducerEpoch;
    public TopicPartitions[] Topics = [];

    public static Layout<AddPartitionsToTxnRequest> Layout { get; } = new()
    {
        { Array(TransactionPartitions.Layout), m => ref m.Transactions, "4+" },
        { Text, m => ref m.TransactionalId, "0-3" },
        { Long, m => ref m.ProducerId, "0-3" },
        { Short, m => ref m.ProducerEpoch, "0-3" },
        { Array(TopicPartitions.Layout), m => ref m.Topics, "0-3" },
    };
}

internal sealed class TransactionPartitions
{
    public string TransactionalId = "";
    public long ProducerId;
    public short ProducerEpoch;

    /// <summary>Whether the coordinator only checks that the transaction has the partitions.</summary>
    public bool VerifyOnly;

    public TopicPartitions[] Topics = [];

    /// <summary>Ours: whether the leader has found the transaction open in these partitions at its election.</summary>
    public bool IsInherited;

    public static Layout<TransactionPartitions> Layout { get; } = new()
    {
        { Text, m => ref m.TransactionalId },
        { Long, m => ref m.ProducerId },
        { Short, m => ref m.ProducerEpoch },
        { Bool, m => ref m.VerifyOnly },
        { Array(TopicPartitions.Layout), m => ref m.Topics },
        { Bool, m => ref m.IsInherited, "4+", OwnTags.Inherited },
    };
}

internal sealed class AddPartitionsToTxnResponse : Message, IMessage<AddPartitionsToTxnResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public TransactionErrors[] Transactions = [];
    public TopicErrors[] Topics = [];

    public static Layout<AddPartitionsToTxnResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error, "4+" },
        { Array(TransactionErrors.Layout), m => ref m.Transactions, "4+" },
        { Array(TopicErrors.Layout), m => ref m.Topics, "0-3" },
    };
}

internal sealed class TransactionErrors
{
    public string TransactionalId = "";
    public TopicErrors[] Topics = [];

    public static Layout<TransactionErrors> Layout { get; } = new()
    {
        { Text, m => ref m.TransactionalId },
        { Array(TopicErrors.Layout), m => ref m.Topics },
    };
}
