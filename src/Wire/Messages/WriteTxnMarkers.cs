using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>A coordinator asks the leaders of partitions to append the markers that end transactions.</summary>
internal sealed class WriteTxnMarkersRequest : Message, IMessage<WriteTxnMarkersRequest>
{
    public TxnMarker[] Markers = [];

    /// <summary>Ours, instead of markers. Kafka responds as to an empty request.</summary>
    public OwedMarkersQuestion? Question;

    public static Layout<WriteTxnMarkersRequest> Layout { get; } = new()
    {
        { Array(TxnMarker.Layout), m => ref m.Markers },
        { Tagged(OwedMarkersQuestion.Layout), m => ref m.Question, "1+", OwnTags.Owed },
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

    /// <summary>Ours: how often the coordinator has repeated markers of this transactional id in its term.</summary>
    public int Retries;

    /// <summary>Ours: the leader epoch to which the marker is sent, for each partition in turn.</summary>
    public int[]? LeaderEpochs;

    public static Layout<TxnMarker> Layout { get; } = new()
    {
        { Long, m => ref m.ProducerId },
        { Short, m => ref m.ProducerEpoch },
        { Bool, m => ref m.Committed },
        { Array(TopicPartitions.Layout), m => ref m.Topics },
        { Int, m => ref m.CoordinatorEpoch },
        { SignedByte, m => ref m.TransactionVersion, "2+" },
        { Int, m => ref m.Retries, "1+", OwnTags.Retries },
        { NullableArray(Int), m => ref m.LeaderEpochs, "1+", OwnTags.LeaderEpochs },
    };
}

internal sealed class WriteTxnMarkersResponse : Message, IMessage<WriteTxnMarkersResponse>
{
    public TxnMarkerResult[] Markers = [];
    public OwedMarkersAnswer? Answer;

    public static Layout<WriteTxnMarkersResponse> Layout { get; } = new()
    {
        { Array(TxnMarkerResult.Layout), m => ref m.Markers },
        { Tagged(OwedMarkersAnswer.Layout), m => ref m.Answer, "1+", OwnTags.Owed },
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

/// <summary>A leader asks a broker's coordinators which of its open transactions will get a marker.</summary>
internal sealed class OwedMarkersQuestion
{
    public UnmarkedTransaction[] Transactions = [];

    /// <summary>Whether the broker must also ask the ensemble which of its coordinators are current.</summary>
    public bool Confirms;

    public static Layout<OwedMarkersQuestion> Layout { get; } = new()
    {
        { Array(UnmarkedTransaction.Layout), m => ref m.Transactions },
        { Bool, m => ref m.Confirms },
    };
}

internal sealed class UnmarkedTransaction
{
    public string Topic = "";
    public int Partition;
    public long ProducerId;
    public short ProducerEpoch;

    public static Layout<UnmarkedTransaction> Layout { get; } = new()
    {
        { Text, m => ref m.Topic },
        { Int, m => ref m.Partition },
        { Long, m => ref m.ProducerId },
        { Short, m => ref m.ProducerEpoch },
    };
}

internal sealed class OwedMarkersAnswer
{
    /// <summary>Indexes into the question's transactions.</summary>
    public int[] Owed = [];

    /// <summary>The partitions of <c>__transaction_state</c> whose coordinators are confirmed.</summary>
    public int[] Logs = [];

    public static Layout<OwedMarkersAnswer> Layout { get; } = new()
    {
        { Array(Int), m => ref m.Owed },
        { Array(Int), m => ref m.Logs },
    };
}
