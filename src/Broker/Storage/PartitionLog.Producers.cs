using Reference.Replication.Replicas;

namespace Reference.Broker.Storage;

public sealed partial class PartitionLog
{
    /// <summary>Reads the headers of all batches, and returns the batches of idempotent producers in the order of the
    /// log.</summary>
    /// <exception cref="Hosting.CorruptFileException">A batch in the log can't be read.</exception>
    [Rule("REPL-IDEM-6")]
    public IEnumerable<ProducerBatch> IdempotentBatches()
    {
        foreach (var segment in _segments)
        {
            using var scanner = new BatchScanner(segment, 0);
            while (scanner.MoveNext(verify: false))
                if (scanner.LastOffset >= StartOffset && scanner.Producer.ProducerId >= 0)
                    yield return scanner.Producer;
            if (scanner.Fault is { } fault) throw SegmentRecovery.Corrupt(segment, scanner.Position, fault);
        }
    }
}
