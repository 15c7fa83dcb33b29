namespace Reference.Replication.Replicas;

/// <summary>An event for a replica, such as a request that has arrived.</summary>
public closed partial record ReplicaInput : IFingerprinted;

/// <summary>The controller has sent a partition state in a LeaderAndIsr request.</summary>
/// <param name="State">The partition state. The leader may be this replica, another replica or none.</param>
/// <param name="Replicas">The brokers that store the partition.</param>
/// <param name="NowMs">The broker's clock, in milliseconds.</param>
/// <remarks>The host refuses requests of an earlier controller, and requests for an earlier incarnation of this broker.
/// The replica never sees them.</remarks>
public sealed partial record LeaderAndIsrReceived(PartitionState State, BrokerSet Replicas, long NowMs) : ReplicaInput
{
    /// <summary>The replicas that a reassignment is adding.</summary>
    public BrokerSet Adding { get; init; } = BrokerSet.Empty;

    /// <inheritdoc/>
    public override string ToString() => $"LEADERANDISR {State} replicas {Replicas}";
}

/// <summary>The controller has commanded the replica to stop, with a StopReplica request.</summary>
/// <param name="LeaderEpoch">The partition's leader epoch when the controller gave the command. With None, the replica
/// stops whatever its leader epoch is, for example because its broker shuts down.</param>
/// <param name="Delete">Whether the replica must also delete its log.</param>
public sealed partial record StopReplicaReceived(LeaderEpoch LeaderEpoch, bool Delete) : ReplicaInput
{
    /// <inheritdoc/>
    public override string ToString() => $"STOPREPLICA epoch {LeaderEpoch}{(Delete ? " delete" : "")}";
}

public sealed partial record SettingsChanged(ReplicaSettings Settings) : ReplicaInput
{
    /// <inheritdoc/>
    public override string ToString() => $"SETTINGS {Settings}";
}

