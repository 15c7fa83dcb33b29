using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>
/// The part of the controller that rewrites topic znodes, to store topic ids and reassignments ("moves").
/// </summary>
/// <remarks>
/// One transaction updates the topic's znode, the states of its reassigned partitions and
/// <c>/admin/reassign_partitions</c>, so the next controller never finds a half-applied step.
/// </remarks>
public partial class Controller
{
    /// <summary>
    /// Limits the writes in flight. Leader elections use the same ZooKeeper connection, and must not queue behind the
    /// updates of thousands of topics. The next ones start together, so that they share the ensemble's flushes.
    /// </summary>
    private const int MaxWritesAhead = 256, RefillBelow = 32;

    private Step ChangeTopics(ControllerState s)
    {
        var step = DropRefusedTargets(s);
        if (s.Unsettled.IsEmpty || s.Writes.Count >= RefillBelow || step.State.Targets is not { } stored) return step;
        var listed = stored.Targets.Keys.GroupBy(p => p.Topic)
            .ToImmutableSortedDictionary(t => t.Key, t => t.ToImmutableArray(), StringComparer.Ordinal);
        foreach (var name in s.Unsettled)
        {
            if (step.State.Targets is null || step.State.Writes.Count >= MaxWritesAhead) break;
            step = step.Then(s => ChangeTopic(s, name, listed.GetValueOrDefault(name, [])));
        }
        return step;
    }

    /// <summary>Writes a topic's znode if it must change. <paramref name="listed"/> are the topic's partitions in
    /// <c>/admin/reassign_partitions</c>.</summary>
    private Step ChangeTopic(ControllerState s, string name, ImmutableArray<PartitionId> listed)
    {
        var settled = s with { Unsettled = s.Unsettled.Remove(name) };
        if (s.Topics.GetValueOrDefault(name) is not { Deleting: false, IsDenied: false } topic) return Done(settled);
        if (topic is not { Assignment: { } assignment, IsChanging: false }) return Done(s);
        if (s.Writes.Any(w => w is GrowTopic grow && grow.Topic == name)) return Done(s);

        var wishes = topic.Wishes.ToLookup(w => w.Target.Partition);
        var due = wishes.Select(w => w.Key).Order().Union(listed)
            .Union(assignment.Moves.Keys.Union(assignment.Leftovers.Keys).Select(p => new PartitionId(name, p)))
            .Where(id => IsAssigned(s, id));
        Sequence<PartitionId> moved = [], ended = [];
        Sequence<MoveWish> granted = [];
        Sequence<(int, Placement)> placed = [];
        foreach (var id in due.Where(id => IsAtRest(s, id)))
        {
            if (moved.Count == settings.PartitionsPerWrite) break;
            var (wish, entry) = (wishes[id].FirstOrDefault(), s.Targets!.Targets.GetValueOrDefault(id));
            var (before, after) = (PlacementOf(s, id), NextPlacement(s, id, wish?.Target ?? entry));
            if (entry is not null && (wish is not null || after.Move is null)) ended = ended.Add(id);
            if (wish is not null) granted = granted.Add(wish);
            if (!after.IsSameAs(before)) placed = placed.Add((id.Partition, after));
            // The end of a move changes no replica if it only adds some, but their leader must count them from now on.
            if (!after.Replicas.SequenceEqual(before.Replicas) || (before.Move is not null && after.Move is null))
                moved = moved.Add(id);
        }
        if (assignment.Id == topic.Id && placed.IsEmpty && granted.IsEmpty && ended.IsEmpty)
            return Done(due.All(id => IsAtRest(s, id)) ? settled : s);
        var next = assignment.With(placed) with { Id = topic.Id };
        return WriteTopic(s, new(name, next, Moved: [.. moved], Wishes: [.. granted]), !listed.IsEmpty, [.. ended]);
    }

    /// <summary>
    /// Schedules a check of each topic with a reassigning partition whose state may have changed, because a new leader
    /// or ISR can complete the reassignment.
    /// </summary>
    private static ControllerState RecheckMoves(ControllerState s) => s with
    {
        Unsettled = s.Unsettled.Union(s.ToCheck
            .Where(id => s.Topics[id.Topic].Assignment!.Moves.ContainsKey(id.Partition)).Select(id => id.Topic)),
    };

