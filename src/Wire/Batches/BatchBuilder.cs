using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Reference.Replication.Replicas;

namespace Reference.Wire.Batches;

/// <summary>The producer id, epoch and sequence number of a batch from an idempotent producer. With this information,
/// the leader recognizes a batch that arrives twice.</summary>
/// <param name="ProducerId">The id from the response to InitProducerId.</param>
/// <param name="ProducerEpoch">The epoch from the response to InitProducerId.</param>
/// <param name="FirstSequence">The sequence number of the first record. Each further record has the next
/// number.</param>
public readonly record struct BatchSequence(long ProducerId, short ProducerEpoch, int FirstSequence)
{
    /// <summary>Returns the id, epoch and sequence number of the producer's next batch. The argument is the number of
    /// records in the current batch.</summary>
    public BatchSequence After(int records) =>
        this with { FirstSequence = ProducerBatch.After(FirstSequence, records) };
}

/// <summary>Builds a record batch in Kafka's format version 2. The caller adds the records one by one.</summary>
/// <remarks><see cref="RecordBatch"/> and <see cref="RecordReader"/> describe the bytes. The builder must be disposed,
/// because its memory comes from a pool.</remarks>
public sealed class BatchBuilder : IDisposable
{
    private const int RecordOverhead = 32;

    private byte[] _bytes;
    private int _length = RecordBatch.HeaderSize;
    private long _baseTimestamp, _maxTimestamp;
    private bool _hasBase;

    /// <summary>Starts an empty batch. Its buffer has at least the given size in bytes, and grows if
    /// necessary.</summary>
    public BatchBuilder(int bytes) => _bytes = ArrayPool<byte>.Shared.Rent(Math.Max(bytes, 256));

    /// <summary>The size of this builder's buffer in bytes.</summary>
    public int Capacity => _bytes.Length;

    /// <summary>How many records the batch contains so far.</summary>
    public int Count { get; private set; }

    /// <summary>The size of the batch in bytes, before compression.</summary>
    public int Length => _length;

    /// <summary>Returns the largest possible size of a record in bytes, if its key and value have the given
    /// sizes.</summary>
    public static int MaxSizeOf(int keyBytes, int valueBytes) => RecordOverhead + keyBytes + valueBytes;

    /// <summary>Adds a record. Its timestamp is in milliseconds since 1970-01-01 UTC. A missing key or value is written
    /// as null.</summary>
    public void Add(bool hasKey, ReadOnlySpan<byte> key, bool hasValue, ReadOnlySpan<byte> value, long timestampMs)
    {
        if (!hasKey) key = default;
        if (!hasValue) value = default;
        Reserve(MaxSizeOf(key.Length, value.Length));
        if (Count == 0) (_baseTimestamp, _maxTimestamp) = (_hasBase ? _baseTimestamp : timestampMs, timestampMs);
        _maxTimestamp = Math.Max(_maxTimestamp, timestampMs);
        Span<byte> head = stackalloc byte[RecordOverhead];
        head[0] = 0;                                                                   // attributes
        var at = 1;
        WriteVarint(head, ref at, timestampMs - _baseTimestamp);
        WriteVarint(head, ref at, Count);
        WriteVarint(head, ref at, hasKey ? key.Length : -1);
        Span<byte> middle = stackalloc byte[10];
        var middleLength = 0;
        WriteVarint(middle, ref middleLength, hasValue ? value.Length : -1);
        const int noHeaders = 1;
        WriteVarint(_bytes, ref _length, at + key.Length + middleLength + value.Length + noHeaders);
        Put(head[..at]);
        Put(key);
        Put(middle[..middleLength]);
        Put(value);
        WriteVarint(_bytes, ref _length, 0);
        Count++;
    }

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

    /// <summary>Compresses the records and completes the batch. No record can be added afterwards. The returned memory
    /// is valid until the builder is disposed.</summary>
    public ReadOnlyMemory<byte> Seal(Compression codec, BatchSequence? sequence = null) => Seal(codec, sequence, 0);

