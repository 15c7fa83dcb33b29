using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Renumbers the brokers of a simulation. States that differ only in the numbering of the brokers count as one
/// state, so the explorer has fewer states to visit.</summary>
/// <remarks>No rule and no invariant prefers a number.</remarks>
/// <param name="to">The new index of each broker, counted from 0.</param>
public sealed class Renaming(ImmutableArray<int> to)
{
    /// <summary>Returns all possible ways to number the brokers. The first way keeps the present numbers.</summary>
    public static ImmutableArray<Renaming> All(int brokers) =>
        [.. Orders([], brokers).Select(order => new Renaming(order))];

    /// <summary>Returns the index that a broker has after the brokers are renumbered, given its old index.</summary>
    public int Place(int place) => to[place];

    /// <summary>Returns a copy of a partition state in which the brokers are renumbered.</summary>
    public PartitionState Of(PartitionState s) => s with { Leader = Of(s.Leader), Isr = Of(s.Isr), Elr = Of(s.Elr) };

    /// <summary>Returns a copy of a broker's state, with every broker id replaced according to this renaming.</summary>
    /// <remarks>The state must come from an exploration with simplifications.</remarks>
    public IsrBroker Of(IsrBroker b) => b with
    {
        Place = to[b.Place], Life = Of(b.Life), State = Of(b.State), Orders = [.. b.Orders.Select(Of)],
            ToStore = [.. b.ToStore.Select(Of)], FromStore = [.. b.FromStore.Select(Of)],
        Late = [.. b.Late.Select(l => new LateFetch(Of(l.To), l.Fetch with { Life = new(Of(l.Fetch.Life.Value)) }))
            .OrderBy(l => l.To)],
    };

    private BrokerId Of(BrokerId b) => b == BrokerId.None ? b : new(to[b.Value - 1] + 1);

    private BrokerSet Of(BrokerSet set) => BrokerSet.Of(set.Select(Of));

    /// <summary>Converts a broker epoch when the simulated brokers are renumbered. A broker's first epoch equals its
    /// id, so that epoch must change along with the id.</summary>
    private long Of(long life) => life >= 1 && life <= to.Length ? to[(int)life - 1] + 1 : life;

    private ReplicaState Of(ReplicaState s) => s with
    {
        Partition = s.Partition is { } partition ? Of(partition) : null,
        Lead = s.Lead is not { } lead ? null : lead with
        {
            Followers =
                [.. lead.Followers.Select(f => f
                    with { Broker = Of(f.Broker), BrokerEpoch = new(Of(f.BrokerEpoch.Value)) }).OrderBy(f => f.Broker)],
            Change = lead.Change is { } change ? change with { Isr = Of(change.Isr), Elr = Of(change.Elr) } : null,
        },
    };

    private ReplicaEffect Of(ReplicaEffect asked) =>
        asked is WriteIsr w
            ? w
            with { Isr = Of(w.Isr), Elr = Of(w.Elr), Joiner = Of(w.Joiner), JoinerEpoch = new(Of(w.JoinerEpoch.Value)) }
            : asked;

    private ReplicaInput Of(ReplicaInput answer) =>
        answer is StateRead { State: { } state } read ? read with { State = Of(state) } : answer;

    private static IEnumerable<ImmutableArray<int>> Orders(ImmutableArray<int> begun, int brokers) =>
        begun.Length == brokers ? [begun] : Enumerable.Range(0, brokers).Where(b => !begun.Contains(b))
            .SelectMany(b => Orders(begun.Add(b), brokers));
}
