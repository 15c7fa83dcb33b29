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
    public bool HasLostAllRecords => IsIncomplete && End == Start;

    public LeaderEpoch LastEpoch => Epochs.TruncateTo(End).Last;

    /// <summary>Returns whether another replica loses nothing by becoming a copy of this one, apart from records that
    /// retention has deleted here.</summary>
    /// <remarks>Two logs that have the same leader epoch at one offset agree up to that offset, unless restored
    /// metadata has given out that epoch twice.</remarks>
    [Rule("CTRL-DISK-2")]
    public bool Contains(LogExtent other) =>
        (other.Start >= LostBelow || other.Start == other.End) && other.End <= End
        && (other.End <= Math.Max(Start, other.Start) || Epochs.TruncateTo(other.End).Last == other.LastEpoch);

    /// <inheritdoc/>
    public override string ToString() =>
        $"start offset {Start} and end offset {End}" + (LostBelow > Start ? $", and a gap below {LostBelow}" : "");
}
