using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>The rules by which the controller moves a partition to other brokers. It first adds the new replicas, and
/// removes the old ones when the new ones are in sync.</summary>
public partial class Controller
{
    /// <summary>Returns where a partition's logs must be next, given an operator's latest wish.</summary>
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

    /// <summary>Returns the replicas of a moving partition: the target, then the origin. A replica that only an earlier
    /// target needed is dropped, unless it may be the one that has all records.</summary>
    [Rule("CTRL-MOVE-2")]
    protected virtual ImmutableArray<BrokerId> ReplicasDuring(PartitionMove move, PartitionView view) =>
        [.. move.Target.Union(view.Replicas.Where(r => move.Origin.Contains(r) || Candidates(view.State).Contains(r)))];

    /// <summary>A move ends when the partition has a leader and the whole target is in sync.</summary>
    [Rule("CTRL-MOVE-3")]
    protected virtual bool HasArrived(PartitionState? state, ImmutableArray<BrokerId> target) =>
        state is not null && state.Leader != BrokerId.None && target.All(state.Isr.Contains);

    /// <summary>A cancelled move ends at once, unless the partition now depends on the replicas that would go. It then
    /// ends when enough of the origin is in sync again.</summary>
    [Rule("CTRL-MOVE-4")]
    protected virtual bool MayReturn(
        ControllerState s, PartitionId id, PartitionState? state, ImmutableArray<BrokerId> origin) =>
        Candidates(state).All(origin.Contains)
        || (state!.Leader != BrokerId.None
            && origin.Count(state.Isr.Contains) >= Math.Min(MinInsyncReplicas(s, id.Topic), origin.Length));

    /// <summary>Returns the state that goes into the same write as a partition's new replicas. It has a new leader
    /// epoch, and counts on no replica that goes.</summary>
    [Rule("CTRL-MOVE-5")]
    protected virtual PartitionState StateOn(ControllerState s, PartitionId id, ImmutableArray<BrokerId> replicas)
    {
        var view = s.Partitions[id];
        var (current, gone) = (view.State!, BrokerSet.Of(view.Replicas.Except(replicas)));
        return NextState(s, id, view with { Replicas = replicas, NeedsNewEpoch = true }, current with
        {
            Isr = current.Isr.Except(gone),
            Elr = current.Elr.Except(gone),
            LastKnown = current.LastKnown.Except(gone),
        })!;
    }

    /// <summary>Returns the former replicas that must still delete their log. The topic's znode lists them, so that a
    /// broker hears of it even if it returns under another controller.</summary>
    [Rule("CTRL-MOVE-6")]
    protected virtual BrokerSet Dismissed(ControllerState s, PartitionId id) =>
        s.Topics[id.Topic].Assignment?.LeftoversOf(id.Partition) is { IsEmpty: false } leftovers
            ? leftovers.Except(s.Partitions[id].Emptied).Except([.. s.Partitions[id].Replicas])
            : BrokerSet.Empty;

    /// <summary>A topic can neither grow nor be deleted while this is true.</summary>
    [Rule("CTRL-MOVE-8")]
    private static bool IsMoving(TopicView topic) =>
        topic.IsChanging || !topic.Wishes.IsEmpty || !topic.Assignment!.Moves.IsEmpty;

    /// <summary>The replicas that could become the leader without an unclean election.</summary>
    private static BrokerSet Candidates(PartitionState? state) =>
        state?.Isr.Union(state.Elr).Union(state.LastKnown) ?? BrokerSet.Empty;

    private static Placement PlacementOf(ControllerState s, PartitionId id)
    {
        var assignment = s.Topics[id.Topic].Assignment!;
        return new(s.Partitions[id].Replicas, assignment.Moves.GetValueOrDefault(id.Partition),
            assignment.LeftoversOf(id.Partition));
    }

    private static bool IsAssigned(ControllerState s, PartitionId id) =>
        s.Partitions.ContainsKey(id) && id.Partition < s.Topics[id.Topic].Assignment!.Partitions.Length;

    /// <summary>Returns whether the stored state of a partition reflects all that the controller knows.</summary>
    private static bool IsAtRest(ControllerState s, PartitionId id) =>
        s.Partitions[id] is { IsLoaded: true, IsWriting: false } && !s.ToCheck.Contains(id);
}
