using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Saves offsets of a group that count only if the producer's transaction commits.</summary>
internal sealed class TxnOffsetCommitRequest : Message, IMessage<TxnOffsetCommitRequest>
{
    public string TransactionalId = "";
    public string GroupId = "";
    public long ProducerId;
    public short ProducerEpoch;
    public int GenerationId = -1;
    public string MemberId = "";
    public string? GroupInstanceId;
    public TxnOffsetCommitTopic[] Topics = [];

    public static Layout<TxnOffsetCommitRequest> Layout { get; } = new()
    {
        { Text, m => ref m.TransactionalId },
        { Text, m => ref m.GroupId },
        { Long, m => ref m.ProducerId },
        { Short, m => ref m.ProducerEpoch },
        { Int, m => ref m.GenerationId, "3+" },
        { Text, m => ref m.MemberId, "3+" },
        { NullableText, m => ref m.GroupInstanceId, "3+" },
        { Array(TxnOffsetCommitTopic.Layout), m => ref m.Topics },
    };
}

internal sealed class TxnOffsetCommitTopic
{
    public string Name = "";
    public TxnOffsetCommitPartition[] Partitions = [];

    public static Layout<TxnOffsetCommitTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(TxnOffsetCommitPartition.Layout), m => ref m.Partitions },
    };
}

internal sealed class TxnOffsetCommitPartition
{
    public int Index;
    public long Offset;
    public int LeaderEpoch = -1;
    public string? Metadata = "";

    public static Layout<TxnOffsetCommitPartition> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Long, m => ref m.Offset },
        { Int, m => ref m.LeaderEpoch, "2+" },
        { NullableText, m => ref m.Metadata },
    };
}

internal sealed class TxnOffsetCommitResponse : Message, IMessage<TxnOffsetCommitResponse>
{
    public int ThrottleTimeMs;
    public TopicErrors[] Topics = [];

    public static Layout<TxnOffsetCommitResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Array(TopicErrors.Layout), m => ref m.Topics },
    };
}
