using System.Globalization;
using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>The part of the controller that handles messages from ZooKeeper: watch events, read results and write
/// results.</summary>
public partial class Controller
{
    private const int NotificationsPerRound = 200;

    private Step OnChanged(ControllerState s, MetadataKey key)
    {
        if (key.Kind == MetadataKind.Controller) return OnControllerChanged(s);
        if (!s.IsController) return Ignore(s, "this broker is not the controller");
        return key.Kind switch
        {
            MetadataKind.Brokers or MetadataKind.Topics or MetadataKind.Deletions or MetadataKind.IsrChanges
                or MetadataKind.PreferredElection or MetadataKind.Reassignments or MetadataKind.DiskFailures =>
                ReadWatched(s, key),
            MetadataKind.Topic or MetadataKind.TopicSettings when s.Topics.ContainsKey(key.Name) => ReadWatched(s, key),
            _ => Ignore(s, "the controller no longer watches this znode"),
        };
    }

    private Step OnListed(ControllerState s, Listed m)
    {
        if (s.StaleReads > 0)
            return Ignore(s with { StaleReads = s.StaleReads - 1 }, "the read began before the last election");
        var next = s with { PendingReads = s.PendingReads - 1 };
        return m.Folder.Kind switch
        {
            MetadataKind.Brokers => OnBrokersListed(next, m.Names),
            MetadataKind.Topics => OnTopicsListed(next, m.Names),
            MetadataKind.Deletions => Done(next with { Deletions = next.Deletions.Clear().Union(m.Names) }),
            MetadataKind.IsrChanges => OnIsrChangesListed(next, m.Names),
            MetadataKind.DiskFailures => OnDiskFailuresListed(next, m.Names),
            _ => Ignore(next, "the controller lists no such folder"),
        };
    }

    private Step OnFound(ControllerState s, Found m)
    {
        if (s.StaleReads > 0)
            return Ignore(s with { StaleReads = s.StaleReads - 1 }, "the read began before the last election");
        var next = s with { PendingReads = s.PendingReads - 1 };
        return m.Entries[0].Key.Kind switch
        {
            MetadataKind.ControllerEpoch =>
                OnControllerRead(next, m.Entries[0].Node, m.Entries[1].Node, m.Entries[2].Node),
            MetadataKind.Broker => OnBrokersRead(next, m.Entries),
            MetadataKind.Topic or MetadataKind.TopicSettings => OnTopicsRead(next, m.Entries),
            MetadataKind.Partition => OnStatesRead(next, m.Entries),
            MetadataKind.IsrChange => OnIsrChangesRead(next, m.Entries),
            MetadataKind.ProducerIds => OnReservationRead(next, m.Entries[0].Node),
            MetadataKind.PreferredElection or MetadataKind.Reassignments => OnRequestsRead(next, m.Entries),
            _ => Ignore(next, "the controller reads no such znode"),
        };
    }

    private Step OnWrote(ControllerState s, Wrote m)
    {
        var pending = s.Writes[0];
        var next = s with { Writes = s.Writes.RemoveFirst(1) };
        if (pending is StaleWrite) return Ignore(next, "the write began before the last election");
        if (next.IsController && m.Error != MetadataError.None && m.FailedIndex < Fence(next).Length)
            return StepDown(next, "a later controller has been elected");
        return m.Error == MetadataError.None ? OnWriteSucceeded(next, pending) : OnWriteFailed(next, pending, m);
    }

    private Step OnWriteSucceeded(ControllerState s, PendingWrite pending) => pending switch
    {
        BecomeController m => OnElected(s, m.Epoch, m.EpochVersion),
        RemoveController => WatchController(s with { Reach = s.Reach with { Controller = BrokerSet.Empty } }),
        ChangeLeaders { Topic: { } topic } m =>
            OnLeadersChanged(AfterTopicChanged(s, topic), m).Then(s => Done(Dismiss(s, topic))),
        ChangeLeaders m => OnLeadersChanged(s, m),
        CreateTopic m => AddTopics(s, [m.Topic]),
        CreateTogether m => AddTopics(s, m.Topics.Select(topic => topic.Topic)),
        RemoveTopic m => OnRemoved(s, m.Topic),
        ClearLossReport m => OnReportCleared(s, m),
        ReserveIds m => OnIdsReserved(s, m),
        _ => Done(s),           // a watch reports the result
    };

    private Step OnWriteFailed(ControllerState s, PendingWrite pending, Wrote m) => pending switch
    {
        BecomeController or RemoveController => WatchController(s),
        ChangeLeaders { Topic: { } topic } p => OnTopicChangeRefused(s, p, topic, m.FailedIndex - Fence(s).Length),
        ChangeLeaders p => OnLeadersRefused(s, p, m.FailedIndex - Fence(s).Length),
        CreateTopic p => OnTopicRefused(s, p, m),
        CreateTogether p => CreateEach(s, p.Topics),
        GrowTopic p => EndTopic(s, p.Call,
            new(p.Topic, ErrorCode.InvalidRequest, "Another request changed the topic at the same time. Try again.")),
        RequestDeletion p => m.Error == MetadataError.NodeExists
            ? Done(s)
            : EndTopic(s, p.Call, new(p.Topic, ErrorCode.UnknownTopicOrPartition)),
        RemoveTopic p => OnRemovalRefused(s, p, m.FailedIndex - Fence(s).Length),
        RemoveNotifications p => ReadWatched(s, p.From),
        ClearLossReport => ReadWatched(s, MetadataKey.Brokers),
        ReserveIds => Read(s, [MetadataKey.ProducerIds]),
        _ => Done(s),
    };

