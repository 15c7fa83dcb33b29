using Reference.Replication.Groups;
using Reference.Specifications.Groups.Printing;

namespace Reference.Specifications.Groups.Coordinators;

/// <summary>The properties of the coordinator's log, and of the offsets and assignments that clients get from
/// it.</summary>
internal sealed partial class CoordinatorWorld
{
    /// <summary>The records that the coordinator has read, or knows to be committed.</summary>
    private ImmutableArray<GroupRecord> _history = [];

    /// <summary>Each partition's last offset in the history that is outside a transaction, or in a committed
    /// one.</summary>
    private ImmutableArray<OffsetRecord> _offsets = [];

    /// <summary>The offsets of open transactions that no such offset follows.</summary>
    private ImmutableArray<PendingOffsetRecord> _undecided = [];

    private ImmutableHashSet<string> _deletedTopics = [];
    private ImmutableDictionary<string, long> _emptySince = [];

    private static int? GenerationIn(Write write) =>
        (write.Records.FirstOrDefault() as GenerationRecord)?.Value?.Generation;

    private static OffsetRecord? AsOffset(GroupRecord record) =>
        record is PendingOffsetRecord pending ? new(pending.Group, pending.Partition, pending.Value)
            : record as OffsetRecord;

    private bool IsWriting(string group) => _appends.Any(append => append.Group == group);

    private bool IsBeingDeleted(string group) => _open.OfType<DeleteRequested>().Any(request => request.Group == group);

    private StoredGeneration? StoredGenerationOf(string group) =>
        _history.OfType<GenerationRecord>().LastOrDefault(r => r.Group == group)?.Value;

    /// <summary>The offsets that clients can fetch, or may be able to fetch later.</summary>
    private IEnumerable<OffsetRecord> AllOffsets() =>
        _offsets.Concat<GroupRecord>(_undecided).Concat(_appends.SelectMany(a => a.Served))
        .Select(AsOffset).OfType<OffsetRecord>().Where(record => record.Value is not null);

    private void Learn(IEnumerable<GroupRecord> records)
    {
        _history = _history.AddRange(records);
        var (ends, last, undecided) = (new Dictionary<long, bool>(), new Dictionary<(string, TopicPartition),
            OffsetRecord>(), new List<PendingOffsetRecord>());
        foreach (var record in _history.Reverse())
            if (record is MarkerRecord marker) ends[marker.ProducerId] = marker.Commit;
            else if (AsOffset(record) is not { } offset || last.ContainsKey((offset.Group, offset.Partition))) continue;
            else if (record is not PendingOffsetRecord pending
                || ends.GetValueOrDefault(pending.ProducerId)) last[(offset.Group, offset.Partition)] = offset;
            else if (!ends.ContainsKey(pending.ProducerId)
                && !undecided.Exists(later => later == pending with { Value = later.Value })) undecided.Add(pending);
        (_offsets, _undecided) = ([.. last.Values.Where(o => o.Value is not null).OrderBy(o => o.Partition)],
            [.. undecided]);
    }

    private void Restore()
    {
        _phase = CoordinatorPhase.Active;
        Learn(_log);
        foreach (var name in Names)
        {
            var (group, stored) = (Shown(name), StoredGenerationOf(name) ?? new(null, 0, null, null, 0, []));
            foreach (var m in stored.Members)
                _clients = _clients.SetItem(m.Id,
                    (new(0, name, m.Id, "", m.Instance, m.ClientId, m.ClientHost, m.SessionTimeoutMs,
                    m.RebalanceTimeoutMs, stored.ProtocolType!, [new(stored.Protocol!, m.Subscription)], false, _nowMs),
                        _nowMs));
            _emptySince = _emptySince.SetItem(name, stored.ProtocolType is null ? 0 : stored.SinceMs);
            Require("GROUP-LOAD-2", "a new coordinator continues each group's last stored generation",
                (group.Generation, group.Leader, group.Protocol, group.Phase) == (stored.Generation, stored.Leader,
                    stored.Protocol,
                    stored.Members.IsEmpty ? GroupPhase.Empty : GroupPhase.Stable)
                        && group.Members.Keys.SequenceEqual(stored.Members.Select(m => m.Id)));
            Reach(Restored, !stored.Members.IsEmpty);
        }
    }

