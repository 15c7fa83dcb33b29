using Partitions = System.Collections.Immutable.ImmutableSortedSet<Reference.Replication.Groups.TopicIdPartition>;

namespace Reference.Replication.Groups;

/// <summary>A group of the consumer protocol (KIP-848), as its coordinator knows it. A change takes effect at once, but
/// no member hears of it before the log has committed it.</summary>
internal sealed partial record ConsumerGroup(string Name) : GroupKind
{
    /// <summary>Rises whenever the members, their subscriptions or their topics change.</summary>
    public int Epoch { get; private init; }

    /// <summary>The <see cref="Epoch"/> for which the <see cref="Targets"/> were computed.</summary>
    public int AssignmentEpoch { get; private init; }

    public long AssignedMs { get; private init; }

    /// <summary>A hash of the topics that the <see cref="Targets"/> divide.</summary>
    public long TopicsHash { get; private init; }

    public ImmutableSortedDictionary<string, ConsumerMember> Members { get; private init; } =
        Group.ByName<ConsumerMember>();

    /// <summary>The partitions that each member should have in the end.</summary>
    public ImmutableSortedDictionary<string, TargetAssignment> Targets { get; private init; } =
        Group.ByName<TargetAssignment>();

    /// <summary>The partitions that each member may have now.</summary>
    public ImmutableSortedDictionary<string, MemberAssignment> Assignments { get; private init; } =
        Group.ByName<MemberAssignment>();

    /// <summary>The topics of each regular expression to which a member subscribes.</summary>
    public ImmutableSortedDictionary<string, MatchedTopics> Matches { get; private init; } =
        Group.ByName<MatchedTopics>();

    public ImmutableSortedDictionary<string, MemberDeadlines> Deadlines { get; init; } =
        Group.ByName<MemberDeadlines>();

    /// <summary>The keys whose values the log may lack, besides those that are being written.</summary>
    public ImmutableSortedSet<ConsumerKey> Unsaved { get; init; } = [];

    public bool IsSaving { get; init; }

    /// <summary>The responses that wait for the next write, or for the end of the current one.</summary>
    public ImmutableArray<MemberReply> Replies { get; init; } = [];

    public bool IsSaved => !IsSaving && Unsaved.IsEmpty;

    /// <summary>The state as Kafka's tools name it.</summary>
    public string State => Members.IsEmpty ? "Empty"
        : Epoch > AssignmentEpoch ? "Assigning"
        : Members.Keys.All(id => AssignmentOf(id).IsReconciledTo(AssignmentEpoch)) ? "Stable"
        : "Reconciling";

    public override IEnumerable<ConsumerKey> Keys => Members.Keys.SelectMany(ConsumerKey.OfMember)
        .Concat(Matches.Keys.Select(ConsumerKey.OfRegex))
        .Append(ConsumerKey.Epoch).Append(ConsumerKey.AssignmentEpoch);

    public override (string Type, string State) Status(Group group) => ("consumer", State);

    public override IEnumerable<(string Id, string ClientId, string ClientHost)> Clients(Group group) =>
        Members.Select(m => (m.Key, m.Value.ClientId, m.Value.ClientHost));

    public override bool IsUnused(Group group) => Members.IsEmpty && IsSaved;

    public override long UnusedSinceMs(Group group) => AssignedMs;

    public override bool HasSettledTopics(Group group) => IsSaved && !Members.IsEmpty
        && Members.Values.All(member => member.Regex is not { } regex || Matches.ContainsKey(regex));

    public override IEnumerable<ImmutableSortedSet<string>?> TopicsInUse(Group group) =>
        [Members.Values.SelectMany(TopicsOf).ToImmutableSortedSet(StringComparer.Ordinal)];

    public MemberAssignment AssignmentOf(string member) => Assignments.GetValueOrDefault(member, MemberAssignment.None);

    public Partitions TargetOf(string member) => Targets.GetValueOrDefault(member)?.Partitions ?? [];

    /// <summary>Returns the id of the member with a group.instance.id, or null.</summary>
    public string? IdOfInstance(string? instance) =>
        instance is null ? null : Members.FirstOrDefault(member => member.Value.Instance == instance).Key;

    public IEnumerable<string> TopicsOf(ConsumerMember member) =>
        member.Regex is { } regex && Matches.TryGetValue(regex, out var matched)
            ? member.Topics.Concat(matched.Topics)
            : member.Topics;

