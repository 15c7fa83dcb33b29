using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Worlds.Nodes;
using static Reference.Checking.Importance;
using static Reference.Worlds.Groups.GroupText;

namespace Reference.Worlds.Groups;

public sealed partial record GroupWorld : IPlayable<GroupWorld>
{
    [NotInFingerprint("it only listens while a step is described to a reader")]
    private GroupNarrator? _narrator;

    [NotInFingerprint("text for people")]
    private Verdict? _verdict;

    /// <summary>The coordinator's number in pictures.</summary>
    private int Column => _members.Length + 1;

    private Group? StoredGroup => _coordinator.Successor(0).State.Groups.GetValueOrDefault(Name);

    /// <inheritdoc/>
    public Picture Draw() => new([.. _members.Select(DrawMember), DrawCoordinator()], [])
    {
        Caption = "C is the group's coordinator, and p0 is partition 0. Messages arrive at once.",
    };

    /// <inheritdoc/>
    public Verdict? Explain() => _verdict;

    /// <inheritdoc/>
    public string Dump() => GroupPicture.Dump(_members.Select(m => m.IsUp ? m.State : null), _coordinator.State);

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(GroupWorld before, Move move, int number)
    {
        var report = new StepReport(number);
        if (before.FirstAction(move) is { } action) report.Add(action, before.Describe(move).IsFault);
        var correct = _setup.Rules.GetType() == typeof(Coordinator) ? _setup.Rules : GroupWorlds.Group().Rules;
        return report.Record(() => (before with { _narrator = new(report, _members, correct) }).Play(move));
    }

    /// <summary>Returns the label or arrow that represents a simulated event in the sequence diagram. For example, a
    /// consumer's crash gets the label "stop running". Returns null if the event has no label or arrow of its
    /// own.</summary>
    private NodeAction? FirstAction(Move move) => move.Kind switch
    {
        Read => NodeAction.Message(move.Owner + 1, Column, "FETCH OFFSETS", High),
        Commit => NodeAction.Message(move.Owner + 1, Column,
            $"COMMIT {OffsetName(new("t", move.Detail), NextOffset(move))}", High),
        Store => new(Column, "store", Contents(Writes[0]), Normal),
        Load => new(Column, "begin", "to serve the group", High),
        PollTimeout => new(move.Owner + 1, "take", "too long", High),
        Crash => new(move.Owner + 1, "stop", "running", High),
        Restart => new(move.Owner + 1, "start", "again", High),
        FailOver => new(Column, "move", "to another broker", High),
        _ => null,
    };

    private NodePicture DrawMember(MemberNode member, int m)
    {
        var node = GroupPicture.OfMember(m, member.State, member.IsUp);
        var offsets = member.Positions.Where(p => member.IsUp && p.Value >= 0).Select(p => OffsetName(p.Key, p.Value));
        var hasSession = (Group ?? StoredGroup)?.Members.ContainsKey(member.Id(member.IdCount)) ?? false;
        return node with
        {
            Memory = [.. node.Memory, .. GroupPicture.Blocks(offsets)],
            SessionLeft = hasSession ? 1 : member.State.Member is "" ? null : 0,
        };
    }

    private NodePicture DrawCoordinator()
    {
        var node = GroupPicture.OfCoordinator(_coordinator.State.Phase, Group);
        var stored = StoredGroup ?? Group.New(Name, 0);
        var generation = new Block(BlockKind.Epoch, GenerationName(stored.Generation));
        var offsets = stored.Offsets.Select(offset => OffsetName(offset.Key, offset.Value.Offset));
        var writes = GroupPicture.Blocks(Writes.Select(Contents), BlockKind.Entry);
        return node with
        {
            Memory = [.. node.Memory.ExceptBy(writes.Add(generation).Select(b => b.Text), b => b.Text), .. writes],
            Disk = [generation, .. GroupPicture.Blocks(offsets, BlockKind.Entry)],
        };
    }
}
