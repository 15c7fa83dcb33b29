namespace Reference.Replication.Groups;

public sealed partial record CoordinatorState
{
    [Rule("GROUP-INV-1")]
    public static readonly Invariant<CoordinatorState> LeaderIsAMember = new("GROUP-INV-1",
        "a generation has members, and one of them is its leader",
        s => s.Groups.Values.All(g =>
            g.Phase is not (GroupPhase.CompletingRebalance or GroupPhase.Stable)
            || (g.Leader is { } leader && g.Members.ContainsKey(leader))));

    [Rule("GROUP-INV-2")]
    public static readonly Invariant<CoordinatorState> InstancesAreUnique = new("GROUP-INV-2",
        "two members of a group never have the same group.instance.id",
        s => s.Groups.Values.All(g =>
            g.Members.Values.Where(m => m.Instance is not null).GroupBy(m => m.Instance).All(i => i.Count() == 1)));

    [Rule("GROUP-INV-3")]
    public static readonly Invariant<(CoordinatorState Before, CoordinatorState After)> GenerationNeverGoesBack =
        new("GROUP-INV-3",
            "while one coordinator serves a group, the group's generation never goes back",
            step => step.Before.Phase != CoordinatorPhase.Active || step.After.Phase != CoordinatorPhase.Active
                || step.Before.Epoch != step.After.Epoch
                || step.Before.Groups.Values.All(g =>
                    !step.After.Groups.TryGetValue(g.Name, out var after) || after.Generation >= g.Generation));

    [Rule("GROUP-INV-11")]
    internal static readonly Invariant<CoordinatorState> NoPartitionIsHeldTwice = new("GROUP-INV-11",
        "in a consumer group, a partition is assigned to, or awaits revocation by, at most one member",
        s => s.Phase != CoordinatorPhase.Active || s.ConsumerGroups.All(g => g.Assignments.Values
            .SelectMany(a => a.Assigned.Keys.Concat(a.Revoking.Keys)).CountBy(p => p).All(held => held.Value == 1)));

    [Rule("GROUP-INV-12")]
    internal static readonly Invariant<CoordinatorState> EpochsFollowEachOther = new("GROUP-INV-12",
        "in a consumer group, no member's epoch is above the assignment's, which isn't above the group's",
        s => s.Phase != CoordinatorPhase.Active || s.ConsumerGroups.All(g =>
            g.AssignmentEpoch <= g.Epoch && g.Assignments.Values.All(a => a.Epoch <= g.AssignmentEpoch)));

    /// <summary>The invariants that must be true in every state of a coordinator.</summary>
    public static readonly ImmutableArray<Invariant<CoordinatorState>> Invariants =
        [LeaderIsAMember, InstancesAreUnique, NoPartitionIsHeldTwice, EpochsFollowEachOther];

    /// <summary>The invariants that compare the states of a coordinator before and after an input.</summary>
    public static readonly ImmutableArray<Invariant<(CoordinatorState Before, CoordinatorState After)>> StepInvariants =
        [GenerationNeverGoesBack];
}

/// <summary>The invariants of a consumer group that involve its members or the coordinator's log. They can't be checked
/// from the coordinator's state alone.</summary>
public static class GroupInvariants
{
    [Rule("GROUP-INV-4")]
    public static readonly Invariant<(long Before, long After)> CommittedOffsetsNeverGoBack = new("GROUP-INV-4",
        "if every member starts at the committed offset, the committed offset never goes back",
        step => step.After >= step.Before);

    [Rule("GROUP-INV-5")]
    public static readonly Invariant<(long Acknowledged, long Returned)> CommittedOffsetsAreReturned =
        new("GROUP-INV-5",
            "a member reads the last acknowledged offset or a later one, whichever broker coordinates the group",
            seen => seen.Returned >= seen.Acknowledged);

    [Rule("GROUP-INV-6")]
    public static readonly Invariant<(
        (int Generation, ImmutableSortedSet<TopicPartition> Owned) One,
        (int Generation, ImmutableSortedSet<TopicPartition> Owned) Other)> OneOwnerPerPartition =
        new("GROUP-INV-6",
            "two members of one generation never own the same partition",
            m => m.One.Generation < 0
                || m.One.Generation != m.Other.Generation
                || m.One.Owned.Intersect(m.Other.Owned).IsEmpty);

    [Rule("GROUP-INV-7")]
    public static readonly Invariant<(long PolledAgoMs, long MaxPollMs, long HeartbeatMs)> PollingMembersStay =
        new("GROUP-INV-7",
            "a member that sends heartbeats is removed only if it hasn't polled for max.poll.interval.ms, less one "
                + "heartbeat interval",
            at => at.PolledAgoMs >= at.MaxPollMs - at.HeartbeatMs);

    /// <summary>A member whose application hasn't polled for <c>max.poll.interval.ms</c> must give up its
    /// partitions.</summary>
    [Rule("GROUP-INV-8")]
    public static readonly Invariant<(long PolledAgoMs, long MaxPollMs, int Owned)> StalledMembersOwnNothing =
        new("GROUP-INV-8",
            "a member that hasn't polled for max.poll.interval.ms gives up its partitions",
            at => at.PolledAgoMs <= at.MaxPollMs || at.Owned == 0);

    [Rule("GROUP-INV-9")]
    public static readonly Invariant<(GroupError Answer, int Named, int Current)> HeartbeatsNeedTheCurrentGeneration =
        new("GROUP-INV-9",
            "a heartbeat succeeds only if it names the current generation",
            at => at.Answer != GroupError.None || at.Named == at.Current);

    [Rule("GROUP-INV-10")]
    public static readonly Invariant<(long ElapsedMs, long MaxMs)> RebalancesEnd = new("GROUP-INV-10",
        "a rebalance ends within the members' rebalance timeout, even if members die or leave",
        at => at.ElapsedMs <= at.MaxMs);
}
