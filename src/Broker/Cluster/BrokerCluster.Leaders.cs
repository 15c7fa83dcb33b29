using Reference.Replication;

namespace Reference.Broker.Cluster;

public sealed partial class BrokerCluster
{
    /// <inheritdoc/>
    public (BrokerId Leader, LeaderEpoch Epoch)? LeaderOf(PartitionId partition) =>
        View.Topics.GetValueOrDefault(partition.Topic)?.GetValueOrDefault(partition.Partition) is { } known
            ? (new(known.Leader), new(known.LeaderEpoch))
            : null;
}
