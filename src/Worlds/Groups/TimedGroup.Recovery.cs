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

    /// <summary>The latest generation of the consumer group that is stored in the coordinator's log.</summary>
    [NotInFingerprint("only the check of recovery reads it, and the explorer doesn't run this check")]
    private GenerationRecord? _stored;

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
        run.Change(w => (w with { _cutOff = null }).Reconnect(member));
        AwaitOwners(run, stalled: null);
    }

    private static void Recover(RecoveryRun<TimedGroup> run)
    {
        if (run.Variant == 1)
        {
            run.Note(run.World._members.Length, "another broker becomes the coordinator, and reads the log");
            run.Change(w => w.WithNewCoordinator());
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
        for (var alarms = run.World._alarms.Count; alarms > 0; alarms--) run.Do(new(Fire, coordinator));
        run.Do(new(Tick, coordinator));
    }

    private int? PartitionCountOf(ConsumerState member) =>
        Group is { Phase: GroupPhase.Stable } group
        && member.Phase == ConsumerPhase.Stable && member.Generation == group.Generation
            ? member.Owned.Count
            : null;

    private TimedGroup WriteToLog(Append append) =>
        append.Records is [.., GenerationRecord last] ? this with { _stored = last } : this;

    /// <summary>Simulates a change of the group coordinator. The new coordinator inherits no timers, and loads the
    /// group's state from the log.</summary>
    private TimedGroup WithNewCoordinator()
    {
        var epoch = _coordinator.Epoch + 1;
        var world = (this with { _coordinator = CoordinatorState.Start, _alarms = [] })
            .StepCoordinator(new Elected(epoch), "another broker becomes the coordinator")
            .StepCoordinator(new RecordsRead(epoch, _stored is null ? [] : [_stored]), "the coordinator reads its log")
            .StepCoordinator(new LogRead(epoch, 0), "the coordinator has read its log");
        for (var m = 0; m < _members.Length; m++) world = world.Reconnect(m);
        return world;
    }

    private TimedGroup Reconnect(int m) =>
        _members[m].IsUp ? StepMember(m, new CoordinatorLost(0), "loses its coordinator") : this;

    private static string DescribeMembers(TimedGroup w) =>
        $"the coordinator's list of members has {Words.List(w.Group?.Members.Keys ?? [], "no id")}; "
        + string.Join("; ", w._members.Select((m, i) => $"member {i + 1} with the id '{m.State.Member}' "
            + (m.IsUp ? $"reads {Words.Count(m.State.Owned.Count, "partition")}" : "is dead")));
}
