using Reference.Checking;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Explains violations of the invariants about an idempotent producer's batches.</summary>
/// <param name="broker">The number of the diagram node for the broker that stores the log.</param>
/// <param name="producer">The number of the diagram node for the producer.</param>
/// <param name="log">The batches in the log.</param>
/// <param name="saved">The acknowledged batches that the log must contain.</param>
internal sealed class ProducerVerdicts(
    int broker, int producer, ImmutableArray<BatchName> log, ImmutableArray<BatchName> saved)
{
    public Verdict Of(string invariant) => invariant switch
    {
        "REPL-INV-20" => OutOfOrder(Enumerable.Range(0, log.Length).First(at => log[at] != ExpectedAt(at))),
        "REPL-INV-21" => Lost(saved.Except(log).First()),
        "REPL-INV-23" => Unfenced(Enumerable.Range(1, log.Length - 1).First(at => log[at].Epoch < log[at - 1].Epoch)),
        _ => throw new NotSupportedException($"{invariant} has no explanation"),
    };

    /// <summary>Explains to the user that a leader has handled a producer's batch wrongly. <c>expected</c> is the
    /// correct decision, as computed by <see cref="VerdictModel"/>.</summary>
    public Verdict WrongResponse(BatchName batch, ProducerVerdict expected, ProducerVerdict actual) =>
        new("The leader gives a producer the wrong response.",
            new($"The leader must {Action(batch, expected)}.", $"The log had {Words.List(log, "no batches")}.", broker),
            new($"Yet the leader decides to {Action(batch, actual)}.", "", broker));

    private static string Action(BatchName batch, ProducerVerdict verdict) => verdict switch
    {
        { Error: not ReplicaError.None } => $"refuse {batch} with the error {verdict.Error}",
        { Duplicate: { } original } => $"report that {batch} is already at offset {original.BaseOffset}",
        _ => $"append {batch}",
    };

    private BatchName ExpectedAt(int at) => log[at] with { Number = log.Take(at).Count(b => b.Epoch == log[at].Epoch) };

    private Verdict OutOfOrder(int at) => log[at].Number < ExpectedAt(at).Number
        ? new("A batch is in the log twice.",
            new($"The producer wanted to write {log[at]} once.", "It only repeated its request.", producer),
            new($"Yet the log has {log[at]} twice.", "Consumers will read its records twice.", broker, $"{log[at]}"))
        : new("A producer's batches are out of order.",
            new($"The log has {log[at]}.", "", broker, $"{log[at]}"),
            new($"Yet {ExpectedAt(at)} isn't before it.", $"The producer sent {ExpectedAt(at)} first.",
                broker, $"{ExpectedAt(at)}"));

    private Verdict Lost(BatchName batch) => new("An acknowledged batch is lost.",
        new($"The producer was told that {batch} is saved.", "", producer, $"{batch} saved"),
        new("Yet the leader's log lacks it.", $"The log has {Words.List(log, "no batches")}.", broker, $"{batch}"));

    private Verdict Unfenced(int at) => new("A replaced producer still writes.",
        new($"A new producer has taken over, and has written {log[at - 1]}.", "", broker, $"{log[at - 1]}"),
        new($"Yet {log[at]} of the old producer follows in the log.", "", broker, $"{log[at]}"));
}
