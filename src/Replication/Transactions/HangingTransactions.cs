using Reference.Replication.Replicas;

namespace Reference.Replication.Transactions;

/// <summary>A transaction as the leader of a partition has seen it open.</summary>
/// <param name="LastOffset">The offset of its last record.</param>
/// <param name="CoordinatorEpoch">The epoch in the producer's last marker, or −1.</param>
/// <param name="IsInherited">Whether all its records are from before this leader's election.</param>
internal sealed record OpenPart(PartitionId Partition, LeaderEpoch LeaderEpoch, ProducerIdentity Producer,
    long LastOffset, int CoordinatorEpoch, bool IsInherited);

/// <summary>What one broker's coordinators say about a list of open transactions.</summary>
/// <param name="Owed">The indexes in that list of the transactions that will get a marker.</param>
/// <param name="Logs">The partitions of <c>__transaction_state</c> that the answer covers, and that the broker was
/// confirmed to lead afterwards.</param>
internal sealed record CoordinatorsAnswer(IReadOnlyList<int> Owed, IReadOnlyList<int> Logs);

/// <summary>The rules by which a leader finds and aborts a transaction that no coordinator will end. A log has only
/// producer ids, which don't lead to a coordinator, so the leader asks them all.</summary>
[Rule("TXN-HANG-1")]
internal static class HangingTransactions
{
    /// <summary>Returns the open transactions in a leader's log.</summary>
    public static IEnumerable<OpenPart> OpenIn(
        PartitionId partition, ReplicaState s, Producers producers, TransactionIndex transactions) =>
        from open in transactions.Open
        let state = producers.States.GetValueOrDefault(open.ProducerId)
        where s.Lead is not null && state is { IsInTransaction: true }
        select new OpenPart(partition, s.Partition!.LeaderEpoch, new(open.ProducerId, state.Epoch), state.LastOffset,
            state.CoordinatorEpoch, Replica.IsInherited(s.Lead!, state));

    /// <summary>Leaves out the transactions that have grown since the previous look, as nearly all have.</summary>
    public static OpenPart[] Suspects(IReadOnlySet<OpenPart> before, IEnumerable<OpenPart> now) =>
        [.. now.Where(open => open.IsInherited || before.Contains(open))];

    /// <summary>Returns whether a coordinator's transaction is the one that is open in a partition. A decision may have
    /// raised its epoch.</summary>
    public static bool OwesMarker(Transaction t, ProducerIdentity producer, PartitionId partition) =>
        t.Producer.Id == producer.Id && t.Partitions.Contains(partition) && (t.IsPrepared || t.Producer == producer);

    /// <summary>Returns the suspects for which none of these brokers owes a marker.</summary>
    public static OpenPart[] Unclaimed(OpenPart[] suspects, IEnumerable<CoordinatorsAnswer> answers)
    {
        var owed = answers.SelectMany(answer => answer.Owed).ToImmutableSortedSet();
        return [.. suspects.Where((_, index) => !owed.Contains(index))];
    }

    /// <summary>Returns the suspects that hang. Without an answer for each log, none does: a deposed coordinator
    /// doesn't know its successor's transactions, and an abort would tear one of those.</summary>
    /// <param name="logs">The number of partitions of <c>__transaction_state</c>.</param>
    public static OpenPart[] Hanging(OpenPart[] suspects, IReadOnlyList<CoordinatorsAnswer> answers, int logs) =>
        Enumerable.Range(0, logs).Except(answers.SelectMany(answer => answer.Logs)).Any()
            ? []
            : Unclaimed(suspects, answers);

    /// <summary>Returns a marker that the leader appends only if the transaction is still as it was seen. Otherwise it
    /// may have ended, and the coordinators may have answered before the next one began.</summary>
    public static TransactionMarker AbortOf(OpenPart open) =>
        new(open.Producer, Commit: false, Math.Max(0, open.CoordinatorEpoch))
        {
            Fence = new(open.LeaderEpoch, Retries: 0) { LastOffset = open.LastOffset },
        };
}
