using Reference.Replication.Groups;
using Reference.Specifications.Groups.Printing;

namespace Reference.Specifications.Groups.Coordinators;

internal sealed partial class CoordinatorWorld
{
    /// <summary>Once all clients have stopped, the group coordinator must finish its pending work within this many
    /// steps.</summary>
    private const int MaxInputsWithoutClients = 2_000;

    private static readonly Requirement EffectsAreSpecified = new("GROUP",
        "a coordinator sends exactly the specified responses, and writes exactly the specified records");

    private static readonly Requirement OneResponse = new("GROUP",
        "a coordinator responds only to requests that have no response yet");

    private static readonly Requirement TimersMatchDeadlines = new("GROUP",
        "a coordinator has a timer for each deadline of a session or a rebalance, and only for existing groups");

    private static readonly Requirement RequestHasTime = new("GROUP",
        "each request contains its time of arrival, because traces record this time");

    private static readonly Requirement GroupsExist = new("GROUP",
        "a coordinator is in the specified phase, and has exactly the specified groups");

    private static readonly Requirement GroupsAreSpecified = new("GROUP-DESCRIBE-1",
        "each group has the specified phase, generation, members and offsets");

    private static readonly Requirement LogIsCurrent = new("GROUP-APPEND-1",
        "when all writes are committed, the log has the current offsets and assignments, and no deleted group");

    private static readonly Requirement EverythingEnds = new("GROUP-LIVE-1",
        "after all clients have stopped, every request gets a response, and every group eventually disappears");

    private void CheckEffects(GroupInput input, ImmutableArray<GroupEffect> effects)
    {
        var actual = effects.Where(effect => TimerOf(effect) is null);
        Report(EffectsAreSpecified.SameItems(Sorted(_model.Expected.Effects), Sorted(actual)));
        if (input is DescribeRequested request
            && effects is [Answer { Body: DescribeAnswer { Error: GroupError.None } response }])
            CheckGroup(_model[request.Group], response.Group);

        // The order of responses doesn't matter, but the order of appends does.
        static IEnumerable<string> Sorted(IEnumerable<GroupEffect> effects) =>
            effects.OrderBy(effect => (effect as Answer)?.Token ?? 0).Select(Print.Of);
    }

    private void CheckTimers(ImmutableArray<GroupEffect> effects)
    {
        foreach (var timer in _model.Groups.SelectMany(group => group.Timers()))
            Report(TimersMatchDeadlines.Check(_timers.Contains(timer),
                () => $"{Print.Timer(timer.Group, timer.Member)} isn't running with the deadline {timer.AtMs} ms"));
        foreach (var timer in effects.Select(TimerOf).OfType<GroupTimer>())
            Report(TimersMatchDeadlines.Check(_model.Groups.Any(group => group.Exists && group.Name == timer.Group),
                () => $"{Print.Timer(timer.Group, timer.Member)} is set, but the group doesn't exist"));
    }

    /// <summary>Checks that the coordinator under test and its model agree on the state of each consumer group. Skips a
    /// group if neither the coordinator nor the model changed it in the latest step.</summary>
    private void CheckGroups(CoordinatorState before, CoordinatorModel modelBefore)
    {
        Report(GroupsExist.Same(_model.Phase, _state.Phase));
        if (_model.Phase == CoordinatorPhase.Loading) return;
        var names = _model.Groups.Where(group => group.Exists).Select(group => group.Name);
        Report(GroupsExist.SameItems(names.Select(Print.Name), _state.Groups.Keys.Select(Print.Name)));
        foreach (var specified in _model.Groups)
        {
            var actual = _state.Groups.GetValueOrDefault(specified.Name);
            var isUntouched = specified == modelBefore[specified.Name]
                && ReferenceEquals(actual, before.Groups.GetValueOrDefault(specified.Name));
            if (!isUntouched) CheckGroup(specified, actual);
        }
    }

    private void CheckGroup(GroupModel specified, Group? actual)
    {
        Report(GroupsAreSpecified.Check(actual?.Name == (specified.Exists ? specified.Name : null),
            () => $"the group '{specified.Name}' must {(specified.Exists ? "exist" : "not exist")}"));
        if (actual is null) return;
        Report(GroupsAreSpecified.Same(specified.Phase, actual.Phase));
        CheckOffsets(GroupsAreSpecified, specified, actual.Offsets);
        CheckGeneration(specified.Snapshot(), actual);
    }

