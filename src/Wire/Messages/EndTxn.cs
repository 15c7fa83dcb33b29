using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Commits or aborts a transaction.</summary>
internal sealed class EndTxnRequest : Message, IMessage<EndTxnRequest>
{
    public string TransactionalId = "";
    public long ProducerId;
    public short ProducerEpoch;
    public bool Committed;

    public static Layout<EndTxnRequest> Layout { get; } = new()
    {
        { Text, m => ref m.TransactionalId },
        { Long, m => ref m.ProducerId },
        { Short, m => ref m.ProducerEpoch },
        { Bool, m => ref m.Committed },
    };
}

/// <summary>From version 5 on, the response has the id and epoch for the producer's next transaction
/// (KIP-890).</summary>
internal sealed class EndTxnResponse : Message, IMessage<EndTxnResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public long ProducerId = -1;
    public short ProducerEpoch = -1;

    public static Layout<EndTxnResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error },
        { Long, m => ref m.ProducerId, "5+" },
        { Short, m => ref m.ProducerEpoch, "5+" },
    };
}
