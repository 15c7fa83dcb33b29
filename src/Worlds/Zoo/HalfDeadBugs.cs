using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Zab;

namespace Reference.Worlds.Zoo;

/// <summary>Bug C19: a server whose disk hangs still stands for election. It wins again and again, but never gets its
/// epoch onto the disk.</summary>
/// <remarks>Source: Gunawi et al., "Fail-Slow at Scale", FAST 2018.</remarks>
internal class StandsWhileStalled(PeerSettings settings) : Peer(settings)
{
    protected override Step<NodeState, Zab.Effect> OnWriteOverdue(NodeState s) => new(s, []);
}

/// <summary>Bug C20: a server whose disk hangs stays in its leader's quorum. If that quorum needs it, the leader leads
/// for ever and commits nothing.</summary>
internal class HungServerKeepsItsRole(PeerSettings settings) : Peer(settings)
{
    protected override Step<NodeState, Zab.Effect> OnWriteHangs(NodeState s) => new(s, []);
}

/// <summary>Bug E20: a broker evicts each controller that refuses its connections, even one that it has never reached.
/// So one firewall rule keeps a cluster from having a controller.</summary>
internal class EvictsOnEveryRefusal(ControllerSettings settings) : Controller(settings)
{
    protected override bool MayEvict(ControllerState s, BrokerId controller) => true;
}

/// <summary>Bug E21: a controller that all brokers refuse takes them all for dead.</summary>
internal class DoubtsWithoutAWitness(ControllerSettings settings) : Controller(settings)
{
    protected override bool NeedsWitness(ControllerState s, BrokerId refusing) => false;
}

/// <summary>Bug E22: a controller that reaches no broker stays, because it still has its session.</summary>
/// <remarks>Source: Alfatafta et al., "Toward a Generic Fault Tolerance Technique for Partial Network Partitioning",
/// OSDI 2020.</remarks>
internal class LonelyControllerStays(ControllerSettings settings) : Controller(settings)
{
    protected override bool ReachesEnough(ControllerState s) => true;
}

/// <summary>Bug E23: a broker that is registered keeps its partitions, even if nobody reaches it.</summary>
internal class SilentLeaderStays(ControllerSettings settings) : Controller(settings)
{
    protected override BrokerSet PassedOver(ControllerState s, PartitionId id, PartitionView view) => BrokerSet.Empty;
}

/// <summary>Bug E24: a leader that the controller reaches keeps its partitions, even if its followers don't.</summary>
internal class StuckLeaderStays(ControllerSettings settings) : Controller(settings)
{
    protected override bool IsStuck(ControllerState s, PartitionId id, PartitionView view) => false;
}
