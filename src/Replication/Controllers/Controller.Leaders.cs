using System.Globalization;
using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>The rules by which the controller chooses the leader and the ISR of each partition.</summary>
public partial class Controller
{
    /// <summary>Checks each partition that may need a new leader or a new ISR, and writes the new states in batches.
    /// While the state of a partition is being written, the controller makes no other decision about this
    /// partition.</summary>
    /// <param name="s">The controller's state.</param>
    /// <param name="due">The waiting partitions to check now.</param>
    private Step ElectLeaders(ControllerState s, IReadOnlyCollection<PartitionId> due)
    {
        if (due.Count == 0) return Done(s);
        var changes = ImmutableArray.CreateBuilder<PartitionChange>();
        var partitions = s.Partitions.ToBuilder();
        var toCheck = s.ToCheck.ToBuilder();
        foreach (var id in due)
        {
            var view = s.Partitions[id];
            if (s.Topics[id.Topic].Deleting)
            {
                toCheck.Remove(id);
                continue;
            }
            if (view.IsWriting || !view.IsLoaded) continue;
            if (view.State is null && AwaitsStoredId(s, s.Topics[id.Topic])) continue;
            var decided = Decide(s, id, view);
            if (decided is null && AwaitsFreshState(s, id, view)) continue;
            toCheck.Remove(id);
            if (decided is not null)
                changes.Add(new(id, decided, view.NeedsNewEpoch, view.WantsPreferred, view.Suspects, view.Lost)
                {
                    WantsUnclean = view.WantsUnclean,
                });
            partitions[id] = view with
            {
                IsWriting = decided is not null,
                NeedsNewEpoch = false,
                WantsPreferred = false,
                WantsUnclean = false,
                Suspects = BrokerSet.Empty,
                Lost = BrokerSet.Empty,
            };
        }

        var next = RecheckMoves(s) with { Partitions = partitions.ToImmutable(), ToCheck = toCheck.ToImmutable() };
        var reports = changes.Select(c => DamageReport(s.Partitions[c.Partition], c)).OfType<Effect>();
        return WriteStates(Done(next, [.. reports]), changes);
    }

    private Step WriteStates(Step step, IEnumerable<PartitionChange> changes)
    {
        foreach (var batch in changes.Chunk(settings.PartitionsPerWrite))
        {
            step = step.Then(s => Commit(s, new ChangeLeaders([.. batch]), batch.Select(c => WriteOf(s, c))));
        }
        return step;
    }

    /// <summary>Returns the operation that writes a new partition state. If the state in ZooKeeper has changed since
    /// the controller read it, the operation fails.</summary>
    [Rule("CTRL-LEAD-6")]
    protected virtual MetadataOperation WriteOf(ControllerState s, PartitionChange change) =>
        s.Partitions[change.Partition].State is { } known
            ? new SetEntry(MetadataKey.Partition(change.Partition), new PartitionEntry(change.State), known.Version)
            : new CreateEntry(MetadataKey.Partition(change.Partition), new PartitionEntry(change.State));

    /// <summary>Returns the new state that the controller must write for a partition, or null if the state doesn't have
    /// to change.</summary>
    private PartitionState? Decide(ControllerState s, PartitionId id, PartitionView view)
    {
        s = DoubtingPassedOver(s, id, view);
        if (view.State is not null) return NextState(s, id, view, view.State);
        return FirstState(s, view) is { } first ? WithFirstElr(s, id, view, first) : null;
    }

    /// <summary>Chooses the first leader and ISR of a new partition. The live replicas form the ISR, because there are
    /// no records to copy yet. Returns null if there are none, or while a replica's broker awaits its admission.
    /// </summary>
    [Rule("CTRL-LEAD-2")]
    protected virtual PartitionState? FirstState(ControllerState s, PartitionView view)
    {
        if (view.Replicas.Any(r => s.Brokers.TryGetValue(r, out var broker) && HasReport(broker))) return null;
        var live = view.Replicas.Where(r => IsLive(s, r)).ToImmutableArray();
        var staying = live.RemoveAll(s.ShuttingDown.Contains);
        if (!staying.IsEmpty) live = staying;
        return live.IsEmpty ? null : new(live[0], LeaderEpoch.First, BrokerSet.Of(live), BrokerSet.Empty, s.Epoch, 0);
    }

