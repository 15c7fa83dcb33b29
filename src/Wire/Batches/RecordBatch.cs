using System.Buffers.Binary;
using Reference.Hosting;
using Reference.Replication.Replicas;

namespace Reference.Wire.Batches;

/// <summary>Reads and changes the header of a record batch in place. A batch has the same bytes on disk and on the
/// network.</summary>
/// <remarks>
/// These are the bytes of a batch in format version 2. All numbers are big-endian.
/// <code>
///  0  base offset        int64
///  8  length             int32, of everything after this field
/// 12  leader epoch       int32
/// 16  magic              int8, the version of the format
/// 17  checksum           uint32, CRC-32C of everything after this field
/// 21  attributes         int16
/// 23  last offset delta  int32
/// 27  base timestamp     int64
/// 35  max timestamp      int64
/// 43  producer id        int64
/// 51  producer epoch     int16
/// 53  base sequence      int32
/// 57  number of records  int32
/// 61  records
/// </code>
/// <see cref="BatchFraming"/> checks the header, and <see cref="RecordScanner"/> checks the records.
/// </remarks>
public readonly ref struct RecordBatch(ReadOnlySpan<byte> bytes)
{
    /// <summary>The position in a batch's header at which the length field ends. A reader must read this many bytes to
    /// learn the batch's size.</summary>
    public const int LengthEnd = 12;

    /// <summary>The size of a batch's header in bytes. The first record follows the header.</summary>
    public const int HeaderSize = 61;

    /// <summary>The version of the batch format that brokers accept.</summary>
    public const sbyte CurrentMagic = 2;

    public const int LengthAt = 8, LeaderEpochAt = 12, MagicAt = 16, CrcAt = 17, AttributesAt = 21,
        LastOffsetDeltaAt = 23, BaseTimestampAt = 27, MaxTimestampAt = 35,
        ProducerIdAt = 43, ProducerEpochAt = 51, BaseSequenceAt = 53, CountAt = 57;

    public const short CompressionMask = 0x07, LogAppendTimeBit = 0x08, TransactionalBit = 0x10, ControlBit = 0x20;

    /// <summary>Says that the base timestamp is the time from which compaction may remove the batch.</summary>
    internal const short DeleteHorizonBit = 0x40;

    private readonly ReadOnlySpan<byte> _bytes = bytes;

    /// <summary>The bytes that were passed to the constructor. They begin with this batch, and can continue after its
    /// end.</summary>
    public ReadOnlySpan<byte> Bytes => _bytes;

    /// <summary>The size of the whole batch in bytes, according to its length field.</summary>
    public int Size => LengthEnd + BinaryPrimitives.ReadInt32BigEndian(_bytes[LengthAt..]);

    public long BaseOffset => BinaryPrimitives.ReadInt64BigEndian(_bytes);

    public long LastOffset => BaseOffset + LastOffsetDelta;

    /// <summary>The offset after the last record of the batch.</summary>
    public long NextOffset => LastOffset + 1;

    /// <summary>The epoch of the leader that appended the batch.</summary>
    public int LeaderEpoch => BinaryPrimitives.ReadInt32BigEndian(_bytes[LeaderEpochAt..]);

    public sbyte Magic => (sbyte)_bytes[MagicAt];

    /// <summary>The checksum in the header of the batch. If it differs from <see cref="ComputeCrc"/>, the batch is
    /// damaged.</summary>
    public uint Crc => BinaryPrimitives.ReadUInt32BigEndian(_bytes[CrcAt..]);

    /// <summary>A bit set with the compression codec, the kind of timestamps, and flags for transactions.</summary>
    public short Attributes => BinaryPrimitives.ReadInt16BigEndian(_bytes[AttributesAt..]);

    public Compression Compression => (Compression)(Attributes & CompressionMask);

    /// <summary>Whether the timestamp of each record is the time when the leader appended the batch. If so,
    /// <see cref="MaxTimestamp"/> contains this time.</summary>
    public bool IsLogAppendTime => (Attributes & LogAppendTimeBit) != 0;

    public bool IsTransactional => (Attributes & TransactionalBit) != 0;

    /// <summary>Whether the batch marks the end of a transaction.</summary>
    public bool IsControl => (Attributes & ControlBit) != 0;

    /// <summary>The batch's last offset minus its base offset.</summary>
    public int LastOffsetDelta => BinaryPrimitives.ReadInt32BigEndian(_bytes[LastOffsetDeltaAt..]);

    /// <summary>The timestamp of the first record in milliseconds since 1970-01-01 UTC, or −1 if this record has no
    /// timestamp. The records store only differences from this timestamp.</summary>
    public long BaseTimestamp => BinaryPrimitives.ReadInt64BigEndian(_bytes[BaseTimestampAt..]);

    /// <summary>The greatest timestamp of the records in milliseconds since 1970-01-01 UTC, or −1 if no record has
    /// one.</summary>
    public long MaxTimestamp => BinaryPrimitives.ReadInt64BigEndian(_bytes[MaxTimestampAt..]);

    /// <summary>The id of the idempotent producer, or −1 if the producer isn't idempotent.</summary>
    public long ProducerId => BinaryPrimitives.ReadInt64BigEndian(_bytes[ProducerIdAt..]);

    /// <summary>The epoch of the idempotent producer, or −1 if the producer isn't idempotent.</summary>
    public short ProducerEpoch => BinaryPrimitives.ReadInt16BigEndian(_bytes[ProducerEpochAt..]);

    /// <summary>The sequence number of the first record, or −1 if the producer isn't idempotent.</summary>
    public int BaseSequence => BinaryPrimitives.ReadInt32BigEndian(_bytes[BaseSequenceAt..]);

    /// <summary>The producer's id and epoch, and the sequence numbers and offsets of the batch. The id is negative if
    /// the producer isn't idempotent.</summary>
    /// <remarks>The header doesn't tell what a control batch says. <see cref="ControlBatch.MarkerOf"/> does.</remarks>
    public ProducerBatch Producer => new(ProducerId, ProducerEpoch, BaseSequence, LastOffsetDelta + 1, BaseOffset)
    {
        Kind = IsTransactional ? BatchKind.Transactional : BatchKind.Idempotent,
    };

    /// <summary>The number of records.</summary>
    public int Count => BinaryPrimitives.ReadInt32BigEndian(_bytes[CountAt..]);

    /// <summary>The bytes of the records, in compressed form if the batch is compressed.</summary>
    public ReadOnlySpan<byte> Records => _bytes[HeaderSize..Size];

    /// <summary>Returns the part of a batch that contains the records. If the batch is compressed, the result is
    /// compressed, too.</summary>
    public static ReadOnlyMemory<byte> RecordsOf(ReadOnlyMemory<byte> batch) =>
        batch[HeaderSize..new RecordBatch(batch.Span).Size];

    /// <summary>Computes the checksum that the batch should contain.</summary>
    public uint ComputeCrc() => Crc32C.Of(_bytes[AttributesAt..Size]);

    /// <summary>Writes the base offset and the leader epoch into a batch. The checksum doesn't cover these two
    /// fields.</summary>
    public static void SetOffsetAndEpoch(Span<byte> batch, long baseOffset, int leaderEpoch)
    {
        BinaryPrimitives.WriteInt64BigEndian(batch, baseOffset);
        BinaryPrimitives.WriteInt32BigEndian(batch[LeaderEpochAt..], leaderEpoch);
    }

    /// <summary>Updates the length, codec, record count and checksum of a batch whose records were replaced.</summary>
    public static void UpdateHeader(Span<byte> batch, int count, Compression codec)
    {
        var attributes = BinaryPrimitives.ReadInt16BigEndian(batch[AttributesAt..]) & ~CompressionMask;
        BinaryPrimitives.WriteInt32BigEndian(batch[LengthAt..], batch.Length - LengthEnd);
        BinaryPrimitives.WriteInt32BigEndian(batch[CountAt..], count);
        BinaryPrimitives.WriteInt16BigEndian(batch[AttributesAt..], (short)(attributes | (ushort)codec));
        UpdateCrc(batch);
    }

    /// <summary>Sets the timestamp of all records in a batch to the time when the leader appends the batch. Only the
    /// header changes.</summary>
    public static void StampAppendTime(Span<byte> batch, long nowMs)
    {
        var attributes = BinaryPrimitives.ReadInt16BigEndian(batch[AttributesAt..]);
        BinaryPrimitives.WriteInt16BigEndian(batch[AttributesAt..], (short)(attributes | LogAppendTimeBit));
        BinaryPrimitives.WriteInt64BigEndian(batch[MaxTimestampAt..], nowMs);
        UpdateCrc(batch);
    }

    /// <summary>Writes the greatest timestamp of the records into the header, unless the header already contains
    /// it.</summary>
    [Rule("LOG-BATCH-4")]
    public static void SetMaxTimestamp(Span<byte> batch, long timestamp)
    {
        if (new RecordBatch(batch).MaxTimestamp == timestamp) return;
        BinaryPrimitives.WriteInt64BigEndian(batch[MaxTimestampAt..], timestamp);
        UpdateCrc(batch);
    }

    /// <summary>Computes the checksum of a batch and writes it into the batch.</summary>
    public static void UpdateCrc(Span<byte> batch) =>
        BinaryPrimitives.WriteUInt32BigEndian(batch[CrcAt..], new RecordBatch(batch).ComputeCrc());

    /// <inheritdoc/>
    public override string ToString() => $"batch {BaseOffset}..{LastOffset} epoch {LeaderEpoch} {Size} B {Compression}";
}

/// <summary>The codecs that can compress the records of a batch. The values are the codec ids used in batch
/// headers.</summary>
public enum Compression : short
{
    None = 0,
    Gzip = 1,
    Snappy = 2,
    Lz4 = 3,
    Zstd = 4,
}
