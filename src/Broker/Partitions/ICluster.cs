using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Replication;

namespace Reference.Broker.Partitions;

/// <summary>The interface through which a broker's partitions reach the cluster metadata, other brokers and
/// ZooKeeper.</summary>
public interface ICluster
{
    /// <summary>The id of this broker.</summary>
    BrokerId Self { get; }

    /// <summary>The epoch of this broker's registration in ZooKeeper, or <see cref="BrokerEpoch.Unknown"/> while the
    /// broker isn't registered.</summary>
    /// <remarks>The epoch is the czxid of the broker's znode.</remarks>
    BrokerEpoch SelfEpoch { get; }

    /// <summary>The registration whose roles the broker serves. It may have expired.</summary>
    internal BrokerEpoch RoleEpoch => SelfEpoch;

    /// <summary>Returns the broker epoch that the controller has last reported for a broker, or
    /// <see cref="BrokerEpoch.Unknown"/> if there is none.</summary>
    BrokerEpoch BrokerEpochOf(BrokerId broker);

    /// <summary>Returns whether a broker is Kafka's or of an older release, or may be.</summary>
    internal bool IsLegacy(BrokerId broker) => false;

    /// <summary>Reads a partition's current state once. Returns null if the ensemble doesn't tell it soon.</summary>
    internal Task<PartitionState?> TryReadState(PartitionId partition) => Task.FromResult<PartitionState?>(null);

    /// <summary>Returns the settings of a topic. If the topic has no value of its own for a setting, the broker's value
    /// applies.</summary>
    TopicSettings ConfigOf(string topic);

    /// <summary>Opens a new connection to a broker. The caller must dispose the connection.</summary>
    /// <exception cref="IOException">The broker is unknown, or it can't be reached.</exception>
    Task<KafkaConnection> Connect(BrokerId broker, CancellationToken cancellation);

    /// <summary>Writes a partition's new ISR to ZooKeeper, and notifies the controller. Returns the znode's new
    /// version, or null if the write has failed or its result is unknown.</summary>
    /// <remarks>The write fails if the partition state doesn't have the expected version, or if the registration of a
    /// joining follower has ended. The notification is a znode under /isr_change_notification.</remarks>
    Task<int?> WriteIsr(PartitionId partition, Replication.Replicas.WriteIsr order);

    /// <summary>Reads a partition's current state from ZooKeeper. Returns null if the partition no longer
    /// exists.</summary>
    /// <remarks>The read happens after earlier writes of this broker have finished or failed for good. This method
    /// waits until ZooKeeper responds.</remarks>
    Task<PartitionState?> ReadState(PartitionId partition);

    /// <summary>Like <see cref="WriteIsr(PartitionId, Replication.Replicas.WriteIsr)"/>, but fails if the topic no
    /// longer has the given id.</summary>
    Task<int?> WriteIsr(PartitionId partition, Replication.Replicas.WriteIsr order, TopicUuid topicId) =>
        WriteIsr(partition, order);

    /// <summary>Like <see cref="ReadState(PartitionId)"/>, but returns null if the topic no longer has the given id.
    /// </summary>
    Task<PartitionState?> ReadState(PartitionId partition, TopicUuid id) => ReadState(partition);

    /// <summary>
    /// This broker's settings including dynamic changes, or null if the cluster doesn't support such changes.
    /// </summary>
    BrokerSettings? Settings => null;

    /// <summary>Returns the name of the topic with the given id, or null if the metadata has no such topic.</summary>
    string? TopicNameOf(Guid id) => null;

    /// <summary>Returns a partition's leader, which may be None, or null if the metadata has no such partition.
    /// </summary>
    (BrokerId Leader, LeaderEpoch Epoch)? LeaderOf(PartitionId partition) => null;

    /// <summary>Returns a live broker's rack, or null if it has none.</summary>
    string? RackOf(BrokerId broker) => null;

    /// <summary>Returns where the clients of a listener reach a broker, or null if they can't.</summary>
    (string Host, int Port, string? Rack)? EndpointOf(BrokerId broker, string? listener) => null;
}

/// <summary>
/// Lets a broker's metadata cache take a new leader that was read from ZooKeeper, without an UpdateMetadata from the
/// controller.
/// </summary>
internal interface ILearnsLeaders
{
    void Learn(PartitionId partition, PartitionState stored);
}
