using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Admission;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>The limits of a small simulated partition. They say how many records, elections and faults may happen in
/// one run.</summary>
/// <remarks>The simulation has no clock. Within these limits, a follower may lag, and the controller may elect a
/// leader, at any time.</remarks>
/// <param name="Brokers">The number of brokers. Each of them has a replica.</param>
/// <param name="MinInSync">The setting min.insync.replicas.</param>
/// <param name="Epochs">The number of leader epochs, including the first one.</param>
/// <param name="Records">The number of records that producers may send.</param>
/// <param name="Shrinks">The total number of times that a leader may remove lagging followers from the ISR. The
/// controller may also remove brokers.</param>
/// <param name="Expands">The total number of times that a leader may add a follower to the ISR.</param>
/// <param name="Crashes">The total number of times that a broker may lose power or be killed.</param>
/// <param name="Rules">Creates the state machine of a broker's replica, possibly with an injected bug.</param>
public sealed record IsrSetup(int Brokers, int MinInSync, int Epochs, int Records, int Shrinks, int Expands,
    int Crashes, Func<BrokerId, Replica> Rules)
{
    /// <summary>The numbers of the invariants to evaluate, such as REPL-INV-10. If the list is empty, all invariants
    /// are evaluated.</summary>
    public ImmutableArray<string> CheckedIds { get; init; } = [];

    /// <summary>Whether the explorer saves time by skipping runs that can't reveal any further bugs.</summary>
    /// <remarks>See spec/exploration.md.</remarks>
    public bool Reduced { get; init; } = true;

    /// <summary>The maximum number of responses from the ensemble that are lost in one run.</summary>
    public int LostAnswers { get; init; }

    /// <summary>If true, a simulated crash only kills the broker's process. If false, a crash is a power failure, in
    /// which the broker may lose its latest records.</summary>
    public bool OnlyKills { get; init; }

    /// <summary>Whether the simulated brokers run the controller's code to choose the partition's leaders. Otherwise,
    /// the simulation itself chooses the leaders.</summary>
    /// <remarks>True when this simulation is part of a <c>ClusterWorld</c>.</remarks>
    public bool HasControllers { get; init; }

    /// <summary>
    /// Whether an Apache Kafka controller may hold elections too. Its elections erase the eligible leader replicas
    /// (ELR).
    /// </summary>
    internal bool KafkaElects { get; init; }

    internal OverlookedLosses Overlooked { get; init; }

    internal Func<BrokerId, Replica, KafkaOrderRules> KafkaOrders { get; init; } = (me, replica) => new(me, replica);

    /// <summary>Whether the simulation describes each event in words. Explorations switch this off to save
    /// time.</summary>
    public bool Narrates { get; init; } = true;

    /// <summary>The seed of the fingerprints.</summary>
    public ulong Seed { get; init; }

    /// <summary>The simulation's stand-in for the controller. This object decides whether a restarted broker stays in
    /// the ISR.</summary>
    /// <remarks>A subclass can inject a bug into this decision.</remarks>
    public Oracle Oracle { get; init; } = new();

    /// <summary>Returns whether the invariant with the given number is checked.</summary>
    public bool Checks(string invariant) => CheckedIds.IsEmpty || CheckedIds.Contains(invariant);

    /// <summary>The state machine of each broker's replica.</summary>
    public ImmutableArray<Replica> Replicas { get; internal init; } =
        [.. Enumerable.Range(1, Brokers).Select(id => Rules(new(id)))];

    /// <summary>The set of all brokers. Each broker has a replica of the partition.</summary>
    public BrokerSet AllBrokers { get; } = BrokerSet.Of(Enumerable.Range(1, Brokers).Select(id => new BrokerId(id)));
}
