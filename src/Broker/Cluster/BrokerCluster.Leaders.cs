using Reference.Broker.Partitions;
using Reference.Replication;

namespace Reference.Broker.Cluster;

public sealed partial class BrokerCluster : ILearnsLeaders
{
    /// <inheritdoc/>
    public (BrokerId Leader, LeaderEpoch Epoch)? LeaderOf(PartitionId partition) =>
        View.Topics.GetValueOrDefault(partition.Topic)?.GetValueOrDefault(partition.Partition) is { } known
            ? (new(known.Leader), new(known.LeaderEpoch))
            : null;

    /// <summary>
    /// Updates the metadata cache with a newer leader from ZooKeeper. Otherwise a replaced leader that is cut off from
    /// the controller would keep directing clients to itself.
    /// </summary>
    void ILearnsLeaders.Learn(PartitionId partition, PartitionState stored)
    {
        lock (_gate)
        {
            if (!(LeaderOf(partition)?.Epoch < stored.LeaderEpoch)) return;
            var topic = _view.Topics[partition.Topic];
            var partitions = topic.SetItem(partition.Partition, topic[partition.Partition] with
            {
                Leader = stored.Leader.Value,
                LeaderEpoch = stored.LeaderEpoch.Value,
                Isr = [.. stored.Isr.Select(broker => broker.Value)],
            });
            Volatile.Write(ref _view, _view with { Topics = _view.Topics.SetItem(partition.Topic, partitions) });
        }
    }
}