/// <summary>A producer has sent a batch. The replica responds with <see cref="AnswerProduce"/>, unless the producer
/// uses acks=0.</summary>
/// <param name="Token">The host's number for the request and its bytes. The effects <see cref="Append"/> and
/// <see cref="AnswerProduce"/> repeat this number.</param>
/// <param name="Records">How many offsets the batch needs, at least 1.</param>
/// <param name="Acks">Which replicas must have the batch before the producer gets a response.</param>
/// <param name="Idempotent">The sequence numbers of the batch, or null if the producer isn't idempotent. A transaction
/// coordinator's marker arrives here too.</param>
public sealed partial record ProduceReceived(long Token, int Records, Acks Acks, ProducerBatch? Idempotent = null)
    : ReplicaInput
{
    /// <summary>
    /// True if the broker has rejected the connection's previous batch for this partition, and this batch has later
    /// sequence numbers. Null if the host doesn't deliver batches in the order of a connection.
    /// </summary>
    public bool? FollowsRefusal { get; init; }

    /// <summary>
    /// Whether the group coordinator writes this batch on behalf of the producer, without sequence numbers.
    /// </summary>
    public bool IsInternal { get; init; }

    /// <summary>
    /// For a marker or a transactional batch: whether its transaction ends with an epoch bump (KIP-890, part 2).
    /// </summary>
    public bool RaisesEpoch { get; init; }

    /// <summary>Null for a batch, and for a marker from an operator, from Kafka or with a raised epoch.</summary>
    internal MarkerFence? Fence { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"PRODUCE #{Token} {Records} records acks {Acks}{(Idempotent is { } batch ? $" of {batch}" : "")}";
}

/// <summary>The producer state of a partition's log, with which the leader can check the waiting request.</summary>
/// <param name="Producers">The result of <see cref="Replica.ProducersIn"/> for all batches in the log.</param>
/// <param name="Waiting">The producer's request that <see cref="ReadProducers"/> named.</param>
public sealed partial record ProducersRead(Producers Producers, ProduceReceived Waiting) : ReplicaInput
{
    /// <inheritdoc/>
    public override string ToString() => $"{Producers} READ for {Waiting}";
}

/// <summary>A producer's request has reached its timeout. The producer's records stay in the log.</summary>
public sealed partial record ProduceExpired(long Token) : ReplicaInput
{
    /// <inheritdoc/>
    public override string ToString() => $"PRODUCE #{Token} expired";
}

/// <summary>A flush has finished, so all records below <paramref name="Offset"/> are on disk. The replica doesn't get
/// this input if the log was truncated during the flush.</summary>
public sealed partial record Flushed(long Offset) : ReplicaInput
{
    /// <inheritdoc/>
    public override string ToString() => $"FLUSHED to {Offset}";
}

/// <summary>The records below <paramref name="Offset"/> have been deleted from the leader's log by retention.
/// </summary>
/// <remarks>The offset is never above <see cref="Replica.DeletableUpTo"/>.</remarks>
public sealed partial record LogStartMoved(long Offset) : ReplicaInput
{
    /// <inheritdoc/>
    public override string ToString() => $"LOG START {Offset}";
}

/// <summary>A follower has sent a fetch, which shows that the follower has every record below
/// <paramref name="Offset"/>.</summary>
/// <param name="Replica">The follower's broker.</param>
/// <param name="BrokerEpoch">The follower's broker epoch, according to the fetch request.</param>
/// <param name="LeaderEpoch">The leader epoch that the follower is in.</param>
/// <param name="Offset">The end of the follower's log, where it needs the next records.</param>
/// <param name="NowMs">The broker's clock, in milliseconds.</param>
/// <remarks>The replica responds with <see cref="AnswerFetch"/>.</remarks>
public sealed partial record FetchReceived(
    BrokerId Replica, BrokerEpoch BrokerEpoch, LeaderEpoch LeaderEpoch, long Offset, long NowMs) : ReplicaInput
{
    /// <summary>The follower's broker epoch, as last reported by the controller. <see cref="BrokerEpoch.Unknown"/> if
    /// the controller hasn't reported it.</summary>
    public BrokerEpoch Registered { get; init; } = BrokerEpoch;

    /// <summary>The follower's log start offset, or −1 if the request doesn't contain it.</summary>
    public long LogStart { get; init; } = -1;

    /// <summary>The leader epoch of the follower's last record, or None if the request doesn't contain it.</summary>
    public LeaderEpoch LastEpoch { get; init; } = LeaderEpoch.None;

    /// <inheritdoc/>
    public override string ToString() => $"{Replica}→ FETCH epoch {LeaderEpoch} from {Offset}";
}

/// <summary>The leader has responded to a fetch that this replica sent as a follower.</summary>
/// <param name="LeaderEpoch">The leader epoch that the fetch named.</param>
/// <param name="Offset">The offset that the fetch named.</param>
/// <param name="Error">The leader's error, or None.</param>
/// <param name="HighWatermark">The leader's high watermark.</param>
/// <param name="LogStart">The start of the leader's log.</param>
/// <param name="Batches">The fetched batches, in order. The host keeps their bytes until it has carried out the effects
/// of this step.</param>
public sealed partial record FetchAnswered(LeaderEpoch LeaderEpoch, long Offset, ReplicaError Error, long HighWatermark,
    long LogStart, ImmutableArray<Batch> Batches) : ReplicaInput
{
    /// <summary>The offset from which on compaction has removed records, between the batches or in them.</summary>
    internal long FirstGap { get; init; } = long.MaxValue;

    /// <summary>What the leader's log may have forgotten when these batches were read.</summary>
    internal Horizon Horizon { get; init; }

    /// <summary>What the leader's log has lost with a segment.</summary>
    internal LostRange Lost { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Error == ReplicaError.None
        ? $"FETCHED epoch {LeaderEpoch} from {Offset}: {string.Join(' ', Batches)} hw {HighWatermark} start {LogStart}"
        : $"FETCHED epoch {LeaderEpoch} from {Offset}: {Error}";
}

/// <summary>The leader has reported where a leader epoch ends in the leader's log.</summary>
/// <param name="LeaderEpoch">The leader epoch that the request named.</param>
/// <param name="Asked">The epoch whose end was requested.</param>
/// <param name="Error">The leader's error, or None.</param>
/// <param name="End">The end of the requested epoch in the leader's log. If this offset is inside one of the
/// follower's batches, the host passes the first offset of this batch instead.</param>
public sealed partial record EpochEndAnswered(
    LeaderEpoch LeaderEpoch, LeaderEpoch Asked, ReplicaError Error, EpochEnd End) : ReplicaInput
{
    /// <inheritdoc/>
    public override string ToString() =>
        $"EPOCHEND of {Asked} in epoch {LeaderEpoch}: {(Error == ReplicaError.None ? End : Error)}";
}

/// <summary>The leader hasn't responded to a follower's request. <paramref name="LeaderEpoch"/> is the leader epoch in
/// which the follower sent the request.</summary>
public sealed partial record LeaderUnreachable(LeaderEpoch LeaderEpoch) : ReplicaInput
{
    /// <inheritdoc/>
    public override string ToString() => $"LEADER of epoch {LeaderEpoch} unreachable";
}

/// <summary>The metadata store has accepted the leader's change of the ISR.</summary>
/// <param name="LeaderEpoch">The leader epoch that <see cref="WriteIsr"/> named.</param>
/// <param name="Version">The new version of the partition state.</param>
public sealed partial record IsrWritten(LeaderEpoch LeaderEpoch, int Version) : ReplicaInput
{
    /// <inheritdoc/>
    public override string ToString() => $"ISR WRITTEN in epoch {LeaderEpoch} v{Version}";
}

/// <summary>The leader tried to write a new ISR, but the write failed or its result is unknown. The leader reacts by
/// reading the stored partition state.</summary>
/// <param name="LeaderEpoch">The leader epoch that <see cref="WriteIsr"/> named.</param>
public sealed partial record IsrWriteFailed(LeaderEpoch LeaderEpoch) : ReplicaInput
{
    /// <inheritdoc/>
    public override string ToString() => $"ISR WRITE FAILED in epoch {LeaderEpoch}";
}

/// <summary>Contains a partition's state, which the leader has just read from ZooKeeper. Before the read, the broker
/// has made sure that none of the leader's earlier attempts to change the ISR can still take effect.</summary>
/// <param name="LeaderEpoch">The leader epoch that <see cref="ReadState"/> named.</param>
/// <param name="State">The partition state, or null if the partition no longer exists.</param>
public sealed partial record StateRead(LeaderEpoch LeaderEpoch, PartitionState? State) : ReplicaInput
{
    /// <inheritdoc/>
    public override string ToString() => $"STATE READ in epoch {LeaderEpoch}: {State?.ToString() ?? "gone"}";
}

/// <summary>A timer of the replica has fired. The reason for setting the timer may have passed by now.</summary>
/// <param name="Alarm">The purpose of the timer.</param>
/// <param name="NowMs">The broker's clock, in milliseconds.</param>
public sealed partial record AlarmFired(ReplicaAlarm Alarm, long NowMs) : ReplicaInput
{
    /// <inheritdoc/>
    public override string ToString() => $"ALARM {Alarm} at {NowMs} ms";
}

/// <summary>The transaction's coordinator has answered <see cref="VerifyTransaction"/>.</summary>
/// <param name="Token">The token of the <see cref="VerifyTransaction"/>.</param>
/// <param name="Error">
/// None if the partition belongs to the producer's ongoing transaction. Otherwise, the error for the producer.
/// </param>
public sealed partial record TransactionVerified(long Token, ReplicaError Error) : ReplicaInput
{
    /// <inheritdoc/>
    public override string ToString() => $"VERIFIED #{Token}{(Error == ReplicaError.None ? "" : $" {Error}")}";
}

/// <summary>Expires the state of producers whose last batch is too old.</summary>
/// <param name="IdempotentBelow">The batches below this offset are older than producer.id.expiration.ms.</param>
/// <param name="TransactionalBelow">
/// The batches below this offset are older than transactional.id.expiration.ms.
/// </param>
public sealed partial record ProducersIdle(long IdempotentBelow, long TransactionalBelow) : ReplicaInput
{
    /// <inheritdoc/>
    public override string ToString() => $"PRODUCERS IDLE below {IdempotentBelow}, with markers {TransactionalBelow}";
}

/// <summary>A client asks the leader to delete the records below an offset. The replica responds with
/// <see cref="AnswerDelete"/>.</summary>
/// <param name="Token">The host's number for the request.</param>
/// <param name="Offset">The new start of the log, or <see cref="AllCommitted"/>.</param>
/// <param name="IsAllowed">Whether the topic's cleanup.policy contains "delete".</param>
public sealed partial record DeleteRecordsReceived(long Token, long Offset, bool IsAllowed = true) : ReplicaInput
{
    public const long AllCommitted = -1;

    /// <inheritdoc/>
    public override string ToString() => $"DELETE #{Token} below {Offset}";
}

/// <summary>A DeleteRecords request has reached its timeout.</summary>
public sealed partial record DeleteExpired(long Token) : ReplicaInput
{
    /// <inheritdoc/>
    public override string ToString() => $"DELETE #{Token} expired";
}
