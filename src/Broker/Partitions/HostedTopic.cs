using System.Globalization;
using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Broker.Partitions;

/// <summary>A broker's replicas of one topic, and the settings that they share.</summary>
internal sealed class HostedTopic(TopicSettings settings)
{
    private readonly HashSet<(int, int)>? _throttledLeaders = Parse(settings.LeaderThrottledReplicas);
    private readonly HashSet<(int, int)>? _throttledFollowers = Parse(settings.FollowerThrottledReplicas);

    public TopicSettings Settings => settings;

    public LogSettings OfLogs { get; } = LogSettings.Of(settings);

    public ReplicaSettings OfReplicas { get; } = new(
        settings.MinInsyncReplicas ?? ReplicaCounts.Unset,
        settings.FlushMessages <= 1 ? AcknowledgementPoint.Flushed : AcknowledgementPoint.Appended);

    public Dictionary<int, HostedPartition> Partitions { get; init; } = [];

    public (bool AsLeader, bool AsFollower) ThrottlesOf(int partition, int broker) =>
        (_throttledLeaders?.Contains((partition, broker)) ?? true,
            _throttledFollowers?.Contains((partition, broker)) ?? true);

    /// <summary>Reads a list of <c>partition:broker</c>. Returns null for <c>*</c>.</summary>
    private static HashSet<(int, int)>? Parse(string replicas)
    {
        if (replicas == "*") return null;
        HashSet<(int, int)> listed = [];
        foreach (var pair in replicas.Split(','))
            if (pair.Split(':') is [var p, var b] && int.TryParse(p, CultureInfo.InvariantCulture, out var partition)
                && int.TryParse(b, CultureInfo.InvariantCulture, out var broker))
                listed.Add((partition, broker));
        return listed;
    }
}
