using Step =
    Reference.Kernel.Step<Reference.Replication.Groups.CoordinatorState, Reference.Replication.Groups.GroupEffect>;

namespace Reference.Replication.Groups;

public partial class Coordinator
{
    /// <summary>Starts a rebalance. Normally, the coordinator then waits for all members to join again. If the group
    /// was empty, the coordinator waits briefly for more members to arrive.</summary>
    /// <remarks>Members that wait for a SyncGroup response get an error, and a full session timeout in which to join
    /// again (GROUP-BEAT-2).</remarks>
    [Rule("GROUP-REBALANCE-1")]
    protected virtual Step PrepareRebalance(CoordinatorState s, Group group, long nowMs)
    {
        if (group.Phase == GroupPhase.PreparingRebalance) return TryComplete(s.With(group), group.Name, nowMs);

        var isFirst = group.Phase == GroupPhase.Empty && settings.InitialDelayMs > 0;
        var waitMs = isFirst ? Math.Min(settings.InitialDelayMs, group.RebalanceTimeoutMs) : group.RebalanceTimeoutMs;
        var due = nowMs + waitMs;
        var syncing = group.Members.Values.Where(m => m.SyncToken is not null).ToList();
        var next = syncing.Aggregate(group, (g, m) => g.With(m with { SyncToken = null })) with
        {
            Phase = GroupPhases.After(group.Phase, GroupTrigger.MembershipChanged),
            SinceMs = nowMs,
            RebalanceDueMs = due,
            InitialUntilMs = isFirst ? nowMs + group.RebalanceTimeoutMs : null,
            HasNewMember = false,
            Unsaved = false,
        };
        var refusals = syncing
            .Select(m => new Answer(m.SyncToken!.Value, new SyncAnswer(GroupError.RebalanceInProgress, default)));
        var answered = new Step(s.With(next), [.. refusals, new SetRebalanceAlarm(group.Name, due)]);
        return answered.ThenEach(syncing, (after, m) => ExtendSession(after, group.Name, m.Id, nowMs))
            .Then(after => TryComplete(after, group.Name, nowMs));
    }

    /// <summary>Returns whether a rebalance can stop waiting for members to join. The rebalance waits for all current
    /// members, and for each newcomer that has been given a member id. If the group was empty, the rebalance also waits
    /// for an initial delay (<c>group.initial.rebalance.delay.ms</c>).</summary>
    [Rule("GROUP-REBALANCE-2")]
    protected virtual bool HasAllJoined(Group group) =>
        group.InitialUntilMs is null && group.Pending.IsEmpty && group.Members.Values.All(m => m.JoinToken is not null);

    private Step TryComplete(CoordinatorState s, string name, long nowMs) =>
        s.Groups[name] is { Phase: GroupPhase.PreparingRebalance } group && HasAllJoined(group)
            ? Complete(s, group, nowMs)
            : new(s, []);

    /// <summary>A rebalance has reached its timeout. The coordinator removes the members that haven't joined again,
    /// except static members.</summary>
    /// <remarks>If only static members remain and none of them has joined, the coordinator waits again.</remarks>
    [Rule("GROUP-REBALANCE-3")]
    protected virtual Step OnRebalanceDue(CoordinatorState s, RebalanceDue i)
    {
        if (s.Phase != CoordinatorPhase.Active || !s.Groups.TryGetValue(i.Group, out var group))
            return new(s, [], Ignored: "the coordinator has no such group");
        if (group is { Phase: GroupPhase.Empty, Unsaved: true }) return SaveEmptyAgain(s, group, i.NowMs);
        if (group.Phase is GroupPhase.Empty or GroupPhase.Stable) return new(s, [], Ignored: "not in a rebalance");
        if (i.NowMs < group.RebalanceDueMs)
            return new(s, [new SetRebalanceAlarm(group.Name, group.RebalanceDueMs)],
                Ignored: "the timer fired too early");
        if (group.Phase == GroupPhase.CompletingRebalance) return OnSyncDue(s, group, i.NowMs);
        if (group.InitialUntilMs is { } until && group.HasNewMember && i.NowMs < until)
            return ExtendInitialDelay(s, group, until, i.NowMs);

        var late = group.Members.Values.Where(m => m.JoinToken is null && m.Instance is null).Select(m => m.Id);
        var joined = group with { Members = group.Members.RemoveRange(late), InitialUntilMs = null };
        return joined.Members.IsEmpty || joined.Members.Values.Any(m => m.JoinToken is not null)
            ? Complete(s, joined, i.NowMs)
            : WaitUntil(s, joined, i.NowMs + joined.RebalanceTimeoutMs);
    }

    /// <summary>New members have just joined a group that was empty. The coordinator waits a little longer for more
    /// members, but never longer than the rebalance timeout.</summary>
    [Rule("GROUP-REBALANCE-1")]
    protected virtual Step ExtendInitialDelay(CoordinatorState s, Group group, long until, long nowMs) =>
        WaitUntil(s, group with { HasNewMember = false }, Math.Min(until, nowMs + settings.InitialDelayMs));

