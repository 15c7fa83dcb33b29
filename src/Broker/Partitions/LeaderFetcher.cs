using Microsoft.Extensions.Logging;
using Reference.Broker.Connections;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Fetching;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>A follower's request for the records of one partition, starting at offset
/// <paramref name="From"/>.</summary>
/// <param name="Partition">The partition. Only the event loop may use its log and its state.</param>
/// <param name="LeaderEpoch">The leader epoch that the follower knows.</param>
/// <param name="From">The offset of the first record to fetch.</param>
/// <param name="LogStart">The start of the follower's log.</param>
/// <param name="HighWatermark">The follower's high watermark.</param>
public readonly record struct PartitionFetch(
    HostedPartition Partition, LeaderEpoch LeaderEpoch, long From, long LogStart, long HighWatermark)
{
    /// <inheritdoc cref="HostedPartition.CommandedId"/>
    internal Guid TopicId { get; init; }

    /// <inheritdoc cref="HostedPartition.MayPause"/>
    internal bool MayPause { get; init; }

    /// <inheritdoc cref="HostedPartition.FetchPlace"/>
    internal long Place { get; init; }

    /// <summary>
    /// Whether the follower is behind the high watermark. It is then outside the ISR, and no producer waits for it.
    /// </summary>
    internal bool IsBehind { get; init; }

    internal (string Name, Guid Id) Topic => (Partition.Id.Topic, TopicId);
}

/// <summary>A follower's request for the offset at which a certain leader epoch ends in the leader's log.</summary>
public readonly record struct EpochEndQuery(HostedPartition Partition, LeaderEpoch LeaderEpoch, LeaderEpoch Asked);

