using Stateless;

namespace Reference.Replication.Groups;

/// <summary>The phases of a consumer group.</summary>
public enum GroupPhase
{
    /// <summary>The group has no members, but may still have committed offsets.</summary>
    Empty,

    /// <summary>The coordinator waits for all members to join the next generation.</summary>
    PreparingRebalance,

    /// <summary>The new generation has started. The coordinator waits until the group leader has assigned the
    /// partitions, and the assignment is committed.</summary>
    CompletingRebalance,

    /// <summary>The group leader's assignment of partitions is committed, so every member can get its
    /// partitions.</summary>
    Stable,
}

/// <summary>The events that move a group to another phase.</summary>
public enum GroupTrigger
{
    /// <summary>A member has joined, left or changed its subscription.</summary>
    MembershipChanged,

    /// <summary>All members have joined, or the coordinator no longer waits for the missing members.</summary>
    AllJoined,

    /// <summary>The last member has left the group.</summary>
    LastMemberLeft,

    /// <summary>The group leader's assignment of partitions is committed.</summary>
    AssignmentCommitted,
}

/// <summary>The table of all allowed phase changes of a group. Any other change is an error.</summary>
public static class GroupPhases
{
    private static readonly GroupPhase?[,] Table =
        PhaseTable<GroupPhase, GroupTrigger>.Of(Machine, m => m.CanFire, m => m.Fire, m => m.State);

    /// <summary>Returns the next phase of a group, given its current phase and an event.</summary>
    /// <exception cref="InvalidOperationException">The phase table doesn't allow <paramref name="trigger"/> in this
    /// phase.</exception>
    [Rule("GROUP-PHASE-1")]
    public static GroupPhase After(GroupPhase phase, GroupTrigger trigger) =>
        Table[(int)phase, (int)trigger]
            ?? throw new InvalidOperationException($"A group that is {phase} can't handle {trigger}.");

    /// <summary>Builds a state machine that defines the allowed transitions between the phases of a consumer group. Its
    /// initial state is <c>phase</c>.</summary>
    public static StateMachine<GroupPhase, GroupTrigger> Machine(GroupPhase phase)
    {
        var machine = new StateMachine<GroupPhase, GroupTrigger>(phase);
        machine.Configure(GroupPhase.Empty).Permit(GroupTrigger.MembershipChanged, GroupPhase.PreparingRebalance);
        machine.Configure(GroupPhase.PreparingRebalance)
            .PermitReentry(GroupTrigger.MembershipChanged)
            .Permit(GroupTrigger.AllJoined, GroupPhase.CompletingRebalance)
            .Permit(GroupTrigger.LastMemberLeft, GroupPhase.Empty);
        machine.Configure(GroupPhase.CompletingRebalance)
            .Permit(GroupTrigger.AssignmentCommitted, GroupPhase.Stable)
            .Permit(GroupTrigger.MembershipChanged, GroupPhase.PreparingRebalance);
        machine.Configure(GroupPhase.Stable).Permit(GroupTrigger.MembershipChanged, GroupPhase.PreparingRebalance);
        return machine;
    }
}
