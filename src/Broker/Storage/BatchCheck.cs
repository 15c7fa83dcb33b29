using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>Checks record batches from producers. An invalid batch is refused, and never reaches the log.</summary>
public static class BatchCheck
{
    private const int MinDecompressionLimit = 64 * 1024 * 1024, MaxRefusedRecords = 1000;

    /// <summary>Returns the largest allowed size of a batch's records after decompression, in bytes.</summary>
    [Rule("LOG-BATCH-3")]
    public static int DecompressionLimit(LogSettings topic) =>
        (int)Math.Clamp(8L * topic.MaxMessageBytes, MinDecompressionLimit, Array.MaxLength);

    /// <summary>Checks the records that a produce request contains for one partition. The records must form exactly one
    /// valid batch.</summary>
    /// <param name="bytes">The records as the client sent them.</param>
    /// <param name="topic">The topic's settings.</param>
    /// <param name="nowMs">The current time.</param>
    [Rule("LOG-BATCH-1")]
    public static BatchVerdict Validate(ReadOnlyMemory<byte> bytes, LogSettings topic, long nowMs)
    {
        if (BatchFraming.CheckLength(bytes.Span) is { } wrong) return wrong;
        var b = new RecordBatch(bytes.Span);
        if (b.Size != bytes.Length) return Invalid("a request must have exactly one batch for each partition");
        if (b.Size > topic.MaxMessageBytes) return TooLarge(b.Size, topic);
        if (b.Crc != b.ComputeCrc()) return Corrupt("the batch has a wrong checksum");
        if (b.BaseOffset != 0) return Invalid($"a producer's batch must have the base offset 0, not {b.BaseOffset}");
        if (b.Count < 1) return Invalid($"a batch can't have {b.Count} records");
        if (b.LastOffsetDelta != b.Count - 1) return Invalid($"{b.Count} records can't end at {b.LastOffsetDelta}");
        if (b.IsControl) return Invalid("only brokers may write control records");
        if (b.IsTransactional && b.ProducerId < 0) return Invalid("a transactional batch needs a producer id");
        if (b.IsLogAppendTime) return BatchVerdict.Bad(BatchFault.InvalidTimestamp, "only brokers set LogAppendTime");
        if (b.ProducerId >= 0 && b.ProducerEpoch < 0) return Invalid($"producer epoch {b.ProducerEpoch} is negative");
        if (b.ProducerId >= 0 && b.BaseSequence < 0) return Invalid($"sequence {b.BaseSequence} is negative");
        return ValidateRecords(bytes, topic, nowMs);
    }

    /// <summary>Creates the error for a batch that is larger than the topic allows.</summary>
    public static BatchVerdict TooLarge(int bytes, LogSettings topic) =>
        BatchVerdict.Bad(BatchFault.MessageTooLarge,
            $"the batch has {bytes} bytes, but max.message.bytes is {topic.MaxMessageBytes}");

    /// <summary>Lists the records of a batch that break a rule of the topic, so that a producer can tell them from
    /// those that only shared their batch (KIP-467). The list ends at a thousand, or at an unreadable record.</summary>
    internal static List<BatchVerdict> RefusedRecords(ReadOnlyMemory<byte> batch, LogSettings topic, long nowMs)
    {
        List<BatchVerdict> refused = [];
        if (ValidateRecords(batch, topic, nowMs, refused) is { Record: >= 0 } last) refused.Add(last);
        return refused;
    }

    [Rule("LOG-BATCH-2"), Rule("LOG-COMPACT-6")]
    private static BatchVerdict ValidateRecords(
        ReadOnlyMemory<byte> batch, LogSettings topic, long nowMs, List<BatchVerdict>? passedOver = null)
    {
        var (earliest, latest) = TimestampsAllowed(topic, nowMs);
        var greatest = -1L;
        try
        {
            using var record = new RecordScanner(batch, DecompressionLimit(topic), isStrict: true);
            while (record.MoveNext())
            {
                var (timestamp, lacksKey) = (record.Timestamp, topic.Compacts && !record.HasKey);
                if (timestamp > greatest) greatest = timestamp;
                var isFar = (timestamp < earliest || timestamp > latest) && timestamp != -1;
                if (!lacksKey && !isFar) continue;
                var refusal = lacksKey
                    ? Invalid("each record of a compacted topic needs a key", record.Index)
                    : TooFar(timestamp, record.Index);
                if (passedOver is not { Count: < MaxRefusedRecords - 1 }) return refusal;
                passedOver.Add(refusal);
            }
            return BatchVerdict.Good(greatest);
        }
        catch (UnreadableRecordsException e)
        {
            return BatchVerdict.Bad(e.Fault, e.Message, e.Record);
        }

        BatchVerdict TooFar(long timestamp, int record) => BatchVerdict.Bad(BatchFault.InvalidTimestamp,
            $"the timestamp {timestamp} is {Math.Abs((decimal)timestamp - nowMs)} ms away from the leader's clock, but "
            + (timestamp < earliest
                ? $"message.timestamp.before.max.ms or message.timestamp.difference.max.ms is {nowMs - earliest}"
                : $"message.timestamp.after.max.ms or message.timestamp.difference.max.ms is {latest - nowMs}"),
            record);
    }

    private static (long Earliest, long Latest) TimestampsAllowed(LogSettings topic, long nowMs)
    {
        if (topic.LogAppendTime) return (long.MinValue, long.MaxValue);
        var before = topic.TimestampBeforeMaxMs ?? topic.TimestampDifferenceMaxMs;
        var after = topic.TimestampAfterMaxMs ?? topic.TimestampDifferenceMaxMs;
        return (nowMs - before, after > long.MaxValue - nowMs ? long.MaxValue : nowMs + after);
    }

    private static BatchVerdict Corrupt(string why) => BatchVerdict.Bad(BatchFault.CorruptMessage, why);

    private static BatchVerdict Invalid(string why, int record = -1) =>
        BatchVerdict.Bad(BatchFault.InvalidRecord, why, record);
}
