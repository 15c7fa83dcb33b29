using System.Globalization;
using Reference.Broker.Connections;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>A fetch request that waits until enough records are available, or until the request times out.</summary>
public sealed class PendingFetch(HostedPartitions host, FetchRequest request, Caller caller) : Work, IDelayedRequest
{
    private const short FirstVersionWithZstd = 10;

    private readonly TaskCompletionSource<FetchResponse> _done =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<HostedPartition> _watched = [];
    private FetchSession _session = null!;
    private bool _isFullFetch, _hasError;
    private FetchResponse? _response;

    /// <summary>This task completes when the response to the fetch request is ready.</summary>
    public Task<FetchResponse> Done => _done.Task;

    /// <inheritdoc/>
    public bool IsCompleted => _response is not null;

    private bool IsFollower => request.ReplicaId >= 0;

    private bool IsReadCommitted => !IsFollower && request.IsolationLevel == HostedPartitions.ReadCommitted;

    /// <inheritdoc/>
    public override void Run()
    {
        var (session, error, isFullFetch) = host.Sessions.FindOrCreate(request, host.Clock.NowMs);
        if (session is null)
        {
            Finish(new() { Error = error });
            return;
        }

        (_session, _isFullFetch) = (session, isFullFetch);
        if (IsFollower) UpdateFollowerOffsets();
        if (!TryAnswer(mustAnswer: request.MaxWaitMs <= 0 || _hasError)) WaitForMore();
    }

    /// <summary>Responds to the client if enough records are available now, or if a partition has an error.</summary>
    public void TryComplete()
    {
        if (!IsCompleted) TryAnswer(mustAnswer: false);
    }

    /// <inheritdoc/>
    public void Expire() => TryAnswer(mustAnswer: true);

    /// <inheritdoc/>
    public override void Cancel() => _done.SetCanceled();

    /// <summary>Passes a follower's fetch offsets to the partitions on this broker. A fetch offset tells the leader
    /// that the follower already has all earlier records.</summary>
    private void UpdateFollowerOffsets()
    {
        var brokerEpoch = long.TryParse(request.RackId, NumberStyles.None, CultureInfo.InvariantCulture, out var epoch)
            ? new BrokerEpoch(epoch)
            : BrokerEpoch.Unknown;
        var follower = new BrokerId(request.ReplicaId);
        var registered = host.BrokerEpochOf(follower);
        foreach (var wanted in _session.Partitions)
        {
            if (host.Find(wanted.Id) is not { } partition) continue;
            var fetchable = partition.FetchBy(follower, brokerEpoch, registered,
                wanted.LeaderEpoch, wanted.Offset, wanted.LogStart, host.Clock.NowMs);
            wanted.Refusal = fetchable.Error;
            _hasError |= wanted.Refusal != ReplicaError.None;
        }
    }

    private void WaitForMore()
    {
        foreach (var wanted in _session.Partitions)
        {
            if (host.Find(wanted.Id) is not { } partition) continue;
            partition.WaitingFetches.Add(this);
            _watched.Add(partition);
        }
        host.StartTimeout(this, request.MaxWaitMs);
    }

    /// <summary>Responds to the client if enough records are available, if a partition has an error, or if the request
    /// can't wait any longer.</summary>
    [Rule("FETCH-WAIT-1")]
    private bool TryAnswer(bool mustAnswer)
    {
        if (!mustAnswer && !MayHaveEnough()) return false;
        var response = new FetchResponse { SessionId = _session.Id };
        var slices = new Slices(caller.Memory);
        var wanted = IsFollower ? request.MaxBytes : Math.Min(request.MaxBytes, host.Settings.FetchMaxBytes);
        var limit = caller.Memory.Grant(Math.Max(wanted, 1), IsFollower);
        var bytes = Read(response, slices, limit, out var hasError);
        if (bytes < Math.Min(request.MinBytes, Math.Max(limit / 2, 1)) && !mustAnswer && !hasError)
        {
            slices.Dispose();
            return false;
        }
        _session.NoteSent(response);
        response.Hold(slices);
        slices.CountAsSent(IsFollower);
        Finish(response);
        return true;
    }

    /// <summary>Returns whether the fetch request might be ready for a response, without the cost of reading records.
    /// The result is true if a partition has new records or an error. It is also true if the client accepts an empty
    /// response.</summary>
    private bool MayHaveEnough()
    {
        foreach (var wanted in _session.Partitions)
        {
            var (_, fetchable) = FetchableOf(wanted);
            if (fetchable.Error != ReplicaError.None || wanted.Offset < fetchable.UpTo) return true;
        }
        return request.MinBytes <= 0;
    }