    /// <summary>Returns what the log must hold under a key, or null if that is nothing.</summary>
    public ConsumerValue? ValueOf(ConsumerKey key) => key.Kind switch
    {
        ConsumerKeyKind.Epoch => new GroupEpoch(Epoch, TopicsHash),
        ConsumerKeyKind.AssignmentEpoch => new TargetEpoch(AssignmentEpoch, AssignedMs),
        ConsumerKeyKind.Member => Members.GetValueOrDefault(key.Name),
        ConsumerKeyKind.Target => Targets.GetValueOrDefault(key.Name),
        ConsumerKeyKind.Assignment => Assignments.GetValueOrDefault(key.Name),
        ConsumerKeyKind.Matches => Matches.GetValueOrDefault(key.Name),
        _ => null,
    };

    /// <summary>Applies a record of the log.</summary>
    public ConsumerGroup After(ConsumerKey key, ConsumerValue? value) => key.Kind switch
    {
        ConsumerKeyKind.Epoch when value is GroupEpoch v => this with { Epoch = v.Epoch, TopicsHash = v.TopicsHash },
        ConsumerKeyKind.AssignmentEpoch when value is TargetEpoch v =>
            this with { AssignmentEpoch = v.Epoch, AssignedMs = v.AtMs },
        ConsumerKeyKind.Member => this with { Members = Put(Members, key.Name, value) },
        ConsumerKeyKind.Target => this with { Targets = Put(Targets, key.Name, value) },
        ConsumerKeyKind.Assignment => this with { Assignments = Put(Assignments, key.Name, value) },
        ConsumerKeyKind.Matches => this with { Matches = Put(Matches, key.Name, value) },
        _ => this,
    };

    /// <summary>Makes a change that the log must get. This is the only way for a rule to change what is stored.
    /// </summary>
    public ConsumerGroup With(ConsumerKey key, ConsumerValue? value) =>
        After(key, value) with { Unsaved = Unsaved.Add(key) };

    public ConsumerGroup With(string id, ConsumerMember member) => With(new(ConsumerKeyKind.Member, id), value: member);

    public ConsumerGroup With(string id, TargetAssignment target) =>
        With(new(ConsumerKeyKind.Target, id), value: target);

    public ConsumerGroup With(string id, MemberAssignment assignment) =>
        With(new(ConsumerKeyKind.Assignment, id), value: assignment);

    public ConsumerGroup Without(string id) => ConsumerKey.OfMember(id)
        .Aggregate(this with { Deadlines = Deadlines.Remove(id) }, (group, key) => group.With(key, null));

    private static ImmutableSortedDictionary<string, T> Put<T>(
        ImmutableSortedDictionary<string, T> values, string name, ConsumerValue? value) where T : ConsumerValue =>
        value is T given ? values.SetItem(name, given) : values.Remove(name);
}

/// <summary>When a member is removed, unless it acts. These times aren't stored.</summary>
/// <param name="RebalanceMs">By when it must have given up partitions, or have sent SyncGroup or JoinGroup if it is a
/// classic member. Null if it has no such duty.</param>
internal readonly partial record struct MemberDeadlines(long SessionMs, long? RebalanceMs) : IFingerprinted
{
    public long FirstMs => Math.Min(SessionMs, RebalanceMs ?? long.MaxValue);
}

/// <summary>A response to ConsumerGroupHeartbeat, or to the JoinGroup or SyncGroup of a classic member.</summary>
internal sealed partial record MemberReply(long Token, string Member, int Epoch) : IFingerprinted
{
    public int HeartbeatIntervalMs { get; init; }

    /// <summary>Null if the member knows its partitions.</summary>
    public Partitions? Assigned { get; init; }

    /// <summary>The protocol that a classic member is told to use, and otherwise null.</summary>
    public string? Protocol { get; init; }

    /// <summary>The encoded partitions that answer a SyncGroup, and otherwise null.</summary>
    public Opaque? Synced { get; init; }

    public Answer ToAnswer() => new(Token, this switch
    {
        { Synced: { } assignment } => new SyncAnswer(GroupError.None, assignment),
        { Protocol: not null } => new JoinAnswer(GroupError.None, Epoch, Protocol, Leader: "", Member, []),
        _ => new ConsumerHeartbeatAnswer(GroupError.None, Why: null, Member, Epoch, HeartbeatIntervalMs, Assigned),
    });

    public Answer Refused(GroupError error) => new(Token, this switch
    {
        { Synced: not null } => new SyncAnswer(error, default),
        { Protocol: not null } => JoinAnswer.Refused(error, Member),
        _ => ConsumerHeartbeatAnswer.Refused(error),
    });
}

/// <summary>A pending write of a consumer group's changes, and the responses that tell of them.</summary>
internal sealed partial record StoreConsumers(
    string Group, ImmutableSortedSet<ConsumerKey> Keys, ImmutableArray<MemberReply> Replies) : PendingAppend(Group);
