using static Reference.Worlds.Catalog.ConsumerWorlds;
using static Reference.Worlds.Groups.MemberKind;
using static Reference.Worlds.Zoo.ZooBug;

namespace Reference.Worlds.Zoo;

public static partial class ZooBugs
{
    private static ZooBug[] Consumers() =>
    [
        new("E28", "GROUP-CONSUMER-6", "A member with a regular expression isn't told its partitions a second time.",
            [typeof(LostResponseNotRepeated)],
            Entry("consumers-regex", new(Dynamic, Dynamic) { ByRegex = true, LostResponses = 1 }), ByExplorer,
            "GROUP-LIVE-3"),
        new("E29", "GROUP-CONSUMER-2", "The coordinator fences a known member that joins again.",
            [typeof(FencesRejoiningMember)],
            WithoutRecovery("consumers-failover", new(Dynamic) { Ticks = 2, Failovers = 1, NewPartitions = 1 }),
            ByExplorer, "GROUP-INV-17"),
        new("E30", "GROUP-CONSUMER-2", "A full group refuses a static member that has restarted.",
            [typeof(FullGroupRefusesRestart)], WithoutRecovery("consumers-full", new(Static, Static) { Restarts = 1 }),
            ByExplorer, "GROUP-INV-17"),
        new("E31", "GROUP-CONSUMER-10", "The coordinator refuses a commit because the member's epoch has just risen.",
            [typeof(CommitNeedsLatestEpoch)], WithoutRecovery("consumers-2", new(Dynamic, Dynamic)), ByExplorer,
            "GROUP-INV-15"),
    ];
}
