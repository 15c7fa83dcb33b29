namespace Reference.Replication.Replicas;

/// <summary>Says whether a simulated follower keeps up with a constant stream of records, and whether the leader
/// removes it from the ISR.</summary>
/// <param name="KeepsUp">Whether the follower has fetched in each half of replica.lag.time.max.ms, and got every
/// record each time.</param>
/// <param name="IsRemoved">Whether the leader writes an ISR without this follower.</param>
public readonly record struct FollowerUnderLoad(bool KeepsUp, bool IsRemoved)
{
    [Rule("REPL-INV-22")]
    public static readonly Invariant<FollowerUnderLoad> FollowersThatKeepUpStayInTheIsr = new("REPL-INV-22",
        "a follower stays in the ISR if it fetches everything there is at least twice in each "
            + "replica.lag.time.max.ms, whatever the load",
        f => !(f.KeepsUp && f.IsRemoved));

    [Rule("REPL-INV-25")]
    public static readonly Invariant<(ReplicaState Leader, long Produced, long Confirmed)> OffsetsCountTheRecords = new(
        "REPL-INV-25",
        "a leader with one in-sync follower has all produced records, and commits exactly those that the follower has "
            + "confirmed",
        seen => seen.Leader.Log.End == seen.Produced && seen.Leader.HighWatermark == seen.Confirmed);
}
