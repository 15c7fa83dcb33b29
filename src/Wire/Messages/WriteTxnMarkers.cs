using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>A coordinator asks the leaders of partitions to append the markers that end transactions.</summary>
internal sealed class WriteTxnMarkersRequest : Message, IMessage<WriteTxnMarkersRequest>
{
    public TxnMarker[] Markers = [];

    public static Layout<WriteTxnMarkersRequest> Layout { get; } = new()
    {
        { Array(TxnMarker.Layout), m => ref m.Markers },
    };
}

internal sealed class TxnMarker
{
    public long ProducerId;
    public short ProducerEpoch;
    public bool Committed;
    public TopicPartitions[] Topics = [];
    public int CoordinatorEpoch;

    /// <summary>2 if the marker has a higher epoch than the transaction that it ends (KIP-1228).</summary>
    public sbyte TransactionVersion;

    public static Layout<TxnMarker> Layout { get; } = new()
    {
        { Long, m => ref m.ProducerId },
        { Short, m => ref m.ProducerEpoch },
        { Bool, m => ref m.Committed },
        { Array(TopicPartitions.Layout), m => ref m.Topics },
        { Int, m => ref m.CoordinatorEpoch },
        { SignedByte, m => ref m.TransactionVersion, "2+" },
    };
}

internal sealed class WriteTxnMarkersResponse : Message, IMessage<WriteTxnMarkersResponse>
{
    public TxnMarkerResult[] Markers = [];

    public static Layout<WriteTxnMarkersResponse> Layout { get; } = new()
    {
        { Array(TxnMarkerResult.Layout), m => ref m.Markers },
    };
}

internal sealed class TxnMarkerResult
{
    public long ProducerId;
    public TopicErrors[] Topics = [];

    public static Layout<TxnMarkerResult> Layout { get; } = new()
    {
        { Long, m => ref m.ProducerId },
        { Array(TopicErrors.Layout), m => ref m.Topics },
    };
}
