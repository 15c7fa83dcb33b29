using Step =
    Reference.Kernel.Step<Reference.Replication.Groups.CoordinatorState, Reference.Replication.Groups.GroupEffect>;

namespace Reference.Replication.Groups;

/// <summary>
/// The rules by which a group coordinator deletes committed offsets, when their topic is deleted or on an OffsetDelete
/// request.
/// </summary>
public partial class Coordinator
{
    /// <summary>
    /// Deletes the committed offsets of deleted topics. A coordinator that is still loading remembers the topics, and
    /// deletes their offsets when it has finished.
    /// </summary>
    [Rule("GROUP-TOPIC-1")]
    protected virtual Step OnTopicsDeleted(CoordinatorState s, TopicsDeleted i) => s.Phase switch
    {
        CoordinatorPhase.Idle => new(s, [], Ignored: "the coordinator is not active"),
        CoordinatorPhase.Loading => new(s with { DeletedTopics = s.DeletedTopics.Union(i.Topics) }, []),
        _ => Forget(s, (topic, _) => i.Topics.Contains(topic)),
    };

    /// <summary>
    /// The broker has looked up the current ids of some topics. Deletes the offsets of earlier topics with the same
    /// names, because the coordinators may have missed the deletion of those topics.
    /// </summary>
    [Rule("GROUP-TOPIC-2")]
    protected virtual Step OnTopicsFound(CoordinatorState s, TopicsFound i) => s.Phase == CoordinatorPhase.Active
        ? Forget(s, (topic, offset) =>
            offset.TopicId is { } old && i.Topics.TryGetValue(topic, out var found) && old.Precedes(found))
        : new(s, [], Ignored: "the coordinator is not active");

    /// <summary>
    /// Deletes the matching offsets of all groups, including commits in flight. Unlike other changes, the deletion
    /// takes effect before it is in the log, because the topic may be recreated at any moment.
    /// </summary>
    private Step Forget(CoordinatorState s, Func<string, CommittedOffset, bool> isVoid)
    {
        var gone = s.AllOffsets().Where(o => isVoid(o.Partition.Topic, o.Offset))
            .GroupBy(o => o.Group, o => o.Partition, StringComparer.Ordinal);
        return new Step(s, [])
            .ThenEach(gone, (after, group) => Forget(after, group.Key, [.. group.Distinct().Order()]));
    }

    private Step Forget(CoordinatorState s, string name, ImmutableArray<TopicPartition> partitions)
    {
        var next = Supersede(s, name, partitions);
        foreach (var (number, pending) in s.Appends.Where(append => append.Value.Group == name))
            next = next with
            {
                Appends = next.Appends.SetItem(number, pending switch
                {
                    StoreOffsets p => p with { Offsets = p.Offsets.RemoveRange(partitions) },
                    StorePendingOffsets p => p with { Offsets = p.Offsets.RemoveRange(partitions) },
                    _ => pending,
                }),
            };
        var group = s.Groups.GetValueOrDefault(name);
        if (group is not null) next = next.With(group = group with { Offsets = group.Offsets.RemoveRange(partitions) });
        if (group is { Deleting: true }) return new(next, []);

        // The group stays until the next check of retention, so that a script can delete it after its topics.
        return Expire(next, name, partitions, isLast: false);
    }

    /// <summary>Handles OffsetDelete. Offsets of topics to which a member is subscribed aren't deleted.</summary>
    [Rule("GROUP-DELETE-2")]
    protected virtual Step OnOffsetDeletionRequested(CoordinatorState s, OffsetDeletionRequested i)
    {
        if (!s.Groups.TryGetValue(i.Group, out var group)) return Refuse(s, i, GroupError.GroupIdNotFound);
        if (!group.Members.IsEmpty && group.ProtocolType != "consumer") return Refuse(s, i, GroupError.NonEmptyGroup);

        var subscriptions = group.Kind.TopicsInUse(group).ToList();
        ImmutableArray<string> inUse = [.. i.Partitions.Select(p => p.Topic).Distinct()
            .Where(topic => subscriptions.Exists(topics => topics?.Contains(topic) ?? true))];
        var kept = inUse.ToImmutableSortedSet(StringComparer.Ordinal);
        ImmutableArray<TopicPartition> free = [.. i.Partitions.Where(p => !kept.Contains(p.Topic)).Distinct()];
        return free.IsEmpty
            ? new(s, [new Answer(i.Token, new OffsetDeletionAnswer(GroupError.None, inUse))])
            : Append(s, new StoreOffsetDeletion(i.Group, i.Token, free, inUse), [.. TombstonesOf(i.Group, free)]);
    }

    private static Step OnOffsetDeletionStored(CoordinatorState s, Group? group, StoreOffsetDeletion p) => new(
        group is null ? s : s.With(group with { Offsets = group.Offsets.RemoveRange(p.Offsets) }),
        [new Answer(p.Token, new OffsetDeletionAnswer(GroupError.None, p.TopicsInUse))]);
}
