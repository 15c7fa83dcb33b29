using System.Collections;

namespace Reference.Chaos;

/// <summary>Checks the records read back from the cluster against those that the brokers acknowledged. The caller must
/// pass each partition's records in offset order.</summary>
public sealed class RecordReading
{
    private readonly RecordChecker _checker;
    private readonly string _where;
    private readonly Seen[] _seen;
    private readonly Dictionary<(string Topic, int Partition), long> _ends = [];
    private readonly Dictionary<(string Topic, int Partition, int Key), long> _latest = [];

    internal RecordReading(RecordChecker checker, string where)
    {
        (_checker, _where) = (checker, where);
        _seen = [.. checker.Producers.Select(p => new Seen(checker.CountOf(p.Id)))];
    }

    /// <summary>The number of acknowledged records that the test has found while reading the logs back. A record
    /// removed by compaction counts as found if a later record has the same key.</summary>
    /// <remarks>The number is complete after <see cref="End"/>.</remarks>
    public long Found { get; private set; }

    /// <summary>Checks that the next record of a partition is in order, and that a test producer has sent exactly this
    /// record.</summary>
    public void Read(string topic, int partition, long offset, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (offset < _ends.GetValueOrDefault((topic, partition)))
            Report(ProblemKind.OutOfOrder,
                $"{topic}-{partition}: offset {offset} comes after {_ends[(topic, partition)] - 1}");
        _ends[(topic, partition)] = offset + 1;
        var at = $"{topic}-{partition} at offset {offset}";
        if (!NumberedRecord.TryRead(value, out var id, out var number) || id >= _seen.Length
            || !IsAsWritten(_checker.Producers[id], number, topic, key, value))
        {
            Report(ProblemKind.Altered, $"{at}: no producer wrote this record");
            return;
        }
        var producer = _checker.Producers[id];
        if (producer.Keys > 0) _latest[(topic, partition, NumberedRecord.KeyIndex(producer, number))] = offset;
        if (_checker.ConsumedOther(topic, partition, offset, id, number) is { } other)
            Report(ProblemKind.Altered,
                $"{at}: a consumer read {other}; now record {number} of producer {id} is there");
        Take(producer, number, partition, offset, at);
    }

    /// <summary>Reports the acknowledged records that are missing. Call this method after all records have been read
    /// back.</summary>
    public void End()
    {
        foreach (var (producer, seen) in _checker.Producers.Zip(_seen))
            for (var number = 0; number < seen.AtPlace.Length; number++)
                if (_checker.PlaceOf(producer.Id, number) is var (partition, offset))
                    CheckPresent(producer, seen, number, partition, offset);
        foreach (var (topic, partition, end) in _checker.ConsumedEnds())
            if (_ends.GetValueOrDefault((topic, partition)) is var there && there < end)
                Report(ProblemKind.Lost,
                    $"{topic}-{partition}: a consumer read up to offset {end - 1}, but the log ends at {there - 1}");
    }

    private void Take(ProducerProfile producer, int number, int partition, long offset, string at)
    {
        var seen = _seen[producer.Id];
        var place = _checker.PlaceOf(producer.Id, number);
        if (place == (partition, offset)) seen.AtPlace[number] = true;
        if (!seen.Numbers.Add(number))
        {
            // Without idempotence, the producer may store a batch twice if an acknowledgement gets lost.
            if (producer.IsIdempotent)
                Report(ProblemKind.Duplicated,
                    $"{at}: record {number} of idempotent producer {producer.Id} is there for the second time");
            return;
        }
        var greatest = seen.Greatest.GetValueOrDefault(partition, -1);
        if (place is not null && number < greatest)
            Report(ProblemKind.OutOfOrder,
                $"{at}: record {number} of producer {producer.Id} comes after its record {greatest}");
        seen.Greatest[partition] = Math.Max(greatest, number);
    }

    private void CheckPresent(ProducerProfile producer, Seen seen, int number, int partition, long offset)
    {
        var at = $"{producer.Topic}-{partition} at offset {offset}";
        if (seen.AtPlace[number]) Found++;
        else if (producer.IsCompacted
            && _latest.GetValueOrDefault((producer.Topic, partition, NumberedRecord.KeyIndex(producer, number)),
                -1) > offset) Found++;
        else if (seen.Numbers.Has(number))
            Missing(ProblemKind.Misplaced,
                $"record {number} of producer {producer.Id} was acknowledged there, but is elsewhere");
        else Missing(ProblemKind.Lost, $"record {number} of producer {producer.Id} was acknowledged, and is lost");

        void Missing(ProblemKind kind, string what) =>
            _checker.ReportMissing(kind, producer.Id, number, $"{_where}: {at}: {what}");
    }

    private void Report(ProblemKind kind, string what) => _checker.Report(kind, $"{_where}: {what}");

    private static bool IsAsWritten(ProducerProfile producer, int number, string topic, ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> value) =>
        producer.Topic == topic && value.SequenceEqual(NumberedRecord.Value(producer.Id, number))
            && key.SequenceEqual(NumberedRecord.Key(producer, number));

    /// <summary>Remembers which records of one producer the test has read back so far.</summary>
    private sealed class Seen(int acknowledged)
    {
        public BitArray AtPlace { get; } = new(acknowledged);

        public NumberSet Numbers { get; } = new();

        /// <summary>The producer numbers its records. For each partition, this dictionary holds the highest of those
        /// numbers that the test has read back so far.</summary>
        public Dictionary<int, int> Greatest { get; } = [];
    }

    private sealed class NumberSet
    {
        private readonly BitArray _bits = new(1024);

        public bool Has(int number) => number < _bits.Length && _bits[number];

        /// <summary>Adds a number. Returns false if the set already contains it.</summary>
        public bool Add(int number)
        {
            if (number >= _bits.Length) _bits.Length = Math.Max(number + 1, 2 * _bits.Length);
            if (_bits[number]) return false;
            return _bits[number] = true;
        }
    }
}
