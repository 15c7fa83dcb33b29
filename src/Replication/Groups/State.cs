namespace Reference.Replication.Groups;

/// <summary>A member of a group, as the coordinator knows it.</summary>
/// <param name="Id">The member's id, which no other member ever gets.</param>
/// <param name="Instance">The group.instance.id of a static member, or null.</param>
/// <param name="ClientId">The client's setting <c>client.id</c>.</param>
/// <param name="ClientHost">The address of the client.</param>
/// <param name="SessionTimeoutMs">How long the member may be silent, in milliseconds.</param>
/// <param name="RebalanceTimeoutMs">How long a rebalance waits for the member, in milliseconds. A consumer sends its
/// max.poll.interval.ms.</param>
/// <param name="Protocols">The protocols that the member supports, best first.</param>
/// <param name="Assignment">The member's partitions in the current generation, once the assignment is
/// committed.</param>
/// <param name="JoinToken">The token of the member's waiting JoinGroup request, or null.</param>
/// <param name="SyncToken">The token of the member's waiting SyncGroup request, or null.</param>
/// <param name="DeadlineMs">When the member's session ends unless it is extended.</param>
public sealed partial record Member(string Id, string? Instance, string ClientId, string ClientHost,
    int SessionTimeoutMs, int RebalanceTimeoutMs, ImmutableArray<GroupProtocol> Protocols, Opaque Assignment,
    long? JoinToken, long? SyncToken, long DeadlineMs) : IFingerprinted
{
    /// <summary>Returns the metadata that the member has sent for one protocol. In a consumer group, a protocol is a
    /// partition assignment strategy, such as <c>range</c>. A consumer's metadata is its encoded topic
    /// subscription.</summary>
    public Opaque MetadataFor(string? protocol) => Protocols.FirstOrDefault(p => p.Name == protocol).Metadata;

    /// <summary>Whether a request of the member still waits for a response. During this time, the member's session
    /// doesn't end.</summary>
    public bool IsWaiting => JoinToken is not null || SyncToken is not null;
}

/// <summary>A consumer group, as its coordinator knows it.</summary>
/// <param name="Name">The group's name (group.id).</param>
/// <param name="Phase">The group's current phase.</param>
/// <param name="ProtocolType">The purpose of the group, such as "consumer", or null before the first member
/// joins.</param>
/// <param name="Generation">The number of the current generation, or 0 before the first one.</param>
/// <param name="Protocol">The protocol that the current generation uses to divide partitions, or null.</param>
/// <param name="Leader">The member id of the group leader, or null.</param>
/// <param name="Members">The members, by member id.</param>
/// <param name="Pending">New members that have got an id but haven't joined with it yet. Each value is the time until
/// which the group waits for the member (KIP-394).</param>
/// <param name="Offsets">The committed offsets.</param>
/// <param name="SinceMs">When the group entered its current phase.</param>
/// <param name="RebalanceDueMs">When the current phase of the rebalance times out.</param>
/// <param name="InitialUntilMs">The latest time until which an empty group waits for its first members. The value is
/// null after this wait.</param>
/// <param name="HasNewMember">Whether a new member has joined since the rebalance began, or since its initial delay was
/// last extended.</param>
/// <param name="Deleting">Whether the deletion of the group is being written to the log.</param>
/// <param name="Unsaved">Whether the coordinator must write again that the group is empty, because the last write has
/// failed.</param>
public sealed partial record Group(
    string Name, GroupPhase Phase, string? ProtocolType, int Generation, string? Protocol, string? Leader,
    [NotInFingerprint("each key is its member's id", Part = "Key")] ImmutableSortedDictionary<string, Member> Members,
    ImmutableSortedDictionary<string, long> Pending, ImmutableSortedDictionary<TopicPartition, CommittedOffset> Offsets,
    long SinceMs, long RebalanceDueMs, long? InitialUntilMs, bool HasNewMember, bool Deleting, bool Unsaved = false)
    : IFingerprinted
{
    /// <summary>A <see cref="ConsumerGroup"/> has members of its own, and looks empty to the classic rules.</summary>
    internal GroupKind Kind { get; init; } = ClassicGroup.Plain;

    internal (string Type, string State) Status => Kind.Status(this);

    internal IEnumerable<string> MemberIds => Kind.Clients(this).Select(member => member.Id);

    internal bool HasMembers => MemberIds.Any();

    internal bool IsUnused => Kind.IsUnused(this);

    /// <summary>Returns a new group, which has no members yet.</summary>
    public static Group New(string name, long nowMs) =>
        new(name, GroupPhase.Empty, null, 0, null, null, ByName<Member>(), ByName<long>(),
            ImmutableSortedDictionary<TopicPartition, CommittedOffset>.Empty, nowMs, 0, null, false, false);

    /// <summary>Returns a new group with this group's name and offsets.</summary>
    internal Group WithOnlyOffsets(long nowMs) => New(Name, nowMs) with { Offsets = Offsets };

    /// <summary>Returns an empty dictionary whose keys are sorted by their character codes. This order is the same on
    /// every machine.</summary>
    public static ImmutableSortedDictionary<string, T> ByName<T>() =>
        ImmutableSortedDictionary.Create<string, T>(StringComparer.Ordinal);

    /// <summary>Returns the member with the given group.instance.id, or null if there is none.</summary>
    public Member? OfInstance(string? instance) =>
        instance is null ? null : Members.Values.FirstOrDefault(m => m.Instance == instance);

    /// <summary>Adds a member to the group, or replaces the member with the same id. Returns the changed
    /// group.</summary>
    public Group With(Member member) => this with { Members = Members.SetItem(member.Id, member) };

    /// <summary>The longest rebalance timeout among the members, or 0 if the group is empty.</summary>
    public int RebalanceTimeoutMs => Members.IsEmpty ? 0 : Members.Values.Max(m => m.RebalanceTimeoutMs);
}

