using Reference.Replication;

namespace Reference.Broker.Partitions;

/// <summary>The partitions that a follower asks one leader for. It keeps up to date what each request needs to know
/// about all of them, so that a request costs only as much as what has changed.</summary>
internal sealed class FetchList
{
    private readonly Dictionary<Guid, (string Name, int Partitions)> _topics = [];

    public Dictionary<PartitionId, PartitionFetch> All { get; } = [];

    public int Count => All.Count;

    /// <summary>The partitions that were set or removed since the caller has cleared this set.</summary>
    public HashSet<PartitionId> Touched { get; } = [];

    /// <summary>The partitions that a throttle may pause.</summary>
    public HashSet<PartitionId> Throttled { get; } = [];

    public bool HasAllIds => !_topics.ContainsKey(Guid.Empty);

    /// <summary>Returns the name of a topic in this list, or an empty one.</summary>
    public string NameOf(Guid topicId) => _topics.GetValueOrDefault(topicId).Name ?? "";

    /// <summary>Adds or replaces a partition's request, or removes it if there is none.</summary>
    public void Set(PartitionId id, PartitionFetch? fetch)
    {
        Touched.Add(id);
        if (All.Remove(id, out var before))
        {
            if (before.MayPause) Throttled.Remove(id);
            CountIn(before, -1);
        }
        if (fetch is not { } now) return;
        All[id] = now;
        if (now.MayPause) Throttled.Add(id);
        CountIn(now, +1);
    }

    private void CountIn(PartitionFetch fetch, int change)
    {
        var (name, id) = fetch.Topic;
        var partitions = _topics.GetValueOrDefault(id).Partitions + change;
        if (partitions == 0) _topics.Remove(id);
        else _topics[id] = (name, partitions);
    }
}
