using System.Runtime.ExceptionServices;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>The settings of a <see cref="Producer"/>. Each corresponds to a setting of Kafka's own producer.</summary>
public sealed record ProducerSettings
{
    /// <summary>Which replicas must store a record before it counts as delivered (<c>acks</c>). 0 means none, 1 means
    /// the leader, and −1 means all in-sync replicas.</summary>
    public short Acks { get; init; } = -1;

    /// <summary>Whether the producer numbers its batches (<c>enable.idempotence</c>). A broker then stores each batch
    /// only once, even if the batch arrives twice. This setting requires <c>acks</c> −1.</summary>
    public bool Idempotent { get; init; }

    /// <summary>How many milliseconds the producer waits for more records before it sends a batch (<c>linger.ms</c>).
    /// While an earlier batch is in flight, new records are collected even if this value is 0.</summary>
    public int LingerMs { get; init; }

    /// <summary>When a batch reaches this size in bytes, the producer starts a new batch (<c>batch.size</c>).</summary>
    public int BatchBytes { get; init; } = 64 * 1024;

    /// <summary>The maximum size of all undelivered records in the producer's memory, in bytes (<c>buffer.memory</c>).
    /// If this memory is full, callers must wait.</summary>
    public long BufferBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>How the producer compresses batches (<c>compression.type</c>).</summary>
    public Compression Compression { get; init; } = Compression.None;

    /// <summary>How long the producer waits for a broker's response (<c>request.timeout.ms</c>).</summary>
    public int RequestTimeoutMs { get; init; } = 10_000;

    /// <summary>How many milliseconds the producer tries to deliver a record before it reports a failure
    /// (<c>delivery.timeout.ms</c>).</summary>
    public int DeliveryTimeoutMs { get; init; } = 120_000;

    /// <summary>How long the producer waits before a retry (<c>retry.backoff.ms</c>).</summary>
    public int RetryBackoffMs { get; init; } = 20;

    /// <summary>How often the producer sends a batch again within the delivery timeout (<c>retries</c>).</summary>
    public int Retries { get; init; } = int.MaxValue;

    /// <summary>How long a caller waits for the topic's metadata or for free memory (<c>max.block.ms</c>). With null,
    /// only the delivery timeout limits the wait.</summary>
    public int? MaxBlockMs { get; init; }

    /// <summary>Whether keys have no say in the choice of a partition (<c>partitioner.ignore.keys</c>).</summary>
    public bool IgnoresKeys { get; init; }
}

/// <summary>The outcome of sending one record.</summary>
/// <param name="Error">None, or the reason why the record couldn't be delivered. After a timeout or a network error,
/// the record may still have been stored.</param>
/// <param name="Partition">The partition to which the record was sent.</param>
/// <param name="Offset">The record's offset, or −1 if the record failed or <c>acks</c> is 0.</param>
public readonly record struct Delivery(ErrorCode Error, int Partition, long Offset);

/// <summary>Sends records to a Kafka cluster in batches. Each partition has at most one batch in flight, so that a
/// retry can't change the order of records.</summary>
/// <remarks>If a response is lost, the producer sends the batch again. The log may then have its records twice, unless
/// the producer is idempotent. Keys choose partitions as in Kafka's Java producer. This class is thread-safe.
/// Deliveries are reported on the thread that received the response.</remarks>
/// <param name="cluster">The client of the cluster. The caller disposes it.</param>
/// <param name="settings">The settings of the producer.</param>
public sealed class Producer(ClusterClient cluster, ProducerSettings settings) : IDisposable
{
    private const int ProducerIdTimeoutMs = 3000;
    // While a leader doesn't respond, the producer refreshes its metadata every RefreshMs, to look for a new leader.
    // After FastRefreshAfterMs, it refreshes every FastRefreshMs.
    private const int RefreshMs = 100, FastRefreshAfterMs = 500, FastRefreshMs = 25;

