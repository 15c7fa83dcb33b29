using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Generates random settings for a simulated controller.</summary>
internal static class RandomSettings
{
    /// <summary>Returns random controller settings. Limits such as the maximum number of partitions are low, so that
    /// even a short simulation reaches them.</summary>
    public static ControllerSettings Of(BrokerId broker, Dice dice) => new(broker)
    {
        DefaultPartitions = dice.AnyOf(1, 2),
        DefaultReplicationFactor = dice.AnyOf(1, 2, 3),
        MaxPartitions = dice.AnyOf(2, 2, 3, 4),
        MaxReplicasPerBroker = dice.AnyOf(3, 5, int.MaxValue, int.MaxValue),
        MinInsyncReplicas = dice.AnyOf(1, 2, 3),
        UncleanLeaderElection = dice.OneIn(3),
        DeleteTopics = !dice.OneIn(6),
        AutoLeaderRebalance = !dice.OneIn(4),
        LeaderImbalancePercent = dice.AnyOf(0, 49, 50, 50, 100),
        PartitionsPerWrite = dice.AnyOf(1, 2, 100),
        PartitionsPerRequest = dice.AnyOf(1, 2, 100),
    };
}
