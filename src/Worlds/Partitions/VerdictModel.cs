using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Predicts whether a leader appends an idempotent producer's batch, refuses it, or reports a duplicate.
/// Unlike the real leader, this class finds the next expected batch by counting the batches in the log, not by reading
/// their sequence numbers.</summary>
internal static class VerdictModel
{
    private const int RecentBatches = 5;

    /// <summary>Returns whether the leader must append a batch, refuse it, or report a duplicate.</summary>
    /// <param name="log">The leader's log, in which all batches have the same producer id.</param>
    /// <param name="batch">The arriving batch. In each producer epoch, the batches are numbered from 0.</param>
    public static ProducerVerdict Predict(ImmutableArray<ProducerBatch> log, BatchName batch)
    {
        var nextNumber = 0;
        foreach (var logged in log)
        {
            if (logged.Epoch > batch.Epoch) return ProducerVerdict.Refuse(ReplicaError.InvalidProducerEpoch);
            if (logged.Epoch == batch.Epoch) nextNumber++;
        }
        return (nextNumber - batch.Number) switch
        {
            0 => ProducerVerdict.Append,
            > 0 and <= RecentBatches and var age => new(ReplicaError.None, Duplicate: log[^age]),
            _ => ProducerVerdict.Refuse(ReplicaError.OutOfOrderSequence),
        };
    }
}
