using Reference.Replication.Groups;

namespace Reference.Specifications.Groups.Coordinators;

internal sealed partial class GroupModel
{
    /// <summary>Returns the error with which the coordinator must refuse a request, or null if the request is valid. If
    /// several errors apply, the method returns the one that it checks first.</summary>
    private GroupError? ErrorFor(GroupRequest request) => request switch
    {
        JoinRequested or SyncRequested or HeartbeatReceived or LeaveRequested or DeleteRequested when name == "" =>
            GroupError.InvalidGroupId,
        _ when IsBeingDeleted => GroupError.LoadInProgress,

        JoinRequested r when r.SessionTimeoutMs < settings.MinSessionTimeoutMs => GroupError.InvalidSessionTimeout,
        JoinRequested r when r.SessionTimeoutMs > settings.MaxSessionTimeoutMs => GroupError.InvalidSessionTimeout,
        JoinRequested { Member: not "" } or LeaveRequested when !Exists => GroupError.UnknownMemberId,
        JoinRequested r when !HasFittingType(r) || !HasCommonProtocol(r) => GroupError.InconsistentProtocol,
        JoinRequested r when r.Member != "" && !IsPending(r.Member, r.Instance) => IdentityError(r.Member, r.Instance),

        HeartbeatReceived r => SenderError(r.Member, r.Instance, r.Generation),
        SyncRequested r when SenderError(r.Member, r.Instance, r.Generation) is { } error => error,
        SyncRequested when IsPreparing => GroupError.RebalanceInProgress,

        CommitRequested { Generation: < 0 } when Phase == GroupPhase.Empty => null,
        CommitRequested when !Exists => GroupError.IllegalGeneration,
        CommitRequested r when SenderError(r.Member, r.Instance, r.Generation) is { } error => error,
        CommitRequested when Phase == GroupPhase.CompletingRebalance => GroupError.RebalanceInProgress,

        DeleteRequested when !Exists => GroupError.GroupIdNotFound,
        DeleteRequested when !IsUnused => GroupError.NonEmptyGroup,
        _ => null,
    };

    private bool IsPending(string id, string? instance) => instance is null && Pending.ContainsKey(id);

    private bool HasFittingType(JoinRequested join) =>
        _members.Count == 0 ? join.ProtocolType != "" : join.ProtocolType == ProtocolType;

    private bool HasCommonProtocol(JoinRequested join)
    {
        var others = _members.Where(m => m.Id != join.Member && m.Id != FindStatic(join.Instance)?.Id);
        return join.Protocols.Any(protocol => others.All(m => m.Supports(protocol.Name)));
    }

    private GroupError? IdentityError(string id, string? instance)
    {
        var member = instance is null ? FindMember(id) : FindStatic(instance);
        if (member is null) return GroupError.UnknownMemberId;
        return member.Id == id ? null : GroupError.FencedInstanceId;
    }

    private GroupError? SenderError(string id, string? instance, int generation) =>
        IdentityError(id, instance) ?? (generation == Generation ? null : GroupError.IllegalGeneration);
}
