using Reference.Wire.Batches;
using Reference.Wire.Messages;

namespace Reference.Clients.Kafka;

/// <summary>Finds the batches of the aborted transactions that a fetch response lists. Such a transaction lasts from
/// its first offset to its producer's next ABORT marker.</summary>
internal sealed class AbortedBatches(AbortedTransaction[] listed)
{
    private readonly Queue<AbortedTransaction> _ahead = new(listed.OrderBy(one => one.FirstOffset));
    private readonly HashSet<long> _producers = [];

    /// <summary>Must be called for each batch of the response, in order.</summary>
    public bool Contains(RecordBatch batch)
    {
        while (_ahead.TryPeek(out var next) && next.FirstOffset <= batch.LastOffset)
            _producers.Add(_ahead.Dequeue().ProducerId);
        if (batch.IsControl && IsAbort(batch)) _producers.Remove(batch.ProducerId);
        return batch.IsTransactional && _producers.Contains(batch.ProducerId);
    }

    // The key of a marker is its version and its type, of which 0 is ABORT.
    private static bool IsAbort(RecordBatch marker)
    {
        var reader = new RecordReader(marker, marker.Records);
        return reader.MoveNext() && reader.Key is [_, _, 0, 0, ..];
    }
}
