using Reference.Broker.Cluster;
using Reference.Broker.Groups;
using Reference.Broker.Partitions;
using Reference.Broker.Settings;
using Reference.Clients.ZooKeeper;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Groups;
using Reference.Replication.Transactions;
using Reference.Wire.Messages;
using Reference.Wire.Offsets;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;
using MarkerFence = Reference.Replication.Replicas.MarkerFence;

namespace Reference.Broker.Transactions;

/// <summary>Carries markers to the leaders of partitions, and appends those for partitions that this broker
/// leads.</summary>
internal sealed class MarkerSender(BrokerCluster cluster, GroupHost groups, PeerRequests peers)
{
    private const sbyte VersionThatRaisesEpochs = 2;

    private readonly Dictionary<(PartitionId, TransactionMarker), (InternalMarker Append, Task<ErrorCode> Result)>
        _waiting = [];

    private readonly NamedEpochs _named = new();

    /// <summary>Sends a marker once, with one request to each leader. Returns a task for each of these.</summary>
    public IEnumerable<Task<(PartitionId Partition, MarkerResult Result)[]>> Send(
        TransactionMarker marker, IEnumerable<PartitionId> partitions)
    {
        var view = cluster.View;
        return
        [
            .. partitions.GroupBy(partition => CoordinatorLookup.LeaderOf(view, partition)).Select(led =>
                led.Key is { } leader ? SendAsync(view, leader, marker, [.. led]) : FindDeletedAsync([.. led])),
        ];
    }

    /// <summary>Handles a WriteTxnMarkers request.</summary>
    public async Task<WriteTxnMarkersResponse> WriteAsync(WriteTxnMarkersRequest request)
    {
        Queue<InternalMarker> appends = [];
        var results = Task.WhenAll([.. request.Markers.Select(marker => WriteAsync(marker, appends))]);
        groups.Partitions.Post(new TxnMarkerAppender(groups.Partitions, appends));
        return new() { Markers = await results.ConfigureAwait(false) };
    }

    /// <summary>Appends markers to partitions that this broker leads, and returns the result of each.</summary>
    public Task<ErrorCode[]> AppendAsync(IEnumerable<(PartitionId Partition, TransactionMarker Marker)> markers)
    {
        Queue<InternalMarker> appends = [];
        var results = Task.WhenAll([.. markers.Select(one => AppendAsync(one.Partition, one.Marker, appends))]);
        groups.Partitions.Post(new TxnMarkerAppender(groups.Partitions, appends));
        return results;
    }

    private static IEnumerable<PartitionId> PartitionsIn(TopicPartitions[] topics) =>
        topics.SelectMany(t => t.Partitions, (t, index) => new PartitionId(t.Name, index));

    private async Task<(PartitionId, MarkerResult)[]> SendAsync(
        ClusterView view, int leader, TransactionMarker marker, PartitionId[] partitions)
    {
        var topics = TransactionRecords.ByTopic(partitions);
        TxnMarker sent = new()
        {
            ProducerId = marker.Producer.Id,
            ProducerEpoch = marker.Producer.Epoch,
            Committed = marker.Commit,
            CoordinatorEpoch = marker.CoordinatorEpoch,
            TransactionVersion = marker.EndsEarlierEpoch ? VersionThatRaisesEpochs : default,
            Topics = topics,
            Retries = marker.Fence?.Retries ?? 0,
            LeaderEpochs = marker.EndsEarlierEpoch ? null : [.. PartitionsIn(topics).Select(EpochOf)],
        };
        var request = new WriteTxnMarkersRequest { Markers = [sent] };
        var response = leader == cluster.Self.Value
            ? await WriteAsync(request).ConfigureAwait(false)
            : await peers.AskAsync(leader, to => to.Send(Apis.WriteTxnMarkers, request)).ConfigureAwait(false);
        var errors = PartitionErrors.ByPartition(response?.Markers.SelectMany(m => m.Topics) ?? []);
        await Task.WhenAll([.. PartitionsIn(topics).Zip(sent.LeaderEpochs ?? [],
            (p, named) => PrepareRetryAsync(p, IdOf(p), named, ErrorOf(p)))]).ConfigureAwait(false);
        return [.. partitions.Select(p => (p, ResultOf(ErrorOf(p))))];

        Guid IdOf(PartitionId partition) => view.IdOf(partition.Topic);

        int EpochOf(PartitionId p) => _named.For(p, IdOf(p), view.Topics[p.Topic][p.Partition].LeaderEpoch);

        ErrorCode ErrorOf(PartitionId partition) => errors.GetValueOrDefault(partition, ErrorCode.RequestTimedOut);
    }

    /// <summary>This broker may be cut off from the controller, and its retries need the current leader epoch.
    /// </summary>
    [Rule("TXN-MARK-3")]
    private async Task PrepareRetryAsync(PartitionId partition, Guid topic, int named, ErrorCode error)
    {
        var current = error == ErrorCode.FencedLeaderEpoch
            ? await groups.Partitions.Remote.LearnLeaderAsync(partition).ConfigureAwait(false)
            : null;
        if (error == ErrorCode.None || current < named) _named.Forget(partition, named);
        else _named.NoteFailure(partition, topic, named);
    }

