using Reference.Hosting;
using Reference.Wire.Messages;

namespace Reference.Clients.Kafka;

/// <summary>Remembers which leader epoch wrote the record before each position of a consumer (KIP-320). A leader of an
/// earlier epoch lacks it, so it would call the position out of range, and the consumer would fail or skip.</summary>
/// <remarks>A position that came from ListOffsets has no epoch until a batch has been read.</remarks>
internal sealed class LastSeenEpochs(IClock clock)
{
    /// <summary>If no broker names the epoch for this long, it is forgotten. It may be from before a restore, or have
    /// been committed just as its topic was created again, and would then stop the consumer for ever.</summary>
    public const int PatienceMs = 30_000;

    private readonly Dictionary<(string, int), int> _epochs = [];
    private readonly Dictionary<(string, int), Guid> _topicIds = [];
    private readonly Dictionary<(string, int), long> _refusedSinceMs = [];

    public void Set((string, int) partition, int epoch)
    {
        _epochs[partition] = epoch;
        _refusedSinceMs.Remove(partition);
    }

    /// <summary>Returns false if metadata names a deposed leader. Epochs begin anew when a topic is created again, so
    /// this forgets an epoch if its topic has another id, or none.</summary>
    public bool TryAccept(MetadataTopic topic, int partition)
    {
        var key = (topic.Name, partition);
        if (topic.TopicId == Guid.Empty || topic.TopicId != _topicIds.GetValueOrDefault(key, topic.TopicId))
            _epochs.Remove(key);
        _topicIds[key] = topic.TopicId;
        if (EpochIn(topic, partition) is >= 0 and var epoch && epoch < _epochs.GetValueOrDefault(key))
        {
            _refusedSinceMs.TryAdd(key, clock.NowMs);
            if (clock.NowMs - _refusedSinceMs[key] < PatienceMs) return false;
            _epochs.Remove(key);
        }
        _refusedSinceMs.Remove(key);
        return true;
    }

    private static int EpochIn(MetadataTopic topic, int partition) =>
        topic.Partitions.ElementAtOrDefault(partition) is { } usual && usual.Index == partition ? usual.LeaderEpoch
            : topic.Partitions.FirstOrDefault(p => p.Index == partition)?.LeaderEpoch ?? -1;
}
