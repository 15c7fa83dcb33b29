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

    /// <summary>Server 1 is the only voter, and a leader may add the two others or hand over to them.</summary>
    public static WorldEntry Growing(int crashes, int proposals, int rounds, int snapshots = 0) =>
        Entries.Ensemble($"reconfig-{crashes}.{proposals}.{snapshots}-{rounds}",
            EnsembleWorlds.Oracle(null, 3, rounds, crashes, breaks: 0, proposals, snapshots)
                .Changing(founders: 1, [1, 2, 3], [2, 3]));
}
