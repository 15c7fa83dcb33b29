using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>The properties of the leaders and ISRs that the controller chooses.</summary>
public sealed partial class ControllerWorld
{
    /// <summary>The partitions that the controller has stored since it learned of a registration.</summary>
    private ImmutableHashSet<(PartitionId Id, long BrokerEpoch)> _judged = [];

    /// <summary>The replicas that report a storage error in this step, if its meaning is certain.</summary>
    private ImmutableArray<(PartitionId Id, BrokerId Broker)> _failed = [];

    /// <summary>Since the last calm, the partitions for which an election was requested, those whose write is the
    /// only memory of a fault, and those for which a race leaves it open which replicas count as intact.</summary>
    private ImmutableHashSet<PartitionId> _wanted = [], _mayBeUnclean = [], _shaky = [], _unclear = [];

    /// <summary>Whether a registration has changed or a write has failed since the last calm.</summary>
    private bool _isDisturbed;

    private TopicDefaults _defaults = null!;

    /// <summary>How fit a replica is to lead, best first.</summary>
    private enum Rank { InSync, InSyncButStopping, Eligible, EligibleButStopping, LastKnown, OutOfSync, Damaged }

    private static BrokerSet Candidates(PartitionState state) => state.Isr.Union(state.Elr);

    private bool IsHealthy(BrokerId id) => IsLive(id) && !IsStopping(id);

    private BrokerRegistration? NewReport(PartitionId id, BrokerId broker) =>
        _judged.Contains((id, HeardEpoch(broker))) ? null : (BrokerRegistration?)HeardBroker(broker)?.Value;

    private bool IsDamaged(PartitionId id, BrokerId broker) =>
        _failed.Contains((id, broker)) || NewReport(id, broker)?.Lost.Partitions.Contains(id) == true;

    private BrokerSet SuspectsOf(Partition p) =>
        [.. p.Replicas.Where(broker => IsDamaged(p.Id, broker) || NewReport(p.Id, broker)?.TailKept == false)];

    private string? Setting(Partition p, string name) =>
        (Heard(MetadataKey.TopicSettings(p.Id.Topic))?.Value as TopicOverrides)?.Values.GetValueOrDefault(name);

    private bool AllowsUnclean(Partition p) =>
        Setting(p, TopicConfigs.UncleanLeaderElection) is { } text ? text == "true" : _defaults.UncleanLeaderElection;

    private int MinInSync(Partition p) =>
        Setting(p, TopicConfigs.MinInsyncReplicas) is [var digit] ? digit - '0' : _defaults.MinInsyncReplicas;

    private Rank RankOf(Partition p, BrokerId broker) =>
        IsDamaged(p.Id, broker) ? Rank.Damaged
        : !Candidates(p.State!).Contains(broker) ? p.State!.LastKnown.Contains(broker) ? Rank.LastKnown : Rank.OutOfSync
        : SuspectsOf(p).Contains(broker) ? Rank.LastKnown
        : (p.State!.Isr.Contains(broker) ? Rank.InSync : Rank.Eligible) + (IsStopping(broker) ? 1 : 0);

    /// <summary>Whether no live replica is fitter to lead. A healthy leader is as fit as any; otherwise the first in
    /// the assignment wins. A replica that may lack records leads unseen only if it is alone, or the topic allows it.
    /// </summary>
    private bool IsFittest(Partition p, BrokerId leader, bool isUnclean = false)
    {
        var worst = isUnclean || AllowsUnclean(p) ? Rank.Damaged
            : p.Replicas is [_] ? Rank.LastKnown : Rank.EligibleButStopping;
        var best = p.Replicas.Where(r => IsLive(r) && RankOf(p, r) <= worst).DefaultIfEmpty(BrokerId.None)
            .MinBy(r => RankOf(p, r));
        return !IsLive(p.State!.Leader) || RankOf(p, p.State.Leader) != Rank.InSync ? leader == best
            : leader == p.State.Leader || (leader == best && best == p.Replicas[0] && _wanted.Contains(p.Id));
    }

