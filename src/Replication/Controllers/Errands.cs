namespace Reference.Replication.Controllers;

/// <summary>
/// An Apache Kafka partition leader asks the controller to store new ISRs (AlterPartition). The controller responds
/// with <see cref="AnswerIsrs"/>.
/// </summary>
public sealed partial record AlterIsrs(
    CallId Call, BrokerId Broker, BrokerEpoch BrokerEpoch, ImmutableArray<IsrProposal> Proposals) : Input
{
    /// <inheritdoc/>
    public override string ToString() =>
        $"{Call}: {Broker} of epoch {BrokerEpoch} asks for {string.Join("; ", Proposals)}";
}

/// <summary>
/// One partition of an AlterPartition request: the new ISR, and the leader epoch and znode version of the state that it
/// should replace.
/// </summary>
public sealed partial record IsrProposal(
    PartitionId Partition, LeaderEpoch LeaderEpoch, int Version, ImmutableArray<IsrMember> Members) : IFingerprinted
{
    /// <summary>
    /// The topic id in the request, or <see cref="TopicUuid.None"/> if the request uses the topic's name.
    /// </summary>
    public TopicUuid TopicId { get; init; }

    /// <summary>Whether the leader says that it is recovering from an unclean election (KIP-704).</summary>
    public bool IsRecovering { get; init; }

    public BrokerSet Isr => BrokerSet.Of(Members.Select(member => member.Broker));

    /// <inheritdoc/>
    public override string ToString() => $"{Partition} epoch {LeaderEpoch} v{Version} isr {Isr}";
}

/// <summary>
/// A member of a proposed ISR. <c>Epoch</c> is the broker epoch from the member's last fetch, or unknown if the request
/// doesn't carry it.
/// </summary>
public readonly partial record struct IsrMember(BrokerId Broker, BrokerEpoch Epoch) : IFingerprinted;

/// <summary>The result for one partition of an AlterPartition request: an error, or the stored state.</summary>
public sealed partial record IsrOutcome(ErrorCode Error, PartitionState? State = null) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => State?.ToString() ?? $"{Error}";
}

/// <summary>The controller responds to <see cref="AlterIsrs"/>: with an error for the whole request, or with an outcome
/// for each proposal, in their order.</summary>
public sealed partial record AnswerIsrs(CallId Call, ErrorCode Error, ImmutableArray<IsrOutcome> Outcomes) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"{Call} answered: {Error} {string.Join("; ", Outcomes)}";
}

/// <summary>
/// An Apache Kafka broker asks for a block of producer ids. The controller responds with
/// <see cref="AnswerProducerIds"/>.
/// </summary>
public sealed partial record AllocateProducerIds(CallId Call, BrokerId Broker, BrokerEpoch BrokerEpoch) : Input
{
    /// <inheritdoc/>
    public override string ToString() => $"{Call}: {Broker} of epoch {BrokerEpoch} asks for producer ids";
}

public sealed partial record AnswerProducerIds(CallId Call, ErrorCode Error, long First = 0, int Count = 0) : Effect
{
    /// <inheritdoc/>
    public override string ToString() => $"{Call} answered: {Error}, {Count} producer ids from {First}";
}

/// <summary>
/// The content of the znode <c>/latest_producer_id_block</c>. All producer ids up to <c>Last</c> are reserved.
/// </summary>
internal sealed partial record ReservedIds(BrokerId Broker, long First, long Last) : MetadataValue
{
    public const int BlockSize = 1000;

    public static readonly ReservedIds None = new(BrokerId.None, 0, -1);

    public override string ToString() => $"producer ids {First} to {Last} for {Broker}";
}

/// <summary>
/// An unanswered AlterPartition request. <c>Done</c> holds the results so far, keyed by the partition's index in the
/// request.
/// </summary>
internal sealed partial record IsrsCall(AlterIsrs Request, ImmutableSortedDictionary<int, IsrOutcome> Done) : Call;

/// <summary>An unanswered <see cref="AllocateProducerIds"/> request.</summary>
internal sealed partial record ProducerIdsCall(BrokerId Broker) : Call;

internal sealed partial record ReserveIds(CallId Call, long First) : PendingWrite;
