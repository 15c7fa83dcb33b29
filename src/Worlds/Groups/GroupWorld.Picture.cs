using Reference.Checking;
using Reference.Replication.Groups;
using static Reference.Checking.Importance;
using static Reference.Worlds.Groups.GroupText;

namespace Reference.Worlds.Groups;

public sealed partial record GroupWorld : IPlayable<GroupWorld>
{
    [NotInFingerprint("it only listens while a step is described to a reader")]
    private GroupNarrator? _narrator;

    [NotInFingerprint("text for people")]
    private Verdict? _verdict;

    private int CoordinatorNode => _members.Length + 1;

    private GroupVerdicts Verdicts => new(CoordinatorNode);

    private Group? StoredGroup => _log.Groups.GetValueOrDefault(Name);

    /// <inheritdoc/>
    public Picture Draw() => new([.. _members.Select(DrawMember), DrawCoordinator()], [])
    {
        Caption = "C is the group's coordinator, and p0 is partition 0. Messages arrive at once.",
    };

    /// <inheritdoc/>
    public Verdict? Explain() => _verdict;

    /// <inheritdoc/>
    public string Dump() => GroupPicture.Dump(_members.Select(m => m.IsUp ? m.State : null), _coordinator);

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(GroupWorld before, Move move, int number)
    {
        var report = new StepReport(number);
        if (before.FirstAction(move) is { } action) report.Add(action, before.Describe(move).IsFault);
        return report.Record(() => (before with { _narrator = new(report, CoordinatorNode, SenderOf) }).Play(move));
    }

    /// <summary>Returns the label or arrow that represents a simulated event in the sequence diagram. For example, a
    /// consumer's crash gets the label "stop running". Returns null if the event has no label or arrow of its
    /// own.</summary>
    private NodeAction? FirstAction(Move move) => move.Kind switch
    {
        Read => NodeAction.Message(move.Owner + 1, CoordinatorNode, "FETCH OFFSETS", High),
        Commit => NodeAction.Message(move.Owner + 1, CoordinatorNode,
            $"COMMIT {OffsetName(new("t", move.Detail), NextOffset(move))}", High),
        Store => new(CoordinatorNode, "store", Contents(_appends[0]), Normal),
        Load => new(CoordinatorNode, "begin", "to serve the group", High),
        PollTimeout => new(move.Owner + 1, "take", "too long", High),
        Crash => new(move.Owner + 1, "stop", "running", High),
        Restart => new(move.Owner + 1, "start", "again", High),
        FailOver => new(CoordinatorNode, "move", "to another broker", High),
        _ => null,
    };

    private int SenderOf(long token) =>
        token != AbandonedRequests.Token && _members[(int)token / TokenKinds].IsUp ? ((int)token / TokenKinds) + 1 : 0;

    /// <summary>Reports how the group coordinator reacts to an input. The report omits timestamps and timers, because
    /// this simulation doesn't model time.</summary>
    private void Narrate(CoordinatorState before, GroupInput input, Step<CoordinatorState, GroupEffect> step)
    {
        var correct = _setup.Rules.GetType() == typeof(Coordinator) ? _setup.Rules : GroupWorlds.Group().Rules;
        _narrator?.Add(before, input, WithoutTimes(step), () => WithoutTimes(correct.Take(before, input)));

        static Step<CoordinatorState, GroupEffect> WithoutTimes(Step<CoordinatorState, GroupEffect> step) =>
            new(WithoutTimestamps(step.State), step.Effects.RemoveAll(e => e is SetSessionAlarm or SetRebalanceAlarm));
    }

    private NodePicture DrawMember(GroupWorldMember member, int m)
    {
        var node = GroupPicture.OfMember(m, member.State, member.IsUp);
        var offsets = member.Positions.Where(p => member.IsUp && p.Value >= 0).Select(p => OffsetName(p.Key, p.Value));
        var hasSession = (Group ?? StoredGroup)?.Members.ContainsKey(Id(m, member.IdCount)) ?? false;
        return node with
        {
            Memory = [.. node.Memory, .. GroupPicture.Blocks(offsets)],
            SessionLeft = hasSession ? 1 : member.State.Member is "" ? null : 0,
        };
    }

    private NodePicture DrawCoordinator()
    {
        var node = GroupPicture.OfCoordinator(_coordinator.Phase, Group);
        var stored = StoredGroup ?? Group.New(Name, 0);
        var generation = new Block(BlockKind.Epoch, GenerationName(stored.Generation));
        var offsets = stored.Offsets.Select(offset => OffsetName(offset.Key, offset.Value.Offset));
        var writes = GroupPicture.Blocks(_appends.Select(Contents), BlockKind.Entry);
        return node with
        {
            Memory = [.. node.Memory.ExceptBy(writes.Add(generation).Select(b => b.Text), b => b.Text), .. writes],
            Disk = [generation, .. GroupPicture.Blocks(offsets, BlockKind.Entry)],
        };
    }
}
