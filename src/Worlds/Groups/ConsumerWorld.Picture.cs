using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Worlds.Nodes;
using static Reference.Checking.Importance;
using static Reference.Worlds.Groups.GroupText;

namespace Reference.Worlds.Groups;

internal sealed partial record ConsumerWorld : IPlayable<ConsumerWorld>
{
    [NotInFingerprint("it only listens while a step is described to a reader")]
    private StepReport? _report;

    [NotInFingerprint("text for people")]
    private Verdict? _verdict;

    /// <summary>The coordinator's number in pictures.</summary>
    private int Column => _members.Length + 1;

    public Picture Draw() => new([.. _members.Select((member, m) => GroupPicture.Of(m, member)), DrawCoordinator()], [])
    {
        Caption = "C is the group's coordinator, and P0 is partition 0. Messages arrive at once.",
    };

    public IEnumerable<Move> Offer()
    {
        var moves = new List<Move>();
        AddMoves(moves, isLimited: false);
        return moves.OrderBy(move => move.Kind is not (Store or Reconcile));
    }

    public ConsumerWorld? Play(Move move) => Offer().Contains(move) ? Take(move) : null;

    public Choice Describe(Move move)
    {
        var (node, lost) = (move.Owner + 1, _coordinator.Writes.Length - move.Detail);
        var (kind, text) = move.Kind switch
        {
            Act => (ChoiceKind.Act, $"Member {node} sends a heartbeat"),
            Reconcile => (ChoiceKind.Act, $"Member {node} gives up what it must"),
            Store => (ChoiceKind.Act, "The coordinator stores the changes in its log"),
            Tick => (ChoiceKind.Act, "A second passes"),
            LoseResponse => (ChoiceKind.OtherFault, $"Member {node} sends a heartbeat whose response will be lost"),
            FailWrite => (ChoiceKind.OtherFault, move.Detail == 0 ? "A write fails" : "A write seems to fail"),
            FailOver when lost == 0 => (ChoiceKind.Stop, "The coordinator stops, and moves to another broker"),
            FailOver => (ChoiceKind.CutPower,
                $"The coordinator loses power and {Words.Count(lost, "unfinished write")}, and moves"),
            Restart => (ChoiceKind.OtherFault, $"Member {node} shuts down, and starts again"),
            Die => (ChoiceKind.Stop, $"Member {node} stops running"),
            Hang => (ChoiceKind.OtherFault, $"The application of member {node} hangs"),
            _ => (ChoiceKind.Act, "The topic gets another partition"),
        };
        return new(kind, node, text);
    }

    public Verdict? Explain() => _verdict;

    public string Dump() => string.Concat(_members.Select((member, m) => $"{MemberName(m)}: '{member.Id}' {member}\n"))
        + GroupPicture.Dump([], _coordinator.State);

    public IEnumerable<RunEvent> Tell(ConsumerWorld before, Move move, int number)
    {
        var report = new StepReport(number);
        if (before.FirstAction(move) is var (verb, rest))
            report.Add(new(move.Owner + 1, verb, rest, High), before.Describe(move).IsFault);
        return report.Record(() => (before with { _report = report }).Take(move));
    }

    /// <summary>Returns null for a move that its consequences describe well enough.</summary>
    private (string Verb, string Words)? FirstAction(Move move) => move.Kind switch
    {
        Store => ("store", "the changes"),
        Tick => ("run", $"for {Seconds(TickMs)}"),
        LoseResponse => ("lose", "the next response"),
        FailWrite => ("fail", move.Detail == 0 ? "to store the changes" : "to learn that the changes are stored"),
        FailOver when move.Detail < _coordinator.Writes.Length => ("move", "and loses its last changes"),
        FailOver => ("move", "to another broker"),
        Restart => ("start", "again"),
        Die => ("stop", "running"),
        Hang => ("hang", "in its application"),
        Grow => ("learn", "of a new partition"),
        _ => null,
    };

    private void Narrate(GroupRequest request) =>
        _report?.Add(NodeAction.Message(MemberNode.SenderOf(request.Token) + 1, Column, RequestName(request), High));

    private void Narrate(CoordinatorState before, GroupInput input, Step<CoordinatorState, GroupEffect> step) =>
        _report?.AddReaction(Column, step, () => CoreWith(Rules.Correct).Take(before, input),
            taken => (input is Resigned or RecordsRead ? [] : Changes(NamesIn(before), NamesIn(taken.State)))
                .Concat(taken.Effects.Select(effect => ActionOf(input, effect)).OfType<NodeAction>()));

    private static List<string> NamesIn(CoordinatorState state) =>
        [.. state.Groups.Values.SelectMany(g => g.MemberIds).Select(MemberName)];

    private IEnumerable<NodeAction> Changes(List<string> before, List<string> after) =>
    [
        .. before.Except(after).Select(name => new NodeAction(Column, "remove", name, High)),
        .. after.Except(before).Select(name => new NodeAction(Column, "admit", name, Normal)),
    ];

    private NodeAction? ActionOf(GroupInput input, GroupEffect effect) => effect switch
    {
        Append when input is CommitRequested => new(Column, "accept", "the commit", Normal),
        Append => new(Column, "begin", "to store the changes", Detail),
        Answer { Token: <= Abandoned } e => new(Column, "answer", $"in vain with {AnswerName(e.Body)}", Normal),
        Answer e => NodeAction.Message(Column, MemberNode.SenderOf(e.Token) + 1, AnswerName(e.Body), High),
        _ => null,
    };

    private NodePicture DrawCoordinator()
    {
        var stored = _coordinator.Log.OfType<ConsumerRecord>()
            .Aggregate(new ConsumerGroup(Name), (group, record) => group.After(record.Key, record.Value));
        return GroupPicture.OfCoordinator(_coordinator.State.Phase, Group) with { Disk = GroupPicture.Blocks(stored) };
    }
}
