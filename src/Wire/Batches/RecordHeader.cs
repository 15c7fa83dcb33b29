using System.Text;

namespace Reference.Wire.Batches;

/// <summary>A name and a value that a record carries beside its key and its value. Names can repeat.</summary>
public readonly record struct RecordHeader(string Name, byte[]? Value)
{
    private const int MaxLengthsBytes = 10;

    /// <summary>Returns the largest number of bytes that headers add to a record.</summary>
    public static int MaxSizeOf(IReadOnlyList<RecordHeader> headers) =>
        headers.Sum(h => MaxLengthsBytes + Encoding.UTF8.GetByteCount(h.Name) + (h.Value?.Length ?? 0));
}

public sealed partial class BatchBuilder
{
    /// <summary>Adds a record with headers. A null key or value is written as null.</summary>
    public void Add(byte[]? key, byte[]? value, IReadOnlyList<RecordHeader> headers, long timestampMs)
    {
        var start = _length;
        Add(key is not null, key, value is not null, value, timestampMs);
        if (headers.Count == 0) return;

        // The record ends with its number of headers, and begins with its length, whose own size can grow.
        var fields = start;
        Varint.TryRead(_bytes, ref fields, out _);
        _length--;
        Reserve(RecordOverhead + RecordHeader.MaxSizeOf(headers));
        WriteVarint(_bytes, ref _length, headers.Count);
        foreach (var (name, bytes) in headers)
        {
            PutWithLength(Encoding.UTF8.GetBytes(name));
            PutWithLength(bytes);
        }
        Span<byte> prefix = stackalloc byte[10];
        var (size, prefixSize) = (_length - fields, 0);
        WriteVarint(prefix, ref prefixSize, size);
        _bytes.AsSpan(fields, size).CopyTo(_bytes.AsSpan(start + prefixSize));
        prefix[..prefixSize].CopyTo(_bytes.AsSpan(start));
        _length = start + prefixSize + size;
    }

    private void PutWithLength(byte[]? bytes)
    {
        WriteVarint(_bytes, ref _length, bytes?.Length ?? -1);
        Put(bytes);
    }
}

public ref partial struct RecordReader
{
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
}
