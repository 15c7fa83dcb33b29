using Microsoft.Extensions.Logging;
using Reference.Clients.Kafka;
using Reference.Replication;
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
public readonly record struct FetchOrder(HostedPartition Partition, LeaderEpoch LeaderEpoch, long From, long LogStart,
    long HighWatermark);

/// <summary>A follower's request for the offset at which a certain leader epoch ends in the leader's log.</summary>
public readonly record struct EpochQuestion(HostedPartition Partition, LeaderEpoch LeaderEpoch, LeaderEpoch Asked);

/// <summary>Fetches the records of all partitions that this broker copies from one other broker. Uses one connection,
/// and sends one request at a time.</summary>
/// <remarks>The followers put their fetch requests into a table, on the event loop of the partitions. This class sends
/// the requests, checks the responses, and passes them to the event loop. A request leaves the table when its follower
/// gets a response. While responses are empty, the request stays in the table and is sent again.</remarks>
public sealed class LeaderFetcher(HostedPartitions host, ICluster cluster, BrokerId leader, ILogger log,
    CancellationToken closing) : IDisposable
{
    private const int SilenceMs = 30_000;       // replica.socket.timeout.ms
    // A new fetch request waits this long for the response to the current request. Then the fetcher closes the
    // connection and sends the new request.
    private const int PatienceMs = 20;
    // While the follower flushes, its fetch requests ask the leader to wait only a fraction of the flush's duration so
    // far. Once a flush has taken LongestFlushMs, the requests use the normal wait. The follower may then have to
    // reconnect to acknowledge the flush, but this adds only about a tenth to the delay.
    private const int ShortWaitMs = 2, FlushToWaitRatio = 16, LongestFlushMs = 250;

    private readonly object _gate = new();
    private readonly Dictionary<PartitionId, FetchOrder> _fetches = [];
    private readonly Dictionary<PartitionId, EpochQuestion> _questions = [];
    private readonly Dictionary<PartitionId, FetchOrder> _asked = [];
    private readonly Dictionary<PartitionId, long> _flushingSinceMs = [];
    private readonly FollowerSession _session = new();
    private TaskCompletionSource _news = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile KafkaConnection? _connection;      // the event loop may close it at any time
    private long _sinceMs = long.MaxValue;      // when the current request was sent
    private bool _runs, _isWatched, _isLost;

    /// <summary>Starts to fetch a partition's records from the given offset.</summary>
    public void Fetch(HostedPartition partition, LeaderEpoch epoch, long from)
    {
        lock (_gate)
        {
            _questions.Remove(partition.Id);
            _fetches[partition.Id] = new(partition, epoch, from, partition.Log.StartOffset,
                partition.State.HighWatermark);
        }
        Announce();
    }

    /// <summary>Asks the leader for the end offset of the leader epoch <c>asked</c>.</summary>
    public void Ask(HostedPartition partition, LeaderEpoch epoch, LeaderEpoch asked)
    {
        lock (_gate)
        {
            _fetches.Remove(partition.Id);
            _questions[partition.Id] = new(partition, epoch, asked);
        }
        Announce();
    }

    /// <summary>Stops fetching a partition.</summary>
    public void Drop(HostedPartition partition)
    {
        lock (_gate)
        {
            _fetches.Remove(partition.Id);
            _questions.Remove(partition.Id);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _connection?.Dispose();

    private void Announce()
    {
        lock (_gate)
        {
            _news.TrySetResult();
            if (_runs || closing.IsCancellationRequested) return;
            _runs = true;
        }
        _ = RunAsync();
        if (!_isWatched) _ = WatchAsync();
        _isWatched = true;
    }

    /// <summary>Closes the connection if the leader hasn't responded for more than 30 seconds. Without this timeout,
    /// the connection could stay open after the leader's machine has lost power.</summary>
    private async Task WatchAsync()
    {
        try
        {
            while (true)
            {
                await host.Clock.Delay(SilenceMs, closing).ConfigureAwait(false);
                if (host.Clock.NowMs - Volatile.Read(ref _sinceMs) > SilenceMs) _connection?.Dispose();
            }
        }
        catch (OperationCanceledException)
        {
            // closing
        }
    }

    private async Task RunAsync()
    {
        await Task.Yield();     // don't block the event loop that gave the order
        while (GoesOn())
        {
            try
            {
                if (_connection is { IsBroken: true }) Disconnect();
                _connection ??= await cluster.Connect(leader, closing).ConfigureAwait(false);
                await AskAsync(_connection).ConfigureAwait(false);
                await FetchAsync(_connection).ConfigureAwait(false);
            }
            catch (IOException e)
            {
                Disconnect();
                GiveUp(e);
            }
            catch (OperationCanceledException) when (closing.IsCancellationRequested)
            {
                Disconnect();
            }
        }
    }

    private bool GoesOn()
    {
        lock (_gate) return _runs = _fetches.Count + _questions.Count > 0 && !closing.IsCancellationRequested;
    }

    private void Disconnect()
    {
        _session.Forget();
        _connection?.Dispose();
        _connection = null;
        Volatile.Write(ref _sinceMs, long.MaxValue);
    }

    private async Task AskAsync(KafkaConnection connection)
    {
        EpochQuestion[] questions;
        lock (_gate) questions = [.. _questions.Values];
        if (questions.Length == 0) return;

        Volatile.Write(ref _sinceMs, host.Clock.NowMs);
        using var response = await connection.Send(Apis.OffsetForLeaderEpoch, new OffsetForLeaderEpochRequest
        {
            ReplicaId = host.Settings.BrokerId,
            Topics =
                [.. questions.GroupBy(question => question.Partition.Id.Topic)
                    .Select(topic =>
                        new OffsetForLeaderTopic { Name = topic.Key, Partitions = [.. topic.Select(Describe)] })],
        }).ConfigureAwait(false);
        Volatile.Write(ref _sinceMs, long.MaxValue);

        var ends = new Dictionary<PartitionId, EpochEndOffset>();
        foreach (var topic in response.Topics)
            foreach (var partition in topic.Partitions) ends[new(topic.Name, partition.Index)] = partition;
        await host.Do(() =>
        {
            foreach (var question in questions)
            {
                if (!Complete(question) || !ends.TryGetValue(question.Partition.Id, out var end)) continue;
                var offset = question.Partition.Log.BatchStartAt(end.EndOffset);
                question.Partition.Take(new EpochEndAnswered(question.LeaderEpoch, question.Asked,
                    (ReplicaError)end.Error, new(new(end.LeaderEpoch), offset)));
            }
        }).ConfigureAwait(false);
    }

    private async Task FetchAsync(KafkaConnection connection)
    {
        Task news;
        _asked.Clear();
        lock (_gate)
        {
            foreach (var (id, order) in _fetches) _asked[id] = order;
            if (_news.Task.IsCompleted) _news = new(TaskCreationOptions.RunContinuationsAsynchronously);
            if (_questions.Count > 0) _news.TrySetResult();
            news = _news.Task;
        }
        if (_asked.Count == 0) return;

        Volatile.Write(ref _sinceMs, host.Clock.NowMs);
        var answer = connection.Send(Apis.Fetch, _session.Next(host.Settings, cluster.SelfEpoch, _asked, MostWaitMs()));
        if (!await IsWorthWaitingAsync(answer, news).ConfigureAwait(false))
        {
            Disconnect();
            await Abandoned(answer).ConfigureAwait(false);
            return;
        }
        using var response = await answer.ConfigureAwait(false);
        Volatile.Write(ref _sinceMs, long.MaxValue);
        if (!_session.Accept(response)) return;
        if (_isLost) log.LogInformation("broker {Leader} can be reached again", leader);
        _isLost = false;
        if (FetchedBatches.In(response, _asked) is { Count: > 0 } answers)
            await host.Do(() => Apply(answers)).ConfigureAwait(false);
    }

    /// <summary>Returns how long the leader may delay its next fetch response. The limit is short while this follower
    /// is flushing records. The follower acknowledges records by fetching again, so a late response would delay the
    /// acknowledgement.</summary>
    private int MostWaitMs()
    {
        foreach (var (id, sinceMs) in _flushingSinceMs)
            if (_asked.ContainsKey(id) || host.Clock.NowMs - sinceMs > LongestFlushMs) _flushingSinceMs.Remove(id);
        if (_flushingSinceMs.Count == 0) return int.MaxValue;
        var flushingMs = (int)(host.Clock.NowMs - _flushingSinceMs.Values.Max());
        return Math.Max(ShortWaitMs, flushingMs / FlushToWaitRatio);
    }

    /// <summary>Waits for the leader's response, and returns whether it arrived. Once the follower has a new request to
    /// send, the remaining wait is limited to <c>PatienceMs</c>.</summary>
    private async Task<bool> IsWorthWaitingAsync(Task answer, Task news)
    {
        if (await Task.WhenAny([answer, news]).ConfigureAwait(false) == answer) return true;
        await Task.WhenAny([answer, host.Clock.Delay(PatienceMs, closing)]).ConfigureAwait(false);
        return answer.IsCompleted;
    }

    /// <summary>Waits for the end of a fetch request whose result is no longer needed. If a response still arrives,
    /// releases its memory.</summary>
    private static async Task Abandoned(Task<FetchResponse> answer)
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

    private void Apply(List<FetchedBatches> answers)
    {
        foreach (var fetched in answers)
        {
            if (fetched.Fault is { } fault)
                log.LogError("broker {Leader} sent a batch for {Partition} that can't be appended: {Fault}", leader,
                    fetched.Order.Partition.Id, fault);
            if (Complete(fetched.Order)) fetched.Order.Partition.Receive(fetched.Answer, fetched.Bytes);
            if (!fetched.Bytes.IsEmpty) _flushingSinceMs[fetched.Order.Partition.Id] = host.Clock.NowMs;
        }
    }

    /// <summary>Tells the follower replicas that use this fetcher that their leader is unreachable. Each replica
    /// decides when to contact the leader again.</summary>
    private void GiveUp(IOException why)
    {
        List<(HostedPartition Partition, LeaderEpoch Epoch)> orders;
        lock (_gate)
        {
            orders = [.. _fetches.Values.Select(order => (order.Partition, order.LeaderEpoch)),
                .. _questions.Values.Select(question => (question.Partition, question.LeaderEpoch))];
            _fetches.Clear();
            _questions.Clear();
        }
        if (!_isLost && !closing.IsCancellationRequested)
            log.LogWarning("broker {Leader} can't be reached, so {Count} partitions fall behind: {Why}", leader,
                orders.Count, why.Message);
        _isLost = true;
        _ = host.Do(() =>
        {
            foreach (var (partition, epoch) in orders) partition.Take(new LeaderUnreachable(epoch));
        });
    }

    /// <summary>Removes a completed fetch request from the table of open requests. Returns false if the table no longer
    /// contains the request.</summary>
    private bool Complete(FetchOrder order)
    {
        lock (_gate)
            return _fetches.TryGetValue(order.Partition.Id, out var present) && present == order
                && _fetches.Remove(order.Partition.Id);
    }

    private bool Complete(EpochQuestion question)
    {
        lock (_gate)
            return _questions.TryGetValue(question.Partition.Id, out var present) && present == question
                && _questions.Remove(question.Partition.Id);
    }

    private static OffsetForLeaderPartition Describe(EpochQuestion question) => new()
    {
        Index = question.Partition.Id.Partition,
        CurrentLeaderEpoch = question.LeaderEpoch.Value,
        LeaderEpoch = question.Asked.Value,
    };
}
