using Partitions = System.Collections.Immutable.ImmutableSortedSet<Reference.Replication.Groups.TopicIdPartition>;

namespace Reference.Replication.Groups;

/// <summary>A member has sent ConsumerGroupHeartbeat. Each property that is null is unchanged since its last one.
/// </summary>
/// <param name="Member">The broker has chosen the id of a new member that sends none.</param>
/// <param name="Epoch">The member's epoch, or one of the constants of <see cref="MemberAssignment"/>.</param>
internal sealed record ConsumerHeartbeatReceived(long Token, string Group, string Member, int Epoch, long NowMs)
    : GroupRequest(Token, Group, NowMs)
{
    public string ClientId { get; init; } = "";

    public string ClientHost { get; init; } = "";

    public string? Instance { get; init; }

    public string? Rack { get; init; }

    public int? RebalanceTimeoutMs { get; init; }

    /// <summary>As <see cref="ConsumerMember.Sorted"/> returns them.</summary>
    public ImmutableArray<string>? Topics { get; init; }

    /// <summary>Empty ends a subscription by regular expression.</summary>
    public string? Regex { get; init; }

    /// <summary>The result of the <see cref="MatchRegex"/> that this heartbeat has waited for, if any.</summary>
    public MatchedTopics? Matched { get; init; }

    /// <summary>Why that search has failed, or null.</summary>
    public string? RegexError { get; init; }

    public string? Assignor { get; init; }

    /// <summary>The partitions that the member hasn't given up.</summary>
    public Partitions? Owned { get; init; }
}

/// <param name="Why">Explains an error.</param>
/// <param name="Assigned">Null if the member knows its partitions.</param>
internal sealed record ConsumerHeartbeatAnswer(GroupError Error, string? Why, string? Member, int Epoch,
    int HeartbeatIntervalMs, Partitions? Assigned) : GroupAnswer(Error)
{
    /// <summary>Kafka's INVALID_REGULAR_EXPRESSION, which no public response of a coordinator has.</summary>
    public const GroupError InvalidRegex = (GroupError)128;

    public static ConsumerHeartbeatAnswer Refused(GroupError error, string? why = null) =>
        new(error, why, null, 0, 0, null);
}

/// <summary>The broker must find the topics that a regular expression matches, of those that the sender of this step's
/// heartbeat may describe. It reports the input that <see cref="Found"/> or <see cref="Failed"/> returns.</summary>
/// <param name="Waiting">The heartbeat, if it can't be served without the result. Otherwise the search only refreshes
/// an earlier result, and the broker may skip it, because the next heartbeat asks again.</param>
internal sealed record MatchRegex(string Group, string Regex, ClusterFacts Facts, ConsumerHeartbeatReceived? Waiting)
    : GroupEffect
{
    public GroupInput Found(ImmutableArray<string> topics, long nowMs)
    {
        var matched = new MatchedTopics(topics, Facts.TopicsVersion, nowMs);
        return Waiting is null
            ? new RegexMatched(Group, Regex, matched, nowMs)
            : Waiting with { Matched = matched, NowMs = nowMs };
    }

    /// <summary>Returns null for a refresh, so the group keeps its topics.</summary>
    public GroupInput? Failed(string why, long nowMs) =>
        Waiting is null ? null : Waiting with { RegexError = why, NowMs = nowMs };
}

internal sealed record RegexMatched(string Group, string Regex, MatchedTopics Matched, long NowMs) : GroupInput;

/// <summary>The broker reports a change before the next request or <see cref="LogRead"/>. The coordinator keeps the
/// facts from one term to the next.</summary>
internal sealed record ClusterMetadataChanged(ClusterFacts Facts, long NowMs) : GroupInput;

/// <summary>What consumer groups need to know of the cluster.</summary>
/// <param name="TopicsVersion">Differs whenever the names of the topics do.</param>
/// <param name="Timeouts">Those of the groups that have settings of their own.</param>
internal sealed partial record ClusterFacts(ImmutableSortedDictionary<string, TopicShape> Topics, long TopicsVersion,
    ImmutableSortedDictionary<string, GroupTimeouts> Timeouts, ConsumerProtocolSettings Settings) : IFingerprinted
{
    public static readonly ClusterFacts None = new(Group.ByName<TopicShape>(), 0, Group.ByName<GroupTimeouts>(), new());

    public GroupTimeouts TimeoutsOf(string group) => Timeouts.GetValueOrDefault(group, Settings.Timeouts);

    public TopicIdPartition? Find(TopicPartition partition) =>
        Topics.TryGetValue(partition.Topic, out var topic) ? new(topic.Id, partition.Partition) : null;

    /// <summary>Leaves out the partitions of unknown topics.</summary>
    public Partitions Find(IEnumerable<TopicPartition> partitions) =>
        [.. partitions.Select(Find).OfType<TopicIdPartition>()];
}

internal readonly partial record struct TopicShape(TopicUuid Id, int Partitions) : IFingerprinted;

internal readonly partial record struct GroupTimeouts(int SessionMs, int HeartbeatIntervalMs) : IFingerprinted;

/// <summary>The broker's settings <c>group.consumer.*</c>.</summary>
internal sealed partial record ConsumerProtocolSettings : IFingerprinted
{
    public GroupTimeouts Timeouts { get; init; } = new(SessionMs: 45_000, HeartbeatIntervalMs: 5_000);

    public int MaxSize { get; init; } = int.MaxValue;

    /// <summary>The first is the default.</summary>
    public ImmutableArray<string> Assignors { get; init; } = [ServerAssignors.Uniform, ServerAssignors.Range];

    /// <summary>Whether a classic group with members can become a consumer group.</summary>
    public bool Upgrades { get; init; } = true;

    /// <summary>Whether a consumer group with only classic members becomes a classic group.</summary>
    public bool Downgrades { get; init; } = true;

    /// <summary>How long a change of ACLs may take to reach a subscription by regular expression.</summary>
    public int RegexRefreshMs { get; init; } = 600_000;
}
