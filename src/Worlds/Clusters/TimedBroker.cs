using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Clusters;

/// <summary>What a broker of a <see cref="TimedCluster"/> keeps besides its controller and its replica.</summary>
internal sealed partial record TimedBroker(RegistrarState Registration) : IFingerprinted
{
    public StoreClient Client { get; init; } = StoreClient.Of(0);

    /// <summary>Whether the broker believes that it is connected to the ensemble.</summary>
    public bool IsConnected { get; init; }

    /// <summary>The watch events that are delivered once the broker reaches ZooKeeper again.</summary>
    public ImmutableArray<Changed> Missed { get; init; } = [];

    public ImmutableArray<Effect> ControllerRequests { get; init; } = [];
    public ImmutableArray<ReplicaEffect> ReplicaRequests { get; init; } = [];
    public ControllerSeen Seen { get; init; } = ControllerSeen.None;

    /// <summary>The controller in the broker's metadata.</summary>
    public BrokerId Controller { get; init; } = BrokerId.None;

    /// <summary>The partition's leader in the broker's metadata.</summary>
    public BrokerId Leader { get; init; } = BrokerId.None;

    /// <summary>Each broker's epoch in the broker's metadata.</summary>
    public ImmutableArray<BrokerEpoch> Epochs { get; init; } =
        [.. Enumerable.Repeat(BrokerEpoch.Unknown, TimedClusterSetup.Size)];

    /// <summary>The leaders from which the last fetch has failed.</summary>
    public BrokerSet Unreached { get; init; } = BrokerSet.Empty;

    /// <summary>Whether the leader delays the replica's fetch until its state changes or the tick ends.</summary>
    public bool IsFetchHeld { get; init; }

    /// <summary>Whether the response to the replica's fetch was lost, so that the fetch has to time out.</summary>
    public bool IsFetchLost { get; init; }

    /// <summary>For how many ticks the replica's request has waited on a dead or slow link.</summary>
    public int FetchAge { get; init; }

    /// <summary>The brokers that the controller has yet to probe in this tick.</summary>
    public BrokerSet DueProbes { get; init; } = BrokerSet.Empty;

    /// <summary>The brokers to which the controller's request times out in this tick.</summary>
    public BrokerSet DueTimeouts { get; init; } = BrokerSet.Empty;

    public ImmutableArray<ReplicaAlarm> DueAlarms { get; init; } = [];
    public bool IsControllerProbeDue { get; init; }
    public bool IsWorkDue { get; init; }
}
