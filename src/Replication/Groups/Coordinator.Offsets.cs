using Step =
    Reference.Kernel.Step<Reference.Replication.Groups.CoordinatorState, Reference.Replication.Groups.GroupEffect>;

namespace Reference.Replication.Groups;

public partial class Coordinator
{
    /// <summary>Returns an error if a client isn't allowed to commit offsets, or else null. While a group has members,
    /// only members of the current generation can commit. Nobody can commit while the group waits for its new
    /// assignment.</summary>
    [Rule("GROUP-COMMIT-1")]
    protected virtual GroupError? CommitError(Group? group, CommitRequested i)
    {
        if (group is null or { Phase: GroupPhase.Empty } && i.Generation < 0) return null;
        if (group is null) return GroupError.IllegalGeneration;
        if (FenceGeneration(group, i.Member, i.Instance, i.Generation) is { } error) return error;
        return group.Phase == GroupPhase.CompletingRebalance ? GroupError.RebalanceInProgress : null;
    }

    /// <summary>A client commits offsets, and the coordinator writes these offsets to its log. If the client is a
    /// member of the group, the commit also extends the member's session.</summary>
    [Rule("GROUP-COMMIT-1")]
    protected virtual Step OnCommitRequested(CoordinatorState s, CommitRequested i)
    {
        var group = s.Groups.GetValueOrDefault(i.Group);
        var refusal = group?.Kind is ConsumerGroup consumers
            ? ConsumerGroups.CommitError(consumers, i.Member, i.Generation, i.Offsets.Keys, s.Facts)
            : CommitError(group, i);
        if (refusal is { } error) return Refuse(s, i, error);
        if (i.Offsets.IsEmpty) return Refuse(s, i, GroupError.None);

        var step = new Step(s, []);
        if (i.Generation >= 0 && group?.Kind is not ConsumerGroup)
            step = step.Then(after => ExtendSession(after, i.Group, i.Member, i.NowMs));
        return step.Then(after => Append(
            after,
            new StoreOffsets(i.Group, i.Token, i.Offsets),
            [.. i.Offsets.Select(o => new OffsetRecord(i.Group, o.Key, o.Value))]));
    }

    /// <summary>Completes an offset commit after it has been stored in the coordinator's log. From now on, clients can
    /// fetch the committed offsets.</summary>
    [Rule("GROUP-COMMIT-2")]
    protected virtual Step OnOffsetsStored(CoordinatorState s, Group group, StoreOffsets p) =>
        new(s.With(group with { Offsets = group.Offsets.SetItems(p.Offsets) }),
            [new Answer(p.Token, new(GroupError.None))]);

    private Step OnOffsetsRequested(CoordinatorState s, OffsetsRequested i)
    {
        if (i.Member is var (id, epoch) && ConsumerGroupOf(s, i.Group) is { } group
            && ConsumerGroups.FetchError(group, id, epoch) is { } error) return Refuse(s, i, error);

        return MustConfirmLeadership(s, i)
            ? Append(s, new ConfirmLeadership(i.Group, i.Token, i.Partitions),
                [new OffsetRecord(i.Group, ConfirmLeadership.NoPartition, null)])
            : AnswerOffsets(s, i.Token, i.Group, i.Partitions, i.RequiresStable ? Unstable(s, i.Group) : []);
    }

    private static Step AnswerOffsets(CoordinatorState s, long token, string group,
        ImmutableArray<TopicPartition>? partitions, IEnumerable<TopicPartition> unstable)
    {
        var offsets = s.Groups.GetValueOrDefault(group)?.Offsets
            ?? ImmutableSortedDictionary<TopicPartition, CommittedOffset>.Empty;
        ImmutableArray<TopicPartition> asked = partitions ?? [.. offsets.Keys];
        var answer = new OffsetsAnswer(GroupError.None, [.. asked.Select(p => (p, offsets.GetValueOrDefault(p)))])
        {
            Unstable = [.. asked.Intersect(unstable)],
        };
        return new(s, [new Answer(token, answer)]);
    }

    /// <summary>The coordinator deletes expired offsets of groups that have no members. If a group then has no offsets
    /// left, the coordinator deletes the group too.</summary>
    [Rule("GROUP-EXPIRE-1")]
    protected virtual Step OnExpiryDue(CoordinatorState s, ExpiryDue i)
    {
        if (s.Phase != CoordinatorPhase.Active) return new(s, [], Ignored: "the coordinator is not active");

        var step = new Step(s, []);
        var unused = s.Groups.Values
            .Where(g => g.IsUnused && !g.Deleting && !s.IsAppending(g.Name))
            .Where(g => !s.PendingOffsets.Any(p => p.Group == g.Name));
        foreach (var group in unused)
        {
            var sinceMs = group.Kind.UnusedSinceMs(group);
            ImmutableArray<TopicPartition> old =
                [.. group.Offsets.Where(o => IsExpired(o.Value, sinceMs, i.NowMs)).Select(o => o.Key)];
            var isLast = old.Length == group.Offsets.Count;
            if (old.IsEmpty && !isLast) continue;
            step = step.Then(after => Expire(after, group.Name, old, isLast));
        }
        return step.Then(after => ExpireUnsubscribed(after, i.NowMs));
    }