    /// <summary>A first ISR below <c>min.insync.replicas</c> commits nothing, so all other replicas are eligible.
    /// </summary>
    [Rule("CTRL-ELR-2")]
    protected virtual PartitionState WithFirstElr(
        ControllerState s, PartitionId id, PartitionView view, PartitionState first) =>
        first with { Elr = NextElr(s, id, first.Leader, BrokerSet.Of(view.Replicas), BrokerSet.Empty, first.Isr) };

    private PartitionState? NextState(ControllerState s, PartitionId id, PartitionView view, PartitionState current)
    {
        var trusted = AfterReports(s, view, current);
        var (isr, elr) = (trusted.Isr, trusted.Elr);
        var leader = KeepsLeader(s, view, current, isr) && !MustCompareAgain(view, current)
            ? current.Leader
            : ElectLeader(s, id, view);
        var nextIsr = WithoutStranded(s, id, NextIsr(s, leader, isr), current.Leader, leader);
        // An election in place of a restarted replica is clean only if the logs have decided it.
        if (leader != BrokerId.None && !trusted.Restarted.IsEmpty && !isr.Contains(leader)
            && !elr.Except(trusted.Restarted).Contains(leader))
            elr = ChoiceFor(s, id, view).IsBestLog(leader) ? elr.Add(leader) : elr.Remove(leader);
        var nextElr = NextElr(s, id, leader, isr, elr, nextIsr);
        // The leader may be dead too, and then the restarted replicas are needed. If it is alive, it empties the ELR.
        if (isr.Contains(leader) && KnowsElr(s, leader)) nextElr = nextElr.Union(trusted.Restarted).Except(nextIsr);
        var same = leader == current.Leader && nextIsr.Equals(current.Isr) && nextElr.Equals(current.Elr);
        if (same && !view.NeedsNewEpoch && view.Suspects.IsEmpty) return null;
        return new(leader, EpochAfter(current), nextIsr, nextElr, s.Epoch, current.Version + 1)
        {
            LastKnown = leader == BrokerId.None ? trusted.LastKnown : BrokerSet.Empty,
            Restarted = StillRestarted(view, trusted.Restarted, leader, nextIsr, nextElr),
        };
    }

    /// <summary>Returns the replicas that can't lead unseen under the next state. A log that was found equal to the new
    /// leader's is as good as that. A leader stays among them if it is alone, and hasn't met every log.</summary>
    [Rule("CTRL-REBOOT-5"), Rule("CTRL-LEAD-13")]
    private static BrokerSet StillRestarted(
        PartitionView view, BrokerSet restarted, BrokerId leader, BrokerSet isr, BrokerSet elr)
    {
        if (restarted.IsEmpty || leader == BrokerId.None) return restarted;
        var best = view.Extents.GetValueOrDefault(leader);
        var still = BrokerSet.Of(restarted.Intersection(elr)
            .Where(r => best is null || view.Extents.GetValueOrDefault(r)?.IsSameAs(best) != true));
        var isUnmet = best is null ? leader == view.State!.Leader : !view.Replicas.All(view.Extents.ContainsKey);
        return isUnmet && restarted.Contains(leader) && isr.Count == 1 && elr.IsEmpty && view.Replicas.Length > 1
            ? still.Add(leader)
            : still;
    }

    /// <summary>Returns whether a replica has just returned whose log the leader's hasn't been compared with. It gets
    /// no command before that, so it cuts nothing.</summary>
    [Rule("CTRL-LEAD-13")]
    protected virtual bool MustCompareAgain(PartitionView view, PartitionState current) =>
        current.Restarted.Contains(current.Leader) && !view.Suspects.IsEmpty;

    /// <summary>Applies what brokers have reported of themselves to a partition's lists. A replica that has only
    /// restarted stays eligible, but leads only after a comparison of logs.</summary>
    [Rule("CTRL-REBOOT-5")]
    private PartitionState AfterReports(ControllerState s, PartitionView view, PartitionState current)
    {
        var restarted = s.OnlyRestarted(view.Suspects, view.Lost);
        var (isr, elr, lastKnown) = WithoutSuspects(
            restarted.IsEmpty ? view : view with { Suspects = view.Suspects.Except(restarted) }, current);
        elr = elr.Union(isr.Intersection(restarted));
        return current with
        {
            Isr = isr.Except(restarted),
            Elr = elr,
            LastKnown = lastKnown,
            Restarted = current.Restarted.Union(restarted).Intersection(isr.Union(elr)),
        };
    }