    private void CheckWrites(Step step)
    {
        if (step is { Input: Appended, Stored.Group: not null }) Learn(step.Stored.Served);
        var (input, isActive) = (step.Input, _phase == CoordinatorPhase.Active);
        if (input is TopicsDeleted deleted && _phase != CoordinatorPhase.Idle) _deletedTopics =
            _deletedTopics.Union(deleted.Topics);
        var gone = !isActive || (_deletedTopics.IsEmpty && input is not TopicsFound) ? []
            : AllOffsets().Where(o => _deletedTopics.Contains(o.Partition.Topic)
            || (input is TopicsFound found && found.Topics.TryGetValue(o.Partition.Topic, out var id)
                && o.Value!.TopicId is { } old
                && old.Origin == id.Origin && old.Created < id.Created)).Select(o => o with { Value = null }).Distinct()
                .ToList();
        var isRefused = step.Effects.Any(e => e is Answer { Body.Error: not GroupError.None } answer
            && answer.Token == TokenOf(input));
        var wanted = !isActive || isRefused ? []
            : WantedOffsets(input).Concat(gone.Where(o => !IsBeingDeleted(o.Group))).ToHashSet();
        if (isActive) _deletedTopics = [];
        if (gone.Count > 0) Learn(gone);
        _appends = gone.Count == 0 ? _appends : [.. _appends.Select(a => a with { Served =
            a.Served.RemoveAll(r => AsOffset(r) is { Value: not null } o && gone.Contains(o with { Value = null })) })];
        Reach(TopicGone, gone.Count > 0);
        Reach(Expired, input is ExpiryDue && wanted.Count > 0);

        var writes = step.Effects.Select(effect => effect switch
        {
            Append e => (e.Number, e.Records),
            AppendInTransaction e => (e.Number, [.. e.Records.Cast<OffsetRecord>().Select(r =>
                new PendingOffsetRecord(r.Group, r.Partition, r.Value!, e.Producer.Id))]),
            AppendMarker e => (e.Number, [new MarkerRecord(e.Marker.Producer.Id, e.Marker.Commit)]),
            _ => default,
        }).Where(write => !write.Records.IsDefault).ToList();
        Require("GROUP-COMMIT-2",
            "the log gets the offsets that clients commit, and loses those that are deleted or have expired",
            wanted.SetEquals(writes.SelectMany(write => write.Records).Where(record =>
                record is not GenerationRecord)));
        if (_appends.IsEmpty && writes.Count > 0 && Dice.OneIn(4)) _stalledEvents = Dice.Below(MaxStallEvents);
        foreach (var (number, records) in writes)
        {
            Require("GROUP-APPEND-1", "each write has records, and a number of its own",
                !records.IsEmpty && _appends.All(a => a.Number != number));
            _appends = _appends.Add(new(number, records.FirstOrDefault()?.Group, TokenOf(input) ?? step.Stored?.Token,
                records, records));
            foreach (var record in records.OfType<GenerationRecord>()) CheckGenerationRecord(record, input);
        }
    }

    private IEnumerable<GroupRecord> WantedOffsets(GroupInput input) => input switch
    {
        CommitRequested i => i.Offsets.Select(o => new OffsetRecord(i.Group, o.Key, o.Value)),
        TransactionalCommitRequested i =>
            i.Offsets.Select(o => new PendingOffsetRecord(i.Group, o.Key, o.Value, i.Producer.Id)),
        MarkerRequested i => [new MarkerRecord(i.Marker.Producer.Id, i.Marker.Commit)],
        DeleteRequested i => AllOffsets().Where(o => o.Group == i.Group).Select(o => o with { Value = null }),
        OffsetDeletionRequested i =>
            i.Partitions.Where(p => Shown(i.Group).Members.Keys.SelectMany(id => JoinOf(id).Protocols)
            .All(protocol => TopicsIn(protocol.Metadata)?.Contains(p.Topic) == false)).Select(p =>
                new OffsetRecord(i.Group, p, null)),
        ExpiryDue => _offsets.Where(o => Shown(o.Group) is { Phase: GroupPhase.Empty } group && SizeOf(group) == 0
            && !IsWriting(o.Group)
            && _undecided.All(pending => pending.Group != o.Group) && ExpiryOf(o) <= _nowMs).Select(o =>
                o with { Value = null }),
        _ => [],
    };

    private long ExpiryOf(OffsetRecord offset) =>
        Math.Max(offset.Value!.CommittedMs, _emptySince.GetValueOrDefault(offset.Group)) + _settings.OffsetsRetentionMs;

    private void ExpireOffsets(Group group)
    {
        if (group.Phase == GroupPhase.Empty && Exists(group.Name)
            && _offsets.RemoveAll(o => o.Group != group.Name) is [_, ..] own && Dice.OneIn(2))
            _nowMs = Math.Max(_nowMs, Dice.Near(ExpiryOf(Dice.AnyIn(own))));
        Give(new ExpiryDue(_nowMs));
    }

