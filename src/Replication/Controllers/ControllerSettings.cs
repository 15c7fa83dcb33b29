namespace Reference.Replication.Controllers;

/// <summary>The settings of the controller. Most of them come from the broker's configuration.</summary>
/// <param name="Me">The id of this broker (<c>broker.id</c>).</param>
public sealed record ControllerSettings(BrokerId Me)
{
    internal const int DefaultBulk = 1000;

    private const int MinProbeRoundMs = 1000, DefaultLagTimeMaxMs = 10_000;

    /// <summary>The number of partitions that a new topic gets if the client doesn't choose a number
    /// (<c>num.partitions</c>).</summary>
    public int DefaultPartitions { get; init; } = 1;

    /// <summary>The largest number of partitions in one topic (<c>max.partitions.per.topic</c>). This setting also
    /// limits how many partitions one request can create.</summary>
    public int MaxPartitions { get; init; } = 10_000;

    /// <summary>The largest number of replicas that one broker can store (<c>max.replicas.per.broker</c>).
    /// </summary>
    public int MaxReplicasPerBroker { get; init; } = int.MaxValue;

    /// <summary>The number of replicas that each partition of a new topic gets if the client doesn't choose a number
    /// (<c>default.replication.factor</c>), or 0 if that follows from the number of brokers.</summary>
    public int DefaultReplicationFactor { get; init; } = 1;

    /// <summary>The value of <c>min.insync.replicas</c> for topics that have no value of their own, or 0 if it follows
    /// from the number of replicas.</summary>
    public int MinInsyncReplicas { get; init; } = 1;

    /// <summary>The value of <c>unclean.leader.election.enable</c> for topics that have no value of their
    /// own.</summary>
    public bool UncleanLeaderElection { get; init; }

    /// <summary>Whether clients can delete topics (<c>delete.topic.enable</c>).</summary>
    public bool DeleteTopics { get; init; } = true;

    /// <summary>Whether the controller regularly makes preferred replicas the leaders of their partitions again
    /// (<c>auto.leader.rebalance.enable</c>).</summary>
    public bool AutoLeaderRebalance { get; init; } = true;

    /// <summary>The interval, in milliseconds, at which the controller checks whether preferred replicas lead their
    /// partitions (<c>leader.imbalance.check.interval.seconds</c>).</summary>
    public int LeaderImbalanceCheckMs { get; init; } = 300_000;

    /// <summary>The setting <c>leader.imbalance.per.broker.percentage</c>. Suppose that the value is 10, and broker 1
    /// is the preferred leader of 100 partitions. If more than 10 of these partitions have other leaders, the
    /// controller moves them back to broker 1.</summary>
    public int LeaderImbalancePercent { get; init; } = 10;

    /// <summary>How long the controller waits before it sends a failed request again, in milliseconds.</summary>
    public int RetryMs { get; init; } = 50;

    /// <summary>The largest number of partitions in one write to the ensemble. The ensemble limits the size of a
    /// write.</summary>
    public int PartitionsPerWrite { get; init; } = 500;

    /// <summary>The largest number of partitions in one command to a broker. With more partitions, the broker might not
    /// respond in time.</summary>
    public int PartitionsPerRequest { get; init; } = 1000;

    /// <summary>Whether this broker's file system ignores the case of folder names.</summary>
    public bool FoldersIgnoreCase { get; init; }

    /// <summary>
    /// The length of a round of health probes, in milliseconds. The rounds begin when the host starts to probe the
    /// brokers, which <c>ControllerHost</c> does unless the value is 0.
    /// </summary>
    public int ProbeRoundMs { get; init; } = ProbeRoundMsFor(DefaultLagTimeMaxMs);

    /// <summary>Has no effect.</summary>
    [Obsolete("The controller always replaces an idle leader that can't be reached (CTRL-REACH-4 and -5).")]
    public bool ReplacesIdleLeaders { get; init; }

    /// <summary>How many pending partitions count as very many. Only checks lower this number.</summary>
    internal int Bulk { get; init; } = DefaultBulk;

    /// <summary>Returns a round that finds a silent broker within <c>replica.lag.time.max.ms</c>.</summary>
    internal static int ProbeRoundMsFor(int lagTimeMaxMs) =>
        Math.Max(MinProbeRoundMs, lagTimeMaxMs / (Controller.PatientRounds + 1));
}
