using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Admission;
using Reference.Replication.Controllers;
using Reference.Replication.Fetching;
using Reference.Replication.Replicas;
using Reference.Replication.Stalls;
using Reference.Worlds.Catalog;

namespace Reference.Specifications.Partitions;

/// <summary>Lists the simulations that give partition replicas hostile inputs.</summary>
public static class PartitionChecks
{
    /// <summary>The value of replica.lag.time.max.ms.</summary>
    internal const long MaxLagMs = 4;

    internal static readonly BrokerId Me = new(1);

    public static ImmutableArray<WorldEntry> All { get; } =
    [
        WorldEntry.Of("spec-replica", Areas.Replicas, () => "one replica that gets inputs of every kind", 1,
            variant => new OneReplicaWorld(NewReplica(variant.Rules)), typeof(Replica), typeof(ProducerRules)),
        WorldEntry.Of("spec-catch-up", Areas.Replicas, () => "one follower that must copy its leader's log", 1,
            variant => new CatchUpWorld(NewReplica(variant.Rules)), typeof(Replica)),
        WorldEntry.Of("spec-cleanup", Areas.Replicas, () => "retention and compaction of random logs", 1,
            _ => new CleanupWorld()),
        WorldEntry.Of("spec-partition-metadata", Areas.Replicas, () => "sets of brokers, ids and leader epochs", 1,
            _ => new MetadataWorld()),
        WorldEntry.Of("spec-fetch", Areas.Replicas, () => "a fetch session with full responses and idle partitions", 1,
            variant => new FetchWorld(variant.Rules.New<FetchRules>()), typeof(FetchRules)),
        WorldEntry.Of("spec-isr-writes", Areas.Replicas, () => "ISR changes that share a transaction, which fails", 1,
            variant => new IsrWriteWorld(variant.Rules.New<IsrWriteRules>()), typeof(IsrWriteRules)),
        WorldEntry.Of("spec-loss-report", Areas.Replicas, () => "records that are lost under Kafka's controller", 1,
            variant => new LossReportWorld(variant.Rules, NewReplica(variant.Rules)), typeof(KafkaOrderRules)),
        WorldEntry.Of("spec-handover", Areas.Replicas, () => "one broker under our controllers and Kafka's in turn", 1,
            variant => new HandoverWorld(variant.Rules.New<OrderGate>(new ControllerFence())), typeof(OrderGate)),
        WorldEntry.Of("spec-upgrade", Areas.Replicas, () => "feature levels, other releases and old log folders", 1,
            variant => new UpgradeWorld(variant.Rules.New<EnsembleCheck>()), typeof(EnsembleCheck)),
        WorldEntry.Of("spec-slow-disk", Areas.Replicas, () => "a broker with a disk that is slow, or hangs", 1,
            variant => new SlowDiskWorld(variant.Rules.New<Parking>(), variant.Rules.New<Withdrawal>()),
            typeof(Parking), typeof(Withdrawal)),
    ];

    // The Replica subclasses that reproduce known bugs have no constructor with a ProducerRules parameter.
    private static Replica NewReplica(Rules rules) => rules.ClassOf(typeof(ProducerRules)) == typeof(ProducerRules)
        ? rules.New<Replica>(Me, MaxLagMs)
        : rules.New<Replica>(Me, MaxLagMs, rules.New<ProducerRules>());
}
