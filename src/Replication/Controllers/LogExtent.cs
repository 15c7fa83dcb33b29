using Reference.Replication.Replicas;

namespace Reference.Replication.Controllers;

/// <summary>The offset range and leader epochs of a replica's log, as reported to the controller for comparing
/// replicas.</summary>
/// <param name="Start">The offset of its first record.</param>
/// <param name="End">The offset after its last record.</param>
/// <param name="Epochs">The leader epochs of its records.</param>
/// <param name="LostBelow">The offset below which segments may be missing, or 0 if only the log's end may be.</param>
/// <param name="IsIncomplete">Whether it has lost any records. If not, it may still be behind the others.</param>
/// <param name="KnownEpoch">The latest leader epoch that it has heard of, with or without records.</param>
internal sealed partial record LogExtent(
    long Start, long End, LeaderEpochs Epochs, long LostBelow, bool IsIncomplete, LeaderEpoch KnownEpoch)
    : IFingerprinted
{
    /// <summary>The offset below which the replica knows its records to be committed.</summary>
    public long Committed { get; init; }

    /// <inheritdoc cref="ReplicaLog.CurrentEpoch"/>
    /// <remarks>A broker of an earlier release doesn't report it.</remarks>
    public LeaderEpoch CurrentEpoch { get; init; } = LeaderEpoch.None;

    public bool HasLostAllRecords => IsIncomplete && End == Start;

    /// <summary>Whether a consumer might skip lost records without an error.</summary>
    public bool HasGap => LostBelow > Start;

    public LeaderEpoch LastEpoch => Epochs.TruncateTo(End).Last;

    public (LeaderEpoch LastEpoch, long End) Recency => (LastEpoch, End);

    /// <param name="s">The replica.</param>
    /// <param name="lostBelow">The offset below which its broker has missed segments when it started.</param>
    public static LogExtent Of(ReplicaState s, long lostBelow = 0) =>
        new(s.Log.Start, s.Log.End, s.Log.Epochs, s.IsIncomplete ? lostBelow : 0, s.IsIncomplete, s.EnteredEpoch)
        {
            Committed = s.HighWatermark,
            CurrentEpoch = s.Log.CurrentEpoch,
        };

    /// <summary>Returns whether another replica loses nothing by becoming a copy of this one, apart from records that
    /// retention has deleted here.</summary>
    /// <remarks>Two logs that have the same leader epoch at one offset agree up to that offset, unless restored
    /// metadata has given out that epoch twice.</remarks>
    [Rule("CTRL-DISK-2")]
    public bool Contains(LogExtent other) =>
        (other.Start >= LostBelow || other.Start == other.End) && other.End <= End
        && (other.End <= Math.Max(Start, other.Start) || Epochs.TruncateTo(other.End).Last == other.LastEpoch);

    public bool IsSameAs(LogExtent other) => End == other.End && Contains(other);

    /// <summary>Returns whether this log has all that another replica knows to be committed.</summary>
    public bool HasCommittedOf(LogExtent other) =>
        Contains(other with { End = Math.Max(other.Start, other.Committed) });

    /// <summary>Returns whether the partition loses nothing and may gain, if this log leads instead of another. A log
    /// that starts earlier has missed a deletion, so only committed records speak for it.</summary>
    [Rule("CTRL-LEAD-12")]
    public bool IsAheadOf(LogExtent other) => other.HasCommittedOf(this)
        ? End > other.End && Start >= other.Start && Contains(other)
        : HasCommittedOf(other) && (Contains(other) || LastEpoch > other.LastEpoch);

    /// <inheritdoc/>
    public override string ToString() =>
        $"start offset {Start} and end offset {End}" + (HasGap ? $", and a gap below {LostBelow}" : "");
}
