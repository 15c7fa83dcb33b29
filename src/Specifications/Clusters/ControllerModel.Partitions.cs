using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Specifies when the controller reads and writes the states of partitions.</summary>
internal sealed partial class ControllerModel
{
    private static readonly Requirement Elections = new("CTRL-LEAD",
        "each partition gets the best live replica as its leader, and an ISR without dead or stopping followers");
    private static readonly Requirement Warnings = new("CTRL-DISK-1",
        "the controller warns the operator when no replica of a partition is allowed to lead");
    private static readonly Requirement IsrNotifications = new("CTRL-ISR-1",
        "the controller deletes the notifications about changed ISRs that it has read");
    private static readonly Requirement PreferredLeaders = new("CTRL-LEAD-8",
        "the controller elects preferred replicas at regular intervals, and once for each request");

    private ImmutableArray<KnownPartition> _partitions = [];

    private KnownPartition? Find(PartitionId id) => _partitions.FirstOrDefault(p => p.Id == id);

    private void Update(KnownPartition p) => _partitions = _partitions.Replace(Find(p.Id)!, p);

    private IEnumerable<KnownPartition> PartitionsOn(BrokerId id) => _partitions.Where(p => p.Replicas.Contains(id));

    private void RequireElections()
    {
        List<MetadataOperation> writes = [];
        foreach (var p in _partitions.Where(p => p.IsIdle && !IsDeleting(p)))
        {
            if (NextState(p) is not { } next || IsPostponed(p))
            {
                if (p.Reasons != ElectionReasons.None) Update(p with { Reasons = ElectionReasons.None });
                continue;
            }
            Update(p with { Writing = (next, p.Reasons), Reasons = ElectionReasons.None });
            var (key, value) = (Znodes.State(p.Id), new PartitionEntry(next));
            writes.Add(p.State is null ? new CreateEntry(key, value) : new SetEntry(key, value, p.State.Version));
            if (next is { Isr: [], Elr: [], LastKnown: [] })
                _required.Add(Warnings, new ReportNoCandidate(p.Id, p.Replicas));
        }
        foreach (var batch in writes.Chunk(settings.PartitionsPerWrite)) RequireWrite(Elections, batch);
    }

    private PartitionState? NextState(KnownPartition p)
    {
        var topic = _topics[p.Id.Topic];
        var live = p.Replicas.RemoveAll(id => Find(id) is null || _unreachable.Contains(id));
        var election = new LeaderElection(live, _stopping, _epoch,
            int.TryParse(topic.Setting(TopicSettingRules.MinInSync), out var min) ? min : settings.MinInsyncReplicas,
            bool.TryParse(topic.Setting(TopicSettingRules.Unclean), out var on) ? on : settings.UncleanLeaderElection);
        return p.State is null ? election.First(id => Find(id)!.ReportsLoss)
            : election.Next(p.State, p.Reasons, p.Preferred);
    }

    /// <summary>Returns whether the controller has put off shrinking the ISR of the new partition <c>p</c>. The
    /// controller is allowed to do so if the partition's first ISR has several brokers, and all of them are shutting
    /// down. CTRL-LEAD-2 says when the controller creates such an ISR.</summary>
    private bool IsPostponed(KnownPartition p) =>
        p.State is { Version: 0, Isr.Count: > 1 } first && first.Isr.IsSubsetOf(_stopping)
        && !_actual.OfType<Write>().Any(write => write.Operations.Any(o => o.Key == Znodes.State(p.Id)));

    private void LearnResultOfElections(ImmutableArray<MetadataOperation> writes, MetadataOperation? failed)
    {
        if (failed is not null) RequireRead(failed.Key);
        foreach (var write in writes)
        {
            if (Find(Znodes.PartitionOf(write.Key)) is not { Writing: var (state, reasons) } p) continue;
            if (failed is null)
            {
                Publish(p with { State = state, Writing = null });
                continue;
            }
            var unhandled = reasons.Without([.. p.Replicas.Where(id => Find(id) is null)]);
            if (p.State is { } old && old.Leader != state.Leader) unhandled = unhandled with { LeaderLeft = true };
            Update(p with { Writing = null, NeedsRead = write == failed, Reasons = p.Reasons.Union(unhandled) });
        }
    }

    private void LearnState(KnownPartition known, MetadataNode? node)
    {
        var state = (node?.Value as PartitionEntry)?.State;
        var read = known with { State = state, NeedsRead = false, Mzxid = node?.Mzxid ?? 0 };
        if (node is not null) read = read with { State = state! with { Version = node.Version } };
        Update(read);
        if (!IsActive || node is null || IsDeleting(read)) return;

        if (known.State is null) Publish(_brokers.Select(broker => broker.Znode).Aggregate(read, WithReportedLoss));
        else QueueForAll(new(UpdateKind.Metadata, read.Order()));
    }

    private void LearnIsrChanges(ImmutableArray<MetadataEntry> entries)
    {
        var notes = entries.RemoveAll(entry => entry.Node is null);
        var changed = notes.SelectMany(note => ((PartitionList)note.Node!.Value).Partitions);
        foreach (var p in _partitions.Where(p => changed.Contains(p.Id))) RequireRead(Znodes.State(p.Id));
        if (!notes.IsEmpty) RequireWrite(IsrNotifications, notes.Select(note => Znodes.Remove(note.Key)));
    }

    private void RequestPreferred(Func<KnownPartition, bool> matches)
    {
        foreach (var p in _partitions.Where(matches))
            Update(p with { Reasons = p.Reasons with { PreferredIsWanted = true } });
    }

    private void Rebalance()
    {
        var byPreferred = _partitions.Where(p => p.State is not null).ToLookup(p => p.Preferred);
        RequestPreferred(p => IsLedByOther(p) && PercentLedByOthers(p.Preferred) > settings.LeaderImbalancePercent);
        RequireRebalanceTimer();

        decimal PercentLedByOthers(BrokerId id) => 100m * byPreferred[id].Count(IsLedByOther) / byPreferred[id].Count();
        static bool IsLedByOther(KnownPartition p) => p.State is { } state && state.Leader != p.Preferred;
    }

    private void RequireRebalanceTimer() =>
        _required.Add(PreferredLeaders, new SetAlarm(new RebalanceLeaders(), settings.LeaderImbalanceCheckMs));
}
