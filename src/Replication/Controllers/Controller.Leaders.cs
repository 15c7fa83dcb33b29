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
    private Step ElectDue(ControllerState s)
    {
        if (s.Due.IsEmpty) return Done(s);
        var changes = ImmutableArray.CreateBuilder<Change>();
        var partitions = s.Partitions.ToBuilder();
        var due = s.Due.ToBuilder();
        foreach (var id in s.Due)
        {
            var view = s.Partitions[id];
            if (s.Topics[id.Topic].Deleting)
            {
                due.Remove(id);
                continue;
            }
            if (view.Busy || !view.Known) continue;
            due.Remove(id);
            var decided = Decide(s, id, view);
            if (decided is not null)
                changes.Add(new(id, decided, view.Refresh, view.WantsPreferred, view.Doubtful, view.Lost));
            partitions[id] = view
                with { Busy = decided is not null, Refresh = false, WantsPreferred = false, Doubtful = BrokerSet.Empty,
                    Lost = BrokerSet.Empty };
        }

        var step =
            Done(s with { Partitions = partitions.ToImmutable(), Due = due.ToImmutable() },
                [.. changes.Where(c => IsAbandoned(c.State))
                    .Select(c => new Abandon(c.Partition, s.Partitions[c.Partition].Replicas))]);
        foreach (var batch in changes.Chunk(settings.PartitionsPerWrite))
        {
            step = step.Then(s => Commit(s, new ChangeLeaders([.. batch]), batch.Select(c => WriteOf(s, c))));
        }
        return step;
    }

    /// <summary>Returns the operation that writes a new partition state. If the state in ZooKeeper has changed since
    /// the controller read it, the operation fails.</summary>
    [Rule("CTRL-LEAD-6")]
    protected virtual MetadataOperation WriteOf(ControllerState s, Change change) =>
        s.Partitions[change.Partition].State is { } known
        ? new SetEntry(MetadataKey.Partition(change.Partition), new PartitionEntry(change.State), known.Version)
        : new CreateEntry(MetadataKey.Partition(change.Partition), new PartitionEntry(change.State));

    /// <summary>Returns the new state that the controller must write for a partition, or null if the state doesn't have
    /// to change.</summary>
    private PartitionState? Decide(ControllerState s, PartitionId id, PartitionView view) =>
        view.State is null ? FirstState(s, view) : NextState(s, id, view, view.State);

    /// <summary>Chooses the first leader and ISR of a new partition. Returns null if no replica is live. The live
    /// replicas normally form the ISR, because there are no records to copy yet. A broker that reports possible data
    /// loss joins the ISR only if no other broker can lead.</summary>
    [Rule("CTRL-LEAD-2")]
    protected virtual PartitionState? FirstState(ControllerState s, PartitionView view)
    {
        var live = view.Replicas.Where(r => IsLive(s, r)).ToImmutableArray();
        var staying = live.RemoveAll(s.Leaving.Contains);
        if (!staying.IsEmpty) live = staying;
        var settled = live.RemoveAll(r => MustLeave(s.Brokers[r]));
        live = settled.IsEmpty ? [.. live.Take(1)] : settled;
        return live.IsEmpty ? null : new(live[0], LeaderEpoch.First, BrokerSet.Of(live), BrokerSet.Empty, s.Epoch, 0);
    }

    private PartitionState? NextState(ControllerState s, PartitionId id, PartitionView view, PartitionState now)
    {
        var (isr, elr, lastKnown) = WithoutDoubtful(view, now);
        var leader = KeepsLeader(s, view, now, isr) ? now.Leader : ElectLeader(s, id, view, isr, elr, lastKnown);
        var nextIsr = IsrUnder(s, leader, isr);
        var nextElr = ElrUnder(s, id, leader, isr, elr, nextIsr);
        var same = leader == now.Leader && nextIsr.Equals(now.Isr) && nextElr.Equals(now.Elr);
        if (same && !view.Refresh && view.Doubtful.IsEmpty) return null;
        return new(leader, EpochAfter(now), nextIsr, nextElr, s.Epoch, now.Version
            + 1) { LastKnown = leader == BrokerId.None ? lastKnown : BrokerSet.Empty };
    }

    /// <summary>Returns whether a partition needs an operator's help, because no leader could be elected even if all
    /// replicas were running.</summary>
    private static bool IsAbandoned(PartitionState state) =>
        state.Leader == BrokerId.None && state.Isr.IsEmpty && state.Elr.IsEmpty && state.LastKnown.IsEmpty;

    /// <summary>Removes replicas from the ISR and from the eligible leader replicas (ELR) if these replicas may lack
    /// acknowledged records.</summary>
    [Rule("CTRL-REBOOT-1"), Rule("CTRL-DISK-1")]
    protected virtual (BrokerSet Isr, BrokerSet Elr, BrokerSet LastKnown) WithoutDoubtful(PartitionView view,
        PartitionState now)
    {
        var leaving = BrokerSet.Of(now.Isr.Union(now.Elr).Where(view.Doubtful.Contains));
        return (now.Isr.Except(view.Doubtful), now.Elr.Except(view.Doubtful), now.LastKnown.Union(leaving)
            .Except(view.Lost));
    }

    /// <summary>Returns whether the partition keeps its leader. A live leader in the ISR stays, unless its broker is
    /// about to stop or the preferred replica takes over.</summary>
    [Rule("CTRL-LEAD-3")]
    protected virtual bool KeepsLeader(ControllerState s, PartitionView view, PartitionState now, BrokerSet isr)
    {
        var can = IsLive(s, now.Leader) && isr.Contains(now.Leader) && !s.Leaving.Contains(now.Leader);
        return can && !(view.WantsPreferred && PreferredCanLead(s, view, isr) && now.Leader != view.Replicas[0]);
    }

    private bool PreferredCanLead(ControllerState s, PartitionView view, BrokerSet isr) =>
        view.Replicas is [var preferred, ..] && isr.Contains(preferred) && IsLive(s, preferred)
            && !s.Leaving.Contains(preferred);

    /// <summary>Chooses a partition's next leader, or returns <see cref="BrokerId.None"/> if no live replica can lead.
    /// ISR members have priority, followed by former ISR members that have all committed records. Replicas that may
    /// have lost records come last.</summary>
    /// <remarks>In each set, the first replica of the assignment wins, but brokers that are about to stop come last.
    /// With <c>unclean.leader.election.enable</c>, any live replica may lead. A replica with a damaged log ranks
    /// last only in the controller's first decision after the damage is reported. A later unclean election can choose
    /// a replica whose log was emptied.</remarks>
    [Rule("CTRL-LEAD-4")]
    protected virtual BrokerId ElectLeader(ControllerState s, PartitionId id, PartitionView view, BrokerSet isr,
        BrokerSet elr, BrokerSet lastKnown)
    {
        var live = view.Replicas.Where(r => IsLive(s, r)).ToImmutableArray();
        var staying = live.RemoveAll(s.Leaving.Contains);
        var clean = First(staying, isr) ?? First(live, isr) ?? First(staying, elr) ?? First(live, elr)
            ?? (isr.IsEmpty && elr.IsEmpty ? First(live, lastKnown) : null);
        if (clean is { } leader) return leader;
        if (live.IsEmpty || !AllowsUnclean(s, id.Topic)) return BrokerId.None;
        return First(live, lastKnown) ?? (live.RemoveAll(view.Lost.Contains) is [var other, ..] ? other : live[0]);
    }

    private static BrokerId? First(ImmutableArray<BrokerId> replicas, BrokerSet among)
    {
        foreach (var replica in replicas) if (among.Contains(replica)) return replica;
        return null;
    }

    /// <summary>Returns the ISR for the next leader, without brokers that are dead or about to stop. If the partition
    /// gets no leader, its ISR doesn't change.</summary>
    [Rule("CTRL-LEAD-5")]
    protected virtual BrokerSet IsrUnder(ControllerState s, BrokerId leader, BrokerSet isr)
    {
        if (leader == BrokerId.None) return isr;
        if (!isr.Contains(leader)) return [leader];
        return BrokerSet.Of(isr.Where(r => r == leader || (IsLive(s, r) && !s.Leaving.Contains(r))));
    }

    /// <summary>Returns the replicas that are outside a partition's new ISR, but are still eligible to become leader.
    /// If the ISR shrinks below <c>min.insync.replicas</c>, the removed replicas stay eligible.</summary>
    [Rule("CTRL-ELR-1")]
    protected virtual BrokerSet ElrUnder(ControllerState s, PartitionId id, BrokerId leader, BrokerSet isr,
        BrokerSet elr, BrokerSet nextIsr)
    {
        if (leader == BrokerId.None) return elr;
        var unclean = !isr.Contains(leader) && !elr.Contains(leader);
        return unclean || nextIsr.Count >= MinInsyncReplicas(s, id.Topic) ? BrokerSet.Empty
            : isr.Union(elr).Except(nextIsr);
    }

    /// <summary>Returns a partition's next leader epoch. The controller increases the epoch whenever it changes the
    /// partition's state, so that brokers can refuse outdated requests.</summary>
    [Rule("CTRL-LEAD-7")]
    protected virtual LeaderEpoch EpochAfter(PartitionState now) => now.LeaderEpoch.Next;

    private int MinInsyncReplicas(ControllerState s, string topic) =>
        s.Topics[topic].Settings.Values.TryGetValue(TopicConfigs.MinInsyncReplicas, out var text)
            && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var min)
            ? min : settings.MinInsyncReplicas;

    private bool AllowsUnclean(ControllerState s, string topic) =>
        s.Topics[topic].Settings.Values.TryGetValue(TopicConfigs.UncleanLeaderElection, out var text) ? text == "true"
            : settings.UncleanLeaderElection;

    private Step OnLeadersChanged(ControllerState s, ChangeLeaders m) =>
        m.Changes.Aggregate(Done(s), (step, change) => step.Then(s =>
    {
        if (!s.Partitions.TryGetValue(change.Partition, out var view)) return Done(s);
        return Done(
            Announce(s
                with { Partitions = s.Partitions.SetItem(change.Partition, view
                    with { State = change.State, Busy = false }) }, change.Partition));
    }));

    /// <summary>The controller tried to write several partition states, but the write failed because one of them had
    /// changed in ZooKeeper. The controller reads the changed state, and then chooses the partitions' leaders
    /// again.</summary>
    private static Step OnLeadersRefused(ControllerState s, ChangeLeaders m, int culprit)
    {
        var partitions = s.Partitions.ToBuilder();
        var due = s.Due.ToBuilder();
        for (var i = 0; i < m.Changes.Length; i++)
        {
            var change = m.Changes[i];
            if (!partitions.TryGetValue(change.Partition, out var view)) continue;
            partitions[change.Partition] = view with
            {
                Busy = false,
                Known = i != culprit,
                Refresh = view.Refresh || change.Refresh || ReplacesLeader(change, view),
                WantsPreferred = view.WantsPreferred || change.WantsPreferred,
                Doubtful = view.Doubtful.Union(BrokerSet.Of(change.Doubtful.Where(s.Brokers.ContainsKey))),
                Lost = view.Lost.Union(BrokerSet.Of(change.Lost.Where(s.Brokers.ContainsKey))),
            };
            due.Add(change.Partition);
        }
        var again = s with { Partitions = partitions.ToImmutable(), Due = due.ToImmutable() };
        return Read(again, m.Changes.Skip(culprit).Take(1).Select(c => MetadataKey.Partition(c.Partition)));
    }

    /// <summary>Returns whether a change replaces a partition's leader. The old leader may miss commands while such a
    /// change is being written to ZooKeeper. So the controller must start a new leader epoch even if the write
    /// fails.</summary>
    [Rule("CTRL-BROKER-4")]
    private static bool ReplacesLeader(Change change, PartitionView view) =>
        view.State is { } old && old.Leader != change.State.Leader;

    private Step OnStatesRead(ControllerState s, ImmutableArray<MetadataEntry> entries)
    {
        if (!s.IsController) return Ignore(s, "this broker is not the controller");
        return entries.Aggregate(Done(s),
            (step, entry) => step.Then(s => Done(StateRead(s, entry.Key.PartitionId, entry.Node))));
    }

    /// <summary>Updates the controller's copy of a partition's state with the value read from ZooKeeper. The two can
    /// differ, for example because the partition's leader has changed the ISR.</summary>
    private ControllerState StateRead(ControllerState s, PartitionId id, MetadataNode? node)
    {
        if (!s.Partitions.TryGetValue(id, out var view)) return s;
        var state = node is null ? null : ((PartitionEntry)node.Value).State with { Version = node.Version };
        var first = view.State is null && state is not null;
        var examined = first ? ExamineAll(s, id, view) : view;
        var read = s
            with { Partitions = s.Partitions.SetItem(id, examined
                with { State = state, Known = true, WrittenIn = s.Phase == ControllerPhase.Loading ? node?.Mzxid ?? 0
                    : 0 }), Due = s.Due.Add(id) };
        if (s.Phase != ControllerPhase.Active || state is null || s.Topics[id.Topic].Deleting) return read;
        return first ? Announce(read, id) : TellAll(read, Order(id, read.Partitions[id], isNew: false));
    }

    private Step OnElectPreferred(ControllerState s, ImmutableArray<PartitionId> partitions)
    {
        if (s.Phase != ControllerPhase.Active) return Ignore(s, "this broker is not the active controller");
        return Done(Want(s, partitions.IsEmpty ? s.Partitions.Keys : partitions));
    }

    /// <summary>The controller balances leadership among the brokers. Each partition has a preferred leader. A broker
    /// gets its preferred partitions back if other brokers lead too many of them.</summary>
    [Rule("CTRL-LEAD-8")]
    protected virtual Step OnRebalance(ControllerState s)
    {
        if (s.Phase != ControllerPhase.Active) return Ignore(s, "this broker is not the active controller");
        var wanted = s.Partitions
            .Where(p => p.Value.State is not null && !p.Value.Replicas.IsEmpty)
            .GroupBy(p => p.Value.Replicas[0])
            .Select(preferred =>
                (All: preferred.Count(), Away: preferred.Where(p => p.Value.State!.Leader != preferred.Key)
                    .Select(p => p.Key).ToImmutableArray()))
            .Where(p => p.Away.Length * 100 > settings.LeaderImbalancePercent * p.All)
            .SelectMany(p => p.Away);
        return Done(Want(s, wanted), new SetAlarm(new RebalanceLeaders(), settings.LeaderImbalanceCheckMs));
    }

    private static ControllerState Want(ControllerState s, IEnumerable<PartitionId> partitions) =>
        partitions.Where(s.Partitions.ContainsKey).Aggregate(
        s, (s, id) =>
            s with { Partitions = s.Partitions.SetItem(id, s.Partitions[id] with { WantsPreferred = true }),
                Due = s.Due.Add(id) });
}
