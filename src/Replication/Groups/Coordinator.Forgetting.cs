using Step =
    Reference.Kernel.Step<Reference.Replication.Groups.CoordinatorState, Reference.Replication.Groups.GroupEffect>;

namespace Reference.Replication.Groups;

/// <summary>The rules by which a coordinator deletes single offsets: because their topic is gone, or on
/// request.</summary>
public partial class Coordinator
{
    /// <summary>Topics have been deleted, so their offsets go. A coordinator that is still reading its log remembers
    /// the topics until it knows all offsets.</summary>
    [Rule("GROUP-TOPIC-1")]
    protected virtual Step OnTopicsDeleted(CoordinatorState s, TopicsDeleted i) => s.Phase switch
    {
        CoordinatorPhase.Idle => new(s, [], Ignored: "the coordinator is not active"),
        CoordinatorPhase.Loading => new(s with { DeletedTopics = s.DeletedTopics.Union(i.Topics) }, []),
        _ => Forget(s, (topic, _) => i.Topics.Contains(topic)),
    };

    /// <summary>The broker has looked up which topics bear some names. Offsets for earlier topics with these names go,
    /// because no coordinator may have heard of their deletion.</summary>
    [Rule("GROUP-TOPIC-2")]
    protected virtual Step OnTopicsFound(CoordinatorState s, TopicsFound i) => s.Phase == CoordinatorPhase.Active
        ? Forget(s, (topic, offset) =>
            offset.TopicId is { } old && i.Topics.TryGetValue(topic, out var found) && old.Precedes(found))
        : new(s, [], Ignored: "the coordinator is not active");

    /// <summary>Deletes offsets of all groups, including those that are still being written. Unlike other changes, this
    /// one takes effect before it is in the log, because the topic may be created again at any moment.</summary>
    private Step Forget(CoordinatorState s, Func<string, CommittedOffset, bool> isVoid)
    {
        var gone = s.AllOffsets().Where(o => isVoid(o.Partition.Topic, o.Offset))
            .GroupBy(o => o.Group, o => o.Partition, StringComparer.Ordinal);
        var step = new Step(s, []);
        foreach (var group in gone)
            step = step.Then(after => Forget(after, group.Key, [.. group.Distinct().Order()]));
        return step;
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

        var isLast = group is { Phase: GroupPhase.Empty, Offsets.IsEmpty: true, Pending.IsEmpty: true }
            && !s.IsAppending(name);
        return Expire(next, name, partitions, isLast);
    }

    /// <summary>An administrator deletes some offsets of a group. Offsets of topics that a member reads stay.</summary>
    [Rule("GROUP-DELETE-2")]
    protected virtual Step OnOffsetDeletionRequested(CoordinatorState s, OffsetDeletionRequested i)
    {
        if (!s.Groups.TryGetValue(i.Group, out var group)) return Refuse(s, i, GroupError.GroupIdNotFound);
        if (!group.Members.IsEmpty && group.ProtocolType != "consumer") return Refuse(s, i, GroupError.NonEmptyGroup);

        var subscriptions = group.Members.Values.SelectMany(m => m.Protocols)
            .Select(p => SubscribedTopics.Of(group, p.Metadata)).ToList();
        ImmutableArray<string> inUse = [.. i.Partitions.Select(p => p.Topic).Distinct()
            .Where(topic => subscriptions.Exists(topics => topics?.Contains(topic) ?? true))];
        ImmutableArray<TopicPartition> free = [.. i.Partitions.Where(p => !inUse.Contains(p.Topic)).Distinct()];
        return free.IsEmpty
            ? new(s, [new Answer(i.Token, new OffsetDeletionAnswer(GroupError.None, inUse))])
            : Append(s, new StoreOffsetDeletion(i.Group, i.Token, free, inUse), [.. TombstonesOf(i.Group, free)]);
    }

    private static Step OnOffsetDeletionStored(CoordinatorState s, Group? group, StoreOffsetDeletion p) => new(
        group is null ? s : s.With(group with { Offsets = group.Offsets.RemoveRange(p.Offsets) }),
        [new Answer(p.Token, new OffsetDeletionAnswer(GroupError.None, p.TopicsInUse))]);
}
