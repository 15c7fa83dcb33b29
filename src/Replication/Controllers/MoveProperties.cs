namespace Reference.Replication.Controllers;

/// <summary>
/// The properties of partition reassignments. Only a test that sees the whole cluster can check them.
/// </summary>
internal static class MoveProperties
{
    /// <summary>
    /// <c>Before</c> and <c>After</c> count the replicas that hold a given acknowledged record, before and after a
    /// change of the assignment. Only those that are <see cref="Trusted"/> count before it. <c>Promised</c> is
    /// <c>min.insync.replicas</c>.
    /// </summary>
    [Rule("CTRL-INV-17")]
    public static readonly Invariant<(int Before, int After, int Promised)> MovesKeepAcknowledgedRecords =
        new("CTRL-INV-17", "a move leaves each acknowledged record on min.insync.replicas of the partition's replicas",
            copies => copies.After >= Math.Min(copies.Before, copies.Promised));

    [Rule("CTRL-INV-18")]
    public static readonly Invariant<(PartitionState State, ImmutableArray<BrokerId> Replicas)> CandidatesAreReplicas =
        new("CTRL-INV-18", "a partition's leader, ISR and ELR are among its replicas",
            stored => stored.State.Isr.Union(stored.State.Elr).All(stored.Replicas.Contains));

    /// <summary>Checked whenever the controller is idle.</summary>
    [Rule("CTRL-LIVE-9")]
    public static readonly Invariant<(PartitionState State, PartitionMove? Move)> MovesEnd =
        new("CTRL-LIVE-9", "a move whose target is in sync ends",
            stored => stored.Move is null || stored.State.Leader == BrokerId.None
                || !stored.Move.Target.All(stored.State.Isr.Contains));

    /// <summary>Checked for each registered broker whenever the controller is idle.</summary>
    [Rule("CTRL-LIVE-10")]
    public static readonly Invariant<(bool IsReplica, bool HasLog)> FormerReplicasAreEmptied =
        new("CTRL-LIVE-10", "a registered broker deletes the log of a partition that has moved away",
            broker => broker.IsReplica || !broker.HasLog);

    /// <summary>Returns the replicas that a clean election could choose. Another one may have a record too, but it
    /// has lagged or may have lost data, so its copy matters only if a clean election could choose nobody.</summary>
    public static ImmutableArray<BrokerId> Trusted(ImmutableArray<BrokerId> replicas, PartitionState? stored) =>
        stored is null ? []
        : stored.Isr.Union(stored.Elr).Union(stored.LastKnown) is { IsEmpty: false } electable
            ? [.. replicas.Where(electable.Contains)]
            : replicas;
}
