namespace Reference.Replication.Groups;

/// <summary>The conditions that a consumer group must eventually meet after all faults have stopped.</summary>
public static class GroupProgress
{
    [Rule("GROUP-LIVE-1")]
    public static readonly ProgressProperty<(Group? Group, IEnumerable<string> Alive)> DeadMembersAreRemoved =
        new("GROUP-LIVE-1", "the coordinator removes a dead member from its group, even after a change of coordinator",
            p => p.Group is not { } group || !group.Members.Keys.Concat(group.Pending.Keys).Except(p.Alive).Any());

    /// <summary>Requires that a consumer group eventually reads all partitions. Every running member must finish
    /// joining the group, and every partition must get an owner.</summary>
    [Rule("GROUP-LIVE-2")]
    public static readonly ProgressProperty<(IReadOnlyList<int?> Shares, int Partitions)> PartitionsGetOwners =
        new("GROUP-LIVE-2", "all members that keep polling join the same generation, and together read all partitions",
            // A share is the number of partitions that a running member owns, or null while the member is joining.
            p => p.Shares.Count == 0 || (!p.Shares.Contains(null) && p.Shares.Sum() == p.Partitions));
}
