using Reference.Replication.Groups;
using Reference.Specifications.Groups.Printing;

namespace Reference.Specifications.Groups.Coordinators;

/// <summary>The properties of the coordinator's responses.</summary>
internal sealed partial class CoordinatorWorld
{
    private ImmutableArray<GroupInput> _open = [];

    private static long? TokenOf(GroupInput input) =>
        (input as GroupRequest)?.Token ?? (input as ListRequested)?.Token ?? (input as MarkerRequested)?.Token;

    /// <summary>Returns the member that waits for the response to a JoinGroup or SyncGroup request.</summary>
    private static string? MemberOf(GroupInput input) =>
        input is JoinRequested join ? join.Member == "" ? join.NewMember : join.Member
            : (input as SyncRequested)?.Member;

    private bool Waits(string member) => _open.Any(request => MemberOf(request) == member);

    private (GroupError Error, bool Applies)[] FaultsOf(GroupInput input)
    {
        if (_phase != CoordinatorPhase.Active)
            return [(GroupError.LoadInProgress, _phase == CoordinatorPhase.Loading),
                (GroupError.NotCoordinator, _phase == CoordinatorPhase.Idle ? input is not ListRequested
                    : input is MarkerRequested)];
        if (input is not GroupRequest request) return [];
        var (group, phase) = (Shown(request.Group), Shown(request.Group).Phase);
        (GroupError, bool Applies)[] faults =
        [
            (GroupError.InvalidGroupId, request.Group == "" && request
                is not (CommitRequested or OffsetsRequested or DescribeRequested)),
            (GroupError.LoadInProgress, IsBeingDeleted(group.Name)),
            (GroupError.GroupIdNotFound, request is DeleteRequested or OffsetDeletionRequested && !Exists(group.Name)),
            .. request switch
            {
                JoinRequested i => FaultsOf(group, i),
                SyncRequested i => [.. Identity(i.Member, i.Instance, i.Generation), (GroupError.InconsistentProtocol,
                    (i.ProtocolType ?? group.ProtocolType, i.Protocol ?? group.Protocol) != (group.ProtocolType,
                        group.Protocol))],
                HeartbeatReceived i => Identity(i.Member, i.Instance, i.Generation),
                CommitRequested i when i.Generation >= 0 || phase != GroupPhase.Empty =>
                    Identity(i.Member, i.Instance, i.Generation),
                TransactionalCommitRequested i when i.Generation >= 0
                    || (phase != GroupPhase.Empty && (i.Member, i.Instance) != ("", null)) =>
                    Identity(i.Member, i.Instance, i.Generation),
                LeaveRequested => [(GroupError.UnknownMemberId, !Exists(group.Name))],
                DeleteRequested => [(GroupError.NonEmptyGroup, phase != GroupPhase.Empty || SizeOf(group) > 0)],
                OffsetDeletionRequested =>
                    [(GroupError.NonEmptyGroup, !group.Members.IsEmpty && group.ProtocolType != "consumer")],
                _ => [],
            },
        ];
        // These two invite the client to go on, so they are true only of an otherwise valid request.
        return faults.Any(fault => fault.Applies) ? faults :
        [
            (GroupError.MemberIdRequired, request is JoinRequested { Member: "", Instance: null, MustKnowId: true }),
            (GroupError.RebalanceInProgress, request is CommitRequested ? phase == GroupPhase.CompletingRebalance
                : request is SyncRequested or HeartbeatReceived && phase == GroupPhase.PreparingRebalance),
        ];

        (GroupError, bool)[] Identity(string member, string? instance, int generation) =>
            [.. FaultsOf(group, member, instance),
                (GroupError.IllegalGeneration, generation != group.Generation || !Exists(group.Name))];
    }

    private static (GroupError Error, bool Applies)[] FaultsOf(Group group, string member, string? instance)
    {
        var holder = group.Members.Values.FirstOrDefault(m => instance is null ? m.Id == member
            : m.Instance == instance);
        return [(GroupError.UnknownMemberId, holder is null),
            (GroupError.FencedInstanceId, holder is not null && holder.Id != member)];
    }

    private (GroupError Error, bool Applies)[] FaultsOf(Group group, JoinRequested join)
    {
        var others = group.Members.Values.Where(m =>
            m.Id != join.Member && (m.Instance is null || m.Instance != join.Instance)).ToList();
        return
        [
            (GroupError.InvalidSessionTimeout, join.SessionTimeoutMs < _settings.MinSessionTimeoutMs
                || join.SessionTimeoutMs > _settings.MaxSessionTimeoutMs),
            (GroupError.InconsistentProtocol,
                join.ProtocolType == "" || (!group.Members.IsEmpty && join.ProtocolType != group.ProtocolType)
                || !join.Protocols.Any(protocol => others.TrueForAll(m => Supports(m.Id, protocol.Name)))),
            (GroupError.GroupMaxSizeReached, join.Member == "" && others.Count == group.Members.Count
                && SizeOf(group) >= _settings.MaxSize),
            .. join.Member == "" || (join.Instance is null && PromisedIn(group).Contains(join.Member)) ? []
            : FaultsOf(group, join.Member, join.Instance),
        ];
    }

