using Reference.Replication.Groups;
using Reference.Specifications.Groups.Printing;

namespace Reference.Specifications.Groups.Coordinators;

internal sealed partial class GroupModel
{
    private void Join(JoinRequested join)
    {
        Exists = true;
        if (FindMember(join.Member) is { } member) Rejoin(member, join);
        else if (FindStatic(join.Instance) is { } restarted) Restart(restarted, join);
        else if (join is { Member: "", Instance: null, MustKnowId: true }) AddPendingMember(join);
        else Add(new(join.Member == "" ? join.NewMember : join.Member, join.Instance), join);
    }

    /// <summary>Gives a new member an id. The member must send JoinGroup again with this id before its session timeout
    /// ends (GROUP-JOIN-3).</summary>
    private void AddPendingMember(JoinRequested join)
    {
        Pending = Pending.Add(join.NewMember, NowMs + join.SessionTimeoutMs);
        _expect.Respond(join with { Member = join.NewMember }, GroupError.MemberIdRequired);
    }

    private void Add(MemberModel member, JoinRequested join)
    {
        member.Join(join, NowMs);
        _members.Add(member);
        (Pending, ProtocolType) = (Pending.Remove(member.Id), join.ProtocolType);
        if (_initialDelay is not null) _initialDelay = _initialDelay with { HasNewMembers = true };
        Rebalance();
    }

    /// <summary>Handles a JoinGroup request from an existing member (GROUP-JOIN-5). A rebalance starts in only two
    /// cases: the member has changed its assignment strategies or its subscription, or the member is the leader of a
    /// stable group.</summary>
    private void Rejoin(MemberModel member, JoinRequested join)
    {
        var hasChanged = Print.Of(member.Protocols) != Print.Of(join.Protocols);
        Reject(member, GroupError.RebalanceInProgress);
        member.Join(join, NowMs);
        if (hasChanged || (Phase == GroupPhase.Stable && member.Id == _leader)) Rebalance();
    }

    /// <summary>A static member's restart causes a rebalance, unless the group is stable and would keep its protocol
    /// (GROUP-STATIC-1). The subscriptions in this model name no topics.</summary>
    private void Restart(MemberModel member, JoinRequested join)
    {
        var future = Copy(new(NowMs, 0));
        future.GiveNewId(join);
        if (Phase == GroupPhase.Stable && future.MostPopularProtocol() == _protocol)
        {
            StoreNewId(member, join);
            return;
        }
        GiveNewId(join);
        Rebalance();
    }

    private void GiveNewId(JoinRequested join)
    {
        var member = FindStatic(join.Instance)!;
        Reject(member, GroupError.FencedInstanceId);
        if (_leader == member.Id) _leader = join.NewMember;
        member.Id = join.NewMember;
        member.Join(join, NowMs);
    }

    /// <summary>Handles a SyncGroup request, in which a member asks which partitions it should read (GROUP-SYNC-1). The
    /// group leader's request contains the assignment for the whole group. The coordinator stores only the first
    /// assignment that it receives in each generation.</summary>
    private void Sync(SyncRequested sync)
    {
        var member = FindMember(sync.Member)!;
        Reject(member, GroupError.RebalanceInProgress);
        (member.Waiting, member.SeenMs) = (sync, NowMs);
        if (member.Id == _leader && NeedsAssignment(sync) && !Writing<SyncRequested>().Any(NeedsAssignment))
            Store(sync, [RecordAfter(group => group.Assign(sync))]);
    }

    private bool NeedsAssignment(SyncRequested sync) =>
        Phase == GroupPhase.CompletingRebalance && sync.Generation == Generation;

    private void Assign(SyncRequested sync) =>
        _members.ForEach(member => member.Assignment = sync.Assignments.GetValueOrDefault(member.Id));

    private void Heartbeat(HeartbeatReceived heartbeat)
    {
        FindMember(heartbeat.Member)!.SeenMs = NowMs;
        _expect.Respond(heartbeat, IsPreparing ? GroupError.RebalanceInProgress : GroupError.None);
    }

    /// <summary>Removes the members that a LeaveGroup request lists, one after the other (GROUP-LEAVE-2).</summary>
    private void Leave(LeaveRequested leave)
    {
        List<GroupError> results = [];
        foreach (var (named, instance) in leave.Members)
        {
            var id = named == "" && FindStatic(instance) is { } member ? member.Id : named;
            var error = IsPending(id, instance) ? null : IdentityError(id, instance);
            results.Add(error ?? GroupError.None);
            if (error is null) Remove(id);
            AdvanceRebalance();
        }
        _expect.Respond(leave, new LeaveAnswer(GroupError.None, [.. results]));
    }

    /// <summary>Removes a member whose session has timed out, unless the member is waiting for the coordinator's
    /// response (GROUP-BEAT-2, GROUP-JOIN-6).</summary>
    private void CheckSession(string id)
    {
        if (!Timers().Any(timer => timer.Member == id && timer.AtMs <= NowMs)) return;
        if (FindMember(id) is { Waiting: not null } member) member.SeenMs = NowMs;
        else Remove(id);
        Reach(CoordinatorGoals.SessionEnded, FindMember(id) is null);
    }

    private void Remove(string id)
    {
        Pending = Pending.Remove(id);
        if (FindMember(id) is not { } member) return;
        Reject(member, GroupError.UnknownMemberId);
        _members.Remove(member);
        Rebalance();
    }
}
