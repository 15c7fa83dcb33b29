using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Step =
    Reference.Kernel.Step<Reference.Replication.Groups.CoordinatorState, Reference.Replication.Groups.GroupEffect>;

namespace Reference.Worlds.Zoo;

/// <summary>Bug E5: a member sends heartbeats only when it polls. So the coordinator removes a member that needs a long
/// time to process its records.</summary>
/// <remarks>Source: KIP-62.</remarks>
public class HeartbeatFromPoll(ConsumerGroupSettings settings) : GroupConsumer(settings)
{
    /// <inheritdoc/>
    protected override bool IsHeartbeatDue(ConsumerState s, long nowMs) =>
        s.PolledMs == nowMs && base.IsHeartbeatDue(s, nowMs);
}

/// <summary>Bug E6: a member sends heartbeats even if its application no longer polls. So the member keeps its
/// partitions forever without reading them.</summary>
/// <remarks>Source: KIP-62.</remarks>
public class BackgroundHeartbeatOnly(ConsumerGroupSettings settings) : GroupConsumer(settings)
{
    /// <inheritdoc/>
    protected override bool IsPollOverdue(ConsumerState s, long nowMs) => false;
}

/// <summary>Bug E7: the coordinator also accepts heartbeats from earlier generations of the group. So a member that
/// missed a rebalance never learns of the rebalance.</summary>
/// <remarks>Source: Kafka's group protocol.</remarks>
public class OldGenerationHeartbeats(GroupSettings settings) : Coordinator(settings)
{
    /// <inheritdoc/>
    protected override Step OnHeartbeatReceived(CoordinatorState s, HeartbeatReceived i) =>
        base.OnHeartbeatReceived(
            s, s.Groups.TryGetValue(i.Group, out var group) ? i with { Generation = group.Generation } : i);
}

/// <summary>Bug E8: the coordinator accepts a committed offset from any member. So a member that no longer owns a
/// partition can replace the partition's committed offset by a lower one.</summary>
/// <remarks>Source: Kafka's group protocol.</remarks>
public class StaleCommitAccepted(GroupSettings settings) : Coordinator(settings)
{
    /// <inheritdoc/>
    protected override Step OnCommitRequested(CoordinatorState s, CommitRequested i) =>
        base.OnCommitRequested(s, i with { Generation = -1 });

    /// <inheritdoc/>
    protected override GroupError? CommitError(Group? group, CommitRequested i) => null;
}

/// <summary>Bug E9: during a rebalance, the coordinator responds to a member's SyncGroup request with the member's old
/// assignment. As a result, two members can own the same partition.</summary>
/// <remarks>Source: Kafka's group protocol.</remarks>
public class AssignedTwice(GroupSettings settings) : Coordinator(settings)
{
    /// <inheritdoc/>
    protected override Step OnSyncRequested(CoordinatorState s, SyncRequested i) =>
        s.Groups.TryGetValue(i.Group, out var group) && group.Phase == GroupPhase.CompletingRebalance
            && i.Member != group.Leader && i.Generation == group.Generation
            && group.Members.TryGetValue(i.Member, out var member) && !member.Assignment.Bytes.IsEmpty
            ? new(s, [new Answer(i.Token, new SyncAnswer(GroupError.None, member.Assignment))])
            : base.OnSyncRequested(s, i);
}

/// <summary>Bug E10: the coordinator waits forever for a member that has received an id but never joined. So the
/// rebalance never ends.</summary>
/// <remarks>Source: KAFKA-9752.</remarks>
public class RebalanceStuck(GroupSettings settings) : Coordinator(settings)
{
    /// <inheritdoc/>
    protected override Step OnPendingDue(CoordinatorState s, Group group, SessionDue i, long until) => new(s, []);

    /// <inheritdoc/>
    protected override Step OnRebalanceDue(CoordinatorState s, RebalanceDue i) =>
        s.Groups.TryGetValue(i.Group, out var group) && !group.Pending.IsEmpty ? new(s, []) : base.OnRebalanceDue(s, i);
}

/// <summary>Bug E11: an outdated alarm ends a member's session, although the member has sent another heartbeat in time.
/// So the coordinator removes a healthy member.</summary>
/// <remarks>Source: textbooks on timers.</remarks>
public class EvictedByLateAlarm(GroupSettings settings) : Coordinator(settings)
{
    /// <inheritdoc/>
    protected override bool IsSessionExpired(Member member, long nowMs) => !member.IsWaiting;
}

/// <summary>Bug E12: a new coordinator responds before it has read its log. So a committed offset seems to be
/// missing.</summary>
/// <remarks>Source: KAFKA-5600.</remarks>
public class CoordinatorBeforeLoad(GroupSettings settings) : Coordinator(settings)
{
    /// <inheritdoc/>
    protected override GroupError? Refusal(CoordinatorState s, GroupRequest i) =>
        s.Phase == CoordinatorPhase.Loading ? null : base.Refusal(s, i);
}