    private readonly bool _isIdempotent = settings.Idempotent && settings.Acks != -1
        ? throw new ArgumentException(
            "an idempotent producer waits for all in-sync replicas, so acks must be -1", nameof(settings))
        : settings.Idempotent;
    private readonly object _gate = new();
    private readonly Dictionary<(string Topic, int Partition), PartitionQueue> _queues = [];
    private readonly HashSet<string> _staleTopics = [];
    private readonly CancellationTokenSource _ended = new();
    private TaskCompletionSource _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource? _bufferFreed;
    private TaskCompletionSource? _idle;
    private long _bufferedBytes;
    private int _pendingRecords;
    private uint _roundRobin;
    private bool _running;
    private bool _flushing;
    private ExceptionDispatchInfo? _failure;

    /// <summary>The size of the buffers of all batches that wait to be sent, in bytes.</summary>
    public long WaitingBufferBytes
    {
        get
        {
            lock (_gate) return _queues.Values.SelectMany(q => q.Waiting).Sum(batch => (long)batch.Builder.Capacity);
        }
    }

    /// <summary>Sends a record. Completes when the record is delivered, or when the producer stops trying to deliver
    /// it.</summary>
    public async Task<Delivery> SendAsync(string topic, byte[]? key, byte[]? value, int partition = -1,
        long timestampMs = -1)
    {
        var delivered = new TaskCompletionSource<Delivery>(TaskCreationOptions.RunContinuationsAsynchronously);
        await PostAsync(topic, key, value, delivered.SetResult, partition, timestampMs).ConfigureAwait(false);
        return await delivered.Task.ConfigureAwait(false);
    }

    /// <summary>Queues a record, which the producer sends later. Waits only if the producer's memory is full or the
    /// producer doesn't know the topic yet.</summary>
    /// <param name="topic">The topic's name.</param>
    /// <param name="key">The key that chooses the partition, or null.</param>
    /// <param name="value">The value, or null for a tombstone.</param>
    /// <param name="delivered">Called once with the outcome.</param>
    /// <param name="partition">The partition, or −1 to let the key choose. With −1, records without a key are
    /// distributed round-robin.</param>
    /// <param name="timestampMs">The time in milliseconds since 1970, or −1 for the current time.</param>
    /// <exception cref="KafkaException">The topic doesn't exist and couldn't be created.</exception>
    public ValueTask PostAsync(string topic, byte[]? key, byte[]? value, Action<Delivery>? delivered,
        int partition = -1, long timestampMs = -1) =>
        PostWithHeadersAsync(topic, key, value, [], delivered, partition, timestampMs);

    /// <summary>Queues a record that has headers, as <see cref="PostAsync"/> does.</summary>
    public async ValueTask PostWithHeadersAsync(string topic, byte[]? key, byte[]? value,
        IReadOnlyList<RecordHeader> headers, Action<Delivery>? delivered, int partition = -1, long timestampMs = -1)
    {
        var partitions = cluster.Topic(topic)?.Partitions.Length ?? await AwaitTopic(topic).ConfigureAwait(false);
        if (partition < 0)
            partition = key is null || settings.IgnoresKeys
                ? (int)(Interlocked.Increment(ref _roundRobin) % (uint)partitions)
                : Murmur2.PartitionOf(key, partitions);
        var size = BatchBuilder.MaxSizeOf(key?.Length ?? 0, value?.Length ?? 0)
            + (headers.Count == 0 ? 0 : RecordHeader.MaxSizeOf(headers));
        for (long? untilMs = null; ;)
        {
            var recordTimeMs = timestampMs < 0 ? cluster.Clock.WallMs : timestampMs;
            if (TryAdd(topic, partition, key, value, headers, recordTimeMs, delivered, size, out var room)) return;
            untilMs ??= cluster.Clock.NowMs + settings.MaxBlockMs;
            if (untilMs is { } until
                && !await CompletesWithin(room, (int)Math.Max(0, until - cluster.Clock.NowMs)).ConfigureAwait(false))
                throw new KafkaException(ErrorCode.RequestTimedOut, "buffer.memory has stayed full for max.block.ms");
            await room.ConfigureAwait(false);
        }
    }

