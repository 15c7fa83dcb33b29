using Reference.Checking;
using Reference.Replication.Groups;

namespace Reference.Worlds.Groups;

/// <summary>Creates the settings of simulated consumer groups.</summary>
public static class GroupWorlds
{
    /// <summary>Returns the settings for a consumer group simulation without a clock. The group's coordinator may move
    /// from one broker to another.</summary>
    public static GroupSetup Group(Coordinator? rules = null, ImmutableArray<string> checkedIds = default,
        int members = 3, int partitions = 2, int generations = 2, int commits = 2, int crashes = 1, int failovers = 1,
        int stalls = 1) =>
        new(members, partitions, generations, commits, crashes, failovers, stalls,
            rules ?? new Coordinator(new(InitialDelayMs: 0)))
        {
            CheckedIds = checkedIds.IsDefault ? [] : checkedIds,
        };

    /// <summary>Returns the settings for a consumer group simulation that models the passage of time. The coordinator
    /// never fails in this simulation.</summary>
    public static TimedGroupSetup TimedGroup(Rules? rules = null, ImmutableArray<string> checkedIds = default,
        bool isStatic = false, int members = 2, int generations = 3, int crashes = 1) =>
        new(rules ?? Rules.Correct, members, generations, crashes, isStatic)
        {
            CheckedIds = checkedIds.IsDefault ? [] : checkedIds,
        };
}
