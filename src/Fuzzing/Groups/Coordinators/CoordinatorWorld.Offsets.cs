using Reference.Replication.Groups;

namespace Reference.Specifications.Groups.Coordinators;

/// <summary>The properties of committed offsets: which ones clients get, and when they go.</summary>
internal sealed partial class CoordinatorWorld
{
    /// <summary>Each partition's last offset in the history that isn't part of an open or aborted transaction.
    /// </summary>
    private ImmutableArray<OffsetRecord> _offsets = [];

    /// <summary>The offsets of open transactions that no such offset follows.</summary>
    private ImmutableArray<PendingOffsetRecord> _undecided = [];

    /// <summary>The deleted topics whose offsets the coordinator couldn't drop yet, because it is loading.</summary>
    private ImmutableHashSet<string> _deletedTopics = [];

    private ImmutableDictionary<string, long> _emptySince = [];

    private static OffsetRecord? AsOffset(GroupRecord record) =>
        record is PendingOffsetRecord p ? new(p.Group, p.Partition, p.Value) : record as OffsetRecord;

    private static OffsetRecord Tombstone(OffsetRecord offset) => offset with { Value = null };

    private IEnumerable<GroupRecord> Unwritten => _appends.SelectMany(append => append.Served);

    /// <summary>The offsets that clients can fetch, or may be able to fetch later.</summary>
    private IEnumerable<OffsetRecord> AllOffsets => Unwritten.Concat(_offsets).Concat(_undecided)
        .Select(AsOffset).OfType<OffsetRecord>().Where(offset => offset.Value is not null);

    private void Learn(IEnumerable<GroupRecord> records)
    {
        _history = _history.AddRange(records);
        Dictionary<long, bool> commits = [];
        Dictionary<OffsetRecord, OffsetRecord> last = [];
        List<PendingOffsetRecord> undecided = [];
        foreach (var record in _history.Reverse())
        {
            if (record is MarkerRecord marker) commits[marker.ProducerId] = marker.Commit;
            if (AsOffset(record) is not { } offset || last.ContainsKey(Tombstone(offset))) continue;
            if (record is PendingOffsetRecord open && !commits.ContainsKey(open.ProducerId)) undecided.Add(open);
            else if (record is not PendingOffsetRecord ended || commits[ended.ProducerId])
                last[Tombstone(offset)] = offset;
        }
        _offsets = [.. last.Values.Where(offset => offset.Value is not null).OrderBy(offset => offset.Partition)];
        _undecided = [.. undecided.DistinctBy(offset => (offset.Group, offset.Partition, offset.ProducerId))];
    }

    /// <summary>Drops the offsets of deleted topics at once, and returns the tombstones that must follow.</summary>
    private IEnumerable<OffsetRecord> DropDeletedTopics(GroupInput input)
    {
        if (input is TopicsDeleted deleted) _deletedTopics = _deletedTopics.Union(deleted.Topics);
        if (_phase != CoordinatorPhase.Active || (_deletedTopics.IsEmpty && input is not TopicsFound)) return [];
        var gone = AllOffsets.Where(IsVoid).Select(Tombstone).ToHashSet();
        _appends = [.. _appends.Select(append => append with { Served = append.Served.RemoveAll(IsGone) })];
        _deletedTopics = [];
        Learn(gone);
        Reach(TopicGone, gone.Count > 0);
        return gone.Where(offset => !IsBeingDeleted(offset.Group));

        bool IsGone(GroupRecord record) => AsOffset(record) is { Value: not null } o && gone.Contains(Tombstone(o));

        bool IsVoid(OffsetRecord offset) => _deletedTopics.Contains(offset.Partition.Topic)
            || (input is TopicsFound found && found.Topics.TryGetValue(offset.Partition.Topic, out var id)
                && offset.Value!.TopicId?.Origin == id.Origin && offset.Value.TopicId?.Created < id.Created);
    }

