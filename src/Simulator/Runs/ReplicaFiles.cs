using Reference.Deterministic.Watching;
using Reference.Replication;
using Reference.Wire.Batches;

namespace Reference.Deterministic.Runs;

/// <summary>Reads the segment files of all replicas of a partition, to compare their records.</summary>
internal sealed class ReplicaFiles(IEnumerable<ServerMachine> brokers, PartitionId id)
{
    private readonly List<SortedList<long, string>> _logs = [.. brokers.Select(broker => RecordsOf(broker, id))];

    /// <summary>The first offset of each replica.</summary>
    public IEnumerable<long> Starts => _logs.Select(log => log.Keys.FirstOrDefault());

    public bool AreAllEmpty => _logs.TrueForAll(log => log.Count == 0);

    /// <summary>Whether no replica is empty, and one replica has all the others' records without a gap. The controller
    /// should then elect a leader without waiting for an operator.</summary>
    public bool HasObviousLeader => _logs.TrueForAll(log => log.Count > 0) && _logs.Exists(best =>
        best.Keys[^1] - best.Keys[0] == best.Count - 1 && !_logs.SelectMany(log => log).Except(best).Any());

    /// <summary>The first offset at which two replicas have different records, if there is one.</summary>
    public long? FirstDifference => _logs.SelectMany(log => log).Distinct().CountBy(record => record.Key)
        .Where(offset => offset.Value > 1).Min(offset => (long?)offset.Key);

    private static SortedList<long, string> RecordsOf(ServerMachine broker, PartitionId id)
    {
        SortedList<long, string> found = [];
        foreach (var bytes in new StoredLog(broker.Disk, id).Batches)
        {
            var batch = new RecordBatch(bytes.Span);
            for (var records = new RecordReader(batch, batch.Records); records.MoveNext();)
                found[records.Offset] = $"{batch.ProducerId} {batch.LeaderEpoch} "
                    + $"{Convert.ToHexString(records.Key)} {Convert.ToHexString(records.Value)}";
        }
        return found;
    }
}
