using Reference.Replication.Groups;
using Reference.Specifications.Groups.Printing;
using Faults = (Reference.Replication.Groups.GroupError Error, bool Applies)[];

namespace Reference.Specifications.Groups.Coordinators;

/// <summary>The properties of the coordinator's responses.</summary>
internal sealed partial class CoordinatorWorld
{
    private ImmutableArray<GroupInput> _open = [];

    private static long? TokenOf(GroupInput input) =>
        (input as GroupRequest)?.Token ?? (input as ListRequested)?.Token ?? (input as MarkerRequested)?.Token;

    /// <summary>Returns the member that waits for the response to a JoinGroup or SyncGroup request.</summary>
    private static string? MemberOf(GroupInput input) => input is JoinRequested join
        ? join.Member == "" ? join.NewMember : join.Member : (input as SyncRequested)?.Member;

    private Group GroupOf(GroupInput request) => Shown((request as GroupRequest)?.Group ?? "");

    private bool Waits(string member) => _open.Any(request => MemberOf(request) == member);

    private Faults FaultsOf(GroupInput input)
    {
        if (_phase == CoordinatorPhase.Idle) return [(GroupError.NotCoordinator, input is not ListRequested)];
        if (_phase == CoordinatorPhase.Loading)
            return [(GroupError.LoadInProgress, true), (GroupError.NotCoordinator, input is MarkerRequested)];
        if (input is not GroupRequest request) return [];

        var group = GroupOf(input);
        var needsName = input is not (CommitRequested or OffsetsRequested or DescribeRequested or DeleteRequested);
        Faults faults =
        [
            (GroupError.InvalidGroupId, needsName && group.Name == ""),
            (GroupError.LoadInProgress, IsBeingDeleted(group.Name)),
            (GroupError.GroupIdNotFound, request is DeleteRequested or OffsetDeletionRequested && !Exists(group.Name)),
            .. FaultsOf(group, request),
        ];
        // These two invite the client to go on, so they are true only of an otherwise valid request.
        return faults.Any(fault => fault.Applies) ? faults :
        [
            (GroupError.MemberIdRequired, request is JoinRequested { Member: "", Instance: null, MustKnowId: true }),
            (GroupError.RebalanceInProgress, (request, group.Phase) is (CommitRequested, GroupPhase.CompletingRebalance)
                or (SyncRequested or HeartbeatReceived, GroupPhase.PreparingRebalance)),
        ];
    }

    private Faults FaultsOf(Group group, GroupRequest request)
    {
        var (isEmpty, type, protocol) = (group.Phase == GroupPhase.Empty, group.ProtocolType, group.Protocol);
        return request switch
        {
            JoinRequested i => FaultsOfJoin(group, i),
            SyncRequested i => [.. Sender(i.Member, i.Instance, i.Generation),
                (GroupError.InconsistentProtocol, (i.ProtocolType ?? type) != type),
                (GroupError.InconsistentProtocol, protocol is not null && (i.Protocol ?? protocol) != protocol)],
            HeartbeatReceived i => Sender(i.Member, i.Instance, i.Generation),
            CommitRequested { Generation: < 0 } or TransactionalCommitRequested { Generation: < 0 } when isEmpty => [],
            TransactionalCommitRequested { Generation: < 0, Member: "", Instance: null } => [],
            CommitRequested i => Sender(i.Member, i.Instance, i.Generation),
            TransactionalCommitRequested i => Sender(i.Member, i.Instance, i.Generation),
            LeaveRequested => [(GroupError.UnknownMemberId, !Exists(group.Name))],
            DeleteRequested => [(GroupError.NonEmptyGroup, !isEmpty || SizeOf(group) > 0)],
            OffsetDeletionRequested => [(GroupError.NonEmptyGroup, !group.Members.IsEmpty && type != "consumer")],
            _ => [],
        };

        Faults Sender(string member, string? instance, int generation) => [.. FaultsOf(group, member, instance),
            (GroupError.IllegalGeneration, generation != group.Generation || !Exists(group.Name))];
    }

    private static Faults FaultsOf(Group group, string member, string? instance)
    {
        var id = group.Members.Values.FirstOrDefault(m => instance is null ? m.Id == member
            : SeatOf(m) == instance)?.Id;
        return [(GroupError.UnknownMemberId, id is null), (GroupError.FencedInstanceId, (id ?? member) != member)];
    }

    private Faults FaultsOfJoin(Group group, JoinRequested join)
    {
        var others = group.Members.Values.Where(m => m.Id != join.Member && SeatOf(m) != join.Instance).ToList();
        var hasType = join.ProtocolType != "" && (group.Members.IsEmpty || join.ProtocolType == group.ProtocolType);
        var hasProtocol = join.Protocols.Any(protocol => others.TrueForAll(m => Supports(m.Id, protocol.Name)));
        var needsSeat = join.Member == "" && others.Count == group.Members.Count;
        var isNew = join.Member == "" || (join.Instance is null && PromisedIn(group).Contains(join.Member));
        return
        [
            (GroupError.InvalidSessionTimeout, join.SessionTimeoutMs < _settings.MinSessionTimeoutMs),
            (GroupError.InvalidSessionTimeout, join.SessionTimeoutMs > _settings.MaxSessionTimeoutMs),
            (GroupError.InconsistentProtocol, !hasType || !hasProtocol),
            (GroupError.GroupMaxSizeReached, needsSeat && SizeOf(group) >= _settings.MaxSize),
            .. isNew ? [] : FaultsOf(group, join.Member, join.Instance),
        ];
    }

