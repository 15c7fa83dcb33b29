namespace Reference.Replication.Controllers;

/// <summary>The last controller request that a broker has obeyed. The broker remembers this request, so that it can
/// refuse requests that arrive late.</summary>
/// <param name="ControllerEpoch">The latest controller epoch that the broker has obeyed, or 0.</param>
/// <param name="Correlation">The correlation id of the last request that the broker obeyed in this controller
/// epoch.</param>
/// <param name="MetadataEpoch">The controller epoch of the last UpdateMetadata that the broker obeyed, or 0.</param>
/// <param name="MetadataBrokerEpoch">The broker epoch in the last UpdateMetadata that the broker obeyed.</param>
public sealed partial record ControllerSeen(int ControllerEpoch, int Correlation, int MetadataEpoch = 0,
    BrokerEpoch MetadataBrokerEpoch = default) : IFingerprinted
{
    public static readonly ControllerSeen None = new(0, -1);

    /// <inheritdoc/>
    public override string ToString() => $"controller epoch {ControllerEpoch}, request {Correlation}";
}

/// <summary>Decides whether a broker obeys a request from a controller.</summary>
/// <remarks>The host checks the request as a whole with this class. Each replica then checks the leader epoch in its
/// own command (REPL-ROLE-2).</remarks>
public class ControllerFence
{
    /// <summary>Decides whether a broker obeys a request from a controller, and returns <see cref="ErrorCode.None"/> if
    /// it does. The broker remembers the last request that it obeyed, in order to reject outdated requests. The
    /// returned <c>Seen</c> is that memory, updated to include this request if the broker obeys it.</summary>
    /// <param name="seen">The broker's memory of earlier requests.</param>
    /// <param name="request">The request.</param>
    /// <param name="correlation">The correlation id in the request's header.</param>
    /// <param name="mine">The broker's own broker epoch, or <see cref="BrokerEpoch.Unknown"/> while it isn't
    /// registered.</param>
    /// <param name="granted">The latest controller epoch that the broker has read from the ensemble.</param>
    public (ErrorCode Error, ControllerSeen Seen) Check(ControllerSeen seen, ControllerRequest request, int correlation,
        BrokerEpoch mine, int granted)
    {
        if (IsStaleController(seen, request.ControllerEpoch)) return (ErrorCode.StaleControllerEpoch, seen);
        if (IsNeverGranted(request.ControllerEpoch, granted)) return (ErrorCode.NotController, seen);
        if (IsWrongBrokerEpoch(request.BrokerEpoch, mine)) return (ErrorCode.StaleBrokerEpoch, seen);
        if (IsLate(seen, request.ControllerEpoch, correlation)) return (ErrorCode.StaleControllerEpoch, seen);
        var obeyed = seen with { ControllerEpoch = request.ControllerEpoch, Correlation = correlation };
        if (request is UpdateMetadata)
            obeyed = obeyed with { MetadataEpoch = request.ControllerEpoch, MetadataBrokerEpoch = request.BrokerEpoch };
        return (ErrorCode.None, obeyed);
    }

    /// <summary>Returns whether an UpdateMetadata request replaces all of the broker's metadata. A request that is
    /// marked as complete does. Older controllers don't mark theirs, so the first one in each controller epoch or
    /// broker epoch does too.</summary>
    /// <param name="seen">The broker's memory of earlier requests, from before this request.</param>
    /// <param name="request">A request that the broker obeys.</param>
    [Rule("CTRL-SEND-3")]
    public virtual bool ReplacesAll(ControllerSeen seen, UpdateMetadata request) =>
        request.IsComplete
        || request.ControllerEpoch != seen.MetadataEpoch || request.BrokerEpoch != seen.MetadataBrokerEpoch;

    /// <summary>Returns whether a request comes from an old controller. A controller is old if the broker has already
    /// obeyed a later controller.</summary>
    [Rule("CTRL-FENCE-4")]
    protected virtual bool IsStaleController(ControllerSeen seen, int controllerEpoch) =>
        controllerEpoch < seen.ControllerEpoch;

    /// <summary>Returns whether a request's controller epoch is higher than the latest one that the broker has read
    /// from ZooKeeper. If so, the request may be forged.</summary>
    /// <remarks>The sender may also have been elected a moment ago. The host therefore reads <c>/controller_epoch</c>
    /// again before it refuses the request.</remarks>
    /// <param name="controllerEpoch">The controller epoch in the request.</param>
    /// <param name="granted">The latest controller epoch that the broker has read from the ensemble.</param>
    [Rule("CTRL-FENCE-6")]
    public virtual bool IsNeverGranted(int controllerEpoch, int granted) => controllerEpoch > granted;

    /// <summary>Returns true if this broker isn't registered, or if the broker epoch in a request isn't this broker's
    /// current epoch.</summary>
    [Rule("CTRL-FENCE-5")]
    protected virtual bool IsWrongBrokerEpoch(BrokerEpoch named, BrokerEpoch mine) =>
        mine == BrokerEpoch.Unknown || named != mine;

    /// <summary>Returns whether the broker has already obeyed this request, or a later request from the same
    /// controller. Each controller numbers its requests in rising order.</summary>
    [Rule("CTRL-FENCE-2")]
    protected virtual bool IsLate(ControllerSeen seen, int controllerEpoch, int correlation) =>
        controllerEpoch == seen.ControllerEpoch && correlation <= seen.Correlation;

    /// <summary>Returns an error if the controller's command for a partition is stale. A command is stale if its leader
    /// epoch is older than the replica's.</summary>
    /// <param name="order">The controller's command for one partition.</param>
    /// <param name="known">The partition state that the replica has obeyed, or null if the broker has no such
    /// replica.</param>
    [Obsolete("No broker calls this. Replica.Take refuses the commands of earlier leader epochs.")]
    public virtual ErrorCode CheckOrder(PartitionOrder order, PartitionState? known) =>
        known is not null && order.State.LeaderEpoch < known.LeaderEpoch ? ErrorCode.FencedLeaderEpoch : ErrorCode.None;

    /// <summary>Returns an error if a command to stop a replica is out of date. Without this check, a late command
    /// could delete a newer replica of the same partition.</summary>
    /// <param name="stop">The controller's command for one partition.</param>
    /// <param name="known">The replica's leader epoch, or <see cref="LeaderEpoch.None"/> if the broker has no such
    /// replica.</param>
    [Obsolete("No broker calls this. Replica.Take refuses the commands of earlier leader epochs.")]
    public virtual ErrorCode CheckStop(StopOrder stop, LeaderEpoch known) =>
        stop.LeaderEpoch < known ? ErrorCode.FencedLeaderEpoch : ErrorCode.None;
}
