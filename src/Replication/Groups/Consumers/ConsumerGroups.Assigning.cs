using Partitions = System.Collections.Immutable.ImmutableSortedSet<Reference.Replication.Groups.TopicIdPartition>;

namespace Reference.Replication.Groups;

/// <summary>The rules of the three epochs. A change raises the group's, the next heartbeat computes targets for it, and
/// each member follows once it has given up what it must.</summary>
internal partial class ConsumerGroups
{
    private static ConsumerGroup NextEpoch(ConsumerGroup g) =>
        g.With(ConsumerKey.Epoch, new GroupEpoch(g.Epoch + 1, g.TopicsHash));

    [Rule("GROUP-ASSIGN-1")]
    protected virtual ConsumerGroup Subscribe(ConsumerGroup g, string id, ConsumerMember member)
    {
        if (!g.Members.TryGetValue(id, out var known)) return NextEpoch(g.With(id, member));
        if (member.IsSameAs(known)) return g;

        return member.WantsSameAs(known)
            ? g.With(id, member)
            : NextEpoch(ForgetUnused(g.With(id, member), known.Regex));
    }

    [Rule("GROUP-ASSIGN-1")]
    protected virtual ConsumerGroup NoticeTopics(ConsumerGroup g, ClusterFacts facts) =>
        g.Epoch == g.AssignmentEpoch && !g.Members.IsEmpty && new Subscriptions(g, facts).TopicsHash != g.TopicsHash
            ? NextEpoch(g)
            : g;

    /// <summary>Whether a heartbeat must wait for its regular expression to be matched.</summary>
    [Rule("GROUP-ASSIGN-2")]
    public static bool BringsNewRegex(GroupKind kind, ConsumerHeartbeatReceived i) =>
        i is { Regex: [_, ..] regex, Matched: null } && !(kind is ConsumerGroup g && g.Matches.ContainsKey(regex));

    [Rule("GROUP-ASSIGN-2")]
    protected virtual bool IsStale(MatchedTopics? matched, ClusterFacts facts, long nowMs) => matched is null
        || matched.Version != facts.TopicsVersion || nowMs - matched.AtMs >= facts.Settings.RegexRefreshMs;

    [Rule("GROUP-ASSIGN-2")]
    protected virtual ConsumerGroup OnRegexMatched(ConsumerGroup g, RegexMatched i)
    {
        if (!g.Members.Values.Any(member => member.Regex == i.Regex)) return g;

        var next = g.With(ConsumerKey.OfRegex(i.Regex), i.Matched);
        return i.Matched.Topics.SequenceEqual(g.Matches.GetValueOrDefault(i.Regex)?.Topics ?? [])
            ? next
            : NextEpoch(next);
    }

    private static ConsumerGroup ForgetUnused(ConsumerGroup g, string? regex) =>
        regex is null || g.Members.Values.Any(member => member.Regex == regex)
            ? g
            : g.With(ConsumerKey.OfRegex(regex), null);

    /// <summary>Takes a member one step towards the target of the group's epoch.</summary>
    /// <param name="named">The epoch that the member knows.</param>
    /// <param name="owned">What the member still has, or null if it doesn't say.</param>
    private ConsumerGroup Advance(ConsumerGroup g, string id, int named, Partitions? owned, ClusterFacts facts,
        long nowMs)
    {
        if (g.Epoch > g.AssignmentEpoch) g = Assign(g, facts, nowMs);
        var before = g.AssignmentOf(id);
        if (before.IsReconciledTo(g.AssignmentEpoch) || Reconcile(g, id, owned) is not { } after) return g;

        var previous = after.Epoch == before.Epoch ? before.PreviousEpoch : named;
        return WithRebalanceDeadline(g.With(id, after with { PreviousEpoch = previous }), id,
            after.Revoking.IsEmpty ? null : nowMs + g.Members[id].RebalanceTimeoutMs);
    }

    [Rule("GROUP-ASSIGN-3")]
    protected virtual ConsumerGroup Assign(ConsumerGroup g, ClusterFacts facts, long nowMs)
    {
        var wanted = new Subscriptions(g, facts);
        var shares = AssignorOf(g, facts.Settings) == ServerAssignors.Range
            ? ServerAssignors.ByRange(wanted)
            : ServerAssignors.Uniformly(wanted);
        var next = g.With(ConsumerKey.Epoch, new GroupEpoch(g.Epoch, wanted.TopicsHash))
            .With(ConsumerKey.AssignmentEpoch, new TargetEpoch(g.Epoch, nowMs));
        foreach (var (member, share) in wanted.Members.Zip(shares))
            if (!g.Targets.ContainsKey(member.Id) || share.Count != member.Target.Count
                || !share.TrueForAll(member.Target.Contains))
                next = next.With(member.Id, new TargetAssignment([.. share]));
        return next;
    }

    /// <summary>Returns the assignor that most members ask for, and the earlier one of the settings in a tie.</summary>
    public static string AssignorOf(ConsumerGroup g, ConsumerProtocolSettings settings) =>
        settings.Assignors.MaxBy(name => g.Members.Values.Count(member => member.Assignor == name))!;

    /// <summary>A member first gives up the partitions that its target lacks. Only then does it enter the target's
    /// epoch, and get those of the rest that are free. Returns null if it can't move on yet.</summary>
    [Rule("GROUP-ASSIGN-4")]
    protected virtual MemberAssignment? Reconcile(ConsumerGroup g, string id, Partitions? owned)
    {
        var (current, target) = (g.AssignmentOf(id), g.TargetOf(id));
        if (MayOwnAny(owned, current.Revoking.Keys)) return null;

        var kept = current.Assigned.RemoveRange(current.Assigned.Keys.Where(partition => !target.Contains(partition)));
        var lost = current.Assigned.RemoveRange(kept.Keys);

        // What it has revoked stays its own until its epoch rises, because that epoch is still good for a commit.
        if (MayOwnAny(owned, lost.Keys))
            return current with { Assigned = kept, Revoking = current.Revoking.SetItems(lost), AwaitsRelease = false };

        var gained = Released(g, id, target.Except(kept.Keys));
        if (gained.IsEmpty && current is { AwaitsRelease: true } && current.Epoch == g.AssignmentEpoch) return null;

        var assigned = kept.AddRange(gained.Select(partition => KeyValuePair.Create(partition, g.AssignmentEpoch)));
        return new(g.AssignmentEpoch, current.PreviousEpoch, assigned, lost.Clear(), assigned.Count < target.Count);
    }

    /// <summary>A member that doesn't list its partitions has given up none.</summary>
    [Rule("GROUP-ASSIGN-4")]
    protected virtual bool MayOwnAny(Partitions? owned, IEnumerable<TopicIdPartition> partitions) =>
        partitions.Any(partition => owned?.Contains(partition) ?? true);

    /// <summary>Returns those of some partitions that no other member has, or still has to give up.</summary>
    [Rule("GROUP-ASSIGN-5")]
    protected virtual Partitions Released(ConsumerGroup g, string id, Partitions wanted)
    {
        foreach (var (other, held) in wanted.IsEmpty ? g.Assignments.Clear() : g.Assignments)
            if (other != id) wanted = wanted.Except(held.Assigned.Keys).Except(held.Revoking.Keys);
        return wanted;
    }
}
