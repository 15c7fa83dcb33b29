using System.Globalization;
using Reference.Broker.Connections;
using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Fetching;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>A fetch request that waits until enough records are available, or until the request times out.</summary>
public sealed partial class PendingFetch(HostedPartitions host, FetchRequest request, Caller caller)
    : Work, IDelayedRequest
{
    internal const short FirstVersionWithIds = 13;

    /// <summary>How long even a fetch without a wait waits for a job that holds back the only records for it.</summary>
    private const int JobWaitMs = 250;

    private readonly TaskCompletionSource<FetchResponse> _done = new();
    private readonly Dictionary<HostedPartition, FetchedPartition?> _watched = [];
    private readonly IFetchRights? _rights = host.RightsOf?.Invoke(caller);
    private FetchSession _session = null!;
    private bool _isFullFetch, _hasError, _awaitsJob, _hasExpired;
    private int _throttledMs = int.MaxValue;        // how long a throttle holds back records
    private FetchResponse? _response;
    private int _bytes;

    /// <summary>This task completes when the response to the fetch request is ready.</summary>
    public Task<FetchResponse> Done => _done.Task;

    /// <inheritdoc/>
    public bool IsCompleted => _response is not null;

    /// <summary>Down-converts the response for a consumer that predates record batches. Otherwise null.</summary>
    internal OldConsumer? Old { get; } =
        caller.Version < OldConsumer.FirstVersionWithBatches ? new(caller.Version, request.MaxBytes) : null;

    /// <summary>Whether the event loop will check this request at the end of its batch.</summary>
    internal bool IsDue { get; set; }

    private int ReplicaId => request.Replica?.ReplicaId ?? request.ReplicaId;

    private bool IsFollower => ReplicaId >= 0;

    /// <summary>Whether the client is a follower that knows our own fields.</summary>
    private bool IsOurs => IsFollower && request.ClockMs >= 0;

    private bool IsReadCommitted => !IsFollower && request.IsolationLevel == HostedPartitions.ReadCommitted;

    /// <inheritdoc/>
    [Rule("LIMIT-QUEUE-2")]
    public override void Run()
    {
        if (caller.Closed.IsCancellationRequested)
        {
            Finish(new() { Error = ErrorCode.RequestTimedOut });
            return;
        }
        var (session, error, isFullFetch) = host.Sessions.FindOrCreate(
            request, host.Clock.NowMs, usesIds: caller.Version >= FirstVersionWithIds, _rights?.Owner);
        if (session is null)
        {
            Finish(new() { Error = error });
            return;
        }

        (_session, _isFullFetch) = (session, isFullFetch);
        session.Begin(Terms(), host.Clock.NowMs);
        if (IsFollower) UpdateFollowerOffsets();
        if (!TryAnswer(mustAnswer: request.MaxWaitMs <= 0 || _hasError)) WaitForMore();
    }

    /// <summary>Responds to the client if enough records are available now, or if a partition has an error.</summary>
    public void TryComplete()
    {
        if (!IsCompleted) TryAnswer(mustAnswer: false);
    }

    /// <inheritdoc/>
    public void Expire()
    {
        _hasExpired = true;
        TryAnswer(mustAnswer: true);
    }

    /// <inheritdoc/>
    public override void Cancel() => _done.SetCanceled();

    /// <summary>Makes the event loop check this request whenever a partition has changed.</summary>
    internal void Watch(HostedPartition partition, FetchedPartition wanted)
    {
        if (_watched.TryAdd(partition, wanted)) partition.WaitingFetches.Add(this);
        else _watched[partition] = null;        // The request names it twice.
    }

    private FetchTerms Terms()
    {
        var brokerEpoch = long.TryParse(request.RackId, NumberStyles.None, CultureInfo.InvariantCulture, out var epoch)
            ? new BrokerEpoch(epoch)
            : BrokerEpoch.Unknown;
        if (request.Replica is { BrokerEpoch: >= 0 } named) brokerEpoch = new(named.BrokerEpoch);
        var registered = IsFollower ? host.Cluster.BrokerEpochOf(new(ReplicaId)) : BrokerEpoch.Unknown;
        if (registered != BrokerEpoch.Unknown) host.Contacts.NoteFetch(new(ReplicaId));
        if (registered != BrokerEpoch.Unknown && registered == brokerEpoch)
            host.Clocks.Note(new(ReplicaId), request.ClockMs);
        return new(new(ReplicaId), brokerEpoch, registered, caller.Version, request.IsolationLevel, request.RackId,
            _rights?.Acls);
    }

    /// <summary>Passes a follower's fetch offsets to the partitions on this broker. A fetch offset tells the leader
    /// that the follower already has all earlier records.</summary>
    private void UpdateFollowerOffsets()
    {
        foreach (var wanted in _session.Awake)
        {
            if (wanted.IsUnheard || host.Lookup.FindFetched(wanted) is not { } partition) continue;
            (wanted.IsUnheard, wanted.Refusal) = (true, ReplicaError.None);
            partition.HearFetch(_session, wanted);
            _hasError |= wanted.Refusal != ReplicaError.None;
        }
    }

    private void WaitForMore()
    {
        foreach (var wanted in _session.Awake)
            if (host.Lookup.FindFetched(wanted) is { } partition) Watch(partition, wanted);
        _session.Waiting.Add(this);
        var waitMs = _awaitsJob ? Math.Max(request.MaxWaitMs, JobWaitMs) : request.MaxWaitMs;
        host.Timers.StartTimeout(this, Math.Min(waitMs, _throttledMs));
    }

    /// <summary>Responds to the client if enough records are available, if a partition has an error, or if the request
    /// can't wait any longer.</summary>
    [Rule("FETCH-WAIT-1")]
    private bool TryAnswer(bool mustAnswer)
    {
        _awaitsJob = false;
        if (!mustAnswer && !MayHaveEnough()) return false;
        var response = new FetchResponse { SessionId = _session.Id, ClockMs = IsOurs ? host.Clock.WallMs : -1 };
        var slices = new Slices(host, caller.Memory);
        var bytes = Read(response, slices, Limit(), out var isUrgent);
        // MayHaveEnough has already applied min_bytes.
        var isDue = bytes > 0 || (_awaitsJob ? _hasExpired || _hasError : mustAnswer || request.MinBytes <= 0);
        if (!isDue && !isUrgent)
        {
            slices.Dispose();
            return false;
        }
        _session.NoteSent(response);
        _bytes = bytes;
        _session.Rest();
        _session.Waiting.Remove(this);
        response.Hold(slices);
        slices.CountAsSent(IsFollower);
        Finish(response);
        return true;
    }

    /// <summary>Reads records from the requested partitions until the response reaches its size limit. The response can
    /// exceed the limit only if it consists of a single large batch.</summary>
    /// <remarks>If <paramref name="limit"/> is 0, this method reads no records.</remarks>
    [Rule("FETCH-READ-1"), Rule("LIMIT-RESPONSE-2")]
    private int Read(FetchResponse response, Slices slices, int limit, out bool isUrgent)
    {
        var topics = new List<(FetchedPartition First, List<FetchPartitionResult> Partitions)>();
        var bytes = 0;
        var awake = _session.Awake;
        isUrgent = false;
        Old?.Pending.Clear();
        for (var n = 0; n < awake.Count; n++)
        {
            var wanted = awake[n];
            var offer = OfferFor(wanted);
            isUrgent |= offer.IsUrgent;
            wanted.QuietIn = IsQuiet(wanted, offer) ? offer.Partition : null;
            // A full response must list all partitions. Otherwise Kafka's clients and followers drop the whole of it.
            if (offer.IsStalled && !_isFullFetch) continue;
            var result = ResultOf(wanted, offer, response);
            if (IsFollower && !offer.IsStalled)
                NoteOutcome(offer.Partition?.Id ?? host.Lookup.NameOf(wanted) ?? wanted.Id, result.Error);
            if (wanted.Offset < offer.Fetchable.UpTo && result.Error == ErrorCode.None)
                bytes += AddRecords(wanted, offer, result, slices, bytes, limit);
            if (!_isFullFetch && !offer.IsUrgent && !HasChanges(wanted, result)) continue;
            if (topics.Count == 0 || !topics[^1].First.IsOf(wanted.Id.Topic, wanted.TopicId)) topics.Add((wanted, []));
            topics[^1].Partitions.Add(result);
        }
        response.Topics = new FetchTopicResult[topics.Count];
        for (var at = 0; at < topics.Count; at++)
        {
            var (named, results) = topics[at];
            response.Topics[at] = new() { Name = named.Id.Topic, TopicId = named.TopicId, Partitions = [.. results] };
        }
        return bytes;
    }

    private void NoteOutcome(PartitionId id, ErrorCode error)
    {
        if (error == ErrorCode.None) host.Statistics.RefusedReplicas.End(isOwn: true, new(ReplicaId), id);
        else if (Terms() is var (follower, named, registered, _, _, _, _))
            host.Statistics.NoteRefusal(new(IsOwn: true, follower, id, error) { Epochs = (named, registered) });
    }

    private int AddRecords(FetchedPartition wanted, in Offer offer, FetchPartitionResult result, Slices slices,
        int usedBytes, int limit)
    {
        var (partition, below) = (offer.Partition!, offer.Fetchable.UpTo);
        var wantedBytes = offer.IsSlowed ? host.LeaderLimit.Portion(wanted.MaxBytes) : wanted.MaxBytes;
        if (FetchRules.Standard.PortionOf(wantedBytes, usedBytes, limit) is not var (maxBytes, isFirst)) return 0;
        var read = new LogRead(wanted.Offset, maxBytes, isFirst, below, IsFollower,
            IsCommitted: wanted.Offset < offer.Fetchable.HighWatermark, MinLentBytes(partition.Worker.Folder.Limits));
        var (slice, transactions) = ReadLog(partition, read);
        if (slice.Length == 0) return 0;
        if (IsOurs) Describe(partition.Log, slice, result);
        Old?.ConvertLater(result, wanted, partition.Settings);
        slices.Add(partition, slice);
        result.Records = slice.Lent is { } file ? new(file, slice.Position, slice.Length) : new(slice.Memory);
        if (IsReadCommitted)
            result.AbortedTransactions = partition.AbortedIn(wanted.Stable!.Value, slice, transactions!);
        if (IsFollower && partition.Throttled.AsLeader) host.LeaderLimit.Charge(slice.Length, offer.IsSlowed);
        return slice.Length;
    }

    [Rule("REPL-FORGET-1"), Rule("LOG-RETAIN-4")]
    private static void Describe(PartitionLog log, RecordSlice read, FetchPartitionResult result)
    {
        result.AppendedMs = log.ClosedAtMs(read);
        if (log.Gaps.Lost is { IsEmpty: false } lost) result.Lost = new() { From = lost.From, Below = lost.Below };
        if (!log.Settings.Compacts && !log.Gaps.IsCompacted) return;
        result.Horizon = new() { Offset = log.Horizon.Offset, Version = log.Horizon.Version };
    }

    [Rule("LOG-SEND-1")]
    private int MinLentBytes(StorageLimits limits) =>
        host.LentFiles < limits.MaxLentFiles && ((IConnection)caller.Memory).SendsFiles
            ? limits.MinLentBytes
            : int.MaxValue;

    /// <summary>If the read stalls, the response has no records for the partition.</summary>
    /// <returns>The records, and for a read_committed consumer the transactions among them.</returns>
    private (RecordSlice Slice, TransactionIndex? Transactions) ReadLog(HostedPartition partition, LogRead read)
    {
        LoopBudget.Renew();
        var result = partition.Worker.Run((read, partition.Log, Old, IsReadCommitted), static one =>
        {
            var slice = one.read.From(one.Log, one.Old);
            var hasTransactions = one.IsReadCommitted && slice.Length > 0;
            return (Slice: slice, hasTransactions ? one.Log.Aborted.Covering(one.read.Offset, slice.NextOffset) : null);
        });
        if (!partition.IsParked) return result.Value;
        partition.WhenReady(result, static late => late.Value.Slice.Release());
        return (RecordSlice.Empty, null);
    }

    /// <summary>Returns whether a partition's entry in a fetch response tells the client anything new.</summary>
    private static bool HasChanges(FetchedPartition wanted, FetchPartitionResult result) =>
        FetchRules.Standard.IsListed(result.Records.Length,
            new(result.HighWatermark, result.LogStartOffset, result.LastStableOffset), wanted.Sent);

    private void Finish(FetchResponse response)
    {
        _response = response;
        foreach (var partition in _watched.Keys) partition.WaitingFetches.Remove(this);
        _watched.Clear();
        host.WhenBatchDone(Complete);
    }

    private void Complete() => Answers.Give(this, () => _done.SetResult(_response!), _bytes);

    private readonly record struct LogRead(long Offset, int MaxBytes, bool IsFirst, long Below, bool IsOfFollower,
        bool IsCommitted, int MinLentBytes)
    {
        public RecordSlice From(PartitionLog log, OldConsumer? old)
        {
            if (old is not null) return old.Read(log, Offset, MaxBytes, IsFirst, Below);
            if (!IsOfFollower) return log.ReadRecords(Offset, MaxBytes, IsFirst, Below, MinLentBytes);
            if (log.Lend(Offset, MaxBytes, Below, IsCommitted, MinLentBytes) is { } lent) return lent;
            var read = log.Read(Offset, MaxBytes, IsFirst, Below, readerVerifies: !IsCommitted);
            return read.Length < MinLentBytes ? read : log.LendInstead(read);
        }
    }

    /// <summary>Owns the buffers that contain the records of a fetch response. The buffers are released after the
    /// response has been sent.</summary>
    private sealed class Slices(HostedPartitions host, ClientMemory.Client memory) : IDisposable
    {
        private readonly List<(HostedPartition Partition, RecordSlice Slice)> _slices = [];

        public void Add(HostedPartition partition, RecordSlice slice)
        {
            memory.Take(slice.Capacity);
            if (slice.Lent is not null) host.CountLentFiles(1);
            _slices.Add((partition, slice));
        }

        public void CountAsSent(bool toFollower)
        {
            foreach (var (partition, slice) in _slices)
            {
                if (toFollower) partition.CountReplicated(slice.Length);
                else partition.CountConsumed(slice);
            }
        }

        public void Dispose()
        {
            foreach (var (_, slice) in _slices)
            {
                memory.Release(slice.Capacity);
                slice.Release();
                if (slice.Lent is not null) host.CountLentFiles(-1);
            }
            _slices.Clear();
        }
    }
}