    /// <summary>Like <see cref="Seal(Compression, BatchSequence?)"/>, for a batch that belongs to a transaction.
    /// </summary>
    public ReadOnlyMemory<byte> SealTransactional(Compression codec, BatchSequence sequence) =>
        Seal(codec, sequence, RecordBatch.TransactionalBit);

    /// <summary>Makes the batch's base timestamp differ from that of its first record, which must follow.</summary>
    internal void CountTimeFrom(long baseTimestampMs) => (_baseTimestamp, _hasBase) = (baseTimestampMs, true);

    internal ReadOnlyMemory<byte> Seal(Compression codec, BatchSequence? sequence, short flags)
    {
        if (codec != Compression.None) Compress(codec);
        var header = _bytes.AsSpan(0, RecordBatch.HeaderSize);
        header.Clear();
        BinaryPrimitives.WriteInt32BigEndian(header[RecordBatch.LengthAt..], _length - RecordBatch.LengthEnd);
        BinaryPrimitives.WriteInt32BigEndian(header[RecordBatch.LeaderEpochAt..], -1);
        header[RecordBatch.MagicAt] = (byte)RecordBatch.CurrentMagic;
        BinaryPrimitives.WriteInt16BigEndian(header[RecordBatch.AttributesAt..], (short)((short)codec | flags));
        BinaryPrimitives.WriteInt32BigEndian(header[RecordBatch.LastOffsetDeltaAt..], Count - 1);
        BinaryPrimitives.WriteInt64BigEndian(header[RecordBatch.BaseTimestampAt..], _baseTimestamp);
        BinaryPrimitives.WriteInt64BigEndian(header[RecordBatch.MaxTimestampAt..], _maxTimestamp);
        BinaryPrimitives.WriteInt64BigEndian(header[RecordBatch.ProducerIdAt..], sequence?.ProducerId ?? -1);
        BinaryPrimitives.WriteInt16BigEndian(header[RecordBatch.ProducerEpochAt..], sequence?.ProducerEpoch ?? -1);
        BinaryPrimitives.WriteInt32BigEndian(header[RecordBatch.BaseSequenceAt..], sequence?.FirstSequence ?? -1);
        BinaryPrimitives.WriteInt32BigEndian(header[RecordBatch.CountAt..], Count);
        RecordBatch.UpdateCrc(_bytes.AsSpan(0, _length));
        return _bytes.AsMemory(0, _length);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_bytes.Length > 0) ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = [];
    }

    private void PutWithLength(byte[]? bytes)
    {
        WriteVarint(_bytes, ref _length, bytes?.Length ?? -1);
        Put(bytes);
    }

    private void Compress(Compression codec)
    {
        var compressed = new ArrayBufferWriter<byte>(_length);
        var records = _bytes.AsSpan(RecordBatch.HeaderSize, _length - RecordBatch.HeaderSize);
        BatchCompression.Write(codec, records, compressed);
        _length = RecordBatch.HeaderSize;
        Reserve(compressed.WrittenCount);
        Put(compressed.WrittenSpan);
    }

    private void Put(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_bytes.AsSpan(_length));
        _length += bytes.Length;
    }

    private void Reserve(int bytes)
    {
        if (_bytes.Length - _length >= bytes) return;
        var larger = ArrayPool<byte>.Shared.Rent(Math.Max(_length + bytes, 2 * _bytes.Length));
        _bytes.AsSpan(0, _length).CopyTo(larger);
        ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = larger;
    }

    /// <summary>Writes a number in the zigzag varint format of Protocol Buffers.</summary>
    private static void WriteVarint(Span<byte> bytes, ref int at, long value)
    {
        var raw = (ulong)((value << 1) ^ (value >> 63));
        for (; raw >= 0x80; raw >>= 7) bytes[at++] = (byte)(raw | 0x80);
        bytes[at++] = (byte)raw;
    }
}
