namespace Reference.Replication.Controllers;

/// <summary>Chooses the brokers that store new partitions, so that all brokers lead about the same number of
/// partitions.</summary>
/// <remarks>This is Kafka's assignment without racks. The random numbers come from the caller.</remarks>
public static class ReplicaPlacement
{
    /// <summary>Distributes the replicas of a new topic over the brokers. A partition can't have more replicas than
    /// there are brokers.</summary>
    [Rule("CTRL-SPREAD-1")]
    public static ImmutableArray<ImmutableArray<BrokerId>> Of(ImmutableArray<BrokerId> brokers, int partitions,
        int replicas, Spread spread) =>
        From(brokers, 0, partitions, replicas, spread.Start % brokers.Length, spread.Shift % brokers.Length);

    /// <summary>Chooses the brokers that will store a topic's new partitions. The result doesn't include the topic's
    /// existing partitions.</summary>
    [Rule("CTRL-SPREAD-1")]
    public static ImmutableArray<ImmutableArray<BrokerId>> OfAdded(ImmutableArray<BrokerId> brokers,
        ImmutableArray<ImmutableArray<BrokerId>> existing, int count)
    {
        var start = Math.Max(0, brokers.IndexOf(existing[0][0]));
        return From(brokers, existing.Length, count, existing[0].Length, start, start);
    }

    private static ImmutableArray<ImmutableArray<BrokerId>> From(ImmutableArray<BrokerId> brokers, int first, int end,
        int replicas, int start, int shift)
    {
        var assigned = ImmutableArray.CreateBuilder<ImmutableArray<BrokerId>>(end - first);
        for (var p = first; p < end; p++)
        {
            if (p > 0 && p % brokers.Length == 0) shift++;
            var at = (p + start) % brokers.Length;
            var distance = shift;
            var followers = Enumerable.Range(0, replicas - 1)
                .Select(j => brokers[(at + 1 + (distance + j) % (brokers.Length - 1)) % brokers.Length]);
            assigned.Add([brokers[at], .. followers]);
        }
        return assigned.ToImmutable();
    }
}
