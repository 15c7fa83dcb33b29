namespace Reference.Replication.Controllers;

/// <summary>
/// The results of a broker's health probes: which other brokers it can reach. The controller probes all brokers in
/// rounds, and a standby broker probes only the controller.
/// </summary>
internal sealed partial record Reach : IFingerprinted
{
    public static readonly Reach Unknown = new();

    /// <summary>
    /// On a standby broker: the controller that has answered its probe, if any. Cleared when this broker deletes
    /// <c>/controller</c>.
    /// </summary>
    public BrokerSet Controller { get; init; } = BrokerSet.Empty;

    /// <summary>The other brokers that have answered the controller's probe in this round.</summary>
    public BrokerSet Heard { get; init; } = BrokerSet.Empty;

    /// <summary>
    /// For each broker, the leaders that it can't fetch from, according to its last probe response. The entry of
    /// another broker goes when it misses a round.
    /// </summary>
    public ImmutableSortedDictionary<BrokerId, BrokerSet> Complaints { get; init; } =
        ImmutableSortedDictionary<BrokerId, BrokerSet>.Empty;

    /// <summary>
    /// The brokers that have refused a probe's connection since the last successful probe of another broker.
    /// </summary>
    public BrokerSet Refusing { get; init; } = BrokerSet.Empty;

    /// <summary>
    /// For each broker, the number of consecutive probe rounds that it has missed while enough other brokers answered.
    /// The number is 0 if too few did, and a broker that has answered has no entry. A round also counts as missed if
    /// the last two requests to the broker have failed.
    /// </summary>
    public ImmutableSortedDictionary<BrokerId, int> Missed { get; init; } =
        ImmutableSortedDictionary<BrokerId, int>.Empty;

    /// <summary>
    /// The partitions that can't commit, because their followers can't reach the leader. Each entry has the
    /// partition's leader epoch, and the number of probe rounds for which it has been stuck in that epoch.
    /// </summary>
    public ImmutableSortedDictionary<PartitionId, (int Epoch, int Rounds)> Stuck { get; init; } =
        ImmutableSortedDictionary<PartitionId, (int, int)>.Empty;

    /// <summary>The number of consecutive probe rounds in which the controller has reached too few brokers.</summary>
    public int LonelyRounds { get; init; }

    /// <summary>The number of consecutive probe rounds in which a partition has needed a silent broker that its
    /// followers reach, or the controller has suspected its own links.</summary>
    public int HelplessRounds { get; init; }

    /// <summary>The silent brokers for which this broker has resigned as controller, until they answer it. Its
    /// own id is here if it has resigned because of its own links, until its requests get through.</summary>
    public BrokerSet YieldedFor { get; init; } = BrokerSet.Empty;

    /// <summary>
    /// The controller epoch in which this broker resigned because it reached too few brokers. Reset to 0 when another
    /// broker answers a probe.
    /// </summary>
    public int YieldedEpoch { get; init; }

    /// <summary>Whether this broker has resigned as controller, and is delaying its candidacy.</summary>
    public bool IsYielding { get; init; }
}

/// <summary>
/// After <see cref="Activate"/>, the host has started to probe all brokers. From now on, a missing response is a fault.
/// </summary>
internal sealed partial record ProbingStarted : Input
{
    public override string ToString() => "the probes start";
}

/// <summary>A broker has answered a probe.</summary>
/// <param name="Broker">The broker that answers.</param>
/// <param name="BrokerEpoch">As in <see cref="ConnectionRefused"/>.</param>
/// <param name="Unreached">The leaders that the answering broker can't fetch from, and that broker itself if its
/// connections to the ensemble keep stalling.</param>
internal sealed partial record ProbeAnswered(BrokerId Broker, BrokerEpoch BrokerEpoch, BrokerSet Unreached) : Input
{
    public override string ToString() => $"{Broker} answers a probe";
}

/// <summary>
/// The connection for a probe was refused. Unlike with <see cref="ConnectionRefused"/>, it isn't decided yet whether
/// the probed broker is dead or the prober is cut off.
/// </summary>
internal sealed partial record ProbeRefused(BrokerId Broker, BrokerEpoch BrokerEpoch) : Input
{
    public override string ToString() => $"{Broker} refuses a probe";
}

/// <summary>Probes all brokers now, ahead of their next regular probes.</summary>
internal sealed partial record ProbeBrokers : Effect
{
    public override string ToString() => "probe all brokers";
}

/// <summary>
/// Makes the broker log which brokers have stopped answering probes, and how many partitions need a new leader because
/// their followers can't reach the current one.
/// </summary>
internal sealed partial record ReportUnreached(BrokerSet Silent, int Stuck) : Effect
{
    public override string ToString() => $"{Silent} are silent, and {Stuck} partitions are stuck";
}

/// <summary>This timer ends a probe round. The controller probes each broker at least once in every round.</summary>
internal sealed partial record ProbeRoundEnds : Alarm
{
    public override string ToString() => "a round of probes ends";
}

/// <summary>This timer lets a broker that has resigned as controller run for election again.</summary>
internal sealed partial record StandAgain : Alarm
{
    public override string ToString() => "stand for election again";
}
