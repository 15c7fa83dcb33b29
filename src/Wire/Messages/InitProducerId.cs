using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>An idempotent producer asks for an id that no other producer has.</summary>
public sealed class InitProducerIdRequest : Message, IMessage<InitProducerIdRequest>
{
    public string? TransactionalId;
    public int TransactionTimeoutMs;

    /// <summary>The id that the producer has, if it only asks for a higher epoch (KIP-360).</summary>
    public long ProducerId = -1;
    public short ProducerEpoch = -1;

    public static Layout<InitProducerIdRequest> Layout { get; } = new()
    {
        { NullableText, m => ref m.TransactionalId },
        { Int, m => ref m.TransactionTimeoutMs },
        { Long, m => ref m.ProducerId, "3+" },
        { Short, m => ref m.ProducerEpoch, "3+" },
    };
}

public sealed class InitProducerIdResponse : Message, IMessage<InitProducerIdResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public long ProducerId = -1;
    public short ProducerEpoch = -1;

    public static Layout<InitProducerIdResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error },
        { Long, m => ref m.ProducerId },
        { Short, m => ref m.ProducerEpoch },
    };
}
