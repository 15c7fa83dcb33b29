using System.Buffers.Binary;
using System.Text;
using Reference.Wire.Batches;

namespace Reference.Integration.Storage;

/// <summary>Builds record batches byte by byte, so that a test doesn't depend on the code that it tests.</summary>
internal static class Batches
{
    /// <summary>Builds a batch with one record for each value. The timestamps of the records are one millisecond
    /// apart.</summary>
    public static byte[] Of(long baseOffset, int leaderEpoch, long timestamp, params string[] values)
    {
        var records = new List<byte>();
        for (var i = 0; i < values.Length; i++)
        {
            var body = new List<byte> { 0 };
            Varint(body, i);
            Varint(body, i);
            Varint(body, -1);
            var value = Encoding.UTF8.GetBytes(values[i]);
            Varint(body, value.Length);
            body.AddRange(value);
            Varint(body, 0);
            Varint(records, body.Count);
            records.AddRange(body);
        }
        return Of(baseOffset, leaderEpoch, timestamp, timestamp + values.Length - 1,
            values.Length, Compression.None, [.. records]);
    }

    /// <summary>Builds a batch from records that are already encoded as bytes.</summary>
    public static byte[] Of(long baseOffset, int leaderEpoch, long baseTimestamp, long maxTimestamp, int count,
        Compression compression, byte[] records)
    {
        var batch = new byte[61 + records.Length];
        var span = batch.AsSpan();
        BinaryPrimitives.WriteInt64BigEndian(span, baseOffset);
        BinaryPrimitives.WriteInt32BigEndian(span[8..], batch.Length - 12);
        BinaryPrimitives.WriteInt32BigEndian(span[12..], leaderEpoch);
        batch[16] = 2;
        BinaryPrimitives.WriteInt16BigEndian(span[21..], (short)compression);
        BinaryPrimitives.WriteInt32BigEndian(span[23..], count - 1);
        BinaryPrimitives.WriteInt64BigEndian(span[27..], baseTimestamp);
        BinaryPrimitives.WriteInt64BigEndian(span[35..], maxTimestamp);
        BinaryPrimitives.WriteInt64BigEndian(span[43..], -1);
        BinaryPrimitives.WriteInt16BigEndian(span[51..], -1);
        BinaryPrimitives.WriteInt32BigEndian(span[53..], -1);
        BinaryPrimitives.WriteInt32BigEndian(span[57..], count);
        records.CopyTo(span[61..]);
        BinaryPrimitives.WriteUInt32BigEndian(span[17..], Checksum(span[21..]));
        return batch;
    }

    /// <summary>Builds the bytes of one record, optionally with a wrong length field.</summary>
    /// <param name="offsetDelta">The record's offset minus the offset of the batch.</param>
    /// <param name="timestampDelta">The record's timestamp minus the timestamp of the batch.</param>
    /// <param name="key">The key, or null for none.</param>
    /// <param name="value">The value of the record.</param>
    /// <param name="lengthError">How much the length field differs from the correct length.</param>
    public static byte[] Record(int offsetDelta, long timestampDelta, string? key, byte[] value, int lengthError = 0)
    {
        var body = new List<byte> { 0 };
        Varint(body, timestampDelta);
        Varint(body, offsetDelta);
        Varint(body, key is null ? -1 : Encoding.UTF8.GetByteCount(key));
        body.AddRange(Encoding.UTF8.GetBytes(key ?? ""));
        Varint(body, value.Length);
        body.AddRange(value);
        Varint(body, 0);
        var record = new List<byte>();
        Varint(record, body.Count + lengthError);
        record.AddRange(body);
        return [.. record];
    }

    /// <summary>Compresses records in the same way as this repository's producer.</summary>
    public static byte[] Compress(Compression codec, params byte[][] records)
    {
        var to = new System.Buffers.ArrayBufferWriter<byte>();
        BatchCompression.Write(codec, records.SelectMany(r => r).ToArray(), to);
        return to.WrittenSpan.ToArray();
    }

    /// <summary>Copies a batch, changes the copy, and corrects the copy's checksum.</summary>
    public static byte[] With(byte[] batch, Action<byte[]> change)
    {
        var copy = (byte[])batch.Clone();
        change(copy);
        BinaryPrimitives.WriteUInt32BigEndian(copy.AsSpan(17), Checksum(copy.AsSpan(21)));
        return copy;
    }

    private static uint Checksum(ReadOnlySpan<byte> bytes)
    {
        var sum = uint.MaxValue;
        foreach (var b in bytes) sum = System.Numerics.BitOperations.Crc32C(sum, b);
        return ~sum;
    }

    private static void Varint(List<byte> to, long value)
    {
        var raw = (ulong)((value << 1) ^ (value >> 63));
        for (; raw >= 0x80; raw >>= 7) to.Add((byte)(raw | 0x80));
        to.Add((byte)raw);
    }
}
