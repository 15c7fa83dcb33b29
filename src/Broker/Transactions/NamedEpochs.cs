using System.Collections.Concurrent;
using Reference.Replication;

namespace Reference.Broker.Transactions;

/// <summary>Keeps a marker's retry from naming an earlier leader epoch than a try that may still arrive. The broker's
/// metadata can fall back, if the ensemble has told it more than a late request of the controller does. Any thread may
/// use this class.</summary>
[Rule("TXN-MARK-3")]
internal sealed class NamedEpochs
{
    private readonly ConcurrentDictionary<PartitionId, int> _failed = [];

    public int For(PartitionId partition, int known) => Math.Max(known, _failed.GetValueOrDefault(partition, known));

    public void NoteFailure(PartitionId partition, int named) =>
        _failed.AddOrUpdate(partition, named, (_, earlier) => Math.Max(earlier, named));

    /// <summary>No earlier leader can commit a marker any more, or the partition has begun its epochs anew.</summary>
    public void Forget(PartitionId partition, int named)
    {
        if (_failed.TryGetValue(partition, out var failed) && failed <= named)
            _failed.TryRemove(new(partition, failed));
    }
}
