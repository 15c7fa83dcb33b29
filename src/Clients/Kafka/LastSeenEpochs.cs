using Reference.Hosting;
using Reference.Wire.Messages;

namespace Reference.Clients.Kafka;

/// <summary>Tracks the leader epoch of the last record that a consumer has read in each partition (KIP-320). A leader
/// with an older epoch may lack that record and return OFFSET_OUT_OF_RANGE, so the consumer would fail or skip
/// records.</summary>
/// <remarks>A position that came from ListOffsets has no epoch until a batch has been read.</remarks>
internal sealed class LastSeenEpochs(IClock clock)
{
    /// <summary>An epoch is forgotten if the metadata stays behind it for this long. It may date from before a restore
    /// or a topic's recreation, and would otherwise block the consumer for ever.</summary>
    public const int ForgetAfterMs = 30_000;

    private readonly Dictionary<(string, int), (int Epoch, long Since)> _epochs = [];
    private readonly Dictionary<(string, int), Guid> _topicIds = [];
    private readonly Dictionary<(string, int), long> _refusedSinceMs = [];

    /// <summary>Returns the last epoch, or −1, and the offset from which on the consumer has read in it.</summary>
    public (int Epoch, long Since) Of((string, int) partition) => _epochs.GetValueOrDefault(partition, (-1, 0));

    public void Set((string, int) partition, int epoch, long since)
    {
        _epochs[partition] = (epoch, since);
        _refusedSinceMs.Remove(partition);
    }

    /// <summary>Returns false if the metadata's leader epoch is older than the last one seen. A recreated topic
    /// restarts its epochs, so the last seen epoch is dropped if the topic id has changed or is missing.</summary>
    public bool TryAccept(MetadataTopic topic, int partition)
    {
        var key = (topic.Name, partition);
        if (topic.TopicId == Guid.Empty || topic.TopicId != _topicIds.GetValueOrDefault(key, topic.TopicId))
            _epochs.Remove(key);
        _topicIds[key] = topic.TopicId;
        if (EpochIn(topic, partition) is >= 0 and var epoch && epoch < Of(key).Epoch)
        {
            _refusedSinceMs.TryAdd(key, clock.NowMs);
            if (clock.NowMs - _refusedSinceMs[key] < ForgetAfterMs) return false;
            _epochs.Remove(key);
        }
        _refusedSinceMs.Remove(key);
        return true;
    }

    private static int EpochIn(MetadataTopic topic, int partition) =>
        topic.Partitions.ElementAtOrDefault(partition) is { } usual && usual.Index == partition ? usual.LeaderEpoch
            : topic.Partitions.FirstOrDefault(p => p.Index == partition)?.LeaderEpoch ?? -1;
}
