namespace Reference.Replication.Controllers;

/// <summary>Describes a registered broker.</summary>
/// <param name="Id">The broker's id.</param>
/// <param name="Epoch">The broker epoch, which is the czxid of the registration.</param>
/// <param name="Version">The version of the registration's znode.</param>
/// <param name="Registration">The contents of the registration.</param>
public sealed partial record RegisteredBroker(
    BrokerId Id, BrokerEpoch Epoch, int Version, BrokerRegistration Registration) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => $"{Id} epoch {Epoch} {Registration}";
}

/// <summary>The state and the replicas of a partition, as the controller sends them to a broker.</summary>
/// <param name="Partition">The topic and the partition's number.</param>
/// <param name="State">The partition state that the ensemble has stored.</param>
/// <param name="Replicas">The brokers in the assignment. The first one is the preferred replica.</param>
/// <param name="IsNew">Whether the partition has just been created. An empty log is then correct.</param>
public sealed partial record PartitionOrder(
    PartitionId Partition, PartitionState State, ImmutableArray<BrokerId> Replicas, bool IsNew) : IFingerprinted
{
    /// <summary>The controller sends the id −2 instead of a leader's id when a partition has been deleted. A broker
    /// that receives this id forgets the partition.</summary>
    public static readonly BrokerId DeletedLeader = new(-2);

    /// <summary>The id of the partition's topic.</summary>
    public TopicUuid TopicId { get; init; }

    /// <summary>The replicas that a reassignment is adding.</summary>
    public BrokerSet Adding { get; init; } = BrokerSet.Empty;

    /// <summary>Whether the partition is being deleted.</summary>
    public bool IsDeletion => State.Leader == DeletedLeader;

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Partition} {State} of [{string.Join(',', Replicas)}]{(IsNew ? " new" : "")}";
}

/// <summary>A command to a broker to stop its replica of one partition.</summary>
/// <param name="Partition">The topic and the partition's number.</param>
/// <param name="LeaderEpoch">The partition's leader epoch when the controller decided. A replica with a later leader
/// epoch continues (CTRL-FENCE-3).</param>
/// <param name="Delete">Whether the broker also deletes the replica's data.</param>
public sealed partial record StopOrder(PartitionId Partition, LeaderEpoch LeaderEpoch, bool Delete) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => $"{Partition} epoch {LeaderEpoch}{(Delete ? " delete" : "")}";
}

/// <summary>A request from the controller to a broker.</summary>
/// <param name="Controller">The broker that is the controller.</param>
/// <param name="ControllerEpoch">The controller epoch of the sender.</param>
/// <param name="BrokerEpoch">The broker epoch of the receiver, as far as the sender knows.</param>
public closed partial record ControllerRequest(BrokerId Controller, int ControllerEpoch, BrokerEpoch BrokerEpoch)
    : IFingerprinted;

/// <summary>The controller commands a broker to lead or follow partitions.</summary>
/// <param name="Controller">The broker that is the controller.</param>
/// <param name="ControllerEpoch">The controller epoch of the sender.</param>
/// <param name="BrokerEpoch">The broker epoch of the receiver, as far as the sender knows.</param>
/// <param name="Partitions">The partitions, sorted by topic and number.</param>
/// <param name="Brokers">The registered brokers that hold these partitions. Followers need the leaders' addresses, and
/// leaders need the followers' broker epochs.</param>
public sealed partial record LeaderAndIsr(BrokerId Controller, int ControllerEpoch, BrokerEpoch BrokerEpoch,
    ImmutableArray<PartitionOrder> Partitions, ImmutableArray<RegisteredBroker> Brokers)
    : ControllerRequest(Controller, ControllerEpoch, BrokerEpoch)
{
    /// <inheritdoc/>
    public override string ToString() =>
        $"LEADERANDISR controller {Controller} epoch {ControllerEpoch} broker epoch {BrokerEpoch}: "
            + $"{string.Join("; ", Partitions)}";
}

/// <summary>The controller informs a broker about all registered brokers, and about partitions that have
/// changed.</summary>
/// <param name="Controller">The broker that is the controller.</param>
/// <param name="ControllerEpoch">The controller epoch of the sender.</param>
/// <param name="BrokerEpoch">The broker epoch of the receiver, as far as the sender knows.</param>
/// <param name="Partitions">The changed partitions, sorted by topic and number. The broker forgets those whose leader
/// is <see cref="PartitionOrder.DeletedLeader"/>.</param>
/// <param name="Brokers">All registered brokers.</param>
public sealed partial record UpdateMetadata(BrokerId Controller, int ControllerEpoch, BrokerEpoch BrokerEpoch,
    ImmutableArray<PartitionOrder> Partitions, ImmutableArray<RegisteredBroker> Brokers)
    : ControllerRequest(Controller, ControllerEpoch, BrokerEpoch)
{
    /// <summary>Whether the request lists all partitions, and not only the changed ones.</summary>
    internal bool IsComplete { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"UPDATEMETADATA controller {Controller} epoch {ControllerEpoch} broker epoch {BrokerEpoch}: "
            + $"brokers {string.Join(',', Brokers.Select(b => b.Id))}; {string.Join("; ", Partitions)}";
}

/// <summary>The controller commands a broker to stop some of its replicas.</summary>
/// <param name="Controller">The broker that is the controller.</param>
/// <param name="ControllerEpoch">The controller epoch of the sender.</param>
/// <param name="BrokerEpoch">The broker epoch of the receiver, as far as the sender knows.</param>
/// <param name="Partitions">The partitions, sorted by topic and number.</param>
public sealed partial record StopReplica(BrokerId Controller, int ControllerEpoch, BrokerEpoch BrokerEpoch,
    ImmutableArray<StopOrder> Partitions)
    : ControllerRequest(Controller, ControllerEpoch, BrokerEpoch)
{
    /// <inheritdoc/>
    public override string ToString() =>
        $"STOPREPLICA controller {Controller} epoch {ControllerEpoch} broker epoch {BrokerEpoch}: "
            + $"{string.Join("; ", Partitions)}";
}

/// <summary>A broker's response to the controller's command for one partition.</summary>
public readonly partial record struct PartitionAnswer(PartitionId Partition, ErrorCode Error) : IFingerprinted
{
    /// <summary>The replica's records, if the command had neither a leader nor an ISR, or too old an epoch.</summary>
    internal LogExtent? Extent { get; init; }

    internal FolderState Folder { get; init; }

    /// <inheritdoc/>
    public override string ToString() => $"{Partition} {Error}" + (Extent is null ? "" : $" with {Extent}");
}
