using Reference.Replication.Controllers;
using Reference.Worlds.Catalog;

namespace Reference.Specifications.Clusters;

/// <summary>Lists the simulations that give the controller hostile inputs.</summary>
public static class ClusterChecks
{
    public static ImmutableArray<WorldEntry> All { get; } =
    [
        WorldEntry.Of("spec-controller", Areas.Controllers,
            () => "one controller with four simulated brokers, and with clients, tools and competing controllers",
            nodes: 1, variant => new ControllerWorld(variant.Rules), typeof(Controller), typeof(ControllerFence)),
        WorldEntry.Of("spec-registrar", Areas.Controllers,
            () => "one broker registers while sessions end and other programs change its znode",
            nodes: 1, variant => new RegistrarWorld(variant.Rules), typeof(Registrar)),
        WorldEntry.Of("spec-fence", Areas.Controllers,
            () => "one broker receives current, late, repeated and forged requests from controllers",
            nodes: 1, variant => new FenceWorld(variant.Rules), typeof(ControllerFence)),
        WorldEntry.Of("spec-topic-requests", Areas.Controllers,
            () => "valid and invalid requests for topics, partitions and settings",
            nodes: 1, _ => new TopicRequestWorld()),
        WorldEntry.Of("spec-mixed", Areas.Controllers,
            () => "one controller among brokers of Kafka, which ask it for new ISRs and producer ids",
            nodes: 1, variant => new MixedWorld(variant.Rules), typeof(Controller)),
        WorldEntry.Of("spec-probes", Areas.Controllers,
            () => "one controller probes up to four other brokers, while any of them and their links fail",
            nodes: 1, variant => new ProbeWorld(variant.Rules), typeof(Controller)),
        WorldEntry.Of("spec-disks", Areas.Controllers,
            () => "one controller chooses leaders while disks lose records or fill up, and ZooKeeper is restored",
            nodes: 1, variant => new DiskWorld(variant.Rules), typeof(Controller)),
        WorldEntry.Of("spec-roster", Areas.Controllers,
            () => "brokers are upgraded and downgraded, and list each other in /brokers/known",
            nodes: 1, _ => new RosterWorld()),
    ];
}
