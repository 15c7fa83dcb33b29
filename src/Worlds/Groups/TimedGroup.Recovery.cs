using Reference.Checking;
using Reference.Checking.Fairness;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;

namespace Reference.Worlds.Groups;

/// <summary>Checks that a consumer group works again after the simulation stops injecting faults.</summary>
public sealed partial record TimedGroup
{
    /// <summary>The time, in clock ticks, that a simulated consumer group gets for each stage of its recovery from
    /// faults, such as assigning all partitions. The time equals two rebalance timeouts plus one session
    /// timeout.</summary>
    private const int RecoveryRounds =
        (2 * TimedGroupSetup.MaxPollMs + TimedGroupSetup.SessionMs) / TimedGroupSetup.TickMs;

    /// <summary>The length, in clock ticks, of a simulated network outage that drops one group member's heartbeats. The
    /// outage is long enough for a whole rebalance.</summary>
    private const int OutageRounds = TimedGroupSetup.MaxPollMs / TimedGroupSetup.TickMs + 1;

    /// <summary>The index of the member whose heartbeats are being lost, or null.</summary>
    [NotInFingerprint("only the check of recovery sets it, and the explorer doesn't run this check")]
    private int? _cutOff;

    private IEnumerable<ConsumerState> Running => RunningExcept(stalled: null);

    /// <summary>Adds a check to the simulation: the consumer group must recover after faults, whether or not its
    /// coordinator changes. Dead members must be removed, and every partition must be assigned to a running
    /// member.</summary>
    public Recovering<TimedGroup> WithRecovery() => new(this, Recover, variants: 2);

    /// <summary>Adds a check to the simulation: when one member of the consumer group stops polling permanently, the
    /// other members must take over all partitions.</summary>
    public Recovering<TimedGroup> WithStalledMember() =>
        new(this, run => AwaitOwners(run, stalled: run.Variant), variants: _members.Length);

    /// <summary>Adds a check to the simulation: after the network has lost one member's heartbeats for a while, the
    /// group must again divide its partitions among all running members.</summary>
    public Recovering<TimedGroup> WithLostHeartbeats() => new(this, RecoverFromOutage, variants: _members.Length);

    private static void RecoverFromOutage(RecoveryRun<TimedGroup> run)
    {
        var member = run.Variant;
        run.Note(member, "its heartbeats are lost from now on");
        run.Change(w => w with { _cutOff = member });
        run.Repeat(OutageRounds, () => RecoveryRound(run));
        run.Note(member, "reconnects to the coordinator");
        run.Change(w => w.End(w.Begin().Disconnect(member)) with { _cutOff = null });
        AwaitOwners(run, stalled: null);
    }

    private static void Recover(RecoveryRun<TimedGroup> run)
    {
        if (run.Variant == 1)
        {
            run.Note(run.World._members.Length, "another broker becomes the coordinator, and reads the log");
            run.Change(w => w.End(w.Begin().FailOver(kept: 0).Load()));
        }
        run.Await(GroupProgress.DeadMembersAreRemoved.Of<TimedGroup>(w => (w.Group, w.Running.Select(s => s.Member))),
            RecoveryRounds, () => RecoveryRound(run), DescribeMembers);
        AwaitOwners(run, stalled: null);
    }

    /// <summary>Checks that every partition is eventually assigned to a group member that still polls. If
    /// <c>stalled</c> isn't null, the member with that index has stopped polling.</summary>
    private static void AwaitOwners(RecoveryRun<TimedGroup> run, int? stalled)
    {
        if (stalled is { } member) run.Note(member, "the application hangs, and never polls again");
        var owned = GroupProgress.PartitionsGetOwners.Of<TimedGroup>(
            w => ([.. w.RunningExcept(stalled).Select(w.PartitionCountOf)], Partitions: w._members.Length));
        run.Await(owned, RecoveryRounds, () => RecoveryRound(run, stalled), DescribeMembers);
    }

    private IEnumerable<ConsumerState> RunningExcept(int? stalled) =>
        _members.Where((member, m) => member.IsUp && m != stalled).Select(member => member.State);

    private static void RecoveryRound(RecoveryRun<TimedGroup> run, int? stalled = null)
    {
        var coordinator = run.World._members.Length;
        for (var m = 0; m < run.World._members.Length; m++)
        {
            run.Do(new(CheckTimers, m));
            if (m != stalled) run.Do(new(Poll, m));
        }
        for (var alarms = run.World.Alarms.Count; alarms > 0; alarms--) run.Do(new(Fire, coordinator));
        run.Do(new(Tick, coordinator));
    }

    private int? PartitionCountOf(ConsumerState member) =>
        Group is { Phase: GroupPhase.Stable } group
        && member.Phase == ConsumerPhase.Stable && member.Generation == group.Generation
            ? member.Owned.Count
            : null;

    private static string DescribeMembers(TimedGroup w) =>
        $"the coordinator's list of members has {Words.List(w.Group?.Members.Keys ?? [], "no id")}; "
        + string.Join("; ", w._members.Select((m, i) => $"member {i + 1} with the id '{m.State.Member}' "
            + (m.IsUp ? $"reads {Words.Count(m.State.Owned.Count, "partition")}" : "is dead")));
}
