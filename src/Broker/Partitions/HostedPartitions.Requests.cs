using Reference.Broker.Connections;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>This part of the class takes requests from any thread, and closes the partitions.</summary>
public sealed partial class HostedPartitions
{
    /// <summary>Two special values for the replica id in a request, which clients send instead of a broker id.
    /// Consumers send −1, and debugging tools send −2.</summary>
    internal const int Consumer = -1, DebuggingConsumer = -2;

    /// <summary>The isolation level at which a consumer reads below the last stable offset.</summary>
    internal const sbyte ReadCommitted = 1;

    /// <inheritdoc/>
    public ValueTask<ProduceResponse> Produce(ProduceRequest request, Caller caller)
    {
        var produce = new PendingProduce(this, request, caller);
        if (!produce.Check()) return new(produce.Response);
        Answers.PostAndSend(this, produce);
        return new(produce.Done);
    }

    /// <inheritdoc/>
    public ValueTask<FetchResponse> Fetch(FetchRequest request, Caller caller)
    {
        var fetch = new PendingFetch(this, request, caller);
        Answers.PostAndSend(this, fetch);
        return fetch.Old?.ConvertAsync(fetch.Done) ?? new(fetch.Done);
    }

    /// <inheritdoc/>
    public ValueTask<ListOffsetsResponse> ListOffsets(ListOffsetsRequest request, Caller caller) =>
        new(new OffsetLookup(this, request, caller.Version).AnswerAsync());

    /// <inheritdoc/>
    public ValueTask<OffsetForLeaderEpochResponse> OffsetForLeaderEpoch(
        OffsetForLeaderEpochRequest request, Caller caller) =>
        new(Ask(() => new OffsetForLeaderEpochResponse
        {
            Topics = [.. request.Topics.Select(topic => new OffsetForLeaderTopicResult
            {
                Name = topic.Name,
                Partitions = [.. topic.Partitions.Select(p => EpochEndFor(request.ReplicaId, topic.Name, p))],
            })],
        }));

    /// <inheritdoc/>
    public ValueTask<DeleteRecordsResponse> DeleteRecords(DeleteRecordsRequest request)
    {
        var delete = new PendingDelete(this, request);
        Post(delete);
        return new(delete.Done);
    }

    /// <inheritdoc/>
    public ValueTask<LeaderAndIsrResponse> LeaderAndIsr(LeaderAndIsrRequest request) => Orders.LeaderAndIsr(request);

    /// <inheritdoc/>
    public ValueTask<StopReplicaResponse> StopReplica(StopReplicaRequest request) => Orders.StopReplica(request);

    /// <inheritdoc/>
    public void OnClusterChanged() => FollowSettings(topics: null);

    /// <param name="topics">The topics whose settings may have changed, or null for all.</param>
    internal void FollowSettings(string[]? topics) => Post(Work.Of(() =>
    {
        Timers.FollowPeriods();
        Orders.FollowSettings(topics);
    }));

    /// <summary>Stops the replicas whose roles have ended, because the broker has left or registered again.
    /// </summary>
    internal void DropEndedRoles() => Post(Work.Of(() =>
    {
        foreach (var partition in Lookup.All) partition.DropEndedRole();
    }));

    /// <summary>Takes a snapshot of all replicas. Any thread can call this method.</summary>
    public Task<PartitionsReport> SnapshotAsync() => Workers.Ask(Statistics.Snapshot);

    /// <summary>Applies retention ahead of its next check.</summary>
    internal Task ApplyRetentionAsync() => Ask(Timers.ApplyRetention).Unwrap();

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
        foreach (var partition in Lookup.All)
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
        await Workers.CloseAsync().ConfigureAwait(false);
        _loop.Inbox.Close(Work.Of(() =>
        {
            last();
            Timers.Close();
            _moves.Close();
            foreach (var partition in Lookup.All) partition.EndGaps();
            foreach (var fetcher in _fetchers.Values) fetcher.Dispose();
            Lookup.Clear();
            Orders.Close();
            Checkpoints.DropRequests();      // the caller decides about checkpoints
        }));
        await Completion.ConfigureAwait(false);
        await Timers.Compaction.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private EpochEndOffset EpochEndFor(int replica, string topic, OffsetForLeaderPartition asked)
    {
        var id = new PartitionId(topic, asked.Index);
        var end = EpochEndOf(id, asked);
        if (replica >= 0 && end.Error != ErrorCode.None)
            Statistics.NoteRefusal(new(IsOwn: true, new(replica), id, end.Error));
        return end;
    }

    private EpochEndOffset EpochEndOf(PartitionId id, OffsetForLeaderPartition asked)
    {
        if (Find(id) is not { } partition) return new() { Index = id.Partition, Error = Lookup.WhyMissing(id) };
        if (partition.HasLostRole) return new() { Index = id.Partition, Error = ErrorCode.NotLeaderOrFollower };
        var answer = Replica.EpochEndOffset(partition.State, new(asked.CurrentLeaderEpoch), new(asked.LeaderEpoch));
        return new()
        {
            Index = id.Partition,
            Error = (ErrorCode)answer.Error,
            LeaderEpoch = answer.End.Epoch.Value,
            EndOffset = answer.End.EndOffset,
        };
    }
}
