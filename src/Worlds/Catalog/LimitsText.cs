using Reference.Worlds.Clusters;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Groups;
using Reference.Worlds.Partitions;
using static Reference.Checking.Words;

namespace Reference.Worlds.Catalog;

/// <summary>Describes the size and the limits of a simulation in one line.</summary>
internal static class LimitsText
{
    public static string Of(ZabSetup s) => $"{Kind(s.Scope)}: {s.Servers} servers" + AtMost(
        (s.Scope == ZabScope.Detailed ? 0 : s.Rounds, s.Scope == ZabScope.Oracle ? "epoch" : "election round"),
        (s.Proposals, s.AllowsChanges ? "request" : "write"), (s.Snapshots, "snapshot"), (s.Crashes, "power failure"),
        (ZabMoves.IsReducedOracle(s) ? 0 : s.Breaks, "broken connection"),
        (s.LostDisks, s.RestoresDisks ? "restored disk" : "emptied disk"))
        + (s.AllowsChanges
            ? $"; the voters {Set(s.Members)} can become {string.Join(" or ", s.Changes.Select(Set))}" : "");

    public static string Of(IsrSetup s) => $"a partition whose leaders the simulation chooses: {Replicas(s)}" + AtMost(
        (s.Epochs, "leader epoch"), (s.Records, "record"), Crashes(s), (s.Shrinks, "ISR reduction"),
        (s.Expands, "ISR expansion"));

    public static string Of(ClusterSetup s) =>
        $"a partition with {Count(s.Controllers, "possible controller")}: {Replicas(s.Partition)}" + AtMost(
            (s.Partition.Records, "record"), Crashes(s.Partition), (s.Expiries, "expired session"),
            (s.Breaks, "broken connection"), (s.Deletions, "deleted topic"),
            (s.ControllerRemovals, "forced controller election"),
            (s.Forgeries, "forged request"), (s.DiskLosses, s.HasOldDisks ? "old disk" : "damaged disk"),
            (s.Reassignments, "reassignment"));

    public static string Of(GroupSetup s) =>
        $"a consumer group: {s.Members} members, {Count(s.Partitions, "partition")}" + AtMost(
            (s.Generations, "generation"), (s.Commits, "commit"), (s.Crashes, "killed member"),
            (s.Failovers, "new coordinator"), (s.Stalls, "slow member"));

    private static string Set(IEnumerable<Zab.NodeId> servers) => $"{{{string.Join(',', servers)}}}";

    private static string Kind(ZabScope scope) => scope switch
    {
        ZabScope.Detailed => "ZAB with elections and heartbeats",
        ZabScope.Full => "ZAB with elections",
        ZabScope.Election => "only the election of ZAB",
        _ => "ZAB with leaders that the simulation chooses",
    };

    private static string Replicas(IsrSetup s) => $"{Count(s.Brokers, "replica")}, min.insync.replicas={s.MinInSync}";

    private static (int, string) Crashes(IsrSetup s) => (s.Crashes, s.OnlyKills ? "killed broker" : "power failure");

    private static string AtMost(params (int Max, string Noun)[] limits) =>
        limits.Where(l => l.Max > 0).Select(l => Count(l.Max, l.Noun)).ToList() is [_, ..] some
            ? $", at most {List(some)}"
            : "";
}
