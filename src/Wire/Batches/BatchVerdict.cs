namespace Reference.Wire.Batches;

/// <summary>The possible errors of a record batch. The values are Kafka's error codes.</summary>
public enum BatchFault : short
{
    None = 0,
    CorruptMessage = 2,
    MessageTooLarge = 10,
    InvalidTimestamp = 32,
    UnsupportedForMessageFormat = 43,
    UnsupportedCompressionType = 76,
    InvalidRecord = 87,
}

/// <summary>The result of checking a record batch.</summary>
/// <param name="Fault">The kind of error, or <see cref="BatchFault.None"/> for a valid batch.</param>
/// <param name="Why">An explanation for the client and the log, or null for a valid batch.</param>
/// <param name="Record">The index of the first bad record, or −1 if the error concerns the whole batch.</param>
/// <param name="MaxTimestamp">The greatest timestamp of the records, or −1 if no record has one.</param>
public readonly record struct BatchVerdict(BatchFault Fault, string? Why, int Record, long MaxTimestamp)
{
    public static BatchVerdict Good(long maxTimestamp) => new(BatchFault.None, null, -1, maxTimestamp);

    public static BatchVerdict Bad(BatchFault fault, string why, int record = -1) => new(fault, why, record, -1);
}
