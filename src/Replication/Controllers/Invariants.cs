namespace Reference.Replication.Controllers;

public sealed partial record ControllerState
{
    [Rule("CTRL-INV-1")]
    public static readonly Invariant<ControllerState> LeaderIsInSync = new("CTRL-INV-1",
        "a partition's leader is in its ISR",
        s => s.Partitions.Values.All(p => p.State is not { } state || MetadataStore.IsLeaderInIsr(state)));

    [Rule("CTRL-INV-4")]
    public static readonly Invariant<(ControllerState Before, ControllerState After)> ElectedLeadersAreRegistered =
        new("CTRL-INV-4",
            "an elected leader is a registered broker",
            step => NewChanges(step)
                .All(c => c.State.Leader == BrokerId.None || step.After.Brokers.ContainsKey(c.State.Leader)));

    [Rule("CTRL-INV-5")]
    public static readonly Invariant<(ControllerState Before, ControllerState After)> SuspectBrokersLeaveTheIsr =
        new("CTRL-INV-5",
            "the controller writes no ISR or ELR with a broker that may lack acknowledged records, "
                + "unless that broker is the only one or the partition is new",
            step => NewChanges(step)
                .Where(c => c.State.Version > 0)
                .Select(c => (c.Partition, Eligible: c.State.Isr.Union(c.State.Elr)))
                .All(c => c.Eligible.Count == 1 || c.Eligible.All(e =>
                    !step.After.Brokers.TryGetValue(e, out var b)
                    || (!b.Registration.MayLackTails && !b.Registration.Lost.Contains(c.Partition)))));

    [Rule("CTRL-INV-6")]
    public static readonly Invariant<ControllerState> SuspectBrokersDoNotServe = new("CTRL-INV-6",
        "a broker gets its partitions only after every ISR that counted on its lost data has been corrected",
        s => s.Outboxes.All(o => o.Value.InFlight is not LeaderAndIsr || s.Brokers[o.Key].Registration.IsAdmitted));

    [Rule("CTRL-INV-7")]
    public static readonly Invariant<ControllerState> OnlyRegisteredBrokersGetRequests = new("CTRL-INV-7",
        "the controller sends requests only to registered brokers",
        s => s.Outboxes.All(o => s.Brokers.TryGetValue(o.Key, out var b) && b.Epoch == o.Value.Epoch));

    /// <summary>The invariants that must be true in every state of a controller.</summary>
    public static readonly ImmutableArray<Invariant<ControllerState>> Invariants =
        [LeaderIsInSync, SuspectBrokersDoNotServe, OnlyRegisteredBrokersGetRequests];

    /// <summary>The invariants that compare the states of a controller before and after an input.</summary>
    public static readonly ImmutableArray<Invariant<(ControllerState Before, ControllerState After)>> StepInvariants =
        [ElectedLeadersAreRegistered, SuspectBrokersLeaveTheIsr];

    /// <summary>Situations that must occur in at least one simulated run. If a situation never occurs, the simulation
    /// doesn't test it.</summary>
    public static readonly ImmutableArray<Reachable<ControllerState>> Goals =
    [
        new("a controller is active", s => s.Phase == ControllerPhase.Active),
        new("a topic is created", s => s.Partitions.Values.Any(p => p.State is not null)),
        new("a partition gets a leader in a later leader epoch", s => s.Partitions.Values.Any(p =>
            p.State is { } state && state.LeaderEpoch > LeaderEpoch.First && state.Leader != BrokerId.None)),
        new("a partition has no leader", s => s.Partitions.Values.Any(p => p.State?.Leader == BrokerId.None)),
        new("an ELR has a member", s => s.Partitions.Values.Any(p => p.State is { Elr.IsEmpty: false })),
        new("a topic is being deleted", s => s.Topics.Values.Any(t => t.Deleting)),
        new("a second controller is elected", s => s.Epoch > 1),
    ];

