namespace Reference.Replication.Controllers;

/// <summary>A reassignment that is under way. Until it ends, the partition has the replicas of both lists.</summary>
/// <param name="Origin">The replicas from before the reassignment. Cancelling returns to them.</param>
/// <param name="Target">The replicas that the partition will have.</param>
public sealed partial record PartitionMove(ImmutableArray<BrokerId> Origin, ImmutableArray<BrokerId> Target)
    : IFingerprinted
{
    /// <summary>The brokers that must copy the partition.</summary>
    public IEnumerable<BrokerId> Adding => Target.Except(Origin);

    /// <inheritdoc/>
    public override string ToString() => $"from [{string.Join(',', Origin)}] to [{string.Join(',', Target)}]";
}

/// <summary>An operator's request to reassign one partition.</summary>
/// <param name="Partition">The topic and the partition's number.</param>
/// <param name="Replicas">The target replicas, starting with the preferred leader.</param>
/// <param name="Cancels">Whether to cancel the current reassignment instead, and restore the old replicas.</param>
public sealed partial record PartitionTarget(
    PartitionId Partition, ImmutableArray<BrokerId> Replicas, bool Cancels = false) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => $"{Partition} {(Cancels ? "back" : $"to [{string.Join(',', Replicas)}]")}";
}

/// <summary>The content of the znode <c>/admin/reassign_partitions</c>.</summary>
public sealed partial record TargetList(ImmutableArray<PartitionTarget> Targets) : MetadataValue
{
    /// <inheritdoc/>
    public override string ToString() => $"move {string.Join(", ", Targets)}";
}

/// <summary>The controller's copy of the znode <c>/admin/reassign_partitions</c>.</summary>
/// <param name="Targets">The reassignments that the znode asks for.</param>
/// <param name="Version">The version of the znode, or −1 if it doesn't exist.</param>
public sealed partial record StoredTargets(
    [NotInFingerprint("each key is its target's partition", Part = "Key")]
    ImmutableSortedDictionary<PartitionId, PartitionTarget> Targets,
    int Version) : IFingerprinted
{
    public static readonly StoredTargets None = new(ImmutableSortedDictionary<PartitionId, PartitionTarget>.Empty, -1);
}

/// <summary>
/// One partition of a reassignment request that the controller has accepted, but not yet written to ZooKeeper.
/// </summary>
public sealed partial record MoveWish(CallId Call, PartitionTarget Target) : IFingerprinted;

/// <summary>The part of a write that changes a topic's znode.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Assignment">The new content of the znode.</param>
/// <param name="Moved">The partitions that get a new replica list.</param>
/// <param name="Wishes">The reassignment requests that the write stores.</param>
public sealed partial record AssignmentChange(
    string Topic, TopicAssignment Assignment, ImmutableArray<PartitionId> Moved, ImmutableArray<MoveWish> Wishes)
    : IFingerprinted;

/// <summary>A partition's replicas, and the progress of its reassignment.</summary>
/// <param name="Replicas">The brokers in the assignment.</param>
/// <param name="Move">The reassignment that is under way, or null.</param>
/// <param name="Leftovers">The former replicas that may still have a log.</param>
internal readonly record struct Placement(ImmutableArray<BrokerId> Replicas, PartitionMove? Move, BrokerSet Leftovers)
{
    /// <summary>
    /// Replaces the partition's replicas. Removed replicas become <see cref="Leftovers"/>, which must still delete
    /// their log.
    /// </summary>
    public Placement With(ImmutableArray<BrokerId> replicas, PartitionMove? move) =>
        new(replicas, move, Leftovers.Union([.. Replicas]).Except([.. replicas]));

    public bool IsSameAs(Placement other) =>
        Replicas.SequenceEqual(other.Replicas) && Leftovers.Equals(other.Leftovers)
        && (Move?.Target ?? []).SequenceEqual(other.Move?.Target ?? []);
}
