using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Worlds.Zoo;

/// <summary>Bug E1: after a new controller was elected, the former controller can still write to the ensemble. So the
/// former controller replaces leaders that the new controller has chosen.</summary>
/// <remarks>Source: KAFKA-5642, KAFKA-6082.</remarks>
public class TwoControllers(ControllerSettings settings) : Controller(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override ImmutableArray<MetadataOperation> Fence(ControllerState s) => [];

    /// <summary>A deliberate bug (a variant of E1): a broker obeys requests from a controller that has been
    /// replaced.</summary>
    public class Obeyed : ControllerFence, IModelExempt
    {
        /// <inheritdoc/>
        protected override bool IsStaleController(ControllerSeen seen, int controllerEpoch) => false;
    }
}

/// <summary>Bug E2: a controller doesn't notice that a broker has quickly restarted, because the broker's id is the
/// same. So a broker that has lost acknowledged records stays in the ISR.</summary>
/// <remarks>Source: KAFKA-7235, KIP-380.</remarks>
public class BouncedBrokerUnnoticed(ControllerSettings settings) : Controller(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool IsSameIncarnation(RegisteredBroker known, RegisteredBroker found) => true;

    /// <summary>After a restart, a broker can report in its ZooKeeper registration that it may have lost data. This
    /// method returns the controller's write that clears the report. The deliberate bug: the write omits the broker
    /// epoch, so nobody notices if it arrives late and overwrites a newer registration.</summary>
    protected override SetEntry ClearReport(RegisteredBroker broker) =>
        base.ClearReport(broker) with { Value = WithoutLossReport(broker) with { ClearedFor = BrokerEpoch.Unknown } };
}

/// <summary>Bug E3: a broker obeys a delayed controller request although it has already received newer ones. An old
/// request to delete a topic can then erase a new topic with the same name.</summary>
/// <remarks>Source: KIP-570, KAFKA-9539.</remarks>
public class StopReplicaLate : ControllerFence, IModelExempt
{
    /// <inheritdoc/>
    protected override bool IsLate(ControllerSeen seen, int controllerEpoch, int correlation) => false;
}

/// <summary>Bug E4: a controller first reads a znode, and only then sets its watch. If the znode changes between these
/// two steps, the controller never learns of the change.</summary>
public class WatchThenRead(ControllerSettings settings) : Controller(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override ImmutableArray<Effect> WatchAndRead(Watch watch, Effect read) => [read, watch];
}

/// <summary>Bug E14: a broker obeys a request with a controller epoch that no controller ever had. So a client can
/// delete a log with a forged request.</summary>
/// <remarks>Source: Kafka's brokers, which accept any controller epoch that isn't below the last one.</remarks>
public class InventedEpochObeyed : ControllerFence, IModelExempt
{
    /// <inheritdoc/>
    public override bool IsNeverGranted(int controllerEpoch, int granted) => false;
}

/// <summary>Bug E15: a broker obeys a controller request even if the request names a broker epoch that this broker
/// never had. So a client can forge a request that deletes a log.</summary>
/// <remarks>Source: KIP-380.</remarks>
public class InventedBrokerEpochObeyed : ControllerFence, IModelExempt
{
    /// <inheritdoc/>
    protected override bool IsWrongBrokerEpoch(BrokerEpoch named, BrokerEpoch mine) =>
        mine == BrokerEpoch.Unknown || named < mine;
}

/// <summary>Bug E16: a broker doesn't report that logs are missing from its disk. So the broker stays in the ISR,
/// although it lacks acknowledged records.</summary>
/// <remarks>Source: KIP-858, KIP-966.</remarks>
public class MissingLogTakenForEmpty(RegistrarSettings settings) : Registrar(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override LostLogs LostOf(RegistrarState s) => LostLogs.None;
}

/// <summary>Bug E13: a broker with a new session still uses the registration of its old session. When the old session
/// ends, the broker is no longer registered.</summary>
/// <remarks>Source: KAFKA-1387, KAFKA-7165.</remarks>
public class OldEphemeralTakenForOwn(RegistrarSettings settings) : Registrar(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool IsOwn(RegistrarState s, MetadataNode node) => true;
}

/// <summary>Bug E32: the replicas that are away when a partition is created aren't eligible, although nothing is
/// committed without them. If the leader then loses its disk, the partition never gets another.</summary>
internal class NewPartitionWithoutElr(ControllerSettings settings) : Controller(settings), IModelExempt
{
    protected override PartitionState WithFirstElr(
        ControllerState s, PartitionId id, PartitionView view, PartitionState first) => first;
}

/// <summary>Bug E36: a broker that restarts without any sign of a loss keeps its place in the ISR. If its disk is older
/// than it was, it can lead, and the intact replicas cut their logs.</summary>
/// <remarks>Source: Kafka's brokers, after a clean shutdown.</remarks>
internal class RestartedBrokerTrusted(ControllerSettings settings) : Controller(settings), IModelExempt
{
    protected override bool HasRestarted(RegisteredBroker broker) => false;
}

/// <summary>Bug E37: when all candidates have restarted, the first that is live leads, whatever its log has.</summary>
/// <remarks>Source: Kafka's election of the last known leader (KIP-966).</remarks>
internal class LogsNotCompared(ControllerSettings settings) : Controller(settings), IModelExempt
{
    protected override BrokerId ElectLeader(ControllerState s, PartitionId id, PartitionView view)
    {
        var (leader, choice) = (base.ElectLeader(s, id, view), ChoiceFor(s, id, view));
        return leader != BrokerId.None ? leader : choice.Live.FirstOrDefault(choice.Candidates.Contains, BrokerId.None);
    }
}
