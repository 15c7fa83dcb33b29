namespace Reference.Replication.Replicas;

/// <summary>What a read_committed consumer may read.</summary>
/// <param name="From">The first offset that the consumer wants.</param>
/// <param name="UpTo">The offset after the last record that it may get. The host lowers it if it sends less.</param>
/// <param name="HighWatermark">The high watermark at that moment.</param>
/// <param name="HasWaited">Whether the read has waited for records.</param>
public readonly partial record struct StableRead(long From, long UpTo, long HighWatermark, bool HasWaited)
    : IFingerprinted;

/// <summary>The rules for reading and compacting a log with transactions. They don't change the replica's state.
/// </summary>
public partial class Replica
{
    /// <summary>
    /// Returns the last stable offset (LSO): every transaction that starts below it has its marker below the high
    /// watermark.
    /// </summary>
    [Rule("REPL-TXN-6")]
    public virtual long LastStableOffset(ReplicaState s, TransactionIndex transactions) =>
        Math.Max(s.Log.Start, Math.Min(s.HighWatermark, transactions.FirstUnstable(s.HighWatermark)));

    /// <summary>A read_committed consumer reads below the last stable offset.</summary>
    [Rule("REPL-TXN-6")]
    public StableRead BeginRead(ReplicaState s, TransactionIndex transactions, long from) =>
        new(from, LastStableOffset(s, transactions), s.HighWatermark, HasWaited: false);

    /// <summary>
    /// Recomputes the last stable offset for a delayed fetch. The old values can't be reused, because the high
    /// watermark may have advanced into a transaction meanwhile.
    /// </summary>
    [Rule("REPL-TXN-6")]
    public virtual StableRead ResumeRead(ReplicaState s, TransactionIndex transactions, StableRead waiting) =>
        BeginRead(s, transactions, waiting.From) with { HasWaited = true };

    /// <summary>Returns the aborted transactions that the response to a read must list.</summary>
    [Rule("REPL-TXN-7")]
    public virtual ImmutableArray<AbortedTransaction> AbortedIn(TransactionIndex transactions, StableRead read) =>
        transactions.AbortedIn(read.From, read.UpTo);

    /// <summary>Returns the offset below which compaction may work. A record of an open transaction must not replace
    /// an earlier one, because it may yet be aborted.</summary>
    [Rule("REPL-TXN-8")]
    public virtual long CompactableUpTo(ReplicaState s, TransactionIndex transactions) =>
        LastStableOffset(s, transactions);

    /// <summary>
    /// Returns whether compaction may remove a marker, and with it the entry of an aborted transaction.
    /// </summary>
    /// <param name="hasBatches">
    /// Whether the log had a batch of the marker's transaction when this compaction began.
    /// </param>
    /// <param name="isExpired">
    /// Whether the transaction's batches have been gone for <c>delete.retention.ms</c>, so that any consumer that read
    /// them has had time to read the marker.
    /// </param>
    [Rule("REPL-TXN-8")]
    public virtual bool MayRemoveMarker(bool hasBatches, bool isExpired) => !hasBatches && isExpired;
}
