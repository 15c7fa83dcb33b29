using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>What the controller has been told. It comes from the inputs alone, never from the controller's state.
/// </summary>
public sealed partial class ControllerWorld
{
    private static readonly MetadataNode Unread = new(EmptyEntry.Instance, 0, 0, 0);

    /// <summary>The znodes as ZooKeeper has last shown them to the controller.</summary>
    private ImmutableSortedDictionary<MetadataKey, MetadataNode> _heard = MetadataStore.Empty.Entries;

    /// <summary>The unanswered writes, each with the registrations that the controller knew when it wrote.</summary>
    private ImmutableArray<(Write Write, long[] Brokers)> _writes = [];

    /// <summary>The epochs of the brokers that refuse connections, will stop, or have just failed a request.</summary>
    private ImmutableHashSet<long> _unreachable = [], _stopping = [], _retrying = [];

    /// <summary>The topics whose deletion is under way, and all whose deletion was ever requested.</summary>
    private ImmutableHashSet<string> _doomed = [], _everDoomed = [];

    private sealed record Partition(PartitionId Id, ImmutableArray<BrokerId> Replicas, PartitionState? State);

    private IEnumerable<BrokerId> HeardBrokers => RandomTopics.Brokers.Where(id => HeardBroker(id) is not null);

    private IEnumerable<string> HeardTopics => _heard.Keys.Where(k => k.Kind == MetadataKind.Topic).Select(k => k.Name);

    private MetadataNode? Heard(MetadataKey key) => _heard.GetValueOrDefault(key);

    private MetadataNode? HeardBroker(BrokerId id) => Heard(MetadataKey.Broker(id)) is { } n && !IsOverwritten(n) ? n
        : null;

    private long HeardEpoch(BrokerId id) => HeardBroker(id)?.Czxid ?? -1;

    private bool IsLive(BrokerId id) => HeardBroker(id) is { } node && !_unreachable.Contains(node.Czxid);

    private bool IsStopping(BrokerId id) => _stopping.Contains(HeardEpoch(id));

    private IEnumerable<Partition> HeardPartitions() => HeardTopics.SelectMany(topic => PartitionsOf(topic, Heard));

    private Partition? HeardPartition(PartitionId id) => PartitionsOf(id.Topic, Heard).ElementAtOrDefault(id.Partition);

    private IEnumerable<Partition> StoredPartitions() =>
        _ensemble.Store.List(MetadataKey.Topics).SelectMany(topic => PartitionsOf(topic, key => _ensemble[key]));

    private static IEnumerable<Partition> PartitionsOf(string topic, Func<MetadataKey, MetadataNode?> znodes) =>
        from row in ((znodes(MetadataKey.Topic(topic))?.Value as TopicAssignment)?.Partitions ?? []).Index()
        let node = znodes(new(MetadataKind.Partition, topic, row.Index))
        select new Partition(new(topic, row.Index), row.Item,
            node is null ? null : ((PartitionEntry)node.Value).State with { Version = node.Version });

    private static bool IsOverwritten(MetadataNode? node) =>
        node is { Value: BrokerRegistration { ClearedFor.Value: >= 0 and var epoch } } && epoch < node.Czxid;

    private void Hear(Input input)
    {
        switch (input)
        {
            case Connected or Disconnected or Expired: (_writes, _duties) = ([], []); break;
            case Found found: foreach (var (key, node) in found.Entries) Hear(key, node); break;
            case Listed listed: HearChildren(listed); break;
            case Wrote or Denied { IsWrite: true }: HearResult(input as Wrote); break;
            case ConnectionRefused refused when _isActive && refused.BrokerEpoch.Value == HeardEpoch(refused.Broker):
                _unreachable = _unreachable.Add(refused.BrokerEpoch.Value);
                break;
            case ControlledShutdown stop when _isActive && stop.BrokerEpoch.Value == HeardBroker(stop.Broker)?.Czxid:
                _stopping = _stopping.Add(stop.BrokerEpoch.Value);
                break;
            case AlarmFired { Alarm: RetryBroker retry }: _retrying = _retrying.Remove(HeardEpoch(retry.Broker)); break;
        }
        // An operator may remove a topic's marker together with the topic.
        _doomed = [.. HeardTopics.Where(topic =>
            (Settings.DeleteTopics && _heard.ContainsKey(MetadataKey.Deletion(topic)))
            || (_doomed.Contains(topic) && AssignmentOf(topic) is null))];
        _everDoomed = _everDoomed.Union(_doomed);
    }

    private void Hear(MetadataKey key, MetadataNode? node)
    {
        var isOfTopic = key.Kind is MetadataKind.Topic or MetadataKind.TopicSettings or MetadataKind.Partition;
        if (isOfTopic && node != Unread && !_heard.ContainsKey(MetadataKey.Topic(key.Name))) return;
        _heard = node is null ? _heard.Remove(key) : _heard.SetItem(key, node);
        if (node is not null || key.Kind != MetadataKind.Topic) return;
        _heard = _heard.RemoveRange(_heard.Keys.Where(k => k.Name == key.Name && k.Kind != MetadataKind.Deletion));
        _judged = _judged.Except(_judged.Where(judged => judged.Id.Topic == key.Name));
        _deleted = _deleted.Except(_deleted.Where(replica => replica.Id.Topic == key.Name));
    }

    private void HearChildren(Listed listed)
    {
        foreach (var key in _heard.Keys.Where(key => MetadataStore.FolderOf(key) == listed.Folder))
            if (!listed.Names.Contains(key.Kind == MetadataKind.Broker ? $"{key.Number}" : key.Name)) Hear(key, null);
        if (listed.Folder.Kind is not (MetadataKind.Topics or MetadataKind.Deletions)) return;
        foreach (var key in listed.Names.Select(name => new MetadataKey(listed.Folder.Kind + 1, name)))
            if (!_heard.ContainsKey(key)) Hear(key, Unread);
    }

    private void HearResult(Wrote? result)
    {
        var (write, brokers) = _writes[0];
        _writes = _writes.RemoveAt(0);
        foreach (var (index, operation) in write.Operations.Index())
        {
            var (key, old) = (operation.Key, Heard(operation.Key));
            if (result?.Error != MetadataError.None) NoteFailure(operation, index == result?.FailedIndex);
            else if (operation is RemoveEntry && key.Kind is MetadataKind.Topic or MetadataKind.Deletion) Hear(key,
                null);
            else if (operation is CreateEntry && key.Kind == MetadataKind.Topic && old is null) Hear(key, Unread);
            else if (operation is CreateEntry create && key.Kind == MetadataKind.Partition)
                Hear(key, new(create.Value, 0, result.Zxid, 0, result.Zxid));
            else if (operation is SetEntry set && key.Kind is MetadataKind.Partition or MetadataKind.Broker
                && old is not null)
                Hear(key, old with { Value = set.Value, Version = set.Version + 1, Mzxid = result.Zxid });
            else if (operation is SetEntry { Value: TopicAssignment next } rewrite
                && HeardAssignment(key.Name)?.Partitions.Length == next.Partitions.Length)
                Hear(key, old! with { Value = next, Version = rewrite.Version + 1 });
            if (result?.Error == MetadataError.None && key.Kind == MetadataKind.Partition)
                _judged = _judged.Union(brokers.Select(epoch => (key.PartitionId, epoch)));
        }
    }

    private void EndTerm()
    {
        (_isActive, _wasDenied, _connections, _sent, _duties) = (false, false, [], [], []);
        (_unreachable, _stopping, _retrying, _deleted) = ([], [], [], []);
    }
}