    private void CheckRequest(Step step)
    {
        if (TokenOf(step.Input) is null) return;
        _open = _open.Add(step.Input);
        RequireReason("GROUP-FENCE", step.Error, step.Before.FaultsOf(step.Input));
        Reach(Full, step.Error == GroupError.GroupMaxSizeReached);
        if ((step.Error, step.Input) is (GroupError.None, _) or (GroupError.RebalanceInProgress, HeartbeatReceived))
            NoteSignOfLife(step.Input);
        else if (step.Error == GroupError.MemberIdRequired && step.Input is JoinRequested join)
            _promised = _promised.Add((join.Group, join.NewMember), _nowMs + join.SessionTimeoutMs);
        else Require("GROUP-FENCE", "a refusal changes nothing", step.Effects is [_] && State == step.Before.State);
    }

    private void CheckAnswer(Step step, Answer answer)
    {
        var (request, body) = (_open.FirstOrDefault(open => TokenOf(open) == answer.Token), answer.Body);
        Require("GROUP", "a request gets one response", request is not null);
        if (request is null) return;
        _open = _open.Remove(request);
        if (request != step.Input && MemberOf(request) is { } member) _heardMs = _heardMs.SetItem(member, _nowMs);
        Require("GROUP", "each response has the form of its request, and tells the truth", body.Error == GroupError.None
            ? IsTrue(step, request, body)
            : HasForm(request, body) && (request == step.Input || IsTrueLateError(step, request, body.Error)),
            () => $"{Print.Of(request)} gets {Print.Of(body)}");
        if (request is OffsetsRequested { RequiresStable: true } fetch && body.Error == GroupError.None)
            Require("TXN-OFFSETS-5", "an offset is stable only once the coordinator has been confirmed",
                step.Stored?.Token == fetch.Token);
        Reach(Deleted, request is DeleteRequested && body.Error == GroupError.None);
    }

    private static bool HasForm(GroupInput request, GroupAnswer error) => request switch
    {
        JoinRequested join => error is JoinAnswer { Generation: -1 } answer
            && answer.Member == (error.Error == GroupError.MemberIdRequired ? join.NewMember : answer.Member),
        SyncRequested => error is SyncAnswer,
        OffsetsRequested => error is OffsetsAnswer,
        LeaveRequested leave => (error as LeaveAnswer)?.Members.Length == leave.Members.Length,
        _ => true,
    };

    private bool IsTrue(Step step, GroupInput request, GroupAnswer success)
    {
        var (group, isStored) = (GroupOf(request), step.Input is Appended && step.Token == TokenOf(request));
        return (request, success) switch
        {
            // While several members leave in one step, a generation can begin and end.
            (JoinRequested, JoinAnswer a) => a.Member == MemberOf(request)
                && (step.Input is LeaveRequested { Members.Length: > 1 } || Describes(a, group)),
            (SyncRequested sync, SyncAnswer a) => IsStoredAssignment(a.Assignment, sync, group),
            (OffsetsRequested fetch, OffsetsAnswer a) => AreOffsets(a, fetch, step.Input is AppendFailed),
            (DescribeRequested, DescribeAnswer a) => a.Group == (Exists(group.Name) ? group : null),
            (ListRequested, ListAnswer a) => a.Groups.Zip(a.Phases).SequenceEqual(
                Names.Where(Exists).Select(Shown).Select(g => ((g.Name, g.ProtocolType ?? ""), g.Phase))),
            (OffsetDeletionRequested deletion, OffsetDeletionAnswer a) =>
                isStored || deletion.Partitions.All(partition => a.TopicsInUse.Contains(partition.Topic)),
            (DeleteRequested, _) => isStored && !Exists(group.Name),
            (CommitRequested commit, _) => isStored || commit.Offsets.IsEmpty,
            (TransactionalCommitRequested commit, _) => isStored || commit.Offsets.IsEmpty,
            (MarkerRequested, _) => isStored,
            _ => request is HeartbeatReceived or LeaveRequested && HasForm(request, success),
        };
    }

    private bool IsTrueLateError(Step step, GroupInput request, GroupError error)
    {
        var (group, member) = (GroupOf(request), MemberOf(request));
        if (step.Token == TokenOf(request) && request is not (SyncRequested or OffsetsRequested))
            return step.Input is AppendFailed f ? error == f.Error
                : step.Before.FaultsOf(request).Contains((error, true));
        return error switch
        {
            GroupError.NotCoordinator => _phase != CoordinatorPhase.Active,
            GroupError.RebalanceInProgress => member == MemberOf(step.Input) || (request is SyncRequested sync
                && (group.Phase, group.Generation) != (GroupPhase.CompletingRebalance, sync.Generation)),
            _ => member is not null && !group.Members.ContainsKey(member)
                && error == (step.Input is LeaveRequested ? GroupError.UnknownMemberId : GroupError.FencedInstanceId),
        };
    }

    private bool HasReasonToWait(GroupInput request)
    {
        var (group, id) = (GroupOf(request), MemberOf(request));
        var isMember = id is not null && group.Members.ContainsKey(id) && _open.Count(r => MemberOf(r) == id) == 1;
        if (request is not SyncRequested sync)
            return _appends.Any(append => append.Token == TokenOf(request))
                || (isMember && group.Phase == GroupPhase.PreparingRebalance);
        return isMember && (group.Phase, group.Generation) == (GroupPhase.CompletingRebalance, sync.Generation)
            && (id != group.Leader || _appends.Any(a => a.Group == group.Name && GenerationIn(a) == sync.Generation));
    }
}
