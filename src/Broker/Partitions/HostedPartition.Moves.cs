using Reference.Broker.Storage;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;

namespace Reference.Broker.Partitions;

/// <summary>What a partition needs while its data moves, to another broker or to another directory.</summary>
public sealed partial class HostedPartition
{
    private bool _isCompacting;

    /// <summary>Whether the topic's settings subject this replica to the broker's rate as a leader, and as a follower.
    /// </summary>
    internal (bool AsLeader, bool AsFollower) Throttled { get; set; }

    /// <summary>Whether the throttle may delay this follower's next fetch.</summary>
    internal bool MayPause => Throttled.AsFollower && host.Replica.MayPause(State, _leadersHighWatermark);

    /// <summary>The copy that will replace the log, or null.</summary>
    internal FutureLog? Future { get; set; }

    /// <summary>Whether nothing relies on the files of the present log.</summary>
    internal bool CanChangeLogs => !_isCompacting && !log.IsIncomplete;

    /// <summary>Goes on with a copy of the log, all of which is on disk.</summary>
    internal void ContinueWith(PartitionLog copy)
    {
        (log, _segments, _unflushed) = (copy, copy.SegmentCount, 0);
        Take(new Flushed(log.EndOffset));
        host.Checkpoints.RequestForLogs();
        host.MarkChanged(this);
    }

    internal LogDirPartition DescribeLog(bool isFuture) => new()
    {
        Index = id.Partition,
        IsFuture = isFuture,
        Size = isFuture ? Future!.Log.Size : log.Size,
        OffsetLag = Math.Max(0, isFuture ? log.EndOffset - Future!.Log.EndOffset : FetchLag),
    };
}