/// <summary>A change that the coordinator is writing to its log. The change takes effect when its records are
/// committed.</summary>
public closed partial record PendingAppend(string Group) : IFingerprinted;

/// <summary>The coordinator is storing the group leader's assignment in its log. The assignment says which member gets
/// which partitions.</summary>
public sealed partial record StoreAssignment(
    string Group, int Generation, ImmutableSortedDictionary<string, Opaque> Assignments) : PendingAppend(Group);

/// <summary>A pending write to the coordinator's log. It stores the new member id that a static member gets after a
/// restart. The member's JoinGroup request waits until the write is committed.</summary>
public sealed partial record StoreReplacement(string Group, int Generation, string Former, JoinRequested Join)
    : PendingAppend(Group);

/// <summary>A pending write to the coordinator's log, which records that a group's last member has left.</summary>
public sealed partial record StoreEmpty(string Group) : PendingAppend(Group);

/// <summary>A pending write of offsets to the coordinator's log. The client that committed these offsets is waiting for
/// the response.</summary>
public sealed partial record StoreOffsets(
    string Group, long Token, ImmutableSortedDictionary<TopicPartition, CommittedOffset> Offsets)
    : PendingAppend(Group);

/// <summary>A pending write that records a group's deletion in the coordinator's log. A client is waiting for the
/// result.</summary>
public sealed partial record StoreDeletion(string Group, long Token) : PendingAppend(Group)
{
    /// <summary>The partitions whose offsets are deleted with the group.</summary>
    public ImmutableArray<TopicPartition> Offsets { get; init; } = [];
}

/// <summary>A pending write that deletes offsets for an administrator, who is waiting for the result.</summary>
public sealed partial record StoreOffsetDeletion(string Group, long Token, ImmutableArray<TopicPartition> Offsets,
    ImmutableArray<string> TopicsInUse) : PendingAppend(Group);

/// <summary>A pending write that records the removal of offsets that have expired, or whose topic is deleted. If no
/// offsets remain, the group is deleted too.</summary>
public sealed partial record StoreExpiry(string Group, ImmutableArray<TopicPartition> Offsets) : PendingAppend(Group)
{
    /// <summary>Whether the write leaves the group's own record in the log. The group must then stay in memory too, or
    /// no expiry would ever delete that record.</summary>
    public bool KeepsGroup { get; init; }
}

/// <summary>The phases of a coordinator.</summary>
public enum CoordinatorPhase
{
    /// <summary>The coordinator is inactive, because this broker doesn't lead the partition of
    /// <c>__consumer_offsets</c> that stores the coordinator's groups.</summary>
    Idle,

    /// <summary>The coordinator is still reading its log, so it doesn't serve its groups yet.</summary>
    Loading,

    /// <summary>The coordinator has read its log and serves its groups.</summary>
    Active,
}

