namespace Reference.Replication.Groups;

/// <summary>
/// An offset of an open transaction. It is in the coordinator's log, but takes effect only if the transaction commits.
/// </summary>
public sealed partial record PendingOffset(string Group, TopicPartition Partition, CommittedOffset Offset,
    long ProducerId) : IFingerprinted;

/// <summary>A pending write of offsets that belong to a producer's transaction.</summary>
public sealed partial record StorePendingOffsets(string Group, long Token, long ProducerId,
    ImmutableSortedDictionary<TopicPartition, CommittedOffset> Offsets) : PendingAppend(Group);

/// <summary>A pending write of a marker, which ends a transaction for all groups of the coordinator.</summary>
public sealed partial record StoreMarker(long Token, long ProducerId, bool Commit) : PendingAppend("");

/// <summary>A pending write that changes nothing, and only shows that this broker still leads the log. An OffsetFetch
/// with <c>require_stable</c> waits for it. The host reports it as done without writing if the ensemble shows the same.
/// </summary>
internal sealed partial record ConfirmLeadership(string Group, long Token, ImmutableArray<TopicPartition>? Partitions)
    : PendingAppend(Group)
{
    /// <summary>The write is a tombstone for this partition, which no topic can have.</summary>
    public static readonly TopicPartition NoPartition = new("", 0);
}
