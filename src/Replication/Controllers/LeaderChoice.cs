namespace Reference.Replication.Controllers;

/// <summary>Chooses the next leader of one partition, from what the controller knows.</summary>
/// <remarks>Each replica in the ISR or ELR has had all committed records. But a broker that starts may have an older
/// disk than it had, and can't tell. So only a replica that has run without a break leads unseen. Otherwise the
/// replicas report their logs, and a write's worth of reports outvotes one old disk.</remarks>
/// <param name="Partition">The partition.</param>
/// <param name="Replicas">Its assignment. Among equally good replicas, the first wins.</param>
/// <param name="State">Its state, without the replicas that are known to have lost records.</param>
/// <param name="Live">The replicas that can lead now, in the order of the assignment.</param>
/// <param name="Logs">The logs that replicas have reported since the partition has had no leader.</param>
/// <param name="MinInSync">How many copies a write needs.</param>
internal readonly record struct LeaderChoice(PartitionId Partition, ImmutableArray<BrokerId> Replicas,
    PartitionState State, ImmutableArray<BrokerId> Live, ImmutableSortedDictionary<BrokerId, LogExtent> Logs,
    int MinInSync)
{
    /// <summary>How long an election that has enough reports waits for the others, in milliseconds.</summary>
    public const int PatienceMs = 5000;

    /// <summary>The topic in which only an operator may accept data loss. A transaction coordinator that has lost
    /// records may forget a commit that some partitions already have, or give out a producer epoch twice.</summary>
    private const string TransactionLog = "__transaction_state";

    /// <summary>The brokers that are about to stop.</summary>
    public required BrokerSet Stopping { get; init; }

    /// <summary>The members of the ELR that would have reported a loss or a restart (CTRL-MIX-5).</summary>
    public required BrokerSet Vouching { get; init; }

    /// <summary>The replicas that have just reported damaged logs.</summary>
    public required BrokerSet Damaged { get; init; }

    /// <summary>Whether <see cref="PatienceMs"/> have passed since there were enough reports.</summary>
    public required bool HasWaited { get; init; }

    /// <summary>The replicas that have had all committed records.</summary>
    public BrokerSet Candidates => State.Isr.Union(State.Elr).Union(State.LastKnown);

    /// <summary>The live replicas that have reported their logs, in the order of the assignment.</summary>
    private ImmutableArray<BrokerId> Reporting => [.. Live.Where(Logs.ContainsKey)];

    /// <summary>Returns whether the next leader of a partition may depend on the replicas' logs.</summary>
    public static bool NeedsLogs(PartitionState state) =>
        state.Leader == BrokerId.None && (!state.Restarted.IsEmpty || (state.Isr.IsEmpty && state.Elr.IsEmpty));

    /// <summary>Returns the leader, or <see cref="BrokerId.None"/> if the partition must wait.</summary>
    /// <param name="acceptsLoss">Whether an operator prefers any live replica to waiting.</param>
    [Rule("CTRL-LEAD-4")]
    public BrokerId Leader(bool acceptsLoss)
    {
        if (Live.IsEmpty) return BrokerId.None;
        if (Unbroken() is { } leader) return leader;
        if (Replicas is [var only] && Candidates.Contains(only)) return only;
        if (acceptsLoss) return ExpectsRestarted() ? BrokerId.None : LeastDamaged();

        var best = Candidates.IsEmpty ? ContainingAllOthers()
            : HasEnoughReports() && (HasWaited || ExpectsNoReport()) ? BestReported()
            : null;
        return best is { } chosen && !Logs[chosen].HasGap ? chosen : BrokerId.None;
    }

    /// <summary>Returns whether the reports are sure to include all committed records, unless two disks are bad. A log
    /// that is known to be damaged counts, because the other disks are then the good ones. Replicas that have lost
    /// power count only if no other candidate is left, since that can hit all disks at once.</summary>
    [Rule("CTRL-LEAD-11")]
    public bool HasEnoughReports()
    {
        var (candidates, logs) = (Candidates, Logs);
        return !Witnesses().IsEmpty && Reporting.Count(r => candidates.Contains(r) || logs[r].IsIncomplete)
            >= Math.Min(MinInSync, candidates.Count);
    }

    /// <summary>Returns whether enough reports speak for a replica, so that its election loses nothing.</summary>
    public bool IsBestLog(BrokerId replica) => HasEnoughReports() && BestReported() == replica && !Logs[replica].HasGap;

    /// <summary>Returns a live replica that has run ever since it had all committed records.</summary>
    [Rule("CTRL-LEAD-4")]
    private BrokerId? Unbroken()
    {
        var (isr, sure) = (State.Isr.Except(State.Restarted), Vouching.Except(State.Restarted));
        return First(isr.Except(Stopping)) ?? First(isr) ?? First(sure.Except(Stopping)) ?? First(sure)
            ?? (State.Isr.IsEmpty && sure.IsEmpty ? First(State.Elr.Except(State.Restarted)) : null);
    }

    /// <summary>Returns the reporting candidates that are the least likely to have lost records.</summary>
    private ImmutableArray<BrokerId> Witnesses() =>
        [.. Reporting.Where((State.Isr.IsEmpty && State.Elr.IsEmpty ? State.LastKnown : State.Restarted).Contains)];

    /// <summary>Returns whether waiting is useless. A lone candidate is worth a comparison with any other replica,
    /// unless it has waited for that before.</summary>
    [Rule("CTRL-LEAD-11")]
    private bool ExpectsNoReport() => Reporting.Length == Live.Length && (Live.Length == Replicas.Length
        || (Candidates.Count > 1 && Candidates.All(Live.Contains)) || State.Isr.Any(State.Restarted.Contains));

    /// <summary>Returns whether several restarted candidates run, of which some are about to report.</summary>
    private bool ExpectsRestarted() => Live.Count(State.Restarted.Contains) is > 1 and var running
        && Witnesses().Length < running && (Logs.IsEmpty || !HasWaited);

    /// <summary>Returns the best witness, or another replica that is plainly ahead of it. A later epoch alone doesn't
    /// show that, because its leader may have committed nothing.</summary>
    [Rule("CTRL-LEAD-12")]
    private BrokerId? BestReported()
    {
        var (witnesses, reporting, logs) = (Witnesses(), Reporting, Logs);
        if (witnesses.IsEmpty) return null;
        var best = witnesses.MaxBy(r => (
            witnesses.All(other => logs[r].HasCommittedOf(logs[other])),
            reporting.Count(other => logs[r].HasCommittedOf(logs[other])),
            witnesses.All(other => logs[r].Contains(logs[other])) ? logs[r].Start : -1,
            RankInFork(logs[r], [.. witnesses.Select(other => logs[other])]),
            logs[r].Recency));
        // Two witnesses include an intact one, so a longer log elsewhere is only an uncommitted tail.
        var isSure = witnesses.Length > 1 && !State.Restarted.IsEmpty;
        return reporting.Where(r => logs[r].IsAheadOf(logs[best]) && !(isSure && logs[best].HasCommittedOf(logs[r])))
            .DefaultIfEmpty(best).MaxBy(r => logs[r].Recency);
    }

    /// <summary>Ranks a witness's log if the logs fork. A log whose current epoch is no earlier than an intact one's is
    /// a prefix of a log with all committed records. So it has them all, or else the intact log extends it.</summary>
    [Rule("CTRL-LEAD-12")]
    private static (bool IsLongest, LeaderEpoch CurrentEpoch) RankInFork(LogExtent log, LogExtent[] all) =>
        all.Any(one => all.All(one.Contains)) || all.Any(one => one.CurrentEpoch < one.LastEpoch)
            ? default
            : (!all.Any(other => other.End > log.End && other.Contains(log)), log.CurrentEpoch);

    /// <summary>Returns the replica whose log contains all the others, once all have reported. Returns null if a
    /// replica has lost its whole log, because that log may be the longest, on a disk that isn't mounted.</summary>
    [Rule("CTRL-DISK-2")]
    private BrokerId? ContainingAllOthers()
    {
        var (logs, needsAll) = (Logs, Partition.Topic == TransactionLog);
        return Reporting.Length == Replicas.Length && Latest() is var best
            && !logs.Values.Any(log => needsAll ? log.IsIncomplete : log.HasLostAllRecords)
            && Live.All(other => other == best || logs[best].Contains(logs[other]))
                ? best
                : null;
    }

    /// <summary>Picks the leader of an unclean election.</summary>
    [Rule("CTRL-LEAD-4")]
    private BrokerId LeastDamaged()
    {
        var (logs, damaged, hasAllLogs) = (Logs, Damaged, Reporting.Length == Live.Length);
        return (hasAllLogs || !State.Restarted.IsEmpty ? BestReported() : null)
            ?? First(State.Isr) ?? First(State.Elr) ?? First(State.LastKnown)
            ?? (hasAllLogs ? Latest()
                : Live.MinBy(r => damaged.Contains(r) || logs.GetValueOrDefault(r) is { IsIncomplete: true }));
    }

    /// <summary>Returns the reporting replica with the latest epoch, and then the most records.</summary>
    [Rule("CTRL-DISK-2")]
    private BrokerId Latest()
    {
        var logs = Logs;
        return Reporting.MaxBy(r => (logs[r].Recency, -logs[r].LostBelow, -logs[r].Start));
    }

    private BrokerId? First(BrokerSet among)
    {
        foreach (var replica in Live) if (among.Contains(replica)) return replica;
        return null;
    }
}
