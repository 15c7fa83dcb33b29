using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Groups;

namespace Reference.Worlds.Running;

internal sealed partial class ClockedGroup
{
    private static readonly Coordinator Core = new(new(MinSessionTimeoutMs: 0, InitialDelayMs: 600));

    private CoordinatorState _coordinator = CoordinatorState.Start;

    /// <summary>The coordinator's log, compacted to the last generation and the last offset of each
    /// partition.</summary>
    private ImmutableArray<GroupRecord> _log = [];

    private Group? Current => _coordinator.Groups.GetValueOrDefault(Name);

    private long OffsetOf(int partition) => _log.OfType<OffsetRecord>()
        .FirstOrDefault(record => record.Partition.Partition == partition)?.Value?.Offset ?? 0;

    private void StartCoordinator()
    {
        var epoch = _coordinator.Epoch + 1;
        _coordinator = CoordinatorState.Start;
        Take(new Elected(epoch));
        Take(new RecordsRead(epoch, _log));
        Take(new LogRead(epoch, Now));
    }

    private void HandleAtCoordinator(object what)
    {
        switch (what)
        {
            case GroupRequest request: Take(request with { NowMs = Now }); break;
            case SessionDue due: Take(due with { NowMs = Now }); break;
            case RebalanceDue due: Take(due with { NowMs = Now }); break;
            case Append append:
                foreach (var record in append.Records) Store(record);
                Take(new Appended(append.Number, Now));
                break;
            case Errand.TakeOver:
                Restart(CoordinatorNode, "Another broker becomes the coordinator, and reads the group from the log.");
                break;
        }
    }

    private void Store(GroupRecord record)
    {
        var key = (record as OffsetRecord)?.Partition;
        _log = _log.RemoveAll(old => (old as OffsetRecord)?.Partition == key).Add(record);
        if (record is not OffsetRecord { Value.Offset: var offset, Partition.Partition: var p }) return;
        Note(CoordinatorNode, $"commits P{p}", MarkKind.Commit,
            $"Offset {offset} of P{p} is committed, so its next owner will go on from there.");
    }

    private void Take(GroupInput input)
    {
        var (before, group) = (_coordinator, Current);
        (_coordinator, var effects, _) = Core.Take(before, input);
        Check(CoordinatorState.StepInvariants, (before, _coordinator), CoordinatorNode);
        if (input is not (RecordsRead or LogRead) && Current is { } after) Narrate(group ?? Group.New(Name, 0), after);
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case Append: SetTimer(CoordinatorNode, effect, DiskMs); break;
                case SetSessionAlarm set:
                    SetTimer(CoordinatorNode, new SessionDue(Name, set.Member, 0), set.AtMs - Now);
                    break;
                case SetRebalanceAlarm set: SetTimer(CoordinatorNode, new RebalanceDue(Name, 0), set.AtMs - Now); break;
                case Answer answer:
                    var label = answer.Body is SyncAnswer { Error: GroupError.None } sync
                        ? Names(ConsumerProtocol.ReadAssignment(sync.Assignment) ?? []) : LabelOf(answer.Body);
                    Send(CoordinatorNode, (int)(answer.Token & 3), answer, label, isRoutine: label is "OK");
                    break;
            }
        }
    }

    private static string LabelOf(GroupAnswer answer) => answer switch
    {
        { Error: GroupError.RebalanceInProgress } => "“join again”",
        { Error: GroupError.IllegalGeneration } => "“wrong generation”",
        { Error: GroupError.UnknownMemberId } => "“unknown member”",
        { Error: not GroupError.None } => "“try again later”",
        JoinAnswer join => GroupText.GenerationName(join.Generation),
        _ => "OK",
    };

    private void Narrate(Group before, Group after)
    {
        foreach (var member in before.Members.Keys.Except(after.Members.Keys).Select(GroupText.MemberName))
            Note(CoordinatorNode, $"removes {member}", MarkKind.Change,
                $"The coordinator has heard nothing from {member}, and removes it.");
        if (after.Phase == before.Phase) return;
        if (after.Phase == GroupPhase.PreparingRebalance)
            Note(CoordinatorNode, "rebalances", MarkKind.Change, "A rebalance begins: all members must join.");
        if (after.Phase == GroupPhase.Stable)
            Note(CoordinatorNode, $"saves generation {after.Generation}", MarkKind.Change,
                $"Generation {after.Generation} gives the partitions to {Words.Count(after.Members.Count, "member")}.");
    }

    private NodePicture DrawCoordinator() => GroupPicture.OfCoordinator(_coordinator.Phase, Current) with
    {
        Memory = Current is { Generation: > 0 } group ? GroupPicture.Blocks([$"gen. {group.Generation}"]) : [],
        Disk = GroupPicture.Blocks(_log.OfType<OffsetRecord>().TakeLast(2)
            .Select(record => $"P{record.Partition.Partition}: {record.Value?.Offset}")),
    };
}
