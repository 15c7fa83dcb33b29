namespace Reference.Replication.Controllers;

/// <summary>The settings that a broker needs to register with the ensemble.</summary>
/// <param name="Me">The broker's id (<c>broker.id</c>).</param>
/// <param name="Endpoints">The addresses for clients (<c>advertised.listeners</c>).</param>
/// <param name="Directory">The random name of the broker's data folder.</param>
/// <param name="NewCluster">A random cluster id, which the broker uses if the cluster has none.</param>
/// <param name="IdWaitMs">How long the broker waits for another registration with the same broker id to disappear, in
/// milliseconds.</param>
/// <param name="JmxPort">The port for JMX, or −1.</param>
public sealed record RegistrarSettings(BrokerId Me, ImmutableArray<Endpoint> Endpoints, string Directory,
    string NewCluster, int IdWaitMs, int JmxPort = -1)
{
    /// <summary>The broker's rack (<c>broker.rack</c>), or null if it has none.</summary>
    public string? Rack { get; init; }
}

/// <summary>The state of a broker's registration with the ensemble.</summary>
/// <param name="Phase">The phase of the registration.</param>
/// <param name="Session">The id of the session with the ensemble, or 0 without a session.</param>
/// <param name="Cluster">The cluster to which the data folder belongs, or null for a new data folder.</param>
/// <param name="TailKept">Whether the broker's unflushed records are certain to have survived its last restart. The
/// value also becomes true once the controller has corrected the broker's ISRs.</param>
/// <param name="IsTailMarked">Whether the registration has already returned the effect
/// <see cref="MarkTailKept"/>.</param>
/// <param name="Epoch">The broker epoch, or <see cref="BrokerEpoch.Unknown"/> while the broker isn't
/// registered.</param>
/// <param name="IsIdTaken">Whether the broker waits for another registration with the same broker id to
/// disappear.</param>
public sealed partial record RegistrarState(RegistrarPhase Phase, long Session, string? Cluster, bool TailKept,
    bool IsTailMarked, BrokerEpoch Epoch, bool IsIdTaken) : IFingerprinted
{
    /// <summary>Returns the registration state of a broker that has just started.</summary>
    /// <param name="cluster">The cluster that <c>meta.properties</c> names, or null.</param>
    /// <param name="tailKept">Whether the broker stopped cleanly, or the machine hasn't restarted since
    /// (CTRL-REBOOT-2).</param>
    /// <param name="lost">The partitions whose logs lack acknowledged records, or null if there are none.</param>
    public static RegistrarState Start(string? cluster, bool tailKept, LostLogs? lost = null) =>
        new(RegistrarPhase.Unconnected, 0, cluster, tailKept, false, BrokerEpoch.Unknown, false)
        {
            Lost = lost ?? LostLogs.None,
        };

    /// <summary>The partitions for which this broker has lost acknowledged records. The list is cleared once the
    /// controller has removed this broker from the ISRs of these partitions (CTRL-DISK-1).</summary>
    public LostLogs Lost { get; init; } = LostLogs.None;

    /// <inheritdoc cref="BrokerRegistration.IsRestart"/>
    internal bool IsRestart { get; init; }

    /// <inheritdoc cref="BrokerRegistration.Flushes"/>
    internal bool Flushes { get; init; }

    /// <inheritdoc/>
    public override string ToString() => $"{Phase} session {Session} broker epoch {Epoch}";
}
