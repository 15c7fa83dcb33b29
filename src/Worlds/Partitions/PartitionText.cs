using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Provides display names for the records and messages of a partition.</summary>
internal static class PartitionText
{
    /// <summary>The maximum number of records that a user can produce in a simulation. Each record is named by one
    /// letter of the alphabet.</summary>
    public const int MaxRecords = 26;

    /// <summary>Returns the name of a record: A for record 1, B for record 2, and so on.</summary>
    public static string Letter(int number) =>
        number is > 0 and <= MaxRecords ? $"{(char)('@' + number)}" : $"R{number}";

    /// <summary>Returns the label that a diagram shows for a record, such as "A" or "batch 0".</summary>
    public static string Name(this HistoryRecord record) =>
        record.Value < SimulatedProducer.ValuesPerEpoch ? Letter(record.Value / 2) : $"{BatchName.Of(record.Value)}";

    /// <summary>Returns a record's name for use in a sentence, such as "record A" or "batch 0".</summary>
    public static string FullName(this HistoryRecord record) =>
        record.Value < SimulatedProducer.ValuesPerEpoch ? $"record {record.Name()}" : record.Name();

    public static string Names(this IEnumerable<HistoryRecord> records) =>
        Words.List(records.Select(Name), "no records");

    public static string Numbers(this IEnumerable<BrokerId> brokers) =>
        brokers.Any() ? string.Join(", ", brokers) : "none";

    /// <summary>Formats a list of brokers as text, such as "broker 1" or "brokers 1 and 2".</summary>
    public static string FullNames(this IEnumerable<BrokerId> brokers) => brokers.Count() switch
    {
        0 => "no broker",
        1 => $"broker {brokers.First()}",
        _ => $"brokers {Words.List(brokers)}",
    };

    /// <summary>Returns the label that a diagram shows for a message.</summary>
    public static string Label(object message) => message switch
    {
        PartitionState state when state.Leader == BrokerId.None => $"no leader in epoch {state.LeaderEpoch}",
        PartitionState state => $"{state.Leader} leads epoch {state.LeaderEpoch}",
        FollowerFetch fetch => $"FETCH from offset {fetch.From}",
        FetchReply { Answer.Error: not ReplicaError.None } => "FETCH refused",
        FetchReply { Records: [] } given => $"high watermark {given.Answer.HighWatermark}",
        FetchReply { Records: [var only] } => only.FullName(),
        FetchReply given => Words.Count(given.Records.Count, "record"),
        EpochEndQuery ask => $"where does epoch {ask.Asked} end?",
        EpochEndReply given => Label(new EpochEndAnswer(given.Answer.Error, given.Answer.End)),
        EpochEndAnswer { Error: not ReplicaError.None } => "question refused",
        EpochEndAnswer answer when answer.End == EpochEnd.Undefined => "epoch unknown",
        EpochEndAnswer answer => $"epoch {answer.End.Epoch} ends at offset {answer.End.EndOffset}",
        WriteIsr write => $"store ISR {write.Isr.Numbers()}",
        IsrWritten => "ISR stored",
        IsrWriteFailed => "ISR not confirmed",
        ReadState => "read the ISR",
        StateRead { State: { } state } => $"the ISR is {state.Isr.Numbers()}",
        StateRead => "no such partition",
        Packet.Carries packet => Label(packet.Message),
        Packet.Up => "connection open",
        Packet.Down => "connection closed",
        _ => throw new ArgumentException($"{message} isn't a message of a partition", nameof(message)),
    };
}

/// <summary>The display name of a record batch from an idempotent producer.</summary>
/// <param name="Epoch">The producer epoch. A producer that replaces another producer has the next epoch.</param>
/// <param name="Number">The zero-based position of the batch among the batches of its producer.</param>
internal readonly record struct BatchName(int Epoch, int Number)
{
    /// <summary>Returns the display name of the batch that a simulated record belongs to. <c>value</c> is the record's
    /// value, which must come from <see cref="SimulatedProducer.ValueOf"/>.</summary>
    public static BatchName Of(int value)
    {
        var batch = SimulatedProducer.BatchOf(value);
        return new(batch.Epoch, batch.FirstSequence);
    }

    public override string ToString() =>
        Epoch switch { 0 => $"batch {Number}", 1 => $"new batch {Number}", _ => $"batch {Number} of epoch {Epoch}" };
}
