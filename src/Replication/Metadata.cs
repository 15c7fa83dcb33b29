namespace Reference.Replication;

/// <summary>The id of a broker, from the broker's setting <c>broker.id</c>.</summary>
public readonly partial record struct BrokerId(int Value) : IComparable<BrokerId>, IFingerprinted
{
    /// <summary>Means that there is no broker, for example when a partition has no leader. The value is −1, as in
    /// Kafka's protocol and znodes.</summary>
    public static readonly BrokerId None = new(-1);

    /// <inheritdoc/>
    public int CompareTo(BrokerId other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}

/// <summary>Identifies one registration of a broker. A later registration always has a higher broker epoch, because the
/// epoch is the czxid of the registration's znode.</summary>
public readonly partial record struct BrokerEpoch(long Value) : IComparable<BrokerEpoch>, IFingerprinted
{
    /// <summary>Means that the broker epoch isn't known, for example because the broker isn't registered.</summary>
    public static readonly BrokerEpoch Unknown = new(-1);

    /// <inheritdoc/>
    public int CompareTo(BrokerEpoch other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);

    public static bool operator <(BrokerEpoch left, BrokerEpoch right) => left.Value < right.Value;
    public static bool operator >(BrokerEpoch left, BrokerEpoch right) => left.Value > right.Value;
    public static bool operator <=(BrokerEpoch left, BrokerEpoch right) => left.Value <= right.Value;
    public static bool operator >=(BrokerEpoch left, BrokerEpoch right) => left.Value >= right.Value;
}

/// <summary>Identifies a partition by its topic and its number. The text form, such as <c>orders-0</c>, is also the
/// name of the partition's folder.</summary>
public readonly partial record struct PartitionId(string Topic, int Partition)
    : IComparable<PartitionId>, IFingerprinted
{
    /// <inheritdoc/>
    public int CompareTo(PartitionId other) =>
        string.CompareOrdinal(Topic, other.Topic) is var byTopic && byTopic != 0
            ? byTopic
            : Partition.CompareTo(other.Partition);

    /// <inheritdoc/>
    public override string ToString() =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{Topic}-{Partition}");
}

/// <summary>A number that rises when the controller changes the leader or the ISR of a partition. Each record stores
/// the leader epoch in which the record was appended.</summary>
public readonly partial record struct LeaderEpoch(int Value) : IComparable<LeaderEpoch>, IFingerprinted
{
    /// <summary>Means that there is no leader epoch, for example in an empty log. The value is −1, as in Kafka's
    /// protocol.</summary>
    public static readonly LeaderEpoch None = new(-1);

    public static readonly LeaderEpoch First = new(0);

    public LeaderEpoch Next => new(Value + 1);

    /// <inheritdoc/>
    public int CompareTo(LeaderEpoch other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);

    public static bool operator <(LeaderEpoch left, LeaderEpoch right) => left.Value < right.Value;
    public static bool operator >(LeaderEpoch left, LeaderEpoch right) => left.Value > right.Value;
    public static bool operator <=(LeaderEpoch left, LeaderEpoch right) => left.Value <= right.Value;
    public static bool operator >=(LeaderEpoch left, LeaderEpoch right) => left.Value >= right.Value;
}

/// <summary>A partition's leader, leader epoch and in-sync replicas. The ensemble stores these values in the
/// partition's znode <c>state</c>.</summary>
/// <param name="Leader">The leader, or <see cref="BrokerId.None"/>.</param>
/// <param name="LeaderEpoch">The leader epoch of this leader.</param>
/// <param name="Isr">The in-sync replicas. Each of them has every committed record.</param>
/// <param name="Elr">The eligible leader replicas (KIP-966), which left the ISR when it became smaller than
/// <c>min.insync.replicas</c>. They also have every committed record, because nothing is committed while the ISR is so
/// small.</param>
/// <param name="ControllerEpoch">The epoch of the controller that last wrote the state, or that a leader knew when it
/// last changed the ISR.</param>
/// <param name="Version">The version of the znode. A write must name this version, or the ensemble refuses the
/// write.</param>
public sealed partial record PartitionState(BrokerId Leader, LeaderEpoch LeaderEpoch, BrokerSet Isr, BrokerSet Elr,
    int ControllerEpoch, int Version) : IFingerprinted
{
    /// <summary>The last-resort candidates for leader. Each of these replicas used to be in sync or eligible to lead,
    /// but may have lost unflushed records since then.</summary>
    /// <remarks>KIP-966 has a similar field, the last known ELR. This set is empty while the partition has a
    /// leader.</remarks>
    public BrokerSet LastKnown { get; init; } = BrokerSet.Empty;

    /// <summary>The members of the ELR that have restarted since they were in sync. They lead only after a comparison
    /// of logs, because their disks may be older than they were. The ISR's only member is listed too while other logs
    /// are still to be compared with its own (CTRL-LEAD-13).</summary>
    internal BrokerSet Restarted { get; init; } = BrokerSet.Empty;

    /// <inheritdoc/>
    public override string ToString() =>
        $"leader {Leader} epoch {LeaderEpoch} isr {Isr}{(Elr.IsEmpty ? "" : $" elr {Elr}")}"
            + (Restarted.IsEmpty ? "" : $" restarted {Restarted}")
            + $"{(LastKnown.IsEmpty ? "" : $" last known {LastKnown}")} controller {ControllerEpoch} v{Version}";
}