    private static MarkerResult ResultOf(ErrorCode error) =>
        TransactionCoordinator.ResultOf((Replication.Replicas.ReplicaError)error);

    /// <summary>A partition that this broker's metadata lacks may just be new, so the ensemble decides.</summary>
    private async Task<(PartitionId, MarkerResult)[]> FindDeletedAsync(PartitionId[] partitions)
    {
        try
        {
            return await cluster.ReadLatest(client => Task.WhenAll([.. partitions.Select(p => FindAsync(client, p))]))
                .ConfigureAwait(false);
        }
        catch (ZooKeeperException e)
        {
            cluster.Troubles.Report("look for the partitions of a transaction", e);
            return [.. partitions.Select(p => (p, MarkerResult.Failed))];
        }
    }

    private async Task<(PartitionId, MarkerResult)> FindAsync(ZooKeeperClient client, PartitionId partition)
    {
        var isDoomed = groups.Settings.DeleteTopicEnable
            && await client.ExistsAsync(MetadataKey.Deletion(partition.Topic).Path).ConfigureAwait(false) is not null;
        var isGone = isDoomed
            || await client.ExistsAsync(MetadataKey.Partition(partition).Path).ConfigureAwait(false) is null;
        if (isGone) _named.Forget(partition, int.MaxValue);
        return (partition, isGone ? MarkerResult.PartitionDeleted : MarkerResult.Failed);
    }

    /// <param name="appends">Receives the work for the partitions, before this method returns its task.</param>
    private async Task<TxnMarkerResult> WriteAsync(TxnMarker m, Queue<InternalMarker> appends)
    {
        var marker = new TransactionMarker(new(m.ProducerId, m.ProducerEpoch), m.Committed, m.CoordinatorEpoch,
            EndsEarlierEpoch: m.TransactionVersion >= VersionThatRaisesEpochs);
        Dictionary<PartitionId, MarkerFence> fences = [];
        foreach (var (partition, epoch) in PartitionsIn(m.Topics).Zip(m.LeaderEpochs ?? []))
            fences[partition] = new(new(epoch), m.Retries);
        return new()
        {
            ProducerId = m.ProducerId,
            Topics = await PartitionErrors.OfAsync(m.Topics,
                p => AppendAsync(p, marker with { Fence = fences.GetValueOrDefault(p) }, appends))
                .ConfigureAwait(false),
        };
    }

    private async Task<ErrorCode> AppendAsync(
        PartitionId partition, TransactionMarker marker, Queue<InternalMarker> appends)
    {
        if (marker.Producer is { Id: < 0 } or { Epoch: < 0 }) return ErrorCode.InvalidRequest;
        if (partition.Topic == InternalTopics.TransactionState) return ErrorCode.InvalidTopicException;
        if (CoordinatorLookup.LeaderOf(cluster.View, partition) is null) return ErrorCode.UnknownTopicOrPartition;
        if (partition.Topic == InternalTopics.ConsumerOffsets)
        {
            var answer = await groups.Ask(partition.Partition, (token, _) => new MarkerRequested(token, marker))
                .ConfigureAwait(false);
            return answer.Error is GroupError.NotCoordinator or GroupError.NotAvailable
                ? ErrorCode.NotLeaderOrFollower
                : (ErrorCode)answer.Error;
        }
        return await AppendOnceAsync(partition, marker, appends).ConfigureAwait(false);
    }

    /// <summary>A repeated marker joins an equal one that isn't in the log yet, and gives it its count of retries. One
    /// that is in the log may be of an earlier transaction.</summary>
    [Rule("LIMIT-RETRY-1")]
    private Task<ErrorCode> AppendOnceAsync(
        PartitionId partition, TransactionMarker marker, Queue<InternalMarker> appends)
    {
        var key = (partition, marker.Fence is { } fence ? marker with { Fence = fence with { Retries = 0 } } : marker);
        var done = new TaskCompletionSource<ErrorCode>(TaskCreationOptions.RunContinuationsAsynchronously);
        var append = new InternalMarker(groups.Partitions, partition, marker.Producer.Id, marker.Producer.Epoch,
            marker.Commit, marker.CoordinatorEpoch, groups.Settings.OffsetsCommitTimeoutMs, Finish)
        {
            RaisesEpoch = marker.EndsEarlierEpoch,
            Fence = marker.Fence,
            Appending = Forget,
        };
        lock (_waiting)
        {
            if (!_waiting.TryAdd(key, (append, done.Task)))
            {
                var (earlier, result) = _waiting[key];
                if (marker.Fence?.Retries > earlier.Fence?.Retries) earlier.Fence = marker.Fence;
                return result;
            }
        }
        appends.Enqueue(append);
        return done.Task;

        void Finish(ErrorCode error)
        {
            Forget();
            done.SetResult(error);
        }

        void Forget()
        {
            lock (_waiting)
                if (_waiting.GetValueOrDefault(key).Result == done.Task) _waiting.Remove(key);
        }
    }
}
