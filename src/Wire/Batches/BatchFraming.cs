using System.Buffers.Binary;

namespace Reference.Wire.Batches;

/// <summary>Checks the length, format and checksum of a record batch, but not its records.</summary>
public static class BatchFraming
{
    /// <summary>Checks the first record batch in the given bytes. Any batches after it aren't checked.</summary>
    public static BatchFault Check(ReadOnlySpan<byte> bytes)
    {
        if (CheckLength(bytes) is { } wrong) return wrong.Fault;
        var batch = new RecordBatch(bytes);
        if (batch.Crc != batch.ComputeCrc() || batch.LastOffsetDelta < 0 || batch.BaseOffset < 0)
            return BatchFault.CorruptMessage;
        return BatchFault.None;
    }

    /// <summary>Returns null if the first batch is complete and has the current format. Otherwise, returns the
    /// error.</summary>
    public static BatchVerdict? CheckLength(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length <= RecordBatch.MagicAt) return Corrupt($"{bytes.Length} bytes are too few for a batch");
        var magic = (sbyte)bytes[RecordBatch.MagicAt];
        if (magic is 0 or 1)
            return BatchVerdict.Bad(BatchFault.UnsupportedForMessageFormat, "a batch must have format 2");
        if (magic != RecordBatch.CurrentMagic) return Corrupt($"message format {magic} is unknown");
        if (bytes.Length < RecordBatch.HeaderSize) return Corrupt($"{bytes.Length} bytes are too few for a batch");
        var size = (long)RecordBatch.LengthEnd + BinaryPrimitives.ReadInt32BigEndian(bytes[RecordBatch.LengthAt..]);
        if (size < RecordBatch.HeaderSize || size > bytes.Length)
            return Corrupt($"a batch claims to have {size} bytes, but {bytes.Length} bytes are there");
        return null;
    }

    private static BatchVerdict Corrupt(string why) => BatchVerdict.Bad(BatchFault.CorruptMessage, why);
}
