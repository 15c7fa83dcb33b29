namespace Reference.Replication.Controllers;

/// <summary>The invariants that compare controllers, brokers and ZooKeeper's znodes with each other. Only a test that
/// sees the whole cluster can check them.</summary>
public static class ClusterInvariants
{
    [Rule("CTRL-INV-9")]
    public static readonly Invariant<(ControllerState Controller, MetadataStore Store)> IdleControllersKnowTheStore =
        new("CTRL-INV-9",
            "a controller without pending reads knows all registered brokers and the leader epoch of each partition",
            at => KnowsBrokers(at.Controller, at.Store)
                && at.Controller.Partitions.All(p => p.Value.State is null
                    || at.Store.Read(MetadataKey.Partition(p.Key)).Node?.Value is PartitionEntry entry
                        && entry.State.LeaderEpoch == p.Value.State.LeaderEpoch));

    [Rule("CTRL-INV-10")]
    public static readonly Invariant<MetadataStore> AControllerExists = new("CTRL-INV-10",
        "while a broker stands by and has no pending reads, some broker is the controller",
        s => s.Entries.ContainsKey(MetadataKey.Controller));

    [Rule("CTRL-INV-11")]
    public static readonly Invariant<(bool IsRegistered, bool OwnsZnode)> RegistrationBelongsToTheSession =
        new("CTRL-INV-11",
            "a broker that has a session and believes that it is registered is registered by that session",
            at => !at.IsRegistered || at.OwnsZnode);

    [Rule("CTRL-INV-12")]
    public static readonly Invariant<bool> LogsAreDeletedOnlyWithTheirTopic = new("CTRL-INV-12",
        "a broker deletes the log of an existing partition only if the deletion of its topic was requested",
        isWanted => !isWanted);

    [Rule("CTRL-INV-13")]
    public static readonly Invariant<(bool IsTrusted, bool HasAllRecords)> TrustedReplicasHaveAcknowledgedRecords =
        new("CTRL-INV-13",
            "a registered broker of the ISR that reported no lost data has every record acknowledged with acks=all",
            at => !at.IsTrusted || at.HasAllRecords);

    [Rule("CTRL-INV-14")]
    public static readonly Invariant<(int Obeyed, int Granted)> BrokersObeyOnlyElectedControllers = new("CTRL-INV-14",
        "a broker obeys a controller epoch only if the ensemble gave that epoch to a controller",
        at => at.Obeyed <= at.Granted);

    [Rule("CTRL-INV-15")]
    public static readonly Invariant<(PartitionState Before, BrokerId Leader)> NewLeadersWereInSync = new("CTRL-INV-15",
        "without unclean elections, a new leader comes from the stored ISR, ELR or list of last known replicas",
        at => at.Leader == BrokerId.None
            || at.Before.Isr.Union(at.Before.Elr).Union(at.Before.LastKnown).Contains(at.Leader));

    [Rule("CTRL-INV-16")]
    public static readonly Invariant<(PartitionState Sent, PartitionState? Stored)> CommandsFollowTheStore =
        new("CTRL-INV-16",
            "a command from the latest controller contains the stored partition state, or an older state",
            at => at.Stored is { } stored && (at.Sent == stored || CanPrecede(at.Sent, stored)));

    [Rule("CTRL-INV-24")]
    internal static readonly Invariant<(PartitionState First, int Replicas, int MinInSync)> NewPartitionsOutliveADisk =
        new("CTRL-INV-24",
            "a new partition that must keep two copies can still elect a leader if any one disk is lost",
            at => Math.Min(at.Replicas, at.MinInSync) < 2 || at.First.Isr.Union(at.First.Elr).Count > 1);

    private static bool CanPrecede(PartitionState older, PartitionState newer) =>
        older.Version < newer.Version
        && (older.LeaderEpoch < newer.LeaderEpoch
            || (older.LeaderEpoch == newer.LeaderEpoch && older.Leader == newer.Leader));

    /// <summary>Returns whether the controller's list of brokers matches the broker registrations in ZooKeeper. The
    /// list is allowed to omit a broker whose registration the controller has overwritten by mistake
    /// (CTRL-REBOOT-4).</summary>
    private static bool KnowsBrokers(ControllerState controller, MetadataStore store) =>
        controller.Brokers.Values.All(b => store.Read(MetadataKey.Broker(b.Id)).Node?.Czxid == b.Epoch.Value)
        && store.Entries.Where(e => e.Key.Kind == MetadataKind.Broker && !e.Value.IsOverwrittenRegistration())
            .All(e => controller.Brokers.ContainsKey(new(e.Key.Number)));
}
