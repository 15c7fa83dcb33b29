using System.Text;

namespace Reference.Wire.Batches;

/// <summary>Reads the records of one batch, one after the other.</summary>
/// <remarks>
/// These are the bytes of a record. All varints are zigzag varints.
/// <code>
/// length             varint, of everything after this field
/// attributes         int8
/// timestamp delta    varint, to be added to the base timestamp of the batch
/// offset delta       varint, to be added to the base offset of the batch
/// key                varint length (−1 means null), then the bytes
/// value              varint length (−1 means null), then the bytes
/// number of headers  varint
/// headers            a name and a value for each, in the same form as the key
/// </code>
/// </remarks>
/// <param name="batch">The batch that contains the records.</param>
/// <param name="records">The records of the batch, without compression.</param>
public ref struct RecordReader(RecordBatch batch, ReadOnlySpan<byte> records)
{
    private readonly RecordBatch _batch = batch;
    private readonly ReadOnlySpan<byte> _records = records;
    private int _at, _index, _headersAt;

    public long Offset { get; private set; }

    /// <summary>The record's timestamp in milliseconds since 1970-01-01 UTC, or −1 if the record has none.</summary>
    public long Timestamp { get; private set; }

    /// <summary>Whether the record has a key. If not, <see cref="Key"/> is empty.</summary>
    public bool HasKey { get; private set; }

    public ReadOnlySpan<byte> Key { get; private set; }

    /// <summary>Whether the record has a value. If not, <see cref="Value"/> is empty.</summary>
    public bool HasValue { get; private set; }

    public ReadOnlySpan<byte> Value { get; private set; }

    /// <summary>All bytes of the record, including its length.</summary>
    public ReadOnlySpan<byte> Bytes { get; private set; }

    /// <summary>Reads the next record. Returns false after the last record.</summary>
    /// <exception cref="UnreadableRecordsException">The bytes aren't a record.</exception>
    public bool MoveNext()
    {
        if (_index == _batch.Count) return false;
        var start = _at;
        var length = ReadVarint();
        if (length < 1 || length > _records.Length - _at) throw Malformed();
        var end = _at + (int)length;
        _at++;
        var timestampDelta = ReadVarint();
        Offset = _batch.BaseOffset + ReadVarint();
        Timestamp = _batch.IsLogAppendTime ? _batch.MaxTimestamp : _batch.BaseTimestamp + timestampDelta;
        HasKey = TryReadBytes(out var key);
        Key = key;
        HasValue = TryReadBytes(out var value);
        Value = value;
        if (_at > end) throw Malformed();
        _headersAt = _at;
        Bytes = _records[start..end];
        (_at, _index) = (end, _index + 1);
        return true;
    }

    /// <summary>Returns the headers of the current record.</summary>
    /// <exception cref="UnreadableRecordsException">The headers are malformed.</exception>
    public readonly IReadOnlyList<RecordHeader> Headers()
    {
        var reader = this;
        reader._at = _headersAt;
        var count = reader.ReadVarint();
        if (count <= 0) return [];
        var headers = new List<RecordHeader>();
        while (headers.Count < count)
        {
            reader.TryReadBytes(out var name);
            var hasValue = reader.TryReadBytes(out var value);
            headers.Add(new(Encoding.UTF8.GetString(name), hasValue ? value.ToArray() : null));
        }
        return headers;
    }

    /// <summary>Returns the names of the current record's headers.</summary>
    /// <exception cref="UnreadableRecordsException">The headers are malformed.</exception>
    public readonly List<string> HeaderKeys()
    {
        var reader = this;
        reader._at = _headersAt;
        var keys = new List<string>();
        for (var left = reader.ReadVarint(); left > 0; left--)
        {
            reader.TryReadBytes(out var key);
            reader.TryReadBytes(out _);
            keys.Add(Encoding.UTF8.GetString(key));
        }
        return keys;
    }

    private long ReadVarint() => Varint.TryRead(_records, ref _at, out var value) ? value : throw Malformed();

    private bool TryReadBytes(out ReadOnlySpan<byte> bytes)
    {
        bytes = default;
        var length = ReadVarint();
        if (length < 0) return false;
        if (length > _records.Length - _at) throw Malformed();
        bytes = _records.Slice(_at, (int)length);
        _at += (int)length;
        return true;
    }

    private readonly UnreadableRecordsException Malformed() =>
        new(BatchFault.InvalidRecord, _index, $"{_batch.ToString()}: record {_index} is malformed");
}
