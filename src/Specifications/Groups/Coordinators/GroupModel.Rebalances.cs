using Reference.Replication.Groups;

namespace Reference.Specifications.Groups.Coordinators;

internal sealed partial class GroupModel
{
    private InitialDelay? _initialDelay;

    private bool IsPreparing => Phase == GroupPhase.PreparingRebalance;

    /// <summary>The deadline for a rebalance phase that begins now: the current time plus the longest rebalance timeout
    /// among the group's members.</summary>
    private long TimeoutEndMs => NowMs + _members.Select(m => m.Timeouts.RebalanceMs).DefaultIfEmpty().Max();

    /// <summary>Changes the group's phase. If the new phase is part of a rebalance, also sets a deadline for that phase
    /// (GROUP-REBALANCE-3).</summary>
    private void Enter(GroupPhase phase)
    {
        (Phase, _sinceMs) = (phase, NowMs);
        _dueMs = phase is GroupPhase.Empty or GroupPhase.Stable ? null : TimeoutEndMs;
    }

    private void Rebalance()
    {
        var wasEmpty = Phase == GroupPhase.Empty;
        if (!IsPreparing) Enter(GroupPhase.PreparingRebalance);
        if (wasEmpty && settings.InitialDelayMs > 0) WaitForNewMembers(TimeoutEndMs);
    }

    private void WaitForNewMembers(long limitMs)
    {
        _initialDelay = new(limitMs, HasNewMembers: false);
        _dueMs = Math.Min(limitMs, NowMs + settings.InitialDelayMs);
    }

    private void CheckDeadline()
    {
        if (_dueMs is null) return;
        if (Phase == GroupPhase.Empty) StoreEmptyGroupAgain();
        else if (NowMs < _dueMs) return;
        else if (IsPreparing) StopWaitingForJoins();
        else if (_writes.IsEmpty) StopWaitingForSyncs();
        else _dueMs = TimeoutEndMs; // Members aren't removed while the group waits for a write to the log.
    }

    private void StopWaitingForJoins()
    {
        if (_initialDelay is { HasNewMembers: true, LimitMs: var limitMs } && NowMs < limitMs)
        {
            WaitForNewMembers(limitMs);
            Reach(CoordinatorGoals.DelayExtended);
            return;
        }
        _initialDelay = null;
        _members.RemoveAll(m => !m.HasJoined && m.Instance is null);
        var lacksLeader = _members.Count > 0 && !_members.Any(m => m.HasJoined);
        if (lacksLeader) _dueMs = TimeoutEndMs;
        else StartGeneration();
        Reach(CoordinatorGoals.StaticAwaited, lacksLeader);
    }

    private void StopWaitingForSyncs()
    {
        _members.RemoveAll(m => m.Waiting is null);
        Rebalance();
        Reach(CoordinatorGoals.SyncMissed);
    }

    /// <summary>Starts the group's next generation (GROUP-REBALANCE-4). If the group has no members, it gets no leader
    /// and no protocol, and its state is written to the coordinator's log at once (GROUP-REBALANCE-5).</summary>
    private void StartGeneration()
    {
        Generation++;
        if (FindMember(_leader) is not { HasJoined: true }) _leader = MembersById.FirstOrDefault(m => m.HasJoined)?.Id;
        _protocol = MostPopularProtocol();
        Enter(_members.Count == 0 ? GroupPhase.Empty : GroupPhase.CompletingRebalance);
        if (Phase == GroupPhase.Empty) StoreEmptyGroup();
    }

    private string? MostPopularProtocol()
    {
        var votes = _members.ConvertAll(voter => voter.Protocols.First(IsCommon).Name);
        return votes.Order(StringComparer.Ordinal).MaxBy(protocol => votes.Count(vote => vote == protocol));

        bool IsCommon(GroupProtocol protocol) => _members.All(m => m.Supports(protocol.Name));
    }

    /// <summary>The period in which a previously empty group waits for more members to join (GROUP-REBALANCE-1). New
    /// members extend the period, but never past the deadline <c>LimitMs</c>.</summary>
    private sealed record InitialDelay(long LimitMs, bool HasNewMembers);
}