/// <summary>Fetches the records of all partitions that this broker copies from one other broker. Uses one connection,
/// and sends one request at a time.</summary>
/// <remarks>Each follower replica registers its next request with this class, on the event loop of the partitions. The
/// fetcher sends all registered requests together, checks the response, and passes the results to the event loop. A
/// request stays registered, and is sent again, until the response has an error or something new for its
/// partition.</remarks>
public sealed class LeaderFetcher(HostedPartitions host, ICluster cluster, BrokerId leader, ILogger log,
    CancellationToken closing) : IDisposable
{
    private const int ChecksPerDeadline = 4, MinDeadlineMs = 2000, DeadlineOfManyMs = 30_000;
    // A new fetch request waits this long for the response to a long poll to begin. Then the fetcher closes the
    // connection and sends the new request. The next few ask the leader to wait no longer than that.
    private const int PreemptAfterMs = 20, ShortPollsAfterNews = 4;

    // A short poll is late only if the leader is busy or the connection is dead. This time doubles with each miss.
    private const int PreemptShortAfterMs = 1000;

    // A new connection must resend all partitions. So with many, every poll is short.
    private const int ManyPartitions = 1000, WaitOfManyMs = 100;
    private const int LongestPauseMs = 500;     // so that a higher rate soon takes effect
    private const int QuietMs = 1000;

    private static readonly Api FetchById = Apis.Fetch with { LastByDefault = short.MaxValue };

    private readonly object _gate = new();
    private readonly Dictionary<PartitionId, PartitionFetch> _fetches = [];
    private readonly Dictionary<PartitionId, EpochEndQuery> _queries = [];
    private readonly HashSet<PartitionId> _changed = [];       // in _fetches, since the last request
    private readonly FetchList _inFlight = new();
    private readonly StoringReplicas _storing = new(host, PreemptAfterMs);
    private readonly FollowerSession _session = new();
    private readonly LeaderReachability _reachability = new(host, cluster, leader, log, closing);
    private TaskCompletionSource _newRequest = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile KafkaConnection? _connection;      // the event loop may close it at any time
    private long _sentAtMs = long.MaxValue;      // when the current request was sent
    private long _quietFromMs;      // from when only partitions that are behind seem to need the connection
    private int _shortPolls;
    private long _patienceMs = PreemptShortAfterMs;
    private bool _isRunning, _isWatched, _needsDate;

    /// <summary>Starts to fetch a partition's records from the given offset.</summary>
    public void Fetch(HostedPartition partition, LeaderEpoch epoch, long from)
    {
        lock (_gate)
        {
            _queries.Remove(partition.Id);
            _fetches[partition.Id] =
                new(partition, epoch, from, partition.Log.StartOffset, partition.State.HighWatermark)
                {
                    TopicId = partition.CommandedId,
                    MayPause = partition.MayPause,
                    Place = partition.FetchPlace,
                    IsBehind = partition.LeaderHasCommitted(from),
                };
            _changed.Add(partition.Id);
        }
        _storing.Remove(partition.Id);
        Wake();
    }

    /// <summary>Asks the leader for the end offset of the leader epoch <c>asked</c>.</summary>
    public void AskEpochEnd(HostedPartition partition, LeaderEpoch epoch, LeaderEpoch asked)
    {
        lock (_gate)
        {
            Withdraw(partition.Id);
            _queries[partition.Id] = new(partition, epoch, asked);
        }
        _storing.Remove(partition.Id);
        Wake();
    }

    /// <summary>Stops fetching a partition.</summary>
    public void Drop(HostedPartition partition)
    {
        lock (_gate)
        {
            Withdraw(partition.Id);
            _queries.Remove(partition.Id);
        }
        _storing.Remove(partition.Id);
    }

    /// <summary>Exchanges dates with the leader in a fetch of no partition, for a follower that has no room to fetch.
    /// </summary>
    [Rule("LOG-RETAIN-5")]
    internal void AskDate()
    {
        lock (_gate) _needsDate = true;
        Wake();
    }

    /// <inheritdoc/>
    public void Dispose() => _connection?.Dispose();

    private bool Withdraw(PartitionId id)
    {
        if (!_fetches.Remove(id)) return false;
        _changed.Add(id);
        return true;
    }

    private void Wake()
    {
        lock (_gate)
        {
            _newRequest.TrySetResult();
            if (_isRunning || closing.IsCancellationRequested) return;
            _isRunning = true;
        }
        host.Watch(RunAsync());
        if (!_isWatched) host.Watch(CloseOnTimeoutAsync());
        _isWatched = true;
    }

    /// <summary>
    /// Closes the connection if a request is pending and no byte arrives for <c>replica.lag.time.max.ms</c> plus the
    /// fetch wait. Otherwise TCP's retransmission backoff would delay recovery long after the network is back.
    /// </summary>
    [Rule("REPL-FETCH-7")]
    private async Task CloseOnTimeoutAsync()
    {
        var deadlineMs = (long)host.Settings.ReplicaFetchWaitMaxMs + host.Settings.ReplicaLagTimeMaxMs;
        var (seen, silent) = ((SentAtMs: long.MaxValue, Reads: 0), 0);
        while (await host.Clock.TryDelay(CheckMs(), closing).ConfigureAwait(false))
        {
            var connection = _connection;
            var now = (SentAtMs: Volatile.Read(ref _sentAtMs), Reads: connection?.Reads ?? 0);
            (seen, silent) = (now, now == seen && now.SentAtMs != long.MaxValue ? silent + 1 : 0);
            if (silent == ChecksPerDeadline) connection?.Dispose();
        }

        long CheckMs() => Math.Max(deadlineMs, HasMany() ? DeadlineOfManyMs : MinDeadlineMs) / ChecksPerDeadline;
    }

    private async Task RunAsync()
    {
        await Task.Yield();     // don't block the event loop that registered the request
        while (KeepRunning(out var asksDate))
        {
            try
            {
                if (_connection is { IsBroken: true }) Disconnect();
                _connection ??= await cluster.Connect(leader, closing).ConfigureAwait(false);
                _connection.AnswersInline = true;
                if (asksDate) await AskDateAsync(_connection).ConfigureAwait(false);
                await AskEpochEndsAsync(_connection).ConfigureAwait(false);
                await FetchAsync(_connection).ConfigureAwait(false);
            }
            catch (IOException e)
            {
                Disconnect();
                ReportUnreachable(e);
            }
            catch (OperationCanceledException) when (closing.IsCancellationRequested)
            {
                Disconnect();
            }
        }
    }

    private bool KeepRunning(out bool asksDate)
    {
        lock (_gate)
        {
            (asksDate, _needsDate) = (_needsDate, false);
            _isRunning = (asksDate || _fetches.Count + _queries.Count > 0) && !closing.IsCancellationRequested;
            return _isRunning;
        }
    }

    private bool HasMany()
    {
        lock (_gate) return _fetches.Count + _queries.Count > ManyPartitions;
    }

    private void Disconnect()
    {
        _session.Reset();
        _connection?.Dispose();
        _connection = null;
        Volatile.Write(ref _sentAtMs, long.MaxValue);
    }

    private async Task AskDateAsync(KafkaConnection connection)
    {
        Volatile.Write(ref _sentAtMs, host.Clock.NowMs);
        var request = new FollowerSession().NextRequest(host.Settings, cluster.RoleEpoch, [], maxWaitMs: 0);
        (request.SessionEpoch, request.ClockMs) = (FetchRules.FinalEpoch, host.Clock.WallMs);
        using var response = await connection.Send(Apis.Fetch, request).ConfigureAwait(false);
        Volatile.Write(ref _sentAtMs, long.MaxValue);
        host.Clocks.Note(leader, response.ClockMs);
    }

    private async Task AskEpochEndsAsync(KafkaConnection connection)
    {
        EpochEndQuery[] queries;
        lock (_gate) queries = [.. _queries.Values];
        if (queries.Length == 0) return;

        Volatile.Write(ref _sentAtMs, host.Clock.NowMs);
        using var response = await connection.Send(Apis.OffsetForLeaderEpoch, new OffsetForLeaderEpochRequest
        {
            ReplicaId = host.Settings.BrokerId,
            Topics = [.. queries.GroupBy(query => query.Partition.Id.Topic).Select(topic =>
                new OffsetForLeaderTopic { Name = topic.Key, Partitions = [.. topic.Select(ToWire)] })],
        }).ConfigureAwait(false);
        Volatile.Write(ref _sentAtMs, long.MaxValue);

        var ends = new Dictionary<PartitionId, EpochEndOffset>();
        foreach (var topic in response.Topics)
            foreach (var partition in topic.Partitions) ends[new(topic.Name, partition.Index)] = partition;
        await host.Do(() =>
        {
            foreach (var query in queries)
            {
                if (!TryRemove(query) || !ends.TryGetValue(query.Partition.Id, out var end)) continue;
                if (end.Error != ErrorCode.None) NoteOutcome(query.Partition.Id, end.Error);
                Apply(query, end);
            }
        }).ConfigureAwait(false);
    }

    private static void Apply(EpochEndQuery query, EpochEndOffset end)
    {
        var (partition, epoch, asked) = query;
        if (partition.IsParked) partition.WhenReady(() => Apply(query, end));
        else if (!partition.IsDeleted)
            partition.OnDisk(log => log.BatchStartAt(end.EndOffset), offset => partition.TakeIfRoom(
                new(epoch, asked, (ReplicaError)end.Error, new(new(end.LeaderEpoch), offset))));
    }

    private async Task FetchAsync(KafkaConnection connection)
    {
        Task newRequest;
        var lateMs = _storing.PollMs;       // read first, because one may stop being late at any time
        lock (_gate)
        {
            foreach (var id in _changed) _inFlight.Set(id, _fetches.TryGetValue(id, out var fetch) ? fetch : null);
            _changed.Clear();
            if (_newRequest.Task.IsCompleted) _newRequest = new(TaskCreationOptions.RunContinuationsAsynchronously);
            if (_queries.Count > 0) _newRequest.TrySetResult();
            newRequest = _newRequest.Task;
        }
        if (_inFlight.Count == 0) return;
        var pauseMs = PauseThrottled();
        if (_inFlight.Count == 0)
        {
            await Task.WhenAny([newRequest, host.Clock.Delay(pauseMs, closing)]).ConfigureAwait(false);
            return;
        }

        Volatile.Write(ref _sentAtMs, host.Clock.NowMs);
        var version = VersionFor(connection);
        _session.UsesIds = version >= PendingFetch.FirstVersionWithIds;
        _session.IsQuiet = host.Clock.NowMs >= _quietFromMs;
        var waitMs = Math.Min(pauseMs, lateMs ?? (HasMany() ? WaitOfManyMs : int.MaxValue));
        if (_shortPolls > 0) (waitMs, _shortPolls) = (Math.Min(waitMs, PreemptAfterMs), _shortPolls - 1);
        else _patienceMs = PreemptShortAfterMs;
        var request = _session.NextRequest(host.Settings, cluster.RoleEpoch, _inFlight.All, _inFlight.Touched, waitMs);
        request.ClockMs = host.Clock.WallMs;
        _inFlight.Touched.Clear();
        var reads = connection.Reads;
        var answer = connection.Send(Apis.Fetch, request, version);
        if (!await TryWaitForAnswerAsync(answer, newRequest).ConfigureAwait(false))
        {
            _quietFromMs = host.Clock.NowMs + QuietMs;
            _shortPolls = ShortPollsAfterNews;
            var isShort = request.MaxWaitMs <= WaitOfManyMs;
            if (isShort && !await host.Clock.IsDoneWithin(answer, _patienceMs).ConfigureAwait(false)) _patienceMs *= 2;
            // A response that has begun to arrive would only have to be fetched again.
            if (!answer.IsCompleted && connection.Reads == reads)
            {
                Disconnect();
                await DiscardAsync(answer).ConfigureAwait(false);
                return;
            }
        }
        var response = await answer.ConfigureAwait(false);
        Volatile.Write(ref _sentAtMs, long.MaxValue);
        if (!_session.Accept(response))
        {
            NoteOutcome(_inFlight.All.Keys.First(), response.Error);
            response.Dispose();
            return;
        }
        _reachability.NoteReached();
        host.Clocks.Note(leader, response.ClockMs);
        if (_session.UsesIds) foreach (var topic in response.Topics) topic.Name = _inFlight.NameOf(topic.TopicId);
        var answers = FetchedBatches.In(response, _inFlight.All);
        if (answers.Exists(LogStarts.IsMissingIn))
        {
            Volatile.Write(ref _sentAtMs, host.Clock.NowMs);
            await LogStarts.AddAsync(answers, connection, host.Settings.BrokerId).ConfigureAwait(false);
            Volatile.Write(ref _sentAtMs, long.MaxValue);
        }

        if (answers.Count > BriefWork.MaxPartitions) await SocketThreads.LeaveAsync();
        if (answers.Count > 0) await _storing.RunRoundAsync(() => Apply(answers, response)).ConfigureAwait(false);
        else response.Dispose();
    }

    /// <summary>
    /// Leaves the throttled partitions out of the next fetch while the broker exceeds its follower rate. Returns the
    /// pause in milliseconds, or <c>int.MaxValue</c> if no partition is left out.
    /// </summary>
    [Rule("REPL-THROTTLE-2")]
    private int PauseThrottled()
    {
        if (_inFlight.Throttled.Count == 0) return int.MaxValue;
        PartitionId[] throttled = [.. _inFlight.Throttled];
        // The throttle can lift without any change of the replicas, so recheck them for the next request.
        lock (_gate) _changed.UnionWith(throttled);
        _session.ThrottledMaxBytes = host.FollowerLimit.Portion(host.Settings.ReplicaFetchMaxBytes, throttled.Length);
        var waitMs = host.FollowerLimit.WaitMs();
        if (waitMs == 0) return int.MaxValue;
        foreach (var id in throttled) _inFlight.Set(id, null);
        return Math.Min(waitMs, LongestPauseMs);
    }

    /// <summary>
    /// Chooses a Fetch version with topic ids if the leader supports one, and the controller has sent the ids of all
    /// fetched topics.
    /// </summary>
    [Rule("LOG-ID-2")]
    private short VersionFor(KafkaConnection connection) =>
        connection.VersionOf(_inFlight.HasAllIds ? FetchById : Apis.Fetch);

    /// <summary>Waits for the leader's response to a fetch request, and returns whether the response arrived. If a new
    /// request becomes ready to send during the wait, this method waits at most <c>PreemptAfterMs</c> longer.</summary>
    private async Task<bool> TryWaitForAnswerAsync(Task answer, Task newRequest)
    {
        if (await Task.WhenAny([answer, newRequest]).ConfigureAwait(false) == answer) return true;
        await Task.WhenAny([answer, host.Clock.Delay(PreemptAfterMs, closing)]).ConfigureAwait(false);
        return answer.IsCompleted;
    }

    /// <summary>Waits for the end of a fetch request whose result is no longer needed. If a response still arrives,
    /// releases its memory.</summary>
    private static async Task DiscardAsync(Task<FetchResponse> answer)
    {
        try
        {
            (await answer.ConfigureAwait(false)).Dispose();
        }
        catch (IOException)
        {
            // This fetcher closed the connection itself, and will request the records again.
        }
    }

    /// <summary>
    /// Passes a fetch response to the replicas, and disposes it once no parked replica needs its bytes.
    /// </summary>
    private void Apply(List<FetchedBatches> answers, FetchResponse response)
    {
        List<HostedPartition>? parked = null;
        foreach (var fetched in answers)
        {
            if (fetched.Fault is { } fault)
                log.LogError("broker {Leader} sent a batch for {Partition} that can't be appended: {Fault}",
                    leader, fetched.Request.Partition.Id, fault);
            else NoteOutcome(fetched.Request.Partition.Id, (ErrorCode)fetched.Answer.Error);
            if (fetched.Request.Partition.Throttled.AsFollower)
                host.FollowerLimit.Charge(fetched.Bytes.Length, fetched.Request.MayPause);
            if (TryRemove(fetched.Request) && Deliver(fetched)) (parked ??= []).Add(fetched.Request.Partition);
            if (!fetched.Bytes.IsEmpty && fetched.Request.From >= fetched.Answer.HighWatermark)
                _quietFromMs = host.Clock.NowMs + QuietMs;
        }
        if (parked is null) response.Dispose();
        else DisposeAfter(parked, response);
    }

    private static void DisposeAfter(List<HostedPartition> parked, FetchResponse response)
    {
        var left = parked.Count;
        foreach (var partition in parked)
        {
            partition.WhenReady(() =>
            {
                if (--left == 0) response.Dispose();
            });
        }
    }

    /// <summary>Passes one partition's fetched batches to its replica, and returns whether it still needs them. If its
    /// disk has stalled, it asks again later instead, so that a whole directory's responses don't pile up.</summary>
    private bool Deliver(FetchedBatches fetched)
    {
        var partition = fetched.Request.Partition;
        if (FetchRules.Standard.GoesLast(fetched.Bytes.Length)) partition.FetchPlace = host.NextToken() + 1;
        if (partition.IsStalled)
        {
            partition.Take(new LeaderUnreachable(fetched.Request.LeaderEpoch));
            return false;
        }
        if (fetched.Answer.Error == ReplicaError.None) _storing.Add(partition.Id);
        partition.Receive(fetched.Answer, fetched.Bytes, fetched.AppendedMs);
        if (partition.IsParked) _storing.StopWaitingFor(partition.Id);
        return partition.IsParked;
    }

    private void NoteOutcome(PartitionId id, ErrorCode error)
    {
        if (error == ErrorCode.None) host.Statistics.RefusedReplicas.End(isOwn: false, leader, id);
        else if (error is not (ErrorCode.FetchSessionIdNotFound or ErrorCode.InvalidFetchSessionEpoch))
            host.Statistics.RefusedReplicas.Note(new(IsOwn: false, leader, id, error));
    }

    /// <summary>Tells the follower replicas that use this fetcher that their leader is unreachable. Each replica
    /// decides when to contact the leader again.</summary>
    private void ReportUnreachable(IOException why)
    {
        List<(HostedPartition Partition, LeaderEpoch Epoch)> waiting;
        lock (_gate)
        {
            waiting =
            [
                .. _fetches.Values.Select(fetch => (fetch.Partition, fetch.LeaderEpoch)),
                .. _queries.Values.Select(query => (query.Partition, query.LeaderEpoch)),
            ];
            _changed.UnionWith(_fetches.Keys);
            _fetches.Clear();
            _queries.Clear();
        }
        _reachability.NoteFailure(why, waiting.Count);
        host.Post(Work.Of(() =>
        {
            host.Watch(_reachability.RecheckAsync(isFetching: () => Volatile.Read(ref _isRunning)));
            foreach (var (partition, epoch) in waiting) partition.Take(new LeaderUnreachable(epoch));
        }));
    }

    /// <summary>Removes a fetch request from the pending requests, after the leader has answered it. Returns false if
    /// the follower has withdrawn or replaced the request since sending it.</summary>
    private bool TryRemove(PartitionFetch fetch)
    {
        lock (_gate)
            return _fetches.TryGetValue(fetch.Partition.Id, out var present) && present == fetch
                && Withdraw(fetch.Partition.Id);
    }

    private bool TryRemove(EpochEndQuery query)
    {
        lock (_gate)
            return _queries.TryGetValue(query.Partition.Id, out var present) && present == query
                && _queries.Remove(query.Partition.Id);
    }

    private static OffsetForLeaderPartition ToWire(EpochEndQuery query) => new()
    {
        Index = query.Partition.Id.Partition,
        CurrentLeaderEpoch = query.LeaderEpoch.Value,
        LeaderEpoch = query.Asked.Value,
    };
}
