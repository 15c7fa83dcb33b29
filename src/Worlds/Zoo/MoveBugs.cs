using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Worlds.Zoo;

/// <summary>Bug E17: a move ends when one replica of the target is in sync. If that is one that the partition had
/// anyway, an acknowledged record loses a copy.</summary>
internal class MoveEndsEarly(ControllerSettings settings) : Controller(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool HasArrived(PartitionState? state, ImmutableArray<BrokerId> target) =>
        state is not null && target.Any(state.Isr.Contains);
}

/// <summary>Bug E18: cancelling a move drops the added replicas at once, even if they are the only ones in
/// sync.</summary>
internal class CancelDropsTheIsr(ControllerSettings settings) : Controller(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override bool MayReturn(
        ControllerState s, PartitionId id, PartitionState? state, ImmutableArray<BrokerId> origin) => true;
}

/// <summary>Bug E19: only the controller that ends a move tells the old replicas to delete their logs. If it fails
/// first, they keep their logs forever.</summary>
internal class LeftoverForgotten(ControllerSettings settings) : Controller(settings), IModelExempt
{
    /// <inheritdoc/>
    protected override BrokerSet Dismissed(ControllerState s, PartitionId id) =>
        s.Outboxes.Count < s.Brokers.Count ? BrokerSet.Empty : base.Dismissed(s, id);
}
