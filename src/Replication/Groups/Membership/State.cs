namespace Reference.Replication.Groups.Membership;

/// <summary>The phases of a consumer in its group.</summary>
public enum ConsumerPhase
{
    /// <summary>The consumer doesn't take part in the group. The consumer joins when its application polls
    /// next.</summary>
    Outside,

    /// <summary>The consumer wants to join its group, and looks for the group's coordinator.</summary>
    Finding,

    /// <summary>The consumer must give up partitions before it rejoins its group. It waits until the application has
    /// stopped reading those partitions.</summary>
    Releasing,

    /// <summary>The consumer has sent JoinGroup and waits for the response.</summary>
    Joining,

    /// <summary>The consumer has joined the group and has sent SyncGroup. The consumer now waits for its
    /// partitions.</summary>
    Syncing,

    /// <summary>The consumer has its partitions.</summary>
    Stable,

    /// <summary>The consumer has left the group for good.</summary>
    Closed,
}

/// <summary>The state of a consumer in its group. This state is only in memory, never on disk.</summary>
/// <param name="Phase">The consumer's current phase.</param>
/// <param name="Member">The consumer's member id, which is empty until the coordinator has sent one.</param>
/// <param name="Generation">The consumer's generation, or −1 if it isn't in one.</param>
/// <param name="Owned">The partitions that the consumer may read and commit.</param>
/// <param name="Request">The number of the latest JoinGroup or SyncGroup request. The consumer ignores responses to
/// earlier requests.</param>
/// <param name="PolledMs">When the application last polled.</param>
/// <param name="LastHeardMs">When the coordinator last confirmed that the consumer is a member.</param>
/// <param name="LastHeartbeatMs">When the consumer last sent a heartbeat.</param>
/// <param name="HeartbeatInFlight">Whether a heartbeat still waits for its response.</param>
/// <param name="MustRejoin">Whether the group is rebalancing, so that the consumer must join again at the next
/// poll.</param>
/// <param name="KnowsCoordinator">Whether the consumer knows which broker is the coordinator.</param>
public sealed partial record ConsumerState(ConsumerPhase Phase, string Member, int Generation,
    ImmutableSortedSet<TopicPartition> Owned, long Request, long PolledMs, long LastHeardMs, long LastHeartbeatMs,
    bool HeartbeatInFlight, bool MustRejoin, bool KnowsCoordinator) : IFingerprinted
{
    /// <summary>The state of a consumer whose application hasn't polled yet.</summary>
    public static readonly ConsumerState Start =
        new(ConsumerPhase.Outside, "", -1, [], 0, 0, 0, 0, false, false, false);

    /// <summary>Whether the consumer must send heartbeats: it belongs to a generation of the group, and isn't waiting
    /// for a JoinGroup or SyncGroup response.</summary>
    public bool SendsHeartbeats => Phase is ConsumerPhase.Stable or ConsumerPhase.Releasing && Generation >= 0;
}

/// <summary>What an <see cref="EpochConsumer"/> is doing with its coordinator. It waits for one heartbeat at a time.
/// </summary>
internal enum CoordinatorLink { Unknown, Finding, Idle, Waiting }

/// <summary>The state of an <see cref="EpochConsumer"/>.</summary>
/// <param name="Phase">Outside, Stable from the poll that joins, or Closed.</param>
/// <param name="Owned">The partitions that the application may read and commit, each with its topic's name.</param>
/// <param name="Revoking">The partitions that the application has been asked to give up.</param>
/// <param name="Request">The number of the latest heartbeat.</param>
/// <param name="DueMs">When the next heartbeat is due. Only a successful response moves it into the future.</param>
/// <param name="MustAcknowledge">Whether the member has given up partitions since its latest heartbeat.</param>
internal sealed partial record EpochConsumerState(ConsumerPhase Phase, int Epoch,
    ImmutableSortedDictionary<TopicIdPartition, string> Owned, ImmutableSortedSet<TopicIdPartition> Revoking,
    CoordinatorLink Link, long Request, long PolledMs, long DueMs, bool MustAcknowledge) : IFingerprinted
{
    public static readonly EpochConsumerState Start = new(ConsumerPhase.Outside, MemberAssignment.Joining,
        ImmutableSortedDictionary<TopicIdPartition, string>.Empty, [], CoordinatorLink.Unknown, 0, 0, 0, false);

    public static ImmutableSortedSet<TopicPartition> Named(
        ImmutableSortedDictionary<TopicIdPartition, string> partitions) =>
        [.. partitions.Select(p => new TopicPartition(p.Value, p.Key.Partition))];
}

/// <summary>The settings of a consumer in a group.</summary>
/// <param name="Topics">The topics that the consumer reads.</param>
/// <param name="Assignors">The assignors that the consumer supports, best first (partition.assignment.strategy). They
/// are either all eager, or cooperative-sticky alone.</param>
/// <param name="Instance">The consumer's group.instance.id, or null.</param>
/// <param name="SessionTimeoutMs">How long the coordinator keeps a member that sends no heartbeats
/// (session.timeout.ms).</param>
/// <param name="HeartbeatMs">The time between two heartbeats (heartbeat.interval.ms).</param>
/// <param name="MaxPollMs">How long the application may take between two polls (max.poll.interval.ms).</param>
public sealed record ConsumerGroupSettings(ImmutableArray<string> Topics, ImmutableArray<string> Assignors,
    string? Instance = null, int SessionTimeoutMs = 10_000, int HeartbeatMs = 3_000, int MaxPollMs = 300_000)
{
    /// <summary>Whether the consumer keeps its partitions during a rebalance, and gives up only the partitions that
    /// move to other members (KIP-429).</summary>
    public bool IsCooperative => Assignors is [Assignor.CooperativeSticky];
}
