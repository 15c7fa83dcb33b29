using Step =
    Reference.Kernel.Step<Reference.Replication.Groups.CoordinatorState, Reference.Replication.Groups.GroupEffect>;

namespace Reference.Replication.Groups;

public partial class Coordinator
{
    /// <summary>Returns an error if the member id or the group.instance.id isn't valid in this group. Otherwise,
    /// returns null.</summary>
    [Rule("GROUP-FENCE-1")]
    protected virtual GroupError? Fence(Group group, string member, string? instance)
    {
        if (instance is null) return group.Members.ContainsKey(member) ? null : GroupError.UnknownMemberId;
        if (group.Members.GetValueOrDefault(member)?.Instance == instance) return null;
        return group.OfInstance(instance) is null ? GroupError.UnknownMemberId : GroupError.FencedInstanceId;
    }

    /// <summary>Returns an error if a request doesn't come from a member of the group's current generation. Otherwise,
    /// returns null.</summary>
    [Rule("GROUP-FENCE-2")]
    protected virtual GroupError? FenceGeneration(Group group, string member, string? instance, int generation) =>
        Fence(group, member, instance) ?? (generation == group.Generation ? null : GroupError.IllegalGeneration);

    /// <summary>A member asks for its partitions. The coordinator responds when the group leader's assignment of
    /// partitions is committed.</summary>
    [Rule("GROUP-SYNC-1")]
    protected virtual Step OnSyncRequested(CoordinatorState s, SyncRequested i)
    {
        if (!s.Groups.TryGetValue(i.Group, out var group)) return Refuse(s, i, GroupError.UnknownMemberId);
        if (FenceGeneration(group, i.Member, i.Instance, i.Generation) is { } error) return Refuse(s, i, error);
        // A group that has just turned classic has no protocol yet, and this error would end a consumer.
        if ((i.ProtocolType ?? group.ProtocolType) != group.ProtocolType
            || (group.Protocol is not null && (i.Protocol ?? group.Protocol) != group.Protocol))
            return Refuse(s, i, GroupError.InconsistentProtocol);
        if (group.Phase == GroupPhase.PreparingRebalance) return Refuse(s, i, GroupError.RebalanceInProgress);

        var member = group.Members[i.Member];
        var waiting = group.With(member with { SyncToken = i.Token });
        var step = new Step(s.With(waiting), RefuseWaiting(member, GroupError.RebalanceInProgress))
            .Then(after => ExtendSession(after, group.Name, i.Member, i.NowMs));
        if (group.Phase == GroupPhase.Stable) return step.Then(after => AnswerSyncs(after, group.Name, i.NowMs));
        if (group.Leader != i.Member) return step;
        var isStoring = s.Appends.Values
            .Any(p => p is StoreAssignment a && a.Group == group.Name && a.Generation == group.Generation);
        if (isStoring) return step;

        return step.Then(after => Append(
            after,
            new StoreAssignment(group.Name, group.Generation, i.Assignments),
            [RecordOf(waiting, i.Assignments)]));
    }

    /// <summary>The group leader's assignment is committed, so each member gets its partitions. If another rebalance
    /// has started since the leader sent the assignment, the coordinator ignores the assignment.</summary>
    [Rule("GROUP-SYNC-2")]
    protected virtual Step OnAssignmentStored(CoordinatorState s, Group group, StoreAssignment p, long nowMs)
    {
        if (group.Phase != GroupPhase.CompletingRebalance || group.Generation != p.Generation)
            return new(s, [], Ignored: "the assignment is for an earlier generation");

        var assigned = group.Members.Values
            .Aggregate(group, (g, m) => g.With(m with { Assignment = p.Assignments.GetValueOrDefault(m.Id) }));
        var phase = GroupPhases.After(group.Phase, GroupTrigger.AssignmentCommitted);
        return AnswerSyncs(s.With(assigned with { Phase = phase, SinceMs = nowMs }), group.Name, nowMs);
    }

    /// <summary>The coordinator sends each waiting member its partitions. Each of these members must then send a
    /// heartbeat within its session timeout.</summary>
    [Rule("GROUP-SYNC-2")]
    protected virtual Step AnswerSyncs(CoordinatorState s, string name, long nowMs)
    {
        var waiting = s.Groups[name].Members.Values.Where(m => m.SyncToken is not null).ToList();
        var next = waiting.Aggregate(s.Groups[name], (g, m) => g.With(m with { SyncToken = null }));
        var answered = new Step(s.With(next),
            [.. waiting.Select(m => new Answer(m.SyncToken!.Value, new SyncAnswer(GroupError.None, m.Assignment)))]);
        return answered.ThenEach(waiting, (after, m) => ExtendSession(after, name, m.Id, nowMs));
    }

    private static GenerationRecord RecordOf(Group group, ImmutableSortedDictionary<string, Opaque> assignments)
    {
        var members = group.Members.Values.Select(m => new StoredMember(
            m.Id, m.Instance, m.ClientId, m.ClientHost, m.SessionTimeoutMs, m.RebalanceTimeoutMs,
            m.MetadataFor(group.Protocol), assignments.GetValueOrDefault(m.Id)));
        return new(group.Name,
            new(group.ProtocolType, group.Generation, group.Protocol, group.Leader, group.SinceMs, [.. members]));
    }

