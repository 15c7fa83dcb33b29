using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using static Reference.Checking.Importance;
using static Reference.Worlds.Groups.GroupText;

namespace Reference.Worlds.Groups;

/// <summary>Says what the members and the coordinator of a simulated consumer group do in one step.</summary>
/// <param name="report">The report to which this class adds a description of each action.</param>
/// <param name="coordinator">The number of the coordinator's node in the picture.</param>
/// <param name="senderOf">Maps a request's id to the number of the node that sent the request, or to 0 if the sender
/// has crashed since then.</param>
internal sealed class GroupNarrator(StepReport report, int coordinator, Func<long, int> senderOf)
{
    /// <summary>Describes a group member's reaction to an input, and adds the description to the report of the
    /// simulated run.</summary>
    public void Add(int m, ConsumerState before, ConsumerInput input, Step<ConsumerState, ConsumerEffect> step,
        GroupConsumer correct) =>
        report.AddReaction(m + 1, step, () => correct.Take(before, input),
            taken => taken.Effects.Select(effect => Describe(m + 1, effect)).OfType<NodeAction>());

    /// <summary>Describes how the coordinator reacted to an input. The description is added to the report of the
    /// current simulation step.</summary>
    public void Add(CoordinatorState before, GroupInput input, Step<CoordinatorState, GroupEffect> step,
        Func<Step<CoordinatorState, GroupEffect>> takeCorrectly) =>
        report.AddReaction(coordinator, step, takeCorrectly, taken => input is RecordsRead ? []
            : Changes(GroupIn(before), GroupIn(taken.State))
                .Concat(taken.Effects.Select(effect => Describe(input, effect)).OfType<NodeAction>()));

    private static Group GroupIn(CoordinatorState state) => state.Groups.Values.FirstOrDefault() ?? Group.New("", 0);

    private NodeAction? Describe(int member, ConsumerEffect effect) => effect switch
    {
        SendJoin => NodeAction.Message(member, coordinator, "JOIN", High),
        SendSync => NodeAction.Message(member, coordinator, "SYNC", Detail),
        SendHeartbeat => NodeAction.Message(member, coordinator, "HEARTBEAT", Normal),
        SendLeave => NodeAction.Message(member, coordinator, "LEAVE", High),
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
            yield return new(coordinator, "remove", MemberName(id), High);
        foreach (var id in before.Pending.Keys.Except(after.Pending.Keys).Except(after.Members.Keys))
            yield return new(coordinator, "give", $"up on {MemberName(id)}", High);
        if (after.Generation != before.Generation)
            yield return new(coordinator, "begin", GenerationName(after.Generation), Normal);
        else if (after.Phase != before.Phase && after.Phase == GroupPhase.PreparingRebalance)
            yield return new(coordinator, "begin", "a rebalance", Normal);
    }

    private NodeAction? Describe(GroupInput input, GroupEffect effect) => effect switch
    {
        Append e when input is CommitRequested => new(coordinator, "accept", Contents(e), Normal),
        Append e => new(coordinator, "write", Contents(e), Detail),
        Answer e when senderOf(e.Token) is > 0 and var member =>
            NodeAction.Message(coordinator, member, Text(e.Body), ImportanceOf(input, e.Body)),
        SetSessionAlarm e => new(coordinator, "set", $"a timer for {MemberName(e.Member)}", Hidden),
        SetRebalanceAlarm => new(coordinator, "set", "the rebalance timer", Hidden),
        _ => null,
    };

    private static Importance ImportanceOf(GroupInput input, GroupAnswer answer) => answer switch
    {
        { Error: GroupError.MemberIdRequired } => Detail,
        { Error: not GroupError.None } or OffsetsAnswer => Normal,
        JoinAnswer or SyncAnswer => Detail,
        _ => input is Appended ? Normal : Detail,
    };

    private static string Text(GroupAnswer answer) => answer switch
    {
        { Error: GroupError.MemberIdRequired } => "a member id",
        { Error: GroupError.RebalanceInProgress } => "“join again”",
        { Error: GroupError.LoadInProgress } => "“try again later”",
        { Error: GroupError.IllegalGeneration } => "“wrong generation”",
        { Error: GroupError.UnknownMemberId } => "“unknown member”",
        { Error: not GroupError.None } => $"the error {answer.Error}",
        JoinAnswer join => GenerationName(join.Generation),
        SyncAnswer sync => PartitionNames(ConsumerProtocol.ReadAssignment(sync.Assignment) ?? []),
        OffsetsAnswer fetched when fetched.Offsets.All(o => o.Offset is null) => "“nothing is committed”",
        OffsetsAnswer fetched =>
            string.Join(", ", fetched.Offsets.Select(o => OffsetName(o.Partition, o.Offset?.Offset ?? 0))),
        _ => "OK",
    };
}
