using Step =
    Reference.Kernel.Step<Reference.Replication.Groups.CoordinatorState, Reference.Replication.Groups.GroupEffect>;

namespace Reference.Replication.Groups;

public partial class Coordinator
{
    private Step OnJoinRequested(CoordinatorState s, JoinRequested i)
    {
        var group = s.Groups.GetValueOrDefault(i.Group);
        if (!IsValidSessionTimeout(i.SessionTimeoutMs)) return Refuse(s, i, GroupError.InvalidSessionTimeout);
        if (group is null && i.Member.Length > 0) return Refuse(s, i, GroupError.UnknownMemberId);
        group ??= Group.New(i.Group, i.NowMs);
        if (!IsCompatible(group, i)) return Refuse(s, i, GroupError.InconsistentProtocol);
        if (IsFull(group, i)) return Refuse(s, i, GroupError.GroupMaxSizeReached);
        if (i.Member.Length == 0) return OnNewMember(s, group, i);
        if (Fence(group, i.Member, i.Instance) is { } error)
            return group.Pending.ContainsKey(i.Member) && i.Instance is null
                ? Admit(s, group, i.Member, i)
                : Refuse(s, i, error);

        return OnRejoin(s, group, group.Members[i.Member], i);
    }

    /// <summary>Returns whether a member's session timeout is within the limits of the broker's
    /// configuration.</summary>
    [Rule("GROUP-JOIN-1")]
    protected virtual bool IsValidSessionTimeout(int sessionTimeoutMs) =>
        sessionTimeoutMs >= settings.MinSessionTimeoutMs && sessionTimeoutMs <= settings.MaxSessionTimeoutMs;

    /// <summary>Returns whether a joining member fits into the group. The member must have the same protocol type as
    /// the group, and support a protocol that all other members support.</summary>
    [Rule("GROUP-JOIN-2")]
    protected virtual bool IsCompatible(Group group, JoinRequested i)
    {
        if (i.ProtocolType.Length == 0 || i.Protocols.IsEmpty) return false;
        var others = group.Members.Values
            .Where(m => m.Id != i.Member && (m.Instance is null || m.Instance != i.Instance));
        return (group.Members.IsEmpty || group.ProtocolType == i.ProtocolType)
            && !CommonNames(others.Select(m => m.Protocols).Prepend(i.Protocols)).IsEmpty;
    }

    /// <summary>
    /// Returns whether a group has no room for a new member. Pending members, which have a member id but haven't joined
    /// with it yet, count too.
    /// </summary>
    [Rule("GROUP-JOIN-7")]
    protected virtual bool IsFull(Group group, JoinRequested i) =>
        i.Member.Length == 0 && group.OfInstance(i.Instance) is null
        && group.Members.Count + group.Pending.Count >= settings.MaxSize;

    private Step OnNewMember(CoordinatorState s, Group group, JoinRequested i)
    {
        if (group.OfInstance(i.Instance) is { } former) return Replace(s, group, former, i);
        return RequiresMemberId(i) ? SendMemberId(s, group, i) : Admit(s, group, i.NewMember, i);
    }

    /// <summary>Returns whether a new member must first get an id, and then join again with this id. The id keeps a
    /// retried JoinGroup request from adding a duplicate member.</summary>
    [Rule("GROUP-JOIN-3")]
    protected virtual bool RequiresMemberId(JoinRequested i) => i.MustKnowId && i.Instance is null;

    /// <summary>Sends a member id to a consumer that is new to the group. The next rebalance waits for the consumer to
    /// join with this id, for at most the consumer's session timeout.</summary>
    [Rule("GROUP-JOIN-3")]
    protected virtual Step SendMemberId(CoordinatorState s, Group group, JoinRequested i)
    {
        var until = i.NowMs + i.SessionTimeoutMs;
        return new(s.With(group with { Pending = group.Pending.SetItem(i.NewMember, until) }),
        [
            new Answer(i.Token, JoinAnswer.Refused(GroupError.MemberIdRequired, i.NewMember)),
            new SetSessionAlarm(group.Name, i.NewMember, until),
        ]);
    }

