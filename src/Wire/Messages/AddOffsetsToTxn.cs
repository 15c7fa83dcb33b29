using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Adds the partition that stores a group's offsets to a transaction.</summary>
internal sealed class AddOffsetsToTxnRequest : Message, IMessage<AddOffsetsToTxnRequest>
{
    public string TransactionalId = "";
    public long ProducerId;
    public short ProducerEpoch;
    public string GroupId = "";

    public static Layout<AddOffsetsToTxnRequest> Layout { get; } = new()
    {
        { Text, m => ref m.TransactionalId },
        { Long, m => ref m.ProducerId },
        { Short, m => ref m.ProducerEpoch },
        { Text, m => ref m.GroupId },
    };
}

internal sealed class AddOffsetsToTxnResponse : Message, IMessage<AddOffsetsToTxnResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;

    public static Layout<AddOffsetsToTxnResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error },
    };
}
