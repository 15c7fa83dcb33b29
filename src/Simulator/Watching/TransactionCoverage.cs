using Reference.Broker.Settings;
using Reference.Replication;
using Reference.Replication.Transactions;

namespace Reference.Deterministic.Watching;

/// <summary>Counts the decisions of transaction coordinators that meet the assumptions of Transactions.System.dfy.
/// </summary>
/// <param name="whyNoReplicatedLog">Returns the first assumption that a partition has broken, if any.</param>
internal sealed class TransactionCoverage(Func<PartitionId, Assumption?> whyNoReplicatedLog)
{
    /// <summary>The first assumption that each producer id has broken.</summary>
    private readonly Dictionary<long, Assumption> _producers = [];

    public CommitCounts Counts { get; private set; } = CommitCounts.None;

    /// <summary>Notes a marker from an operator, or from a leader that has found a hanging transaction.</summary>
    public void NoteAbortByOthers(long producerId) => _producers.TryAdd(producerId, Assumption.OnlyCoordinatorsAbort);

    /// <summary>Takes a step of the coordinator of a partition of <c>__transaction_state</c>.</summary>
    public void Count(int log, TransactionInput input, ImmutableArray<TransactionEffect> effects)
    {
        var older = input switch
        {
            AddRequested { Connection: > 0 } add => add.Producer,
            EndRequested { RaisesEpoch: false } end => end.Producer,
            _ => (ProducerIdentity?)null,
        };
        if (older is { } producer) _producers.TryAdd(producer.Id, Assumption.EpochForEachTransaction);
        if (input is not RecordStored) return;
        foreach (var decision in effects.OfType<WriteMarkers>())
        {
            var broken = _producers.TryGetValue(decision.Marker.Producer.Id, out var own) ? own
                : decision.Partitions.Prepend(new(InternalTopics.TransactionState, log)).Select(whyNoReplicatedLog)
                    .FirstOrDefault(why => why is not null);
            Counts += broken is null ? CommitCounts.Of(1, null, 0) : CommitCounts.Of(0, broken, 1);
        }
    }
}
