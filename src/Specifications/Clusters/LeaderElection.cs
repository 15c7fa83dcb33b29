using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Specifies how the controller chooses a partition's leader and ISR (CTRL-LEAD, CTRL-ELR). The controller
/// prefers some live replicas to others, for example in-sync replicas to out-of-sync ones. If several replicas are
/// equally good, it chooses the one that comes first in the partition's assignment.</summary>
/// <param name="Live">The partition's live replicas, in the order of the assignment.</param>
/// <param name="Stopping">The brokers that have announced a planned stop.</param>
internal sealed record LeaderElection(ImmutableArray<BrokerId> Live, BrokerSet Stopping, int ControllerEpoch,
    int MinInSync, bool AllowsUnclean)
{
    /// <summary>The kinds of candidate for a partition's leadership, in the controller's order of preference. The most
    /// preferred kind comes first.</summary>
    private enum Rank
    {
        RequestedLeader,
        CurrentLeader,
        InSync,
        InSyncButStopping,
        Eligible,
        EligibleButStopping,
        LastKnown,
        OutOfSync,
        Damaged,
    }

    /// <summary>Returns the state of a new partition, or null if none of its replicas is live.</summary>
    public PartitionState? First(Func<BrokerId, bool> reportsLoss)
    {
        if (Live.IsEmpty) return null;
        var candidates = Live.All(Stopping.Contains) ? Live : Live.RemoveAll(Stopping.Contains);
        var isr = candidates.Where(replica => !reportsLoss(replica)).DefaultIfEmpty(candidates[0]);
        return new(isr.First(), new(0), [.. isr], [], ControllerEpoch, Version: 0);
    }

    /// <summary>Returns the next state of a partition, or null if the partition must keep its state.</summary>
    public PartitionState? Next(PartitionState old, ElectionReasons reasons, BrokerId preferred)
    {
        var complete = old.Isr.Union(old.Elr).Except(reasons.Suspects);
        var trusted = old with
        {
            Isr = old.Isr.Except(reasons.Suspects),
            Elr = old.Elr.Except(reasons.Suspects),
            LastKnown = old.LastKnown.Union(old.Isr.Union(old.Elr).Except(complete)).Except(reasons.Damaged),
        };
        var worstAllowed = AllowsUnclean ? Rank.Damaged : complete.IsEmpty ? Rank.LastKnown : Rank.EligibleButStopping;
        var leader = Live.Where(r => RankOf(r) <= worstAllowed).DefaultIfEmpty(BrokerId.None).MinBy(RankOf);
        var next = leader == BrokerId.None ? trusted with { Leader = leader } : LedBy(leader, trusted);
        if (next == old && !reasons.LeaderLeft && reasons.Suspects.IsEmpty) return null;
        return next with
        {
            LeaderEpoch = new(old.LeaderEpoch.Value + 1),
            ControllerEpoch = ControllerEpoch,
            Version = old.Version + 1,
        };

        Rank RankOf(BrokerId replica) => trusted.Isr.Contains(replica) switch
        {
            true when Stopping.Contains(replica) => Rank.InSyncButStopping,
            true when reasons.PreferredIsWanted && replica == preferred => Rank.RequestedLeader,
            true => replica == old.Leader ? Rank.CurrentLeader : Rank.InSync,
            _ when complete.Contains(replica) => Stopping.Contains(replica) ? Rank.EligibleButStopping : Rank.Eligible,
            _ when trusted.LastKnown.Contains(replica) => Rank.LastKnown,
            _ => reasons.Damaged.Contains(replica) ? Rank.Damaged : Rank.OutOfSync,
        };
    }

    private PartitionState LedBy(BrokerId leader, PartitionState state)
    {
        var followers = state.Isr.Contains(leader) ? BrokerSet.Of(Live.Where(state.Isr.Contains)) : [];
        var isr = followers.Except(Stopping).Add(leader);
        var complete = state.Isr.Union(state.Elr);
        var othersStayComplete = complete.Contains(leader) && isr.Count < MinInSync;
        var elr = othersStayComplete ? complete.Except(isr) : [];
        return state with { Leader = leader, Isr = isr, Elr = elr, LastKnown = [] };
    }
}