    /// <summary>Returns whether no replica of a partition is known to have all that it has acknowledged.</summary>
    private static bool HasNoCandidate(PartitionState state) =>
        state.Leader == BrokerId.None && state.Isr.IsEmpty && state.Elr.IsEmpty && state.LastKnown.IsEmpty;

    /// <summary>Handles replicas that may have lost acknowledged records. Such a replica can't stay in the ISR or among
    /// the eligible leader replicas (ELR). It becomes a last-resort candidate for leader (<c>LastKnown</c>) instead,
    /// unless its log is damaged.</summary>
    [Rule("CTRL-REBOOT-1"), Rule("CTRL-DISK-1")]
    protected virtual (BrokerSet Isr, BrokerSet Elr, BrokerSet LastKnown) WithoutSuspects(
        PartitionView view, PartitionState current)
    {
        if (view.Suspects.IsEmpty) return (current.Isr, current.Elr, current.LastKnown.Except(view.Lost));
        var leaving = BrokerSet.Of(current.Isr.Union(current.Elr).Where(view.Suspects.Contains));
        return (
            current.Isr.Except(view.Suspects),
            current.Elr.Except(view.Suspects),
            current.LastKnown.Union(leaving).Except(view.Lost));
    }

    /// <summary>Returns whether the partition keeps its leader. A live leader in the ISR stays, unless its broker is
    /// about to stop or the preferred replica takes over.</summary>
    [Rule("CTRL-LEAD-3")]
    protected virtual bool KeepsLeader(ControllerState s, PartitionView view, PartitionState current, BrokerSet isr)
    {
        var can = IsLive(s, current.Leader) && isr.Contains(current.Leader) && !s.ShuttingDown.Contains(current.Leader);
        return can && !(view.WantsPreferred && PreferredCanLead(s, view, isr) && current.Leader != view.Replicas[0]);
    }

    private bool PreferredCanLead(ControllerState s, PartitionView view, BrokerSet isr) =>
        view.Replicas is [var preferred, ..] && s.Reach.Missed.GetValueOrDefault(preferred) < PatientRounds
        && isr.Contains(preferred) && IsLive(s, preferred) && !s.ShuttingDown.Contains(preferred);

    /// <summary>Returns a partition's next leader, or <see cref="BrokerId.None"/> if it must wait.</summary>
    [Rule("CTRL-LEAD-4")]
    protected virtual BrokerId ElectLeader(ControllerState s, PartitionId id, PartitionView view) =>
        ChoiceFor(s, id, view).Leader(acceptsLoss: view.WantsUnclean || AllowsUnclean(s, id.Topic));

    internal LeaderChoice ChoiceFor(ControllerState s, PartitionId id, PartitionView view)
    {
        var state = AfterReports(s, view, view.State!);
        return new(id, view.Replicas, state, view.Replicas.RemoveAll(r => !IsLive(s, r)), view.Extents,
            MinInsyncReplicas(s, id))
        {
            Stopping = s.ShuttingDown,
            Vouching = Vouching(s, state.Elr),
            Damaged = view.Lost,
            HasWaited = view.WaitsAfter == BrokerId.None,
        };
    }

    /// <summary>Returns a partition's next ISR, without followers that are dead or about to stop. If the new leader
    /// wasn't in the old ISR, the next ISR contains only that leader. If the partition gets no leader, its ISR doesn't
    /// change.</summary>
    [Rule("CTRL-LEAD-5")]
    protected virtual BrokerSet NextIsr(ControllerState s, BrokerId leader, BrokerSet isr)
    {
        if (leader == BrokerId.None) return isr;
        if (!isr.Contains(leader)) return [leader];
        foreach (var r in isr)
            if (r != leader && (!IsLive(s, r) || s.ShuttingDown.Contains(r))) isr = isr.Remove(r);
        return isr;
    }

    /// <summary>Computes a partition's new list of eligible leader replicas (ELR). These replicas have left the ISR,
    /// but can safely become leader because they have every committed record. The list is cleared when the ISR has at
    /// least <c>min.insync.replicas</c> members. An unclean election clears the list too.</summary>
    [Rule("CTRL-ELR-1")]
    protected virtual BrokerSet NextElr(ControllerState s, PartitionId id, BrokerId leader, BrokerSet isr,
        BrokerSet elr, BrokerSet nextIsr)
    {
        if (leader == BrokerId.None) return elr;
        var unclean = !isr.Contains(leader) && !elr.Contains(leader);
        return unclean || !KnowsElr(s, leader) || nextIsr.Count >= MinInsyncReplicas(s, id)
            ? BrokerSet.Empty
            : isr.Union(elr).Except(nextIsr);
    }

