using Reference.Replication.Groups;
using Reference.Specifications.Groups.Printing;

namespace Reference.Specifications.Groups.Coordinators;

/// <summary>The properties of what the coordinator writes to its log, and of what a successor finds there.</summary>
internal sealed partial class CoordinatorWorld
{
    /// <summary>The records that the coordinator has read, or knows to be committed.</summary>
    private ImmutableArray<GroupRecord> _history = [];

    /// <summary>When each group last changed its phase or its generation.</summary>
    private ImmutableDictionary<string, long> _changedMs = [];

    private static int? GenerationIn(Write write) =>
        (write.Records.FirstOrDefault() as GenerationRecord)?.Value?.Generation;

    private bool IsWriting(string group) => _appends.Any(append => append.Group == group);

    private bool IsBeingDeleted(string group) => _open.OfType<DeleteRequested>().Any(request => request.Group == group);

    private StoredGeneration StoredOf(string group) =>
        _history.OfType<GenerationRecord>().LastOrDefault(record => record.Group == group)?.Value
            ?? new(null, 0, null, null, 0, []);

    private void Restore()
    {
        _phase = CoordinatorPhase.Active;
        Learn(_node.Log);
        foreach (var (group, stored) in Names.Select(name => (Shown(name), StoredOf(name))))
        {
            foreach (var m in stored.Members)
                NoteSignOfLife(new JoinRequested(0, group.Name, m.Id, "", m.Instance, m.ClientId, m.ClientHost,
                    m.SessionTimeoutMs, m.RebalanceTimeoutMs, stored.ProtocolType!,
                    [new(stored.Protocol!, m.Subscription)], MustKnowId: false, _nowMs));
            _emptySince = _emptySince.SetItem(group.Name, stored.ProtocolType is null ? 0 : stored.SinceMs);
            _changedMs = _changedMs.SetItem(group.Name, stored.SinceMs);
            Require("GROUP-LOAD-2", "a new coordinator continues each group's last stored generation",
                (group.Generation, group.Leader, group.Protocol) == (stored.Generation, stored.Leader, stored.Protocol)
                && group.Phase == (stored.Members.IsEmpty ? GroupPhase.Empty : GroupPhase.Stable)
                && group.Members.Keys.SequenceEqual(stored.Members.Select(member => member.Id)));
            Reach(Restored, !stored.Members.IsEmpty);
        }
    }

    private void CheckWrites(Step step, ImmutableArray<Append> writes)
    {
        if (step is { Input: Appended, Stored.Group: not null }) Learn(step.Stored.Served);
        var wanted = DropDeletedTopics(step.Input).ToHashSet<GroupRecord>();
        if (_phase == CoordinatorPhase.Active && step.Error == GroupError.None)
            wanted.UnionWith(WantedOffsets(step.Input));
        var written = writes.SelectMany(write => write.Records).ToLookup(IsConfirmation);
        Require("GROUP-COMMIT-2", "the log gets the offsets that are committed, and loses those that must go",
            wanted.SetEquals(written[false].Where(r => r is not GenerationRecord)));
        foreach (var record in written[true]) CheckConfirmation(step, record);
        Reach(Expired, step.Input is ExpiryDue && wanted.Count > 0);

        if (_appends.IsEmpty && !writes.IsEmpty && Dice.OneIn(4)) _stalledEvents = Dice.Below(MaxStallEvents);
        foreach (var (number, records) in writes)
        {
            Require("GROUP-APPEND-1", "each write has records, and a number of its own",
                !records.IsEmpty && _appends.All(append => append.Number != number));
            _appends = _appends.Add(new(number, records.FirstOrDefault()?.Group, step.Token, records, records));
            foreach (var record in records.OfType<GenerationRecord>())
                CheckRecord(record.Value, Shown(record.Group), step.Input as SyncRequested);
        }
    }

