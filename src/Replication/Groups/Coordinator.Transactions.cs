using Step =
    Reference.Kernel.Step<Reference.Replication.Groups.CoordinatorState, Reference.Replication.Groups.GroupEffect>;

namespace Reference.Replication.Groups;

/// <summary>The rules for offsets that a producer commits as part of a transaction (KIP-447).</summary>
public partial class Coordinator
{
    /// <summary>
    /// Fences zombie consumers: a TxnOffsetCommit that names a member must name one of the current generation.
    /// Otherwise a consumer that has lost its partitions could commit records that the new owner processes too.
    /// </summary>
    [Rule("TXN-OFFSETS-1")]
    protected virtual GroupError? TransactionalCommitError(Group? group, TransactionalCommitRequested i)
    {
        if (i is { Generation: < 0, Member.Length: 0, Instance: null }) return null;
        if (group is null or { Phase: GroupPhase.Empty } && i.Generation < 0) return null;
        if (group is null) return GroupError.IllegalGeneration;
        return FenceGeneration(group, i.Member, i.Instance, i.Generation);
    }

    [Rule("TXN-OFFSETS-1")]
    protected virtual Step OnTransactionalCommitRequested(CoordinatorState s, TransactionalCommitRequested i)
    {
        var group = s.Groups.GetValueOrDefault(i.Group);
        var refusal = group?.Kind is ConsumerGroup consumers && i is not { Generation: < 0, Member: "", Instance: null }
            ? ConsumerGroups.CommitError(consumers, i.Member, i.Generation, i.Offsets.Keys, s.Facts)
            : TransactionalCommitError(group, i);

        // Producers don't know the errors of the consumer protocol.
        if (refusal is GroupError.StaleMemberEpoch) return Refuse(s, i, GroupError.IllegalGeneration);
        if (refusal is { } error) return Refuse(s, i, error);
        if (i.Offsets.IsEmpty) return Refuse(s, i, GroupError.None);

        var next = Awaiting(s, new StorePendingOffsets(i.Group, i.Token, i.Producer.Id, i.Offsets));
        return new(next,
        [
            new AppendInTransaction(next.LastAppend, i.TransactionalId, i.Producer,
                [.. i.Offsets.Select(o => new OffsetRecord(i.Group, o.Key, o.Value))]),
        ]);
    }

    private static Step OnPendingOffsetsStored(CoordinatorState s, StorePendingOffsets p) =>
        new(WithPending(s, p.Offsets.Select(o => new PendingOffset(p.Group, o.Key, o.Value, p.ProducerId))),
            [new Answer(p.Token, new(GroupError.None))]);

    /// <summary>Of a producer's offsets for one partition, only the last stays.</summary>
    private static CoordinatorState WithPending(CoordinatorState s, IEnumerable<PendingOffset> offsets)
    {
        var added = offsets.Reverse().DistinctBy(o => (o.ProducerId, o.Group, o.Partition)).Reverse()
            .ToLookup(o => (o.ProducerId, o.Group, o.Partition));
        var kept = s.PendingOffsets.Where(o => !added.Contains((o.ProducerId, o.Group, o.Partition)));
        return s with { PendingOffsets = [.. kept, .. added.SelectMany(one => one)] };
    }

    /// <summary>
    /// Appends a transaction marker to <c>__consumer_offsets</c>. The marker goes through the group coordinator, so
    /// that the coordinator sees markers and offset commits in log order.
    /// </summary>
    [Rule("TXN-OFFSETS-2")]
    protected virtual Step OnMarkerRequested(CoordinatorState s, MarkerRequested i)
    {
        if (s.Phase != CoordinatorPhase.Active) return new(s, [new Answer(i.Token, new(GroupError.NotCoordinator))]);

        var next = Awaiting(s, new StoreMarker(i.Token, i.Marker.Producer.Id, i.Marker.Commit));
        return new(next, [new AppendMarker(next.LastAppend, i.Marker)]);
    }

