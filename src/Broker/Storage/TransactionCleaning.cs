using Reference.Replication.Replicas;
using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>Follows the transactions during one compaction, which passes all batches in the order of the log.</summary>
/// <param name="rules">Decides which markers go, or null if all stay.</param>
/// <param name="index">The log's transactions when the compaction began.</param>
/// <param name="producers">The producers that haven't expired, or null for all.</param>
/// <param name="nowMs">The current time.</param>
/// <param name="keptMs">The topic's <c>delete.retention.ms</c>.</param>
internal sealed class TransactionCleaning(Replica? rules, TransactionIndex index, Producers? producers, long nowMs,
    long keptMs)
{
    private readonly HashSet<long> _withBatches = [];       // the producers with batches since their last marker

    public static TransactionCleaning None => new(null, TransactionIndex.Empty, null, 0, 0);

    public TransactionIndex Index => index;

    /// <summary>The offsets of the ABORT markers that this compaction has removed.</summary>
    public HashSet<long> RemovedAborts { get; } = [];

    public bool Knows(long producerId) => producers?.States.ContainsKey(producerId) ?? true;

    /// <summary>Takes a batch of records. An emptied one counts too, because it opens its transaction on a replica
    /// that copies it.</summary>
    public void Note(RecordBatch batch)
    {
        if (batch.IsTransactional) _withBatches.Add(batch.ProducerId);
    }

    /// <summary>Returns what remains of a control batch: itself, nothing, or a copy that says when it may go.</summary>
    [Rule("LOG-TXN-2")]
    public ReadOnlySpan<byte> Clean(RecordBatch batch, bool mustStay)
    {
        if (ControlBatch.MarkerOf(batch) is not { } marker) return mustStay || batch.Count > 0 ? batch.Bytes : default;
        var (hasBatches, horizon) = (_withBatches.Remove(marker.ProducerId), ControlBatch.DeleteHorizonOf(batch));
        if (rules is null || mustStay) return batch.Bytes;
        if (rules.MayRemoveMarker(hasBatches, isExpired: horizon <= nowMs))
        {
            if (marker.Kind == BatchKind.Abort) RemovedAborts.Add(marker.BaseOffset);
            return default;
        }
        return hasBatches || horizon is not null
            ? batch.Bytes
            : ControlBatch.WithDeleteHorizon(batch, nowMs + Math.Min(keptMs, long.MaxValue - nowMs));
    }
}
