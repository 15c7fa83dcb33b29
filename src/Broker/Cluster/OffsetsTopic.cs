using Reference.Broker.Settings;
using Reference.Replication;
using Reference.Wire.Messages;

namespace Reference.Broker.Cluster;

/// <summary>Describes the topic <c>__consumer_offsets</c>, which stores the members and the committed offsets of
/// consumer groups.</summary>
public static class OffsetsTopic
{
    /// <summary>Returns the partition of <c>__consumer_offsets</c> that stores the data of a consumer group. The
    /// partition's leader is the group's coordinator.</summary>
    /// <remarks>The result is the absolute value of Java's String.hashCode, modulo the number of partitions.</remarks>
    public static int PartitionOf(string group, int partitions)
    {
        var hash = 0;
        foreach (var c in group) hash = unchecked((31 * hash) + c);
        return hash == int.MinValue ? 0 : Math.Abs(hash) % partitions;
    }

    /// <summary>Returns the request data with which a broker creates the topic <c>__consumer_offsets</c>.</summary>
    public static CreatableTopic ToCreate(BrokerSettings settings) => new()
    {
        Name = InternalTopics.ConsumerOffsets,
        PartitionCount = settings.OffsetsTopicNumPartitions,
        ReplicationFactor = (short)(settings.OffsetsTopicReplicationFactor ?? ReplicaCounts.SafeFactor),
        Configs =
        [
            new() { Name = "cleanup.policy", Value = "compact" },
            new() { Name = "compression.type", Value = "producer" },
            new()
            {
                Name = "segment.bytes",
                Value = settings.OffsetsTopicSegmentBytes.ToString(System.Globalization.CultureInfo.InvariantCulture),
            },
        ],
    };
}
