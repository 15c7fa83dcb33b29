using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Replication.Replicas;

namespace Reference.Broker.Partitions;

/// <summary>A broker's replicas of one topic, and the settings that they share.</summary>
internal sealed class HostedTopic(TopicSettings settings)
{
    public TopicSettings Settings => settings;

    public LogSettings OfLogs { get; } = LogSettings.Of(settings);

    public ReplicaSettings OfReplicas { get; } = new(
        settings.MinInsyncReplicas,
        settings.FlushMessages <= 1 ? AcknowledgementPoint.Flushed : AcknowledgementPoint.Appended);

    public Dictionary<int, HostedPartition> Partitions { get; init; } = [];
}
