using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Reads record batches from the leaders of partitions. Consumers and followers send this request.</summary>
public sealed class FetchRequest : Message, IMessage<FetchRequest>
{
    /// <summary>The broker id of the follower that reads, or a negative number for a consumer.</summary>
    public int ReplicaId = -1;

    public int MaxWaitMs;
    public int MinBytes;
    public int MaxBytes = int.MaxValue;
    public sbyte IsolationLevel;

    /// <summary>The id of the fetch session, or 0 if the request belongs to no session.</summary>
    public int SessionId;

    /// <summary>The number of the request in its fetch session. The value 0 opens a new session, and −1 reads without a
    /// session.</summary>
    public int SessionEpoch = -1;

    public FetchTopic[] Topics = [];
    public ForgottenTopic[] ForgottenTopics = [];
    public string RackId = "";

    public static Layout<FetchRequest> Layout { get; } = new()
    {
        { Int, m => ref m.ReplicaId },
        { Int, m => ref m.MaxWaitMs },
        { Int, m => ref m.MinBytes },
        { Int, m => ref m.MaxBytes, "3+" },
        { SignedByte, m => ref m.IsolationLevel, "4+" },
        { Int, m => ref m.SessionId, "7+" },
        { Int, m => ref m.SessionEpoch, "7+" },
        { Array(FetchTopic.Layout), m => ref m.Topics },
        { Array(ForgottenTopic.Layout), m => ref m.ForgottenTopics, "7+" },
        { Text, m => ref m.RackId, "11+" },
    };
}

public sealed class FetchTopic
{
    public string Name = "";
    public FetchPartition[] Partitions = [];

    public static Layout<FetchTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(FetchPartition.Layout), m => ref m.Partitions },
    };
}

public sealed class FetchPartition
{
    public int Index;
    public int CurrentLeaderEpoch = -1;
    public long FetchOffset;

    /// <summary>The first offset of the follower's own log, or −1 if the client is a consumer.</summary>
    public long LogStartOffset = -1;

    public int MaxBytes;

    public static Layout<FetchPartition> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Int, m => ref m.CurrentLeaderEpoch, "9+" },
        { Long, m => ref m.FetchOffset },
        { Long, m => ref m.LogStartOffset, "5+" },
        { Int, m => ref m.MaxBytes },
    };
}

/// <summary>Partitions that the client removes from its fetch session.</summary>
public sealed class ForgottenTopic
{
    public string Name = "";
    public int[] Partitions = [];

    public static Layout<ForgottenTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(Int), m => ref m.Partitions },
    };
}

/// <summary>Returns record batches, byte for byte as the leader stores them.</summary>
public sealed class FetchResponse : Message, IMessage<FetchResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public int SessionId;
    public FetchTopicResult[] Topics = [];

    public static Layout<FetchResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "1+" },
        { Code, m => ref m.Error, "7+" },
        { Int, m => ref m.SessionId, "7+" },
        { Array(FetchTopicResult.Layout), m => ref m.Topics },
    };
}

public sealed class FetchTopicResult
{
    public string Name = "";
    public FetchPartitionResult[] Partitions = [];

    public static Layout<FetchTopicResult> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Array(FetchPartitionResult.Layout), m => ref m.Partitions },
    };
}

public sealed class FetchPartitionResult
{
    public int Index;
    public ErrorCode Error;
    public long HighWatermark = -1;
    public long LastStableOffset = -1;
    public long LogStartOffset = -1;
    public AbortedTransaction[]? AbortedTransactions;
    public int PreferredReadReplica = -1;
    public Records Records = Records.Empty;

    public static Layout<FetchPartitionResult> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Code, m => ref m.Error },
        { Long, m => ref m.HighWatermark },
        { Long, m => ref m.LastStableOffset, "4+" },
        { Long, m => ref m.LogStartOffset, "5+" },
        { NullableArray(AbortedTransaction.Layout), m => ref m.AbortedTransactions, "4+" },
        { Int, m => ref m.PreferredReadReplica, "11+" },
        { RecordBatches, m => ref m.Records },
    };
}

/// <summary>A transaction that was aborted. Consumers skip its records.</summary>
public sealed class AbortedTransaction
{
    public long ProducerId;
    public long FirstOffset;

    public static Layout<AbortedTransaction> Layout { get; } = new()
    {
        { Long, m => ref m.ProducerId },
        { Long, m => ref m.FirstOffset },
    };
}