    /// <summary>A member's heartbeat extends its session. If the group is preparing a rebalance, the coordinator's
    /// response tells the member to join again.</summary>
    [Rule("GROUP-BEAT-1")]
    protected virtual Step OnHeartbeatReceived(CoordinatorState s, HeartbeatReceived i)
    {
        if (!s.Groups.TryGetValue(i.Group, out var group)) return Refuse(s, i, GroupError.UnknownMemberId);
        if (FenceGeneration(group, i.Member, i.Instance, i.Generation) is { } error) return Refuse(s, i, error);

        var answer = new GroupAnswer(
            group.Phase == GroupPhase.PreparingRebalance ? GroupError.RebalanceInProgress : GroupError.None);
        return ExtendSession(s, group.Name, i.Member, i.NowMs).Then(new Answer(i.Token, answer));
    }

    private static Step ExtendSession(CoordinatorState s, string name, string id, long nowMs)
    {
        var group = s.Groups[name];
        var member = group.Members[id];
        var deadline = nowMs + member.SessionTimeoutMs;
        return new(s.With(group.With(member with { DeadlineMs = deadline })),
            [new SetSessionAlarm(name, id, deadline)]);
    }

    /// <summary>Returns whether a member's session has ended. The session can't end while a request of the member still
    /// waits for the coordinator's response.</summary>
    [Rule("GROUP-BEAT-2")]
    protected virtual bool IsSessionExpired(Member member, long nowMs) =>
        !member.IsWaiting && nowMs >= member.DeadlineMs;

    private Step OnSessionDue(CoordinatorState s, SessionDue i)
    {
        if (s.Phase != CoordinatorPhase.Active || !s.Groups.TryGetValue(i.Group, out var group))
            return new(s, [], Ignored: "the coordinator has no such group");
        if (group.Pending.TryGetValue(i.Member, out var until)) return OnPendingDue(s, group, i, until);
        if (!group.Members.TryGetValue(i.Member, out var member)) return new(s, [], Ignored: "no such member");
        if (IsSessionExpired(member, i.NowMs)) return Remove(s, group, member, i.NowMs);
        if (member.IsWaiting && i.NowMs >= member.DeadlineMs) return ExtendSession(s, group.Name, member.Id, i.NowMs);
        return new(s, [new SetSessionAlarm(group.Name, member.Id, member.DeadlineMs)],
            Ignored: "the session was extended");
    }

    /// <summary>Removes a new member that received a member id but didn't use the id to join the group in
    /// time.</summary>
    [Rule("GROUP-JOIN-6")]
    protected virtual Step OnPendingDue(CoordinatorState s, Group group, SessionDue i, long until) => i.NowMs < until
        ? new(s, [new SetSessionAlarm(group.Name, i.Member, until)], Ignored: "the timer fired too early")
        : RemovePending(s, group, i.Member, i.NowMs);

    private Step RemovePending(CoordinatorState s, Group group, string id, long nowMs)
    {
        var next = group with { Pending = group.Pending.Remove(id) };
        return TryComplete(s.With(next), group.Name, nowMs);
    }

    /// <summary>The coordinator removes a member from the group, and the other members rebalance.</summary>
    [Rule("GROUP-LEAVE-1")]
    protected virtual Step Remove(CoordinatorState s, Group group, Member member, long nowMs)
    {
        var next = group with { Members = group.Members.Remove(member.Id) };
        return new Step(s, RefuseWaiting(member, GroupError.UnknownMemberId))
            .Then(after => PrepareRebalance(after, next, nowMs));
    }

    /// <summary>The coordinator removes the members that a LeaveGroup request names. Among them can be new members that
    /// have an id but haven't joined yet.</summary>
    [Rule("GROUP-LEAVE-2")]
    protected virtual Step OnLeaveRequested(CoordinatorState s, LeaveRequested i)
    {
        if (!s.Groups.ContainsKey(i.Group)) return Refuse(s, i, GroupError.UnknownMemberId);

        var errors = ImmutableArray.CreateBuilder<GroupError>();
        ILookup<string?, string>? byInstance = null;
        var step = new Step(s, []).ThenEach(i.Members, (at, leaving) =>
        {
            var ((name, instance), group) = (leaving, at.Groups[i.Group]);
            var holder = instance is null ? ""
                : (byInstance ??= group.Members.Values.ToLookup(m => m.Instance, m => m.Id))[instance]
                    .FirstOrDefault(group.Members.ContainsKey);
            if (name.Length == 0) name = holder ?? "";
            var isPending = instance is null && group.Pending.ContainsKey(name);
            var error = isPending ? null : holder is null ? GroupError.UnknownMemberId : Fence(group, name, instance);
            errors.Add(error ?? GroupError.None);
            if (isPending) return RemovePending(at, group, name, i.NowMs);
            return error is null ? Remove(at, group, group.Members[name], i.NowMs) : new(at, []);
        });
        return step.Then(new Answer(i.Token, new LeaveAnswer(GroupError.None, errors.ToImmutable())));
    }
}
