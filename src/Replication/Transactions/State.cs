namespace Reference.Replication.Transactions;

/// <summary>A producer id and an epoch. Only the instance of a producer that has the latest epoch can write.</summary>
public readonly partial record struct ProducerIdentity(long Id, short Epoch) : IFingerprinted
{
    /// <summary>The identity in a response that has an error.</summary>
    public static readonly ProducerIdentity None = new(-1, -1);

    /// <inheritdoc/>
    public override string ToString() => $"producer {Id} epoch {Epoch}";
}

/// <summary>
/// What the coordinator's log says about a transactional id: its producer, and its latest transaction.
/// </summary>
/// <param name="Producer">The producer id and epoch that requests must have, and that markers carry.</param>
/// <param name="Phase">How far the transaction has come.</param>
/// <param name="TimeoutMs">How long a transaction may stay open.</param>
/// <param name="Partitions">The partitions that need a marker when the transaction ends.</param>
/// <param name="StartedMs">When the first partition was added, or −1.</param>
/// <param name="UpdatedMs">When the last request or timeout changed this value.</param>
public sealed partial record Transaction(ProducerIdentity Producer, TransactionPhase Phase, int TimeoutMs,
    ImmutableSortedSet<PartitionId> Partitions, long StartedMs, long UpdatedMs) : IFingerprinted
{
    /// <summary>
    /// The producer id and epoch before the last bump, so that the producer can retry if it has missed the response.
    /// Null once the producer has used the new epoch, or has been fenced.
    /// </summary>
    public ProducerIdentity? Former { get; init; }

    /// <summary>Whether the transaction is decided, but may still lack markers.</summary>
    public bool IsPrepared => Phase is TransactionPhase.PrepareCommit or TransactionPhase.PrepareAbort;

    /// <summary>True for a commit, false for an abort, and null if there is no decision.</summary>
    public bool? Commits => Phase switch
    {
        TransactionPhase.PrepareCommit or TransactionPhase.CompleteCommit => true,
        TransactionPhase.PrepareAbort or TransactionPhase.CompleteAbort => false,
        _ => null,
    };
}

/// <summary>
/// A record of <c>__transaction_state</c>. The last record of a transactional id counts, and a tombstone deletes the
/// id.
/// </summary>
public sealed partial record TransactionRecord(string Id, Transaction? Value) : IFingerprinted;

/// <summary>A value that is being written to the coordinator's log.</summary>
/// <param name="Value">The next value of the id, or null if the id expires.</param>
/// <param name="Token">The request that waits for the write, if any.</param>
/// <param name="HasFailed">Whether the last attempt has failed, so that the next one waits for a timer.</param>
public sealed partial record Change(Transaction? Value, long? Token, bool HasFailed = false) : IFingerprinted;

/// <summary>All that the coordinator knows about one transactional id.</summary>
/// <param name="Stored">The value in effect, or null if the id is unknown.</param>
/// <param name="Writing">The write to the log that is in flight, or null. An id has at most one.</param>
/// <param name="Held">The requests that wait for a change or for markers, oldest first.</param>
/// <param name="Unmarked">The partitions of a prepared transaction that haven't confirmed their marker.</param>
/// <param name="Refused">The unmarked partitions whose marker has failed, and will be retried.</param>
public sealed partial record TransactionEntry(Transaction? Stored, Change? Writing,
    ImmutableArray<TransactionRequest> Held, ImmutableSortedSet<PartitionId> Unmarked,
    ImmutableSortedSet<PartitionId> Refused) : IFingerprinted
{
    public static readonly TransactionEntry Unknown = new(null, null, [], [], []);

    /// <summary>The latest connection that the id's producer has used in this term, or 0.</summary>
    internal long Connection { get; init; }

    /// <summary>The partitions that were added in this term, and that no leader has verified yet.</summary>
    internal ImmutableSortedSet<PartitionId> Unconfirmed { get; init; } = [];

    /// <summary>How often markers without a raised epoch were repeated in this term.</summary>
    internal int Retries { get; init; }
}

/// <summary>The state of a transaction coordinator, which is only in memory. The next coordinator restores it from the
/// log.</summary>
/// <param name="Phase">Whether the coordinator serves its ids.</param>
/// <param name="Epoch">The coordinator epoch: the leader epoch in which this broker last began to lead the
/// log.</param>
/// <param name="Entries">The transactional ids that belong to this partition of the log.</param>
public sealed partial record TransactionsState(
    TermPhase Phase, int Epoch, ImmutableSortedDictionary<string, TransactionEntry> Entries) : IFingerprinted
{
    /// <summary>The state of a coordinator whose broker has just started.</summary>
    public static readonly TransactionsState Start =
        new(TermPhase.Idle, -1, ImmutableSortedDictionary.Create<string, TransactionEntry>(StringComparer.Ordinal));

    /// <summary>The last connection from before this term, or 0 in the broker's first term.</summary>
    internal long LastConnection { get; init; }

    /// <summary>Why the coordinator can't serve any request now, or null if it can.</summary>
    public TransactionError? Unavailable => Phase switch
    {
        TermPhase.Idle => TransactionError.NotCoordinator,
        TermPhase.Loading => TransactionError.LoadInProgress,
        _ => null,
    };

    /// <summary>Returns the entry of an id, which is <see cref="TransactionEntry.Unknown"/> if there is none.</summary>
    public TransactionEntry Of(string id) => Entries.GetValueOrDefault(id, TransactionEntry.Unknown);

    /// <summary>Replaces the entry of an id. An entry that holds nothing is removed.</summary>
    public TransactionsState With(string id, TransactionEntry entry) => this with
    {
        Entries = entry is { Stored: null, Writing: null, Held.IsEmpty: true }
            ? Entries.Remove(id)
            : Entries.SetItem(id, entry),
    };
}

/// <summary>The settings of a transaction coordinator.</summary>
/// <param name="MaxTimeoutMs">The longest timeout that a producer may ask for (transaction.max.timeout.ms).</param>
/// <param name="IdExpirationMs">How long an unused id is kept (transactional.id.expiration.ms).</param>
/// <param name="HoldMs">How long a request waits for a busy id before it gets CONCURRENT_TRANSACTIONS.</param>
/// <param name="RetryMs">The pause before a failed write or marker is repeated.</param>
/// <param name="LastEpoch">
/// The highest producer epoch. Only markers carry it, so that every producer can be fenced.
/// </param>
public sealed record TransactionSettings(int MaxTimeoutMs = 900_000, long IdExpirationMs = 7L * 24 * 3600 * 1000,
    int HoldMs = 3_000, int RetryMs = 50, short LastEpoch = short.MaxValue);
