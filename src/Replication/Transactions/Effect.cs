namespace Reference.Replication.Transactions;

/// <summary>An action that a transaction coordinator requests. The broker carries out these actions in order.</summary>
public closed partial record TransactionEffect : IFingerprinted;

/// <summary>Read the whole log. Report its records with <see cref="TransactionsRead"/>, and its end with
/// <see cref="LoadFinished"/>.</summary>
public sealed partial record LoadTransactions(int Epoch) : TransactionEffect;

/// <summary>
/// Append a record to <c>__transaction_state</c> with acks=all, unless the coordinator epoch has changed. If
/// <paramref name="IsAwaited"/>, report <see cref="RecordStored"/> or <see cref="StoreFailed"/>.
/// </summary>
public sealed partial record Store(int Epoch, TransactionRecord Record, bool IsAwaited = true) : TransactionEffect;

/// <summary>Send a marker to the leaders of these partitions, once. Report exactly one <see cref="MarkerAnswered"/> for
/// each partition.</summary>
/// <remarks>A marker that raises no epoch must wait until a record of this term is committed (TXN-LOAD-3).</remarks>
public sealed partial record WriteMarkers(string Id, TransactionMarker Marker,
    ImmutableSortedSet<PartitionId> Partitions) : TransactionEffect;

/// <summary>The record that ends a producer's transaction in a partition.</summary>
/// <param name="Producer">The producer, with the epoch that the partition must demand from now on.</param>
/// <param name="Commit">True for a commit, false for an abort.</param>
/// <param name="CoordinatorEpoch">The epoch of the coordinator that sends the marker.</param>
/// <param name="EndsEarlierEpoch">
/// Whether the marker carries a bumped epoch that the producer will use next, so that it must not end a transaction of
/// that epoch.
/// </param>
public readonly partial record struct TransactionMarker(ProducerIdentity Producer, bool Commit, int CoordinatorEpoch,
    bool EndsEarlierEpoch = false) : IFingerprinted
{
    /// <summary>The coordinator sets its retries, if there are any, and the host adds each partition's leader epoch.
    /// </summary>
    internal Replicas.MarkerFence? Fence { get; init; }
}

/// <summary>
/// Respond to a request. On success, <paramref name="Producer"/> is the producer id and epoch that the client uses from
/// now on.
/// </summary>
public sealed partial record Reply(long Token, TransactionError Error, ProducerIdentity Producer) : TransactionEffect
{
    /// <summary>Whether the host must first confirm that the term hasn't ended, and otherwise respond with an error.
    /// </summary>
    public bool NeedsConfirmation { get; init; }
}

/// <summary>
/// Report <see cref="RetryDue"/> after a pause. The timer replaces an earlier one for this transactional id.
/// </summary>
public sealed partial record SetRetryAlarm(string Id, int AfterMs) : TransactionEffect;

/// <summary>
/// Report <see cref="HoldDue"/> at the given time. The timer replaces an earlier one for this transactional id.
/// </summary>
public sealed partial record SetHoldAlarm(string Id, long AtMs) : TransactionEffect;
