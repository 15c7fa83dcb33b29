using Step = Reference.Kernel.Step<
    Reference.Replication.Transactions.TransactionsState, Reference.Replication.Transactions.TransactionEffect>;

namespace Reference.Replication.Transactions;

/// <summary>The rules for sending commit and abort markers to the partitions of a transaction.</summary>
public partial class TransactionCoordinator
{
    /// <summary>Sends a marker to every partition of a transaction whose decision is in the log.</summary>
    [Rule("TXN-MARK-1")]
    protected virtual Step SendMarkers(TransactionsState s, string id)
    {
        var entry = s.Of(id);
        var partitions = entry.Stored!.Partitions;
        return partitions.IsEmpty
            ? Complete(s, id)
            : new(s.With(id, entry with { Unmarked = partitions }), [MarkersFor(s, id, partitions)]);
    }

    /// <summary>
    /// Classifies a leader's response to a marker. Every error except a fenced producer epoch may be temporary, so the
    /// marker is retried.
    /// </summary>
    [Rule("TXN-MARK-1")]
    internal static MarkerResult ResultOf(Replicas.ReplicaError error) => error switch
    {
        Replicas.ReplicaError.None => MarkerResult.Written,
        Replicas.ReplicaError.InvalidProducerEpoch => MarkerResult.Outdated,
        _ => MarkerResult.Failed,
    };

    /// <summary>
    /// Retries a marker until its partition has stored it, has been deleted, or has a later producer epoch.
    /// </summary>
    [Rule("TXN-MARK-1")]
    protected virtual Step OnMarkerAnswered(TransactionsState s, MarkerAnswered i)
    {
        var entry = s.Of(i.Id);
        if (i.Epoch != s.Epoch || !entry.Unmarked.Contains(i.Partition)) return Ignore(s, "from an earlier term");
        if (i.Result == MarkerResult.Failed)
            return new(s.With(i.Id, entry with { Refused = entry.Refused.Add(i.Partition) }),
                entry.Refused.IsEmpty ? [new SetRetryAlarm(i.Id, settings.RetryMs)] : []);

        var next = s.With(i.Id, entry with { Unmarked = entry.Unmarked.Remove(i.Partition) });
        return entry.Unmarked.Count > 1 ? new(next, []) : Complete(next, i.Id).Then(after => Release(after, i.Id));
    }

    /// <summary>The failed try may still arrive, so this and all later markers have a higher count of retries. A raised
    /// epoch needs none, because it tells the transactions apart.</summary>
    [Rule("TXN-MARK-3")]
    private static Step RepeatMarkers(TransactionsState s, string id)
    {
        var entry = s.Of(id);
        var retries = entry.Stored!.Former is null ? entry.Retries + 1 : entry.Retries;
        var next = s.With(id, entry with { Refused = [], Retries = retries });
        return new(next, [MarkersFor(next, id, entry.Refused)]);
    }

    /// <summary>
    /// Completes the transaction without waiting for its CompleteCommit or CompleteAbort record. That is safe: a later
    /// record replaces it, and if it is lost, the next coordinator merely resends the markers.
    /// </summary>
    [Rule("TXN-MARK-2")]
    protected virtual Step Complete(TransactionsState s, string id)
    {
        var entry = s.Of(id);
        var phase = TransactionPhases.After(entry.Stored!.Phase, TransactionTrigger.MarkersWritten);
        var complete = entry.Stored with { Phase = phase, Partitions = [] };
        return new(s.With(id, entry with { Stored = complete, Unconfirmed = [] }),
            [new Store(s.Epoch, new(id, complete), IsAwaited: false)]);
    }

    private static WriteMarkers MarkersFor(TransactionsState s, string id, ImmutableSortedSet<PartitionId> partitions)
    {
        var (t, retries) = (s.Of(id).Stored!, s.Of(id).Retries);
        TransactionMarker marker = new(t.Producer, t.Commits == true, s.Epoch, EndsEarlierEpoch: t.Former is not null);
        return new(id, retries == 0 ? marker : marker with { Fence = new(LeaderEpoch.None, retries) }, partitions);
    }
}
