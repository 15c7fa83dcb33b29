namespace Reference.Replication.Controllers;

/// <summary>A write that the controller has sent to ZooKeeper, and that has no response yet. The controller must
/// remember each write, because ZooKeeper's response doesn't say what was written.</summary>
public abstract partial record PendingWrite : IFingerprinted;

/// <summary>A write to ZooKeeper that makes this broker the controller and raises the controller epoch.</summary>
public sealed partial record BecomeController(int Epoch, int EpochVersion) : PendingWrite;

/// <summary>A write to ZooKeeper that deletes a stale <c>/controller</c> znode. The znode is stale if it belongs to a
/// dead broker or to an earlier session of this broker.</summary>
public sealed partial record RemoveController : PendingWrite;

/// <summary>A new partition state that the controller writes to ZooKeeper, together with the reasons for the change.
/// The reasons are kept so that the controller can recompute the state if the write fails.</summary>
public readonly partial record struct PartitionChange(PartitionId Partition, PartitionState State, bool NeedsNewEpoch,
    bool WantsPreferred, BrokerSet Suspects, BrokerSet Lost) : IFingerprinted;

/// <summary>A write to ZooKeeper that changes the leaders and the ISRs of partitions.</summary>
/// <param name="Changes">The changes, in the order of the write's operations.</param>
public sealed partial record ChangeLeaders(ImmutableArray<PartitionChange> Changes) : PendingWrite;

public sealed partial record CreateTopic(CallId Call, string Topic, TopicAssignment Assignment, TopicOverrides Settings)
    : PendingWrite;

/// <summary>A write to ZooKeeper that adds partitions to a topic.</summary>
public sealed partial record GrowTopic(CallId Call, string Topic) : PendingWrite;

/// <summary>A write to ZooKeeper that creates a znode to request the deletion of a topic. The controller starts the
/// deletion when it sees the new znode.</summary>
public sealed partial record RequestDeletion(CallId Call, string Topic) : PendingWrite;

/// <summary>A write to ZooKeeper that deletes the znodes of a topic. The controller sends it after all replicas have
/// deleted the topic's data.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Entries">The topic's znodes, in the order of the write's operations.</param>
public sealed partial record RemoveTopic(string Topic, ImmutableArray<MetadataKey> Entries) : PendingWrite;

/// <summary>A write to ZooKeeper that deletes processed notifications, such as the znodes that announce ISR changes. If
/// the write fails, the controller reads the notifications again.</summary>
public sealed partial record RemoveNotifications(MetadataKey From) : PendingWrite;

/// <summary>A write to ZooKeeper that removes the report of possible data loss from a broker's registration. The
/// controller sends this write once it has corrected the affected ISRs.</summary>
public sealed partial record ClearLossReport(BrokerId Broker, BrokerEpoch Epoch) : PendingWrite;

/// <summary>Marks a pending ZooKeeper write from the time when this broker was still the controller. The broker ignores
/// the write's result.</summary>
public sealed partial record StaleWrite : PendingWrite;
