using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Nodes;
using static Reference.Checking.Importance;
using static Reference.Worlds.Groups.GroupText;

namespace Reference.Worlds.Groups;

/// <summary>Says what the members and the coordinator of a simulated consumer group do in one step.</summary>
/// <param name="report">The report to which this class adds a description of each action.</param>
/// <param name="members">The members after the step. An answer to one that is down isn't shown.</param>
/// <param name="correct">The coordinator without an injected bug.</param>
internal sealed class GroupNarrator(StepReport report, ImmutableArray<MemberNode> members, Coordinator correct)
{
    private int Column => members.Length + 1;

    public void Add(MemberNode before, ConsumerInput input, Step<ConsumerState, ConsumerEffect> step)
    {
        var node = before.Setup.Index + 1;
        report.AddReaction(node, step, () => new GroupConsumer(before.Setup.Settings).Take(before.State, input),
            taken => taken.Effects.Select(effect => Describe(node, effect)).OfType<NodeAction>());
    }

    public void Add(CoordinatorNode before, GroupInput input, Step<CoordinatorState, GroupEffect> step)
    {
        report.AddReaction(Column, Shown(step), () => Shown(correct.Take(before.State, input)),
            taken => input is RecordsRead ? [] : Changes(GroupIn(before.State), GroupIn(taken.State))
                .Concat(taken.Effects.Select(effect => Describe(input, effect)).OfType<NodeAction>()));

        Step<CoordinatorState, GroupEffect> Shown(Step<CoordinatorState, GroupEffect> s) =>
            before.Keeps != KeptAlarms.None ? s
                : new(s.State.WithTimes(_ => 0), s.Effects.RemoveAll(e => e is SetSessionAlarm or SetRebalanceAlarm));
    }

    private static Group GroupIn(CoordinatorState state) => state.Groups.Values.FirstOrDefault() ?? Group.New("", 0);

    private NodeAction? Describe(int member, ConsumerEffect effect) => effect switch
    {
        SendJoin => NodeAction.Message(member, Column, "JOIN", High),
        SendSync => NodeAction.Message(member, Column, "SYNC", Detail),
        SendHeartbeat => NodeAction.Message(member, Column, "HEARTBEAT", Normal),
        SendLeave => NodeAction.Message(member, Column, "LEAVE", High),
        Revoke e => new(member, "give", $"up {PartitionNames(e.Partitions)}", Low),
        Lose e => new(member, "give", $"up {PartitionNames(e.Partitions)}", High),
        Assign e => new(member, "get", PartitionNames(e.Partitions), High),
        Fail => new(member, "stop", "with an error", High),
        FindCoordinator => new(member, "look", "for the coordinator", Hidden),
        _ => null,
    };

    private IEnumerable<NodeAction> Changes(Group before, Group after)
    {
        foreach (var id in before.Members.Keys.Except(after.Members.Keys))
            yield return new(Column, "remove", MemberName(id), High);
        foreach (var id in before.Pending.Keys.Except(after.Pending.Keys).Except(after.Members.Keys))
            yield return new(Column, "give", $"up on {MemberName(id)}", High);
        if (after.Generation != before.Generation)
            yield return new(Column, "begin", GenerationName(after.Generation), Normal);
        else if (after.Phase != before.Phase && after.Phase == GroupPhase.PreparingRebalance)
            yield return new(Column, "begin", "a rebalance", Normal);
    }

    private NodeAction? Describe(GroupInput input, GroupEffect effect) => effect switch
    {
        Append e when input is CommitRequested => new(Column, "accept", Contents(e), Normal),
        Append e => new(Column, "write", Contents(e), Detail),
        Answer e when MemberNode.SenderOf(e.Token) is >= 0 and var m && members[m].IsUp =>
            NodeAction.Message(Column, m + 1, AnswerName(e.Body), ImportanceOf(input, e.Body)),
        SetSessionAlarm e => new(Column, "set", $"a timer for {MemberName(e.Member)}", Hidden),
        SetRebalanceAlarm => new(Column, "set", "the rebalance timer", Hidden),
        _ => null,
    };

    private static Importance ImportanceOf(GroupInput input, GroupAnswer answer) => answer switch
    {
        { Error: GroupError.MemberIdRequired } => Detail,
        { Error: not GroupError.None } or OffsetsAnswer => Normal,
        JoinAnswer or SyncAnswer => Detail,
        _ => input is Appended ? Normal : Detail,
    };
}
