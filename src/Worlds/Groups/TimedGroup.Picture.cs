using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Nodes;
using static Reference.Checking.Importance;
using static Reference.Worlds.Groups.GroupText;

namespace Reference.Worlds.Groups;

public sealed partial record TimedGroup : IPlayable<TimedGroup>
{
    [NotInFingerprint("it only listens while a step is described to a reader")]
    private GroupNarrator? _narrator;

    [NotInFingerprint("text for people")]
    private Verdict? _verdict;

    /// <summary>The coordinator's number in pictures.</summary>
    private int Column => _members.Length + 1;

    /// <inheritdoc/>
    public Picture Draw() =>
        new([.. _members.Select(DrawMember), GroupPicture.OfCoordinator(_coordinator.State.Phase, Group)], [])
        {
            Caption = $"C is the group's coordinator. A session ends after {Seconds(TimedGroupSetup.SessionMs)} "
                + $"without a heartbeat. A member must poll at least every {Seconds(TimedGroupSetup.MaxPollMs)}.",
        };

    /// <inheritdoc/>
    public Verdict? Explain() => _verdict;

    /// <inheritdoc/>
    public string Dump() => GroupPicture.Dump(_members.Select(m => m.IsUp ? m.State : null), _coordinator.State)
        + string.Concat(Alarms.Select(alarm => $"\n  alarm '{alarm.Member}' in {alarm.AtMs} ms"));

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(TimedGroup before, Move move, int number)
    {
        var report = new StepReport(number);
        if (move.Kind == CrashPending) report.Add(NodeAction.Message(move.Owner + 1, Column, "JOIN", High));
        if (before.FirstAction(move) is { } action) report.Add(action, isFault: move.Kind is Crash or CrashPending);
        if (move.Kind is Tick or Wait)
            report.AddTime(Column, Words.Count(Math.Max(1, move.Detail), "second"));
        var correct = new Coordinator(_setup.CoordinatorSettings);
        return report.Record(() => (before with { _narrator = new(report, _members, correct) }).Play(move));
    }

    /// <summary>Returns the label that represents a simulated event in the sequence diagram, such as "poll for
    /// records". Returns null if the event only advances the clock.</summary>
    private NodeAction? FirstAction(Move move) => move.Kind switch
    {
        Fire => new(Column, "check", NextTimer, Fallback),
        CheckTimers => new(move.Owner + 1, "check", "its timers", Fallback),
        Poll => new(move.Owner + 1, "poll", "for records", Low),
        Crash => new(move.Owner + 1, "stop", "running", High),
        CrashPending => new(move.Owner + 1, "stop", "before it joins", High),
        Restart => new(move.Owner + 1, "start", "again", High),
        _ => null,
    };

    private NodePicture DrawMember(MemberNode member, int m)
    {
        var node = GroupPicture.OfMember(m, member.State, member.IsUp);
        var isReading = member is { IsUp: true, State: { Phase: ConsumerPhase.Stable, MustRejoin: false } };
        return node with
        {
            Status = isReading ? LastPoll(member.State) : node.Status,
            SessionLeft = Group?.Members.GetValueOrDefault(member.Id(member.IdCount)) is { } known
                ? Math.Clamp((double)known.DeadlineMs / TimedGroupSetup.SessionMs, 0, 1)
                : member.State.Member is "" ? null : 0,
        };
    }
}