    /// <summary>Returns the partition states that the controller began to write in the given step.</summary>
    private static IEnumerable<PartitionChange> NewChanges((ControllerState Before, ControllerState After) step)
    {
        var earlier = step.Before.Writes.OfType<ChangeLeaders>();
        var added = step.After.Writes.OfType<ChangeLeaders>().Where(w => !earlier.Any(e => ReferenceEquals(e, w)));
        if (!added.Any()) return [];
        var before = earlier.SelectMany(w => w.Changes)
            .Select(c => (c.Partition, c.State.LeaderEpoch, c.State.Version)).ToImmutableSortedSet();
        return added.SelectMany(w => w.Changes)
            .Where(c => !before.Contains((c.Partition, c.State.LeaderEpoch, c.State.Version)));
    }
}

public sealed partial record MetadataStore
{
    [Rule("CTRL-INV-1")]
    public static readonly Invariant<MetadataStore> LeaderIsInSync = new("CTRL-INV-1",
        "a partition's leader is in its ISR",
        s => s.States.All(p => IsLeaderInIsr(p.State)));

    [Rule("CTRL-INV-2")]
    public static readonly Invariant<(MetadataStore Before, MetadataStore After)> LeaderEpochGrows = new("CTRL-INV-2",
        "a partition's leader epoch never goes back, and a new leader gets a later epoch",
        step => step.After.States.All(p =>
            step.Before.StateOf(p.Key) is not { } before
            || p.State.LeaderEpoch > before.LeaderEpoch
            || (p.State.LeaderEpoch == before.LeaderEpoch && p.State.Leader == before.Leader)));

    [Rule("CTRL-INV-3")]
    public static readonly Invariant<(MetadataStore Before, MetadataStore After)> ControllerEpochGrows =
        new("CTRL-INV-3",
            "the controller epoch never goes back, and a new controller gets a later epoch",
            step => step.After.LatestEpoch >= step.Before.LatestEpoch
                && (step.After.ControllerCzxid is not { } czxid
                    || czxid == step.Before.ControllerCzxid
                    || step.After.LatestEpoch > step.Before.LatestEpoch));

    [Rule("CTRL-INV-8")]
    public static readonly Invariant<(MetadataStore Before, MetadataStore After)> OnlyTheLatestControllerElects =
        new("CTRL-INV-8",
            "only the latest controller starts a new leader epoch",
            step => step.After.States.All(p =>
                step.Before.StateOf(p.Key)?.LeaderEpoch == p.State.LeaderEpoch
                || p.State.ControllerEpoch == step.After.LatestEpoch));

    /// <summary>The invariants that must be true in every state of the ensemble's znodes.</summary>
    public static readonly ImmutableArray<Invariant<MetadataStore>> Invariants = [LeaderIsInSync];

    /// <summary>The invariants that compare the ensemble's znodes before and after one transaction.</summary>
    public static readonly ImmutableArray<Invariant<(MetadataStore Before, MetadataStore After)>> StepInvariants =
        [LeaderEpochGrows, ControllerEpochGrows, OnlyTheLatestControllerElects];

    /// <summary>Returns whether the leader of a partition is in the ISR. If the partition has no leader, the result is
    /// also true.</summary>
    public static bool IsLeaderInIsr(PartitionState state) =>
        state.Leader == BrokerId.None || state.Isr.Contains(state.Leader);

    private IEnumerable<(MetadataKey Key, PartitionState State)> States =>
        Entries.Where(e => e.Key.Kind == MetadataKind.Partition)
            .Select(e => (e.Key, ((PartitionEntry)e.Value.Value).State));

    private int LatestEpoch =>
        Entries.TryGetValue(MetadataKey.ControllerEpoch, out var node) ? ((ControllerEpochZnode)node.Value).Epoch : 0;

    private long? ControllerCzxid => Entries.TryGetValue(MetadataKey.Controller, out var node) ? node.Czxid : null;

    private PartitionState? StateOf(MetadataKey key) =>
        Entries.TryGetValue(key, out var node) ? ((PartitionEntry)node.Value).State : null;
}