    private void CheckRecord(StoredGeneration? stored, Group group, SyncRequested? sync)
    {
        Require("GROUP-DELETE-1", "the log loses only a group without members, and doesn't get it back",
            stored is null ? group.Phase == GroupPhase.Empty && SizeOf(group) == 0 : !IsBeingDeleted(group.Name));
        if (stored is null) return;
        Require("GROUP-APPEND-1", "the log gets the members as they have joined",
            (stored.Generation, stored.Members.Length) == (group.Generation, group.Members.Count)
            && stored.Members.All(m => m.Subscription == SubscriptionOf(m.Id, group.Protocol)
                && (m.ClientId, m.ClientHost, m.SessionTimeoutMs, m.RebalanceTimeoutMs) == Details(_joins[m.Id])));
        Require("GROUP-CLOCK-1", "the log gets the time at which a group has entered its phase",
            stored.Members.IsEmpty || stored.SinceMs == _changedMs[group.Name]);
        if (sync is not null)
            Require("GROUP-SYNC-1", "the log gets the assignment of the group leader", sync.Member == group.Leader
                && stored.Members.All(member => member.Assignment == sync.Assignments.GetValueOrDefault(member.Id)));
    }

    private bool IsStoredAssignment(Opaque assignment, SyncRequested sync, Group group)
    {
        var (stored, seat) = (StoredOf(group.Name), SeatOf(group.Members[sync.Member]));
        Reach(Assigned, group.Members.Count > 1);
        return (stored.Generation, group.Phase) == (sync.Generation, GroupPhase.Stable)
            && stored.Members.Any(member => (member.Instance ?? member.Id, member.Assignment) == (seat, assignment));
    }

    private void CheckStored(Step step, Group old, Group group)
    {
        var (name, isEmpty) = (group.Name, Exists(group.Name) && group.Phase == GroupPhase.Empty);
        if (!Exists(name)) _emptySince = _emptySince.Remove(name);
        if (isEmpty && old.Phase != GroupPhase.Empty) _emptySince = _emptySince.SetItem(name, _nowMs);
        if (step.Input is not LogRead && (old.Phase, old.Generation) != (group.Phase, group.Generation))
            _changedMs = _changedMs.SetItem(name, _nowMs);
        Require("GROUP-INV-5", "a group has exactly the offsets that are committed in the log",
            group.Offsets.Select(o => new OffsetRecord(name, o.Key, o.Value))
                .SequenceEqual(_offsets.Where(offset => offset.Group == name)),
            () => $"the group '{name}' has {Print.Of(group.Offsets)}");
        if (isEmpty && (step.Stored?.Group == name || old.Phase != GroupPhase.Empty || step.Input is RebalanceDue))
            CheckEmpty(step, name);
    }

    private void CheckEmpty(Step step, string name)
    {
        var writes = step.Effects.OfType<Append>().Any(write => write.Records.Any(IsEmptyGroup));
        var isRetried = step.Effects.OfType<SetRebalanceAlarm>().Any(alarm => alarm.Group == name) && !writes
            ? TimerOf(name, "") == _nowMs + _settings.StoreRetryMs
            : HasTimer(name, "", _nowMs + _settings.StoreRetryMs);
        Require("GROUP-REBALANCE-5", "the log learns that a group is empty, even if writes or its deletion fail",
            StoredOf(name).Members.IsEmpty || Unwritten.Any(IsEmptyGroup) || isRetried);
        Require("GROUP-APPEND-2", "only a failed write is repeated",
            !writes || _node.Core.Take(State, new RebalanceDue(name, _nowMs)).Effects.IsEmpty);

        bool IsEmptyGroup(GroupRecord r) => r is GenerationRecord { Value.Members: [] } && r.Group == name;
    }

    /// <summary>Lets another coordinator read the log, and compares what clients would get from it.</summary>
    private void CheckSuccessor()
    {
        var groups = _node.Successor(_nowMs).State.Groups;
        foreach (var name in groups.Keys)
            Require("GROUP-DELETE-1", "a successor wouldn't bring a deleted group back", Exists(name), () => name);
        foreach (var group in Names.Select(Shown))
        {
            var next = groups.GetValueOrDefault(group.Name) ?? Group.New(group.Name, 0);
            Require("GROUP-APPEND-1", "a successor would have the same offsets and assignments",
                next.Offsets.SequenceEqual(group.Offsets)
                && (group.Phase != GroupPhase.Stable || Summary(next).SequenceEqual(Summary(group))));
            if ((group.Phase, group.Generation) == (GroupPhase.Empty, next.Generation) && next.ProtocolType is not null)
                Require("GROUP-EXPIRE-1", "a successor would know since when a group is empty",
                    next.SinceMs == _emptySince.GetValueOrDefault(group.Name));
        }

        static IEnumerable<object> Summary(Group g) =>
            [g.Generation, g.Leader!, g.Protocol!, .. g.Members.Values.Select(m => (m.Id, m.Instance, m.Assignment))];
    }
}
