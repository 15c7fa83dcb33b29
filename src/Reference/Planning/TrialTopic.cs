using System.Diagnostics;
using Reference.Clients.Kafka;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Planning;

/// <summary>The workload that a user expects: the record size, the replication factor and the producer's
/// settings.</summary>
public sealed record PlannedLoad(int RecordBytes, short ReplicationFactor, short Acks, Compression Codec,
    int BatchBytes);

/// <summary>A temporary topic on which a producer and a consumer take measurements. Disposing this object deletes the
/// topic.</summary>
public sealed class TrialTopic : IAsyncDisposable
{
    private const int LatencySamples = 200;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    // A waiting fetch delays later responses on its connection, so the consumer has its own connections.
    private readonly ClusterClient _writing, _reading;
    private readonly PlannedLoad _load;
    private readonly CancellationToken _stop;
    private readonly byte[][] _records;
    private readonly long[] _ends;
    private readonly string _name = $"plan-{Guid.NewGuid():N}";
    private ErrorCode _failure;

    private TrialTopic(Func<ClusterClient> connect, PlannedLoad load, int partitions, CancellationToken stop)
    {
        (_writing, _reading, _load, _stop) = (connect(), connect(), load, stop);
        (_records, _ends) = (SampleRecords.Of(load.RecordBytes), new long[partitions]);
    }

    private int Partitions => _ends.Length;

