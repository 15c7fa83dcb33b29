namespace Reference.Replication.Replicas;

/// <summary>The leader epoch and the offsets of a record batch, without the records themselves.</summary>
/// <param name="Epoch">The epoch of the leader that appended the batch.</param>
/// <param name="BaseOffset">The offset of the first record.</param>
/// <param name="LastOffset">The offset of the last record.</param>
public readonly partial record struct Batch(LeaderEpoch Epoch, long BaseOffset, long LastOffset) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => $"{BaseOffset}..{LastOffset}@{Epoch}";
}

/// <summary>Says which replicas must have a producer's records before the producer gets a response. The values are
/// those of Kafka's setting <c>acks</c>.</summary>
public enum Acks
{
    /// <summary>The producer doesn't wait for any replica to store its records, and gets no response.</summary>
    None = 0,

    /// <summary>The producer waits only until the leader has stored the records (<c>acks=1</c>).</summary>
    Leader = 1,

    /// <summary>The producer waits until all in-sync replicas have its records. The ISR must have at least
    /// <c>min.insync.replicas</c> members.</summary>
    All = -1,
}

/// <summary>Says at which moment a replica acknowledges a record.</summary>
public enum AcknowledgementPoint
{
    /// <summary>In this mode, a replica acknowledges a record right after appending it, even though a power failure
    /// could still destroy the record. This is Kafka's default.</summary>
    Appended,

    /// <summary>In this mode, a replica acknowledges a record only after flushing the record to disk. Brokers use it
    /// unless <c>flush.messages</c> or <c>flush.ms</c> allows unflushed records.</summary>
    Flushed,
}

/// <summary>The errors with which a replica responds. The values are Kafka's error codes.</summary>
public enum ReplicaError : short
{
    None = 0,
    OffsetOutOfRange = 1,
    UnknownTopicOrPartition = 3,
    NotLeader = 6,
    RequestTimedOut = 7,
    StaleControllerEpoch = 11,
    NotEnoughReplicas = 19,
    NotEnoughReplicasAfterAppend = 20,
    PolicyViolation = 44,
    OutOfOrderSequence = 45,
    InvalidProducerEpoch = 47,
    InvalidTxnState = 48,
    TransactionCoordinatorFenced = 52,
    StorageError = 56,
    FencedLeaderEpoch = 74,
    UnknownLeaderEpoch = 75,
    StaleBrokerEpoch = 77,
    OffsetNotAvailable = 78,
}

/// <summary>The purposes for which a replica sets a timer.</summary>
public enum ReplicaAlarm
{
    /// <summary>The leader checks whether followers lag behind. This check runs twice in each period of
    /// replica.lag.time.max.ms.</summary>
    LagCheck,

    /// <summary>The follower repeats its last request to the leader after a short wait
    /// (replica.fetch.backoff.ms).</summary>
    Retry,

    /// <summary>The replica writes its high watermark to disk at regular intervals
    /// (replica.high.watermark.checkpoint.interval.ms).</summary>
    Checkpoint,
}

/// <summary>The settings of a topic that affect replication.</summary>
/// <param name="MinInSync">The number of in-sync replicas that the leader needs to commit records
/// (min.insync.replicas), or 0 if that follows from the number of replicas.</param>
/// <param name="Acknowledges">The moment from which a replica reports a record as stored.</param>
public sealed partial record ReplicaSettings(
    int MinInSync, AcknowledgementPoint Acknowledges = AcknowledgementPoint.Appended) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => $"min.insync.replicas {MinInSync}, acknowledges "
        + (Acknowledges == AcknowledgementPoint.Flushed ? "flushed records" : "appended records");
}