/// <summary>The state of a coordinator, which is only in memory. A new coordinator restores this state from the
/// log.</summary>
/// <param name="Phase">The coordinator's current phase.</param>
/// <param name="Epoch">The leader epoch in which this broker last became the coordinator or resigned.</param>
/// <param name="Groups">The groups whose names belong to the coordinator's partition.</param>
/// <param name="Appends">The changes that the coordinator is writing to its log, by append number.</param>
/// <param name="LastAppend">The number of the latest append. A coordinator never uses a number twice.</param>
public sealed partial record CoordinatorState(
    CoordinatorPhase Phase, int Epoch,
    [NotInFingerprint("each key is its group's name", Part = "Key")] ImmutableSortedDictionary<string, Group> Groups,
    [NotInFingerprint("only the order of the appends matters, and the values are in this order", Part = "Key")]
    ImmutableSortedDictionary<long, PendingAppend> Appends,
    [NotInFingerprint("no rule depends on the number of appends")] long LastAppend) : IFingerprinted
{
    /// <summary>The state of a coordinator whose broker has just started.</summary>
    public static readonly CoordinatorState Start =
        new(CoordinatorPhase.Idle, -1, Group.ByName<Group>(), ImmutableSortedDictionary<long, PendingAppend>.Empty, 0);

    /// <summary>The topics that were deleted while the coordinator was reading its log.</summary>
    public ImmutableSortedSet<string> DeletedTopics { get; init; } =
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    internal ClusterFacts Facts { get; init; } = ClusterFacts.None;

    internal IEnumerable<ConsumerGroup> ConsumerGroups => Groups.Values.Select(g => g.Kind).OfType<ConsumerGroup>();

    /// <summary>The offsets of open transactions, in the order of the log.</summary>
    public ImmutableArray<PendingOffset> PendingOffsets { get; init; } = [];

    /// <summary>Returns the offsets of open transactions, including those that are still being written.</summary>
    public IEnumerable<(string Group, TopicPartition Partition, CommittedOffset Offset)> UndecidedOffsets() =>
        PendingOffsets.Select(p => (p.Group, p.Partition, p.Offset)).Concat(Appends.Values.OfType<StorePendingOffsets>()
            .SelectMany(p => p.Offsets, (p, o) => (p.Group, o.Key, o.Value)));

    /// <summary>Returns the offsets of all groups, followed by those that are still being written or belong to open
    /// transactions.</summary>
    public IEnumerable<(string Group, TopicPartition Partition, CommittedOffset Offset)> AllOffsets() =>
        Groups.Values.SelectMany(g => g.Offsets, (g, o) => (g.Name, o.Key, o.Value)).Concat(
            Appends.Values.OfType<StoreOffsets>().SelectMany(p => p.Offsets, (p, o) => (p.Group, o.Key, o.Value)))
            .Concat(UndecidedOffsets());

    /// <summary>Adds a group, or replaces the group with the same name. Returns the coordinator's changed
    /// state.</summary>
    public CoordinatorState With(Group group) => this with { Groups = Groups.SetItem(group.Name, group) };

    /// <summary>Returns whether a change of the given group is being written to the coordinator's log.</summary>
    public bool IsAppending(string group) => Appends.Values.Any(p => p.Group == group);
}

/// <summary>The settings of a coordinator.</summary>
/// <param name="MinSessionTimeoutMs">The shortest session timeout that a member may use
/// (group.min.session.timeout.ms).</param>
/// <param name="MaxSessionTimeoutMs">The longest session timeout that a member may use
/// (group.max.session.timeout.ms).</param>
/// <param name="InitialDelayMs">How long an empty group waits for more members
/// (group.initial.rebalance.delay.ms).</param>
/// <param name="OffsetsRetentionMs">How long offsets are kept after the last member has left, in milliseconds
/// (offsets.retention.minutes).</param>
/// <param name="StoreRetryMs">How long the coordinator waits before it writes again that a group is empty, in
/// milliseconds.</param>
public sealed record GroupSettings(int MinSessionTimeoutMs = 6_000, int MaxSessionTimeoutMs = 1_800_000,
    int InitialDelayMs = 3_000, long OffsetsRetentionMs = 7L * 24 * 3600 * 1000, int StoreRetryMs = 1_000)
{
    /// <summary>The largest number of members in a group (group.max.size).</summary>
    public int MaxSize { get; init; } = int.MaxValue;
}
