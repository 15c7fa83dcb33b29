using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using static Reference.Worlds.Groups.GroupText;

namespace Reference.Worlds.Groups;

/// <summary>Draws the members and the coordinator of a simulated consumer group.</summary>
internal static class GroupPicture
{
    public static NodePicture OfMember(int m, ConsumerState state, bool isUp)
    {
        if (!isUp) return new(MemberName(m), $"{m + 1}", NodeRole.Down, "is down");
        var texts = state.Owned.Select(partition => PartitionNames(partition));
        return new(MemberName(m), $"{m + 1}", NodeRole.Client, Status(state))
        {
            Memory = Blocks(state.Generation < 0 ? texts : texts.Prepend(GenerationName(state.Generation))),
        };
    }

    public static NodePicture Of(int m, GroupReader member) => member.IsDead
        ? new(MemberName(m), $"{m + 1}", NodeRole.Down, "is down")
        : new(MemberName(m), $"{m + 1}", NodeRole.Client, Status(member))
        {
            Memory = Blocks(GroupReader.In(member.Reads).Select(partition => $"P{partition}")
                .Concat(member.Epoch > 0 ? [$"epoch {member.Epoch}"] : [])),
        };

    public static NodePicture OfCoordinator(CoordinatorPhase phase, Group? group) =>
        new("the coordinator", "C", NodeRole.Leader, Status(phase, group))
        {
            Memory = group is null ? [] : group.Kind is ConsumerGroup consumers ? Blocks(consumers) : Blocks([
                GenerationName(group.Generation), .. group.Members.Keys.Select(MemberName),
                .. group.Pending.Keys.Select(PendingName)]),
        };

    public static ImmutableArray<Block> Blocks(IEnumerable<string> texts, BlockKind kind = BlockKind.Other) =>
        [.. texts.Distinct().Select(text => new Block(kind, text))];

    public static ImmutableArray<Block> Blocks(ConsumerGroup group) => Blocks(group.Assignments
        .Select(a => $"{a.Key.Split('.')[0]}: {NamesOf(a.Value.Assigned.Keys.Concat(a.Value.Revoking.Keys).Order())}")
        .Prepend($"epoch {group.Epoch}"));

    /// <summary>Returns the detailed state of a consumer group's members and coordinator as text.</summary>
    public static string Dump(IEnumerable<ConsumerState?> members, CoordinatorState coordinator) =>
        string.Join('\n', members.Select((state, m) => $"{MemberName(m)}: {(state is null ? "down" : Dump(state))}")
            .Append($"coordinator: {coordinator.Phase}, epoch {coordinator.Epoch}, {coordinator.Appends.Count} appends")
            .Concat(coordinator.Groups.Values.SelectMany(g => g.Kind is ConsumerGroup kind ? Dump(kind) : Dump(g))));

    private static string Dump(ConsumerState s) =>
        $"{s.Phase}, id '{s.Member}', generation {s.Generation}, owns {PartitionNames(s.Owned)}, "
        + $"polled at {s.PolledMs} ms, heartbeat at {s.LastHeartbeatMs} ms, response at {s.LastHeardMs} ms, "
        + $"must rejoin: {s.MustRejoin}, knows the coordinator: {s.KnowsCoordinator}";

    private static IEnumerable<string> Dump(Group g) =>
    [
        $"  group: {g.Phase} since {g.SinceMs} ms, generation {g.Generation}, leader '{g.Leader}'",
        .. g.Members.Values.Select(m => $"  id {m.Id}: session until {m.DeadlineMs} ms, waits: {m.IsWaiting}, "
            + PartitionNames(ConsumerProtocol.ReadAssignment(m.Assignment) ?? [])),
        .. g.Pending.Select(pending => $"  id {pending.Key}: pending until {pending.Value} ms"),
        .. g.Offsets.Select(offset => $"  committed: {OffsetName(offset.Key, offset.Value.Offset)}"),
    ];

    private static IEnumerable<string> Dump(ConsumerGroup g) =>
    [
        $"  group: {g.State}, epoch {g.Epoch}, targets of epoch {g.AssignmentEpoch}",
        .. g.Assignments.Select(a => $"  id {a.Key}: epoch {a.Value.Epoch}, has {NamesOf(a.Value.Assigned.Keys)}, "
            + $"revokes {NamesOf(a.Value.Revoking.Keys)}, target {NamesOf(g.TargetOf(a.Key))}"),
    ];

    private static string NamesOf(IEnumerable<TopicIdPartition> partitions) =>
        ShortNames(partitions.Select(partition => partition.Partition));

    private static string Status(GroupReader member) => member switch
    {
        { Hangs: true } => "hangs",
        { Epoch: <= 0 } => member.IsWaiting ? "waits to join" : "is outside the group",
        _ when member.Reads != member.Told => "must give up partitions",
        _ => $"owns {Words.Count(int.PopCount(member.Reads), "partition")}",
    };

    private static string Status(ConsumerState state) => state switch
    {
        { Phase: ConsumerPhase.Outside } => "is outside the group",
        { Phase: ConsumerPhase.Finding } => "seeks the coordinator",
        { Phase: ConsumerPhase.Releasing } => "gives up partitions",
        { Phase: ConsumerPhase.Joining } => "waits to join",
        { Phase: ConsumerPhase.Syncing } => "waits for partitions",
        { Phase: ConsumerPhase.Closed } => "is closed",
        { MustRejoin: true } => "must join again",
        _ => $"owns {Words.Count(state.Owned.Count, "partition")}",
    };

    private static string Status(CoordinatorPhase phase, Group? group) => (phase, group?.Phase) switch
    {
        (CoordinatorPhase.Idle, _) => "serves no group",
        (CoordinatorPhase.Loading, _) => "reads its log",
        _ when group?.Kind is ConsumerGroup { Members.Count: > 0 } g =>
            g.State == "Stable" ? $"serves {Words.Count(g.Members.Count, "member")}" : "moves partitions",
        (_, GroupPhase.PreparingRebalance) => "waits for all to join",
        (_, GroupPhase.CompletingRebalance) => "completes a rebalance",
        (_, GroupPhase.Stable) => $"serves {Words.Count(group!.Members.Count, "member")}",
        _ => "serves no members",
    };
}
