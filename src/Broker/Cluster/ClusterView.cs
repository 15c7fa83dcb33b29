using Reference.Replication;
using Reference.Replication.Groups;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Cluster;

/// <summary>The state of a partition, as the controller last sent it to this broker.</summary>
/// <param name="Index">The number of the partition.</param>
/// <param name="Leader">The id of the leader, or −1 if the partition has no leader.</param>
/// <param name="LeaderEpoch">The leader epoch.</param>
/// <param name="Replicas">The brokers that store the partition, starting with the preferred leader.</param>
/// <param name="Isr">The in-sync replicas.</param>
/// <param name="Offline">The replicas on brokers that aren't registered.</param>
public sealed record PartitionView(int Index, int Leader, int LeaderEpoch, int[] Replicas, int[] Isr, int[] Offline);

/// <summary>The address and the broker epoch of a live broker. The address is the one for other brokers.</summary>
public readonly record struct BrokerView(string Host, int Port, BrokerEpoch Epoch)
{
    /// <summary>The advertised address of each listener, or null until the controller has sent them.</summary>
    public ImmutableSortedDictionary<string, (string Host, int Port)>? Listeners { get; init; }

    /// <summary>The broker's rack, or null if it has none.</summary>
    public string? Rack { get; init; }
}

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

    /// <summary>The id of each topic. A controller of a release without ids sends none.</summary>
    private ImmutableDictionary<string, Guid> Ids { get; init; } = [];

    private ImmutableDictionary<Guid, string> Names { get; init; } = [];

    /// <summary>The keys of <see cref="Topics"/>. It is the same object until they differ.</summary>
    internal ImmutableSortedSet<string> TopicNames { get; private init; } =
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>The topics that have ids. It is the same object until an id or a number of partitions differs.
    /// </summary>
    internal ImmutableSortedDictionary<string, TopicShape> Shapes { get; private init; } = ClusterFacts.None.Topics;

    /// <summary>A hash of the keys of <see cref="Shapes"/>.</summary>
    internal long HashOfNames { get; private init; }

    /// <summary>Returns the id of a topic, or <see cref="Guid.Empty"/> if this broker knows none.</summary>
    public Guid IdOf(string topic) => Ids.GetValueOrDefault(topic);

    /// <summary>Returns whether a topic was deleted and created again since this metadata.</summary>
    internal bool HasOtherIdFor(string topic, Guid id) =>
        id != Guid.Empty && Ids.TryGetValue(topic, out var known) && known != id;

    /// <summary>Returns the name of the topic with the given id, or null if there is none.</summary>
    public string? NameOf(Guid id) => Names.GetValueOrDefault(id);

    /// <summary>Returns the cluster metadata with the changes from an UpdateMetadata request. The request's list of
    /// live brokers replaces the old list.</summary>
    /// <remarks>If <paramref name="replacesAll"/> is true, the request's partitions replace all known partitions.
    /// Otherwise, partitions that the request doesn't list stay unchanged.</remarks>
    public ClusterView After(UpdateMetadataRequest request, bool replacesAll)
    {
        var kept = replacesAll ? Unknown : this;
        var (topics, ids, names) = (kept.Topics.ToBuilder(), kept.Ids, kept.Names);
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
            var id = partitions.Count == 0 ? Guid.Empty : topic.TopicId;
            var before = ids.GetValueOrDefault(topic.Name);
            if (id == before) continue;
            (ids, names) = (ids.Remove(topic.Name), names.Remove(before));
            if (id != Guid.Empty) (ids, names) = (ids.Add(topic.Name, id), names.SetItem(id, topic.Name));
        }
        var brokers = request.LiveBrokers.Where(b => b.Endpoints.Length > 0)
            .ToImmutableSortedDictionary(b => b.Id, ViewOf);
        var next = kept with { Controller = request.ControllerId, Brokers = brokers, Topics = topics.ToImmutable() };
        return request.Topics.Aggregate(next with { Ids = ids, Names = names }, (view, t) => view.WithShapeOf(t.Name));
    }

    private ClusterView WithShapeOf(string topic)
    {
        var all = Topics.GetValueOrDefault(topic);
        // A topic that is being deleted may lack its first partitions.
        var shapes = all is null || IdOf(topic) == Guid.Empty ? Shapes.Remove(topic)
            : Shapes.SetItem(topic, new(IdOf(topic).ToTopicUuid(), all.Keys.Last() + 1));
        var hash = new Fingerprint();
        hash.Add(topic);
        return this with
        {
            TopicNames = all is null ? TopicNames.Remove(topic) : TopicNames.Add(topic),
            Shapes = shapes,
            HashOfNames = shapes.Count == Shapes.Count ? HashOfNames : HashOfNames ^ (long)hash.Value,
        };
    }

    /// <summary>Returns a copy of this cluster metadata, updated with the broker addresses in a LeaderAndIsr
    /// request.</summary>
    public ClusterView After(LeaderAndIsrRequest request) => this with
    {
        Brokers = Brokers.SetItems(request.LiveLeaders.Select(l => KeyValuePair.Create(l.BrokerId, ViewOf(l)))),
    };

    /// <summary>Returns the cluster as the clients of one listener see it. Each broker has its address for that
    /// listener, and a broker without such an address is missing.</summary>
    [Rule("CTRL-META-4")]
    public ClusterView On(string listener)
    {
        var reachable = Brokers.Clear().ToBuilder();
        foreach (var (id, broker) in Brokers)
            if (broker.Listeners is { } all && all.TryGetValue(listener, out var address))
                reachable[id] = broker with { Host = address.Host, Port = address.Port };
        return this with { Brokers = reachable.ToImmutable() };
    }

    private static BrokerView ViewOf(UpdateMetadataBroker broker) =>
        new(Bare(broker.Endpoints[0].Host), broker.Endpoints[0].Port, new(broker.BrokerEpoch))
        {
            Listeners = broker.Endpoints.DistinctBy(e => e.Listener)
                .ToImmutableSortedDictionary(e => e.Listener, e => (Bare(e.Host), e.Port), StringComparer.Ordinal),
            Rack = broker.Rack,
        };

    /// <summary>
    /// LeaderAndIsr has only one endpoint per broker. If that is unchanged, the other known endpoints are kept. An
    /// Apache Kafka controller sends no broker epoch here, and has already sent all endpoints in UpdateMetadata.
    /// </summary>
    private BrokerView ViewOf(LiveLeader broker)
    {
        var named = new BrokerView(Bare(broker.Host), broker.Port, new(broker.BrokerEpoch));
        if (Brokers.TryGetValue(broker.BrokerId, out var known) && named.Epoch == BrokerEpoch.Unknown) return known;
        return (known.Host, known.Port) == (named.Host, named.Port) ? known with { Epoch = named.Epoch } : named;
    }

    /// <summary>Removes the brackets that an older controller leaves around an IPv6 address.</summary>
    private static string Bare(string host) => host.Trim('[', ']');
}
