using Microsoft.Extensions.Logging;
using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using MissedDeletion = Reference.Replication.Controllers.MissedDeletion;

namespace Reference.Broker.Partitions;

/// <summary>Creates, changes and removes replicas, as the controller commands and their topics' settings say.
/// </summary>
internal sealed class ReplicaOrders(HostedPartitions host, ICluster cluster, LogFolders folders, LogMoves moves,
    ReplicaObservers observers, ILogger logger)
{
    private readonly Dictionary<string, HostedTopic> _topics = [];
    private ImmutableDictionary<PartitionId, LogSettings> _publishedSettings = [];

    /// <summary>The logs that go at the end of a round of StopReplica. Null outside of one.</summary>
    private List<PartitionId>? _deletedInRound;

    /// <summary>The partitions that this broker stores, with the settings of their logs. The event loop replaces this
    /// snapshot after each change, and any thread can read it.</summary>
    public ImmutableDictionary<PartitionId, LogSettings> PublishedSettings => Volatile.Read(ref _publishedSettings);

    public async ValueTask<LeaderAndIsrResponse> LeaderAndIsr(LeaderAndIsrRequest request)
    {
        var (errands, answers) = (NewErrands(), new LeaderAndIsrResponseBuilder(host, folders));
        var givenIn = request.BrokerEpoch < 0 ? cluster.RoleEpoch : new(request.BrokerEpoch);
        var results =
            from topic in request.Topics
            from order in topic.Partitions
            let id = new PartitionId(topic.Name, order.Index)
            select errands.Add(id, new PartitionError { Topic = topic.Name, Index = order.Index },
                result => result.Error = answers.Of(id, order, ApplyLeaderAndIsr(id, topic.TopicId, order, givenIn)),
                needsAllFolders: () => host.Find(id) is not { } old
                    || host.Replica.IsOfEarlierTopic(old.TopicId, topic.TopicId.ToTopicUuid(), order.IsNew));
        PartitionError[] partitions = [.. results];
        return answers.ResponseWith(await errands.RunAsync(partitions).ConfigureAwait(false));
    }

    public ValueTask<StopReplicaResponse> StopReplica(StopReplicaRequest request)
    {
        var errands = NewErrands();
        var results =
            from topic in request.Topics
            from order in topic.Partitions
            let id = new PartitionId(topic.Name, order.Index)
            select errands.Add(id, new PartitionError { Topic = topic.Name, Index = order.Index },
                result => result.Error = Stop(id, order), needsAllFolders: () => order.Delete);
        return new(errands.RunAsync(new StopReplicaResponse { Partitions = [.. results] }));
    }

    /// <summary>Returns whether a command names a partition whose log has another topic id, or none.</summary>
    public Task<bool> HasOtherTopicIdAsync(LeaderAndIsrRequest request) => host.Ask(() => request.Topics.Any(topic =>
        topic.TopicId != Guid.Empty && topic.Partitions.Any(order =>
            host.Find(new(topic.Name, order.Index)) is { } old && old.TopicId != topic.TopicId.ToTopicUuid())));

    /// <summary>Deletes the logs of deleted topics, and the ledger's entries for their lost logs.</summary>
    public async Task DeleteAsync(IEnumerable<MissedDeletion> deletions)
    {
        var (byName, errands) = (deletions.ToLookup(deletion => deletion.Topic), NewErrands());
        var stored = await host.Ask(() => host.Lookup.All.Select(partition => partition.Id)
            .Union(folders.Lost.Partitions).Where(id => byName.Contains(id.Topic)).ToList()).ConfigureAwait(false);
        var withoutId = await host.Ask(() => stored.FindAll(id => IdOf(id) == TopicUuid.None)).ConfigureAwait(false);
        var successors = await withoutId.InChunksAsync(id => cluster.ReadState(id)).ConfigureAwait(false);
        var successorOf = withoutId.Zip(successors).ToDictionary();
        await Task.Yield();     // The ZooKeeper client's thread must not wait for the disk.
        foreach (var id in stored) errands.Add(id, id, DeleteIfCovered, needsAllFolders: () => true);
        await errands.RunAsync(stored).ConfigureAwait(false);

        TopicUuid IdOf(PartitionId id) => host.Find(id)?.TopicId ?? TopicUuid.None;

        void DeleteIfCovered(PartitionId id)
        {
            var ofLog = IdOf(id);
            if (ofLog == TopicUuid.None ? !successorOf.ContainsKey(id) : byName[id.Topic].All(d => d.Id != ofLog))
                return;
            if (ofLog == TopicUuid.None && MissedDeletion.IsCountedOn(cluster.Self, successorOf[id])
                && host.Find(id)?.Log is not { EndOffset: 0, IsIncomplete: false })
            {
                if (host.Find(id) is { } partition) SetAsideAsLost(partition);
                return;
            }
            logger.LogInformation(
                "{Partition}: deleting the log: its topic was deleted while this broker was unreachable", id);
            Stop(id, new() { LeaderEpoch = -1, Delete = true });
        }
    }

    /// <summary>Whether a deletion may have missed a log, because its directory is offline.</summary>
    public bool HasOfflineDirs => !folders.OfflineDirs.IsEmpty;

    public void FollowSettings(string[]? topics)
    {
        foreach (var name in topics ?? [.. _topics.Keys])
        {
            if (!_topics.TryGetValue(name, out var before)) continue;
            if (ReferenceEquals(before.Settings, cluster.ConfigOf(name))) continue;
            var topic = _topics[name] = new(cluster.ConfigOf(name)) { Partitions = before.Partitions };
            foreach (var partition in topic.Partitions.Values) partition.WhenReady(() => Follow(partition, topic));
        }
    }

    /// <summary>
    /// Stores a new leader's epoch. The write is flushed at the latest before the LeaderAndIsr response.
    /// </summary>
    public void EnterEpoch(PartitionId id, WriteEpoch epoch) =>
        folders.HomeOf(id)!.EnterEpoch(id, epoch.Epoch.Value, epoch.StartOffset);

    /// <summary>Removes a partition from this broker and deletes its log.</summary>
    public void Delete(HostedPartition partition)
    {
        host.Lookup.Remove(partition);
        var siblings = _topics[partition.Id.Topic].Partitions;
        if (siblings.Remove(partition.Id.Partition) && siblings.Count == 0) _topics.Remove(partition.Id.Topic);
        moves.Cancel(partition);
        host.Statistics.KeepTrafficOf(partition);
        Volatile.Write(ref _publishedSettings, _publishedSettings.Remove(partition.Id));
        host.Timers.Forget(partition);
        foreach (var fetch in partition.WaitingFetches.ToArray()) fetch.Expire();
        DeleteLog(partition.Id);
        host.Checkpoints.RequestAll();
    }

    public void Close() => _topics.Clear();

    /// <summary>One flush serves all partitions of a controller request that needn't wait.</summary>
    [Rule("LOG-JOURNAL-1")]
    private Errands NewErrands() => new(host)
    {
        AfterRound = () =>
        {
            if (_deletedInRound is [_, ..] deleted) DeleteLogs(deleted);
            _deletedInRound = null;
            foreach (var worker in host.Workers.All)
                if (!worker.IsStalled) worker.Folder.FlushJournal();
        },
    };

    private void DeleteLog(PartitionId id)
    {
        if (_deletedInRound is null) DeleteLogs([id]);
        else _deletedInRound.Add(id);
    }

    /// <summary>Renames the logs' folders at once, and deletes their files in the background.</summary>
    private void DeleteLogs(List<PartitionId> ids)
    {
        foreach (var worker in host.Workers.All)
            foreach (var aside in worker.Folder.RemoveAll(ids, LogFiles.DeletedFolderSuffix))
                worker.DeleteLater(() => worker.Folder.DeleteFiles(aside));
    }

    private ErrorCode ApplyLeaderAndIsr(PartitionId id, Guid topicId, LeaderAndIsrPartition order, BrokerEpoch givenIn)
    {
        // The broker may have left or registered again while the order waited for a disk.
        if (!host.Withdrawal.HoldsRole(givenIn, cluster.RoleEpoch)) return ErrorCode.StaleBrokerEpoch;
        var commanded = topicId.ToTopicUuid();
        if (host.Find(id) is { } old && host.Replica.IsOfEarlierTopic(old.Log.TopicId, commanded, order.IsNew))
        {
            if (order.IsNew || !PartitionMetadata.IsDamagedFormOf(old.Log.TopicId, commanded)) SetAside(old);
            else logger.LogWarning("{File} is damaged, so the broker takes the controller's word for the topic's id",
                Path.Combine(old.Log.Root, old.Log.Folder, PartitionMetadata.Name));
        }
        if (host.Find(id) is null && folders.Offline.Contains(id)) return ErrorCode.KafkaStorageError;
        if (host.Find(id) is null && !folders.HasRoomForLogs) return RefuseNewLog(id);
        if ((host.Find(id) ?? TryCreate(id, order.IsNew)) is not { } partition) return ErrorCode.KafkaStorageError;
        partition.DropEndedRole();
        (partition.CommandedId, partition.RoleGivenIn) = (topicId, givenIn);
        // A log that is ahead of the order may be a deleted topic's. With the id, it would pass for proof of a restore.
        var isAhead = partition.State.EnteredEpoch.Value > order.LeaderEpoch;
        if (commanded != TopicUuid.None && commanded != partition.Log.TopicId && !isAhead)
            host.Lookup.AssignTopicId(partition, commanded);
        var state = new PartitionState(new(order.Leader), new(order.LeaderEpoch), SetOf(order.Isr), SetOf(order.Elr),
            order.ControllerEpoch, order.ZkVersion)
        {
            Restarted = SetOf(order.Restarted),
        };
        return (ErrorCode)partition.TakeOrder(new LeaderAndIsrReceived(state, SetOf(order.Replicas), host.Clock.NowMs)
        {
            Adding = SetOf(order.AddingReplicas),
        });
    }

    /// <summary>
    /// Stops the replica of a deleted topic that had the same name, and renames its folder as stray, so that the
    /// operator can still recover the records.
    /// </summary>
    [Rule("LOG-ID-1")]
    private void SetAside(HostedPartition partition)
    {
        var home = folders.HomeOf(partition.Id)!;
        partition.TakeOrder(new StopReplicaReceived(LeaderEpoch.None, Delete: false));
        var aside = home.Remove(partition.Id, LogFiles.StrayFolderSuffix);
        partition.TakeOrder(new StopReplicaReceived(LeaderEpoch.None, Delete: true));
        if (aside is null) return;
        logger.LogWarning("{Partition}: the log is of an earlier topic of this name, with the id {Id}. It is now in "
            + "{Folder}, which you can delete", partition.Id, partition.Log.TopicId, Path.Combine(home.Name, aside));
    }

    /// <summary>The log may hold a deleted topic's records, or its successor's. So it must not be served, but the
    /// controller must learn that it is gone.</summary>
    [Rule("CTRL-DELETE-5")]
    private void SetAsideAsLost(HostedPartition partition)
    {
        var (id, home) = (partition.Id, folders.HomeOf(partition.Id)!);
        Stop(id, new() { LeaderEpoch = -1, Delete = true });
        _deletedInRound!.Remove(id);
        var aside = Path.Combine(home.Name, home.SetAsideAsLost(id));
        logger.LogWarning("{Partition}: the log has no topic id, and may be of a deleted topic of this name. It is now "
            + "in {Folder}, which may be the only copy of its records", id, aside);
    }

    [Rule("LOG-DIR-4")]
    private HostedPartition? TryCreate(PartitionId id, bool isNew)
    {
        try
        {
            return Host(id, folders.Create(id, TopicOf(id.Topic).OfLogs, isNew), tailKept: true);
        }
        catch (UserError e)
        {
            logger.LogError("{Partition}: refused, because {Why}", id, e.Message);
            return null;
        }
    }

    [Rule("LIMIT-ACCEPT-3")]
    private ErrorCode RefuseNewLog(PartitionId id)
    {
        logger.LogWarning("{Partition}: refused, because too few file descriptors are left for a new log. {Remedy}", id,
            Descriptors.Remedy);
        return ErrorCode.KafkaStorageError;
    }

    private ErrorCode Stop(PartitionId id, StopReplicaPartition order)
    {
        _deletedInRound ??= [];
        host.Statistics.RejectedLeaderships.Note(id, ErrorCode.None);
        if (host.Find(id) is { } partition)
        {
            var epoch = order.LeaderEpoch < 0 ? LeaderEpoch.None : new(order.LeaderEpoch);
            return (ErrorCode)partition.TakeOrder(new StopReplicaReceived(epoch, order.Delete));
        }
        if (order.Delete && folders.Offline.Contains(id)) return ErrorCode.KafkaStorageError;
        // The log may be missing, but the file log-ledger may still have an entry for it.
        if (order.Delete) DeleteLog(id);
        return ErrorCode.None;
    }

    public HostedPartition Host(PartitionId id, PartitionLog log, bool tailKept)
    {
        var topic = TopicOf(id.Topic);
        ChangeSettings(id, log, topic);
        var epochs = log.Epochs.Entries.Select(entry => new EpochStart(new(entry.Epoch), entry.StartOffset)).ToArray();
        var found = new ReplicaLog(LeaderEpochs.Of(epochs), log.StartOffset, log.EndOffset, log.RecoveryPoint,
            folders.HighWatermarkOf(id))
        {
            UnlistedEpoch = new(log.Epochs.Current),
        };
        var state = host.Replica.Recover(found, topic.OfReplicas, tailKept, log.IsIncomplete);
        var partition = new HostedPartition(host, id, log, new(state, host.Replica.Take, observers(id, state)));
        topic.Partitions[id.Partition] = partition;
        partition.Throttled = topic.ThrottlesOf(id.Partition, host.Settings.BrokerId);
        host.Lookup.Add(partition, log.TopicId);
        partition.SetFlushDeadline();       // A killed process may have left unflushed records.
        return partition;
    }

    /// <summary>Returns a topic's replicas. A change of its settings reaches them all together, in
    /// <see cref="FollowSettings"/>.</summary>
    private HostedTopic TopicOf(string name) =>
        _topics.GetValueOrDefault(name) is { Partitions.Count: > 0 } known
            ? known
            : _topics[name] = new(cluster.ConfigOf(name));

    private void Follow(HostedPartition partition, HostedTopic topic)
    {
        if (partition.IsDeleted) return;
        if (partition.Log.Settings != topic.OfLogs)
        {
            ChangeSettings(partition.Id, partition.Log, topic);
            partition.SetFlushDeadline(anew: true);
            partition.WakeSessions();
        }
        var before = partition.Throttled;
        partition.Throttled = topic.ThrottlesOf(partition.Id.Partition, host.Settings.BrokerId);
        // SettingsChanged makes a follower send a new fetch, which also applies a changed throttle.
        if (topic.OfReplicas != partition.State.Settings || before.AsFollower != partition.Throttled.AsFollower)
            partition.Take(new SettingsChanged(topic.OfReplicas));
    }

    /// <summary>Changes the settings of a log. Also makes the new settings visible to the threads that validate record
    /// batches.</summary>
    private void ChangeSettings(PartitionId id, PartitionLog log, HostedTopic topic)
    {
        if (topic.OfReplicas.Acknowledges != AcknowledgementPoint.Flushed) folders.HomeOf(id)!.FlushMark.Withdraw();
        log.Settings = topic.OfLogs;
        Volatile.Write(ref _publishedSettings, _publishedSettings.SetItem(id, log.Settings));
    }

    private static BrokerSet SetOf(int[] brokers) => BrokerSet.Of(brokers.Select(broker => new BrokerId(broker)));
}
