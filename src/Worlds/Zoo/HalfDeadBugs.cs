using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Stalls;
using Reference.Zab;

namespace Reference.Worlds.Zoo;

/// <summary>Bug C19: a server whose disk hangs still stands for election. It wins again and again, but never gets its
/// epoch onto the disk.</summary>
/// <remarks>Source: Gunawi et al., "Fail-Slow at Scale", FAST 2018.</remarks>
internal class StandsWhileStalled(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override Step<NodeState, Zab.Effect> OnWriteOverdue(NodeState s) => new(s, []);
}

/// <summary>
/// Bug C20: a server whose disk hangs stays in its leader's quorum. If that quorum needs it, the leader stays in office
/// for ever, but commits nothing.
/// </summary>
internal class HungServerKeepsItsRole(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override Step<NodeState, Zab.Effect> OnWriteHangs(NodeState s) => new(s, []);
}

/// <summary>Bug C21: a new leader whose write is overdue steps down each time, and not only once. If all disks are
/// slow, no leader is ever established.</summary>
internal class AlwaysGivesWay(PeerSettings settings) : Peer(settings), IModelExempt
{
    protected override Step<NodeState, Zab.Effect> OnWriteOverdue(NodeState s) =>
        base.OnWriteOverdue(s with { HasGivenWay = false });
}

/// <summary>
/// Bug E20: a broker deposes every controller that refuses its connections, even a controller that it has never
/// reached. So a single firewall rule can keep the cluster from having a stable controller.
/// </summary>
internal class EvictsOnEveryRefusal(ControllerSettings settings) : Controller(settings), IModelExempt
{
    protected override bool MayEvict(ControllerState s, BrokerId controller) => true;
}

/// <summary>
/// Bug E21: if all brokers refuse the controller's connections, it treats them all as dead, instead of suspecting that
/// it is cut off itself.
/// </summary>
internal class DoubtsWithoutAWitness(ControllerSettings settings) : Controller(settings), IModelExempt
{
    protected override bool NeedsWitness(ControllerState s, BrokerId refusing) => false;
}

/// <summary>
/// Bug E22: a controller that can't reach any broker doesn't resign, because its ZooKeeper session is alive.
/// </summary>
/// <remarks>
/// Source: Alfatafta et al., "Toward a Generic Fault Tolerance Technique for Partial Network Partitioning", OSDI 2020.
/// </remarks>
internal class LonelyControllerStays(ControllerSettings settings) : Controller(settings), IModelExempt
{
    protected override bool ReachesEnough(ControllerState s) => true;
}

/// <summary>
/// Bug E23: a registered broker remains the leader of its partitions, even if no other broker can reach it.
/// </summary>
internal class SilentLeaderStays(ControllerSettings settings) : Controller(settings), IModelExempt
{
    protected override BrokerSet PassedOver(ControllerState s, PartitionId id, PartitionView view) => BrokerSet.Empty;
}

/// <summary>
/// Bug E24: a broker remains a partition's leader as long as the controller reaches it, even if its followers can't.
/// </summary>
internal class StuckLeaderStays(ControllerSettings settings) : Controller(settings), IModelExempt
{
    protected override bool IsStuck(ControllerState s, PartitionId id, PartitionView view) => false;
}

/// <summary>
/// Bug E33: the controller counts no probe rounds. It notices a refused connection, but never a silent broker.
/// </summary>
internal class NoProbeRounds(ControllerSettings settings) : Controller(settings), IModelExempt
{
    protected override Step<ControllerState, Replication.Controllers.Effect> OnProbeRoundEnds(ControllerState s) =>
        new(s, [new Replication.Controllers.SetAlarm(new ProbeRoundEnds(), Settings.ProbeRoundMs)]);
}

/// <summary>
/// Bug E34: a partition counts as stuck only after its ISR has shrunk. But a leader that no producer reaches never
/// shrinks its ISR.
/// </summary>
internal class IdleLeaderStays(ControllerSettings settings) : Controller(settings), IModelExempt
{
    protected override bool IsStuck(ControllerState s, PartitionId id, PartitionView view) =>
        base.IsStuck(s, id, view) && view.State!.Isr.Count < MinInsyncReplicas(s, id);
}

/// <summary>
/// Bug E35: rebalancing returns a partition to any preferred replica in its ISR. One that nobody reaches can still
/// fetch, so it gets the partition and stops it again and again.
/// </summary>
internal class RebalancesToUnreached(ControllerSettings settings) : Controller(settings), IModelExempt
{
    protected override bool IsPreferredReached(ControllerState s, PartitionView view) => true;
}

/// <summary>
/// Bug E27: a controller with very many partitions puts off its other work while any broker has a backlog of requests.
/// A silent broker keeps its backlog, so no new partition gets a leader.
/// </summary>
internal class AwaitsEveryBroker(ControllerSettings settings) : Controller(settings), IModelExempt
{
    protected override bool AwaitsBrokers(ControllerState s, int withBacklog) => withBacklog > 0;
}

/// <summary>Bug E25: the work that waits for a partition heeds only the folder in which it began to wait. After a move,
/// it goes on although a call in the new folder has stalled.</summary>
internal class WorkStaysBehind : Parking
{
    protected override ParkingState OnFolderChanged(ParkingState s, Owner owner) => s;
}

/// <summary>Bug E26: a broker that has left or registered again keeps its roles. It acknowledges writes until the
/// controller tells it of its successor, and then drops them.</summary>
internal class RolesOutliveRegistration : Withdrawal
{
    public override bool HoldsRole(BrokerEpoch givenIn, BrokerEpoch roleEpoch) => true;
}
