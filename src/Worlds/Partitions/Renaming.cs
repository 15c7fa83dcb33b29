using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Renumbers the brokers of a simulation. States that differ only in the numbering of the brokers count as one
/// state, so the explorer has fewer states to visit.</summary>
/// <remarks>This is safe because the replicas' rules and the invariants treat all broker ids alike.</remarks>
/// <param name="to">The new index of each broker, counted from 0.</param>
public sealed class Renaming(ImmutableArray<int> to)
{
    /// <summary>Returns all possible ways to number the brokers. The first way keeps the present numbers.</summary>
    public static ImmutableArray<Renaming> All(int brokers) =>
        [.. Permutations([], brokers).Select(order => new Renaming(order))];

    /// <summary>Returns the index that a broker has after the brokers are renumbered, given its old index.</summary>
    public int NewIndexOf(int index) => to[index];

    /// <summary>Returns a copy of a partition state in which the brokers are renumbered.</summary>
    public PartitionState Of(PartitionState s) => s with { Leader = Of(s.Leader), Isr = Of(s.Isr), Elr = Of(s.Elr) };

    /// <summary>Returns a copy of a broker's state, with every broker id replaced according to this renaming.</summary>
    /// <remarks>Requires <see cref="IsrSetup.Reduced"/>, because a follower's current request and its response aren't
    /// renumbered.</remarks>
    public IsrBroker Of(IsrBroker b) => b with
    {
        Index = to[b.Index],
        BrokerEpoch = Of(b.BrokerEpoch),
        State = Of(b.State),
        Orders = [.. b.Orders.Select(Of)],
        ToStore = [.. b.ToStore.Select(Of)],
        FromStore = [.. b.FromStore.Select(Of)],
        LateFetches = [.. b.LateFetches
            .Select(l => new LateFetch(Of(l.To), l.Fetch with { BrokerEpoch = new(Of(l.Fetch.BrokerEpoch.Value)) }))
            .OrderBy(l => l.To)],
    };

    private BrokerId Of(BrokerId b) => b == BrokerId.None ? b : new(to[b.Value - 1] + 1);

    private BrokerSet Of(BrokerSet set) => BrokerSet.Of(set.Select(Of));

    /// <summary>Returns the value that a broker epoch has after the simulated brokers are renumbered. In the
    /// simulation, broker 1 starts with epoch 1, broker 2 with epoch 2, and so on. These initial epochs are renumbered
    /// along with their brokers. All later epochs keep their values.</summary>
    private long Of(long epoch) => epoch >= 1 && epoch <= to.Length ? to[(int)epoch - 1] + 1 : epoch;

    private ReplicaState Of(ReplicaState s) => s with
    {
        Partition = s.Partition is { } partition ? Of(partition) : null,
        Lead = s.Lead is not { } lead ? null : lead with
        {
            Followers = [.. lead.Followers
                .Select(f => f with { Broker = Of(f.Broker), BrokerEpoch = new(Of(f.BrokerEpoch.Value)) })
                .OrderBy(f => f.Broker)],
            Change = lead.Change is { } change ? change with { Isr = Of(change.Isr), Elr = Of(change.Elr) } : null,
        },
    };

    private ReplicaEffect Of(ReplicaEffect asked) => asked is not WriteIsr w ? asked : w with
    {
        Isr = Of(w.Isr),
        Elr = Of(w.Elr),
        Joiner = Of(w.Joiner),
        JoinerEpoch = new(Of(w.JoinerEpoch.Value)),
    };

    private ReplicaInput Of(ReplicaInput answer) =>
        answer is StateRead { State: { } state } read ? read with { State = Of(state) } : answer;

    private static IEnumerable<ImmutableArray<int>> Permutations(ImmutableArray<int> prefix, int brokers) =>
        prefix.Length == brokers ? [prefix]
            : Enumerable.Range(0, brokers).Where(b => !prefix.Contains(b))
                .SelectMany(b => Permutations(prefix.Add(b), brokers));
}