    private bool IsSettled(Partition p) => p.State is not { } state ? !p.Replicas.Any(IsLive)
        : IsFittest(p, state.Leader) && (state.Leader == BrokerId.None || state.Isr.Remove(state.Leader)
            .All(r => IsHealthy(r) || (IsLive(r) && state.Version == 0 && IsStopping(state.Leader))));

    /// <param name="moved">The assignment that the same write stores, if any.</param>
    private void CheckElection(MetadataOperation operation, TopicAssignment? moved)
    {
        var next = ((PartitionEntry)ValueIn(operation)!).State;
        var p = HeardPartition(operation.Key.PartitionId);
        Require("CTRL-LEAD-6", "the controller replaces only the state that it knows, by one of a later epoch",
            p is not null && (operation as SetEntry)?.Version == p.State?.Version && next.ControllerEpoch == _wonEpoch
            && next.Version == (p.State?.Version ?? -1) + 1
            && next.LeaderEpoch.Value == (p.State?.LeaderEpoch.Value ?? -1) + 1);
        if (p is null) return;
        if (moved?.Partitions[p.Id.Partition] is { } replicas && p.State is { } s)
        {
            BrokerSet gone = [.. p.Replicas.Except(replicas)];
            p = new(p.Id, replicas,
                s with { Isr = s.Isr.Except(gone), Elr = s.Elr.Except(gone), LastKnown = s.LastKnown.Except(gone) });
            (_isDisturbed, _unclear) = (true, SuspectsOf(p).IsEmpty ? _unclear : _unclear.Add(p.Id));
        }
        Require("CTRL-LEAD-1",
            "a leader is a live replica, and so are its in-sync followers, which aren't stopping either",
            next.Leader == BrokerId.None || next.Isr.All(r => p.Replicas.Contains(r) && IsLive(r)
                && (!IsStopping(r) || r == next.Leader || p.State is null)));
        if (p.State is { } old) CheckSuccession(p, old, next);
        else CheckFirstState(p, next);
    }

    private void CheckFirstState(Partition p, PartitionState first)
    {
        var best = p.Replicas.Where(IsLive).GroupBy(IsStopping).MinBy(alike => alike.Key);
        Require("CTRL-LEAD-2", "the first ISR has all the fittest replicas, and no replica reports a loss",
            best is not null && first.Leader == best.First() && first.Isr.Equals(BrokerSet.Of(best))
            && !p.Replicas.Any(r => ReportsLoss(HeardBroker(r))));
        Require("CTRL-ELR-2", "all replicas of a new partition are eligible, unless it can commit without them",
            first.Isr.Count >= MinInSync(p) ? first.Elr.IsEmpty : p.Replicas.All(Candidates(first).Contains));
    }

    private void CheckSuccession(Partition p, PartitionState old, PartitionState next)
    {
        var (suspects, hasLeader) = (SuspectsOf(p), next.Leader != BrokerId.None);
        var (inSync, complete) = (old.Isr.Except(suspects), Candidates(old).Except(suspects));
        Require("CTRL-REBOOT-1", "only replicas with all committed records stay in sync or eligible, beside the leader",
            next.Isr.Remove(next.Leader).IsSubsetOf(inSync.Contains(next.Leader) || !hasLeader ? inSync : [])
            && next.Elr.IsSubsetOf(complete.Contains(next.Leader) || !hasLeader ? complete.Except(next.Isr) : []));
        var (isUnclean, isByLog) = (AllowsUnclean(p) || _mayBeUnclean.Contains(p.Id), hasLeader && NeedsLogs(old));
        if (!isUnclean && isByLog) CheckBestLog(p, next.Leader);
        else if (!isUnclean)
            RequireAll([ClusterInvariants.NewLeadersWereInSync], (old, next.Leader));
        if (!_failed.IsEmpty || (!suspects.IsEmpty && !_reports.IsSupersetOf(suspects.Select(HeardEpoch))))
            _shaky = _shaky.Add(p.Id);
        if (_unclear.Contains(p.Id)) return;

        Require("CTRL-LEAD-4", "the fittest live replica leads", (isByLog && IsFittestByLog(p, next.Leader))
            || IsFittest(p, next.Leader) || IsFittest(p, next.Leader, _mayBeUnclean.Contains(p.Id)));
        Require("CTRL-LEAD-5", "a replica leaves the ISR only if it has a fault, or if the leader wasn't in sync",
            inSync.All(r => next.Isr.Contains(r) || (hasLeader && (!IsHealthy(r) || !inSync.Contains(next.Leader)))));
        Require("CTRL-ELR-1",
            "replicas with all committed records stay eligible exactly until a leader can commit more",
            hasLeader && next.Isr.Count >= MinInSync(p) ? next.Elr.IsEmpty
                : (hasLeader && !complete.Contains(next.Leader)) || complete.IsSubsetOf(Candidates(next)));
        Require("CTRL-DISK-1", "a partition without a leader remembers its last resorts, among which is no damaged log",
            next.LastKnown.Equals(BrokerSet.Of(p.Replicas.Where(r => !hasLeader && RankOf(p, r) == Rank.LastKnown))));
        Require("CTRL-LEAD-7", "a healthy partition keeps its leader epoch", _isDisturbed || !suspects.IsEmpty
            || !(next.Leader, next.Isr, next.Elr).Equals((old.Leader, old.Isr, old.Elr))
            || HeardEpoch(old.Leader) > Heard(MetadataKey.Partition(p.Id))!.Mzxid);
    }

