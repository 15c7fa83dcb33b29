namespace Reference.Replication.Groups;

/// <summary>A group of the classic protocol. Its members and its generation are public properties of
/// <see cref="Group"/>.</summary>
/// <param name="Superseded">The keys of records that remain in the log from when this group used the consumer
/// protocol.</param>
internal sealed partial record ClassicGroup(ImmutableSortedSet<ConsumerKey> Superseded) : GroupKind
{
    public static readonly ClassicGroup Plain = new(Superseded: []);

    public override IEnumerable<ConsumerKey> Keys => Superseded;

    public override (string Type, string State) Status(Group group) => ("classic", group.Phase.ToString());

    public override IEnumerable<(string Id, string ClientId, string ClientHost)> Clients(Group group) =>
        group.Members.Values.Select(m => (m.Id, m.ClientId, m.ClientHost));

    public override bool IsUnused(Group group) => group.Phase == GroupPhase.Empty && group.Pending.IsEmpty;

    public override long UnusedSinceMs(Group group) => group.ProtocolType is null ? 0 : group.SinceMs;

    public override bool HasSettledTopics(Group group) => group.Phase == GroupPhase.Stable;

    public override IEnumerable<ImmutableSortedSet<string>?> TopicsInUse(Group group) =>
        group.Members.Values.SelectMany(m => m.Protocols).Select(p => SubscribedTopics.Of(group, p.Metadata));
}
