namespace Reference.Replication.Controllers;

/// <summary>The conditions that a cluster of brokers must eventually meet after all faults have stopped.</summary>
public static class ClusterProgress
{
    /// <summary>All replicas of a partition eventually agree on a leader. <c>Stored</c> is the partition's state in
    /// ZooKeeper, and <c>Known</c> contains the state that each replica knows.</summary>
    [Rule("CTRL-LIVE-8")]
    public static readonly ProgressProperty<(PartitionState? Stored, IEnumerable<PartitionState?> Known)>
        ReplicasAgreeOnALeader = new("CTRL-LIVE-8",
            "if all brokers are running, each partition gets a leader, and all replicas learn of this leader",
            p => p.Stored is { } stored && stored.Leader != BrokerId.None
                && p.Known.All(known => known?.Leader == stored.Leader && known.LeaderEpoch == stored.LeaderEpoch));
}