    private void CheckRequest(Step step)
    {
        if (TokenOf(step.Input) is not { } token) return;
        var answer = step.Effects.OfType<Answer>().FirstOrDefault(a => a.Token == token)?.Body;
        var error = answer?.Error ?? GroupError.None;
        _open = _open.Add(step.Input);
        RequireReason("GROUP-FENCE", error, step.Before.FaultsOf(step.Input));
        Reach(Full, error == GroupError.GroupMaxSizeReached);
        if (error == GroupError.None || (error, step.Input) is (GroupError.RebalanceInProgress,
            HeartbeatReceived)) NoteSignOfLife(step.Input);
        else if (error == GroupError.MemberIdRequired && step.Input is JoinRequested join)
            _promised = _promised.Add((join.Group, ((JoinAnswer)answer!).Member), _nowMs + join.SessionTimeoutMs);
        else Require("GROUP-FENCE", "a refused request changes nothing",
            step.Effects.Length == 1 && _state == step.Before._state);
    }

    private void CheckAnswer(Step step, Answer answer)
    {
        var (request, body) = (_open.FirstOrDefault(open => TokenOf(open) == answer.Token), answer.Body);
        Require("GROUP", "a request gets one response", request is not null);
        if (request is null) return;
        var (name, isStored) = ((request as GroupRequest)?.Group ?? "", step.Stored?.Token == answer.Token);
        var (group, member) = (Shown(name), MemberOf(request));
        _open = _open.Remove(request);
        if (request != step.Input && member is not null && _clients.TryGetValue(member, out var client))
            _clients = _clients.SetItem(member, client with { HeardMs = _nowMs });
        Require("GROUP", "each response has the form of its request, and tells the truth", (request, body) switch
        {
            (JoinRequested or SyncRequested, not (JoinAnswer or SyncAnswer)) => false,
            _ when body.Error != GroupError.None && request != step.Input => IsTrueLateError(),
            (JoinRequested, JoinAnswer { Error: not GroupError.None } a) => a.Generation == -1,
            (LeaveRequested leave, LeaveAnswer a) => leave.Members.Length == a.Members.Length,
            _ when body.Error != GroupError.None => true,
            (JoinRequested, JoinAnswer a) =>
                a.Member == member && (step.Input is LeaveRequested { Members.Length: > 1 } || Describes(a, group)),
            (SyncRequested sync, SyncAnswer a) => IsAssignment(a.Assignment, sync, group),
            (OffsetsRequested fetch, OffsetsAnswer a) => AreOffsets(a, fetch),
            (DescribeRequested, DescribeAnswer a) => a.Group == (Exists(name) ? group : null),
            (ListRequested, ListAnswer a) => a.Groups.Zip(a.Phases).SequenceEqual(Names.Where(Exists).Select(Shown)
                .Select(g => ((g.Name, g.ProtocolType ?? ""), g.Phase))),
            (CommitRequested { Offsets.IsEmpty: true } or TransactionalCommitRequested { Offsets.IsEmpty: true }
                or HeartbeatReceived, _) => true,
            (OffsetDeletionRequested deletion, OffsetDeletionAnswer a) =>
                isStored || deletion.Partitions.All(p => a.TopicsInUse.Contains(p.Topic)),
            (DeleteRequested, _) => isStored && step.Input is Appended && !Exists(name),
            _ => isStored && step.Input is Appended,
        }, () => $"{Print.Of(request)} gets {Print.Of(body)}");
        Reach(Deleted, request is DeleteRequested && body.Error == GroupError.None);

        bool IsTrueLateError() => body.Error switch
        {
            _ when isStored && request is not SyncRequested => step.Input is AppendFailed failed
                ? body.Error == failed.Error
                : step.Before.FaultsOf(request).Contains((body.Error, true)),
            GroupError.NotCoordinator => _phase != CoordinatorPhase.Active,
            GroupError.RebalanceInProgress => member == MemberOf(step.Input) || (request is SyncRequested sync
                && (group.Phase, group.Generation) != (GroupPhase.CompletingRebalance, sync.Generation)),
            GroupError.UnknownMemberId or GroupError.FencedInstanceId =>
                member is not null && !group.Members.ContainsKey(member)
                && step.Input is LeaveRequested == (body.Error == GroupError.UnknownMemberId),
            _ => false,
        };
    }

    private void CheckWaiting()
    {
        foreach (var request in _open)
        {
            var group = Shown((request as GroupRequest)?.Group ?? "");
            var isMember = MemberOf(request) is { } id && group.Members.ContainsKey(id)
                && _open.Count(other => MemberOf(other) == id) == 1;
            Require("GROUP-LIVE-1", "a request waits only for the log, for other members or for the group leader",
                request switch
                {
                    SyncRequested sync =>
                        isMember && (group.Phase, group.Generation) == (GroupPhase.CompletingRebalance,
                        sync.Generation)
                        && (sync.Member != group.Leader
                            || _appends.Any(a => a.Group == group.Name && GenerationIn(a) == sync.Generation)),
                    _ => _appends.Any(a => a.Token == TokenOf(request))
                        || (isMember && group.Phase == GroupPhase.PreparingRebalance),
                }, () => $"{Print.Of(request)} still waits");
        }
    }
}
