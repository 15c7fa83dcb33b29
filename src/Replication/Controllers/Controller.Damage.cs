using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>Collects the logs that <see cref="LeaderChoice"/> compares, and notices that ZooKeeper was restored from a
/// backup.</summary>
public partial class Controller
{
    /// <summary>The largest leader epoch gap that is treated as a restore. Closing it costs one write per epoch, and a
    /// larger gap more likely means a corrupt log.</summary>
    private const int MaxMissedEpochs = 10_000;

    /// <summary>Returns whether a replica's response shows that ZooKeeper was restored from a backup: the replica has
    /// refused a command, and knows a later leader epoch than the stored one, or may not lead in that one again.
    /// </summary>
    [Rule("CTRL-DISK-3")]
    internal static bool ShowsRestore(PartitionAnswer answer, PartitionView? view) =>
        answer.Error != ErrorCode.None
        && (long?)answer.Extent?.KnownEpoch.Value - view?.State?.LeaderEpoch.Value is <= MaxMissedEpochs and var ahead
        && (ahead > 0 || (ahead == 0 && answer.Error == ErrorCode.KafkaStorageError));

    private Step NoteLogs(ControllerState s, LeaderAndIsr sent, Answered m) =>
        NoteExtents(DistrustRestored(s, m), sent, m);

    /// <summary>Removes all replicas from the ISR of a partition whose state was restored, because they may have fallen
    /// behind since the backup. Each removal bumps the leader epoch. The controller repeats this until the epoch is
    /// above the one that the replicas know.</summary>
    [Rule("CTRL-DISK-3")]
    private static ControllerState DistrustRestored(ControllerState s, Answered m) => m.Partitions
        .Where(answer => answer.Extent is not null)
        .Where(answer => ShowsRestore(answer, s.Partitions.GetValueOrDefault(answer.Partition)))
        .Aggregate(s, (s, answer) => WithPartition(s with { ToCheck = s.ToCheck.Add(answer.Partition) },
            answer.Partition,
            view => view with { Suspects = BrokerSet.Of(view.Replicas), Lost = BrokerSet.Of(view.Replicas) }));

    /// <summary>Stores the logs that replicas report for a partition without a leader. Those logs can't change until
    /// the partition has a leader or their brokers restart. The wait for the other replicas begins anew with each
    /// report that was still needed.</summary>
    [Rule("CTRL-LEAD-11"), Rule("CTRL-DISK-2")]
    private Step NoteExtents(ControllerState s, LeaderAndIsr sent, Answered m)
    {
        var (next, waits) = (s, false);
        var reports =
            from order in sent.Partitions
            where LeaderChoice.NeedsLogs(order.State)
                && s.Partitions.GetValueOrDefault(order.Partition)?.State == order.State
            join answer in m.Partitions on order.Partition equals answer.Partition
            where answer is { Error: ErrorCode.None, Extent: not null }
            select (Id: answer.Partition, Log: answer.Extent!, order.State);
        foreach (var (id, log, state) in reports)
        {
            var isNeeded = !HasNoCandidate(state) && !s.Partitions[id].Extents.ContainsKey(m.Broker)
                && !ChoiceFor(s, id, s.Partitions[id]).HasEnoughReports();
            next = WithPartition(next with { ToCheck = next.ToCheck.Add(id) }, id, view => view with
            {
                Extents = view.Extents.SetItem(m.Broker, log),
                WaitsAfter = isNeeded ? m.Broker : view.WaitsAfter,
            });
            waits |= isNeeded;
        }
        return waits ? Done(next, new SetAlarm(new ReportsDue(m.Broker), LeaderChoice.PatienceMs)) : Done(next);
    }

    /// <summary>The elections that have enough reports wait no longer. The operator learns of the others.</summary>
    [Rule("CTRL-LEAD-11")]
    protected virtual Step OnReportsDue(ControllerState s, BrokerId broker)
    {
        ImmutableArray<PartitionId> due = [.. s.Partitions.Where(p => p.Value.WaitsAfter == broker).Select(p => p.Key)];
        if (due.IsEmpty) return Ignore(s, "no election waits since this broker's report");

        var next = due.Aggregate(s with { ToCheck = s.ToCheck.Union(due) },
            (s, id) => WithPartition(s, id, view => view with { WaitsAfter = BrokerId.None }));
        var stuck = due.Where(id => !next.Topics[id.Topic].Deleting && next.Partitions[id].State is not null)
            .Select(id => ChoiceFor(next, id, next.Partitions[id]))
            .Where(choice => choice.Leader(acceptsLoss: false) == BrokerId.None).ToImmutableArray();
        var missing = BrokerSet.Of(stuck.SelectMany(one => one.Candidates.Where(r => !one.Logs.ContainsKey(r))));
        return stuck is [var first, ..] ? Done(next, new ReportMissingLogs(first.Partition, stuck.Length, missing))
            : Done(next);
    }

    private static Effect? DamageReport(PartitionView view, PartitionChange change) =>
        view.Extents.GetValueOrDefault(change.State.Leader) is { } log
            ? view.State!.Restarted.IsEmpty || log.IsIncomplete
                ? new ReportIncompleteLeader(change.Partition, change.State.Leader, log)
                : null
            : HasNoCandidate(change.State) && !IsRepeated(view) ? new ReportNoCandidate(change.Partition, view.Replicas)
            : null;

    private static bool IsRepeated(PartitionView view) =>
        view.State is { } before && HasNoCandidate(before) && view.Lost.Count == view.Replicas.Length;
}