    private static Step WaitUntil(CoordinatorState s, Group group, long due) =>
        new(s.With(group with { RebalanceDueMs = due }), [new SetRebalanceAlarm(group.Name, due)]);

    /// <summary>The coordinator removes all members that haven't sent SyncGroup in time, even static members. If a
    /// change of the group is still being written to the log, the coordinator waits longer instead.</summary>
    private Step OnSyncDue(CoordinatorState s, Group group, long nowMs)
    {
        if (s.IsAppending(group.Name)) return WaitUntil(s, group, nowMs + group.RebalanceTimeoutMs);
        var silent = group.Members.Values.Where(m => m.SyncToken is null).Select(m => m.Id).ToList();
        return PrepareRebalance(s, group with { Members = group.Members.RemoveRange(silent) }, nowMs);
    }

    private Step Complete(CoordinatorState s, Group group, long nowMs)
    {
        var next = group with { Generation = group.Generation + 1, SinceMs = nowMs };
        return group.Members.IsEmpty ? EndGeneration(s, next) : BeginGeneration(s, next, nowMs);
    }

    /// <summary>The last member has left the group. The coordinator writes to its log that the group is empty, and
    /// keeps the group's offsets.</summary>
    [Rule("GROUP-REBALANCE-5")]
    protected virtual Step EndGeneration(CoordinatorState s, Group group)
    {
        var empty = group with
        {
            Phase = GroupPhases.After(group.Phase, GroupTrigger.LastMemberLeft),
            Protocol = null,
            Leader = null,
        };
        return SaveEmpty(s, empty);
    }

    /// <summary>Retries a failed write of the log record that marks a group as empty. While the group is being deleted,
    /// the retry is postponed, because a record written after the deletion would bring the group back.</summary>
    private Step SaveEmptyAgain(CoordinatorState s, Group empty, long nowMs) => empty.Deleting
        ? new(s, [new SetRebalanceAlarm(empty.Name, nowMs + settings.StoreRetryMs)])
        : SaveEmpty(s, empty);

    private Step SaveEmpty(CoordinatorState s, Group empty) =>
        Append(s.With(empty with { Unsaved = false }), new StoreEmpty(empty.Name),
            [RecordOf(empty, ImmutableSortedDictionary<string, Opaque>.Empty)]);

    /// <summary>Starts a new generation of the group. The coordinator chooses the group's leader and assignment
    /// strategy, and responds to each member that has joined.</summary>
    [Rule("GROUP-REBALANCE-4")]
    protected virtual Step BeginGeneration(CoordinatorState s, Group group, long nowMs)
    {
        var leader =
            group.Leader is { } former && group.Members.TryGetValue(former, out var m) && m.JoinToken is not null
                ? former
                : group.Members.Values.First(m => m.JoinToken is not null).Id;
        var due = nowMs + group.RebalanceTimeoutMs;
        var next = group with
        {
            Phase = GroupPhases.After(group.Phase, GroupTrigger.AllJoined),
            Leader = leader,
            Protocol = ElectProtocol(group),
            RebalanceDueMs = due,
        };
        return new Step(s.With(next), [new SetRebalanceAlarm(group.Name, due)])
            .ThenEach(next.Members.Values.Where(m => m.JoinToken is not null), (at, joined) =>
                AnswerJoin(at, at.Groups[group.Name], joined)
                    .Then(after => ExtendSession(after, group.Name, joined.Id, nowMs)));
    }

    /// <summary>Returns the protocol that most members prefer, among the protocols that all members support. If two
    /// protocols are equally popular, the first in alphabetical order wins.</summary>
    [Rule("GROUP-REBALANCE-6")]
    protected virtual string ElectProtocol(Group group)
    {
        var known = CommonNames(group.Members.Values.Select(m => m.Protocols));
        return group.Members.Values
            .Select(m => m.Protocols.First(p => known.Contains(p.Name)).Name)
            .GroupBy(name => name)
            .OrderByDescending(votes => votes.Count())
            .ThenBy(votes => votes.Key, StringComparer.Ordinal)
            .First().Key;
    }

    /// <summary>Returns the names of the protocols that each of some members supports.</summary>
    internal static ImmutableSortedSet<string> CommonNames(IEnumerable<ImmutableArray<GroupProtocol>> members)
    {
        ImmutableSortedSet<string>? common = null;
        ImmutableArray<GroupProtocol> last = [];
        foreach (var protocols in members)
        {
            if (common is not null && protocols.SequenceEqual(last, (a, b) => a.Name == b.Name)) continue;
            var names = (last = protocols).Select(p => p.Name);
            common = common?.Intersect(names) ?? names.ToImmutableSortedSet(StringComparer.Ordinal);
        }
        return common ?? [];
    }
}
