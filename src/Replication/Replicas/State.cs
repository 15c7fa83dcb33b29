namespace Reference.Replication.Replicas;

/// <summary>The part of a replica's state that is stored in files. After a restart, the replica continues from these
/// files.</summary>
/// <param name="Epochs">The leader epochs of the records.</param>
/// <param name="Start">The offset of the first record that is still kept.</param>
/// <param name="End">The offset that the next record will get. All records below it survive a crash of the
/// process.</param>
/// <param name="Flushed">The offset up to which the log is known to be on disk. A power failure can only remove later
/// records, beginning with the last one.</param>
/// <param name="CheckpointedHighWatermark">The high watermark that the replica has last written to disk.</param>
public sealed partial record ReplicaLog(
    LeaderEpochs Epochs, long Start, long End, long Flushed, long CheckpointedHighWatermark) : IFingerprinted
{
    /// <summary>The empty log of a new replica.</summary>
    public static readonly ReplicaLog Empty = new(LeaderEpochs.Empty, 0, 0, 0, 0);

    public bool IsEmpty => Start == End;

    /// <summary>The <see cref="CurrentEpoch"/> if <see cref="Epochs"/> lacks it, or else None.</summary>
    internal LeaderEpoch UnlistedEpoch { get; init; } = LeaderEpoch.None;

    /// <summary>Like ZAB's currentEpoch: the log is a prefix of the log of this epoch's leader, or of a later
    /// leader's.</summary>
    internal LeaderEpoch CurrentEpoch => UnlistedEpoch > Epochs.Last ? UnlistedEpoch : Epochs.Last;

    /// <summary>Replaces the leader epochs, and keeps the <see cref="CurrentEpoch"/>.</summary>
    [Rule("REPL-EPOCH-4")]
    internal ReplicaLog WithEpochs(LeaderEpochs epochs) =>
        this with { Epochs = epochs, UnlistedEpoch = CurrentEpoch > epochs.Last ? CurrentEpoch : LeaderEpoch.None };

    /// <inheritdoc/>
    public override string ToString() => $"[{Start},{End}) epochs {Epochs}";
}

/// <summary>The leader's information about a follower. This information comes from the follower's fetches in the
/// current leader epoch.</summary>
/// <param name="Broker">The follower's broker.</param>
/// <param name="BrokerEpoch">The broker epoch in the follower's last fetch request.</param>
/// <param name="EndOffset">The end of the follower's log at its last fetch, or −1 before its first fetch.</param>
/// <param name="CaughtUpMs">When the follower last had every record of the leader, in milliseconds of the leader's
/// clock.</param>
/// <param name="FetchedMs">When the follower last fetched, in milliseconds of the leader's clock.</param>
/// <param name="LeaderEndAtFetch">The end of the leader's log at the follower's last fetch. Before the first fetch,
/// this is the largest possible number.</param>
public sealed record Follower(BrokerId Broker, BrokerEpoch BrokerEpoch, long EndOffset, long CaughtUpMs,
    long FetchedMs, long LeaderEndAtFetch) : IFingerprinted
{
    /// <summary>The follower's log start offset at its last fetch, or −1 if it hasn't reported one.</summary>
    public long LogStart { get; init; } = -1;

    /// <summary>The leader's log end at an earlier fetch whose response was too small to get the follower there, until
    /// the follower reaches it.</summary>
    internal (long Offset, long AtMs)? UnreachedEnd { get; init; }

    /// <summary>Adds nothing for a missing <see cref="UnreachedEnd"/>, so that released traces keep their hashes.
    /// </summary>
    public void AddTo(ref Fingerprint fingerprint)
    {
        fingerprint.Add(Broker);
        fingerprint.Add(BrokerEpoch);
        foreach (var word in (ReadOnlySpan<long>)[CaughtUpMs, EndOffset, FetchedMs, LeaderEndAtFetch, LogStart])
            fingerprint.Add(word);
        if (UnreachedEnd is not var (offset, atMs)) return;
        fingerprint.Add(offset);
        fingerprint.Add(atMs);
    }

    /// <inheritdoc/>
    public override string ToString() => $"{Broker} at {EndOffset}";
}

/// <summary>A producer's request that still waits for its response.</summary>
/// <param name="Token">The host's number for the request.</param>
/// <param name="BaseOffset">The offset of the first record.</param>
/// <param name="RequiredOffset">The offset after the last record.</param>
public readonly partial record struct Waiter(long Token, long BaseOffset, long RequiredOffset) : IFingerprinted;

/// <summary>A DeleteRecords request that waits until no member of the ISR has a record below the offset.</summary>
public readonly partial record struct Deletion(long Token, long Offset) : IFingerprinted;

/// <summary>An ISR change that the leader has requested. The leader doesn't know yet whether the change has
/// succeeded.</summary>
/// <param name="Isr">The new ISR.</param>
/// <param name="Elr">The new eligible leader replicas.</param>
/// <param name="IsUnknown">Whether the leader is reading the partition state to learn which ISR is stored. The leader
/// does so after a write that may have failed, and after a restart within its leader epoch.</param>
public sealed partial record IsrChange(BrokerSet Isr, BrokerSet Elr, bool IsUnknown) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() =>
        $"isr {Isr}{(Elr.IsEmpty ? "" : $" elr {Elr}")}{(IsUnknown ? ", fate unknown" : "")}";
}

