using Reference.Replication.Groups;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>A record that a consumer has read. The timestamp is in milliseconds since 1970, or −1 if the record has no
/// timestamp. The value is null if the record deletes its key.</summary>
public sealed record ConsumedRecord(string Topic, int Partition, long Offset, long TimestampMs, byte[]? Key,
    byte[]? Value)
{
    public IReadOnlyList<RecordHeader> Headers { get; init; } = [];

    /// <summary>Whether the broker has set the timestamp, and not the producer.</summary>
    public bool IsLogAppendTime { get; init; }

    internal int LeaderEpoch { get; init; } = -1;
}

/// <summary>The settings of a <see cref="Consumer"/>. Most of them correspond to settings of Kafka's own
/// consumer.</summary>
public sealed record ConsumerSettings
{
    /// <summary>The maximum size of all records in one response, in bytes (<c>fetch.max.bytes</c>).</summary>
    public int FetchMaxBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>The maximum size of one partition's records in a response, in bytes
    /// (<c>max.partition.fetch.bytes</c>).</summary>
    public int PartitionMaxBytes { get; init; } = 1024 * 1024;

    /// <summary>The longest time that a broker waits for new records before it responds
    /// (<c>fetch.max.wait.ms</c>).</summary>
    public int MaxWaitMs { get; init; } = 500;

    /// <summary>The maximum size of a compressed batch after it is decompressed, in bytes.</summary>
    public int BatchMaxBytes { get; init; } = 256 * 1024 * 1024;

    /// <summary>How much longer than <see cref="MaxWaitMs"/> the consumer waits for a response before it repeats a
    /// request (<c>request.timeout.ms</c>).</summary>
    public int RequestTimeoutMs { get; init; } = 3000;

    /// <summary>How long the consumer waits before a retry (<c>retry.backoff.ms</c>).</summary>
    public int RetryBackoffMs { get; init; } = 50;

    /// <summary>How many bytes of records a broker waits for (<c>fetch.min.bytes</c>).</summary>
    public int FetchMinBytes { get; init; } = 1;

    /// <summary>Where to go on if a partition doesn't have the consumer's offset (<c>auto.offset.reset</c>): −2 for its
    /// start, −1 for its end, or null to fail.</summary>
    public long? ResetTo { get; init; }

    /// <summary>Called with the partition, the old offset and the new one after each such reset.</summary>
    public Action<TopicPartition, long, long>? WasReset { get; init; }

    /// <summary>Called with the partition, the old offset and the new one if a new leader lacks records that the
    /// consumer has read (KIP-320). It goes on where the logs differ, or fails if it has no <see cref="ResetTo"/>.
    /// </summary>
    internal Action<TopicPartition, long, long>? WasTruncated { get; init; }

    /// <summary>Whether to fail at a record of a transaction.</summary>
    public bool RefusesTransactions { get; init; }

    /// <summary>Whether to wait for open transactions and skip aborted ones (<c>isolation.level</c>).</summary>
    public bool ReadsCommitted { get; init; }
}

/// <summary>Reads records from partitions that the caller assigns. The consumer finds out which brokers lead these
/// partitions.</summary>
/// <param name="cluster">The client of the cluster. The caller disposes it.</param>
/// <param name="settings">The settings of the consumer.</param>
public sealed class Consumer(ClusterClient cluster, ConsumerSettings settings)
{
    private readonly Dictionary<(string Topic, int Partition), long> _positions = [];
    private readonly Dictionary<int, PendingFetch> _inFlight = [];
    private readonly Dictionary<(string Topic, int Partition), long> _highWatermarks = [];
    private readonly HashSet<(string Topic, int Partition)> _outOfRange = [];
    private readonly HashSet<(string Topic, int Partition)> _diverging = [];
    // The positions before a rewind, until it is known whether records are lost or merely compacted.
    private readonly Dictionary<(string Topic, int Partition), long> _rewoundFrom = [];
    private readonly LastSeenEpochs _epochs = new(cluster.Clock);
    private readonly SingleCallerGuard _guard = new("a consumer");

    /// <summary>The assigned partitions, each with the offset of the next record that the consumer will read.</summary>
    public IReadOnlyDictionary<(string Topic, int Partition), long> Positions => _positions;

