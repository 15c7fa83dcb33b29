using Reference.Broker.Settings;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>A DeleteRecords request that waits until all in-sync replicas have deleted the records, or until the
/// request times out.</summary>
public sealed class PendingDelete(HostedPartitions host, DeleteRecordsRequest request) : Work, IDelayedRequest
{
    private const long UpToHighWatermark = -1;

    private readonly TaskCompletionSource<DeleteRecordsResponse> _done =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly
        List<(HostedPartition Partition, LeaderEpoch Term, long Offset, DeleteRecordsPartitionResult Result)>
        _waiting = [];
    private readonly DeleteRecordsResponse _response = new();

    /// <summary>This task completes when the response to the DeleteRecords request is ready.</summary>
    public Task<DeleteRecordsResponse> Done => _done.Task;

    /// <inheritdoc/>
    public bool IsCompleted { get; private set; }

    /// <inheritdoc/>
    public override void Run()
    {
        _response.Topics = [.. request.Topics.Select(topic => new DeleteRecordsTopicResult
        {
            Name = topic.Name,
            Partitions = [.. topic.Partitions.Select(p => Delete(new(topic.Name, p.Index), p.Offset))],
        })];
        TryComplete();
        if (!IsCompleted) host.StartTimeout(this, Math.Max(request.TimeoutMs, 0));
    }

    /// <summary>Checks whether all in-sync replicas have deleted the records that the client asked to delete. Responds
    /// to the client when the deletion has succeeded or failed for every partition.</summary>
    [Rule("REPL-READ-4")]
    public void TryComplete()
    {
        for (var at = _waiting.Count - 1; at >= 0; at--)
        {
            var (partition, term, offset, result) = _waiting[at];
            if (partition.Term != term) result.Error = ErrorCode.NotLeaderOrFollower;
            else if (partition.LowWatermark is var low && low >= offset) result.LowWatermark = low;
            else continue;
            _waiting.RemoveAt(at);
            if (_waiting.All(w => w.Partition != partition)) partition.WaitingDeletes.Remove(this);
        }
        if (_waiting.Count == 0) Finish();
    }

    /// <inheritdoc/>
    public void Expire()
    {
        foreach (var (partition, _, _, result) in _waiting)
        {
            result.Error = ErrorCode.RequestTimedOut;
            partition.WaitingDeletes.Remove(this);
        }
        _waiting.Clear();
        Finish();
    }

    /// <inheritdoc/>
    public override void Cancel() => _done.SetCanceled();

    private DeleteRecordsPartitionResult Delete(PartitionId id, long offset)
    {
        var result = new DeleteRecordsPartitionResult { Index = id.Partition };
        if (InternalTopics.Contains(id.Topic)) return Refuse(ErrorCode.InvalidTopicException);
        if (host.Find(id) is not { } partition) return Refuse(ErrorCode.UnknownTopicOrPartition);
        if (partition.State.Lead is null) return Refuse(ErrorCode.NotLeaderOrFollower);
        if (!partition.Log.Settings.Deletes) return Refuse(ErrorCode.PolicyViolation);
        var max = host.Replica.DeletableUpTo(partition.State);
        var wanted = offset == UpToHighWatermark ? max : offset;
        if (wanted < 0 || wanted > max) return Refuse(ErrorCode.OffsetOutOfRange);

        partition.MoveStart(wanted);
        _waiting.Add((partition, partition.Term, wanted, result));
        if (!partition.WaitingDeletes.Contains(this)) partition.WaitingDeletes.Add(this);
        return result;

        DeleteRecordsPartitionResult Refuse(ErrorCode error)
        {
            result.Error = error;
            return result;
        }
    }

    private void Finish()
    {
        if (IsCompleted) return;
        IsCompleted = true;
        host.WhenBatchDone(() => _done.SetResult(_response));
    }
}
