using System.Collections.Concurrent;
using Reference.Replication;

namespace Reference.Broker.Transactions;

/// <summary>Keeps a marker's retry from naming an earlier leader epoch than a try that may still arrive. The broker's
/// metadata can fall back, if the ensemble has told it more than a late request of the controller does. Any thread may
/// use this class.</summary>
[Rule("TXN-MARK-3")]
internal sealed class NamedEpochs
{
    private readonly ConcurrentDictionary<PartitionId, (Guid Topic, int Epoch)> _failed = [];

    public int For(PartitionId partition, Guid topic, int known) =>
        _failed.TryGetValue(partition, out var failed) && failed.Topic == topic ? Math.Max(known, failed.Epoch) : known;

    public void NoteFailure(PartitionId partition, Guid topic, int named) => _failed.AddOrUpdate(partition,
        (topic, named), (_, earlier) => (topic, earlier.Topic == topic ? Math.Max(earlier.Epoch, named) : named));

    /// <summary>No earlier leader can commit a marker any more, or the partition has begun its epochs anew.</summary>
    public void Forget(PartitionId partition, int named)
    {
        if (_failed.TryGetValue(partition, out var failed) && failed.Epoch <= named)
            _failed.TryRemove(new(partition, failed));
    }
}
