namespace Reference.Chaos;

/// <summary>Remembers the partition and offset of each acknowledged record, and checks all records that are read back.
/// This class is thread-safe.</summary>
/// <remarks>An acknowledged record takes only eight bytes, for its partition and offset. Its key and value follow from
/// its number (<see cref="NumberedRecord"/>).</remarks>
public sealed class RecordChecker
{
    private const int OffsetBits = 48;
    private const long None = -1, LowBits = (1L << OffsetBits) - 1;

    private readonly object _gate = new();
    private readonly ImmutableArray<ProducerProfile> _producers;
    private readonly List<long>[] _places;
    private readonly Dictionary<(string Topic, int Partition), List<long>> _consumed = [];
    private readonly HashSet<long> _missing = [];
    private readonly Findings _findings;
    private long _acknowledged;

    /// <param name="producers">The producers, in the order of their ids.</param>
    /// <param name="findings">Receives the problems.</param>
    public RecordChecker(ImmutableArray<ProducerProfile> producers, Findings findings)
    {
        (_producers, _findings) = (producers, findings);
        _places = [.. producers.Select(_ => new List<long>())];
    }

    /// <summary>The number of records that were acknowledged.</summary>
    public long Acknowledged => Interlocked.Read(ref _acknowledged);

    /// <summary>Remembers that the cluster has acknowledged a record.</summary>
    public void Acknowledge(int producer, int number, int partition, long offset)
    {
        lock (_gate)
        {
            var places = _places[producer];
            while (places.Count <= number) places.Add(None);
            places[number] = Pack(partition, offset);
        }
        Interlocked.Increment(ref _acknowledged);
    }

    /// <summary>Remembers that a consumer has read a record. From now on, the record must stay at this offset in the
    /// log, even if its producer never got an acknowledgement.</summary>
    public void Consume(string topic, int partition, long offset, ReadOnlySpan<byte> value)
    {
        var record = NumberedRecord.TryRead(value, out var producer, out var number) ? Pack(producer, number) : None;
        lock (_gate)
        {
            if (!_consumed.TryGetValue((topic, partition), out var records))
                _consumed[(topic, partition)] = records = [];
            while (records.Count <= offset) records.Add(None);
            var before = records[(int)offset];
            records[(int)offset] = record;
            if (before == None || before == record) return;
            _findings.Add(ProblemKind.Altered,
                $"{topic}-{partition} at offset {offset}: consumers read {Name(before)}, and later {Name(record)}");
        }
    }

    /// <summary>Counts the acknowledged records that no consumer has read. Records of compacted topics don't count,
    /// because compaction can remove them before a consumer reads them.</summary>
    /// <returns>The number of these records, and a description of the first one.</returns>
    public (int Count, string First) Unconsumed()
    {
        lock (_gate)
        {
            var (count, first) = (0, "");
            foreach (var producer in _producers.Where(p => !p.IsCompacted))
                foreach (var place in _places[producer.Id])
                {
                    if (place == None || IsConsumed(producer.Topic, place)) continue;
                    if (count++ == 0) first = $"{producer.Topic}-{place >> OffsetBits} at offset {place & LowBits}";
                }
            return (count, first);
        }
    }

    /// <summary>Reports the acknowledged records that the consumer group hasn't read. The caller must first give the
    /// group enough time to read all records.</summary>
    public void EndConsuming()
    {
        if (Unconsumed() is var (count, first) && count > 0)
            _findings.Add(ProblemKind.Skipped,
                $"consumers were never given {count} acknowledged records; the first is {first}");
    }

    /// <summary>Returns an object that verifies the contents of all topics. The caller must read every record and pass
    /// it to this object.</summary>
    /// <param name="where">The place where the records are read, for messages.</param>
    public RecordReading BeginReading(string where) => new(this, where);

    internal ImmutableArray<ProducerProfile> Producers => _producers;

    internal void Report(ProblemKind kind, string what) => _findings.Add(kind, what);

    /// <summary>Reports an acknowledged record that is missing or whose offset has changed. A record is reported only
    /// once, even if it is missing on several brokers.</summary>
    internal void ReportMissing(ProblemKind kind, int producer, int number, string what)
    {
        lock (_gate)
            if (_missing.Add(Pack(producer, number))) _findings.Add(kind, what);
    }

    /// <summary>Returns the partition and offset of an acknowledged record, or null if the record wasn't
    /// acknowledged.</summary>
    internal (int Partition, long Offset)? PlaceOf(int producer, int number)
    {
        lock (_gate)
        {
            var places = _places[producer];
            return number < places.Count && places[number] != None
                ? ((int)(places[number] >> OffsetBits), places[number] & LowBits) : null;
        }
    }

    /// <summary>Returns the highest acknowledged record number of a test producer, plus 1. For example, the result is 8
    /// if the brokers have acknowledged only records 0 and 7. The result is 0 if they have acknowledged
    /// nothing.</summary>
    internal int CountOf(int producer)
    {
        lock (_gate) return _places[producer].Count;
    }

    /// <summary>Detects that a record was replaced after a consumer had read it. The caller passes an offset, and
    /// identifies the record that is now at this offset by its producer and number. Returns a description of the
    /// replaced record, or null if no consumer saw a different record at this offset.</summary>
    internal string? ConsumedOther(string topic, int partition, long offset, int producer, int number)
    {
        lock (_gate)
        {
            if (!_consumed.TryGetValue((topic, partition), out var records) || offset >= records.Count) return null;
            return records[(int)offset] is var record && record != None && record != Pack(producer, number)
                ? Name(record) : null;
        }
    }

    /// <summary>Returns the partitions that consumers have read, each with the offset after the last record that they
    /// read.</summary>
    internal IReadOnlyList<(string Topic, int Partition, long End)> ConsumedEnds()
    {
        lock (_gate) return [.. _consumed.Select(c => (c.Key.Topic, c.Key.Partition, (long)c.Value.Count))];
    }

    private bool IsConsumed(string topic, long place) =>
        _consumed.TryGetValue((topic, (int)(place >> OffsetBits)), out var records) && (place & LowBits) < records.Count
            && records[(int)(place & LowBits)] != None;

    private static long Pack(int high, long low) => (long)high << OffsetBits | low;

    private static string Name(long record) =>
        record == None ? "a record that no producer wrote"
            : $"record {record & LowBits} of producer {record >> OffsetBits}";
}