    /// <summary>The coordinator adds a new member to the group, and the group starts a rebalance.</summary>
    [Rule("GROUP-JOIN-4")]
    protected virtual Step Admit(CoordinatorState s, Group group, string id, JoinRequested i)
    {
        var member = new Member(id, i.Instance, i.ClientId, i.ClientHost, i.SessionTimeoutMs, i.RebalanceTimeoutMs,
            i.Protocols, default, i.Token, null, i.NowMs + i.SessionTimeoutMs);
        var next = group.With(member) with
        {
            ProtocolType = i.ProtocolType,
            Pending = group.Pending.Remove(id),
            HasNewMember = true,
        };
        return new Step(s, [new SetSessionAlarm(group.Name, id, member.DeadlineMs)])
            .Then(after => PrepareRebalance(after, next, i.NowMs));
    }

    /// <summary>A static member that restarts gets a new member id, but keeps its place in the group. A stable group
    /// doesn't rebalance if the member wants the same topics, and the group would choose the same protocol.</summary>
    [Rule("GROUP-STATIC-1")]
    protected virtual Step Replace(CoordinatorState s, Group group, Member former, JoinRequested i) =>
        CanSkipRebalance(group, former, former with { Protocols = i.Protocols })
            ? Append(s, new StoreReplacement(group.Name, group.Generation, former.Id, i), [WithNewIds(s, group, i)])
            : ApplyReplacement(s, group, former, i, i.NowMs)
                .Then(after => PrepareRebalance(after, after.Groups[group.Name], i.NowMs));

    /// <summary>Builds the log record that saves a group's member list after a static member has restarted and received
    /// a new member id. Other members may have just restarted too, and the writes of their new ids may still be in
    /// flight. The record includes those ids as well, so that it doesn't undo the earlier writes.</summary>
    private static GenerationRecord WithNewIds(CoordinatorState s, Group group, JoinRequested i)
    {
        var earlier = s.Appends.Values.OfType<StoreReplacement>().Where(p => p.Group == i.Group).Select(p => p.Join);
        foreach (var join in earlier.Append(i))
            if (group.OfInstance(join.Instance) is { } former) group = Replaced(group, former, join, i.NowMs);
        return RecordOf(group,
            group.Members.ToImmutableSortedDictionary(m => m.Key, m => m.Value.Assignment, StringComparer.Ordinal));
    }

    /// <summary>
    /// Returns whether a restarted static member can rejoin without a rebalance. Only the subscribed topics are
    /// compared, because a restart loses the rest of the subscription: the owned partitions and the assignor's data.
    /// </summary>
    private bool CanSkipRebalance(Group group, Member former, Member member) =>
        group.Phase == GroupPhase.Stable
        && ElectProtocol(group.With(member)) == group.Protocol
        && (SubscribedTopics.Of(group, former.MetadataFor(group.Protocol)) is not { } before
            || SubscribedTopics.Of(group, member.MetadataFor(group.Protocol)) is not { } after
            || before.SetEquals(after));

    /// <summary>Copies the values of a JoinGroup request to a member, and restarts the member's session.</summary>
    private static Member AfterJoin(Member member, JoinRequested i, long nowMs) => member with
    {
        ClientId = i.ClientId,
        ClientHost = i.ClientHost,
        SessionTimeoutMs = i.SessionTimeoutMs,
        RebalanceTimeoutMs = i.RebalanceTimeoutMs,
        Protocols = i.Protocols,
        JoinToken = i.Token,
        SyncToken = null,
        DeadlineMs = nowMs + i.SessionTimeoutMs,
    };

    private static Group Replaced(Group group, Member former, JoinRequested i, long nowMs)
    {
        var member = AfterJoin(former, i, nowMs) with { Id = i.NewMember };
        var leader = group.Leader == former.Id ? member.Id : group.Leader;
        return (group with { Members = group.Members.Remove(former.Id), Leader = leader }).With(member);
    }

