using Microsoft.Extensions.Logging;
using Reference.Broker.Connections;
using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>This part of the class handles requests from clients and from the controller.</summary>
public sealed partial class HostedPartitions
{
    private const long Latest = -1, Earliest = -2;

    /// <summary>Two special values for the replica id in a request, which clients send instead of a broker id.
    /// Consumers send −1, and debugging tools send −2.</summary>
    internal const int Consumer = -1, DebuggingConsumer = -2;

    /// <summary>The isolation level at which a consumer reads below the last stable offset.</summary>
    internal const sbyte ReadCommitted = 1;

    private const short FirstVersionWithOffsetNotAvailable = 5;

    /// <inheritdoc/>
    public ValueTask<ProduceResponse> Produce(ProduceRequest request, Caller caller)
    {
        var produce = new PendingProduce(this, request, caller);
        if (!produce.Check()) return new(produce.Response);
        Post(produce);
        return new(produce.Done);
    }

    /// <inheritdoc/>
    public ValueTask<FetchResponse> Fetch(FetchRequest request, Caller caller)
    {
        var fetch = new PendingFetch(this, request, caller);
        Post(fetch);
        return new(fetch.Done);
    }

    /// <inheritdoc/>
    public ValueTask<ListOffsetsResponse> ListOffsets(ListOffsetsRequest request, Caller caller) =>
        Ask(() => new ListOffsetsResponse
        {
            Topics = [.. request.Topics.Select(topic => new ListOffsetsTopicResult
            {
                Name = topic.Name,
                Partitions = [.. topic.Partitions.Select(partition =>
                    OffsetOf(new(topic.Name, partition.Index), partition, request, caller.Version))],
            })],
        });

    /// <inheritdoc/>
    public ValueTask<OffsetForLeaderEpochResponse> OffsetForLeaderEpoch(
        OffsetForLeaderEpochRequest request, Caller caller) =>
        Ask(() => new OffsetForLeaderEpochResponse
        {
            Topics = [.. request.Topics.Select(topic => new OffsetForLeaderTopicResult
            {
                Name = topic.Name,
                Partitions =
                    [.. topic.Partitions.Select(partition => EpochEndOf(new(topic.Name, partition.Index), partition))],
            })],
        });

    /// <inheritdoc/>
    public ValueTask<DeleteRecordsResponse> DeleteRecords(DeleteRecordsRequest request)
    {
        var delete = new PendingDelete(this, request);
        Post(delete);
        return new(delete.Done);
    }

    /// <inheritdoc/>
    public ValueTask<LeaderAndIsrResponse> LeaderAndIsr(LeaderAndIsrRequest request) =>
        Ask(() => new LeaderAndIsrResponse
        {
            Partitions =
            [
                .. from topic in request.Topics
                   from partition in topic.Partitions
                   select new PartitionError
                   {
                       Topic = topic.Name,
                       Index = partition.Index,
                       Error = ApplyLeaderAndIsr(new(topic.Name, partition.Index), partition),
                   },
            ],
        });

    /// <inheritdoc/>
    public ValueTask<StopReplicaResponse> StopReplica(StopReplicaRequest request) => Ask(() => new StopReplicaResponse
    {
        Partitions =
        [
            .. from topic in request.Topics
               from partition in topic.Partitions
               select new PartitionError
               {
                   Topic = topic.Name,
                   Index = partition.Index,
                   Error = Stop(new(topic.Name, partition.Index), partition),
               },
        ],
    });

    /// <inheritdoc/>
    public void OnClusterChanged() => Post(Work.Of(() =>
    {
        foreach (var (id, partition) in _partitions)
        {
            var topic = _cluster.ConfigOf(id.Topic);
            if (partition.Log.Settings != LogSettings.Of(topic))
            {
                ChangeSettings(id, partition.Log, topic);
                partition.SetFlushDeadline(anew: true);
            }
            var settings = SettingsOf(topic);
            if (settings != partition.State.Settings) partition.Take(new SettingsChanged(settings));
        }
    }));

    /// <inheritdoc/>
    public async ValueTask Close()
    {
        await EndAsync(StopAll).ConfigureAwait(false);
        foreach (var folder in _folders.All) await folder.CloseAsync().ConfigureAwait(false);
    }

    /// <summary>Stops the partitions as if the process had been killed. Nothing is flushed to disk, and no checkpoint
    /// is written.</summary>
    internal async Task AbandonAsync()
    {
        await EndAsync(() => { }).ConfigureAwait(false);
        // Writes that have begun must finish first, because their files can't be closed under them.
        foreach (var folder in _folders.All)
        {
            await folder.WaitForCheckpointsAsync().ConfigureAwait(false);
            folder.Abandon();
        }
    }

    private void StopAll()
    {
        foreach (var partition in _partitions.Values)
        {
            partition.Take(new StopReplicaReceived(LeaderEpoch.None, Delete: false));
            _folders.NoteHighWatermark(partition.Id, partition.State.HighWatermark);
        }
    }

    /// <summary>Runs the given action on the event loop, and then stops the loop. Once the loop has stopped, the caller
    /// has exclusive access to the partition logs.</summary>
    private async Task EndAsync(Action last)
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        _loop.Inbox.Close(Work.Of(() =>
        {
            last();
            _alarms.Dispose();
            foreach (var fetcher in _fetchers.Values) fetcher.Dispose();
            _partitions.Clear();
            (_highWatermarksDirty, _recoveryPointsDirty) = (false, false);      // the caller decides about checkpoints
        }));
        await Completion.ConfigureAwait(false);
        await _compaction.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private ValueTask<T> Ask<T>(Func<T> ask)
    {
        var (work, result) = Work.WithResult(ask);
        Post(work);
        return new(result);
    }