    private void CheckGenerationRecord(GenerationRecord record, GroupInput input)
    {
        var group = Shown(record.Group);
        Require("GROUP-SYNC-2",
            "the log gets the leader's assignment and the members as they have joined, and loses only unused groups",
            record.Value is not { } stored ? group.Phase == GroupPhase.Empty && SizeOf(group) == 0
                : !IsBeingDeleted(group.Name) && stored.Generation == group.Generation
                && stored.Members.Length == group.Members.Count && stored.Members.All(m => JoinOf(m.Id) is var join
                    && (m.ClientId, m.ClientHost, m.SessionTimeoutMs, m.RebalanceTimeoutMs, m.Subscription)
                        == (join.ClientId, join.ClientHost, join.SessionTimeoutMs, join.RebalanceTimeoutMs,
                            SubscriptionOf(m.Id, group.Protocol))
                    && (input is not SyncRequested sync
                        || (sync.Member == group.Leader && m.Assignment == sync.Assignments.GetValueOrDefault(m.Id)))));
    }

    private bool IsAssignment(Opaque assignment, SyncRequested sync, Group group)
    {
        Reach(Assigned, group.Members.Count > 1);
        return StoredGenerationOf(group.Name) is { } stored && stored.Generation == sync.Generation
            && group.Phase == GroupPhase.Stable
            && stored.Members.Any(m => (m.Instance ?? m.Id) == (group.Members[sync.Member].Instance ?? sync.Member)
                && m.Assignment == assignment);
    }

    private bool AreOffsets(OffsetsAnswer answer, OffsetsRequested fetch)
    {
        var own = _offsets.RemoveAll(o => o.Group != fetch.Group);
        var asked = fetch.Partitions ?? [.. own.Select(o => o.Partition)];
        var undecided = _undecided.Concat(_appends.SelectMany(a => a.Served).OfType<PendingOffsetRecord>());
        Reach(Unstable, !answer.Unstable.IsEmpty);
        return answer.Offsets.SequenceEqual(asked.Select(p => (p, own.FirstOrDefault(o => o.Partition == p)?.Value)))
            && answer.Unstable.SequenceEqual(asked.Where(p =>
                fetch.RequiresStable && undecided.Any(o => (o.Group, o.Partition) == (fetch.Group, p))));
    }

    private void CheckOffsets(Step step, Group old, Group group)
    {
        if (!Exists(group.Name)) _emptySince = _emptySince.Remove(group.Name);
        else if (group.Phase == GroupPhase.Empty && old.Phase != GroupPhase.Empty) _emptySince =
            _emptySince.SetItem(group.Name, _nowMs);
        Require("GROUP-INV-5", "a group has exactly the offsets that are committed in the log",
            group.Offsets.Select(o => new OffsetRecord(group.Name, o.Key, o.Value))
                .SequenceEqual(_offsets.Where(o => o.Group == group.Name)),
            () => $"the group '{group.Name}' has {Print.Of(group.Offsets)}");
        if (step.Stored?.Group != group.Name && old.Phase == GroupPhase.Empty && step.Input is not RebalanceDue) return;
        Require("GROUP-REBALANCE-5", "the log learns that a group is empty, even if a write fails",
            !Exists(group.Name) || group.Phase != GroupPhase.Empty
            || StoredGenerationOf(group.Name) is not { Members: not [] } || IsWriting(group.Name)
            || HasTimer(group.Name, "", _nowMs + _settings.StoreRetryMs));
    }

    /// <summary>Lets another coordinator read the log, and compares what clients would get from it.</summary>
    private void CheckSuccessor()
    {
        GroupInput[] inputs = [new Elected(0), new RecordsRead(0, _log), new LogRead(0, _nowMs)];
        var groups = inputs.Aggregate(CoordinatorState.Start, (s, input) => _coordinator.Take(s, input).State).Groups;
        foreach (var (group, next) in Names.Select(name =>
            (Shown(name), groups.GetValueOrDefault(name) ?? Group.New(name, 0))))
            Require("GROUP-APPEND-1", "a successor would have the same offsets and assignments, and no deleted members",
                next.Offsets.SequenceEqual(group.Offsets) && (Exists(group.Name) || !groups.ContainsKey(group.Name))
                && (group.Phase != GroupPhase.Stable || Summary(next).SequenceEqual(Summary(group)))
                && (group.Phase != GroupPhase.Empty || next.Generation != group.Generation || next.ProtocolType is null
                    || next.SinceMs == _emptySince.GetValueOrDefault(group.Name)),
                () => $"in the group '{group.Name}'");

        static IEnumerable<object> Summary(Group g) =>
            g.Members.Values.Select(m => (object)(g.Generation, g.Leader, g.Protocol, g.ProtocolType, m.Id, m.Instance,
                m.Assignment));
    }
}
