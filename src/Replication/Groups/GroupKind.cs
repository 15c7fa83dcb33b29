namespace Reference.Replication.Groups;

/// <summary>A group is a <see cref="ClassicGroup"/> or a <see cref="ConsumerGroup"/>. The rules that both share, such
/// as those for offsets, ask it these questions.</summary>
internal abstract partial record GroupKind : IFingerprinted
{
    /// <summary>The keys of the consumer protocol that the log holds for the group.</summary>
    public abstract IEnumerable<ConsumerKey> Keys { get; }

    /// <summary>Returns the group's type and state, as Kafka's tools name them.</summary>
    public abstract (string Type, string State) Status(Group group);

    public abstract IEnumerable<(string Id, string ClientId, string ClientHost)> Clients(Group group);

    /// <summary>Whether the group has no members, and expects none.</summary>
    public abstract bool IsUnused(Group group);

    /// <summary>Returns the time from which the retention of an unused group's offsets counts.</summary>
    public abstract long UnusedSinceMs(Group group);

    /// <summary>Returns the members' sets of topics, with null for a subscription that can't be parsed.</summary>
    public abstract IEnumerable<ImmutableSortedSet<string>?> TopicsInUse(Group group);
}
