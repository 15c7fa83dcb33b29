namespace Reference.Replication.Replicas;

/// <summary>A record in the log of a simulated replica. <c>Value</c> identifies the record, and <c>Epoch</c> is the
/// leader epoch in which the record was appended.</summary>
public readonly partial record struct HistoryRecord(LeaderEpoch Epoch, int Value) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => $"{Value}@{Epoch}";
}

/// <summary>A simulated replica, together with the records in its log. The replica's own state contains only offsets
/// and leader epochs.</summary>
/// <param name="State">The replica's state, or the state that is left while its broker is down.</param>
/// <param name="Records">The records in the log, beginning at <see cref="ReplicaLog.Start"/>.</param>
/// <param name="IsUp">Whether the replica's broker is running.</param>
public sealed partial record HistoryReplica(ReplicaState State, Sequence<HistoryRecord> Records, bool IsUp)
    : IFingerprinted
{
    /// <summary>Returns the record at an offset, or null if the log has no record there.</summary>
    public HistoryRecord? At(long offset) => offset >= State.Log.Start && offset < State.Log.Start + Records.Count
        ? Records[(int)(offset - State.Log.Start)]
        : null;
}

/// <summary>A record that must never be lost, because a leader has acknowledged the record or a consumer has read
/// it.</summary>
/// <param name="Offset">The record's offset.</param>
/// <param name="Record">The record.</param>
/// <param name="Epoch">The epoch of the leader that acknowledged the record or sent it to a consumer.</param>
/// <param name="Copies">How many replicas had the record at that moment. A copy that a power failure had just removed
/// still counts.</param>
/// <param name="MinCopies">How many copies there must be. For a producer with acks=all, this is min.insync.replicas.
/// For a consumer, it is 1.</param>
public sealed partial record Promise(long Offset, HistoryRecord Record, LeaderEpoch Epoch, int Copies, int MinCopies)
    : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => $"{Record} at {Offset}, promised in epoch {Epoch}, {Copies} copies";
}

