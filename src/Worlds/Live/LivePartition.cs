using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Catalog;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Live;

/// <summary>Creates a simulated partition whose initial state is copied from a partition in a running
/// cluster.</summary>
public sealed class LivePartition(ShortLog log)
{
    private const int Records = 2, Elections = 2;

    /// <summary>The epoch and offset of every record that at least one replica has. Each record is listed
    /// once.</summary>
    private readonly List<LogPosition> _records = [.. log.Copies.SelectMany(PositionsOf).Distinct().Order()];

    public static string Limits => $"at most {Elections} more leader epochs, {Records} more records and 1 crash";

    public IsrWorld Start(Variant variant)
    {
        var stored = new PartitionState(log.Leader < 0 ? BrokerId.None : new(log.Leader + 1), new(log.Epoch),
            BrokersWith(Eligibility.InSync), BrokersWith(Eligibility.Eligible), 1, 0);
        var setup = PartitionWorlds.Isr(me => variant.Rules.New<Replica>(me, ReplicaSetup.LagMs), log.Copies.Length,
            log.MinInSync, log.Epoch + 1 + Elections, _records.Count + Records, checkedIds: variant.Invariants) with
        {
            Narrates = variant.Narrates,
            Oracle = variant.Rules.New<Oracle>(),
            // The protocol tolerates a power failure only if at least two replicas have each committed record.
            OnlyKills = Math.Min(log.MinInSync, stored.Isr.Union(stored.Elr).Count) < 2,
        };
        var brokers = log.Copies.Select((_, i) => Broker(setup, stored, i));
        return IsrWorld.Resume(setup, stored, brokers, InitialHistory(), Records);
    }

    private static IEnumerable<LogPosition> PositionsOf(ShortCopy copy) =>
        copy.Entries.Select((epoch, offset) => new LogPosition(epoch, offset + 1));

    private BrokerSet BrokersWith(Eligibility eligibility) => BrokerSet.Of(Enumerable.Range(1, log.Copies.Length)
        .Where(id => log.Copies[id - 1].Eligibility == eligibility).Select(id => new BrokerId(id)));

    /// <remarks>Every record gets an even number as its value, because the simulation treats such records as sent with
    /// acks=all.</remarks>
    private Sequence<HistoryRecord> RecordsOf(ShortCopy copy) =>
        [.. PositionsOf(copy).Select(at => new HistoryRecord(new(at.Epoch), 2 * (_records.IndexOf(at) + 1)))];

    private IsrBroker Broker(IsrSetup setup, PartitionState stored, int i)
    {
        var copy = log.Copies[i];
        var epochs = LeaderEpochs.Of(
            [.. copy.Entries.Distinct().Select(e => new EpochStart(new(e), Array.IndexOf(copy.Entries, e)))]);
        var state = setup.Replicas[i]
            .Recover(new(epochs, 0, copy.Entries.Length, 0, copy.Committed), new(log.MinInSync), cleanly: true);
        return new(i, state, RecordsOf(copy), [], 0, IsUp: copy.IsUp, IsRegistered: copy.IsUp, KeptTail: true, i + 1,
            copy.IsUp ? [stored] : [], [], [], [], null, null);
    }

    /// <summary>Returns the initial list of acknowledged records and consumed records. We assume that every record
    /// committed before the simulation starts was both acknowledged and consumed. So the invariant checks will notice
    /// if one of these records is lost.</summary>
    private IsrHistory InitialHistory()
    {
        var informed = log.Copies.MaxBy(copy => copy.Committed)!;
        Sequence<Promise> committed = [.. RecordsOf(informed).Take(informed.Committed)
            .Select((record, offset) => new Promise(offset, record, new(log.Epoch), 1, 1))];
        return new(committed, committed, 0);
    }
}
