namespace Reference.Replication.Replicas;

/// <summary>The invariants of a single replica.</summary>
public static class ReplicaInvariants
{
    [Rule("REPL-INV-1")]
    public static readonly Invariant<ReplicaState> HighWatermarkIsInTheLog = new("REPL-INV-1",
        "the high watermark lies between the log's start and end, and the flushed part ends within the log",
        s => s.Log.Start <= s.HighWatermark && s.HighWatermark <= s.Log.End && s.Log.Flushed <= s.Log.End);

    [Rule("REPL-INV-2")]
    public static readonly Invariant<ReplicaState> EpochsIncrease = new("REPL-INV-2",
        "leader epochs and their start offsets increase, cover the whole log, and are not later than the replica's "
            + "epoch",
        s => AreIncreasing(s.Log.Epochs.Entries)
            && (s.Log.IsEmpty || (!s.Log.Epochs.Entries.IsEmpty && s.Log.Epochs.Entries[0].StartOffset <= s.Log.Start))
            && (s.Log.Epochs.Entries.IsEmpty || s.Log.Epochs.Entries[^1].StartOffset <= s.Log.End)
            && s.Log.Epochs.Last <= s.EnteredEpoch);

    [Rule("REPL-INV-3")]
    public static readonly Invariant<ReplicaState> OnlyLeadersLead = new("REPL-INV-3",
        "a replica has a leader's state exactly while it leads, and the requests that wait for a commit are in log "
            + "order",
        s => s.Lead is not null == (s.Phase == ReplicaPhase.Leading)
            && (s.Lead is null || AreInLogOrder(s.Lead.CommitWaiters, s.HighWatermark, s.Log.End)));

    [Rule("REPL-INV-4")]
    public static readonly Invariant<(ReplicaState Before, ReplicaState After)> HighWatermarkNeverGoesBack =
        new("REPL-INV-4",
            "the high watermark goes back only when a follower truncates its log below it, "
                + "or when the replica is deleted",
            step => step.After.HighWatermark >= step.Before.HighWatermark
                || IsDeleted(step.After)
                || (step.Before.Phase != ReplicaPhase.Leading
                    && step.After.Phase is ReplicaPhase.Truncating or ReplicaPhase.Fetching
                    && step.After.HighWatermark == step.After.Log.End));

    [Rule("REPL-INV-5")]
    public static readonly Invariant<(ReplicaState Before, ReplicaState After)> LeadersOnlyAppend = new("REPL-INV-5",
        "a leader only appends to its log; at the start it removes committed records alone",
        step => step.Before.Lead is null || step.After.Lead is null
            || (step.After.Log.End >= step.Before.Log.End && step.After.Log.Start >= step.Before.Log.Start
                && step.After.Log.Start <= Math.Max(step.Before.Log.Start, step.After.HighWatermark)));

    [Rule("REPL-INV-6")]
    public static readonly Invariant<(ReplicaState Before, ReplicaState After)> EpochNeverGoesBack = new("REPL-INV-6",
        "a replica's leader epoch never goes back, nor does the version of the partition state within an epoch, until "
            + "the replica is deleted",
        step => step.After.EnteredEpoch >= step.Before.EnteredEpoch
            && !(IsSameEpoch(step) && step.After.Partition!.Version < step.Before.Partition!.Version)
            || IsDeleted(step.After));

    /// <summary>The invariants that must be true in every state of a replica.</summary>
    public static readonly ImmutableArray<Invariant<ReplicaState>> OfState =
        [HighWatermarkIsInTheLog, EpochsIncrease, OnlyLeadersLead];

    /// <summary>The invariants that compare the states of a replica before and after an input.</summary>
    public static readonly ImmutableArray<Invariant<(ReplicaState Before, ReplicaState After)>> OfStep =
        [HighWatermarkNeverGoesBack, LeadersOnlyAppend, EpochNeverGoesBack];

    private static bool IsDeleted(ReplicaState s) => s is { Phase: ReplicaPhase.Offline, Partition: null, Log.End: 0 };

    private static bool IsSameEpoch((ReplicaState Before, ReplicaState After) step) =>
        step.Before.Partition is { } before && step.After.Partition is { } after
        && before.LeaderEpoch == after.LeaderEpoch;

    private static bool AreIncreasing(ImmutableArray<EpochStart> epochs)
    {
        for (var i = 1; i < epochs.Length; i++)
            if (epochs[i].Epoch <= epochs[i - 1].Epoch || epochs[i].StartOffset <= epochs[i - 1].StartOffset)
                return false;
        return true;
    }

    private static bool AreInLogOrder(Sequence<Waiter> waiters, long above, long end)
    {
        if (waiters.IsEmpty) return true;
        var last = above + 1;
        foreach (var waiter in waiters)
        {
            // A repeated batch waits for the same offset as its first copy.
            if (waiter.RequiredOffset < last) return false;
            last = waiter.RequiredOffset;
        }
        return last <= end;
    }
}
