using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>The batches and markers that one producer has in a log, oldest first.</summary>
internal sealed class ProducerLog(List<ProducerBatch> batches)
{
    public const int MaxInFlight = 5;

    public bool IsKnown => batches.Count > 0;

    public short Epoch => batches.LastOrDefault().Epoch;

    public long LastOffset => batches[^1].LastOffset;

    public bool IsInTransaction =>
        batches.FindLast(b => b.Kind != BatchKind.Idempotent).Kind == BatchKind.Transactional;

    public int CoordinatorEpoch => batches.FindLast(batch => batch.IsMarker).CoordinatorEpoch;

    /// <summary>All batches below this offset are outside the open transaction.</summary>
    public long SettledBelow => batches.Skip(batches.FindLastIndex(batch => batch.IsMarker) + 1)
        .Where(batch => batch.Kind == BatchKind.Transactional).Min(batch => (long?)batch.BaseOffset) ?? long.MaxValue;

    public int NextSequence => Latest(1) is [var last] ? (int)(((long)last.FirstSequence + last.Records) % (1L << 31))
        : 0;

    public List<ProducerBatch> Latest(int count) =>
        [.. batches.Skip(batches.FindLastIndex(b => b.Epoch != Epoch) + 1).Where(b => !b.IsMarker).TakeLast(count)];

    public long? OffsetOfOriginal(ProducerBatch batch) => Latest(MaxInFlight)
        .Where(b => (b.Epoch, b.FirstSequence, b.Records) == (batch.Epoch, batch.FirstSequence, batch.Records))
        .Min(original => (long?)original.BaseOffset);

    public bool HasExpired(ProducersIdle idle) => !IsInTransaction && LastOffset
        < (batches.Exists(batch => batch.IsMarker) ? idle.TransactionalBelow : idle.IdempotentBelow);
}
