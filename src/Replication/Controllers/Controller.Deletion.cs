using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>The rules by which the controller deletes topics. First the brokers delete a topic's data, and then the
/// controller deletes the topic's znodes.</summary>
public partial class Controller
{
    /// <summary>A tool can write any number of made-up brokers into an assignment, but the write that removes the
    /// topic must fit into the ensemble's limit.</summary>
    private const int MaxMissedDeletionsPerTopic = 1000;

    /// <summary>Starts the deletion of each topic that a client wants to delete. When the brokers have deleted its
    /// data, the controller deletes the topic's znodes.</summary>
    private Step RunDeletions(ControllerState s, Input input)
    {
        // A request without a topic must go at once, or it would delete the next topic of that name.
        var mayWait = input is not (Listed { Folder.Kind: MetadataKind.Deletions } or CreateTopics);
        if (s.Deletions.IsEmpty || (mayWait && PutsOffScan(s, input, s.Deletions.Count))) return Done(s);
        var mayBeDone = SkipQueued(s.Deletions, s.Deletions.Count, AwaitedOutboxes(s))
            .Except(s.Writes.OfType<RemoveTopic>().Select(w => w.Topic)).ToImmutableSortedSet(StringComparer.Ordinal);
        return Done(s).ThenEach(s.Deletions, (next, name) =>
        {
            var topic = s.Topics.GetValueOrDefault(name);
            if (topic is null || !settings.DeleteTopics) return DropDeletionRequest(next, name);
            if (topic is { Deleting: false, Assignment: not null, IsChanging: false, Wishes.IsEmpty: true }
                && PartitionsOf(s, name).All(p => p.View.IsLoaded) && CanAbandonMoves(s, name))
                return Done(StartDeletion(next, name));
            if (!topic.Deleting || !mayBeDone.Contains(name) || !IsDeleted(s, name)) return Done(next);
            return CommitDeletion(next, name,
            [
                MetadataKey.Topic(name), MetadataKey.TopicSettings(name), MetadataKey.Deletion(name),
                .. MissedDeletions(s, name),
            ]);
        });
    }

    /// <summary>A deletion stops a topic's moves for good. So if the deletion would have to wait for one of a
    /// move's brokers, the move finishes first: it may be draining that broker.</summary>
    [Rule("CTRL-MOVE-8")]
    private static bool CanAbandonMoves(ControllerState s, string name) =>
        PartitionsOf(s, name).Where(p => s.Topics[name].Assignment!.Moves.ContainsKey(p.Id.Partition))
            .All(p => p.View.Replicas.All(broker => CanDeleteLater(s, name, broker)));

    /// <summary>Discards a request to delete a topic, because the topic doesn't exist or <c>delete.topic.enable</c> is
    /// false.</summary>
    private Step DropDeletionRequest(ControllerState s, string name) =>
        Commit(s with { Deletions = s.Deletions.Remove(name) }, new RemoveNotifications(MetadataKey.Deletions),
            [new RemoveEntry(MetadataKey.Deletion(name))]);

    /// <summary>Starts the deletion of a topic. The controller commands all replicas to delete their data, and no
    /// longer chooses leaders for the topic's partitions.</summary>
    [Rule("CTRL-DELETE-1")]
    protected virtual ControllerState StartDeletion(ControllerState s, string name)
    {
        s = s with { Topics = s.Topics.SetItem(name, s.Topics[name] with { Deleting = true }) };
        foreach (var (id, view) in PartitionsOf(s, name))
        {
            var deleting = view with { Undeleted = BrokerSet.Of(view.Replicas) };
            s = AnnounceDeletion(s with { Partitions = s.Partitions.SetItem(id, deleting) }, id, view);
            foreach (var replica in view.Replicas)
                s = Post(s, replica, outbox => outbox.WithStop(DeleteOrder(id, view)));
        }
        return s;
    }

    private static ControllerState AnnounceDeletion(ControllerState s, PartitionId id, PartitionView view)
    {
        var epoch = view.State?.LeaderEpoch ?? LeaderEpoch.None;
        var deleted = new PartitionState(
            PartitionOrder.DeletedLeader, epoch, BrokerSet.Empty, BrokerSet.Empty, s.Epoch, view.State?.Version ?? 0);
        return QueueMetadata(s, new(id, deleted, view.Replicas, IsNew: false));
    }

    private static StopOrder DeleteOrder(PartitionId id, PartitionView view) =>
        new(id, view.State?.LeaderEpoch ?? LeaderEpoch.None, Delete: true);

    private ControllerState AfterStopReplica(ControllerState s, Answered m, StopReplica request)
    {
        var refused = m.Partitions.Where(p => p.Error is not (ErrorCode.None or ErrorCode.UnknownTopicOrPartition))
            .Select(p => p.Partition).ToImmutableSortedSet();
        foreach (var stop in request.Partitions)
        {
            if (!stop.Delete || refused.Contains(stop.Partition)) continue;
            if (!s.Partitions.TryGetValue(stop.Partition, out var view)) continue;
            var confirmed = view with { Undeleted = view.Undeleted.Remove(m.Broker) };
            if (Dismissed(s, stop.Partition).Contains(m.Broker))
            {
                confirmed = confirmed with { Emptied = view.Emptied.Add(m.Broker) };
                s = s with { Unsettled = s.Unsettled.Add(stop.Partition.Topic) };
            }
            s = s with { Partitions = s.Partitions.SetItem(stop.Partition, confirmed) };
        }
        return s;
    }