    /// <summary>Writes a topic's znode and the states of its reassigned partitions in one transaction.</summary>
    /// <param name="s">The controller's state.</param>
    /// <param name="change">The change of the topic's znode.</param>
    /// <param name="isListed">Whether <c>/admin/reassign_partitions</c> lists a partition of the topic.</param>
    /// <param name="ended">The entries of that znode that are complete, or superseded by a client's request.</param>
    [Rule("CTRL-ID-1"), Rule("CTRL-MOVE-5")]
    private Step WriteTopic(
        ControllerState s, AssignmentChange change, bool isListed, ImmutableArray<PartitionId> ended)
    {
        ImmutableArray<PartitionChange> states =
        [
            .. from id in change.Moved
               where s.Partitions[id].State is not null
               let state = StateOn(s, id, change.Assignment.Partitions[id.Partition])
               select new PartitionChange(id, state, NeedsNewEpoch: false, WantsPreferred: false, [], []),
        ];
        var operations = states.Select(c => WriteOf(s, c))
            .Append(new SetEntry(MetadataKey.Topic(change.Topic), change.Assignment, s.Topics[change.Topic].Version));
        if (isListed) operations = operations.Append(Without(s.Targets!, ended));

        var next = WithTopic(ended.IsEmpty ? s : s with { Targets = null }, change.Topic,
            topic => topic with { IsChanging = true, Wishes = [.. topic.Wishes.Except(change.Wishes)] });
        next = change.Moved.Aggregate(next, (s, id) => WithPartition(s, id, view => view with { IsWriting = true }));
        return Commit(next, new ChangeLeaders(states) { Topic = change }, operations);
    }

    private static ControllerState AfterTopicChanged(ControllerState s, AssignmentChange change)
    {
        s = change.Wishes.Aggregate(s, (s, w) => EndPartition(s, w.Call, new(w.Target.Partition, ErrorCode.None)));
        if (s.Topics.GetValueOrDefault(change.Topic)?.Assignment is not { } before) return s;
        var after = change.Assignment;
        s = WithTopic(s, change.Topic, t => t with { Assignment = after, Version = t.Version + 1, IsChanging = false });
        foreach (var p in before.Leftovers.Keys)
            s = WithPartition(s, new(change.Topic, p),
                view => view with { Emptied = BrokerSet.Of(view.Emptied.Where(after.LeftoversOf(p).Contains)) });
        foreach (var id in change.Moved.Where(s.Partitions.ContainsKey))
            s = WithPartition(s with { ToCheck = s.ToCheck.Add(id) }, id,
                view => view with { Replicas = after.Partitions[id.Partition], IsWriting = false });
        return s;
    }

    /// <summary>
    /// Sends StopReplica with deletion to the brokers that a stored reassignment has removed from their partitions.
    /// </summary>
    private ControllerState Dismiss(ControllerState s, AssignmentChange change) =>
        change.Moved.Where(s.Partitions.ContainsKey).Aggregate(s, (s, id) => Dismissed(s, id).Aggregate(s,
            (s, broker) => Post(s, broker, outbox => outbox.WithStop(DeleteOrder(id, s.Partitions[id])))));

    /// <summary>
    /// The write of a topic's znode and partition states has hit a version conflict, usually because a leader has
    /// changed an ISR. The controller rereads the znodes, and decides again.
    /// </summary>
    private Step OnTopicChangeRefused(ControllerState s, ChangeLeaders m, AssignmentChange change, int failedIndex)
    {
        s = s.Topics.ContainsKey(change.Topic)
            ? WithTopic(s, change.Topic, topic => topic with { Wishes = [.. change.Wishes, .. topic.Wishes] })
            : change.Wishes.Aggregate(s, (s, w) => EndPartition(s, w.Call, UnknownPartition(w.Target.Partition)));
        return TakeBack(s, m, change, failedIndex).Then(s => Read(s, [MetadataKey.Topic(change.Topic)]));
    }

