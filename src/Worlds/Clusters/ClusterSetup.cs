using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Worlds.Partitions;
using Reference.Worlds.Services;

namespace Reference.Worlds.Clusters;

/// <summary>The limits of a small simulated Kafka cluster. They say how many faults and changes may happen in one
/// run.</summary>
/// <param name="Rules">Creates the protocol's state machines, possibly with injected bugs.</param>
/// <param name="Partition">The settings and limits for the partition's replicas.</param>
/// <param name="Controllers">The number of brokers that may become controller, starting with broker 1.</param>
/// <param name="Expiries">The total number of times that the session of a running broker may end. The session of a
/// stopped broker may end at any time.</param>
/// <param name="Breaks">The total number of times that a connection from a controller to a broker may break while a
/// request is in flight.</param>
public sealed record ClusterSetup(Rules Rules, IsrSetup Partition, int Controllers = 2, int Expiries = 1,
    int Breaks = 0)
{
    /// <summary>The maximum number of times that the topic is deleted in one run. After each deletion, the topic is
    /// created again.</summary>
    public int Deletions { get; init; }

    /// <summary>The maximum number of times that an operator deletes the znode <c>/controller</c> in one run. The
    /// brokers then elect another controller, although the old controller is still connected.</summary>
    public int ControllerRemovals { get; init; }

    /// <summary>The maximum number of forged requests in one run. A client sends these requests in the name of a
    /// controller or a follower.</summary>
    public int Forgeries { get; init; }

    /// <summary>The maximum number of times that the disk of a stopped broker loses records in one run.</summary>
    public int DiskLosses { get; init; }

    /// <summary>Whether such a disk comes back older, without any sign of that. Only then do brokers report their
    /// restarts, as servers always do.</summary>
    internal bool HasOldDisks { get; init; }

    /// <summary>The maximum number of times that an operator asks to move the partition, or cancels, in one
    /// run.</summary>
    public int Reassignments { get; init; }

    /// <summary>The replicas that an operator may ask for.</summary>
    public ImmutableArray<ImmutableArray<BrokerId>> Targets { get; init; } = [];

    /// <summary>Whether the operator may also ask by the znode <c>/admin/reassign_partitions</c>.</summary>
    public bool ReassignsByZnode { get; init; }

    /// <summary>Whether a run begins without the topic, so that faults can precede its creation.</summary>
    internal bool CreatesTopicLater { get; init; }

    /// <summary>The replicas with which the partition is created.</summary>
    public ImmutableArray<BrokerId> FirstReplicas { get; init; } = [.. Partition.AllBrokers];

    /// <summary>Whether the simulation lets a controller detect a stopped broker through a refused
    /// connection.</summary>
    public bool HasRefusedConnections { get; init; }

    /// <summary>Whether a leader informs the controller of each ISR change by creating a znode.</summary>
    public bool NotifiesIsrChanges { get; init; }

    /// <summary>Whether the simulation splits a controller's read of several znodes into one step per znode. If so,
    /// znodes can change between the steps.</summary>
    public bool ReadsOneByOne { get; init; }

    /// <summary>Whether the explorer saves time by skipping runs that can't reveal any further bugs.</summary>
    /// <remarks>See spec/exploration.md.</remarks>
    public bool Reduced { get; init; } = true;

    /// <summary>Returns a copy of these settings in which the text description of each event is switched on or
    /// off.</summary>
    public ClusterSetup WithNarration(bool narrates) =>
        this with { Partition = Partition with { Narrates = narrates } };

    /// <summary>The state machine of each controller.</summary>
    public ImmutableArray<Controller> ControllerCores { get; private init; } =
        [.. Enumerable.Range(1, Controllers).Select(id => Rules.New<Controller>(
            new ControllerSettings(new(id)) { AutoLeaderRebalance = false, MinInsyncReplicas = Partition.MinInSync }))];

    /// <summary>For each broker, the state machine that registers the broker in the ensemble.</summary>
    public ImmutableArray<Registrar> Registrars { get; private init; } =
        [.. Enumerable.Range(1, Partition.Brokers)
            .Select(id => Rules.New<Registrar>(new RegistrarSettings(new(id), [], $"folder-{id}", "cluster", 10_000)))];

    /// <summary>The rules by which a broker accepts or refuses a controller's requests.</summary>
    public ControllerFence Fence { get; private init; } = Rules.New<ControllerFence>();

    /// <summary>Returns whether the simulation checks the invariant with the given id.</summary>
    public bool Checks(string invariant) => Partition.Checks(invariant);

    /// <summary>Returns a copy of this cluster setup without injected bugs in three components. They are the
    /// controller, broker registration, and the brokers' check for stale controller requests.</summary>
    internal ClusterSetup WithoutBugs()
    {
        var correct = new ClusterSetup(Rules.Correct, Partition, Controllers);
        return this with
        {
            ControllerCores = correct.ControllerCores,
            Registrars = correct.Registrars,
            Fence = correct.Fence,
        };
    }
}

/// <summary>A request that is in flight from a controller to a broker.</summary>
/// <param name="From">The index of the controller, counted from 0.</param>
/// <param name="To">The index of the broker, counted from 0.</param>
/// <param name="Request">The contents of the request.</param>
/// <param name="Correlation">The number of the request. Later requests of a controller to the same broker have higher
/// numbers.</param>
/// <param name="IsAwaited">Whether the controller still waits for the response. If not, the connection is gone, and the
/// request arrives late or never.</param>
/// <param name="Hash">The fingerprint of <paramref name="Request"/>.</param>
public sealed partial record RequestInFlight(
    int From, int To, [NotInFingerprint("the field Hash replaces it")] ControllerRequest Request,
    int Correlation, bool IsAwaited, ulong Hash) : IFingerprinted;

/// <summary>A simulated broker's ZooKeeper session, registration and controller state. The broker's partition replica
/// is stored separately.</summary>
/// <param name="Session">The id of the broker's latest session, which may have expired, or 0.</param>
/// <param name="Controller">The state of the broker's controller.</param>
/// <param name="Requests">The controller's requests that are in flight to the ensemble, in the order of their
/// arrival.</param>
/// <param name="ReadSoFar">The znodes that were already read for the oldest request.</param>
/// <param name="Watches">The znodes that the controller watches.</param>
/// <param name="WatchesRegistration">Whether the broker watches its own registration.</param>
/// <param name="Registration">The state of the broker's registration.</param>
/// <param name="Seen">What the broker remembers of the controllers that it obeyed.</param>
public sealed partial record ClusterBroker(
    long Session, ControllerState Controller, Sequence<Effect> Requests, ImmutableArray<MetadataEntry> ReadSoFar,
    ImmutableSortedSet<MetadataKey> Watches, bool WatchesRegistration, RegistrarState Registration, ControllerSeen Seen)
    : IFingerprinted
{
    /// <summary>Returns the state of a broker whose process has just started.</summary>
    public static ClusterBroker Start(string? cluster, bool tailKept, LostLogs? lost = null) =>
        new(0, ControllerState.Initial, [], [], [], false, RegistrarState.Start(cluster, tailKept, lost),
            ControllerSeen.None);
}
