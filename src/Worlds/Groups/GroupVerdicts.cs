using Reference.Checking;
using Reference.Checking.Observed;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using static Reference.Worlds.Groups.GroupText;

namespace Reference.Worlds.Groups;

/// <summary>Explains invariant violations in a consumer group. The methods identify each group member by its zero-based
/// index.</summary>
/// <param name="coordinator">The number of the coordinator's node in the picture.</param>
internal sealed class GroupVerdicts(int coordinator)
{
    /// <summary>Explains the violation of an invariant about the group coordinator's state.</summary>
    public Verdict Of(Invariant<CoordinatorState> invariant, Group group) =>
        invariant.Rule == CoordinatorState.LeaderIsAMember.Rule ? NoLeader(group) : ListedTwice(group);

    public Verdict OffsetWentBack(TopicPartition partition, long before, long after) => new(
        "A committed offset goes back.",
        new($"The group had committed offset {before} of {PartitionNames(partition)}.",
            "So the group had processed all records before this offset.", coordinator, OffsetName(partition, before)),
        new($"Yet the committed offset is now {after}.",
            "The next owner of the partition will process records again.", coordinator, OffsetName(partition, after)));

    public Verdict OffsetForgotten(int m, TopicPartition partition, long acknowledged, long returned) => new(
        "A committed offset is forgotten.",
        new($"Offset {acknowledged} of {PartitionNames(partition)} is committed.",
            "A coordinator has confirmed the commit.", coordinator, OffsetName(partition, acknowledged)),
        new($"Yet {MemberName(m)} starts to read at offset {returned}.",
            "The coordinator's response lacked the commit, so the member will process records again.", m + 1,
            OffsetName(partition, returned)));

    /// <summary>Returns a verdict if two members own a partition in the same generation.</summary>
    /// <param name="owner">Returns the state of a member, or null if it doesn't count as an owner.</param>
    public static Verdict? OfOwners(int members, Func<int, ConsumerState?> owner)
    {
        var seen = SeenGroup.None;
        for (var m = 0; m < members; m++)
            foreach (var partition in owner(m) is { Generation: >= 0 } state ? state.Owned : [])
            {
                var (generation, name, earlier) = (owner(m)!.Generation, $"{partition}", seen.Owners);
                seen = seen.Assign($"{m}", generation, name, out var violation);
                if (violation is not null)
                    return TwoOwners(int.Parse(earlier[(name, generation)], null), m, generation, partition);
            }
        return null;
    }

    private static Verdict TwoOwners(int one, int other, int generation, TopicPartition partition) => new(
        "Two members own the same partition.",
        new($"Member {one + 1} owns {PartitionNames(partition)} in generation {generation}.",
            "In one generation, a partition may have only one owner.", one + 1, PartitionNames(partition)),
        new($"Yet {MemberName(other)} owns this partition in the same generation.",
            "Both members will process the same records.", other + 1, PartitionNames(partition)));

    public Verdict HealthyMemberRemoved(int m, ConsumerState member) => new(
        "A healthy member is removed from its group.",
        new($"Member {m + 1} is running, and {LastPoll(member)}.", PollLimit, m + 1),
        new($"Yet the coordinator has removed {MemberName(m)}.",
            "The group must now divide its partitions again.", coordinator, MemberName(m)));

    public static Verdict StalledOwner(int m, ConsumerState member) => new(
        "A member that doesn't work keeps its partitions.",
        new($"Member {m + 1} {LastPoll(member)}.", PollLimit, m + 1),
        new($"Yet {MemberName(m)} still owns {PartitionNames(member.Owned)}.",
            "No other member may take over, so new records stay unread.", m + 1, PartitionNames(member.Owned.Min)));

    public Verdict StaleHeartbeat(int m, int sent, int current) => new(
        "A member doesn't learn that it missed a rebalance.",
        new($"The group is in generation {current}.", "Each generation divides the partitions anew.", coordinator,
            GenerationName(current)),
        new($"Yet the coordinator accepts a heartbeat for generation {sent}.",
            $"So {MemberName(m)} keeps the partitions of that generation.", m + 1, GenerationName(sent)));

    public Verdict EndlessRebalance(Group group, long longestMs) => new(
        "A rebalance doesn't end.",
        new($"A rebalance may take at most {Seconds(longestMs)}.",
            "After this time, the coordinator must go on without the missing members."),
        new($"Yet this rebalance began {Ago(group.SinceMs)}.",
            $"The coordinator still waits for {Words.List(Missing(group).Select(MemberName), "the rebalance to end")}.",
            coordinator, group.Pending.Keys.Select(PendingName).FirstOrDefault()));

    private static string PollLimit =>
        $"A member may take up to {Seconds(TimedGroupSetup.MaxPollMs)} between two polls for records.";

    private static IEnumerable<string> Missing(Group group) =>
        group.Members.Values.Where(m => !m.IsWaiting).Select(m => m.Id).Concat(group.Pending.Keys);

    private Verdict NoLeader(Group group) => new(
        "A generation has no leader.",
        new($"Generation {group.Generation} has begun.", "One member must lead it, and divide the partitions.",
            coordinator, GenerationName(group.Generation)),
        new("Yet no member of the group is its leader.",
            $"The group has {Words.List(group.Members.Keys.Select(MemberName), "no members")}.", coordinator));

    private Verdict ListedTwice(Group group)
    {
        var copies = group.Members.Values.GroupBy(m => m.Instance).First(same => same.Count() > 1);
        var name = MemberName(copies.First().Id);
        return new("A static member is in its group twice.",
            new($"{Words.Capital(name)} is static.", "When a static member joins again, it replaces its old entry."),
            new($"Yet the coordinator has {copies.Count()} entries for {name}.", "", coordinator, name));
    }
}
