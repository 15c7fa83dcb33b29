using Reference.Worlds.Ensembles;
using Reference.Zab;
using static Reference.Worlds.Ensembles.EnsembleWorlds;

namespace Reference.Worlds.Catalog;

/// <summary>The simulated ensembles with reconfig, for random runs and for the search for known bugs.</summary>
internal static class MembershipWorlds
{
    public static WorldEntry Walk => Entries.Ensemble("reconfig",
        new ZabSetup(5, Crashes: 2, Breaks: 2, Proposals: 6, Snapshots: 2, s => new(s)) { LostDisks = 1 }
            .Changing(founders: 3, [1, 2, 3], [3, 4, 5], [1, 2, 3, 4, 5], [4], [1, 2]));

    /// <summary>Checks that an ensemble recovers from faults during reconfigs. No disk is lost here, because an
    /// ensemble of two voters can't recover from that.</summary>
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

    public static WorldEntry Growing => Entries.Ensemble("reconfig-1-to-3",
        Oracle(rounds: 2, breaks: 0, proposals: 1).Changing(founders: 1, [[1, 2, 3]]));

    public static WorldEntry Shrinking => Entries.Ensemble("reconfig-3-to-1",
        Oracle(rounds: 2, crashes: 0, breaks: 0, proposals: 1).Changing(founders: 3, [[1]]));

    public static WorldEntry Twice => Entries.Ensemble("reconfig-twice",
        Oracle(rounds: 1, crashes: 0, breaks: 0).Changing(founders: 1, [2], [3]));

    public static WorldEntry WithSnapshot => Entries.Ensemble("reconfig-snapshot",
        Oracle(servers: 2, rounds: 2, crashes: 0, breaks: 0, proposals: 3, snapshots: 1).Changing(founders: 1, [[2]]));
}