    /// <summary>Returns the offsets and tombstones that an accepted input asks for.</summary>
    private IEnumerable<GroupRecord> WantedOffsets(GroupInput input) => input switch
    {
        CommitRequested i => i.Offsets.Select(o => new OffsetRecord(i.Group, o.Key, o.Value)),
        TransactionalCommitRequested i =>
            i.Offsets.Select(o => new PendingOffsetRecord(i.Group, o.Key, o.Value, i.Producer.Id)),
        MarkerRequested i => [new MarkerRecord(i.Marker.Producer.Id, i.Marker.Commit)],
        DeleteRequested i => AllOffsets.Where(offset => offset.Group == i.Group).Select(Tombstone),
        OffsetDeletionRequested i =>
            i.Partitions.Where(p => !MayRead(i.Group, p.Topic)).Select(p => new OffsetRecord(i.Group, p, null)),
        ExpiryDue => _offsets.Where(o => IsUnused(Shown(o.Group)) ? ExpiryOf(o) <= _nowMs : IsLeftBehind(o))
            .Select(Tombstone),
        _ => [],
    };

    private bool MayRead(string group, string topic) => Shown(group).Members.Keys.SelectMany(id => _joins[id].Protocols)
        .Any(protocol => TopicsIn(protocol.Metadata)?.Contains(topic) != false);

    private bool IsLeftBehind(OffsetRecord offset) =>
        Shown(offset.Group) is { Phase: GroupPhase.Stable, ProtocolType: "consumer" }
        && !MayRead(offset.Group, offset.Partition.Topic)
        && (offset.Value!.ExpiresMs ?? offset.Value.CommittedMs + _settings.OffsetsRetentionMs) <= _nowMs
        && !Unwritten.Concat(_undecided).Select(AsOffset)
            .Any(next => next?.Value is not null && Tombstone(next) == Tombstone(offset));

    private bool IsUnused(Group group) => group.Phase == GroupPhase.Empty && SizeOf(group) == 0
        && !IsWriting(group.Name) && _undecided.All(offset => offset.Group != group.Name);

    private long ExpiryOf(OffsetRecord offset) => offset.Value!.ExpiresMs ?? _settings.OffsetsRetentionMs
        + Math.Max(offset.Value.CommittedMs, _emptySince.GetValueOrDefault(offset.Group));

    private void ExpireOffsets(Group group)
    {
        var own = _offsets.RemoveAll(offset => offset.Group != group.Name);
        if (Exists(group.Name) && IsUnused(group) && !own.IsEmpty && Dice.OneIn(2))
            _nowMs = Math.Max(_nowMs, Dice.Near(ExpiryOf(Dice.AnyIn(own))));
        Give(new ExpiryDue(_nowMs));
    }

    private static bool IsConfirmation(GroupRecord record) =>
        record is OffsetRecord { Partition.Topic: "", Value: null };

    private void CheckConfirmation(Step step, GroupRecord record) =>
        Require("TXN-OFFSETS-5", "only a fetch of stable offsets waits for a confirmation",
            step.Input is OffsetsRequested { RequiresStable: true } fetch && fetch.Group == record.Group);

    private bool AreOffsets(OffsetsAnswer answer, OffsetsRequested fetch, bool isUnconfirmed)
    {
        var own = _offsets.RemoveAll(offset => offset.Group != fetch.Group);
        var asked = fetch.Partitions ?? [.. own.Select(offset => offset.Partition)];
        var unstable = _undecided.Concat(Unwritten.OfType<PendingOffsetRecord>())
            .Where(offset => fetch.RequiresStable && offset.Group == fetch.Group).Select(offset => offset.Partition);
        Reach(Unstable, !answer.Unstable.IsEmpty);
        return answer.Offsets.SequenceEqual(asked.Select(p => (p, own.FirstOrDefault(o => o.Partition == p)?.Value)))
            && answer.Unstable.SequenceEqual(asked.Intersect(isUnconfirmed ? asked : unstable));
    }
}
