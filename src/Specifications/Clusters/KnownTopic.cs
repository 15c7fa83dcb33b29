using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>The controller's view of a topic.</summary>
/// <param name="Znode">The topic's znode, or null if the controller knows only the topic's name.</param>
internal sealed record KnownTopic(MetadataNode? Znode = null, TopicOverrides? Settings = null, bool IsDeleting = false)
{
    public string? Setting(string name) => Settings?.Values.GetValueOrDefault(name);
}

/// <summary>The controller's view of a partition.</summary>
internal sealed record KnownPartition(PartitionId Id, ImmutableArray<BrokerId> Replicas)
{
    /// <summary>The partition state that the controller last read from ZooKeeper or successfully wrote there, or
    /// null.</summary>
    public PartitionState? State { get; init; }

    /// <summary>Whether the controller must read this partition's state from ZooKeeper before making any decision about
    /// the partition.</summary>
    public bool NeedsRead { get; init; } = true;

    /// <summary>The zxid of the last change to the partition's state znode (ZooKeeper's mzxid). The value comes from
    /// the controller's latest read of this znode, so it can be out of date.</summary>
    public long Mzxid { get; init; }

    public ElectionReasons Reasons { get; init; } = ElectionReasons.None;

    /// <summary>The partition state that the controller is writing to the ensemble, and the reasons for it. Null if no
    /// write is in flight.</summary>
    public (PartitionState State, ElectionReasons Reasons)? Writing { get; init; }

    /// <summary>The replicas that must delete their logs, and haven't confirmed the deletion yet.</summary>
    public BrokerSet MustDelete { get; init; } = [];

    /// <summary>Whether the controller has no pending read or write of this partition's state.</summary>
    public bool IsIdle => !NeedsRead && Writing is null;

    public BrokerId Preferred => Replicas.IsEmpty ? BrokerId.None : Replicas[0];

    public LeaderEpoch LeaderEpoch => State?.LeaderEpoch ?? LeaderEpoch.None;

    public PartitionOrder Order(bool isNew = false) => new(Id, State!, Replicas, isNew);
}
