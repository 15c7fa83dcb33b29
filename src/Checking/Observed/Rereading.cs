using System.Collections;

namespace Reference.Checking.Observed;

/// <summary>Compares whole logs with what clients have seen of them: no record is lost, moved, repeated or out of
/// order. Pass each log's records in the order of their offsets, and then call <see cref="End"/>.</summary>
internal sealed class Rereading
{
    private readonly SeenRecords _seen;
    private readonly Sets<int> _acknowledged = new(), _read = new();
    private readonly Sets<string> _inPlace = new();
    private readonly Dictionary<string, long> _ends = [];
    private readonly Dictionary<(string Log, int Producer), int> _greatest = [];
    private readonly Dictionary<(string Log, int Key), long> _latest = [];

    public Rereading(SeenRecords seen)
    {
        _seen = seen;
        foreach (var (_, _, record) in seen.All)
            if (record.IsAcknowledged) _acknowledged.Add(record.Id.Producer, record.Id.Number);
    }

    /// <summary>Whether a producer is idempotent. Any other may store a batch twice if an acknowledgement gets
    /// lost.</summary>
    public Func<int, bool> IsIdempotent { get; init; } = _ => true;

    /// <summary>A record's key if its log is compacted, and otherwise null.</summary>
    public Func<RecordId, int?> CompactedKey { get; init; } = _ => null;

    /// <summary>After <see cref="End"/>, the number of acknowledged records that are in place or compacted.</summary>
    public long Found { get; private set; }

    /// <summary>Returns the first violation in a history's only log, which holds these records from offset 0.</summary>
    public Violation? Check(string log, IEnumerable<RecordId> records) =>
        records.Select((id, offset) => Read(log, offset, id)).FirstOrDefault(violation => violation is not null)
        ?? End().Select(missing => missing.Violation).FirstOrDefault();

    public Violation? Read(string log, long offset, RecordId id)
    {
        var (end, seen) = (_ends.GetValueOrDefault(log), _seen.At(log, offset));
        var (isFirst, greatest) = (_read.Add(id.Producer, id.Number), _greatest.GetValueOrDefault((log, id.Producer)));
        _ends[log] = offset + 1;
        if (isFirst) _greatest[(log, id.Producer)] = Math.Max(greatest, id.Number);
        if (CompactedKey(id) is { } key) _latest[(log, key)] = offset;
        if (seen.IsKnown && seen.Id == id) _inPlace.Add(log, (int)offset);

        if (offset < end)
            return Property.ReadersSeeOneLog.Broken(Harm.OutOfOrder, $"{log}: offset {offset} comes after {end - 1}");
        if (seen.IsConsumed && seen.Id != id)
            return Property.ConsumedRecordsStay.Broken(Harm.Altered,
                $"{log} at offset {offset}: a consumer read {seen.Id}; now {id} is there");
        if (!isFirst && IsIdempotent(id.Producer))
            return Property.RecordsAreAppendedOnceInOrder.Broken(Harm.Duplicated, $"{log} at offset {offset}: "
                + $"record {id.Number} of idempotent producer {id.Producer} is there for the second time");
        if (isFirst && id.Number < greatest && _acknowledged.Has(id.Producer, id.Number))
            return Property.RecordsAreAppendedOnceInOrder.Broken(Harm.OutOfOrder,
                $"{log} at offset {offset}: {id} comes after its record {greatest}");
        return null;
    }

    /// <summary>Returns what the logs lack. <c>Id</c> names an acknowledged record, and is null for the end of a log
    /// that consumers have read.</summary>
    public List<(RecordId? Id, Violation Violation)> End()
    {
        List<(RecordId?, Violation)> missing = [];
        var consumed = new SortedDictionary<string, long>(StringComparer.Ordinal);
        foreach (var (log, offset, (id, isAcknowledged, isConsumed)) in _seen.All)
        {
            if (isConsumed) consumed[log] = offset;
            if (!isAcknowledged) continue;
            if (_inPlace.Has(log, (int)offset)
                || (CompactedKey(id) is { } key && _latest.GetValueOrDefault((log, key), -1) > offset)) Found++;
            else if (_read.Has(id.Producer, id.Number))
                missing.Add((id, Property.AcknowledgedRecordsStay.Broken(Harm.Misplaced,
                    $"{log} at offset {offset}: {id} was acknowledged there, but is elsewhere")));
            else
                missing.Add((id, Property.AcknowledgedRecordsStay.Broken(Harm.Lost,
                    $"{log} at offset {offset}: {id} was acknowledged, and is lost")));
        }
        foreach (var (log, last) in consumed)
            if (_ends.GetValueOrDefault(log) is var end && end <= last)
                missing.Add((null, Property.ConsumedRecordsStay.Broken(Harm.Lost,
                    $"{log}: a consumer read up to offset {last}, but the log ends at {end - 1}")));
        return missing;
    }

    /// <summary>A set of small numbers for each key.</summary>
    private sealed class Sets<TKey> where TKey : notnull
    {
        private readonly Dictionary<TKey, BitArray> _sets = [];

        public bool Has(TKey key, int number) =>
            _sets.TryGetValue(key, out var bits) && number < bits.Length && bits[number];

        /// <summary>Returns false if the set has the number already.</summary>
        public bool Add(TKey key, int number)
        {
            if (!_sets.TryGetValue(key, out var bits)) _sets[key] = bits = new(64);
            if (number >= bits.Length) bits.Length = Math.Max(number + 1, 2 * bits.Length);
            if (bits[number]) return false;
            return bits[number] = true;
        }
    }
}
