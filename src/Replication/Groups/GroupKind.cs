namespace Reference.Replication.Groups;

/// <summary>The base of <see cref="ClassicGroup"/> and <see cref="ConsumerGroup"/>. It has the queries that shared
/// logic, such as offset expiry, needs from both.</summary>
internal closed partial record GroupKind : IFingerprinted
{
    /// <summary>The keys of the group's consumer-protocol records in <c>__consumer_offsets</c>.</summary>
    public abstract IEnumerable<ConsumerKey> Keys { get; }

    /// <summary>Returns the group's type and state, as Kafka's tools name them.</summary>
    public abstract (string Type, string State) Status(Group group);

    public abstract IEnumerable<(string Id, string ClientId, string ClientHost)> Clients(Group group);

    /// <summary>Whether the group has no members, and expects none.</summary>
    public abstract bool IsUnused(Group group);

    /// <summary>Returns the time from which the retention of an unused group's offsets counts.</summary>
    public abstract long UnusedSinceMs(Group group);

    /// <summary>Whether the group has members, and <see cref="TopicsInUse"/> has all that they want to read.</summary>
    public abstract bool HasSettledTopics(Group group);

    /// <summary>Returns the members' sets of topics, with null for a subscription that can't be parsed.</summary>
    public abstract IEnumerable<ImmutableSortedSet<string>?> TopicsInUse(Group group);
}
