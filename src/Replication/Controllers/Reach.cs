namespace Reference.Replication.Controllers;

/// <summary>What a broker's probes have told it about the other brokers.</summary>
internal sealed partial record Reach : IFingerprinted
{
    public static readonly Reach Unknown = new();

    /// <summary>The controller that has answered this standby broker since its last eviction, if any.</summary>
    public BrokerSet Controller { get; init; } = BrokerSet.Empty;

    /// <summary>The other brokers that have answered the controller in this round.</summary>
    public BrokerSet Heard { get; init; } = BrokerSet.Empty;

    /// <summary>The leaders that each broker has named in its last answer of this round, if any.</summary>
    public ImmutableSortedDictionary<BrokerId, BrokerSet> Complaints { get; init; } =
        ImmutableSortedDictionary<BrokerId, BrokerSet>.Empty;

    /// <summary>The brokers that have refused a connection since the last answer of another.</summary>
    public BrokerSet Refusing { get; init; } = BrokerSet.Empty;

    /// <summary>For how many rounds in a row each broker hasn't answered, while enough others have.</summary>
    public ImmutableSortedDictionary<BrokerId, int> Missed { get; init; } =
        ImmutableSortedDictionary<BrokerId, int>.Empty;

    /// <summary>The partitions that can't commit, because their followers don't reach the leader. Each has
    /// the version of its state, and the number of rounds for which that has been so.</summary>
    public ImmutableSortedDictionary<PartitionId, (int Version, int Rounds)> Stuck { get; init; } =
        ImmutableSortedDictionary<PartitionId, (int, int)>.Empty;

    /// <summary>For how many rounds in a row too few brokers have answered.</summary>
    public int LonelyRounds { get; init; }

    /// <summary>The controller epoch in which this broker gave way, or 0 once another broker has answered.</summary>
    public int YieldedEpoch { get; init; }

    /// <summary>Whether this broker lets the others stand for election first.</summary>
    public bool IsYielding { get; init; }
}

/// <summary>A broker has answered a probe.</summary>
/// <param name="Broker">The broker that answers.</param>
/// <param name="BrokerEpoch">As in <see cref="ConnectionRefused"/>.</param>
/// <param name="Unreached">The leaders from which it fails to fetch.</param>
internal sealed partial record ProbeAnswered(BrokerId Broker, BrokerEpoch BrokerEpoch, BrokerSet Unreached) : Input
{
    public override string ToString() => $"{Broker} answers a probe";
}

/// <summary>A broker's machine has refused a probe. Unlike <see cref="ConnectionRefused"/>, this leaves open which of
/// the two brokers is at fault.</summary>
internal sealed partial record ProbeRefused(BrokerId Broker, BrokerEpoch BrokerEpoch) : Input
{
    public override string ToString() => $"{Broker} refuses a probe";
}

/// <summary>Probes all brokers now, ahead of their next regular probes.</summary>
internal sealed partial record ProbeBrokers : Effect
{
    public override string ToString() => "probe all brokers";
}

/// <summary>Tells the operator which brokers the controller passes over, and for how many partitions it replaces a
/// leader that can't commit.</summary>
internal sealed partial record ReportUnreached(BrokerSet Silent, int Stuck) : Effect
{
    public override string ToString() => $"{Silent} are silent, and {Stuck} partitions are stuck";
}

/// <summary>Ends a round, in which each broker has been probed at least once.</summary>
internal sealed partial record ProbeRoundEnds : Alarm
{
    public override string ToString() => "a round of probes ends";
}

/// <summary>Ends the head start that a broker gives the others after it has given way.</summary>
internal sealed partial record StandAgain : Alarm
{
    public override string ToString() => "stand for election again";
}
