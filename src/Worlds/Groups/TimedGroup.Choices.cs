using Reference.Checking;
using Reference.Replication.Groups;
using static Reference.Worlds.Groups.GroupText;

namespace Reference.Worlds.Groups;

public sealed partial record TimedGroup
{
    /// <summary>The event <c>Wait</c> lets simulated time pass, so that heartbeats are sent and timers fire. The event
    /// <c>Restart</c> restarts a crashed consumer. Both events happen only when a user picks them.</summary>
    private const int Wait = CrashPending + 1, Restart = CrashPending + 2;

    /// <summary>The maximum number of timers that fire in one clock tick. Without a limit, an injected bug that keeps
    /// setting the same timer would stop the simulated clock.</summary>
    private const int MaxAlarmsPerTick = 32;

    /// <inheritdoc/>
    public IEnumerable<Move> Offer()
    {
        List<Move> moves = [WaitFor(seconds: 1)];
        WithMoreCrashes(1).AddMoves(moves);
        for (var m = 0; m < _members.Length; m++)
            if (!_members[m].IsUp) moves.Add(new(Restart, m));
        return moves.OrderBy(move => move.Kind != Poll);
    }

    /// <inheritdoc/>
    /// <remarks>This method also accepts an event that waits for several seconds at once, for use in
    /// tutorials.</remarks>
    public TimedGroup? Play(Move move)
    {
        var world = this with { Broken = null, _verdict = null, Trail = [] };
        if (move.Detail is > 0 and <= TimedGroupSetup.MaxPollMs / TimedGroupSetup.TickMs
            && move == WaitFor(move.Detail))
            return world.RunFor(move.Detail);
        if (!Offer().Contains(move)) return null;
        return move.Kind == Restart ? world.End(world.Begin().Restart(move.Owner)).CheckInvariants()
            : world.WithMoreCrashes(1).After(move)?.WithMoreCrashes(-1);
    }

    /// <inheritdoc/>
    public Choice Describe(Move move)
    {
        var node = move.Owner + 1;
        return move.Kind switch
        {
            Wait => Act($"The group runs for {Words.Count(move.Detail, "second")} with heartbeats, but without polls"),
            Tick => Act("The clock runs for 1 second, but nobody reacts yet", isRoutine: true),
            Fire => Act($"The coordinator checks {NextTimer}", isRoutine: !HasTimedOut(Alarms[0].Member)),
            CheckTimers => Act($"Member {node} checks its timers", isRoutine:
                _members[move.Owner].State is not { SendsHeartbeats: true, PolledMs: < -TimedGroupSetup.MaxPollMs }),
            Poll => Act($"Member {node} polls for records"),
            Crash => new(ChoiceKind.Stop, node, $"Member {node} stops running"),
            CrashPending =>
                new(ChoiceKind.OtherFault, node, $"Member {node} asks for an id, and stops before it joins"),
            _ => new(ChoiceKind.Restart, node, $"Member {node} starts again"),
        };

        Choice Act(string text, bool isRoutine = false) => new(ChoiceKind.Act, node, text) { IsRoutine = isRoutine };
    }

    private string NextTimer =>
        Alarms[0].Member is "" ? "the rebalance timer" : $"{MemberName(Alarms[0].Member)}'s session";

    /// <summary>Returns whether the session of the group member with the given id has timed out. If <c>id</c> is empty,
    /// returns whether the group's rebalance has timed out.</summary>
    private bool HasTimedOut(string id) => Group is { } group && (id is ""
        ? group is { Phase: GroupPhase.PreparingRebalance or GroupPhase.CompletingRebalance, RebalanceDueMs: <= 0 }
        : group.Pending.ContainsKey(id)
            || group.Members.GetValueOrDefault(id) is { IsWaiting: false, DeadlineMs: <= 0 });

    private Move WaitFor(int seconds) => new(Wait, _members.Length, 0, seconds);

    private TimedGroup WithMoreCrashes(int extra) => this with { _crashes = Math.Max(0, _crashes + extra) };

    private TimedGroup RunFor(int seconds)
    {
        var world = RunTimers();
        for (var second = 0; second < seconds; second++) world = world.AdvanceClock().RunTimers();
        return world.CheckInvariants();
    }

    /// <summary>Lets every group member check its timers, and fires all of the coordinator's timers that are
    /// due.</summary>
    private TimedGroup RunTimers()
    {
        var world = this;
        for (var m = 0; m < _members.Length; m++)
            if (world.Can(CheckTimers, m)) world = world.TickMember(m);
        for (var fired = 0; world.IsAlarmDue && fired < MaxAlarmsPerTick; fired++) world = world.FireAlarm();
        return world;
    }
}
