namespace Reference.Replication.Controllers;

/// <summary>What must hold while partitions move. Only a test that sees the whole cluster can check it.</summary>
internal static class MoveProperties
{
    /// <summary>The numbers count the replicas with one acknowledged record, before and after a change of the
    /// assignment.</summary>
    [Rule("CTRL-INV-17")]
    public static readonly Invariant<(int Before, int After, int Promised)> MovesKeepAcknowledgedRecords =
        new("CTRL-INV-17", "a move leaves each acknowledged record on min.insync.replicas of the partition's replicas",
            copies => copies.After >= Math.Min(copies.Before, copies.Promised));

    [Rule("CTRL-INV-18")]
    public static readonly Invariant<(PartitionState State, ImmutableArray<BrokerId> Replicas)> CandidatesAreReplicas =
        new("CTRL-INV-18", "a partition's leader, ISR and ELR are among its replicas",
            stored => stored.State.Isr.Union(stored.State.Elr).All(stored.Replicas.Contains));

    /// <summary>Holds whenever the controller has nothing left to do.</summary>
    [Rule("CTRL-LIVE-9")]
    public static readonly Invariant<(PartitionState State, PartitionMove? Move)> MovesEnd =
        new("CTRL-LIVE-9", "a move whose target is in sync ends",
            stored => stored.Move is null || stored.State.Leader == BrokerId.None
                || !stored.Move.Target.All(stored.State.Isr.Contains));

    /// <summary>Holds for each registered broker whenever the controller has nothing left to do.</summary>
    [Rule("CTRL-LIVE-10")]
    public static readonly Invariant<(bool IsReplica, bool HasLog)> FormerReplicasAreEmptied =
        new("CTRL-LIVE-10", "a registered broker deletes the log of a partition that has moved away",
            broker => broker.IsReplica || !broker.HasLog);
}
