using System.Globalization;
using Reference.Broker.Settings;
using Reference.Wire.Messages;

namespace Reference.Broker.Cluster;

/// <summary>Describes the topic <c>__transaction_state</c>, the log of the transaction coordinators.</summary>
internal static class TransactionsTopic
{
    public static CreatableTopic ToCreate(BrokerSettings settings) => new()
    {
        Name = InternalTopics.TransactionState,
        PartitionCount = settings.TransactionLog.Partitions,
        ReplicationFactor = (short)settings.TransactionLog.Replicas,
        Configs =
        [
            new() { Name = "cleanup.policy", Value = "compact" },
            new() { Name = "compression.type", Value = "uncompressed" },
            new() { Name = "unclean.leader.election.enable", Value = "false" },
            Number("min.insync.replicas", settings.TransactionLog.MinIsr),
            Number("segment.bytes", settings.TransactionLogSegmentBytes),
        ],
    };

    private static TopicSetting Number(string name, int value) =>
        new() { Name = name, Value = value.ToString(CultureInfo.InvariantCulture) };
}