    /// <summary>Returns a partition's next leader epoch. The controller increases the epoch whenever it changes the
    /// partition's state, so that brokers can refuse outdated requests.</summary>
    [Rule("CTRL-LEAD-7")]
    protected virtual LeaderEpoch EpochAfter(PartitionState current) => current.LeaderEpoch.Next;

    /// <summary>Returns a partition's <c>min.insync.replicas</c>, which may exceed its number of replicas.</summary>
    internal int MinInsyncReplicas(ControllerState s, PartitionId id) =>
        SettingOf(s, id.Topic, TopicConfigs.MinInsyncReplicas) is { } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : ReplicaCounts.MinInSync(s.Defaults?.MinInsyncReplicas ?? settings.MinInsyncReplicas,
                s.Partitions.TryGetValue(id, out var view) ? view.Replicas.Length - Adding(s, id, view).Count : 0);

    internal bool AllowsUnclean(ControllerState s, string topic) =>
        SettingOf(s, topic, TopicConfigs.UncleanLeaderElection) is { } text
            ? text == "true"
            : s.Defaults?.UncleanLeaderElection ?? settings.UncleanLeaderElection;

    /// <summary>
    /// A change of the default for <c>unclean.leader.election.enable</c> or <c>min.insync.replicas</c> can make a
    /// leader electable, so the controller rechecks all partitions.
    /// </summary>
    [Rule("CTRL-CONFIG-5")]
    protected virtual Step OnDefaultsChanged(ControllerState s, TopicDefaults defaults) =>
        Done(s with { Defaults = defaults, ToCheck = s.ToCheck.Union(s.Partitions.Keys) });

    /// <summary>
    /// Returns a topic's override of a setting, parsed as the brokers parse it, or null if the override is missing or
    /// invalid.
    /// </summary>
    private static string? SettingOf(ControllerState s, string topic, string name) =>
        s.Topics[topic].Settings.Values.TryGetValue(name, out var text) ? TopicConfigs.FormOf(name).Read(text) : null;

    private Step OnLeadersChanged(ControllerState s, ChangeLeaders m) =>
        m.Changes.Aggregate(Done(s), (step, change) => step.Then(s =>
        {
            if (!s.Partitions.TryGetValue(change.Partition, out var view)) return Done(s);
            var kept = LeaderChoice.NeedsLogs(change.State) ? view : view.WithoutLogs();
            var written = kept with { State = change.State, IsWriting = false };
            var next = s with { Partitions = s.Partitions.SetItem(change.Partition, written) };
            if (change.State.LeaderEpoch != view.State?.LeaderEpoch) return Done(Announce(next, change.Partition));

            // Only the ISR has changed, so no LeaderAndIsr is needed. But the change may complete a reassignment.
            var due = next with { ToCheck = next.ToCheck.Add(change.Partition) };
            return Done(IsBeingDeleted(s, change.Partition.Topic)
                ? next
                : QueueMetadata(due, OrderOf(due, change.Partition, isNew: false)));
        }));

    /// <summary>Called when ZooKeeper refuses a batch of leader changes, because the controller's state for one
    /// partition was stale. The controller reads that partition's state again, and reconsiders every change in the
    /// batch.</summary>
    private static Step OnLeadersRefused(ControllerState s, ChangeLeaders m, int failedIndex)
    {
        var partitions = s.Partitions.ToBuilder();
        var toCheck = s.ToCheck.ToBuilder();
        for (var i = 0; i < m.Changes.Length; i++)
        {
            var change = m.Changes[i];
            if (!partitions.TryGetValue(change.Partition, out var view)) continue;
            partitions[change.Partition] = view with
            {
                IsWriting = false,
                IsLoaded = i != failedIndex,
                NeedsNewEpoch = view.NeedsNewEpoch || change.NeedsNewEpoch || ReplacesLeader(change, view),
                WantsPreferred = view.WantsPreferred || change.WantsPreferred,
                WantsUnclean = view.WantsUnclean || change.WantsUnclean,
                Suspects = view.Suspects.Union(BrokerSet.Of(change.Suspects.Where(s.Brokers.ContainsKey))),
                Lost = view.Lost.Union(BrokerSet.Of(change.Lost.Where(s.Brokers.ContainsKey))),
            };
            toCheck.Add(change.Partition);
        }
        var again = s with { Partitions = partitions.ToImmutable(), ToCheck = toCheck.ToImmutable() };
        return Read(again, m.Changes.Skip(failedIndex).Take(1).Select(c => MetadataKey.Partition(c.Partition)));
    }

