using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Creates the keys that identify Kafka's znodes in tests. The controller has its own methods for this
/// purpose, but tests that reused those methods couldn't detect bugs in them.</summary>
internal static class Znodes
{
    public const int AnyVersion = -1;

    public static MetadataKey Controller => new(MetadataKind.Controller);
    public static MetadataKey ControllerEpoch => new(MetadataKind.ControllerEpoch);
    public static MetadataKey Cluster => new(MetadataKind.Cluster);
    public static MetadataKey Brokers => new(MetadataKind.Brokers);
    public static MetadataKey Topics => new(MetadataKind.Topics);
    public static MetadataKey Deletions => new(MetadataKind.Deletions);
    public static MetadataKey IsrChanges => new(MetadataKind.IsrChanges);
    public static MetadataKey PreferredElection => new(MetadataKind.PreferredElection);

    public static MetadataKey Broker(BrokerId id) => new(MetadataKind.Broker, "", id.Value);
    public static MetadataKey Topic(string topic) => new(MetadataKind.Topic, topic);
    public static MetadataKey Settings(string topic) => new(MetadataKind.TopicSettings, topic);
    public static MetadataKey Deletion(string topic) => new(MetadataKind.Deletion, topic);
    public static MetadataKey State(PartitionId id) => new(MetadataKind.Partition, id.Topic, id.Partition);
    public static MetadataKey IsrChange(string name) => new(MetadataKind.IsrChange, name);

    public static PartitionId PartitionOf(MetadataKey state) => new(state.Name, state.Number);

    public static RemoveEntry Remove(MetadataKey key) => new(key, AnyVersion);

    /// <summary>Returns whether a broker says in its registration that it may have lost records.</summary>
    public static bool ReportsLoss(this BrokerRegistration registration) =>
        !registration.TailKept || !registration.Lost.Partitions.IsEmpty;

    public static BrokerRegistration WithoutLoss(this BrokerRegistration registration) =>
        registration with { TailKept = true, Lost = new([]) };

    /// <summary>Returns a copy of a broker's registration that no longer reports data loss. The controller writes this
    /// copy to ZooKeeper. If the broker has registered again in the meantime, the write can overwrite the new
    /// registration by mistake. The copy contains the old broker epoch (<c>epoch</c>), so anyone who reads the znode
    /// can detect this mistake.</summary>
    public static BrokerRegistration ClearedIn(this BrokerRegistration registration, BrokerEpoch epoch) =>
        registration.WithoutLoss() with { ClearedFor = epoch };

    /// <summary>Returns whether a broker's registration was accidentally overwritten with data from an earlier broker
    /// epoch.</summary>
    public static bool IsOverwritten(this MetadataNode? node) =>
        node is { Value: BrokerRegistration { ClearedFor.Value: >= 0 and var epoch } } && epoch < node.Czxid;
}
