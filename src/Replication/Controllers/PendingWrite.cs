namespace Reference.Replication.Controllers;

/// <summary>The reason why the controller sent a write to ZooKeeper. The controller must remember it, because
/// ZooKeeper's response doesn't say what was written.</summary>
public abstract partial record Purpose : IFingerprinted;

/// <summary>A write to ZooKeeper that makes this broker the controller and raises the controller epoch.</summary>
public sealed partial record TakeSeat(int Epoch, int EpochVersion) : Purpose;

/// <summary>A write to ZooKeeper that deletes a stale <c>/controller</c> znode. The znode is stale if it belongs to a
/// dead broker or to an earlier session of this broker.</summary>
public sealed partial record ClearSeat : Purpose;

/// <summary>A new partition state that the controller writes to ZooKeeper, together with the reasons for the change.
/// The reasons are kept so that the controller can recompute the state if the write fails.</summary>
public readonly partial record struct Change(PartitionId Partition, PartitionState State, bool Refresh,
    bool WantsPreferred,
    BrokerSet Doubtful, BrokerSet Lost) : IFingerprinted;

/// <summary>A write to ZooKeeper that changes the leaders and the ISRs of partitions.</summary>
/// <param name="Changes">The changes, in the order of the write's operations.</param>
public sealed partial record ChangeLeaders(ImmutableArray<Change> Changes) : Purpose;

public sealed partial record CreateTopic(CallId Call, string Topic, TopicAssignment Assignment, TopicOverrides Settings)
    : Purpose;

/// <summary>A write to ZooKeeper that adds partitions to a topic.</summary>
public sealed partial record GrowTopic(CallId Call, string Topic) : Purpose;

/// <summary>A write to ZooKeeper that creates a znode to request the deletion of a topic. The controller starts the
/// deletion when it sees the new znode.</summary>
public sealed partial record WishDeletion(CallId Call, string Topic) : Purpose;

/// <summary>A write to ZooKeeper that deletes the znodes of a topic. The controller sends it after all replicas have
/// deleted the topic's data.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Entries">The topic's znodes, in the order of the write's operations.</param>
public sealed partial record RemoveTopic(string Topic, ImmutableArray<MetadataKey> Entries) : Purpose;

/// <summary>A write to ZooKeeper that deletes processed notifications, such as the znodes that announce ISR changes. If
/// the write fails, the controller reads the notifications again.</summary>
public sealed partial record TakeDown(MetadataKey From) : Purpose;

/// <summary>A write to ZooKeeper that clears a broker's "may have lost records" flag. The controller sends this write
/// once the broker has left every ISR. Afterwards, the broker can be a leader or a follower again.</summary>
public sealed partial record SettleTail(BrokerId Broker, BrokerEpoch Epoch) : Purpose;

/// <summary>Marks a pending ZooKeeper write from the time when this broker was still the controller. The broker ignores
/// the write's result.</summary>
public sealed partial record Bygone : Purpose;