    /// <summary>
    /// ZooKeeper has denied a request, for example because of an ACL. If the write was for a client, the client gets
    /// the error. If the controller can't work without the request, it resigns and runs for election again later.
    /// </summary>
    [Rule("CTRL-STORE-2")]
    protected virtual Step OnDenied(ControllerState s, Denied m)
    {
        if (s.Phase == ControllerPhase.Unconnected) return Ignore(s, "there is no session");
        if (!m.IsWrite) return GiveUp(s, m.Why);
        var next = s with { Writes = s.Writes.RemoveFirst(1) };
        return s.Writes[0] switch
        {
            CreateTopic p => Refuse(p.Call, p.Topic),
            CreateTogether p => CreateEach(next, p.Topics),
            GrowTopic p => Refuse(p.Call, p.Topic),
            RequestDeletion p => Refuse(p.Call, p.Topic),
            ReserveIds p => RefuseIds(next, p.Call, ErrorCode.UnknownServerError),
            ChangeLeaders { Topic: { } topic } p => OnTopicChangeDenied(next, p, topic, m.Why),
            RemoveTopic p when p.Entries.Any(key => key.Kind == MetadataKind.MissedDeletion) =>
                Done(IsBeingDeleted(s, p.Topic) ? WithTopic(next, p.Topic, t => t with { IsDenied = true }) : next),
            RemoveNotifications { From.Kind: MetadataKind.Reassignments } =>
                Done(next with { Targets = StoredTargets.None }),
            RemoveNotifications or StaleWrite => Done(next),
            _ => GiveUp(s, m.Why),
        };

        Step Refuse(CallId call, string topic) =>
            EndTopic(next, call, new(topic, ErrorCode.UnknownServerError, $"The controller can't write: {m.Why}."));
    }

    private Step GiveUp(ControllerState s, string why)
    {
        var resigned = OnSessionLost(s, why);
        if (s.IsController) resigned = resigned.Then(new Write([.. Fence(s), new RemoveEntry(MetadataKey.Controller)]));
        return resigned.Then(new StartOver());
    }

    /// <summary>
    /// Reads only as many ISR change notifications as one write can delete. The deletion fires the watch, which starts
    /// the next batch. The newest come first, so that old ones that can't be deleted don't block the rest.
    /// </summary>
    [Rule("CTRL-STORE-3")]
    private static Step OnIsrChangesListed(ControllerState s, ImmutableArray<string> names) =>
        Read(s, names.Order(StringComparer.Ordinal).TakeLast(NotificationsPerRound).Select(MetadataKey.IsrChange));

    /// <summary>A leader that changes an ISR creates a znode to notify the controller. The controller reads the changed
    /// partition state, and deletes the znode.</summary>
    [Rule("CTRL-ISR-1")]
    protected virtual Step OnIsrChangesRead(ControllerState s, ImmutableArray<MetadataEntry> notes)
    {
        if (!s.IsController) return Ignore(s, "this broker is not the controller");
        var existing = notes.Where(n => n.Node is not null).ToImmutableArray();
        if (existing.IsEmpty) return Done(s);
        if (MayRepeatBulk(s, existing)) return Ignore(s, "the deletion of earlier notifications starts the next round");
        var partitions = existing.SelectMany(n => ((PartitionList)n.Node!.Value).Partitions)
            .Where(s.Partitions.ContainsKey).Distinct().Order();
        var removals = existing.Select(n => new RemoveEntry(n.Key));
        return Read(s, partitions.Select(MetadataKey.Partition))
            .Then(s => Commit(s, new RemoveNotifications(MetadataKey.IsrChanges), removals));
    }

    /// <summary>
    /// Handles the contents of <c>/admin/preferred_replica_election</c> and <c>/admin/reassign_partitions</c>.
    /// </summary>
    private Step OnRequestsRead(ControllerState s, ImmutableArray<MetadataEntry> entries) =>
        entries.Aggregate(Done(s), (step, entry) => step.Then(s => entry.Key == MetadataKey.Reassignments
            ? Done(AfterTargetsRead(s, entry.Node))
            : OnPreferredElectionRead(s, entry.Node)));

    /// <summary>
    /// Starts the elections that <c>/admin/preferred_replica_election</c> requests, and deletes the znode. A controller
    /// that is still loading may not know the partitions yet, so it rereads the znode once it is active.
    /// </summary>
    private Step OnPreferredElectionRead(ControllerState s, MetadataNode? request)
    {
        if (s.Phase != ControllerPhase.Active || request is null) return Done(s);
        var wanted = RequestPreferred(s, ((PartitionList)request.Value).Partitions);
        return Commit(wanted, new RemoveNotifications(MetadataKey.PreferredElection),
            [new RemoveEntry(MetadataKey.PreferredElection)]);
    }

    private static ImmutableArray<BrokerId> Ids(ImmutableArray<string> names) =>
        [.. names.Select(n => int.TryParse(n, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : -1)
            .Where(id => id >= 0).Order().Select(id => new BrokerId(id))];
}
