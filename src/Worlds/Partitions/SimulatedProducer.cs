using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>An idempotent producer in a <see cref="ReplicaWorld"/>. Each of its batches has one record, and uses
/// acks=all.</summary>
/// <remarks>The producer has several batches in flight. If a response is lost or late, the producer sends the batch
/// again, perhaps to another leader. The first copy may still be on its way. So a batch may arrive several times, at
/// any leader, and before or after its neighbours. When a new process takes over the producer id, the former process
/// doesn't notice this, and continues to send.</remarks>
/// <param name="Epoch">The producer epoch of the latest process.</param>
/// <param name="Arrivals">How many more batches may arrive at a leader, including duplicates.</param>
/// <param name="Renewals">How often another process may still take over the producer id.</param>
public sealed record SimulatedProducer(short Epoch, int Arrivals, int Renewals)
{
    /// <summary>The coverage goals for idempotent producers. Each goal is a situation that at least one simulated run
    /// must reach. The constants below are indexes into this list.</summary>
    public static readonly ImmutableArray<string> Goals =
        ["a repeated batch acknowledged", "a repeated batch acknowledged by another leader", "a gap refused",
            "a former producer refused", "failed over with an open batch"];

    public const int Repeated = 0, RepeatedElsewhere = 1, GapRefused = 2, FormerRefused = 3, UnackedAtFailover = 4;

    /// <summary>The maximum number of batches that a producer has in flight at the same time.</summary>
    public const int InFlight = 3;

    // Values of producer epoch 0 are 100, 102 and so on. Values of producer epoch 1 begin at 200.
    internal const int ValuesPerEpoch = 100;

    /// <summary>Returns the value that identifies a batch in the logs of the simulation. All copies of a batch have the
    /// same value.</summary>
    public static int ValueOf(int epoch, int sequence) => (epoch + 1) * ValuesPerEpoch + 2 * sequence;

    /// <summary>Reconstructs a producer's batch from the integer that represents the batch in a simulated log. The
    /// integer encodes the producer epoch and the sequence number. It doesn't encode the offset, so the result has
    /// offset −1.</summary>
    public static ProducerBatch BatchOf(int value) =>
        new(1, (short)(value / ValuesPerEpoch - 1), value % ValuesPerEpoch / 2, 1, -1);

    /// <summary>Finds the batches that the simulated idempotent producer has written to the given log. The log must
    /// start at offset 0.</summary>
    public static IEnumerable<ProducerBatch> BatchesIn(IEnumerable<HistoryRecord> log) =>
        log.Select((record, offset) => (record.Value, Offset: offset)).Where(r => r.Value >= ValuesPerEpoch)
            .Select(r => BatchOf(r.Value) with { BaseOffset = r.Offset });

    /// <summary>Returns the ids of all batches that a leader could now receive from this producer. These are the
    /// batches in flight, and a late duplicate of the last acknowledged batch.</summary>
    /// <param name="isAcknowledged">Returns whether a batch is acknowledged.</param>
    public IEnumerable<int> Deliverable(Func<int, bool> isAcknowledged)
    {
        for (var epoch = 0; Arrivals > 0 && epoch <= Epoch; epoch++)
        {
            var first = 0;
            while (isAcknowledged(ValueOf(epoch, first))) first++;
            for (var sequence = Math.Max(0, first - 1); sequence < first + InFlight; sequence++)
                yield return ValueOf(epoch, sequence);
        }
    }
}
