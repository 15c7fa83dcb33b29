namespace Reference.Replication.Controllers;

/// <summary>The controller's knowledge about a topic.</summary>
/// <param name="Assignment">The replicas of each partition, or null until the controller has read the topic's
/// znode.</param>
/// <param name="Version">The version of the topic's znode. A write that adds partitions fails if the znode has another
/// version.</param>
/// <param name="Settings">The settings that differ from the brokers' defaults.</param>
/// <param name="Deleting">Whether the topic is being deleted. Its partitions then get no more leaders.</param>
public sealed partial record TopicView(TopicAssignment? Assignment, int Version, TopicOverrides Settings, bool Deleting)
    : IFingerprinted
{
    /// <summary>The topic's id. It is valid even before the topic's znode contains it.</summary>
    public TopicUuid Id { get; init; }

    /// <summary>The accepted reassignment requests that the controller hasn't begun to write, oldest first.</summary>
    public ImmutableArray<MoveWish> Wishes { get; init; } = [];

    /// <summary>Whether the controller is writing the topic's znode, or reading it again after a failed
    /// write.</summary>
    public bool IsChanging { get; init; }

    /// <summary>
    /// Whether the ensemble has denied the last write to the topic's znode. The controller tries again only when a
    /// client requests a reassignment, or when all replicas have confirmed the topic's deletion.
    /// </summary>
    public bool IsDenied { get; init; }
}

/// <summary>
/// The dynamic broker defaults for <c>min.insync.replicas</c> and <c>unclean.leader.election.enable</c>. They apply to
/// topics without their own value.
/// </summary>
public sealed partial record TopicDefaults(int MinInsyncReplicas, bool UncleanLeaderElection) : IFingerprinted;

/// <summary>The controller's knowledge about a partition.</summary>
/// <param name="Replicas">The brokers in the assignment. The first one is the preferred replica.</param>
public sealed partial record PartitionView(ImmutableArray<BrokerId> Replicas) : IFingerprinted
{
    /// <summary>The latest partition state that the controller has read or written, or null if there is none.</summary>
    public PartitionState? State { get; init; }

    /// <summary>Whether the controller has read the partition's state from ZooKeeper, or found that there is none yet.
    /// The value becomes false again if a failed write shows that the controller's copy is stale.</summary>
    public bool IsLoaded { get; init; }

    /// <summary>Whether the controller is writing a new state of this partition. The controller's next decision about
    /// the partition must wait for the result of the write.</summary>
    public bool IsWriting { get; init; }

    /// <summary>Whether the partition needs a new leader epoch, because its leader may have restarted.</summary>
    public bool NeedsNewEpoch { get; init; }

    /// <summary>The zxid of the last write to the partition's state. This value is set only while a new controller
    /// loads the cluster's metadata, and is 0 afterwards.</summary>
    public long Mzxid { get; init; }

    /// <summary>True if a preferred leader election has been requested for this partition. The controller resets this
    /// flag when it next decides on the partition's leader, even if the preferred replica can't take over.</summary>
    public bool WantsPreferred { get; init; }

    /// <summary>The replicas that may be missing acknowledged records. The controller must remove them from the ISR,
    /// and also from the ELR, unless they have only restarted.</summary>
    public BrokerSet Suspects { get; init; } = BrokerSet.Empty;

    /// <summary>The replicas whose disks have lost flushed records. These replicas can become leader only if no replica
    /// is intact, or in an unclean leader election.</summary>
    public BrokerSet Lost { get; init; } = BrokerSet.Empty;

    /// <summary>What the registered replicas have reported of their logs, while the next leader may depend on that.
    /// </summary>
    internal ImmutableSortedDictionary<BrokerId, LogExtent> Extents { get; init; } =
        ImmutableSortedDictionary<BrokerId, LogExtent>.Empty;

    /// <summary>The broker whose <see cref="ReportsDue"/> ends the wait for more logs, or None.</summary>
    internal BrokerId WaitsAfter { get; init; } = BrokerId.None;

    /// <summary>The replicas whose last answer has said that their disk is full.</summary>
    internal BrokerSet Full { get; init; } = BrokerSet.Empty;

    /// <summary>The replicas whose last answer has said that their log directory is offline.</summary>
    internal BrokerSet Offline { get; init; } = BrokerSet.Empty;

    /// <summary>The replicas that haven't confirmed the deletion of their data yet. The set is empty unless the
    /// partition is being deleted.</summary>
    public BrokerSet Undeleted { get; init; } = BrokerSet.Empty;

    /// <summary>Whether an operator allows the next decision about the leader to be an unclean election.</summary>
    public bool WantsUnclean { get; init; }

    /// <summary>
    /// The replicas that a reassignment has removed and that have confirmed the deletion of their log, but that the
    /// topic's znode still lists as leftovers.
    /// </summary>
    public BrokerSet Emptied { get; init; } = BrokerSet.Empty;