    private void CheckOffsets(Requirement requirement, GroupModel specified,
        IEnumerable<KeyValuePair<TopicPartition, CommittedOffset>> actual) =>
        Report(requirement.Check(specified.Offsets.SequenceEqual(actual), () =>
            $"the group '{specified.Name}' must have {Print.Of(specified.Offsets)}, but has {Print.Of(actual)}"));

    private void CheckGeneration(StoredGeneration specified, Group group)
    {
        // If a group has never had members, the time of its last phase change doesn't matter.
        var sinceMs = specified.ProtocolType is null ? specified.SinceMs : group.SinceMs;
        var actual = new StoredGeneration(group.ProtocolType, group.Generation, group.Protocol, group.Leader, sinceMs,
            [.. group.Members.Values.Select(Stored)]);
        var isSame = specified.Members.SequenceEqual(actual.Members)
            && specified == actual with { Members = specified.Members };
        Report(GroupsAreSpecified.Check(isSame,
            () => $"the group '{group.Name}' must have {Print.Of(specified)}, but has {Print.Of(actual)}"));

        StoredMember Stored(Member m) => new(m.Id, m.Instance, m.ClientId, m.ClientHost, m.SessionTimeoutMs,
            m.RebalanceTimeoutMs, m.MetadataFor(group.Protocol), m.Assignment);
    }

    private void CheckInvariants(CoordinatorState before)
    {
        if (ReferenceEquals(before, _state)) return;
        foreach (var invariant in CoordinatorState.Invariants) Check(invariant, _state);
        foreach (var invariant in CoordinatorState.StepInvariants) Check(invariant, (before, _state));

        void Check<T>(Invariant<T> invariant, T value)
        {
            if (!invariant.Holds(value)) Report(new(invariant.Rule, invariant.Claim, "after the last input"));
        }
    }

    /// <summary>Checks that a new coordinator would find all acknowledged offsets and assignments in the log. This
    /// check inspects the log itself, so it works even if the coordinator and its specification share a
    /// mistake.</summary>
    private void CheckLog()
    {
        if (_isLogInDoubt || !_appends.IsEmpty || _model.Phase != CoordinatorPhase.Active) return;
        foreach (var served in _model.Groups)
        {
            var stored = new GroupModel(served.Name, _settings);
            stored.Restore(_log);
            Report(LogIsCurrent.Check(served.Exists || !stored.Exists, () => $"the log has the group {served.Name}"));
            CheckOffsets(LogIsCurrent, served, stored.Offsets);
            if (served.Phase == GroupPhase.Stable) Report(LogIsCurrent.Same(Assignments(served), Assignments(stored)));
        }

        static string Assignments(GroupModel group) =>
            Print.Set(group.Members.Select(member => (group.Generation, member.Id, Print.Of(member.Assignment))));
    }

    /// <summary>Lets the coordinator run without requests and faults until it has nothing left to do.</summary>
    private void RunWithoutClients()
    {
        Note(() => "all clients stop");
        for (var inputs = 0; inputs < MaxInputsWithoutClients && Broken is null; inputs++)
        {
            if (_model.Phase != CoordinatorPhase.Active) ContinueLoading();
            else if (!_appends.IsEmpty) CommitAppend();
            else if (_state.Groups.IsEmpty) break;
            else WaitForNextTimeout();
        }
        Report(EverythingEnds.Check(_unanswered.IsEmpty, () => $"the requests {Print.List(_unanswered)} still wait"));
        Report(EverythingEnds.Check(_state.Groups.IsEmpty, () => $"groups {Print.List(_state.Groups.Keys)} remain"));
        if (Broken is null) Note(() => "no group is left, and the clients start again");
    }

    private void WaitForNextTimeout()
    {
        var timer = _timers.MinBy(t => t.AtMs);
        _nowMs = Math.Max(_nowMs + 1, timer?.AtMs ?? 0);
        if (timer is null) ExpireOffsets(_model.Groups.First(group => group.Exists));
        else Fire(timer);
    }
}