    private Step OnTopicChangeDenied(ControllerState s, ChangeLeaders m, AssignmentChange change, string why)
    {
        foreach (var wish in change.Wishes.Concat(s.Topics.GetValueOrDefault(change.Topic)?.Wishes ?? []))
            s = EndPartition(s, wish.Call,
                new(wish.Target.Partition, ErrorCode.UnknownServerError, $"The controller can't write: {why}."));
        s = WithTopic(s, change.Topic, topic => topic with { Wishes = [], IsChanging = false, IsDenied = true });
        return TakeBack(s, m, change, failedIndex: m.Changes.Length);
    }

    private Step TakeBack(ControllerState s, ChangeLeaders m, AssignmentChange change, int failedIndex)
    {
        foreach (var id in change.Moved.Where(s.Partitions.ContainsKey))
            s = WithPartition(s, id, view => view with { IsWriting = false });
        return OnLeadersRefused(s with { Targets = null }, m, failedIndex)
            .Then(s => ReadWatched(s, MetadataKey.Reassignments));
    }

    private static ControllerState AfterTargetsRead(ControllerState s, MetadataNode? node)
    {
        if (!s.IsController) return s;
        if (node is null) return s with { Targets = StoredTargets.None };
        var targets = ((TargetList)node.Value).Targets.DistinctBy(t => t.Partition)
            .ToImmutableSortedDictionary(t => t.Partition, t => t);
        return s with
        {
            Targets = new(targets, node.Version),
            Unsettled = s.Unsettled.Union(targets.Keys.Select(p => p.Topic)),
        };
    }

    /// <summary>
    /// Removes invalid reassignments from <c>/admin/reassign_partitions</c>. An entry stays if the controller knows
    /// that its topic exists, but hasn't read the topic's znode yet.
    /// </summary>
    [Rule("CTRL-MOVE-7")]
    private Step DropRefusedTargets(ControllerState s)
    {
        if (s.Targets is not { Version: >= 0 } stored) return Done(s);
        var refused = stored.Targets.Values.Select(target => s.Topics.GetValueOrDefault(target.Partition.Topic) switch
        {
            { Assignment: null } => null,
            { IsDenied: true } => new PartitionOutcome(
                target.Partition, ErrorCode.UnknownServerError, "The controller can't write the topic's znode."),
            _ => RefuseMove(s, target),
        }).OfType<PartitionOutcome>().ToImmutableArray();
        if (refused.IsEmpty && !stored.Targets.IsEmpty) return Done(s);
        return Commit(s with { Targets = null }, new RemoveNotifications(MetadataKey.Reassignments),
                [Without(stored, [.. refused.Select(r => r.Partition)])])
            .Then([.. refused.Select(r => new ReportRefusedMove(r))]);
    }

    /// <summary>
    /// Returns the operation that removes entries from <c>/admin/reassign_partitions</c>, or deletes the znode if no
    /// entry is left. The operation fails if the znode has changed since it was read.
    /// </summary>
    [Rule("CTRL-MOVE-7")]
    private static MetadataOperation Without(StoredTargets stored, ImmutableArray<PartitionId> ended)
    {
        var (key, left) = (MetadataKey.Reassignments, stored.Targets.RemoveRange(ended));
        if (left.IsEmpty) return new RemoveEntry(key, stored.Version);
        return ended.IsEmpty
            ? new CheckVersion(key, stored.Version)
            : new SetEntry(key, new TargetList([.. left.Values]), stored.Version);
    }

    private static ControllerState WithTopic(ControllerState s, string name, Func<TopicView, TopicView> change) =>
        s.Topics.TryGetValue(name, out var topic)
            ? s with { Topics = s.Topics.SetItem(name, change(topic)), Unsettled = s.Unsettled.Add(name) }
            : s;

    private static ControllerState WithPartition(
        ControllerState s, PartitionId id, Func<PartitionView, PartitionView> change) =>
        s.Partitions.TryGetValue(id, out var view) ? s with { Partitions = s.Partitions.SetItem(id, change(view)) } : s;
}