    /// <summary>Returns whether a planned change would replace a partition's current leader. The controller calls this
    /// method when it has failed to write the change to ZooKeeper. After a failed attempt to replace a leader, the
    /// controller must raise the leader epoch, even if it ends up keeping the old leader.</summary>
    [Rule("CTRL-BROKER-4")]
    private static bool ReplacesLeader(PartitionChange change, PartitionView view) =>
        view.State is { } old && old.Leader != change.State.Leader;

    private Step OnStatesRead(ControllerState s, ImmutableArray<MetadataEntry> entries)
    {
        if (!s.IsController) return Ignore(s, "this broker is not the controller");
        var (partitions, toCheck) = (s.Partitions.ToBuilder(), s.ToCheck.ToBuilder());
        var news = ImmutableArray.CreateBuilder<(PartitionId Id, bool IsFirst)>();
        foreach (var (key, node) in entries)
        {
            var id = key.PartitionId;
            if (!partitions.TryGetValue(id, out var view)) continue;
            partitions[id] = AfterStateRead(s, id, view, node);
            toCheck.Add(id);
            if (s.Phase == ControllerPhase.Active && node is not null && !s.Topics[id.Topic].Deleting)
                news.Add((id, IsFirst: view.State is null));
        }
        var read = s with { Partitions = partitions.ToImmutable(), ToCheck = toCheck.ToImmutable() };
        return Done(news.Aggregate(read,
            (s, one) => one.IsFirst ? Announce(s, one.Id) : QueueMetadata(s, OrderOf(s, one.Id, isNew: false))));
    }

    /// <summary>Updates the controller's copy of a partition's state with the value read from ZooKeeper. The two can
    /// differ, for example because the partition's leader has changed the ISR.</summary>
    private PartitionView AfterStateRead(ControllerState s, PartitionId id, PartitionView view, MetadataNode? node)
    {
        var state = node is null ? null : ((PartitionEntry)node.Value).State with { Version = node.Version };
        if (state != view.State) view = view.WithoutLogs();
        return (view.State is null && state is not null ? MarkSuspects(s, id, view) : view) with
        {
            State = state,
            IsLoaded = true,
            Mzxid = s.Phase == ControllerPhase.Loading ? node?.Mzxid ?? 0 : 0,
        };
    }

    private Step OnElectPreferred(ControllerState s, ImmutableArray<PartitionId> partitions)
    {
        if (s.Phase != ControllerPhase.Active) return Ignore(s, "this broker is not the active controller");
        return Done(RequestPreferred(s, partitions.IsEmpty ? s.Partitions.Keys : partitions));
    }

    /// <summary>Periodically moves partitions back to their preferred leaders. The controller does this only for
    /// brokers whose leader imbalance exceeds the setting <c>leader.imbalance.per.broker.percentage</c>.</summary>
    [Rule("CTRL-LEAD-8")]
    protected virtual Step OnRebalance(ControllerState s)
    {
        if (s.Phase != ControllerPhase.Active) return Ignore(s, "this broker is not the active controller");
        var wanted = s.Partitions
            .Where(p => p.Value.State is not null && !p.Value.Replicas.IsEmpty)
            .GroupBy(p => p.Value.Replicas[0])
            .Select(preferred => (
                All: preferred.Count(),
                Away: preferred
                    .Where(p => p.Value.State!.Leader != preferred.Key)
                    .Select(p => p.Key)
                    .ToImmutableArray()))
            .Where(p => p.Away.Length * 100 > settings.LeaderImbalancePercent * p.All)
            .SelectMany(p => p.Away)
            .Where(id => IsPreferredReached(s, s.Partitions[id]));
        return Done(RequestPreferred(s, wanted), new SetAlarm(new RebalanceLeaders(), settings.LeaderImbalanceCheckMs));
    }

    private static ControllerState RequestPreferred(ControllerState s, IEnumerable<PartitionId> partitions) =>
        partitions.Where(s.Partitions.ContainsKey).Aggregate(s, (s, id) => s with
        {
            Partitions = s.Partitions.SetItem(id, s.Partitions[id] with { WantsPreferred = true }),
            ToCheck = s.ToCheck.Add(id),
        });
}
