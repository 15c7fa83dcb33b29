namespace Reference.Replication.Controllers;

/// <summary>The rules by which the controller finds a leader for a partition of which no replica is known to be
/// intact, because disks have lost records or the ensemble was restored from a backup.</summary>
public partial class Controller
{
    /// <summary>Catching up costs one write per epoch. A larger gap more likely means a damaged log than a restore.
    /// </summary>
    private const int MaxMissedEpochs = 10_000;

    /// <summary>A coordinator that has lost records may forget a commit that some partitions have, or give out a
    /// producer epoch again. So only an operator may accept a loss in this topic.</summary>
    private const string TransactionLog = "__transaction_state";

    /// <summary>Returns whether a replica has refused a command because it knows a later leader epoch than the stored
    /// one. So the stored state is from a backup.</summary>
    [Rule("CTRL-DISK-3")]
    internal static bool ShowsRestore(PartitionAnswer answer, PartitionView? view) =>
        answer.Error != ErrorCode.None
        && (long?)answer.Extent?.KnownEpoch.Value - view?.State?.LeaderEpoch.Value is > 0 and <= MaxMissedEpochs;

    private static ControllerState NoteLogs(ControllerState s, LeaderAndIsr sent, Answered m) =>
        NoteExtents(DistrustRestored(s, m), sent, m);

    /// <summary>A restored ISR may name replicas that have fallen behind since, so all of them leave it. That raises
    /// the leader epoch, and the replicas' answers repeat this step until it has passed theirs.</summary>
    [Rule("CTRL-DISK-3")]
    private static ControllerState DistrustRestored(ControllerState s, Answered m) => m.Partitions
        .Where(answer => answer.Extent is not null)
        .Where(answer => ShowsRestore(answer, s.Partitions.GetValueOrDefault(answer.Partition)))
        .Aggregate(s, (s, answer) => WithPartition(s with { ToCheck = s.ToCheck.Add(answer.Partition) },
            answer.Partition,
            view => view with { Suspects = BrokerSet.Of(view.Replicas), Lost = BrokerSet.Of(view.Replicas) }));

    /// <summary>Notes what the replicas of a partition without candidates have. Their logs can't change until it has a
    /// leader or their brokers restart.</summary>
    [Rule("CTRL-DISK-2")]
    private static ControllerState NoteExtents(ControllerState s, LeaderAndIsr sent, Answered m)
    {
        var reports =
            from order in sent.Partitions
            where HasNoCandidate(order.State) && s.Partitions.GetValueOrDefault(order.Partition)?.State == order.State
            join answer in m.Partitions on order.Partition equals answer.Partition
            where answer is { Error: ErrorCode.None, Extent: not null }
            select answer;
        return reports.Aggregate(s, (s, report) =>
            WithPartition(s with { ToCheck = s.ToCheck.Add(report.Partition) }, report.Partition,
                view => view with { Extents = view.Extents.SetItem(m.Broker, report.Extent!) }));
    }

    /// <summary>Returns the replica whose log contains those of all the others, once all have reported. A log that
    /// is gone altogether may be on a disk that isn't mounted, so it may be the best.</summary>
    [Rule("CTRL-DISK-2")]
    private static BrokerId? ContainingAllOthers(PartitionId id, PartitionView view, ImmutableArray<BrokerId> live) =>
        live.Length == view.Replicas.Length && BestLog(view, live) is { } best
        && !view.Extents.Values.Any(log => id.Topic == TransactionLog ? log.IsIncomplete : log.HasLostAllRecords)
        && live.All(other => other == best || view.Extents[best].Contains(view.Extents[other]))
            ? best
            : null;

    /// <summary>Returns the replica that an unclean election takes if no live one is in the ELR or last known.
    /// </summary>
    [Rule("CTRL-LEAD-4")]
    private static BrokerId LeastDamaged(PartitionView view, ImmutableArray<BrokerId> live) => BestLog(view, live)
        ?? live.MinBy(r => view.Lost.Contains(r) || view.Extents.GetValueOrDefault(r) is { IsIncomplete: true });

    /// <summary>Returns the live replica that has the latest records, and among those the most. Returns null unless
    /// all live replicas have reported.</summary>
    [Rule("CTRL-DISK-2")]
    private static BrokerId? BestLog(PartitionView view, ImmutableArray<BrokerId> live) =>
        !live.IsEmpty && live.All(view.Extents.ContainsKey) ? live.MaxBy(r => RankOf(view.Extents[r])) : null;

    private static (int, long, long, long) RankOf(LogExtent log) =>
        (log.LastEpoch.Value, log.End, -log.LostBelow, -log.Start);

    private static Effect? DamageReport(PartitionView view, PartitionChange change) =>
        view.Extents.GetValueOrDefault(change.State.Leader) is { } log
            ? new ReportIncompleteLeader(change.Partition, change.State.Leader, log)
            : HasNoCandidate(change.State) && !IsRepeated(view) ? new ReportNoCandidate(change.Partition, view.Replicas)
            : null;

    private static bool IsRepeated(PartitionView view) =>
        view.State is { } before && HasNoCandidate(before) && view.Lost.Count == view.Replicas.Length;
}
