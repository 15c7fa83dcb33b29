using Reference.Broker.Cluster;
using Reference.Replication.Groups;
using Reference.Wire.Protocol;

namespace Reference.Broker.Groups;

/// <summary>Derives the <see cref="ClusterFacts"/> from the broker's metadata and settings. It returns the same object
/// until they differ, so most updates of the metadata cost the coordinators nothing.</summary>
/// <remarks>This object belongs to the event loop of the coordinators.</remarks>
internal sealed class FactsOfCluster(BrokerCluster cluster)
{
    private ClusterFacts _facts = ClusterFacts.None with { Settings = cluster.Settings.Consumers.Protocol };
    private (object? Topics, object? Entities) _seen;

    public ClusterFacts Current
    {
        get
        {
            var (view, entities) = (cluster.View, cluster.Entities.Current);
            if (_seen.Topics != view.Topics && TopicsOf(view) is var topics && !topics.SequenceEqual(_facts.Topics))
                _facts = _facts with { Topics = topics, TopicsVersion = HashOf(topics.Keys) };
            if (_seen.Entities != entities)
                _facts = _facts with { Timeouts = GroupConfigs.TimeoutsIn(entities, cluster.Settings) };
            _seen = (view.Topics, entities);
            return _facts;
        }
    }

    /// <summary>A topic that is being deleted may lack its first partitions.</summary>
    private static ImmutableSortedDictionary<string, TopicShape> TopicsOf(ClusterView view) => view.Topics
        .Where(topic => view.IdOf(topic.Key) != Guid.Empty).ToImmutableSortedDictionary(topic => topic.Key,
            topic => new TopicShape(view.IdOf(topic.Key).ToTopicUuid(), topic.Value.Keys.Last() + 1),
                StringComparer.Ordinal);

    private static long HashOf(IEnumerable<string> names)
    {
        var hash = new Fingerprint();
        foreach (var name in names) hash.Add(name);
        return (long)hash.Value;
    }
}
