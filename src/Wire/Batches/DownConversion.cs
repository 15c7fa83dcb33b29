using System.Buffers;

namespace Reference.Wire.Batches;

/// <summary>Turns stored batches into messages for an old consumer. Offsets and codecs stay, while headers and markers
/// go.</summary>
/// <param name="magic">The format, 0 or 1.</param>
/// <param name="from">The first offset that the consumer wants. Old consumers don't skip earlier messages.</param>
/// <param name="maxRecordBytes">The largest size that a batch's records may have after decompression.</param>
internal sealed class DownConversion(byte magic, long from, int maxRecordBytes)
{
    /// <summary>Returns false if converting the batches would yield no message.</summary>
    public bool YieldsAny(ReadOnlySpan<byte> batches)
    {
        for (RecordBatch batch; !batches.IsEmpty; batches = batches[batch.Size..])
        {
            batch = new(batches);
            if (batch.IsControl || batch.Count == 0) continue;
            // Only compaction can have removed the records from the offset on.
            if (batch.BaseOffset >= from || batch.Count > batch.LastOffsetDelta || HasWantedRecord(batch)) return true;
        }
        return false;
    }

    /// <summary>Converts as many batches as fit.</summary>
    /// <param name="maxBytes">The size of the result, which only a first message can exceed.</param>
    /// <exception cref="UnreadableRecordsException">The first batch with records can't be converted.</exception>
    [Rule("LOG-OLD-2")]
    public ReadOnlyMemory<byte> Convert(ReadOnlySpan<byte> batches, int maxBytes)
    {
        var to = new ArrayBufferWriter<byte>(Math.Max(batches.Length, 1));
        var fits = 0;
        for (RecordBatch batch; !batches.IsEmpty && to.WrittenCount < Math.Max(maxBytes, 1);)
        {
            batch = new(batches);
            batches = batches[batch.Size..];
            if (batch.IsControl || batch.Count == 0) continue;
            try
            {
                if (batch.Compression == Compression.None) WriteMessages(batch, to, maxBytes, ref fits);
                else WriteWrapper(batch, to);
            }
            catch (UnreadableRecordsException) when (fits > 0)
            {
                break;      // The consumer gets the error when it comes to this batch.
            }
            if (fits == 0 || to.WrittenCount <= maxBytes) fits = to.WrittenCount;
        }
        return to.WrittenMemory[..fits];
    }

    private bool HasWantedRecord(RecordBatch batch)
    {
        try
        {
            for (var record = new RecordReader(batch, Decompression.All(batch, maxRecordBytes)); record.MoveNext();)
                if (record.Offset >= from) return true;
            return false;
        }
        catch (UnreadableRecordsException)
        {
            return true;        // Convert reports it.
        }
    }

    private void WriteMessages(RecordBatch batch, ArrayBufferWriter<byte> to, int maxBytes, ref int fits)
    {
        for (var record = new RecordReader(batch, batch.Records); record.MoveNext();)
        {
            if (record.Offset < from) continue;
            MessageOf(record, record.Offset, TimestampBitOf(batch)).Write(to);
            if (fits > 0 && to.WrittenCount > maxBytes) return;
            fits = to.WrittenCount;
        }
    }

    /// <summary>The wrapper has the offset of its last message. Those inside have their own offsets in format 0, and
    /// count from the first in format 1.</summary>
    private void WriteWrapper(RecordBatch batch, ArrayBufferWriter<byte> to)
    {
        if (batch.Compression == Compression.Zstd)
            throw new UnreadableRecordsException(BatchFault.UnsupportedCompressionType, -1, "zstd needs format 2");
        ArrayBufferWriter<byte> inner = new(), compressed = new();
        long first = -1, last = -1, latest = -1;
        for (var record = new RecordReader(batch, Decompression.All(batch, maxRecordBytes)); record.MoveNext();)
        {
            if (record.Offset < from) continue;
            (first, last) = (first < 0 ? record.Offset : first, record.Offset);
            latest = Math.Max(latest, record.Timestamp);
            MessageOf(record, magic == 0 ? last : last - first, attributes: 0).Write(inner);
        }
        if (last < 0) return;
        BatchCompression.Write(batch.Compression, inner.WrittenSpan, compressed);
        var value = compressed.WrittenSpan.ToArray();
        if (batch.Compression == Compression.Lz4) OldMessage.SetLz4Checksum(value, magic);
        var attributes = (byte)((byte)batch.Compression | TimestampBitOf(batch));
        new OldMessage
        {
            Offset = last,
            Magic = magic,
            Attributes = attributes,
            Timestamp = latest,
            HasValue = true,
            Value = value,
        }.Write(to);
    }

    private byte TimestampBitOf(RecordBatch batch) =>
        (byte)(magic == 0 ? 0 : batch.Attributes & RecordBatch.LogAppendTimeBit);

    private OldMessage MessageOf(RecordReader record, long offset, byte attributes) => new()
    {
        Offset = offset,
        Magic = magic,
        Attributes = attributes,
        Timestamp = record.Timestamp,
        HasKey = record.HasKey,
        Key = record.Key,
        HasValue = record.HasValue,
        Value = record.Value,
    };
}
