using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Partitions;

/// <summary>Explains to the user how a partition has violated an invariant. The explanations cover replicas that
/// disagree with each other, and replicas that contradict an earlier response to a client.</summary>
internal sealed class PartitionVerdicts(PartitionDiagram diagram, PartitionHistory partition)
{
    /// <summary>The broker id of each replica, in the order of <c>partition.Replicas</c>.</summary>
    public ImmutableArray<int> Brokers { get; init; } = [.. Enumerable.Range(1, diagram.Brokers)];

    private IEnumerable<(int Broker, HistoryReplica Log)> Replicas => Brokers.Zip(partition.Replicas);

    public Verdict Of(string invariant) => invariant switch
    {
        "REPL-INV-10" => Lost("An acknowledged record is lost.", partition.Acknowledged, Saved),
        "REPL-INV-11" => Lost("A record that was read is lost.", partition.Consumed, Read),
        "REPL-INV-12" => Diverged("Two replicas have different committed records.",
            (a, b, offset) => offset < Math.Min(a.State.HighWatermark, b.State.HighWatermark),
            _ => "The record is below this broker's high watermark, so it counts as committed."),
        "REPL-INV-13" => Diverged("One leader epoch has two records at the same offset.",
            (a, b, offset) => a.At(offset)?.Epoch == b.At(offset)?.Epoch,
            record => $"The record was written in epoch {record.Epoch}."),
        "REPL-INV-14" => TwoLeaders(),
        "REPL-INV-15" => TooFewCopies(partition.Acknowledged.First(promise => promise.Copies < promise.MinCopies)),
        "REPL-INV-16" => new("The end of the log moves backward.",
            new($"The client was told that the log ends at offset {partition.MaxReportedEnd}.", Node: diagram.Client),
            new($"Yet the leader now reports offset {partition.LastReportedEnd}.",
                "To the client, committed records seem to have disappeared.",
                Math.Max(0, partition.Stored.Leader.Value))),
        "REPL-INV-18" => WrongEpochs(),
        _ => throw new NotSupportedException($"{invariant} has no explanation"),
    };

    public static Verdict Overwritten(PartitionDiagram diagram, PartitionState was, PartitionState now) =>
        new("An old state overwrites a newer state.",
            new($"The ensemble had stored leader epoch {was.LeaderEpoch}.",
                $"The ISR consisted of {was.Isr.FullNames()}.", diagram.Ensemble),
            new($"Yet the ensemble now stores epoch {now.LeaderEpoch}.",
                $"A late write has set the ISR to {now.Isr.FullNames()}.",
                diagram.Ensemble, $"epoch {now.LeaderEpoch}"));

    public static Verdict ReadDifferently(PartitionDiagram diagram, Promise read, int broker, HistoryRecord shown) =>
        new("Clients read two different logs.", Read(diagram, read),
            new($"Yet broker {broker} now returns {shown.FullName()} for the same offset.", "", broker, shown.Name()));

    public static Evidence Saved(PartitionDiagram diagram, Promise promise) =>
        new($"The client was told that {promise.Record.FullName()} is saved.",
            $"The leader of epoch {promise.Epoch} acknowledged it with acks=all.", diagram.Client,
            PartitionDiagram.SavedBlock(promise.Record));

    private static Evidence Read(PartitionDiagram diagram, Promise promise) =>
        new($"The client has read {promise.Record.FullName()}.",
            $"The leader of epoch {promise.Epoch} returned it for offset {promise.Offset}.", diagram.Client,
            PartitionDiagram.ReadBlock(promise.Record));

    private Verdict Lost(
        string headline, Sequence<Promise> promises, Func<PartitionDiagram, Promise, Evidence> evidenceOf) => (
        from promise in promises
        from replica in Replicas
        where !PartitionHistory.CommittedIsNeverLost.Holds(
            partition with { Replicas = [replica.Log], Acknowledged = [promise] })
        select new Verdict(headline, evidenceOf(diagram, promise),
            new($"Yet broker {replica.Broker} leads epoch {replica.Log.State.EnteredEpoch} without it.",
                $"This leader has {replica.Log.At(promise.Offset)?.FullName() ?? "no record"} "
                    + $"at offset {promise.Offset}. Followers delete every record that their leader lacks.",
                replica.Broker, promise.Record.Name()))
        ).First();

    private Verdict Diverged(string headline, Func<HistoryReplica, HistoryReplica, long, bool> mustAgree,
        Func<HistoryRecord, string> why)
    {
        return (
            from a in Replicas
            from b in Replicas
            from offset in Enumerable.Range(0, (int)Math.Min(a.Log.State.Log.End, b.Log.State.Log.End))
            where a.Log.At(offset) != b.Log.At(offset) && mustAgree(a.Log, b.Log, offset)
            select new Verdict(headline, Has("Broker", a.Broker, a.Log.At(offset), offset),
                Has("Yet broker", b.Broker, b.Log.At(offset), offset))).First();

        Evidence Has(string opening, int broker, HistoryRecord? record, int offset) =>
            new($"{opening} {broker} has {record?.FullName() ?? "no record"} at offset {offset}.",
                record is { } there ? why(there) : "", broker, record?.Name());
    }

    private Verdict TwoLeaders()
    {
        var (epoch, leaders) = partition.Leaders.First(entry => entry.Value.Count > 1);
        return new("One leader epoch has two leaders.",
            new($"Broker {leaders[0]} became the leader of epoch {epoch}.", Node: leaders[0].Value),
            new($"Yet broker {leaders[1]} became the leader of the same epoch.", Node: leaders[1].Value));
    }

    private Verdict TooFewCopies(Promise promise) =>
        new("An acknowledged record has too few copies.", Saved(diagram, promise),
            new($"Yet only {Words.Count(promise.Copies, "broker")} had it at that moment.",
                $"The setting min.insync.replicas demands {promise.MinCopies}."));

    private Verdict WrongEpochs()
    {
        var (broker, replica) = Replicas.First(
            r => !PartitionHistory.LogsMatchTheirEpochHistory.Holds(partition with { Replicas = [r.Log] }));
        var records = replica.Records.Select(record => $"{record.FullName()} from epoch {record.Epoch}");
        return new("A log doesn't match its list of epochs.",
            new($"Broker {broker} has {Words.List(records, "no records")}.", Node: broker),
            new("Yet its list of epochs describes another log.", ReplicaVerdicts.Epochs(replica.State.Log), broker));
    }
}
