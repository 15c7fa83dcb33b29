using Reference.Checking;
using static Reference.Worlds.Clusters.ClusterWorlds;

namespace Reference.Worlds.Clusters;

/// <summary>The clusters in which an operator moves the partition.</summary>
internal static class MoveWorlds
{
    /// <summary>One replica moves to another broker, while the controller changes.</summary>
    public static ClusterSetup Failover(Rules? rules = null, int records = 1) =>
        Cluster(rules, brokers: 2, minInSync: 1, records: records, expiries: 0, crashes: 0)
            .Moving(from: [1], to: [2]) with
        {
            ControllerRemovals = 1,
        };

    /// <summary>One replica moves to another broker, while either is killed. The first is the controller.</summary>
    public static ClusterSetup Kill(Rules? rules = null) =>
        Cluster(rules, brokers: 2, minInSync: 1, expiries: 0, onlyKills: true).Moving(from: [1], to: [2]);

    /// <summary>The operator may cancel after the origin was killed, and the added replica has taken over.</summary>
    public static ClusterSetup Cancel(Rules? rules = null) =>
        Cluster(rules, brokers: 2, controllers: 1, minInSync: 1, expiries: 0, onlyKills: true)
            .Moving(from: [2], to: [1], requests: 2);

    /// <summary>A request may replace or cancel a move that the znode asks for, while the controller changes.</summary>
    public static ClusterSetup Znode(Rules? rules = null) =>
        Cluster(rules, brokers: 2, controllers: 1, minInSync: 1, records: 0, expiries: 0, crashes: 0)
            .Moving(from: [1], to: [2], requests: 2) with
        {
            ControllerRemovals = 1,
            ReassignsByZnode = true,
        };

    /// <summary>The leader of two replicas is drained, and one broker loses power.</summary>
    public static ClusterSetup Drain(Rules? rules = null, int crashes = 1) =>
        Cluster(rules, expiries: 0, crashes: crashes).Moving(from: [1, 2], to: [2, 3]);
}
