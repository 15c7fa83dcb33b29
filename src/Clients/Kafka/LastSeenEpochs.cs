using Reference.Wire.Messages;

namespace Reference.Clients.Kafka;

/// <summary>Remembers which leader epoch wrote the records before a consumer's positions (KIP-320). A leader of an
/// earlier epoch lacks them, so it would call the position out of range, and the consumer would fail or skip.</summary>
internal sealed class LastSeenEpochs
{
    private readonly Dictionary<(string, int), int> _epochs = [];
    private readonly Dictionary<(string, int), Guid> _topicIds = [];

    public int Of((string, int) partition) => _epochs.GetValueOrDefault(partition, -1);

    public void Set((string, int) partition, int epoch) => _epochs[partition] = epoch;

    /// <summary>Returns whether metadata names a deposed leader. Epochs begin anew when a topic is created again, so
    /// they count only while the topic has the same id.</summary>
    public bool IsOutdated(MetadataTopic topic, int partition)
    {
        var key = (topic.Name, partition);
        if (topic.TopicId == Guid.Empty || topic.TopicId != _topicIds.GetValueOrDefault(key, topic.TopicId))
            _epochs.Remove(key);
        _topicIds[key] = topic.TopicId;
        return Array.Find(topic.Partitions, p => p.Index == partition) is { LeaderEpoch: >= 0 and var epoch }
            && epoch < Of(key);
    }
}