    /// <summary>Creates a topic, and waits until all its partitions accept records.</summary>
    public static async Task<TrialTopic> CreateAsync(Func<ClusterClient> connect, PlannedLoad load, int partitions,
        CancellationToken stop)
    {
        var topic = new TrialTopic(connect, load, partitions, stop);
        try
        {
            await topic.CreateAsync();
            await topic.WriteToEachAsync();
            return topic;
        }
        catch
        {
            await topic.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the id of a broker that leads a partition of this topic. If possible, this broker isn't the
    /// controller.</summary>
    public int ChooseLeader() =>
        _writing.Topic(_name)!.Partitions.Select(p => p.LeaderId).MinBy(leader => leader == _writing.Controller);

    /// <summary>Writes records as fast as possible for the given time, and then reads them as fast as
    /// possible.</summary>
    public async Task<Throughput> ThroughputAsync(TimeSpan time)
    {
        var (consumer, first) = (NewConsumer(), _ends.Sum());
        using var producer = NewProducer(new() { Acks = _load.Acks, LingerMs = 5, BatchBytes = _load.BatchBytes });
        Action<Delivery> onDelivery = RememberError;
        var clock = Stopwatch.StartNew();
        for (long n = 0, bytes = 0; clock.Elapsed < time; n++, bytes += _load.RecordBytes)
        {
            _stop.ThrowIfCancellationRequested();
            var partition = (int)(bytes / _load.BatchBytes % Partitions);
            await producer.PostAsync(_name, null, _records[n % _records.Length], onDelivery, partition)
                .AsTask().WaitAsync(_stop);
        }
        await FlushAsync(producer);
        // With acks=0 or acks=1, the followers may still lack records. The measurement waits for the followers.
        await WriteToEachAsync();
        var (total, writing) = ((double)(_ends.Sum() - first) * _load.RecordBytes, clock.Elapsed);

        clock.Restart();
        while (consumer.Positions.Any(p => p.Value < _ends[p.Key.Partition])) await ReadSomeAsync(consumer);
        return new(Partitions, total / writing.TotalSeconds, total / clock.Elapsed.TotalSeconds);
    }

    /// <summary>Returns the median time that a single record needs from the producer to a consumer of all
    /// partitions.</summary>
    public async Task<TimeSpan> LatencyAsync()
    {
        var consumer = NewConsumer();
        using var producer = NewProducer(new() { Acks = _load.Acks });
        List<TimeSpan> times = [];
        for (var all = Stopwatch.StartNew(); times.Count < LatencySamples && all.Elapsed.TotalSeconds < 3;)
        {
            var start = Stopwatch.GetTimestamp();
            await producer.PostAsync(_name, null, _records[0], RememberError, times.Count % Partitions);
            await ReadSomeAsync(consumer);
            times.Add(Stopwatch.GetElapsedTime(start));
            await FlushAsync(producer);
        }
        return times.Order().ElementAt(times.Count / 2);
    }

    /// <summary>Returns the size of the buffers that a producer holds while it fills one batch for each
    /// partition.</summary>
    public async Task<long> ProducerMemoryAsync()
    {
        using var producer = NewProducer(new() { LingerMs = int.MaxValue, BatchBytes = _load.BatchBytes });
        await PostToEachAsync(producer, RememberError);
        var bytes = producer.WaitingBufferBytes;
        await FlushAsync(producer);
        return bytes;
    }

    /// <summary>Writes one empty record to each partition, and waits until all these records are committed.</summary>
    public async Task WriteToEachAsync()
    {
        using var producer = NewProducer(new() { BatchBytes = 256, LingerMs = int.MaxValue });
        await PostToEachAsync(producer, delivery =>
        {
            RememberError(delivery);
            _ends[delivery.Partition] = delivery.Offset + 1;
        });
        await FlushAsync(producer);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _reading.Dispose();
        using var cluster = _writing;
        var advice = $"the temporary topic {_name} is left, so delete it with topics --delete";
        try
        {
            var error = (await new AdminClient(cluster).DeleteTopicsAsync(_name))[0].Error;
            if (error is not (ErrorCode.None or ErrorCode.UnknownTopicOrPartition))
                throw new KafkaException(error, advice);
        }
        catch (IOException e)
        {
            throw new IOException($"{advice}: {e.Message}", e);
        }
    }

    private async Task CreateAsync()
    {
        var created = (await new AdminClient(_writing).CreateTopicsAsync(new CreatableTopic
        {
            Name = _name,
            PartitionCount = Partitions,
            ReplicationFactor = _load.ReplicationFactor,
            Configs =
            [
                new() { Name = "min.insync.replicas", Value = "1" },
                // If this program is killed, the topic stays, but its records expire.
                new() { Name = "retention.ms", Value = "3600000" },
                new() { Name = "cleanup.policy", Value = "delete" },
                new() { Name = "max.message.bytes", Value = $"{2 * (_load.BatchBytes + _load.RecordBytes)}" },
            ],
        }))[0];
        if (created.Error != ErrorCode.None)
            throw new KafkaException(created.Error, $"a temporary topic can't be created ({created.ErrorMessage})");
    }

    private Producer NewProducer(ProducerSettings settings) =>
        new(_writing, settings with { Compression = _load.Codec, DeliveryTimeoutMs = (int)MaxWait.TotalMilliseconds });

    private Consumer NewConsumer()
    {
        var consumer = new Consumer(_reading, new());
        foreach (var (partition, end) in _ends.Index()) consumer.Assign(_name, partition, end);
        return consumer;
    }

    private async Task PostToEachAsync(Producer producer, Action<Delivery> delivered)
    {
        for (var partition = 0; partition < Partitions; partition++)
            await producer.PostAsync(_name, null, [], delivered, partition);
    }

    private async Task ReadSomeAsync(Consumer consumer)
    {
        var clock = Stopwatch.StartNew();
        while (await consumer.PollAsync().WaitAsync(_stop) is [])
            if (clock.Elapsed > MaxWait) throw new IOException($"no record has arrived for {MaxWait.TotalSeconds} s");
    }

    private void RememberError(Delivery delivery)
    {
        if (delivery.Error != ErrorCode.None) _failure = delivery.Error;
    }

    private async Task FlushAsync(Producer producer)
    {
        await producer.FlushAsync().WaitAsync(_stop);
        if (_failure != ErrorCode.None) throw new KafkaException(_failure, "the cluster has refused a record");
    }
}
