namespace Reference.Replication.Controllers;

/// <summary>Identifies a client's request that waits for the controller's response. No two waiting requests have the
/// same id.</summary>
public readonly partial record struct CallId(long Value) : IComparable<CallId>, IFingerprinted
{
    /// <inheritdoc/>
    public int CompareTo(CallId other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    public override string ToString() => $"call {Value}";
}

/// <summary>Two random numbers that decide which brokers store the replicas of a new topic. Both numbers must be at
/// least 0.</summary>
/// <param name="Start">Selects the broker of the first partition.</param>
/// <param name="Shift">Selects the distance between the first and the second replica of a partition.</param>
public readonly partial record struct Spread(int Start, int Shift) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => $"{Start}+{Shift}";
}

/// <summary>A topic that a client wants to create.</summary>
/// <param name="Name">The topic's name.</param>
/// <param name="Partitions">The number of partitions. The value −1 means <c>num.partitions</c>, or as many as
/// <paramref name="Assignment"/> lists.</param>
/// <param name="ReplicationFactor">The number of replicas of each partition. The value −1 means
/// <c>default.replication.factor</c>, or as many as <paramref name="Assignment"/> lists.</param>
/// <param name="Assignment">The replicas of each partition. If this list is empty, the controller chooses the
/// replicas.</param>
/// <param name="Settings">The topic's settings. The controller refuses a value of null.</param>
/// <param name="Spread">The random numbers for the controller's choice of replicas.</param>
public sealed partial record NewTopic(
    string Name, int Partitions, int ReplicationFactor,
    ImmutableSortedDictionary<int, ImmutableArray<BrokerId>> Assignment,
    ImmutableSortedDictionary<string, string?> Settings, Spread Spread) : IFingerprinted
{
    public static readonly ImmutableSortedDictionary<int, ImmutableArray<BrokerId>> NoAssignment =
        ImmutableSortedDictionary<int, ImmutableArray<BrokerId>>.Empty;
    public static readonly ImmutableSortedDictionary<string, string?> NoSettings =
        ImmutableSortedDictionary.Create<string, string?>(StringComparer.Ordinal);

    /// <inheritdoc/>
    public override string ToString() => $"{Name} {Partitions}×{ReplicationFactor} spread {Spread}";
}

/// <summary>A topic to which a client wants to add partitions.</summary>
/// <param name="Name">The topic's name.</param>
/// <param name="Count">The number of partitions that the topic will have.</param>
/// <param name="Assignment">The replicas of each new partition. If this list is empty, the controller chooses the
/// replicas.</param>
public sealed partial record NewPartitions(string Name, int Count, ImmutableArray<ImmutableArray<BrokerId>> Assignment)
    : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => $"{Name} to {Count}";
}

/// <summary>The controller's result for one topic of a client's request. A request can name several topics.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Error">The error code for Kafka's clients.</param>
/// <param name="Message">An explanation for people, or null if there was no error.</param>
public sealed partial record TopicResult(string Topic, ErrorCode Error, string? Message = null) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => Error == ErrorCode.None ? $"{Topic} ok" : $"{Topic} {Error}: {Message}";
}

/// <summary>The controller's result for one partition of an operator's request.</summary>
/// <param name="Partition">The topic and the partition's number.</param>
/// <param name="Error">The error code for Kafka's clients.</param>
/// <param name="Message">An explanation for people, or null if there was no error.</param>
public sealed partial record PartitionOutcome(PartitionId Partition, ErrorCode Error, string? Message = null)
    : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() =>
        Error == ErrorCode.None ? $"{Partition} ok" : $"{Partition} {Error}: {Message}";
}
