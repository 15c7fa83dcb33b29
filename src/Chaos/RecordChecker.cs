using Reference.Checking.Observed;

namespace Reference.Chaos;

/// <summary>Remembers the partition and offset of each acknowledged record, and checks all records that are read back.
/// This class is thread-safe.</summary>
public sealed class RecordChecker
{
    private readonly Shared<SeenRecords> _seen;
    private readonly HashSet<RecordId> _missing = [];
    private long _acknowledged;

    /// <param name="producers">The producers, in the order of their ids.</param>
    /// <param name="findings">Receives the problems.</param>
    public RecordChecker(ImmutableArray<ProducerProfile> producers, Findings findings)
    {
        (Producers, Findings, _seen) = (producers, findings, new(SeenRecords.None, findings));
    }

    /// <summary>The number of records that were acknowledged.</summary>
    public long Acknowledged => Interlocked.Read(ref _acknowledged);

    /// <summary>Remembers that the cluster has acknowledged a record.</summary>
    public void Acknowledge(int producer, int number, int partition, long offset)
    {
        var log = $"{Producers[producer].Topic}-{partition}";
        _seen.Judge((seen, out v) => seen.Acknowledge(log, offset, new(producer, number), out v));
        Interlocked.Increment(ref _acknowledged);
    }

    /// <summary>Remembers that a consumer has read a record. From now on, the record must stay at this offset in the
    /// log, even if its producer never got an acknowledgement.</summary>
    public void Consume(string topic, int partition, long offset, ReadOnlySpan<byte> value)
    {
        if (NumberedRecord.TryRead(value, out var producer, out var number))
            _seen.Judge((seen, out v) => seen.Consume($"{topic}-{partition}", offset, new(producer, number), out v));
        else
            Findings.Add(ProblemKind.Altered, $"{topic}-{partition} at offset {offset}: no producer wrote this record");
    }

    /// <summary>Counts the acknowledged records that no consumer has read. Records of compacted topics don't count,
    /// because compaction can remove them before a consumer reads them.</summary>
    /// <returns>The number of these records, and a description of the first one.</returns>
    public (int Count, string First) Unconsumed()
    {
        var unread = Seen.All.Where(e => !e.Record.IsConsumed && !Producers[e.Record.Id.Producer].IsCompacted).ToList();
        return (unread.Count, unread is [var first, ..] ? $"{first.Log} at offset {first.Offset}" : "");
    }

    /// <summary>Reports the acknowledged records that the consumer group hasn't read. The caller must first give the
    /// group enough time to read all records.</summary>
    public void EndConsuming()
    {
        if (Unconsumed() is var (count, first) && count > 0)
            Findings.Add(ProblemKind.Skipped,
                $"consumers were never given {count} acknowledged records; the first is {first}");
    }

    /// <summary>Returns an object that verifies the contents of all topics. The caller must read every record and pass
    /// it to this object.</summary>
    /// <param name="where">The place where the records are read, for messages.</param>
    public RecordReading BeginReading(string where) => new(this, where);

    internal ImmutableArray<ProducerProfile> Producers { get; }

    internal Findings Findings { get; }

    internal SeenRecords Seen => _seen.Value;

    /// <summary>Describes the first record that a consumer has read and that the group's offsets don't cover. Returns
    /// null if there is none.</summary>
    internal string? FirstUncommitted(Dictionary<string, long> offsets) => Seen.All
        .Where(e => e.Record.IsConsumed && e.Offset >= offsets.GetValueOrDefault(e.Log))
        .Select(e => $"{e.Log} at offset {e.Offset}").FirstOrDefault();

    /// <summary>Returns true once for each record, so that one that several brokers lack is reported once.</summary>
    internal bool IsNewlyMissing(RecordId record)
    {
        lock (_missing) return _missing.Add(record);
    }
}