    private static Step ApplyReplacement(CoordinatorState s, Group group, Member former, JoinRequested i, long nowMs) =>
        new(s.With(Replaced(group, former, i, nowMs)),
        [
            .. RefuseWaiting(former, GroupError.FencedInstanceId),
            new SetSessionAlarm(group.Name, i.NewMember, nowMs + i.SessionTimeoutMs),
        ]);

    /// <summary>A restarted static member gets a new member id, which the coordinator writes to its log. This method
    /// runs when that write has finished, and answers the member's JoinGroup request. If the write is already out of
    /// date, for example because a rebalance has begun, the coordinator processes the request afresh instead.</summary>
    [Rule("GROUP-STATIC-1")]
    protected virtual Step OnReplacementStored(CoordinatorState s, Group? group, StoreReplacement p, long nowMs) =>
        group is { Phase: GroupPhase.Stable }
        && group.Generation == p.Generation
        && group.Members.TryGetValue(p.Former, out var former)
            ? ApplyReplacement(s, group, former, p.Join, nowMs).Then(after =>
                AnswerJoin(after, after.Groups[p.Group], after.Groups[p.Group].Members[p.Join.NewMember]))
            : Take(s, p.Join with { NowMs = nowMs });

    /// <summary>A member has joined again. If the request only repeats an earlier request, the coordinator responds
    /// with the current generation. Otherwise, the group rebalances.</summary>
    /// <remarks>A stable group always rebalances when its leader joins again, because the leader may have seen a change
    /// in a topic's partitions.</remarks>
    [Rule("GROUP-JOIN-5")]
    protected virtual Step OnRejoin(CoordinatorState s, Group group, Member member, JoinRequested i)
    {
        var hasChanged = !member.Protocols.SequenceEqual(i.Protocols);
        var next = AfterJoin(member, i, i.NowMs);
        var step = new Step(s.With(group.With(next)),
        [
            .. RefuseWaiting(member, GroupError.RebalanceInProgress),
            new SetSessionAlarm(group.Name, member.Id, next.DeadlineMs),
        ]);
        var isRepeat = !hasChanged
            && (group.Phase == GroupPhase.CompletingRebalance
                || (group.Phase == GroupPhase.Stable && group.Leader != member.Id));
        return isRepeat
            ? step.Then(after => AnswerJoin(after, group.With(next), next))
            : step.Then(after => PrepareRebalance(after, group.With(next), i.NowMs));
    }

    /// <summary>Returns an error response for each unanswered request of the member.</summary>
    private static ImmutableArray<GroupEffect> RefuseWaiting(Member member, GroupError error)
    {
        var answers = ImmutableArray.CreateBuilder<GroupEffect>();
        if (member.JoinToken is { } join) answers.Add(new Answer(join, JoinAnswer.Refused(error, member.Id)));
        if (member.SyncToken is { } sync) answers.Add(new Answer(sync, new SyncAnswer(error, default)));
        return answers.ToImmutable();
    }

    /// <summary>The coordinator sends the current generation to a member that has joined. The group leader also gets
    /// the list of all members.</summary>
    [Rule("GROUP-REBALANCE-4")]
    protected virtual Step AnswerJoin(CoordinatorState s, Group group, Member member)
    {
        if (member.JoinToken is not { } token) return new(s, []);

        ImmutableArray<JoinedMember> members = member.Id == group.Leader
            ? [.. group.Members.Values.Select(m => new JoinedMember(m.Id, m.Instance, m.MetadataFor(group.Protocol)))]
            : [];
        var body = new JoinAnswer(GroupError.None, group.Generation, group.Protocol, group.Leader, member.Id, members)
        {
            SkipsAssignment = member.Id == group.Leader && group.Phase == GroupPhase.Stable,
        };
        return new(s.With(group.With(member with { JoinToken = null })), [new Answer(token, body)]);
    }
}
