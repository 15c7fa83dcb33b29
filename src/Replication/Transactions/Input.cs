namespace Reference.Replication.Transactions;

/// <summary>An event for a transaction coordinator, such as a request that has arrived.</summary>
public closed partial record TransactionInput : IFingerprinted;

/// <summary>
/// This broker now leads a partition of <c>__transaction_state</c>, and so coordinates the transactional ids that hash
/// to it. A "term" is its time as that coordinator.
/// </summary>
public sealed partial record TermBegan(int Epoch) : TransactionInput
{
    /// <summary>The last connection that the broker had accepted when the term began. They count from 1.</summary>
    internal long LastConnection { get; init; }
}

/// <summary>This broker no longer leads the partition that it began to lead in <paramref name="Epoch"/>.</summary>
public sealed partial record TermEnded(int Epoch) : TransactionInput;

/// <summary>The next records of the coordinator's log.</summary>
public sealed partial record TransactionsRead(int Epoch, ImmutableArray<TransactionRecord> Records) : TransactionInput;

/// <summary>The log has been read to its end, and all of it is committed.</summary>
public sealed partial record LoadFinished(int Epoch) : TransactionInput;

/// <summary>The record of an awaited <see cref="Store"/> is committed.</summary>
public sealed partial record RecordStored(int Epoch, string Id) : TransactionInput;

/// <summary>An awaited <see cref="Store"/> has failed. Its record may still be committed, unless the error is
/// <see cref="TransactionError.RecordTooLarge"/>.</summary>
public sealed partial record StoreFailed(int Epoch, string Id, TransactionError Error) : TransactionInput;

/// <summary>The result of <see cref="WriteMarkers"/> for one partition.</summary>
/// <param name="Epoch">The coordinator epoch of the marker.</param>
/// <param name="Id">The transactional id.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Result">What has become of the marker.</param>
public sealed partial record MarkerAnswered(int Epoch, string Id, PartitionId Partition, MarkerResult Result)
    : TransactionInput;

public enum MarkerResult
{
    /// <summary>All in-sync replicas have the marker.</summary>
    Written,

    /// <summary>The ensemble has confirmed that the partition no longer exists.</summary>
    PartitionDeleted,

    /// <summary>The partition knows a later epoch of the producer, so it will never take this marker.</summary>
    Outdated,

    /// <summary>The leader has refused the marker for another reason, or hasn't responded.</summary>
    Failed,
}

/// <summary>The timer of <see cref="SetRetryAlarm"/> has fired.</summary>
public sealed partial record RetryDue(string Id) : TransactionInput;

/// <summary>The timer of <see cref="SetHoldAlarm"/> has fired.</summary>
public sealed partial record HoldDue(string Id, long NowMs) : TransactionInput;

/// <summary>It is time to look for transactions that have been open too long. Arrives at regular intervals.</summary>
public sealed partial record TimeoutsDue(long NowMs) : TransactionInput;

/// <summary>It is time to look for expired transactional ids. Arrives at regular intervals.</summary>
public sealed partial record IdExpiryDue(long NowMs) : TransactionInput;

/// <summary>A request about the transactional id <paramref name="Id"/>. It gets exactly one
/// <see cref="Reply"/>.</summary>
public closed partial record TransactionRequest(long Token, string Id, long NowMs) : TransactionInput;

/// <summary>A producer has sent InitProducerId.</summary>
/// <remarks>
/// <paramref name="Current"/> is null if the producer has just started. Otherwise the producer wants an epoch bump to
/// recover from an error (KIP-360). <paramref name="SpareId"/> is an unused producer id, in case the coordinator needs
/// a new one.
/// </remarks>
public sealed partial record InitRequested(long Token, string Id, int TimeoutMs, ProducerIdentity? Current,
    long SpareId, long NowMs) : TransactionRequest(Token, Id, NowMs)
{
    /// <summary>The number of the producer's connection, in the order in which the broker has accepted them. It is 0
    /// for a request that a broker sends.</summary>
    internal long Connection { get; init; }
}

/// <summary>A producer has sent AddPartitionsToTxn, or AddOffsetsToTxn for its group's partition.</summary>
public sealed partial record AddRequested(long Token, string Id, ProducerIdentity Producer,
    ImmutableSortedSet<PartitionId> Partitions, long NowMs) : TransactionRequest(Token, Id, NowMs)
{
    /// <inheritdoc cref="InitRequested.Connection"/>
    internal long Connection { get; init; }

    /// <summary>The partitions whose leaders will still verify them. For the others, the response is the confirmation.
    /// </summary>
    internal ImmutableSortedSet<PartitionId> Unverified { get; init; } = [];
}

/// <summary>A producer has sent EndTxn.</summary>
public sealed partial record EndRequested(long Token, string Id, ProducerIdentity Producer, bool Commit, long NowMs)
    : TransactionRequest(Token, Id, NowMs)
{
    /// <summary>Whether the producer expects a bumped epoch in the response (KIP-890, part 2).</summary>
    public bool RaisesEpoch { get; init; }

    /// <summary>An unused producer id, in case the bump of <see cref="RaisesEpoch"/> exhausts the epochs.</summary>
    public long SpareId { get; init; } = -1;

    /// <inheritdoc cref="InitRequested.Connection"/>
    internal long Connection { get; init; }
}

/// <summary>
/// A partition's leader asks whether the partition has been added to the producer's open transaction.
/// </summary>
public sealed partial record VerifyRequested(long Token, string Id, ProducerIdentity Producer, PartitionId Partition,
    long NowMs) : TransactionRequest(Token, Id, NowMs)
{
    /// <summary>Whether the leader has found a transaction of this producer epoch open at its election.</summary>
    internal bool IsInherited { get; init; }
}
