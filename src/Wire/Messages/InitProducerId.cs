using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>An idempotent producer asks for an id that no other producer has.</summary>
public sealed class InitProducerIdRequest : Message, IMessage<InitProducerIdRequest>
{
    public string? TransactionalId;
    public int TransactionTimeoutMs;

    public static Layout<InitProducerIdRequest> Layout { get; } = new()
    {
        { NullableText, m => ref m.TransactionalId },
        { Int, m => ref m.TransactionTimeoutMs },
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
