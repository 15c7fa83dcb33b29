using System.Runtime.CompilerServices;

namespace Reference.Wire.Batches;

/// <summary>Checks the format of all records in a batch. The contents of keys and values aren't read.</summary>
/// <remarks>A valid batch contains as many records as its header says, and nothing else. The length of each record must
/// match its fields. Offsets must rise and must not exceed the last offset of the batch. <see cref="RecordReader"/>
/// describes the bytes.</remarks>
public ref struct RecordScanner : IDisposable
{
    private const int MaxVarintBytes = 10, MaxIntBytes = 5, MinRecordBytes = 6;

    private readonly Decompression? _pieces;
    private readonly int _count, _lastOffsetDelta;
    private readonly long _baseTimestamp, _appendTimeMs;
    private readonly bool _isStrict;
    private ReadOnlySpan<byte> _piece;
    private int _at;
    private long _pieceStart;       // bytes that were read from earlier pieces

    /// <summary>Starts before the first record.</summary>
    /// <param name="batch">One whole batch with a correct checksum.</param>
    /// <param name="maxBytes">The largest size that the records may have after decompression.</param>
    /// <exception cref="UnreadableRecordsException">The codec can't read the records.</exception>
    public RecordScanner(ReadOnlyMemory<byte> batch, long maxBytes) : this(batch, maxBytes, isStrict: false)
    {
    }

    /// <inheritdoc cref="RecordScanner(ReadOnlyMemory{byte}, long)"/>
    /// <param name="isStrict">Whether to refuse all that the consumers of Java or librdkafka can't read, even if this
    /// scanner can.</param>
    public RecordScanner(ReadOnlyMemory<byte> batch, long maxBytes, bool isStrict)
    {
        _isStrict = isStrict;
        var header = new RecordBatch(batch.Span);
        (_count, _lastOffsetDelta, _baseTimestamp) = (header.Count, header.LastOffsetDelta, header.BaseTimestamp);
        _appendTimeMs = header.IsLogAppendTime ? header.MaxTimestamp : -1;
        if (header.Compression == Compression.None) _piece = header.Records;
        else if (isStrict) _pieces = Decompression.Strict(header.Compression, RecordBatch.RecordsOf(batch), maxBytes);
        else if (_count > 0) _pieces = Decompression.Of(header.Compression, RecordBatch.RecordsOf(batch), maxBytes);
    }

    /// <summary>The index of the current record, or −1 before the first record.</summary>
    public int Index { get; private set; } = -1;

    /// <summary>The offset of the current record minus the base offset of the batch.</summary>
    public int OffsetDelta { get; private set; } = -1;

    /// <summary>The record's timestamp in milliseconds since 1970-01-01 UTC, or −1 if the record has none.</summary>
    public long Timestamp { get; private set; }

    public bool HasKey { get; private set; }

    /// <summary>Moves to the next record, and checks that it is well-formed. Returns false if there are no more
    /// records.</summary>
    /// <exception cref="UnreadableRecordsException">The record is malformed, or other bytes follow the last
    /// record.</exception>
    public bool MoveNext()
    {
        if (Index + 1 >= _count)
        {
            if (!IsAtEnd()) throw Invalid("is followed by unexpected bytes");
            return false;
        }
        Index++;
        var length = ReadVarint();
        if (length < MinRecordBytes) throw Invalid("has the invalid length {0}", length);
        var start = _pieceStart + _at;
        Skip(1);
        var timestamp = _baseTimestamp + ReadVarint(MaxVarintBytes);
        Timestamp = _appendTimeMs >= 0 ? _appendTimeMs : timestamp;
        var delta = ReadVarint();
        if (delta <= OffsetDelta || delta > _lastOffsetDelta) throw Invalid("has the invalid offset delta {0}", delta);
        OffsetDelta = (int)delta;
        HasKey = SkipField();
        SkipField();
        SkipHeaders();
        if (_pieceStart + _at - start != length)
            throw Invalid("has {0} bytes, but its length says {1}", _pieceStart + _at - start, length);
        return true;
    }

    /// <inheritdoc/>
    public readonly void Dispose() => _pieces?.Dispose();

    private void SkipHeaders()
    {
        var headers = ReadVarint();
        if (headers < 0) throw Invalid("has {0} headers", headers);
        for (; headers > 0; headers--)
        {
            if (!SkipField()) throw Invalid("has a header without a name");
            SkipField();
        }
    }

    /// <summary>Skips a field that begins with its length. Returns false if the field is null.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool SkipField()
    {
        var length = ReadVarint();
        if (length < 0) return length < -1 && _isStrict ? throw Invalid("has a field of length {0}", length) : false;
        Skip(length);
        return true;
    }

    /// <summary>Reads the next varint. Varints of one or two bytes take a fast path, because nearly all varints in a
    /// record are that short.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private long ReadVarint(int maxBytes = MaxIntBytes)
    {
        if (_piece[_at..] is not [var low, var high, ..] || (low & high) >= 0x80) return ReadVarintSlow(maxBytes);
        var raw = low < 0x80 ? low : low & 0x7F | high << 7;
        _at += low < 0x80 ? 1 : 2;
        return (raw >> 1) ^ -(raw & 1);
    }

    private long ReadVarintSlow(int maxBytes)
    {
        while (_piece.Length - _at < MaxVarintBytes && TakePiece()) { }
        var start = _at;
        if (!Varint.TryRead(_piece, ref _at, out var value)) throw Invalid("ends too early");
        return _at - start > maxBytes && _isStrict ? throw Invalid("has a number of {0} bytes", _at - start) : value;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Skip(long bytes)
    {
        while (bytes > _piece.Length - _at)
        {
            bytes -= _piece.Length - _at;
            _at = _piece.Length;
            if (!TakePiece()) throw Invalid("ends too early");
        }
        _at += (int)bytes;
    }

    private bool IsAtEnd() => _at == _piece.Length && !TakePiece();

    /// <summary>A compressed record batch is decompressed piece by piece. This method decompresses the next piece, or
    /// returns false if none is left.</summary>
    private bool TakePiece()
    {
        if (_pieces is null) return false;
        var left = _piece.Length - _at;
        (_pieceStart, _at) = (_pieceStart + _at, 0);
        _piece = _pieces.Next(left);
        return _piece.Length > left;
    }

    // The message is formatted here, so that callers needn't clear stack space for a formatter on every record.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private readonly UnreadableRecordsException Invalid(string format, long first = 0, long second = 0) =>
        new(BatchFault.InvalidRecord, Index,
            (Index < 0 ? "the batch " : $"record {Index} ") + string.Format(format, first, second));
}