    /// <summary>The coordinator deletes a live group's expired offsets in topics that no member reads any more. It
    /// spares a partition for which a commit is under way.</summary>
    [Rule("GROUP-EXPIRE-2")]
    private Step ExpireUnsubscribed(CoordinatorState s, long nowMs)
    {
        var changing = s.Appends.Values.OfType<StoreOffsets>().SelectMany(p => p.Offsets.Keys, (p, at) => (p.Group, at))
            .Concat(s.UndecidedOffsets().Select(o => (o.Group, o.Partition))).ToLookup(pair => pair);
        var step = new Step(s, []);
        foreach (var group in s.Groups.Values.Where(g => g.Kind.HasSettledTopics(g)))
        {
            var old = group.Offsets.Where(o => IsExpired(o.Value, unusedSinceMs: 0, nowMs)).Select(o => o.Key)
                .Where(at => !changing.Contains((group.Name, at))).ToList();
            foreach (var topics in old is [] ? [] : group.Kind.TopicsInUse(group))
                old.RemoveAll(at => topics?.Contains(at.Topic) ?? true);
            if (old is not []) step = step.Then(after => Expire(after, group.Name, [.. old], isLast: false));
        }
        return step;
    }

    private Step Expire(CoordinatorState s, string group, ImmutableArray<TopicPartition> offsets, bool isLast) =>
        Append(s, new StoreExpiry(group, offsets) { KeepsGroup = !isLast },
            [.. TombstonesOf(group, offsets), .. isLast ? (GroupRecord[])[new GenerationRecord(group, null)] : []]);

    private bool IsExpired(CommittedOffset offset, long unusedSinceMs, long nowMs) => offset.ExpiresMs is { } chosen
        ? nowMs >= chosen
        : nowMs - Math.Max(offset.CommittedMs, unusedSinceMs) >= settings.OffsetsRetentionMs;

    private static IEnumerable<GroupRecord> TombstonesOf(string group, IEnumerable<TopicPartition> partitions) =>
        partitions.Select(p => new OffsetRecord(group, p, null));

    private static Step OnExpiryStored(CoordinatorState s, Group group, StoreExpiry p)
    {
        var next = group with { Offsets = group.Offsets.RemoveRange(p.Offsets) };
        var isGone = next is { IsUnused: true, Offsets.IsEmpty: true }
            && !s.IsAppending(group.Name) && !p.KeepsGroup;
        return new(isGone ? s with { Groups = s.Groups.Remove(group.Name) } : s.With(next), []);
    }

    /// <summary>The coordinator deletes a group without members, and all offsets of the group. The deletion takes
    /// effect when it is committed in the coordinator's log.</summary>
    /// <remarks>The deletion includes offsets that are still being written. Otherwise, these offsets would stay in the
    /// log, and the next coordinator would restore the group.</remarks>
    [Rule("GROUP-DELETE-1")]
    protected virtual Step OnDeleteRequested(CoordinatorState s, DeleteRequested i)
    {
        if (!s.Groups.TryGetValue(i.Group, out var group)) return Refuse(s, i, GroupError.GroupIdNotFound);
        if (group.Kind is ConsumerGroup { Members.IsEmpty: true, IsSaved: false })
            return Refuse(s, i, GroupError.LoadInProgress);
        if (!group.IsUnused) return Refuse(s, i, GroupError.NonEmptyGroup);

        var inFlight = s.Appends.Values.OfType<StoreOffsets>().Where(p => p.Group == group.Name);
        var undecided = s.UndecidedOffsets().Where(o => o.Group == group.Name).Select(o => o.Partition);
        ImmutableArray<TopicPartition> partitions =
            [.. group.Offsets.Keys.Union(inFlight.SelectMany(p => p.Offsets.Keys)).Union(undecided).Order()];
        var deletion = new StoreDeletion(group.Name, i.Token) { Offsets = partitions };
        return Append(s.With(group with { Deleting = true }), deletion,
            [.. TombstonesOf(group.Name, partitions), new GenerationRecord(group.Name, null)]);
    }

    /// <summary>The coordinator responds with the current state of a group, or with null if the group doesn't
    /// exist.</summary>
    [Rule("GROUP-DESCRIBE-1")]
    protected virtual Step OnDescribeRequested(CoordinatorState s, DescribeRequested i) =>
        new(s, [new Answer(i.Token, new DescribeAnswer(GroupError.None, s.Groups.GetValueOrDefault(i.Group)))]);

    /// <summary>The coordinator responds with a list of its groups. If the coordinator is still reading its log, the
    /// response is an error, because the list would be incomplete.</summary>
    [Rule("GROUP-DESCRIBE-1")]
    protected virtual Step OnListRequested(CoordinatorState s, ListRequested i) =>
        new(s, [new Answer(i.Token, s.Phase == CoordinatorPhase.Loading
            ? new ListAnswer(GroupError.LoadInProgress, [])
            : new ListAnswer(GroupError.None, [.. s.Groups.Values.Select(g => (g.Name, g.ProtocolType ?? ""))])
            {
                Phases = [.. s.Groups.Values.Select(g => g.Phase)],
                Listed = [.. s.Groups.Values],
            })]);
}
