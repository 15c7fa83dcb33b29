using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>This part of the type creates the diagram rows for one step of a simulated partition. It finds out what to
/// draw by comparing the states before and after the step.</summary>
internal readonly partial record struct PartitionDiagram
{
    /// <summary>Compares two states of a partition, and returns one row of a sequence diagram for each change, such as
    /// an appended record. A consumer that reads after every step would clutter the diagram. So if <c>alwaysReads</c>
    /// is true, the diagram hides all reads except those that an injected bug caused.</summary>
    public IEnumerable<DiagramRow> Changes(PartitionHistory before, PartitionHistory after, bool alwaysReads) =>
    [
        .. StoreChanges(before.Stored, after.Stored),
        .. after.Replicas.SelectMany((replica, i) => ReplicaChanges(i + 1, before.Replicas[i], replica)),
        .. ClientChanges(before, after, alwaysReads),
    ];

    private IEnumerable<DiagramRow> StoreChanges(PartitionState was, PartitionState now)
    {
        if (now.LeaderEpoch != was.LeaderEpoch || now.Leader != was.Leader)
            yield return new(Ensemble, $"stores {LeaderBlock(now)}, epoch {now.LeaderEpoch}");
        if (was.Isr.Except(now.Isr) is { IsEmpty: false } left)
            yield return new(Ensemble, $"removes {Words.List(left)} from the ISR");
        if (now.Isr.Except(was.Isr) is { IsEmpty: false } joined)
            yield return new(Ensemble, $"adds {Words.List(joined)} to the ISR");
    }

    private static IEnumerable<DiagramRow> ReplicaChanges(int broker, HistoryReplica was, HistoryReplica now)
    {
        var common = was.Records.Zip(now.Records).TakeWhile(pair => pair.First == pair.Second).Count();
        if (now.IsUp && Status(now) != Status(was))
            yield return new(broker, Status(now), IsMinor: now.State.Lead is null);
        if (common < was.Records.Count)
            yield return new(broker, $"{(now.IsUp ? "deletes" : "loses")} {was.Records.Skip(common).Names()}");
        if (common < now.Records.Count) yield return new(broker, $"appends {now.Records.Skip(common).Names()}");
        if (!was.IsUp || !now.IsUp) yield break;

        foreach (var text in Details(was.State, now.State)) yield return new(broker, text, IsMinor: true);
        if (was.State.Partition is not null && now.State.Partition is null) yield return new(broker, "deletes its log");
        if (now.State.Lead is not { } lead) yield break;

        if (lead.Change is { IsUnknown: false } change && change != was.State.Lead?.Change)
            yield return new(broker, $"proposes ISR {change.Isr.Numbers()}");
        var committed = now.Records.Take((int)now.State.HighWatermark).Skip((int)was.State.HighWatermark);
        if (committed.Any()) yield return new(broker, $"commits {committed.Names()}");
    }

    private static IEnumerable<string> Details(ReplicaState was, ReplicaState now)
    {
        if (now.Log.Epochs.Last > was.Log.Epochs.Last) yield return $"writes epoch {now.Log.Epochs.Last} to disk";
        if (now.Phase == ReplicaPhase.Fetching && (was.Phase != now.Phase || was.EnteredEpoch != now.EnteredEpoch))
            yield return "starts to fetch";
        if (now.HighWatermark != was.HighWatermark) yield return $"sets high watermark {now.HighWatermark}";
        var known = was.Lead?.Followers ?? [];
        foreach (var follower in now.Lead?.Followers.Where(f => f.EndOffset >= 0) ?? [])
            if (!known.Any(f => f.Broker == follower.Broker && f.EndOffset == follower.EndOffset))
                yield return $"counts {Words.Count(follower.EndOffset, "record")} at broker {follower.Broker}";
    }

    private IEnumerable<DiagramRow> ClientChanges(PartitionHistory before, PartitionHistory after, bool alwaysReads)
    {
        foreach (var saved in after.Acknowledged.Skip(before.Acknowledged.Count))
            yield return new(Client, $"{saved.Record.Name()} is saved", LeaderOf(saved.Epoch, after));
        foreach (var read in after.Consumed.Skip(before.Consumed.Count).GroupBy(p => p.Epoch, p => p.Record))
            yield return new(LeaderOf(read.Key, after), $"lets the client read {read.Names()}", IsMinor: alwaysReads);
        if (after.LastReportedEnd >= 0 && after.LastReportedEnd != before.LastReportedEnd)
            yield return new(LeaderOf(after.Stored.LeaderEpoch, after), $"reports end offset {after.LastReportedEnd}",
                IsMinor: true);
    }

    private static int LeaderOf(LeaderEpoch epoch, PartitionHistory partition) => 1 + partition.Replicas.Index()
        .Where(replica => replica.Item.State.Partition?.LeaderEpoch == epoch)
        .OrderBy(replica => replica.Item.State.Lead is null).FirstOrDefault().Index;
}