    /// <summary>Sends all queued records immediately. Completes when each record is delivered or has failed.</summary>
    public async Task FlushAsync()
    {
        Task idle;
        lock (_gate)
        {
            _failure?.Throw();
            if (_pendingRecords == 0) return;
            _flushing = true;
            _idle ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            idle = _idle.Task;
        }
        Wake();
        await idle.ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _ended.Cancel();
        Wake();
    }

    private bool TryAdd(string topic, int partition, byte[]? key, byte[]? value, IReadOnlyList<RecordHeader> headers,
        long timestampMs, Action<Delivery>? delivered, int size, out Task room)
    {
        bool wake;
        lock (_gate)
        {
            _failure?.Throw();
            ObjectDisposedException.ThrowIf(_ended.IsCancellationRequested, this);
            room = Task.CompletedTask;
            if (_bufferedBytes > 0 && _bufferedBytes + size > settings.BufferBytes)
            {
                _bufferFreed ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
                room = _bufferFreed.Task;
                return false;
            }
            if (!_queues.TryGetValue((topic, partition), out var queue))
                _queues[(topic, partition)] = queue = new(topic, partition);
            var now = cluster.Clock.NowMs;
            if (queue.OpenBatch is null || queue.OpenBatch.Builder.Length + size > settings.BatchBytes)
                queue.Waiting.AddLast(new Batch(new(settings.BatchBytes), now));
            var batch = queue.OpenBatch!;
            batch.Builder.Add(key, value, headers, timestampMs);
            batch.Deliveries.Add(delivered);
            batch.Size += size;
            _bufferedBytes += size;
            _pendingRecords++;
            wake = batch.Deliveries.Count == 1;
            if (!_running)
            {
                _running = true;
                _ = WatchAsync(RunAsync());
            }
        }
        if (wake) Wake();
        return true;
    }

    private async ValueTask<int> AwaitTopic(string topic)
    {
        var until = cluster.Clock.NowMs + (settings.MaxBlockMs ?? settings.DeliveryTimeoutMs);
        while (true)
        {
            var error = ErrorCode.LeaderNotAvailable;
            try
            {
                error = (await cluster.RefreshAsync([topic], create: true).ConfigureAwait(false)).Topics[0].Error;
                if (cluster.Topic(topic) is { Partitions.Length: > 0 } known) return known.Partitions.Length;
            }
            catch (IOException e) when (!e.IsFinal() && cluster.Clock.NowMs < until) { }
            if (!(error.IsRetriable() || error == ErrorCode.InvalidReplicationFactor) || cluster.Clock.NowMs >= until)
                throw new KafkaException(error, $"topic {topic}");
            await cluster.Clock.Delay(settings.RetryBackoffMs, _ended.Token).ConfigureAwait(false);
        }
    }

    private void Wake()
    {
        TaskCompletionSource wake;
        lock (_gate) wake = _wake;
        wake.TrySetResult();
    }

    /// <summary>Stops the producer if a background task fails. Callers get the exception, instead of waiting for ever
    /// for records that nobody sends.</summary>
    private async Task WatchAsync(Task task)
    {
        try
        {
            await task.ConfigureAwait(false);
        }
        catch (Exception e)
        {
            StopBecauseOf(e);
        }
    }

    private void StopBecauseOf(Exception e)
    {
        lock (_gate)
        {
            _failure ??= ExceptionDispatchInfo.Capture(e);
            _idle?.SetException(e);
            _bufferFreed?.SetException(e);
            (_idle, _bufferFreed) = (null, null);
        }
        Dispose();
        FailAll();
    }

