namespace Reference.Wire.Batches;

/// <summary>Turns an old producer's messages into the batch that a log stores.</summary>
internal static class UpConversion
{
    /// <summary>Returns one batch with the codec of the messages. Their offsets don't matter.</summary>
    /// <param name="messages">Uncompressed messages, or a single wrapper.</param>
    /// <param name="maxBytes">The largest size that a wrapper's messages may have.</param>
    /// <exception cref="UnreadableRecordsException">The messages are damaged, or break a rule.</exception>
    [Rule("LOG-OLD-1")]
    public static byte[] ToBatch(ReadOnlySpan<byte> messages, int maxBytes)
    {
        var rest = messages;
        var first = OldMessage.Read(ref rest, 0);
        if (first.Codec != Compression.None && !rest.IsEmpty) throw Invalid(1, "a compressed message must come alone");
        Check(first, first.Magic, 0);

        rest = first.Codec == Compression.None ? messages : Unwrap(first, maxBytes);
        if (rest.IsEmpty) throw Invalid(0, "the compressed message holds no others");
        using var batch = new BatchBuilder(rest.Length);
        while (!rest.IsEmpty)
        {
            var message = OldMessage.Read(ref rest, batch.Count);
            Check(message, first.Magic, batch.Count);
            if (message.Codec != Compression.None)
                throw Invalid(batch.Count, "a compressed message must come alone, and not inside another");
            batch.Add(message.HasKey, message.Key, message.HasValue, message.Value, message.Timestamp);
        }
        return batch.Seal(first.Codec).ToArray();
    }

    private static void Check(OldMessage message, byte magic, int index)
    {
        if (message.Magic != magic) throw Invalid(index, "the messages differ in format");
        if (magic > 0 && (message.Attributes & RecordBatch.LogAppendTimeBit) != 0)
            throw new UnreadableRecordsException(BatchFault.InvalidTimestamp, index, "only brokers set LogAppendTime");
    }

    private static byte[] Unwrap(OldMessage wrapper, int maxBytes)
    {
        if (wrapper.Codec == Compression.Zstd)
            throw new UnreadableRecordsException(BatchFault.UnsupportedCompressionType, -1, "zstd needs format 2");
        if (!wrapper.HasValue) throw Invalid(0, "the compressed message has no value");
        var compressed = wrapper.Value.ToArray();
        if (wrapper is { Codec: Compression.Lz4, Magic: 0 }) OldMessage.SetLz4Checksum(compressed, magic: 1);
        return Decompression.All(wrapper.Codec, compressed, maxBytes);
    }

    private static UnreadableRecordsException Invalid(int index, string why) =>
        new(BatchFault.InvalidRecord, index, why);
}