    /// <summary>Returns the high watermark of a partition, according to the latest response. Returns −1 if no response
    /// has contained this partition yet.</summary>
    public long HighWatermarkOf(string topic, int partition) =>
        _highWatermarks.GetValueOrDefault((topic, partition), -1);

    /// <summary>Starts to read a partition at a given offset. An <see cref="AdminClient"/> tells the offset of the
    /// partition's start or end.</summary>
    public void Assign(string topic, int partition, long offset) => Assign(topic, partition, offset, leaderEpoch: -1);

    /// <summary>Starts at a committed offset. Leaders of an epoch below <c>leaderEpoch</c> aren't asked.</summary>
    internal void Assign(string topic, int partition, long offset, int leaderEpoch)
    {
        _positions[(topic, partition)] = offset;
        _outOfRange.Remove((topic, partition));
        _diverging.Remove((topic, partition));
        _rewoundFrom.Remove((topic, partition));
        _epochs.Set((topic, partition), leaderEpoch, offset);
    }

    /// <summary>Stops reading a partition.</summary>
    public void Unassign(string topic, int partition) => _positions.Remove((topic, partition));

    /// <summary>Returns the next records, in order within each partition. The list is empty if no record arrived in
    /// time, or if the consumer can't find the leaders of its partitions.</summary>
    /// <exception cref="KafkaException">The partition can't be read at its current offset, because the records there
    /// are deleted, damaged, or not written yet.</exception>
    /// <exception cref="InvalidDataException">A batch has a wrong checksum or an invalid header.</exception>
    /// <exception cref="InvalidOperationException">Another poll is running.</exception>
    public async Task<List<ConsumedRecord>> PollAsync()
    {
        using var call = _guard.Enter();
        try
        {
            if (_outOfRange.Count > 0) await ResetOffsets().ConfigureAwait(false);
            await SendFetches().ConfigureAwait(false);
        }
        catch (IOException e) when (!e.IsFinal())
        {
            await cluster.Clock.Delay(settings.RetryBackoffMs, default).ConfigureAwait(false);
            return [];
        }
        if (_inFlight.Count == 0)
        {
            await cluster.Clock.Delay(settings.RetryBackoffMs, default).ConfigureAwait(false);
            return [];
        }
        await Task.WhenAny([.. _inFlight.Values.Select(fetch => fetch.Response)]).ConfigureAwait(false);
        List<ConsumedRecord> records = [];
        var stale = false;
        foreach (var (broker, fetch) in _inFlight.Where(one => one.Value.Response.IsCompleted).ToList())
        {
            _inFlight.Remove(broker);
            stale |= !await Take(broker, fetch, records).ConfigureAwait(false);
        }
        if (stale) await Refresh().ConfigureAwait(false);
        return records;
    }

    private async Task ResetOffsets()
    {
        var partitions = _outOfRange.Where(_positions.ContainsKey).ToList();
        _outOfRange.Clear();
        foreach (var (topic, partition) in partitions)
        {
            var offset = await new AdminClient(cluster)
                .OffsetAsync(topic, partition, settings.ResetTo!.Value, settings.ReadsCommitted).ConfigureAwait(false);
            settings.WasReset?.Invoke(new(topic, partition), _positions[(topic, partition)], offset);
            Assign(topic, partition, offset);
        }
    }

    /// <summary>Asks each leader for new records of the assigned partitions. Skips a leader that hasn't responded to
    /// the previous request yet.</summary>
    private async Task SendFetches()
    {
        if (_positions.Keys.Any(p => LeaderOf(p) < 0))
            await cluster.RefreshAsync([.. _positions.Keys.Select(p => p.Topic).Distinct()]).ConfigureAwait(false);
        foreach (var leader in _positions.Keys.GroupBy(LeaderOf))
        {
            if (leader.Key < 0 || _inFlight.ContainsKey(leader.Key)) continue;
            var request = new FetchRequest
            {
                MaxWaitMs = settings.MaxWaitMs,
                MinBytes = settings.FetchMinBytes,
                MaxBytes = settings.FetchMaxBytes,
                IsolationLevel = (sbyte)(settings.ReadsCommitted ? 1 : 0),
                Topics = [.. leader.GroupBy(p => p.Topic).Select(topic => new FetchTopic
                {
                    Name = topic.Key,
                    Partitions = [.. topic.Select(p => new FetchPartition
                    {
                        Index = p.Partition,
                        FetchOffset = _positions[p],
                        LastFetchedEpoch = _epochs.Of(p).Epoch,
                        MaxBytes = settings.PartitionMaxBytes,
                    })],
                })],
            };
            _inFlight[leader.Key] =
                new(leader.ToDictionary(p => p, p => _positions[p]), FetchFrom(leader.Key, request));
        }
    }