    /// <summary>Reads records from the requested partitions until the response reaches its size limit. The response can
    /// exceed the limit only if it consists of a single large batch.</summary>
    /// <remarks>If <paramref name="limit"/> is 0, this method reads no records.</remarks>
    [Rule("FETCH-READ-1"), Rule("LIMIT-RESPONSE-2")]
    private int Read(FetchResponse response, Slices slices, int limit, out bool hasError)
    {
        var topics = new List<(string Name, List<FetchPartitionResult> Partitions)>();
        var bytes = 0;
        var (count, first) = (_session.Partitions.Count, _session.FirstIndex);
        hasError = false;
        for (var n = 0; n < count; n++)
        {
            var wanted = _session.Partitions[(first + n) % count];
            var (partition, fetchable) = FetchableOf(wanted);
            var result = new FetchPartitionResult { Index = wanted.Id.Partition, Error = (ErrorCode)fetchable.Error };
            hasError |= fetchable.Error != ReplicaError.None;
            if (fetchable.Error is ReplicaError.None or ReplicaError.OffsetOutOfRange)
                (result.HighWatermark, result.LastStableOffset, result.LogStartOffset) =
                    (fetchable.HighWatermark, partition!.LastStableOffset, fetchable.LogStart);
            if (fetchable.Error == ReplicaError.None && IsReadCommitted) result.AbortedTransactions = [];
            if (fetchable.Error == ReplicaError.None && LacksZstdSupport(partition!))
            {
                result.Error = ErrorCode.UnsupportedCompressionType;
                hasError = true;
            }
            else if (fetchable.Error == ReplicaError.None && limit > 0 && (bytes == 0 || bytes < limit))
            {
                var slice = partition!.Log.Read(wanted.Offset, Math.Min(wanted.MaxBytes, limit - bytes),
                    minOneBatch: bytes == 0, fetchable.UpTo);
                if (slice.Length > 0)
                {
                    slices.Add(partition, slice);
                    bytes += slice.Length;
                    result.Records = new(slice.Memory);
                    if (IsReadCommitted) result.AbortedTransactions = partition.AbortedIn(wanted.Stable!.Value, slice);
                }
            }
            if (!_isFullFetch && !HasChanges(wanted, result)) continue;
            if (topics.Count == 0 || topics[^1].Name != wanted.Id.Topic) topics.Add((wanted.Id.Topic, []));
            topics[^1].Partitions.Add(result);
        }
        response.Topics =
            [.. topics.Select(topic => new FetchTopicResult { Name = topic.Name, Partitions = [.. topic.Partitions] })];
        return bytes;
    }

    /// <summary>Returns whether a partition's entry in a fetch response tells the client anything new.</summary>
    [Rule("FETCH-SESSION-2")]
    private static bool HasChanges(FetchedPartition wanted, FetchPartitionResult result) =>
        result.Records.Length > 0 || result.Error != ErrorCode.None || result.HighWatermark != wanted.SentHighWatermark
            || result.LogStartOffset != wanted.SentLogStart || result.LastStableOffset != wanted.SentLastStable;

    private (HostedPartition? Partition, Fetchable Fetchable) FetchableOf(FetchedPartition wanted)
    {
        if (host.Find(wanted.Id) is not { } partition)
            return (null, new(ReplicaError.UnknownTopicOrPartition, -1, -1, -1));
        var (replica, state) = (host.Replica, partition.State);
        if (IsFollower)
        {
            var fetchable = replica.FetchableBy(state, wanted.LeaderEpoch, wanted.Offset);
            if (fetchable.Error == ReplicaError.None) fetchable = fetchable with { Error = wanted.Refusal };
            return (partition, fetchable);
        }
        var readable = request.ReplicaId == HostedPartitions.DebuggingConsumer
            ? replica.Inspectable(state, wanted.LeaderEpoch, wanted.Offset)
            : replica.Readable(state, wanted.LeaderEpoch, wanted.Offset);
        if (!IsReadCommitted) return (partition, readable);
        wanted.Stable = _watched.Count > 0 && wanted.Stable is { } waiting && waiting.From == wanted.Offset
            ? replica.ResumeRead(state, partition.Log.Transactions, waiting)
            : replica.BeginRead(state, partition.Log.Transactions, wanted.Offset);
        return (partition, readable with { UpTo = wanted.Stable.Value.UpTo });
    }

    /// <summary>Returns true if the topic uses zstd compression, but the version of the client's request doesn't
    /// support zstd.</summary>
    [Rule("FETCH-READ-2")]
    private bool LacksZstdSupport(HostedPartition partition) =>
        caller.Version < FirstVersionWithZstd && partition.Log.Settings.Codec == Compression.Zstd;

    private void Finish(FetchResponse response)
    {
        _response = response;
        foreach (var partition in _watched) partition.WaitingFetches.Remove(this);
        _watched.Clear();
        host.WhenBatchDone(Complete);
    }

    private void Complete() => _done.SetResult(_response!);

    /// <summary>Owns the buffers that contain the records of a fetch response. The buffers are released after the
    /// response has been sent.</summary>
    private sealed class Slices(ClientMemory.Client memory) : IDisposable
    {
        private readonly List<(HostedPartition Partition, RecordSlice Slice)> _slices = [];

        public void Add(HostedPartition partition, RecordSlice slice)
        {
            memory.Take(slice.Capacity);
            _slices.Add((partition, slice));
        }

        public void CountAsSent(bool toFollower)
        {
            foreach (var (partition, slice) in _slices) partition.CountSent(slice.Memory.Span, toFollower);
        }

        public void Dispose()
        {
            foreach (var (_, slice) in _slices)
            {
                memory.Release(slice.Capacity);
                slice.Release();
            }
            _slices.Clear();
        }
    }
}
