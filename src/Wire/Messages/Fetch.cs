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
    public string? ClusterId;

    /// <summary>The follower that reads, or null for a consumer. It replaces <see cref="ReplicaId"/>.</summary>
    public FetchingReplica? Replica;

    /// <summary>Ours: a follower's Unix time in milliseconds, or −1.</summary>
    internal long ClockMs = -1;

    public static Layout<FetchRequest> Layout { get; } = new()
    {
        { Int, m => ref m.ReplicaId, "0-14" },
        { Int, m => ref m.MaxWaitMs },
        { Int, m => ref m.MinBytes },
        { Int, m => ref m.MaxBytes, "3+" },
        { SignedByte, m => ref m.IsolationLevel, "4+" },
        { Int, m => ref m.SessionId, "7+" },
        { Int, m => ref m.SessionEpoch, "7+" },
        { Array(FetchTopic.Layout), m => ref m.Topics },
        { Array(ForgottenTopic.Layout), m => ref m.ForgottenTopics, "7+" },
        { Text, m => ref m.RackId, "11+" },
        { NullableText, m => ref m.ClusterId, "12+", 0 },
        { Tagged(FetchingReplica.Layout), m => ref m.Replica, "15+", 1 },
        { Long, m => ref m.ClockMs, "12+", OwnTags.Clock },
    };
}

public sealed class FetchTopic
{
    public string Name = "";
    public FetchPartition[] Partitions = [];
    public Guid TopicId;

    public static Layout<FetchTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name, "0-12" },
        { Uuid, m => ref m.TopicId, "13+" },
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

    /// <summary>The leader epoch of the last record that the client has, or −1 if it doesn't say.</summary>
    public int LastFetchedEpoch = -1;

    /// <summary>Only KRaft uses this field.</summary>
    public Guid ReplicaDirectoryId;

    /// <summary>The high watermark that the follower knows. Only KRaft uses this field.</summary>
    public long HighWatermark = long.MaxValue;

    public static Layout<FetchPartition> Layout { get; } = new()
    {
        { Int, m => ref m.Index },
        { Int, m => ref m.CurrentLeaderEpoch, "9+" },
        { Long, m => ref m.FetchOffset },
        { Int, m => ref m.LastFetchedEpoch, "12+" },
        { Long, m => ref m.LogStartOffset, "5+" },
        { Int, m => ref m.MaxBytes },
        { Uuid, m => ref m.ReplicaDirectoryId, "17+", 0 },
        { Long, m => ref m.HighWatermark, "18+", 1 },
    };
}

/// <summary>Partitions that the client removes from its fetch session.</summary>
public sealed class ForgottenTopic
{
    public string Name = "";
    public int[] Partitions = [];
    public Guid TopicId;

    public static Layout<ForgottenTopic> Layout { get; } = new()
    {
        { Text, m => ref m.Name, "7-12" },
        { Uuid, m => ref m.TopicId, "13+" },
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

    /// <summary>The addresses of the leaders that the results name.</summary>
    public MetadataBroker[] NodeEndpoints = [];

    /// <summary>Ours: the leader's Unix time in milliseconds if the request had the follower's, or else −1.</summary>
    internal long ClockMs = -1;

    public static Layout<FetchResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs, "1+" },
        { Code, m => ref m.Error, "7+" },
        { Int, m => ref m.SessionId, "7+" },
        { Array(FetchTopicResult.Layout), m => ref m.Topics },
        { Array(MetadataBroker.Layout), m => ref m.NodeEndpoints, "16+", 0 },
        { Long, m => ref m.ClockMs, "12+", OwnTags.Clock },
    };
}

public sealed class FetchTopicResult
{
    public string Name = "";
    public FetchPartitionResult[] Partitions = [];
    public Guid TopicId;

    public static Layout<FetchTopicResult> Layout { get; } = new()
    {
        { Text, m => ref m.Name, "0-12" },
        { Uuid, m => ref m.TopicId, "13+" },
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

    /// <summary>Set instead of records if the client's log differs from the leader's.</summary>
    public DivergingEpoch? DivergingEpoch;

    /// <summary>The leader to try next, if the error says that this broker isn't the leader (KIP-951).</summary>
    public CurrentLeader? CurrentLeader;

    /// <summary>Ours, for a follower of a compacted log.</summary>
    internal LogHorizon? Horizon;

    internal LostOffsets? Lost;

    /// <summary>Ours, for a follower: the last append to the closed segment that has the records, or else −1.</summary>
    internal long AppendedMs = -1;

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
        { Tagged(DivergingEpoch.Layout), m => ref m.DivergingEpoch, "12+", 0 },
        { Tagged(CurrentLeader.Layout), m => ref m.CurrentLeader, "12+", 1 },
        { Tagged(LogHorizon.Layout), m => ref m.Horizon, "12+", OwnTags.Horizon },
        { Long, m => ref m.AppendedMs, "12+", OwnTags.Appended },
        { Tagged(LostOffsets.Layout), m => ref m.Lost, "12+", OwnTags.Lost },
    };
}

/// <summary>The tags of the fields that only our brokers send each other. Kafka skips a tag that it doesn't know, and
/// counts its own from 0.</summary>
internal static class OwnTags
{
    public const int First = 7000, Clock = First, Horizon = First + 1, Appended = First + 2, Inherited = First + 3,
        Retries = First + 4, LeaderEpochs = First + 5, Owed = First + 6, Lost = First + 7;
}

/// <summary>The offset below which compaction may have removed tombstones or markers, and a number that changes
/// whenever it does.</summary>
internal sealed class LogHorizon
{
    public long Offset;
    public long Version;

    public static Layout<LogHorizon> Layout { get; } = new()
    {
        { Long, m => ref m.Offset },
        { Long, m => ref m.Version },
    };
}

/// <summary>The offsets among which a leader has lost committed records.</summary>
internal sealed class LostOffsets
{
    public long From;
    public long Below;

    public static Layout<LostOffsets> Layout { get; } = new()
    {
        { Long, m => ref m.From },
        { Long, m => ref m.Below },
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

/// <summary>A follower's broker id and broker epoch.</summary>
public sealed class FetchingReplica
{
    public int ReplicaId = -1;
    public long BrokerEpoch = -1;

    public static Layout<FetchingReplica> Layout { get; } = new()
    {
        { Int, m => ref m.ReplicaId },
        { Long, m => ref m.BrokerEpoch },
    };
}

/// <summary>The latest leader epoch that the client and the leader share, and where it ends in the leader's
/// log.</summary>
public sealed class DivergingEpoch
{
    public int Epoch = -1;
    public long EndOffset = -1;

    public static Layout<DivergingEpoch> Layout { get; } = new()
    {
        { Int, m => ref m.Epoch },
        { Long, m => ref m.EndOffset },
    };
}