    /// <summary>Returns −1 also if the metadata names a deposed leader, so that the caller refreshes it.</summary>
    private int LeaderOf((string Topic, int Partition) p) =>
        cluster.Topic(p.Topic) is { } topic && !_epochs.TryAccept(topic, p.Partition) ? -1
            : cluster.LeaderOf(p.Topic, p.Partition);

    private async Task<FetchResponse> FetchFrom(int broker, FetchRequest request)
    {
        var connection = await cluster.ConnectionTo(broker).ConfigureAwait(false);
        var asked = connection.Send(Apis.Fetch, request);
        return await cluster.WithTimeout(asked, (long)settings.RequestTimeoutMs + settings.MaxWaitMs, connection)
            .ConfigureAwait(false);
    }

    /// <summary>Adds the records in a broker's response to a list. Returns false if the consumer needs new metadata,
    /// for example because a partition has a new leader.</summary>
    private async Task<bool> Take(int broker, PendingFetch fetch, List<ConsumedRecord> records)
    {
        try
        {
            using var response = await fetch.Response.ConfigureAwait(false);
            if (response.Error != ErrorCode.None)
                throw new KafkaException(response.Error, $"fetch from broker {broker}");
            var isFresh = true;
            foreach (var topic in response.Topics)
                foreach (var partition in topic.Partitions.Where(p => IsCurrent(fetch, (topic.Name, p.Index))))
                    isFresh &= Take(topic.Name, partition, records);
            return isFresh;
        }
        catch (IOException e) when (!e.IsFinal())
        {
            cluster.Disconnect(broker);
            return false;
        }
    }

    /// <summary>Returns whether a fetch asked for the consumer's current offset in a partition. The application may
    /// have changed this offset, or unassigned the partition, while the fetch was in flight.</summary>
    private bool IsCurrent(PendingFetch fetch, (string, int) partition) =>
        _positions.TryGetValue(partition, out var now) && fetch.Offsets.TryGetValue(partition, out var asked)
        && asked == now;

    private bool Take(string topic, FetchPartitionResult partition, List<ConsumedRecord> records)
    {
        if (partition.Error.IsRetriable()) return false;
        if (partition.Error == ErrorCode.OffsetOutOfRange && settings.ResetTo is not null)
        {
            _outOfRange.Add((topic, partition.Index));
            return true;
        }
        var position = _positions[(topic, partition.Index)];
        if (partition.Error != ErrorCode.None)
            throw new KafkaException(partition.Error, $"fetch of {topic}-{partition.Index} at offset {position}");
        if (partition.DivergingEpoch is { Epoch: >= 0 } shared) return TryRewind((topic, partition.Index), shared);
        _diverging.Remove((topic, partition.Index));
        if (_rewoundFrom.Count > 0) CheckRewind((topic, partition.Index), position, partition.HighWatermark);
        _highWatermarks[(topic, partition.Index)] = partition.HighWatermark;
        var aborted = partition.AbortedTransactions is [_, ..] listed ? new AbortedBatches(listed) : null;
        for (var rest = partition.Records.Memory.Span; BatchFraming.Check(rest) is var fault;)
        {
            // The last batch may be incomplete, because a response has a limited size. The next response has all of it.
            if (rest.Length < RecordBatch.HeaderSize || new RecordBatch(rest).Size > rest.Length) break;
            if (fault != BatchFault.None)
                throw new InvalidDataException(
                    $"{topic}-{partition.Index} at offset {position}: damaged batch ({fault})");
            var batch = new RecordBatch(rest);
            var isAborted = aborted?.Contains(batch) ?? false;
            if (batch.NextOffset > position)
            {
                if (batch.Count > 0 && _rewoundFrom.Count > 0)
                {
                    CheckRewind((topic, partition.Index), position, batch.BaseOffset);
                    _rewoundFrom.Remove((topic, partition.Index));
                }
                if (!batch.IsControl && !isAborted) Read(topic, partition.Index, position, batch, records);
                if (batch.LeaderEpoch != _epochs.Of((topic, partition.Index)).Epoch)
                    _epochs.Set((topic, partition.Index), batch.LeaderEpoch, position);
                position = batch.NextOffset;
            }
            rest = rest[batch.Size..];
        }
        _positions[(topic, partition.Index)] = position;
        return true;
    }

