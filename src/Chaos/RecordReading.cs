using Reference.Checking.Observed;

namespace Reference.Chaos;

/// <summary>Checks the records read back from the cluster against those that the brokers acknowledged. The caller must
/// pass each partition's records in offset order.</summary>
public sealed class RecordReading
{
    private readonly RecordChecker _checker;
    private readonly string _where;
    private readonly Rereading _logs;

    internal RecordReading(RecordChecker checker, string where)
    {
        (_checker, _where) = (checker, where);
        _logs = new(checker.Seen)
        {
            IsIdempotent = id => checker.Producers[id].IsIdempotent,
            CompactedKey = record => checker.Producers[record.Producer] is { IsCompacted: true } producer
                ? NumberedRecord.KeyIndex(producer, record.Number) : null,
        };
    }

    /// <summary>The number of acknowledged records that the test has found while reading the logs back. A record
    /// removed by compaction counts as found if a later record has the same key.</summary>
    /// <remarks>The number is complete after <see cref="End"/>.</remarks>
    public long Found => _logs.Found;

    /// <summary>Checks that the next record of a partition is in order, and that a test producer has sent exactly this
    /// record.</summary>
    public void Read(string topic, int partition, long offset, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (NumberedRecord.TryRead(value, out var id, out var number) && id < _checker.Producers.Length
            && IsAsWritten(_checker.Producers[id], number, topic, key, value))
            _checker.Findings.Add(_logs.Read($"{topic}-{partition}", offset, new(id, number)), _where);
        else
            _checker.Findings.Add(ProblemKind.Altered,
                $"{_where}: {topic}-{partition} at offset {offset}: no producer wrote this record");
    }

    /// <summary>Reports the acknowledged records that are missing. Call this method after all records have been read
    /// back.</summary>
    public void End()
    {
        foreach (var (record, violation) in _logs.End())
            if (record is null || _checker.IsNewlyMissing(record.Value)) _checker.Findings.Add(violation, _where);
    }

    private static bool IsAsWritten(ProducerProfile producer, int number, string topic, ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> value) =>
        producer.Topic == topic && value.SequenceEqual(NumberedRecord.Value(producer.Id, number))
            && key.SequenceEqual(NumberedRecord.Key(producer, number));
}
