namespace Reference.Replication.Groups.Membership;

/// <summary>The strategies for dividing partitions among the members of a group. The strategies have the same names as
/// in Kafka's clients.</summary>
public static class Assignor
{
    /// <summary>This strategy divides each topic separately. Each member gets a range of consecutive
    /// partitions.</summary>
    public const string Range = "range";

    /// <summary>This strategy gives the partitions of all topics to the members in turn, one by one.</summary>
    public const string RoundRobin = "roundrobin";

    /// <summary>This strategy divides the partitions evenly, and moves as few as possible between members. A partition
    /// that moves has no owner for one generation of the group (KIP-429).</summary>
    public const string CooperativeSticky = "cooperative-sticky";

    /// <summary>The names of all assignors.</summary>
    public static readonly ImmutableArray<string> All = [Range, RoundRobin, CooperativeSticky];

    /// <summary>Divides the partitions among the members of a group. Each partition goes to at most one
    /// member.</summary>
    /// <param name="name">The name of the assignor.</param>
    /// <param name="members">The members' subscriptions, by member id.</param>
    /// <param name="partitions">The number of partitions of each topic.</param>
    /// <returns>Each member's partitions, by member id.</returns>
    [Rule("GROUP-MEMBER-6")]
    public static ImmutableSortedDictionary<string, ImmutableSortedSet<TopicPartition>> Assign(string? name,
        ImmutableSortedDictionary<string, Subscription> members, ImmutableSortedDictionary<string, int> partitions) =>
        name switch
        {
            Range => ByRange(members, partitions),
            RoundRobin => ByRoundRobin(members, partitions),
            CooperativeSticky => Sticky(members, partitions),
            _ => throw new ArgumentOutOfRangeException(nameof(name), name, "There is no assignor with this name."),
        };

    private static ImmutableSortedDictionary<string, ImmutableSortedSet<TopicPartition>> ByRange(
        ImmutableSortedDictionary<string, Subscription> members, ImmutableSortedDictionary<string, int> partitions)
    {
        var shares = EmptyShares(members);
        foreach (var (topic, count) in partitions)
        {
            var readers = ReadersOf(topic, members);
            for (int r = 0, next = 0; r < readers.Count; r++)
                for (var share = (count / readers.Count) + (r < count % readers.Count ? 1 : 0); share > 0; share--)
                    shares[readers[r]].Add(new(topic, next++));
        }
        return ToImmutable(shares);
    }

    private static ImmutableSortedDictionary<string, ImmutableSortedSet<TopicPartition>> ByRoundRobin(
        ImmutableSortedDictionary<string, Subscription> members, ImmutableSortedDictionary<string, int> partitions)
    {
        var shares = EmptyShares(members);
        var ids = members.Keys.ToList();
        var turn = 0;
        foreach (var partition in AllOf(partitions))
        {
            for (var tried = 0; tried < ids.Count; tried++)
            {
                var id = ids[turn++ % ids.Count];
                if (!members[id].Topics.Contains(partition.Topic)) continue;
                shares[id].Add(partition);
                break;
            }
        }
        return ToImmutable(shares);
    }

    private static ImmutableSortedDictionary<string, ImmutableSortedSet<TopicPartition>> Sticky(
        ImmutableSortedDictionary<string, Subscription> members, ImmutableSortedDictionary<string, int> partitions)
    {
        var shares = EmptyShares(members);
        var owners = OwnersOf(members, partitions);
        foreach (var (partition, owner) in owners) shares[owner].Add(partition);
        foreach (var partition in AllOf(partitions).Where(p => !owners.ContainsKey(p)))
            if (ReadersOf(partition.Topic, members).MinBy(id => shares[id].Count) is { } least)
                shares[least].Add(partition);
        while (Move(shares, members, owners)) { }
        foreach (var (partition, owner) in owners)
            foreach (var (id, share) in shares)
                // The owner must first give up the partition. The new owner gets it in the next generation.
                if (id != owner) share.Remove(partition);
        return ToImmutable(shares);
    }

    /// <summary>Evens out the assignment by moving one partition. The receiving member must have at least two fewer
    /// partitions than the giving member. Returns false if no partition can move.</summary>
    /// <remarks>Partitions that no member owned before the rebalance move first.</remarks>
    private static bool Move(SortedDictionary<string, SortedSet<TopicPartition>> shares,
        ImmutableSortedDictionary<string, Subscription> members, SortedDictionary<TopicPartition, string> owners)
    {
        foreach (var (rich, share) in shares.OrderByDescending(s => s.Value.Count))
        {
            foreach (var partition in share.Reverse().OrderBy(owners.ContainsKey))
            {
                var poor = ReadersOf(partition.Topic, members).MinBy(id => shares[id].Count)!;
                if (shares[poor].Count + 1 >= share.Count) continue;
                share.Remove(partition);
                shares[poor].Add(partition);
                return true;
            }
        }
        return false;
    }

    /// <summary>Returns the current owner of each partition, as the members report it. If two members claim the same
    /// partition, the partition has no owner.</summary>
    private static SortedDictionary<TopicPartition, string> OwnersOf(
        ImmutableSortedDictionary<string, Subscription> members, ImmutableSortedDictionary<string, int> partitions)
    {
        var owners = new SortedDictionary<TopicPartition, string>();
        var claimed = new SortedSet<TopicPartition>();
        foreach (var (id, subscription) in members)
        {
            foreach (var partition in subscription.Owned)
            {
                if (!subscription.Topics.Contains(partition.Topic)
                    || partition.Partition < 0
                    || partition.Partition >= partitions.GetValueOrDefault(partition.Topic))
                    continue;
                if (claimed.Add(partition)) owners[partition] = id;
                else owners.Remove(partition);
            }
        }
        return owners;
    }

    private static List<string> ReadersOf(string topic, ImmutableSortedDictionary<string, Subscription> members) =>
        [.. members.Where(m => m.Value.Topics.Contains(topic)).Select(m => m.Key)];

    private static IEnumerable<TopicPartition> AllOf(ImmutableSortedDictionary<string, int> partitions) =>
        partitions.SelectMany(t => Enumerable.Range(0, t.Value).Select(p => new TopicPartition(t.Key, p)));

    private static SortedDictionary<string, SortedSet<TopicPartition>> EmptyShares(
        ImmutableSortedDictionary<string, Subscription> members)
    {
        var shares = new SortedDictionary<string, SortedSet<TopicPartition>>(StringComparer.Ordinal);
        foreach (var id in members.Keys) shares[id] = [];
        return shares;
    }

    private static ImmutableSortedDictionary<string, ImmutableSortedSet<TopicPartition>> ToImmutable(
        SortedDictionary<string, SortedSet<TopicPartition>> shares) =>
        shares.ToImmutableSortedDictionary(s => s.Key, s => s.Value.ToImmutableSortedSet(), StringComparer.Ordinal);
}