    internal PartitionView WithoutLogs() => Extents.IsEmpty && WaitsAfter == BrokerId.None
        ? this
        : this with { Extents = Extents.Clear(), WaitsAfter = BrokerId.None };
}

/// <summary>The state of a broker's controller code. This state is only in memory, because each new controller reads
/// all metadata from ZooKeeper.</summary>
public sealed partial record ControllerState : IFingerprinted
{
    /// <summary>The controller state of a broker that has just started.</summary>
    public static readonly ControllerState Initial = new();

    public ControllerPhase Phase { get; init; } = ControllerPhase.Unconnected;

    /// <summary>The id of the broker's session with the ensemble, or 0 if the broker has no session.</summary>
    public long Session { get; init; }

    /// <summary>The controller epoch of this broker, or 0 if this broker isn't the controller.</summary>
    public int Epoch { get; init; }

    /// <summary>The version that the znode <c>/controller_epoch</c> had when this controller was elected. A write of
    /// this controller fails if the version has changed.</summary>
    public int EpochVersion { get; init; } = -1;

    /// <summary>The number of reads to which the ensemble hasn't responded yet.</summary>
    public int PendingReads { get; init; }

    /// <summary>The number of unanswered ZooKeeper reads that this broker sent before it stopped being the controller.
    /// The broker ignores their responses when they arrive.</summary>
    public int StaleReads { get; init; }

    /// <summary>The controller's pending writes to ZooKeeper, oldest first. Each entry says why the write was
    /// made.</summary>
    public Sequence<PendingWrite> Writes { get; init; } = [];

    [NotInFingerprint("each key is its broker's id", Part = "Key")]
    public ImmutableSortedDictionary<BrokerId, RegisteredBroker> Brokers { get; init; } =
        ImmutableSortedDictionary<BrokerId, RegisteredBroker>.Empty;

    /// <summary>The brokers that are about to stop.</summary>
    public BrokerSet ShuttingDown { get; init; } = BrokerSet.Empty;

    /// <summary>The brokers that this broker suspects to be dead, because they have refused a connection. The
    /// controller watches all registered brokers, but any other broker watches only the controller.</summary>
    public BrokerSet Doubted { get; init; } = BrokerSet.Empty;

    public ImmutableSortedDictionary<string, TopicView> Topics { get; init; } =
        ImmutableSortedDictionary.Create<string, TopicView>(StringComparer.Ordinal);

    public ImmutableSortedDictionary<PartitionId, PartitionView> Partitions { get; init; } =
        ImmutableSortedDictionary<PartitionId, PartitionView>.Empty;

    /// <summary>The partitions that the controller must check, because they may need another leader or another
    /// ISR.</summary>
    public ImmutableSortedSet<PartitionId> ToCheck { get; init; } = [];

    /// <summary>The topics that a client has asked to delete.</summary>
    public ImmutableSortedSet<string> Deletions { get; init; } =
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>The requests that the controller still has to send to each registered broker.</summary>
    public ImmutableSortedDictionary<BrokerId, Outbox> Outboxes { get; init; } =
        ImmutableSortedDictionary<BrokerId, Outbox>.Empty;

    /// <summary>The clients' requests that still wait for the controller's response.</summary>
    public ImmutableSortedDictionary<CallId, Call> Calls { get; init; } = ImmutableSortedDictionary<CallId, Call>.Empty;

    /// <summary>
    /// The topics whose znode may need an update, to store the topic id or the next step of a reassignment.
    /// </summary>
    public ImmutableSortedSet<string> Unsettled { get; init; } =
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>
    /// The content of <c>/admin/reassign_partitions</c>, or null while the controller waits to read it.
    /// </summary>
    public StoredTargets? Targets { get; init; }

    /// <summary>
    /// The dynamic defaults that override the static broker settings, or null. They are kept when this broker stops
    /// being the controller.
    /// </summary>
    public TopicDefaults? Defaults { get; init; }

    /// <summary>The brokers that can get a new topic's replicas, including those that are down.</summary>
    internal BrokerSet Placeable => BrokerSet.Of(Brokers.Keys).Union(Roster?.Placeable ?? []);

    /// <summary>Null until the host has read it. It is kept when this broker stops being the controller.</summary>
    internal Roster? Roster { get; init; }

    internal Reach Reach { get; init; } = Reach.Unknown;

    /// <summary>Whether this broker believes that it is the controller.</summary>
    public bool IsController => Phase is ControllerPhase.Loading or ControllerPhase.Active;

    /// <summary>Returns the suspects of a partition that show no sign of a loss.</summary>
    internal BrokerSet OnlyRestarted(BrokerSet suspects, BrokerSet lost) =>
        suspects.IsEmpty ? suspects : BrokerSet.Of(suspects.Except(lost).Where(broker =>
            Brokers.GetValueOrDefault(broker)?.Registration is { IsRestart: true, MayLackTails: false }));

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Phase} epoch {Epoch}: {Brokers.Count} brokers, {Topics.Count} topics, {Partitions.Count} partitions, "
            + $"{ToCheck.Count} due";
}