    /// <summary>Runs the producer's background loop, which sends batches of records to the brokers. The loop sleeps
    /// while no batch is ready to be sent.</summary>
    private async Task RunAsync()
    {
        while (!_ended.IsCancellationRequested)
        {
            Task woken;
            lock (_gate)
            {
                if (_wake.Task.IsCompleted) _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);
                woken = _wake.Task;
            }
            await RefreshStale().ConfigureAwait(false);
            if (_isIdempotent) await InitProducerId().ConfigureAwait(false);
            var (requests, nextMs) = TakeReady();
            foreach (var (leader, batches) in requests) _ = WatchAsync(SendToAsync(leader, batches));
            if (nextMs == long.MaxValue) await woken.ConfigureAwait(false);
            else await WaitForWake(woken, nextMs).ConfigureAwait(false);
        }
        FailAll();
    }

    private async Task WaitForWake(Task woken, long ms)
    {
        using var timer = new CancellationTokenSource();
        await Task.WhenAny([woken, cluster.Clock.Delay(Math.Max(ms, 1), timer.Token)]).ConfigureAwait(false);
        await timer.CancelAsync().ConfigureAwait(false);
    }

    private async Task RefreshStale()
    {
        string[] stale;
        lock (_gate)
        {
            stale = [.. _staleTopics];
            _staleTopics.Clear();
        }
        if (stale.Length == 0) return;
        try { await cluster.RefreshAsync(stale).ConfigureAwait(false); }
        catch (IOException e) when (!e.IsFinal())
        {
            lock (_gate) _staleTopics.UnionWith(stale);
        }
    }

    /// <summary>Asks a broker for a new producer id if a partition has batches to send but no producer id. Every
    /// partition starts without an id. A partition also drops its id when the producer gives up on a batch that already
    /// has sequence numbers.</summary>
    private async Task InitProducerId()
    {
        PartitionQueue[] withoutId;
        lock (_gate) withoutId = [.. _queues.Values.Where(q => q.NextSequence is null && q.Waiting.Count > 0)];
        if (withoutId.Length == 0) return;
        InitProducerIdResponse response;
        try
        {
            var connection = await cluster.AnyConnection().ConfigureAwait(false);
            var asked = connection.Send(Apis.InitProducerId, new InitProducerIdRequest());
            response = await cluster.WithTimeout(asked, ProducerIdTimeoutMs).ConfigureAwait(false);
        }
        catch (IOException e) when (!e.IsFinal())
        {
            // The loop asks again after retry.backoff.ms, until the batches reach their delivery timeouts.
            return;
        }
        response.Error.ThrowIfMissingRight("an id for an idempotent producer, which needs Write on some topic");
        if (response.Error != ErrorCode.None) return;
        lock (_gate)
        {
            foreach (var queue in withoutId) queue.NextSequence = new(response.ProducerId, response.ProducerEpoch, 0);
        }
    }

    /// <summary>Returns the batches that can be sent now, at most one for each partition. Also returns the time until
    /// the next batch is due. Batches that have reached their delivery timeout fail.</summary>
    private (Dictionary<int, List<(PartitionQueue Queue, Batch Batch)>> Requests, long NextMs) TakeReady()
    {
        Dictionary<int, List<(PartitionQueue, Batch)>> requests = [];
        List<(PartitionQueue Queue, Batch Batch)> expired = [];
        var nextMs = long.MaxValue;
        lock (_gate)
        {
            var now = cluster.Clock.NowMs;
            foreach (var queue in _queues.Values)
            {
                if (queue.IsInFlight || queue.Waiting.First?.Value is not { } batch) continue;
                var due = _flushing || queue.Waiting.Count > 1 || batch.Retries > 0
                    ? batch.RetryAtMs
                    : Math.Max(batch.RetryAtMs, batch.CreatedMs + settings.LingerMs);
                if (now - batch.CreatedMs > settings.DeliveryTimeoutMs)
                {
                    queue.Waiting.RemoveFirst();
                    queue.GiveUp(batch);
                    expired.Add((queue, batch));
                    nextMs = 0;
                }
                else if (due > now) nextMs = Math.Min(nextMs, due - now);
                else if (_isIdempotent && queue.NextSequence is null)
                    nextMs = Math.Min(nextMs, settings.RetryBackoffMs);
                else if (cluster.LeaderOf(queue.Topic, queue.Partition) is var leader && leader < 0)
                {
                    _staleTopics.Add(queue.Topic);
                    nextMs = Math.Min(nextMs, settings.RetryBackoffMs);
                }
                else
                {
                    queue.IsInFlight = true;
                    queue.AssignSequence(batch);
                    queue.Waiting.RemoveFirst();
                    if (!requests.TryGetValue(leader, out var batches)) requests[leader] = batches = [];
                    batches.Add((queue, batch));
                }
            }
        }
        foreach (var (queue, batch) in expired) Complete(batch, ErrorCode.RequestTimedOut, queue.Partition, -1);
        return (requests, nextMs);
    }

    private async Task SendToAsync(int leader, List<(PartitionQueue Queue, Batch Batch)> batches)
    {
        var request = new ProduceRequest
        {
            Acks = settings.Acks,
            TimeoutMs = settings.RequestTimeoutMs,
            Topics = [.. batches.GroupBy(b => b.Queue.Topic).Select(topic => new ProduceTopic
            {
                Name = topic.Key,
                Partitions = [.. topic.Select(b => new ProducePartition
                {
                    Index = b.Queue.Partition,
                    Records = new(b.Batch.Seal(settings.Compression)),
                })],
            })],
        };
        var unanswered = batches.ToDictionary(b => (b.Queue.Topic, b.Queue.Partition));
        try
        {
            var connection = await cluster.ConnectionTo(leader).ConfigureAwait(false);
            if (settings.Acks == 0)
            {
                await connection.SendWithoutAcks(request).ConfigureAwait(false);
                foreach (var (queue, batch) in batches) CompleteOrRetry(queue, batch, ErrorCode.None, -1);
                unanswered.Clear();
            }
            else
            {
                var response = await AwaitResponse(leader, connection.Send(Apis.Produce, request), batches)
                    .ConfigureAwait(false);
                foreach (var topic in response.Topics)
                    foreach (var partition in topic.Partitions)
                        if (unanswered.Remove((topic.Name, partition.Index), out var answered))
                            CompleteOrRetry(answered.Queue, answered.Batch, partition.Error, partition.BaseOffset);
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // Close the connection before the retry, so that this client can't send the old request after the new one.
            cluster.Disconnect(leader);
            if (e is IOException failure && failure.IsFinal()) StopBecauseOf(e);
        }
        foreach (var (queue, batch) in unanswered.Values) CompleteOrRetry(queue, batch, ErrorCode.NetworkException, -1);
        Wake();
    }

    /// <summary>Waits for a broker's response to a produce request. Gives up early if the broker no longer leads any of
    /// the request's partitions.</summary>
    private async Task<ProduceResponse> AwaitResponse(int leader, Task<ProduceResponse> answer,
        List<(PartitionQueue Queue, Batch Batch)> batches)
    {
        for (int waited = 0, step = RefreshMs; waited < settings.RequestTimeoutMs; waited += step)
        {
            if (waited >= FastRefreshAfterMs) step = FastRefreshMs;
            if (await CompletesWithin(answer, step).ConfigureAwait(false)) return await answer.ConfigureAwait(false);
            try
            {
                await cluster.RefreshAsync([.. batches.Select(b => b.Queue.Topic).Distinct()], askLast: leader)
                    .ConfigureAwait(false);
            }
            catch (IOException e) when (!e.IsFinal())
            {
                continue;
            }
            if (!batches.Exists(b => cluster.LeaderOf(b.Queue.Topic, b.Queue.Partition) == leader))
                throw new IOException($"broker {leader} is silent and no longer leads these partitions");
        }
        return await cluster.WithTimeout(answer, RefreshMs).ConfigureAwait(false);
    }

    private async Task<bool> CompletesWithin(Task task, int ms)
    {
        using var timer = new CancellationTokenSource();
        await Task.WhenAny([task, cluster.Clock.Delay(ms, timer.Token)]).ConfigureAwait(false);
        await timer.CancelAsync().ConfigureAwait(false);
        return task.IsCompleted;
    }

    private void CompleteOrRetry(PartitionQueue queue, Batch batch, ErrorCode error, long baseOffset)
    {
        var retry = error.IsRetriable() && !_ended.IsCancellationRequested && batch.Retries < settings.Retries
            && cluster.Clock.NowMs - batch.CreatedMs < settings.DeliveryTimeoutMs;
        lock (_gate)
        {
            queue.IsInFlight = false;
            if (retry)
            {
                batch.Retries++;
                batch.RetryAtMs = cluster.Clock.NowMs + settings.RetryBackoffMs;
                queue.Waiting.AddFirst(batch);
                _staleTopics.Add(queue.Topic);
            }
            else if (error != ErrorCode.None) queue.GiveUp(batch);
        }
        if (!retry) Complete(batch, error, queue.Partition, baseOffset);
    }

    private void Complete(Batch batch, ErrorCode error, int partition, long baseOffset)
    {
        batch.Builder.Dispose();
        var offset = error == ErrorCode.None ? baseOffset : -1;
        foreach (var delivered in batch.Deliveries)
        {
            delivered?.Invoke(new(error, partition, offset));
            if (offset >= 0) offset++;
        }
        TaskCompletionSource? room, idle = null;
        lock (_gate)
        {
            _bufferedBytes -= batch.Size;
            _pendingRecords -= batch.Deliveries.Count;
            (room, _bufferFreed) = (_bufferFreed, null);
            if (_pendingRecords == 0)
            {
                _flushing = false;
                (idle, _idle) = (_idle, null);
            }
        }
        room?.SetResult();
        idle?.SetResult();
    }

    private void FailAll()
    {
        List<(Batch Batch, int Partition)> left = [];
        lock (_gate)
        {
            foreach (var queue in _queues.Values)
                foreach (var batch in queue.Waiting) left.Add((batch, queue.Partition));
            foreach (var queue in _queues.Values) queue.Waiting.Clear();
        }
        foreach (var (batch, partition) in left) Complete(batch, ErrorCode.NetworkException, partition, -1);
    }

    private sealed class PartitionQueue(string topic, int partition)
    {
        public string Topic => topic;
        public int Partition => partition;
        public LinkedList<Batch> Waiting { get; } = [];
        public bool IsInFlight { get; set; }

        /// <summary>The producer id and the sequence number for the next batch. Null means that the partition has no
        /// producer id.</summary>
        public BatchSequence? NextSequence { get; set; }

        /// <summary>Gives a new batch its producer id and sequence number. A batch that is sent again keeps its old
        /// numbers.</summary>
        public void AssignSequence(Batch batch)
        {
            if (batch.Sequence is not null || NextSequence is not { } sequence) return;
            batch.Sequence = sequence;
            NextSequence = sequence.After(batch.Builder.Count);
        }

        /// <summary>Called when the producer gives up sending a batch. If the batch already had sequence numbers, the
        /// partition's leader could see a gap in the numbering. To avoid the gap, later batches for this partition get
        /// a new producer id.</summary>
        public void GiveUp(Batch batch)
        {
            if (batch.Sequence is not null) NextSequence = null;
        }

        /// <summary>The batch to which the next record can be added, or null if the next record needs a new
        /// batch.</summary>
        public Batch? OpenBatch => Waiting.Last?.Value is { Retries: 0 } last ? last : null;
    }

    private sealed class Batch(BatchBuilder builder, long createdMs)
    {
        private ReadOnlyMemory<byte>? _sealed;

        public BatchBuilder Builder => builder;
        public List<Action<Delivery>?> Deliveries { get; } = [];
        public int Size { get; set; }
        public long CreatedMs => createdMs;
        public long RetryAtMs { get; set; }
        public int Retries { get; set; }
        public BatchSequence? Sequence { get; set; }

        public ReadOnlyMemory<byte> Seal(Compression codec) => _sealed ??= builder.Seal(codec, Sequence);
    }
}
