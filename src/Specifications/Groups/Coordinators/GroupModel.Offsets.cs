using Reference.Replication.Groups;

namespace Reference.Specifications.Groups.Coordinators;

internal sealed partial class GroupModel
{
    private ImmutableDictionary<TopicPartition, CommittedOffset> _offsets =
        ImmutableDictionary<TopicPartition, CommittedOffset>.Empty;

    /// <summary>The committed offsets, sorted by topic and partition.</summary>
    public IEnumerable<KeyValuePair<TopicPartition, CommittedOffset>> Offsets => _offsets.IsEmpty ? []
        : _offsets.OrderBy(o => o.Key.Topic, StringComparer.Ordinal).ThenBy(o => o.Key.Partition);

    private bool IsUnused => Phase == GroupPhase.Empty && Pending.IsEmpty;

    private bool IsBeingDeleted => _writes.Any(write => write.Cause is DeleteRequested);

    /// <summary>Returns the time at which a committed offset will expire if the group stays empty
    /// (GROUP-EXPIRE-1).</summary>
    public long ExpiryMs(CommittedOffset offset) => settings.OffsetsRetentionMs
        + (ProtocolType is null ? offset.CommittedMs : Math.Max(offset.CommittedMs, _sinceMs));

    private void Commit(CommitRequested commit)
    {
        if (commit.Offsets.IsEmpty)
        {
            _expect.Respond(commit, GroupError.None);
            return;
        }
        if (FindMember(commit.Member) is { } member) member.SeenMs = NowMs;
        Store(commit, commit.Offsets.Select(offset => new OffsetRecord(name, offset.Key, offset.Value)));
    }

    private void Fetch(OffsetsRequested fetch)
    {
        var partitions = fetch.Partitions ?? [.. Offsets.Select(offset => offset.Key)];
        var offsets = partitions.Select(partition => (partition, _offsets.GetValueOrDefault(partition)));
        _expect.Respond(fetch, new OffsetsAnswer(GroupError.None, [.. offsets]));
    }

    /// <summary>Deletes a group and its offsets, including offsets that are still being written to the log
    /// (GROUP-DELETE-1).</summary>
    private void Delete(DeleteRequested delete)
    {
        var partitions = _offsets.Keys.Union(Writing<CommitRequested>().SelectMany(commit => commit.Offsets.Keys));
        Store(delete, [.. partitions.Select(Tombstone), new GenerationRecord(name, null)]);
    }

    private void Expire(ExpiryDue expiry)
    {
        if (!Exists || !IsUnused || !_writes.IsEmpty) return;
        var tombstones = _offsets.Where(o => ExpiryMs(o.Value) <= NowMs).Select(o => Tombstone(o.Key)).ToList();
        Reach(CoordinatorGoals.Expired, tombstones.Count > 0);
        if (tombstones.Count == _offsets.Count) tombstones.Add(new GenerationRecord(name, null));
        if (tombstones.Count > 0) Store(expiry, tombstones);
    }

    private GroupRecord Tombstone(TopicPartition partition) => new OffsetRecord(name, partition, null);

    private void ApplyOffsets(IEnumerable<GroupRecord> records)
    {
        foreach (var (_, partition, offset) in records.OfType<OffsetRecord>())
            _offsets = offset is null ? _offsets.Remove(partition) : _offsets.SetItem(partition, offset);
        Exists |= !_offsets.IsEmpty;
    }

    private void Disappear() => (Exists, Generation, ProtocolType, _dueMs) = (false, 0, null, null);
}
