using Reference.Broker.Storage;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>Answers one ListOffsets request, on the event loop of the partitions.</summary>
internal sealed class OffsetLookup(HostedPartitions host, ListOffsetsRequest request, short version)
{
    // The times that stand for something else. Without tiered storage, the earliest local offset is the start, and the
    // last two find nothing.
    private const long Latest = -1, Earliest = -2, MaxTimestamp = -3, EarliestLocal = -4, LatestTiered = -5;
    private const long EarliestPendingUpload = -6;
    private const short FirstVersionWithOffsetNotAvailable = 5;

    private readonly HashSet<PartitionId> _repeated =
    [
        .. request.Topics.SelectMany(topic => topic.Partitions, (topic, one) => new PartitionId(topic.Name, one.Index))
            .CountBy(id => id).Where(counted => counted.Value > 1).Select(counted => counted.Key),
    ];

    private readonly Errands _errands = new(host);

    private bool IsConsumer => request.ReplicaId == HostedPartitions.Consumer;

    public Task<ListOffsetsResponse> AnswerAsync() => _errands.RunAsync(new ListOffsetsResponse
    {
        Topics = [.. request.Topics.Select(topic => new ListOffsetsTopicResult
        {
            Name = topic.Name,
            Partitions = [.. topic.Partitions.Select(asked => Answer(new(topic.Name, asked.Index), asked))],
        })],
    });

    private ListOffsetsPartitionResult Answer(PartitionId id, ListOffsetsPartition asked) =>
        _errands.Add(id, new ListOffsetsPartitionResult { Index = id.Partition }, result => result.Error =
            version > 0 && _repeated.Contains(id) ? ErrorCode.InvalidRequest
            : version < FirstVersionWith(asked.Timestamp) ? ErrorCode.UnsupportedVersion
            : host.Find(id) is { } partition ? Search(partition, asked, result)
            : host.Lookup.WhyMissing(id),
            mayBeginJob: version > 0 && asked.Timestamp is >= 0 or MaxTimestamp);

    private static int FirstVersionWith(long time) => time switch
    {
        >= Earliest => 0,
        MaxTimestamp => 7,
        EarliestLocal => 8,
        LatestTiered => 9,
        EarliestPendingUpload => 11,
        _ => int.MaxValue,
    };

    [Rule("LOG-READ-4")]
    private ErrorCode Search(HostedPartition partition, ListOffsetsPartition asked, ListOffsetsPartitionResult result)
    {
        partition.DropEndedRole();
        var (state, epoch) = (partition.State, new LeaderEpoch(asked.CurrentLeaderEpoch));
        var error = request.ReplicaId == HostedPartitions.DebuggingConsumer
            ? host.Replica.Inspectable(state, epoch, state.Log.Start).Error
            : host.Replica.Readable(state, epoch, state.Log.Start).Error;
        if (error != ReplicaError.None || asked.Timestamp is LatestTiered or EarliestPendingUpload)
            return (ErrorCode)error;
        if (asked.Timestamp is Earliest or EarliestLocal && version > 0) return Found(state.Log.Start, -1);

        var (latestError, end, _) = IsConsumer && asked.Timestamp != Earliest
            ? host.Replica.LatestOffset(state, epoch)
            : new(ReplicaError.None, state.Log.End, epoch);
        if (latestError != ReplicaError.None)
            return version < FirstVersionWithOffsetNotAvailable ? ErrorCode.LeaderNotAvailable : (ErrorCode)latestError;
        if (IsConsumer && request.IsolationLevel == HostedPartitions.ReadCommitted) end = partition.LastStableOffset;

        if (version == 0) result.OldStyleOffsets = [.. SegmentStarts(partition, asked, end).Take(asked.MaxNumOffsets)];
        else if (asked.Timestamp == Latest) return Found(end, -1);
        else partition.InBackground(log => log.FindByTimestamp(TimeOf(log), end), found =>
        {
            if (found is var (offset, timestamp)) Found(offset, timestamp);
        });
        return ErrorCode.None;

        long TimeOf(PartitionLog log) =>
            asked.Timestamp == MaxTimestamp ? Math.Max(log.MaxTimestampBelow(end), 0) : asked.Timestamp;

        ErrorCode Found(long offset, long timestamp)
        {
            var start = state.Log.Epochs.Entries.LastOrDefault(e => e.StartOffset <= offset, new(LeaderEpoch.None, 0));
            (result.Offset, result.Timestamp, result.LeaderEpoch) = (offset, timestamp, start.Epoch.Value);
            return ErrorCode.None;
        }
    }

    /// <summary>Version 0 knows no timestamps. It gets the starts of the segments that were last written before the
    /// time, newest first, and the log's end counts as a segment that is written now.</summary>
    [Rule("LOG-OLD-3")]
    private IEnumerable<long> SegmentStarts(HostedPartition partition, ListOffsetsPartition asked, long end)
    {
        if (asked.Timestamp == Earliest) return [partition.Log.StartOffset];
        var time = asked.Timestamp == Latest ? long.MaxValue : asked.Timestamp;
        return partition.Log.SegmentStarts.Append((Offset: end, WrittenMs: host.Clock.WallMs)).Reverse()
            .SkipWhile(start => start.WrittenMs > time).Select(start => Math.Min(start.Offset, end)).Distinct();
    }
}
