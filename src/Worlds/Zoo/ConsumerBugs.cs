using Reference.Replication;
using Reference.Replication.Groups;

namespace Reference.Worlds.Zoo;

/// <summary>Bug E28: a heartbeat counts as one with all fields only if it lists topics. So a member that subscribes by
/// a regular expression never learns what a lost response has said.</summary>
/// <remarks>KAFKA-16367 brought this condition, and Kafka's pull request 18061 extended it to expressions.</remarks>
internal class LostResponseNotRepeated : ConsumerGroups
{
    protected override bool MustTellPartitions(
        MemberAssignment before, MemberAssignment after, ConsumerHeartbeatReceived i) =>
        base.MustTellPartitions(before, after,
            i is { Topics: null, Epoch: > 0 } ? i with { RebalanceTimeoutMs = null } : i);
}

/// <summary>Bug E29: the epoch 0 of a known member is checked like any other, so it is fenced when it joins again.
/// </summary>
internal class FencesRejoiningMember : ConsumerGroups
{
    protected override GroupError? AdmissionError(
        ConsumerGroup g, string id, string? instance, ClusterFacts facts, bool takesOver) =>
        g.AssignmentOf(id) is { Epoch: > 0, PreviousEpoch: > 0 }
            ? GroupError.FencedMemberEpoch
            : base.AdmissionError(g, id, instance, facts, takesOver);
}

/// <summary>Bug E30: a full group refuses a restarted static member, whose former self takes up the place.</summary>
internal class FullGroupRefusesRestart : ConsumerGroups
{
    protected override GroupError? AdmissionError(
        ConsumerGroup g, string id, string? instance, ClusterFacts facts, bool takesOver) =>
        base.AdmissionError(g, id, instance: null, facts, takesOver)
        ?? base.AdmissionError(g, id, instance, facts, takesOver);
}

/// <summary>Bug E31: a commit needs the member's very epoch, which can rise while the commit is under way.</summary>
internal class CommitNeedsLatestEpoch : ConsumerGroups
{
    public override GroupError? CommitError(
        ConsumerGroup g, string id, int epoch, IEnumerable<TopicPartition> partitions, ClusterFacts facts) =>
        base.CommitError(g, id, epoch, partitions, facts)
        ?? (epoch < 0 || epoch == g.AssignmentOf(id).Epoch ? null : GroupError.StaleMemberEpoch);
}

/// <summary>A member that must revoke twice in a row frees its first partitions at once, although its epoch is still
/// good for a commit of them.</summary>
internal class FreesWithinEpoch : ConsumerGroups
{
    protected override MemberAssignment? Reconcile(
        ConsumerGroup g, string id, ImmutableSortedSet<TopicIdPartition>? owned) =>
        base.Reconcile(g, id, owned) is { } next
            ? next with { Revoking = next.Revoking.RemoveRange(g.AssignmentOf(id).Revoking.Keys) }
            : null;
}
