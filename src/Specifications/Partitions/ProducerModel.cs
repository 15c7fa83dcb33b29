using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Specifies how a leader checks a new batch from an idempotent producer. The batches that the producer
/// already has in the log determine which sequence number must come next (rule REPL-IDEM-1).</summary>
internal sealed class ProducerModel(ImmutableArray<ProducerBatch> log, long producerId)
{
    /// <summary>The maximum number of batches that a producer can have in flight. The producer may resend any of these
    /// batches.</summary>
    public const int MaxInFlight = 5;

    private const long SequenceNumbers = 1L << 31;

    public ImmutableArray<ProducerBatch> Batches { get; } = log.RemoveAll(batch => batch.ProducerId != producerId);

    public short Epoch => Batches.LastOrDefault().Epoch;

    public int NextSequence =>
        Batches is [.., var last] ? (int)(((long)last.FirstSequence + last.Records) % SequenceNumbers) : 0;

    /// <summary>If the batch is a duplicate of one of the producer's latest batches, returns the offset of the original
    /// batch. Otherwise, returns null.</summary>
    public long? OffsetOfOriginal(ProducerBatch batch) => Batches.TakeLast(MaxInFlight)
        .Where(copy => copy with { BaseOffset = batch.BaseOffset } == batch).Min(copy => (long?)copy.BaseOffset);

    public bool CanContinueWith(ProducerBatch batch, long logStart)
    {
        var mayHaveBeenDeleted = Batches.IsEmpty && logStart > 0;
        return mayHaveBeenDeleted || batch.FirstSequence == (batch.Epoch == Epoch ? NextSequence : 0);
    }
}
