using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Groups;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Running;

internal sealed partial class ClockedGroup
{
    private CoordinatorNode _coordinator = new(new Coordinator(new(MinSessionTimeoutMs: 0, InitialDelayMs: 600)));

    private Group? Current => _coordinator.State.Groups.GetValueOrDefault(Name);

    private long OffsetOf(string group, int partition) => _coordinator.Log.OfType<OffsetRecord>()
        .LastOrDefault(record => record.Group == group && record.Partition.Partition == partition)?.Value?.Offset ?? 0;

    /// <summary>Moves the node's new alarms to the cluster's clock.</summary>
    private void Become(CoordinatorNode next)
    {
        foreach (var alarm in next.Alarms) SetTimer(Broker, alarm with { AtMs = 0 }, alarm.AtMs - Now);
        _coordinator = next with { Alarms = [] };
    }

    private void HandleAtCoordinator(object what)
    {
        switch (what)
        {
            case GroupRequest request: Take(request with { NowMs = Now }); break;
            case GroupAlarm alarm: Take(alarm.Ring(Now)); break;
            case Append append:
                foreach (var record in append.Records) Store(record);
                Take(new Appended(append.Number, Now));
                break;
            case Errand.TakeOver:
                Restart(Broker, "Another broker becomes the coordinator, and reads the group from the log.");
                break;
        }
    }

    private void Store(GroupRecord record)
    {
        _coordinator = _coordinator.Storing(record).Compacted();

        // Otherwise the log would keep a tombstone for each member that there ever was.
        _coordinator = _coordinator with { Log = _coordinator.Log.RemoveAll(r => r is ConsumerRecord { Value: null }) };
        if (record is not OffsetRecord { Value.Offset: var offset, Partition.Partition: var p }) return;
        Note(Broker, $"commits P{p}", MarkKind.Commit,
            $"Offset {offset} of P{p} is committed, so its next owner will go on from there.");
    }

    private void Take(GroupInput input)
    {
        var (before, (next, _, writes, answers)) = (Current, _coordinator.Take(input));
        Check(CoordinatorState.StepInvariants, (_coordinator.State, next.State), Broker);
        var known = Readers?.Members.Keys ?? [];
        Become(next);
        foreach (var id in known.Except(Readers?.Members.Keys ?? [])) NoteRemoval(NameOf(NodeOf(id)));
        if (Current is { } after) Narrate(before ?? Group.New(Name, 0), after);
        foreach (var write in writes) SetTimer(Broker, write, DiskMs);
        foreach (var answer in answers)
        {
            var label = LabelOf(answer.Body);
            Send(Broker, MemberNode.SenderOf(answer.Token) + 1, answer, label, isRoutine: label is "OK");
        }
    }

    private static string LabelOf(GroupAnswer answer) => answer switch
    {
        { Error: GroupError.RebalanceInProgress } => "“join again”",
        { Error: GroupError.IllegalGeneration } => "“wrong generation”",
        { Error: GroupError.UnknownMemberId } => "“unknown member”",
        { Error: not GroupError.None } => "“try again later”",
        ConsumerHeartbeatAnswer { Assigned: not null } => GroupText.AnswerName(answer),
        JoinAnswer join => GroupText.GenerationName(join.Generation),
        SyncAnswer sync => Names(ConsumerProtocol.ReadAssignment(sync.Assignment) ?? []),
        _ => "OK",
    };

    private void Narrate(Group before, Group after)
    {
        foreach (var member in before.Members.Keys.Except(after.Members.Keys).Select(GroupText.MemberName))
            NoteRemoval(member);
        if (after.Phase == before.Phase) return;
        if (after.Phase == GroupPhase.PreparingRebalance)
            Note(Broker, "rebalances", MarkKind.Change, "A rebalance begins: all members must join.");
        if (after.Phase == GroupPhase.Stable)
            Note(Broker, $"saves generation {after.Generation}", MarkKind.Change,
                $"Generation {after.Generation} gives the partitions to {Words.Count(after.Members.Count, "member")}.");
    }

    private void NoteRemoval(string member) => Note(Broker, $"removes {member}", MarkKind.Change,
        $"The coordinator has heard nothing from {member}, and removes it.");

    private NodePicture DrawCoordinator()
    {
        var node = GroupPicture.OfCoordinator(_coordinator.State.Phase, Current);
        string[] generation = Current is { Generation: > 0 } group ? [$"gen. {group.Generation}"] : [];
        return node with
        {
            Status = HasTwoGroups ? "serves two groups" : node.Status,
            Memory = GroupPicture.Blocks(Readers is null ? generation : [.. generation, $"epoch {Readers.Epoch}"]),
            Disk = GroupPicture.Blocks(_coordinator.Log.OfType<OffsetRecord>().TakeLast(HasTwoGroups ? 0 : 2)
                .Select(record => $"P{record.Partition.Partition}: {record.Value?.Offset}")),
        };
    }
}