    /// <summary>Goes back to where the leader's log may differ from what was read. If the leader lacks the last
    /// record's epoch, that is the epoch's start. The first try only asks for new metadata, because the topic may
    /// have been created again.</summary>
    private bool TryRewind((string Topic, int Partition) p, DivergingEpoch shared)
    {
        if (_diverging.Add(p)) return false;
        var (from, (epoch, since)) = (_rewoundFrom.GetValueOrDefault(p, _positions[p]), _epochs.Of(p));
        var offset = Math.Min(shared.EndOffset, shared.Epoch < epoch ? since : _positions[p]);
        Assign(p.Topic, p.Partition, offset, shared.Epoch);
        if (offset < from) _rewoundFrom[p] = from;
        return true;
    }

    /// <summary>Reports a truncation if the leader's log ends, or has a record, below the position before a rewind.
    /// </summary>
    private void CheckRewind((string Topic, int Partition) p, long position, long found)
    {
        if (!_rewoundFrom.TryGetValue(p, out var from) || found >= from) return;
        if (settings.ResetTo is null)
            throw new KafkaException(ErrorCode.OffsetOutOfRange,
                $"{p.Topic}-{p.Partition} was truncated: its offsets {position} to {from - 1} are lost");
        _rewoundFrom.Remove(p);
        (settings.WasTruncated ?? settings.WasReset)?.Invoke(new(p.Topic, p.Partition), from, position);
    }

    private void Read(string topic, int partition, long from, RecordBatch batch, List<ConsumedRecord> records)
    {
        if (settings.RefusesTransactions && batch.IsTransactional)
            throw new InvalidDataException($"{topic}-{partition} at offset {batch.BaseOffset}: these records belong to "
                + "a transaction, and this consumer can't tell whether it was committed");
        try
        {
            ReadRecords(topic, partition, from, batch, records);
        }
        catch (UnreadableRecordsException e)
        {
            throw new KafkaException(ErrorCode.InvalidRecord,
                $"{topic}-{partition} at offset {batch.BaseOffset}: {e.Message}. "
                    + $"To skip the batch, read on from offset {batch.NextOffset}");
        }
    }

    private void ReadRecords(string topic, int partition, long from, RecordBatch batch, List<ConsumedRecord> records)
    {
        var isPlain = batch.Compression == Compression.None;
        var bytes = isPlain ? batch.Records : Decompression.All(batch, settings.BatchMaxBytes);
        var reader = new RecordReader(batch, bytes);
        while (reader.MoveNext())
        {
            if (reader.Offset < from) continue;
            var key = reader.HasKey ? reader.Key.ToArray() : null;
            var value = reader.HasValue ? reader.Value.ToArray() : null;
            records.Add(new(topic, partition, reader.Offset, reader.Timestamp, key, value)
            {
                Headers = reader.Headers(),
                IsLogAppendTime = batch.IsLogAppendTime,
                LeaderEpoch = batch.LeaderEpoch,
            });
        }
    }

    private async Task Refresh()
    {
        await cluster.Clock.Delay(settings.RetryBackoffMs, default).ConfigureAwait(false);
        try
        {
            var asked = cluster.RefreshAsync([.. _positions.Keys.Select(p => p.Topic).Distinct()]);
            foreach (var topic in (await asked.ConfigureAwait(false)).Topics)
                topic.Error.ThrowIfMissingRight($"topic {topic.Name}");
        }
        catch (IOException e) when (!e.IsFinal())
        {
            await cluster.Clock.Delay(settings.RetryBackoffMs, default).ConfigureAwait(false);
        }
    }

    /// <summary>A fetch request that is in flight, with the offset that it asks for in each partition.</summary>
    private sealed record PendingFetch(Dictionary<(string, int), long> Offsets, Task<FetchResponse> Response);
}