/// <summary>The data that the invariant checks need for a simulated partition: the state of all replicas, and a record
/// of past events.</summary>
/// <param name="Replicas">The replicas, ordered by broker.</param>
/// <param name="Stored">The partition state in the metadata store.</param>
/// <param name="Leaders">The brokers that have led the partition, for each leader epoch.</param>
/// <param name="Acknowledged">The records that leaders have acknowledged to producers with acks=all.</param>
/// <param name="Consumed">The records that consumers have read.</param>
/// <param name="MaxReportedEnd">The highest end offset that a leader has ever reported to a consumer.</param>
/// <param name="LastReportedEnd">The end offset that a leader has most recently reported to a consumer.</param>
public sealed partial record PartitionHistory(
    ImmutableArray<HistoryReplica> Replicas, PartitionState Stored,
    ImmutableSortedDictionary<LeaderEpoch, BrokerSet> Leaders,
    Sequence<Promise> Acknowledged, Sequence<Promise> Consumed,
    long MaxReportedEnd, long LastReportedEnd) : IFingerprinted
{
    [Rule("REPL-INV-10")]
    public static readonly Invariant<PartitionHistory> CommittedIsNeverLost = new("REPL-INV-10",
        "every record acknowledged with acks=all is in the log of each later leader",
        p => p.Acknowledged.All(promise => p.IsKept(promise)));

    [Rule("REPL-INV-11")]
    public static readonly Invariant<PartitionHistory> ConsumedIsNeverLost = new("REPL-INV-11",
        "every record that a consumer has read is in the log of each later leader",
        p => p.Consumed.All(promise => p.IsKept(promise)));

    [Rule("REPL-INV-12")]
    public static readonly Invariant<PartitionHistory> LogsAgreeBelowTheHighWatermarks = new("REPL-INV-12",
        "two replicas have the same record at every offset below both high watermarks",
        p => p.AllPairs((a, b, offset) =>
            offset >= Math.Min(a.State.HighWatermark, b.State.HighWatermark) || a.At(offset) == b.At(offset)));

    [Rule("REPL-INV-13")]
    public static readonly Invariant<PartitionHistory> OneRecordPerEpochAndOffset = new("REPL-INV-13",
        "a leader epoch has only one record at an offset, on whatever replica",
        p => p.AllPairs((a, b, offset) =>
            a.At(offset)!.Value.Epoch != b.At(offset)!.Value.Epoch || a.At(offset) == b.At(offset)));

    [Rule("REPL-INV-14")]
    public static readonly Invariant<PartitionHistory> OneLeaderPerEpoch = new("REPL-INV-14",
        "a leader epoch has one leader",
        p => p.Leaders.Values.All(leaders => leaders.Count <= 1));

    [Rule("REPL-INV-15")]
    public static readonly Invariant<PartitionHistory> AcknowledgedRecordsAreReplicated = new("REPL-INV-15",
        "when a record was acknowledged with acks=all, min.insync.replicas replicas had it, or had just lost it in a "
            + "power failure",
        p => p.Acknowledged.All(promise => promise.Copies >= promise.MinCopies));

    [Rule("REPL-INV-16")]
    public static readonly Invariant<PartitionHistory> ReportedEndNeverGoesBack = new("REPL-INV-16",
        "the end offset that leaders report to consumers never goes back",
        p => p.LastReportedEnd >= p.MaxReportedEnd);

    [Rule("REPL-INV-17")]
    public static readonly Invariant<(PartitionHistory Before, PartitionHistory After)> StoredEpochNeverGoesBack =
        new("REPL-INV-17",
            "an earlier leader epoch never overwrites a later one in the ensemble",
            step => step.After.Stored.LeaderEpoch >= step.Before.Stored.LeaderEpoch
                && step.After.Stored.Version >= step.Before.Stored.Version);

    [Rule("REPL-INV-18")]
    public static readonly Invariant<PartitionHistory> LogsMatchTheirEpochHistory = new("REPL-INV-18",
        "a log has a record at each of its offsets, with the epoch that its leader-epoch history names",
        p => p.Replicas.All(r => r.Records.Count == r.State.Log.End - r.State.Log.Start && MatchesEpochs(r)));

    [Rule("REPL-INV-19")]
    public static readonly Invariant<(Promise Read, HistoryRecord Shown)> ReadersSeeOneLog = new("REPL-INV-19",
        "consumers read one log that only grows, whichever replica leads",
        view => view.Read.Record == view.Shown);

    /// <summary>The invariants that must be true in every state of a partition.</summary>
    public static readonly ImmutableArray<Invariant<PartitionHistory>> Invariants =
    [
        CommittedIsNeverLost, ConsumedIsNeverLost, LogsAgreeBelowTheHighWatermarks, OneRecordPerEpochAndOffset,
        OneLeaderPerEpoch, AcknowledgedRecordsAreReplicated, ReportedEndNeverGoesBack, LogsMatchTheirEpochHistory,
    ];

    /// <summary>The invariants that compare a partition before and after each step of the simulation.</summary>
    public static readonly ImmutableArray<Invariant<(PartitionHistory Before, PartitionHistory After)>> StepInvariants =
        [StoredEpochNeverGoesBack];

    /// <summary>Events that must happen in at least one simulated run. If an event never happens, the simulation
    /// doesn't test it.</summary>
    public static readonly ImmutableArray<Reachable<(PartitionHistory Before, PartitionHistory After)>> Goals =
    [
        new("committed", step => step.After.Acknowledged.Count > step.Before.Acknowledged.Count),
        new("consumed", step => step.After.Consumed.Count > step.Before.Consumed.Count),
        new("truncated", step => HasTruncated(step.Before.Replicas, step.After.Replicas)),
        new("shrunk", step => step.After.Stored.Isr.Count < step.Before.Stored.Isr.Count
            && step.After.Stored.LeaderEpoch == step.Before.Stored.LeaderEpoch),
        new("expanded", step => step.After.Stored.Isr.Count > step.Before.Stored.Isr.Count),
        new("left behind", step => !step.After.Stored.Elr.IsEmpty && step.Before.Stored.Elr.IsEmpty),
        new("failed over", step => step.After.Leaders.Count > step.Before.Leaders.Count
            && step.After.Acknowledged.Count > 0
            && step.After.Leaders.Values.SelectMany(l => l).Distinct().Skip(1).Any()),
    ];

    /// <summary>A <c>Promise</c> describes a record that a leader has acknowledged or has sent to a consumer. This
    /// method returns whether every running leader of the same or a later epoch still has that record. A record that
    /// retention has deleted counts as present.</summary>
    private bool IsKept(Promise promise) => Replicas.All(r =>
        !r.IsUp || r.State.Lead is null || r.State.Partition!.LeaderEpoch < promise.Epoch
        || promise.Offset < r.State.Log.Start || r.At(promise.Offset) == promise.Record);

    private bool AllPairs(Func<HistoryReplica, HistoryReplica, long, bool> holds)
    {
        var replicas = Replicas;
        for (var i = 0; i < replicas.Length; i++)
        {
            for (var j = i + 1; j < replicas.Length; j++)
            {
                var start = Math.Max(replicas[i].State.Log.Start, replicas[j].State.Log.Start);
                var end = Math.Min(replicas[i].State.Log.End, replicas[j].State.Log.End);
                for (var offset = start; offset < end; offset++)
                {
                    if (!holds(replicas[i], replicas[j], offset)) return false;
                }
            }
        }
        return true;
    }

    private static bool HasTruncated(ImmutableArray<HistoryReplica> before, ImmutableArray<HistoryReplica> after)
    {
        for (var i = 0; i < after.Length; i++)
            if (after[i].IsUp && before[i].IsUp && after[i].State.Log.End < before[i].State.Log.End) return true;
        return false;
    }

    private static bool MatchesEpochs(HistoryReplica replica)
    {
        var entries = replica.State.Log.Epochs.Entries;
        var of = entries.Length - 1;
        for (var offset = replica.State.Log.End - 1; offset >= replica.State.Log.Start; offset--)
        {
            while (of >= 0 && entries[of].StartOffset > offset) of--;
            if (of < 0 || entries[of].Epoch != replica.At(offset)!.Value.Epoch) return false;
        }
        return true;
    }
}
