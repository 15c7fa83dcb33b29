using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Replication.Replicas;

/// <summary>What the sender of a marker knew, so that a leader can tell whether the marker is late.</summary>
/// <param name="LeaderEpoch">The leader epoch to which it was sent.</param>
/// <param name="Retries">How often its coordinator has repeated markers of this transactional id in its term.</param>
internal sealed partial record MarkerFence(LeaderEpoch LeaderEpoch, int Retries) : IFingerprinted
{
    /// <summary>For the abort of a hanging transaction, the offset of that transaction's last record.</summary>
    public long? LastOffset { get; init; }
}

/// <summary>The leader's rules for markers. A marker ends whatever its producer has open, so the leader must refuse one
/// that was meant for an earlier transaction.</summary>
public partial class Replica
{
    /// <summary>Appends a coordinator's marker, and acknowledges it once it is committed.</summary>
    [Rule("REPL-TXN-5")]
    protected virtual Step OnMarker(ReplicaState s, ProduceReceived i, ProducerBatch marker)
    {
        var lead = s.Lead!;
        var state = lead.Producers!.States.GetValueOrDefault(marker.ProducerId);
        var error = state is null ? ReplicaError.None : CheckMarker(state, marker, i.RaisesEpoch);
        if (error != ReplicaError.None) return RefuseProduce(s, i, error);
        if (MayBeLate(s, state, i)) return RefuseProduce(s, i, ReplicaError.FencedLeaderEpoch);

        ImmutableArray<Verification> verifications =
            [.. lead.Verifications.Select(v => v.ProducerId == marker.ProducerId ? v with { SawMarker = true } : v)];
        var retries = RetriesAfter(lead, state, marker, i.Fence);
        var next = s with { Lead = lead with { Verifications = verifications, MarkerRetries = retries } };
        return AppendBatch(RememberBatch(next, marker), i);
    }

    /// <summary>
    /// Refuses a marker from a fenced producer or coordinator. A marker that bumps the epoch is also refused if a
    /// transaction is open in that new epoch: it is a late duplicate, and would end the wrong transaction.
    /// </summary>
    [Rule("REPL-TXN-5")]
    protected virtual ReplicaError CheckMarker(ProducerState state, ProducerBatch marker, bool raisesEpoch)
    {
        var isLate = raisesEpoch && marker.Epoch == state.Epoch && state.IsInTransaction;
        if (marker.Epoch < state.Epoch || isLate) return ReplicaError.InvalidProducerEpoch;
        return marker.CoordinatorEpoch < state.CoordinatorEpoch
            ? ReplicaError.TransactionCoordinatorFenced
            : ReplicaError.None;
    }

    /// <summary>
    /// Returns whether a marker may be for an earlier transaction of the same producer epoch. A coordinator goes on
    /// only after a retry has succeeded: here, or at a later leader.
    /// </summary>
    [Rule("REPL-TXN-11")]
    protected virtual bool MayBeLate(ReplicaState s, ProducerState? state, ProduceReceived i)
    {
        if (i is not { Fence: { } fence, Idempotent: { } marker }) return false;
        if (fence.LeaderEpoch != s.Partition!.LeaderEpoch) return true;
        if (fence.LastOffset is { } last) return !IsStillOpen(state, last);
        return marker.CoordinatorEpoch == state?.CoordinatorEpoch
            && fence.Retries < s.Lead!.MarkerRetries.GetValueOrDefault(marker.ProducerId);
    }

    [Rule("TXN-HANG-1")]
    private static bool IsStillOpen(ProducerState? state, long lastOffset) =>
        state is { IsInTransaction: true } && state.LastOffset == lastOffset;

    /// <summary>Each coordinator counts from 0.</summary>
    [Rule("REPL-TXN-11")]
    private static ImmutableSortedDictionary<long, int> RetriesAfter(
        Leadership lead, ProducerState? state, ProducerBatch marker, MarkerFence? fence) =>
        fence is { Retries: > 0 } ? lead.MarkerRetries.SetItem(marker.ProducerId, fence.Retries)
        : marker.CoordinatorEpoch == state?.CoordinatorEpoch ? lead.MarkerRetries
        : lead.MarkerRetries.Remove(marker.ProducerId);
}
