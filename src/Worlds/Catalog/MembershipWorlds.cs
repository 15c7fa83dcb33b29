using Reference.Worlds.Ensembles;
using Reference.Zab;

namespace Reference.Worlds.Catalog;

/// <summary>The ensembles whose members change, for random runs and for the zoo.</summary>
internal static class MembershipWorlds
{
    public static WorldEntry Walk => Entries.Ensemble("reconfig",
        new ZabSetup(5, Crashes: 2, Breaks: 2, Proposals: 6, Snapshots: 2, s => new(s)) { LostDisks = 1 }
            .Changing(founders: 3, [1, 2, 3], [3, 4, 5], [1, 2, 3, 4, 5], [4], [1, 2]));

    /// <summary>No disk is lost here, because two voters don't recover from that.</summary>
    public static WorldEntry Heal
    {
        get
        {
            var limits = new ZabSetup(3, Crashes: 2, Breaks: 2, Proposals: 4, Snapshots: 1, s => new(s))
                .Changing(founders: 1, [1, 2, 3], [2, 3], [3], [1]);
            return WorldEntry.Of("reconfig-heal", Areas.Zab, () => $"recovery of {LimitsText.Of(limits)}", 3,
                v => new HealWorld(
                    ZabWorld.Start(limits with { Rules = Entries.PeerFactory(v), Invariants = v.Invariants }), 2),
                typeof(Peer));
        }
    }

    public static WorldEntry Growing => Oracle("1-to-3", rounds: 2, crashes: 1, 1, founders: 1, [[1, 2, 3]]);

    public static WorldEntry Shrinking => Oracle("3-to-1", rounds: 2, crashes: 0, 1, founders: 3, [[1]]);

    public static WorldEntry Twice => Oracle("twice", rounds: 1, crashes: 0, 2, founders: 1, [[2], [3]]);

    public static WorldEntry WithSnapshot =>
        Oracle("snapshot", rounds: 1, crashes: 0, 2, founders: 1, [[2]], snapshots: 1);

    private static WorldEntry Oracle(
        string name, int rounds, int crashes, int proposals, int founders, int[][] voters, int snapshots = 0) =>
        Entries.Ensemble($"reconfig-{name}",
            EnsembleWorlds.Oracle(null, 3, rounds, crashes, 0, proposals, snapshots).Changing(founders, voters));
}
