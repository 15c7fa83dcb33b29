namespace Reference.Replication.Controllers;

/// <summary>The rules by which the controller finds a leader for a partition of which no replica is intact.</summary>
public partial class Controller
{
    /// <summary>Notes what the replicas of such a partition have. Their logs can't change until it has a leader or
    /// their brokers restart.</summary>
    [Rule("CTRL-DISK-2")]
    private static ControllerState NoteExtents(ControllerState s, LeaderAndIsr sent, Answered m)
    {
        var reports =
            from order in sent.Partitions
            where HasNoCandidate(order.State) && s.Partitions.GetValueOrDefault(order.Partition)?.State == order.State
            join answer in m.Partitions on order.Partition equals answer.Partition
            where answer.Extent is not null
            select answer;
        return reports.Aggregate(s, (s, report) =>
            WithPartition(s with { ToCheck = s.ToCheck.Add(report.Partition) }, report.Partition,
                view => view with { Extents = view.Extents.SetItem(m.Broker, report.Extent!) }));
    }

    /// <summary>Returns the replica whose log contains those of all the others, once all have reported. A log that
    /// is gone altogether may be on a disk that isn't mounted, so it may be the best.</summary>
    [Rule("CTRL-DISK-2")]
    private static BrokerId? WithAllThatIsLeft(PartitionView view, ImmutableArray<BrokerId> live) =>
        live.Length == view.Replicas.Length && BestLog(view, live) is { } best
        && live.All(r => !view.Extents[r].IsGone && view.Extents[best].Contains(view.Extents[r]))
            ? best
            : null;

    /// <summary>Returns the live replica that has the latest records, and among those the most. Returns null unless
    /// all live replicas have reported.</summary>
    [Rule("CTRL-DISK-2")]
    private static BrokerId? BestLog(PartitionView view, ImmutableArray<BrokerId> live) =>
        !live.IsEmpty && live.All(view.Extents.ContainsKey) ? live.MaxBy(r => RankOf(view.Extents[r])) : null;

    private static (int, long, long, long) RankOf(LogExtent log) =>
        (log.LastEpoch.Value, log.End, -log.LostBelow, -log.Start);

    private static Effect? DamageReport(PartitionView view, PartitionChange change) =>
        HasNoCandidate(change.State) ? new ReportNoCandidate(change.Partition, view.Replicas)
        : view.Extents.GetValueOrDefault(change.State.Leader) is { } log
            ? new ReportIncompleteLeader(change.Partition, change.State.Leader, log)
            : null;
}
