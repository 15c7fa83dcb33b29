using static Reference.Worlds.Catalog.MembershipWorlds;
using static Reference.Worlds.Zoo.ZooBug;

namespace Reference.Worlds.Zoo;

public static partial class ZooBugs
{
    private static ZooBug[] Members() =>
    [
        new("R1", "ZAB-RECONF-2", "A server switches to new voters without a majority of the old.",
            [typeof(SwitchesAtOnce)], Growing, ByExplorer, "ZAB-INV-9") { HeadStart = 6 },
        new("R2", "ZAB-RECONF-1", "A server counts the old voters until it knows that a change is committed.",
            [typeof(AwaitsCommitOfMembers)], Twice, ByExplorer, DataLoss),
        new("R3", "ZAB-RECONF-3", "A leader begins a change of members before the last one is committed.",
            [typeof(OverlapsChanges)], Twice, ByExplorer, DataLoss),
        new("R4", "ZAB-RECONF-2", "A new leader finishes a change of members without the old voters.",
            [typeof(CompletesBeforeEstablished)], Shrinking, ByExplorer, DataLoss),
        new("R5", "ZAB-RECONF-1", "A snapshot lacks the members.",
            [typeof(SnapshotWithoutMembers)], WithSnapshot, ByExplorer, DataLoss) { HeadStart = 8 },
        new("R6", "ZAB-RECONF-6", "A server doesn't stand for election while its removal is uncommitted.",
            [typeof(RetiresBeforeCommit)], Heal, BySimulation, SlowRecovery) { StateCost = RecoveryCost },
        new("R7", "ZAB-RECONF-7", "A server doesn't vote until its own history makes it a voter.",
            [typeof(VotesOnlyAsMember)], Heal, BySimulation, SlowRecovery) { StateCost = RecoveryCost },
        new("R8", "ZAB-RECONF-8", "A joiner takes the servers in its own settings for the members.",
            [typeof(JoinerTrustsItsSettings)], Heal, BySimulation, "ZAB-INV-15"),
    ];
}
