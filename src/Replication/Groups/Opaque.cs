namespace Reference.Replication.Groups;

/// <summary>Bytes that the members of a group exchange, such as subscriptions and assignments. The coordinator passes
/// these bytes on, and reads only which topics a consumer wants.</summary>
public readonly struct Opaque(ImmutableArray<byte> bytes) : IEquatable<Opaque>, IFingerprinted
{
    public ImmutableArray<byte> Bytes => bytes.IsDefault ? [] : bytes;

    /// <inheritdoc/>
    public bool Equals(Opaque other) => Bytes.AsSpan().SequenceEqual(other.Bytes.AsSpan());

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is Opaque other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => Fingerprint.Of(this).GetHashCode();

    /// <summary>Adds this value's bytes to the hash <c>fingerprint</c>. A null array is hashed like an empty array,
    /// because the two count as equal.</summary>
    public void AddTo(ref Fingerprint fingerprint) => fingerprint.Add(Bytes.AsSpan());

    public static bool operator ==(Opaque a, Opaque b) => a.Equals(b);
    public static bool operator !=(Opaque a, Opaque b) => !a.Equals(b);
}

/// <summary>A partition assignment strategy that a group member supports. <c>Metadata</c> encodes the topics that the
/// member wants to read.</summary>
public readonly partial record struct GroupProtocol(string Name, Opaque Metadata) : IFingerprinted;

/// <summary>A partition of a topic. Partitions are sorted by topic name, and then by number.</summary>
public readonly partial record struct TopicPartition(string Topic, int Partition)
    : IComparable<TopicPartition>, IFingerprinted
{
    /// <inheritdoc/>
    public int CompareTo(TopicPartition other) =>
        string.CompareOrdinal(Topic, other.Topic) is not 0 and var order ? order : Partition.CompareTo(other.Partition);

    public static bool operator <(TopicPartition a, TopicPartition b) => a.CompareTo(b) < 0;
    public static bool operator >(TopicPartition a, TopicPartition b) => a.CompareTo(b) > 0;
    public static bool operator <=(TopicPartition a, TopicPartition b) => a.CompareTo(b) <= 0;
    public static bool operator >=(TopicPartition a, TopicPartition b) => a.CompareTo(b) >= 0;

    /// <inheritdoc/>
    public override string ToString() => $"{Topic}-{Partition}";
}

/// <summary>The offset at which a group continues to read a partition.</summary>
/// <param name="Offset">The offset of the next record to read.</param>
/// <param name="LeaderEpoch">The leader epoch of the record before this offset, or −1 if the client didn't send
/// it.</param>
/// <param name="Metadata">A text that the client stores with the offset.</param>
/// <param name="CommittedMs">When the offset was committed, by the coordinator's clock.</param>
public sealed partial record CommittedOffset(long Offset, int LeaderEpoch, string Metadata, long CommittedMs)
    : IFingerprinted
{
    /// <summary>The topic for which the offset was committed, or null if the coordinator didn't know its id.</summary>
    public TopicId? TopicId { get; init; }

    /// <summary>When the offset expires, if the client has chosen its retention (OffsetCommit 2 to 4).</summary>
    public long? ExpiresMs { get; init; }
}

/// <summary>Distinguishes a topic from a deleted topic with the same name.</summary>
/// <param name="Origin">
/// When the znode <c>/brokers/topics</c> was created. An operator who copies the znodes to another ensemble gives all
/// topics new zxids, and this value keeps them from looking re-created.
/// </param>
/// <param name="Created">The zxid that created the topic's znode.</param>
public readonly partial record struct TopicId(long Origin, long Created) : IFingerprinted
{
    /// <summary>Returns whether this topic is known to be older than another one.</summary>
    public bool Precedes(TopicId other) => Origin == other.Origin && Created < other.Created;
}
