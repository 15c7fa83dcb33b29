using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Explains to the user how a partition has violated an invariant. It covers replicas that disagree with each
/// other, and replicas that contradict an earlier response to a client.</summary>
internal sealed class PartitionVerdicts(PartitionCast cast, PartitionHistory partition)
{
    /// <summary>The broker id of each replica, in the order of <c>partition.Replicas</c>.</summary>
    public ImmutableArray<int> Brokers { get; init; } = [.. Enumerable.Range(1, cast.Brokers)];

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
        "REPL-INV-15" => TooFewCopies(partition.Acknowledged.First(promise => promise.Copies < promise.Wanted)),
        "REPL-INV-16" => new("The end of the log moves backward.",
            new($"The client was told that the log ends at offset {partition.FarthestEndTold}.", Node: cast.Client),
            new($"Yet the leader now reports offset {partition.LastEndTold}.",
                "To the client, committed records seem to have disappeared.",
                Math.Max(0, partition.Stored.Leader.Value))),
        "REPL-INV-18" => WrongEpochs(),
        _ => throw new NotSupportedException($"{invariant} has no explanation"),
    };

    public static Verdict Overwritten(PartitionCast cast, PartitionState was, PartitionState now) =>
        new("An old state overwrites a newer state.",
            new($"The ensemble had stored leader epoch {was.LeaderEpoch}.",
                $"The ISR consisted of {was.Isr.Nouns()}.", cast.Ensemble),
            new($"Yet the ensemble now stores epoch {now.LeaderEpoch}.",
                $"A late write has set the ISR to {now.Isr.Nouns()}.", cast.Ensemble, $"epoch {now.LeaderEpoch}"));

    public static Verdict ReadDifferently(PartitionCast cast, Promise read, int broker, HistoryRecord shown) =>
        new("Clients read two different logs.", Read(cast, read),
            new($"Yet broker {broker} now returns {shown.Noun()} for the same offset.", "", broker, shown.Name()));

    public static Evidence Saved(PartitionCast cast, Promise promise) =>
        new($"The client was told that {promise.Record.Noun()} is saved.",
            $"The leader of epoch {promise.Epoch} acknowledged it with acks=all.", cast.Client,
            PartitionCast.SavedBlock(promise.Record));

    private static Evidence Read(PartitionCast cast, Promise promise) =>
        new($"The client has read {promise.Record.Noun()}.",
            $"The leader of epoch {promise.Epoch} returned it for offset {promise.Offset}.", cast.Client,
            PartitionCast.ReadBlock(promise.Record));

    private Verdict Lost(string headline, Sequence<Promise> promises, Func<PartitionCast, Promise, Evidence> told) => (
        from promise in promises
        from replica in Replicas
        where !PartitionHistory.CommittedIsNeverLost.Holds(
            partition with { Replicas = [replica.Log], Acknowledged = [promise] })
        select new Verdict(headline, told(cast, promise),
            new($"Yet broker {replica.Broker} leads epoch {replica.Log.State.EnteredEpoch} without it.",
                $"This leader has {replica.Log.At(promise.Offset)?.Noun() ?? "no record"} at offset {promise.Offset}. "
                + "Followers delete every record that their leader lacks.", replica.Broker, promise.Record.Name()))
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
            new($"{opening} {broker} has {record?.Noun() ?? "no record"} at offset {offset}.",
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
        new("An acknowledged record has too few copies.", Saved(cast, promise),
            new($"Yet only {Words.Count(promise.Copies, "broker")} had it at that moment.",
                $"The setting min.insync.replicas demands {promise.Wanted}."));

    private Verdict WrongEpochs()
    {
        var (broker, replica) = Replicas.First(
            r => !PartitionHistory.LogsMatchTheirEpochHistory.Holds(partition with { Replicas = [r.Log] }));
        var records = replica.Records.Select(record => $"{record.Noun()} from epoch {record.Epoch}");
        return new("A log doesn't match its list of epochs.",
            new($"Broker {broker} has {Words.List(records, "no records")}.", Node: broker),
            new("Yet its list of epochs describes another log.", ReplicaVerdicts.Epochs(replica.State.Log), broker));
    }
}