/// <summary>The produce requests that wait until the transaction coordinator has verified their transaction.</summary>
/// <param name="ProducerId">The producer.</param>
/// <param name="Epoch">The producer epoch of the batches.</param>
/// <param name="Waiting">The requests, in the order of their arrival. There is at least one.</param>
/// <param name="SawMarker">Whether the leader has appended a marker of this producer since it asked.</param>
public sealed partial record Verification(long ProducerId, short Epoch, ImmutableArray<ProduceReceived> Waiting,
    bool SawMarker) : IFingerprinted
{
    /// <summary>Matches the coordinator's response to this verification.</summary>
    public long Token => Waiting[0].Token;

    /// <inheritdoc cref="VerifyTransaction.IsInherited"/>
    internal bool IsInherited { get; init; }

    internal VerifyTransaction Request => new(Token, ProducerId, Epoch) { IsInherited = IsInherited };

    /// <summary>After a marker, the first batch would open a transaction.</summary>
    internal Verification Repeated => this with { SawMarker = false, IsInherited = false };

    /// <summary>Returns whether the produce request with this token waits for this verification.</summary>
    public bool Holds(long token) => Waiting.Any(request => request.Token == token);

    internal bool IsFor(ProducerBatch batch) => batch.ProducerId == ProducerId && batch.Epoch == Epoch;

    internal IEnumerable<ReplicaEffect> Refusals(ReplicaError error) =>
        from request in Waiting where request.Acks != Acks.None select new AnswerProduce(request.Token, error, -1);
}

/// <summary>The part of a replica's state that only a leader has.</summary>
/// <param name="EpochStart">The end of the leader's log when it was elected.</param>
/// <param name="Followers">The other replicas of the partition, ordered by broker.</param>
/// <param name="CommitWaiters">The produce requests with acks=all that wait for a commit, in the order of the
/// log.</param>
/// <param name="LocalWaiters">The produce requests with acks=1 that wait until the leader has stored their records, in
/// the order of the log.</param>
/// <param name="Change">The ISR change that is in flight, or null.</param>
/// <param name="Producers">The idempotent producers with batches in the log. The value is null until a new leader needs
/// it for the first time.</param>
public sealed partial record Leadership(
    long EpochStart, ImmutableArray<Follower> Followers, Sequence<Waiter> CommitWaiters, Sequence<Waiter> LocalWaiters,
    IsrChange? Change, Producers? Producers) : IFingerprinted
{
    /// <summary>The transaction verifications that coordinators haven't answered yet.</summary>
    public ImmutableArray<Verification> Verifications { get; init; } = [];

    /// <summary>The <see cref="MarkerFence.Retries"/> that each producer's latest coordinator has sent in this leader
    /// epoch, unless they are 0.</summary>
    internal ImmutableSortedDictionary<long, int> MarkerRetries { get; init; } =
        ImmutableSortedDictionary<long, int>.Empty;

    /// <summary>The DeleteRecords requests that wait for the followers.</summary>
    public ImmutableArray<Deletion> Deletions { get; init; } = [];
}

/// <summary>The state of a replica. A replica is one broker's copy of a partition.</summary>
/// <param name="Log">The part of the state that is on disk.</param>
/// <param name="Settings">The topic's settings.</param>
/// <param name="Phase">The replica's current phase.</param>
/// <param name="HighWatermark">The first offset that isn't known to be committed. Consumers read only below this
/// offset.</param>
/// <param name="Partition">The partition state that the controller has last sent or this leader has last written. The
/// value is null before the controller's first command.</param>
/// <param name="Replicas">The brokers that store the partition.</param>
/// <param name="EnteredEpoch">The latest leader epoch that the replica has been in, including epochs before its last
/// restart.</param>
/// <param name="MayLackRecords">Whether the replica may lack records that it once acknowledged, because of a power
/// failure or a damaged log. The value stays true until the replica leads, or is neither in the ISR nor eligible to
/// lead.</param>
/// <param name="Lead">The part of the state that only a leader has, or null if this replica doesn't lead.</param>
/// <param name="AskedEpoch">The epoch whose end a follower has asked for, or None.</param>
public sealed partial record ReplicaState(
    ReplicaLog Log, ReplicaSettings Settings, ReplicaPhase Phase, long HighWatermark, PartitionState? Partition,
    BrokerSet Replicas, LeaderEpoch EnteredEpoch, bool MayLackRecords, Leadership? Lead, LeaderEpoch AskedEpoch)
    : IFingerprinted
{
    /// <summary>Whether the disk has lost records of this log. If so, the replica replaces its whole log with a copy of
    /// the leader's log.</summary>
    public bool IsIncomplete { get; init; }

    /// <summary>
    /// Whether the leader-epoch checkpoint file still lists epochs without records, which recovery has removed from
    /// <see cref="Log"/>.
    /// </summary>
    public bool HasLeftoverEpochs { get; init; }

    /// <summary>The replicas that a reassignment is adding.</summary>
    public BrokerSet Adding { get; init; } = BrokerSet.Empty;

    /// <summary>The version of the leader's <see cref="Horizon"/> when this follower began to copy the log from its
    /// start, or 0 if it isn't making such a copy.</summary>
    internal long CopiedUnder { get; init; }

    /// <summary>The partition's <c>min.insync.replicas</c>, also if no setting gives it.</summary>
    internal int MinInSync => ReplicaCounts.MinInSync(Settings.MinInSync, Replicas.Except(Adding).Count);

    /// <inheritdoc/>
    public override string ToString() => $"{Phase} {Partition} log {Log} hw {HighWatermark}"
        + (Lead is { } lead ? $" followers {string.Join(", ", lead.Followers)}" : "");
}
