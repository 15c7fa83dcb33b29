using Reference.Broker.Cluster;
using Reference.Broker.Settings;
using Reference.Replication;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Groups;

/// <summary>Finds the coordinator of a group or a transactional id: the leader of the partition to which the name
/// hashes.</summary>
internal sealed class CoordinatorLookup(BrokerCluster cluster, TopicCreation topics)
{
    private const sbyte GroupKeyType = 0, TransactionKeyType = 1;

    /// <summary>Returns the partition of an internal topic that stores a name, or null if the topic doesn't exist
    /// yet.</summary>
    public static PartitionId? PartitionOf(ClusterView view, string topic, string name) =>
        view.Topics.TryGetValue(topic, out var all) ? new(topic, OffsetsTopic.PartitionOf(name, all.Count)) : null;

    /// <summary>Returns the id of a partition's leader, −1 if it has none, or null if the partition is
    /// unknown.</summary>
    public static int? LeaderOf(ClusterView view, PartitionId partition) =>
        view.Topics.GetValueOrDefault(partition.Topic)?.GetValueOrDefault(partition.Partition)?.Leader;

    /// <summary>Handles a FindCoordinator request. The response has the addresses of the listener that the client came
    /// by, in the fields of both the single and the batched versions.</summary>
    [Rule("CTRL-META-4")]
    public async Task<FindCoordinatorResponse> FindAsync(FindCoordinatorRequest request, string? listener)
    {
        var topic = request.KeyType switch
        {
            GroupKeyType => InternalTopics.ConsumerOffsets,
            TransactionKeyType => InternalTopics.TransactionState,
            _ => null,
        };
        // A group with the empty id can't have members, but it can have offsets.
        var isWanted = request.KeyType == GroupKeyType || request.Keys.Append(request.Key).Any(key => key.Length > 0);
        var creation = topic is not null && isWanted ? await EnsureAsync(topic).ConfigureAwait(false) : default;
        var view = listener is null ? cluster.View : cluster.View.On(listener);
        var one = Find(request.Key);
        return new()
        {
            Error = one.Error,
            ErrorMessage = one.ErrorMessage,
            NodeId = one.NodeId,
            Host = one.Host,
            Port = one.Port,
            Coordinators = [.. request.Keys.Select(Find)],
        };

        FoundCoordinator Find(string key)
        {
            if (topic is null)
                return Refused(key, ErrorCode.InvalidRequest, "Only groups and transactions have coordinators.");
            if (key.Length == 0 && request.KeyType == TransactionKeyType)
                return Refused(key, ErrorCode.InvalidRequest, "A transactional id can't be empty.");
            if (PartitionOf(view, topic, key) is not { } partition)
                return Refused(key, ErrorCode.CoordinatorNotAvailable, WhyMissing(topic, creation));
            var leader = LeaderOf(view, partition) ?? -1;
            if (view.Brokers.TryGetValue(leader, out var address))
                return new() { Key = key, NodeId = leader, Host = address.Host, Port = address.Port };
            return Refused(key, ErrorCode.CoordinatorNotAvailable, cluster.View.Brokers.ContainsKey(leader)
                ? $"The coordinator, broker {leader}, doesn't advertise the listener {listener}."
                : $"The partition {partition} has no leader now. Try again.");
        }
    }

    /// <summary>Creates an internal topic if it doesn't exist. It may appear in the metadata only later.</summary>
    public async Task<ErrorCode> EnsureAsync(string topic)
    {
        await cluster.WaitForMetadataAsync().ConfigureAwait(false);
        if (cluster.View.Topics.ContainsKey(topic)) return ErrorCode.None;
        return await topics.CreateAsync(topic).ConfigureAwait(false);
    }

    private static string WhyMissing(string topic, ErrorCode creation)
    {
        if (creation != ErrorCode.InvalidReplicationFactor) return $"The topic {topic} is being created. Try again.";
        var prefix = topic == InternalTopics.ConsumerOffsets ? "offsets.topic" : "transaction.state.log";
        return $"The topic {topic} can't be created. Start more brokers, or lower {prefix}.replication.factor.";
    }

    private static FoundCoordinator Refused(string key, ErrorCode error, string why) =>
        new() { Key = key, Error = error, ErrorMessage = why };
}