    /// <summary>Returns whether the brokers have deleted a topic's data and removed it from their metadata, except for
    /// those that can catch up later.</summary>
    [Rule("CTRL-DELETE-2")]
    protected virtual bool IsDeleted(ControllerState s, string name) =>
        PartitionsOf(s, name).All(p => !p.View.IsWriting && p.View.Undeleted.All(b =>
            CanDeleteLater(s, name, b) && !(s.Brokers.ContainsKey(b) && IsAwaited(s, b))))
        && !AwaitedOutboxes(s).Any(o => o.Concerns(name));

    /// <summary>A legacy broker could take its old logs for those of a new topic. A broker outside the roster is either
    /// a mistyped id or a legacy broker, which recognizes an old log only by a derived topic id (LOG-ID-1).</summary>
    [Rule("CTRL-DELETE-2")]
    private static bool CanDeleteLater(ControllerState s, string name, BrokerId broker) =>
        s.Roster is { } roster && !roster.Legacy.Contains(broker) && !s.Topics[name].IsDenied
        && (roster.Known.Contains(broker) || s.Topics[name].Id.IsDerived);

    /// <summary>Returns whether every deletion waits for a registered broker.</summary>
    private bool IsAwaited(ControllerState s, BrokerId broker) =>
        s.Roster is not { } roster || roster.Legacy.Contains(broker) || !roster.Known.Contains(broker)
        || (IsLive(s, broker) && !Silent(s).Contains(broker));

    private IEnumerable<Outbox> AwaitedOutboxes(ControllerState s) =>
        s.Outboxes.Where(o => IsAwaited(s, o.Key)).Select(o => o.Value);

    /// <summary>Returns a znode for each broker that may still have a log of a deleted topic.</summary>
    [Rule("CTRL-DELETE-5")]
    protected virtual ImmutableArray<MetadataKey> MissedDeletions(ControllerState s, string name) =>
        s.Roster is not { } roster || s.Topics[name].IsDenied ? [] :
        [
            .. PartitionsOf(s, name).SelectMany(p => p.View.Undeleted.Union(Dismissed(s, p.Id))).Distinct()
                .OrderByDescending(roster.Known.Contains).Take(MaxMissedDeletionsPerTopic)
                .Select(new MissedDeletion(name, s.Topics[name].Id).KeyFor),
        ];

    private Step CommitDeletion(ControllerState s, string name, ImmutableArray<MetadataKey> entries) =>
        Commit(s, new RemoveTopic(name, entries), entries.Select(MetadataOperation (key) =>
            key.Kind == MetadataKind.MissedDeletion
                ? new CreateEntry(key, EmptyEntry.Instance)
                : new RemoveEntry(key)));

    /// <summary>The controller couldn't delete a topic's znodes, because one of these znodes doesn't exist. The
    /// controller tries again without the missing znode, unless it has meanwhile seen the topic go. Otherwise a later
    /// try could hit a new topic with the same name.</summary>
    private Step OnRemovalRefused(ControllerState s, RemoveTopic m, int failedIndex) =>
        !IsBeingDeleted(s, m.Topic) ? Done(s)
        : m.Entries.Length == 1 ? OnRemoved(s, m.Topic)
        : CommitDeletion(s, m.Topic, m.Entries.RemoveAt(failedIndex));

    private static bool IsBeingDeleted(ControllerState s, string name) =>
        s.Topics.GetValueOrDefault(name) is { Deleting: true };

    private static Step OnRemoved(ControllerState s, string name) =>
        DropTopic(s with { Deletions = s.Deletions.Remove(name) }, name);

    /// <summary>Makes the controller forget a topic whose znode has disappeared. ZooKeeper may still have a separate
    /// znode that requests the topic's deletion. The controller keeps track of that second znode, in order to remove it
    /// later.</summary>
    private static Step DropTopic(ControllerState s, string name)
    {
        if (!s.Topics.TryGetValue(name, out var topic)) return Done(s);
        foreach (var (id, view) in PartitionsOf(s, name))
        {
            if (!topic.Deleting) s = AnnounceDeletion(s, id, view);
            s = s with { Partitions = s.Partitions.Remove(id), ToCheck = s.ToCheck.Remove(id) };
        }
        s = topic.Wishes.Aggregate(s, (s, wish) => EndPartition(s, wish.Call, UnknownPartition(wish.Target.Partition)));
        // A wide request may not look at its topics again before this one is created anew.
        foreach (var (id, call) in s.Calls)
            if (call is TopicsCall { Action: TopicsAction.Delete })
                s = EndTopic(s, id, new(name, ErrorCode.None)).State;
        return Done(s with { Topics = s.Topics.Remove(name), Unsettled = s.Unsettled.Remove(name) });
    }

    private static ImmutableArray<(PartitionId Id, PartitionView View)> PartitionsOf(ControllerState s, string topic)
    {
        var count = s.Topics.GetValueOrDefault(topic)?.Assignment?.Partitions.Length ?? 0;
        var found = ImmutableArray.CreateBuilder<(PartitionId, PartitionView)>(count);
        for (var p = 0; p < count; p++)
            if (s.Partitions.TryGetValue(new(topic, p), out var view)) found.Add((new(topic, p), view));
        return found.DrainToImmutable();
    }
}