    /// <summary>
    /// Applies or discards the transaction's offsets in the same step that acknowledges the marker, because the
    /// producer's next transaction may begin at once.
    /// </summary>
    [Rule("TXN-OFFSETS-2")]
    protected virtual Step OnMarkerStored(CoordinatorState s, StoreMarker p, long nowMs) =>
        new(EndTransaction(s, p.ProducerId, p.Commit, nowMs), [new Answer(p.Token, new(GroupError.None))]);

    private CoordinatorState EndTransaction(CoordinatorState s, long producerId, bool commit, long nowMs)
    {
        var before = s.PendingOffsets;
        s = s with { PendingOffsets = [] };
        // The offsets are in the order of the log, and those of one request are next to each other.
        for (var (start, end) = (0, 0); start < before.Length; start = end)
        {
            var (name, isOwn) = (before[start].Group, before[start].ProducerId == producerId);
            while (end < before.Length && before[end].ProducerId == producerId == isOwn
                && (!isOwn || before[end].Group == name)) end++;
            var run = before[start..end];
            if (!isOwn) s = s with { PendingOffsets = s.PendingOffsets.AddRange(run) };
            else if (commit)
            {
                var group = s.Groups.GetValueOrDefault(name) ?? Group.New(name, nowMs);
                var offsets = group.Offsets.SetItems(run.Select(o => KeyValuePair.Create(o.Partition, o.Offset)));
                s = Supersede(s, name, run.Select(o => o.Partition))
                    .With(group with { Offsets = offsets });
            }
        }
        return s;
    }

    /// <summary>
    /// Drops the pending transactional offsets that a later commit or deletion of the same partition overrides. The
    /// later record must win, because log compaction keeps only that record.
    /// </summary>
    [Rule("TXN-OFFSETS-3")]
    protected virtual CoordinatorState Supersede(
        CoordinatorState s, string group, IEnumerable<TopicPartition> partitions)
    {
        if (s.PendingOffsets.IsEmpty) return s;
        var changed = partitions.ToImmutableSortedSet();
        return s with
        {
            PendingOffsets = s.PendingOffsets.RemoveAll(p => p.Group == group && changed.Contains(p.Partition)),
        };
    }

    /// <summary>Returns the partitions whose offsets a transaction may still change. A consumer that asks for stable
    /// offsets must wait for these, or it would process the transaction's input again.</summary>
    [Rule("TXN-OFFSETS-4")]
    protected virtual IEnumerable<TopicPartition> Unstable(CoordinatorState s, string group) =>
        s.UndecidedOffsets().Where(o => o.Group == group).Select(o => o.Partition);

    /// <summary>Returns whether an OffsetFetch must wait until this broker is confirmed as the log's leader. Otherwise
    /// a deposed coordinator could return an offset that its successor has advanced.</summary>
    [Rule("TXN-OFFSETS-5")]
    protected virtual bool MustConfirmLeadership(CoordinatorState s, OffsetsRequested i) => i.RequiresStable;

    /// <summary>Reports every offset as unstable. All clients then ask again, while COORDINATOR_NOT_AVAILABLE would
    /// stall a consumer of librdkafka.</summary>
    [Rule("TXN-OFFSETS-5")]
    private static Step OnLeadershipUnconfirmed(CoordinatorState s, ConfirmLeadership p) => AnswerOffsets(
        s, p.Token, p.Group, p.Partitions, p.Partitions ?? s.Groups.GetValueOrDefault(p.Group)?.Offsets.Keys ?? []);

    private static IEnumerable<TopicPartition> PartitionsChangedBy(PendingAppend pending) => pending switch
    {
        StoreOffsets p => p.Offsets.Keys,
        StoreOffsetDeletion p => p.Offsets,
        StoreExpiry p => p.Offsets,
        StoreDeletion p => p.Offsets,
        _ => [],
    };
}
