using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>
/// The rules for partition reassignment (a "move"). The controller first adds the new replicas, and removes the old
/// replicas once the new ones are in the ISR.
/// </summary>
public partial class Controller
{
    /// <summary>
    /// Returns the next step of a partition's reassignment, given the operator's latest request, if any.
    /// </summary>
    private Placement NextPlacement(ControllerState s, PartitionId id, PartitionTarget? asked)
    {
        var (view, placed) = (s.Partitions[id], PlacementOf(s, id));
        placed = placed with { Leftovers = placed.Leftovers.Except(view.Emptied) };
        if (asked is not null)
        {
            var origin = placed.Move?.Origin ?? placed.Replicas;
            var redirected = new PartitionMove(origin, asked.Cancels ? origin : asked.Replicas);
            placed = placed.With(ReplicasDuring(redirected, view), redirected);
        }
        if (placed.Move is not { } move) return placed;
        var isBack = BrokerSet.Of(move.Target).Equals(BrokerSet.Of(move.Origin));
        var mayEnd = isBack ? MayReturn(s, id, view.State, move.Target) : HasArrived(view.State, move.Target);
        return mayEnd ? placed.With(move.Target, null) : placed;
    }

    /// <summary>
    /// Returns a partition's replicas during a reassignment: the target replicas, then the original ones. A replica
    /// that only a superseded reassignment added is dropped, unless it may have the only complete log.
    /// </summary>
    [Rule("CTRL-MOVE-2")]
    protected virtual ImmutableArray<BrokerId> ReplicasDuring(PartitionMove move, PartitionView view) =>
    [
        .. move.Target.Union(view.Replicas.Where(r =>
            move.Origin.Contains(r) || Candidates(view.State, view.Replicas).Contains(r))),
    ];

    /// <summary>
    /// A reassignment is complete when the partition has a leader, and all target replicas are in the ISR.
    /// </summary>
    [Rule("CTRL-MOVE-3")]
    protected virtual bool HasArrived(PartitionState? state, ImmutableArray<BrokerId> target) =>
        state is not null && state.Leader != BrokerId.None && target.All(state.Isr.Contains);

    /// <summary>
    /// Returns whether a cancelled reassignment can revert to the original replicas now. If an added replica is a
    /// candidate for leader, the revert waits until enough original replicas are in the ISR.
    /// </summary>
    [Rule("CTRL-MOVE-4")]
    protected virtual bool MayReturn(
        ControllerState s, PartitionId id, PartitionState? state, ImmutableArray<BrokerId> origin) =>
        Candidates(state, s.Partitions[id].Replicas).All(origin.Contains)
        || (state!.Leader != BrokerId.None
            && origin.Count(state.Isr.Contains) >= Math.Min(MinInsyncReplicas(s, id), origin.Length));

    /// <summary>
    /// Returns the partition state to write together with a new replica list. It has a new leader epoch, and the
    /// removed replicas are no longer leader, in the ISR or eligible to lead.
    /// </summary>
    [Rule("CTRL-MOVE-5")]
    protected virtual PartitionState StateOn(ControllerState s, PartitionId id, ImmutableArray<BrokerId> replicas)
    {
        var view = s.Partitions[id];
        var (current, gone) = (view.State!, BrokerSet.Of(view.Replicas.Except(replicas)));
        var remaining = current with
        {
            Isr = current.Isr.Except(gone),
            Elr = current.Elr.Except(gone),
            LastKnown = current.LastKnown.Except(gone),
            Restarted = current.Restarted.Except(gone),
        };
        var moved = view with { Replicas = replicas, NeedsNewEpoch = true, State = remaining };
        return NextState(DoubtingPassedOver(s, id, moved), id, moved, remaining)!;
    }

    /// <summary>
    /// Returns the brokers that a reassignment has removed, and that must still delete their log. The topic's znode
    /// lists them, so that a broker that is down gets its StopReplica even after a controller failover.
    /// </summary>
    [Rule("CTRL-MOVE-6")]
    protected virtual BrokerSet Dismissed(ControllerState s, PartitionId id) =>
        s.Topics[id.Topic].Assignment?.LeftoversOf(id.Partition) is { IsEmpty: false } leftovers
            ? leftovers.Except(s.Partitions[id].Emptied).Except([.. s.Partitions[id].Replicas])
            : BrokerSet.Empty;

    /// <summary>
    /// Returns whether a reassignment or a write of the topic's znode is in progress. Until that ends, the topic can't
    /// get more partitions.
    /// </summary>
    [Rule("CTRL-MOVE-8")]
    private static bool IsMoving(TopicView topic) =>
        topic.IsChanging || !topic.Wishes.IsEmpty || !topic.Assignment!.Moves.IsEmpty;

    /// <summary>
    /// The replicas that could become the leader without an unclean election. If there is none, any replica may have
    /// the best log that is left, so all of them count.
    /// </summary>
    private static BrokerSet Candidates(PartitionState? state, ImmutableArray<BrokerId> replicas) =>
        state is null ? BrokerSet.Empty
        : HasNoCandidate(state) ? BrokerSet.Of(replicas)
        : state.Isr.Union(state.Elr).Union(state.LastKnown);

    /// <summary>Returns the replicas that a reassignment is adding.</summary>
    private static BrokerSet Adding(ControllerState s, PartitionId id, PartitionView view) =>
        s.Topics[id.Topic].Assignment?.Moves.GetValueOrDefault(id.Partition) is { } move
            ? BrokerSet.Of(view.Replicas.Except(move.Origin))
            : BrokerSet.Empty;

    private static Placement PlacementOf(ControllerState s, PartitionId id)
    {
        var assignment = s.Topics[id.Topic].Assignment!;
        return new(s.Partitions[id].Replicas, assignment.Moves.GetValueOrDefault(id.Partition),
            assignment.LeftoversOf(id.Partition));
    }

    private static bool IsAssigned(ControllerState s, PartitionId id) =>
        s.Partitions.ContainsKey(id) && id.Partition < s.Topics[id.Topic].Assignment!.Partitions.Length;

    /// <summary>
    /// Returns whether a partition's state is loaded, and neither a write nor a leader check is pending.
    /// </summary>
    private static bool IsAtRest(ControllerState s, PartitionId id) =>
        s.Partitions[id] is { IsLoaded: true, IsWriting: false } && !s.ToCheck.Contains(id);
}