    private void CheckClearing(SetEntry clearing)
    {
        var (id, node) = (new BrokerId(clearing.Key.Number), HeardBroker(new(clearing.Key.Number)));
        Require("CTRL-REBOOT-2", "a report of lost records is cleared only after the broker has left the ISRs",
            ReportsLoss(node) && clearing.Version == node!.Version && !KeptPartitions().Any(p => p.State is { } state
                && Candidates(state).Contains(id) && SuspectsOf(p).Contains(id)));
        _reports = _reports.Remove(HeardEpoch(id));
    }

    private void NoteElectionReasons(Input input)
    {
        var wanted = !_isActive ? [] : input switch
        {
            ElectPreferred { Partitions: var ids } => HeardPartitions().Where(p => ids.IsEmpty || ids.Contains(p.Id)),
            Found { Entries: [{ Key.Kind: MetadataKind.PreferredElection, Node.Value: PartitionList list }, ..] } =>
                HeardPartitions().Where(p => list.Partitions.Contains(p.Id)),
            AlarmFired { Alarm: RebalanceLeaders } =>
                HeardPartitions().Where(p => p is { State: not null, Replicas: not [] })
                .GroupBy(p => p.Replicas[0]).Where(own => own.Count(p => p.State!.Leader != own.Key) * 100
                    > own.Count() * Settings.LeaderImbalancePercent)
                .SelectMany(own => own.Where(p => p.State!.Leader != own.Key)),
            _ => [],
        };
        foreach (var p in wanted) WantPreferred(p.Id);
    }

    private void WantPreferred(PartitionId id)
    {
        _wanted = _wanted.Add(id);
        Owe("CTRL-LEAD-8", "a preferred replica that is healthy and in sync takes over when it should", w =>
            w.HeardPartition(id) is not { Replicas: [var first, ..], State: { } state } || w.MoveOf(id) is not null
            || state.Leader == first || !state.Isr.Contains(first) || !w.IsHealthy(first)
            || w._doomed.Contains(id.Topic) || w._unclear.Contains(id));
    }

    private void NoteStorageError(PartitionId id, BrokerId broker)
    {
        if (!IsCalm) _unclear = _unclear.Add(id);
        else if (HeardPartition(id)?.State is { } state && Candidates(state) is { Count: > 1 } all
            && all.Contains(broker))
            _failed = _failed.Add((id, broker));
        var epoch = HeardEpoch(broker);
        Owe("CTRL-REBOOT-3", "a replica that can't use its log doesn't stay in sync or eligible, unless it is the last",
            w => w._isDisturbed || w._doomed.Contains(id.Topic) || w.HeardEpoch(broker) != epoch
                || w.HeardPartition(id)?.State is not { } s || !Candidates(s).Contains(broker)
                || Candidates(s).Count == 1);
    }
}
