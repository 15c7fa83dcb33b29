using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Clusters;

/// <summary>Creates the settings of simulated Kafka clusters.</summary>
public static class ClusterWorlds
{
    /// <summary>Returns the settings of a simulated Kafka cluster with one partition. Each broker has a replica, and
    /// some brokers can become controller.</summary>
    public static ClusterSetup Cluster(Rules? rules = null, ImmutableArray<string> checkedIds = default,
        int brokers = 3, int controllers = 2, int minInSync = 2, int records = 1, int shrinks = 0, int expands = 1,
        int crashes = 1, int expiries = 1, int breaks = 0, bool onlyKills = false)
    {
        var chosen = rules ?? Rules.Correct;
        var partition = PartitionWorlds.Isr(me => chosen.New<Replica>(me, ReplicaSetup.LagMs),
            brokers, minInSync, epochs: 0, records, shrinks, expands, crashes, checkedIds);
        return new(chosen, partition with { OnlyKills = onlyKills }, controllers, expiries, breaks);
    }

    /// <summary>Returns the settings of a cluster in which both replicas may restart, one of them with an older disk.
    /// </summary>
    internal static ClusterSetup WithOldDisk(Rules? rules = null) =>
        Cluster(rules, brokers: 2, controllers: 1, crashes: 2, expiries: 0, onlyKills: true) with
        {
            DiskLosses = 1,
            HasOldDisks = true,
        };

    /// <summary>Returns the settings of a cluster in which an operator moves the partition from its first replicas to
    /// a target. With more than one request, the operator may also cancel.</summary>
    public static ClusterSetup Moving(this ClusterSetup cluster, int[] from, int[] to, int requests = 1) => cluster with
    {
        Reassignments = requests,
        FirstReplicas = [.. from.Select(id => new BrokerId(id))],
        Targets = [[.. to.Select(id => new BrokerId(id))]],
        NotifiesIsrChanges = true,
    };
}
