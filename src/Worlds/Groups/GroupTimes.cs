using Reference.Replication.Groups;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Groups;

internal static class GroupTimes
{
    /// <summary>Changes every time in a simulated group, so that equal situations are one state.</summary>
    public static CoordinatorState WithTimes(this CoordinatorState state, Func<long, long> change)
    {
        if (!state.Groups.TryGetValue(MemberNode.GroupName, out var group)) return state;
        var (members, pending) = (group.Members, group.Pending);
        foreach (var (id, member) in group.Members)
            if (change(member.DeadlineMs) is var deadlineMs && deadlineMs != member.DeadlineMs)
                members = members.SetItem(id, member with { DeadlineMs = deadlineMs });
        foreach (var (id, untilMs) in group.Pending) pending = pending.SetItem(id, change(untilMs));
        return state.With(group with
        {
            SinceMs = change(group.SinceMs),
            RebalanceDueMs = change(group.RebalanceDueMs),
            InitialUntilMs = group.InitialUntilMs is { } initialMs ? change(initialMs) : null,
            Members = members,
            Pending = pending,
        });
    }
}
