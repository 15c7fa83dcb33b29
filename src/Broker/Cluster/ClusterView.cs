using Reference.Replication;
using Reference.Wire.Messages;

namespace Reference.Broker.Cluster;

/// <summary>The state of a partition, as the controller last sent it to this broker.</summary>
/// <param name="Index">The number of the partition.</param>
/// <param name="Leader">The id of the leader, or −1 if the partition has no leader.</param>
/// <param name="LeaderEpoch">The leader epoch.</param>
/// <param name="Replicas">The brokers that store the partition, starting with the preferred leader.</param>
/// <param name="Isr">The in-sync replicas.</param>
/// <param name="Offline">The replicas on brokers that aren't registered.</param>
public sealed record PartitionView(int Index, int Leader, int LeaderEpoch, int[] Replicas, int[] Isr, int[] Offline);

/// <summary>The address and the broker epoch of a live broker.</summary>
public readonly record struct BrokerView(string Host, int Port, BrokerEpoch Epoch);

/// <summary>The cluster metadata that the controller last sent to this broker. It contains the controller's id, the
/// live brokers and all partitions.</summary>
/// <param name="Controller">The id of the controller, or −1 if it's unknown.</param>
/// <param name="Brokers">The live brokers.</param>
/// <param name="Topics">The partitions of each topic, by number.</param>
public sealed record ClusterView(int Controller, ImmutableSortedDictionary<int, BrokerView> Brokers,
    ImmutableSortedDictionary<string, ImmutableSortedDictionary<int, PartitionView>> Topics)
{
    /// <summary>The controller sends this leader id for a partition that is being deleted.</summary>
    private const int DeletedLeader = -2;

    /// <summary>The empty metadata of a broker that hasn't received any metadata from a controller yet.</summary>
    public static readonly ClusterView Unknown = new(
        -1,
        ImmutableSortedDictionary<int, BrokerView>.Empty,
        ImmutableSortedDictionary.Create<string, ImmutableSortedDictionary<int, PartitionView>>(
            StringComparer.Ordinal));

    /// <summary>Returns the cluster metadata with the changes from an UpdateMetadata request. The request's list of
    /// live brokers replaces the old list.</summary>
    /// <remarks>If <paramref name="replacesAll"/> is true, the request's partitions replace all known partitions.
    /// Otherwise, partitions that the request doesn't list stay unchanged.</remarks>
    public ClusterView After(UpdateMetadataRequest request, bool replacesAll)
    {
        var topics = (replacesAll ? Unknown.Topics : Topics).ToBuilder();
        foreach (var topic in request.Topics)
        {
            var known = topics.GetValueOrDefault(topic.Name) ?? ImmutableSortedDictionary<int, PartitionView>.Empty;
            var partitions = known.ToBuilder();
            foreach (var p in topic.Partitions)
            {
                if (p.Leader == DeletedLeader) partitions.Remove(p.Index);
                else partitions[p.Index] = new(p.Index, p.Leader, p.LeaderEpoch, p.Replicas, p.Isr, p.OfflineReplicas);
            }
            if (partitions.Count == 0) topics.Remove(topic.Name);
            else topics[topic.Name] = partitions.ToImmutable();
        }
        var brokers = request.LiveBrokers.Where(b => b.Endpoints.Length > 0)
            .ToImmutableSortedDictionary(b => b.Id,
                b => new BrokerView(b.Endpoints[0].Host, b.Endpoints[0].Port, new(b.BrokerEpoch)));
        return new(request.ControllerId, brokers, topics.ToImmutable());
    }

    /// <summary>Returns a copy of this cluster metadata, updated with the broker addresses in a LeaderAndIsr
    /// request.</summary>
    public ClusterView After(LeaderAndIsrRequest request) => this with
    {
        Brokers = Brokers.SetItems(request.LiveLeaders.Select(l =>
            KeyValuePair.Create(l.BrokerId, new BrokerView(l.Host, l.Port, new(l.BrokerEpoch))))),
    };
}
