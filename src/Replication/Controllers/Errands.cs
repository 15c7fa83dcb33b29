namespace Reference.Replication.Controllers;

/// <summary>A leader of Kafka asks the controller to store new ISRs (AlterPartition). The controller responds with
/// <see cref="AnswerIsrs"/>.</summary>
public sealed partial record AlterIsrs(
    CallId Call, BrokerId Broker, BrokerEpoch BrokerEpoch, ImmutableArray<IsrProposal> Proposals) : Input
{
    /// <inheritdoc/>
    public override string ToString() =>
        $"{Call}: {Broker} of epoch {BrokerEpoch} asks for {string.Join("; ", Proposals)}";
}

/// <summary>The ISR that a leader wants in place of the state with this leader epoch and version.</summary>
public sealed partial record IsrProposal(
    PartitionId Partition, LeaderEpoch LeaderEpoch, int Version, ImmutableArray<IsrMember> Members) : IFingerprinted
{
    /// <summary>The id by which the leader has named the topic, or none if it has used the name.</summary>
    public TopicUuid TopicId { get; init; }

    /// <summary>Whether the leader says that it is recovering from an unclean election (KIP-704).</summary>
    public bool IsRecovering { get; init; }

    public BrokerSet Isr => BrokerSet.Of(Members.Select(member => member.Broker));

    /// <inheritdoc/>
    public override string ToString() => $"{Partition} epoch {LeaderEpoch} v{Version} isr {Isr}";
}

/// <summary>A member of a proposed ISR, with the broker epoch of its fetch if the leader names that.</summary>
public readonly partial record struct IsrMember(BrokerId Broker, BrokerEpoch Epoch) : IFingerprinted;

/// <summary>An error, or the stored state that has the proposed ISR.</summary>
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

/// <summary>A broker of Kafka asks for a block of producer ids. The controller responds with
/// <see cref="AnswerProducerIds"/>.</summary>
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

/// <summary>The content of the znode <c>/latest_producer_id_block</c>. All ids up to the last are taken.</summary>
internal sealed partial record ReservedIds(BrokerId Broker, long First, long Last) : MetadataValue
{
    public const int BlockSize = 1000;

    public static readonly ReservedIds None = new(BrokerId.None, 0, -1);

    public override string ToString() => $"producer ids {First} to {Last} for {Broker}";
}

/// <summary>A waiting <see cref="AlterIsrs"/>, with the outcomes so far by the index of their proposal.</summary>
internal sealed partial record IsrsCall(AlterIsrs Request, ImmutableSortedDictionary<int, IsrOutcome> Done) : Call;

/// <summary>A waiting <see cref="AllocateProducerIds"/>.</summary>
internal sealed partial record ProducerIdsCall(BrokerId Broker) : Call;

internal sealed partial record ReserveIds(CallId Call, long First) : PendingWrite;
