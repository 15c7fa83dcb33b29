using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Creates simulations of a single partition, and the settings for them.</summary>
public static class PartitionWorlds
{
    /// <summary>Creates a randomized simulation of a partition with three replicas and <c>min.insync.replicas=2</c>.
    /// One broker may lose power, but acknowledged records must not be lost.</summary>
    public static ReplicaWorld Partition3(Func<BrokerId, Replica>? rules = null,
        ImmutableArray<string> checkedIds = default) =>
        ReplicaWorld.Start(new(3, MinInSync: 2, Kills: 2, PowerLosses: 1, Expiries: 2, Elections: 3, Breaks: 3,
            Records: 6, rules ?? (me => new Replica(me, ReplicaSetup.LagMs)))
        {
            CheckedIds = checkedIds.IsDefault ? [] : checkedIds,
        });

    /// <summary>Creates a randomized simulation of a partition with two replicas and <c>min.insync.replicas=1</c>. No
    /// broker loses power.</summary>
    public static ReplicaWorld Partition2(Func<BrokerId, Replica>? rules = null,
        ImmutableArray<string> checkedIds = default) =>
        ReplicaWorld.Start(new(2, MinInSync: 1, Kills: 3, PowerLosses: 0, Expiries: 2, Elections: 3, Breaks: 2,
            Records: 5, rules ?? (me => new Replica(me, ReplicaSetup.LagMs)))
        {
            CheckedIds = checkedIds.IsDefault ? [] : checkedIds,
        });

    /// <summary>Returns the settings for a simulated partition with so few brokers, records and faults that a search
    /// can visit all states. There is no controller, so the simulation chooses the leaders itself.</summary>
    public static IsrSetup Isr(Func<BrokerId, Replica>? rules = null, int brokers = 3, int minInSync = 2,
        int epochs = 3, int records = 2, int shrinks = 1, int expands = 1, int crashes = 1,
        ImmutableArray<string> checkedIds = default) =>
        new(brokers, minInSync, epochs, records, shrinks, expands, crashes,
            rules ?? (me => new Replica(me, ReplicaSetup.LagMs)))
        {
            CheckedIds = checkedIds.IsDefault ? [] : checkedIds,
        };

    /// <summary>
    /// Returns the settings for a simulated partition in which one broker is Apache Kafka. Broker 1 leads first.
    /// </summary>
    internal static IsrSetup Mixed(int kafka, int epochs, int records, int crashes) => Isr(
        me => me.Value == kafka ? new KafkaReplica(me) : new Replica(me, ReplicaSetup.LagMs),
        epochs: epochs, records: records, crashes: crashes);

    /// <summary>
    /// Returns the settings for a simulated partition whose Apache Kafka controller may ignore a broker's report of a
    /// power failure.
    /// </summary>
    internal static IsrSetup Overlooking(int epochs, Func<BrokerId, Replica>? rules = null) =>
        Isr(rules, brokers: 2, epochs: epochs, records: 1, crashes: 2) with
        {
            KafkaElects = true,
            Overlooked = OverlookedLosses.Survivable,
        };

    /// <summary>Returns the settings for the simulation of an idempotent producer and its partition.</summary>
    public static ProducerSetup Producer(ProducerRules? rules = null, ImmutableArray<string> checkedIds = default,
        int records = 3, int breaks = 2, int refusals = 1, int failovers = 1, int restarts = 1, int renewals = 1) =>
        new(records, breaks, refusals, failovers, restarts, rules ?? ProducerRules.Standard)
        {
            Renewals = renewals,
            CheckedIds = checkedIds.IsDefault ? [] : checkedIds,
        };

    internal static ProducerSetup ProducerAtBroker(ProducerRules? rules = null, ImmutableArray<string> ids = default) =>
        Producer(rules, ids, breaks: 1, restarts: 0);

    /// <summary>Returns the setup for a host that doesn't know the connections of batches (REPL-IDEM-4).</summary>
    internal static ProducerSetup Unordered(ProducerRules? rules = null, ImmutableArray<string> ids = default) =>
        Producer(rules, ids) with { KnowsConnections = false };
}