    private ErrorCode ApplyLeaderAndIsr(PartitionId id, LeaderAndIsrPartition order)
    {
        if (Find(id) is null && !_folders.HasRoomForLogs) return RefuseNewLog(id);
        if ((Find(id) ?? TryCreate(id, order.IsNew)) is not { } partition) return ErrorCode.KafkaStorageError;
        var state = new PartitionState(new(order.Leader), new(order.LeaderEpoch), SetOf(order.Isr), SetOf(order.Elr),
            order.ControllerEpoch, order.ZkVersion);
        return (ErrorCode)partition.TakeOrder(new LeaderAndIsrReceived(state, SetOf(order.Replicas), Clock.NowMs));
    }

    [Rule("LOG-DIR-4")]
    private HostedPartition? TryCreate(PartitionId id, bool isNew)
    {
        try
        {
            return Host(id, _folders.Create(id, LogSettings.Of(_cluster.ConfigOf(id.Topic)), isNew), tailKept: true);
        }
        catch (UserError e)
        {
            _log.LogError("{Partition}: refused, because {Why}", id, e.Message);
            return null;
        }
    }

    [Rule("LIMIT-ACCEPT-3")]
    private ErrorCode RefuseNewLog(PartitionId id)
    {
        _log.LogWarning("{Partition}: refused, because too few file descriptors are left for a new log. {Remedy}", id,
            Descriptors.Remedy);
        return ErrorCode.KafkaStorageError;
    }

    private ErrorCode Stop(PartitionId id, StopReplicaPartition order)
    {
        if (Find(id) is { } partition)
        {
            var epoch = order.LeaderEpoch < 0 ? LeaderEpoch.None : new(order.LeaderEpoch);
            return (ErrorCode)partition.TakeOrder(new StopReplicaReceived(epoch, order.Delete));
        }
        // The log may be missing, but the file log-ledger may still have an entry for it.
        if (order.Delete) _folders.Delete(id);
        return ErrorCode.None;
    }

    private ListOffsetsPartitionResult OffsetOf(PartitionId id, ListOffsetsPartition asked, ListOffsetsRequest request,
        short version)
    {
        var replica = request.ReplicaId;
        if (Find(id) is not { } partition)
            return new() { Index = id.Partition, Error = ErrorCode.UnknownTopicOrPartition };
        var (state, epoch) = (partition.State, new LeaderEpoch(asked.CurrentLeaderEpoch));
        var isDebugging = replica == DebuggingConsumer;
        var start = state.Log.Start;
        var fetchable = isDebugging ? Replica.Inspectable(state, epoch, start) : Replica.Readable(state, epoch, start);
        if (fetchable.Error != ReplicaError.None)
            return new() { Index = id.Partition, Error = (ErrorCode)fetchable.Error };
        if (asked.Timestamp == Earliest) return Found(state.Log.Start, -1);
        if (asked.Timestamp == Latest && replica != Consumer) return Found(state.Log.End, -1);

        var latest = isDebugging ? new(ReplicaError.None, state.Log.End, epoch) : Replica.LatestOffset(state, epoch);
        if (latest.Error == ReplicaError.OffsetNotAvailable && version < FirstVersionWithOffsetNotAvailable)
            return new() { Index = id.Partition, Error = ErrorCode.LeaderNotAvailable };
        if (latest.Error != ReplicaError.None) return new() { Index = id.Partition, Error = (ErrorCode)latest.Error };
        if (replica == Consumer && request.IsolationLevel == ReadCommitted)
            latest = latest with { Offset = partition.LastStableOffset };
        if (asked.Timestamp == Latest) return Found(latest.Offset, -1);
        return partition.Log.FindByTimestamp(asked.Timestamp, latest.Offset) is var (offset, timestamp)
            ? Found(offset, timestamp)
            : new() { Index = id.Partition };

        ListOffsetsPartitionResult Found(long offset, long timestamp) => new()
        {
            Index = id.Partition,
            Offset = offset,
            Timestamp = timestamp,
            LeaderEpoch = state.Log.Epochs.EpochOf(offset).Value,
        };
    }

    private EpochEndOffset EpochEndOf(PartitionId id, OffsetForLeaderPartition asked)
    {
        if (Find(id) is not { } partition)
            return new() { Index = id.Partition, Error = ErrorCode.UnknownTopicOrPartition };
        var answer = Replica.EpochEndOffset(partition.State, new(asked.CurrentLeaderEpoch), new(asked.LeaderEpoch));
        return new()
        {
            Index = id.Partition,
            Error = (ErrorCode)answer.Error,
            LeaderEpoch = answer.End.Epoch.Value,
            EndOffset = answer.End.EndOffset,
        };
    }

    private static BrokerSet SetOf(int[] brokers) => BrokerSet.Of(brokers.Select(broker => new BrokerId(broker)));
}

file static class Epochs
{
    public static LeaderEpoch EpochOf(this LeaderEpochs epochs, long offset) =>
        epochs.Entries.LastOrDefault(entry => entry.StartOffset <= offset, new(LeaderEpoch.None, 0)).Epoch;
}
