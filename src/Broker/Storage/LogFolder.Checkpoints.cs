using Microsoft.Extensions.Logging;
using Reference.Replication;

namespace Reference.Broker.Storage;

/// <summary>Stores the high watermark, the recovery point and the start offset of each log.</summary>
public sealed partial class LogFolder
{
    private readonly CheckpointFile _highWatermarkFile, _recoveryPointFile, _logStartFile, _logStartCopy;
    private readonly SortedDictionary<PartitionId, long> _highWatermarks = [];
    private Task _writing = Task.CompletedTask;

    private CheckpointFile[] CheckpointFiles => [_highWatermarkFile, _recoveryPointFile, _logStartFile, _logStartCopy];

    /// <summary>Returns the high watermark that was last saved for a partition, or 0 if none was saved. The result
    /// always lies within the log.</summary>
    public long HighWatermarkOf(PartitionId partition)
    {
        var high = _highWatermarks.GetValueOrDefault(partition);
        return _logs.TryGetValue(partition, out var log) ? Math.Clamp(high, log.StartOffset, log.EndOffset) : high;
    }

    /// <summary>Remembers a partition's high watermark in memory. <see cref="CheckpointHighWatermarksAsync"/> later
    /// writes it to disk.</summary>
    public void NoteHighWatermark(PartitionId partition, long offset)
    {
        if (_logs.GetValueOrDefault(partition) is not { HasFolder: false }) _highWatermarks[partition] = offset;
    }

    /// <summary>Writes the high watermarks of all partitions to a checkpoint file, after any earlier checkpoint is
    /// complete.</summary>
    public Task CheckpointHighWatermarksAsync() =>
        _writing = _highWatermarkFile.WriteAsync(_writing, [.. _highWatermarks]);

    /// <summary>Writes the recovery points and the start offsets of all logs to checkpoint files.</summary>
    public Task CheckpointLogsAsync()
    {
        _writing =
            _recoveryPointFile.WriteAsync(_writing, [.. OfLogs(log => log.Frozen?.RecoveryPoint ?? log.RecoveryPoint)]);
        return CheckpointStartsAsync();
    }

    /// <summary>Writes the start offsets of all logs, so that a power failure can't bring back the earlier ones.
    /// </summary>
    internal Task StoreStartsAsync() => _writing = FlushNamesAfterAsync(CheckpointStartsAsync());

    private async Task FlushNamesAfterAsync(Task renames)
    {
        await renames.ConfigureAwait(false);
        _disk.FlushFolder("");
    }

    private IEnumerable<KeyValuePair<PartitionId, long>> OfLogs(Func<PartitionLog, long> offsetOf) =>
        from entry in _logs where entry.Value.HasFolder select KeyValuePair.Create(entry.Key, offsetOf(entry.Value));

    private Task CheckpointStartsAsync()
    {
        var starts = OfLogs(log => log.Frozen?.StartOffset ?? log.StartOffset).Where(one => one.Value > 0).ToArray();
        if (!starts.SequenceEqual(_logStartCopy.Latest)) _writing = _logStartCopy.WriteAsync(_writing, starts);
        return _writing = _logStartFile.WriteAsync(_writing, starts);
    }

    /// <summary>Waits until all writes of checkpoint files that are in progress have finished.</summary>
    public Task WaitForCheckpointsAsync() => _writing;

    /// <summary>Call this method before truncating a partition's log. If the truncation will remove records that a
    /// checkpoint file counts as committed, deleted or flushed, the method lowers the offset there. Otherwise it does
    /// nothing.</summary>
    [Rule("REPL-TRUNC-3")]
    public void PrepareTruncation(PartitionId partition, long end)
    {
        if (end < _highWatermarks.GetValueOrDefault(partition)) _highWatermarks[partition] = end;
        if (end < _highWatermarkFile.HighestOf(partition) || end < _logStartFile.HighestOf(partition))
            LowerCheckpoints(partition, end);
        // Otherwise a power failure that tears the next records would look like damage to flushed ones.
        var kept = _logs.TryGetValue(partition, out var log) ? log.KeptBy(end) : end;
        if (kept < _recoveryPointFile.HighestOf(partition))
            _recoveryPointFile.Lower(other => other == partition ? kept : long.MaxValue);
    }

    internal void LowerCheckpoints(PartitionId partition, long end)
    {
        foreach (var file in CheckpointFiles)
            if (end < file.HighestOf(partition)) file.Lower(other => other == partition ? end : long.MaxValue);
    }

    /// <summary>A start that is too high would delete records on all replicas, so the lower of its two copies counts.
    /// </summary>
    [Rule("LOG-READ-6")]
    private void CompareLogStarts()
    {
        var partitions = _logStartFile.Latest.Concat(_logStartCopy.Latest).Select(entry => entry.Key).ToArray();
        if (!_disk.Exists(OffsetCheckpoint.LogStartCopy)) _logStartCopy.TakeOver(partitions, _logStartFile);
        else if (!_disk.Exists(OffsetCheckpoint.LogStart)) _logStartFile.TakeOver(partitions, _logStartCopy);
        var differing = partitions.Where(one => _logStartFile.HighestOf(one) != _logStartCopy.HighestOf(one)).ToArray();
        if (differing.Length == 0) return;
        _log.LogWarning("{File} and {Copy} differ, for example in {Partition}, after an interrupted write or damage. "
            + "The lower offsets count, so repeat your last DeleteRecords requests",
            Path.Combine(_disk.Root, OffsetCheckpoint.LogStart), OffsetCheckpoint.LogStartCopy, differing[0]);
        _logStartFile.Lower(_logStartCopy.HighestOf);
        _logStartCopy.Lower(_logStartFile.HighestOf);
    }

    /// <summary>Corrects the checkpoint files when the broker starts. Any offset beyond the end of a partition's log is
    /// lowered to the log's end offset.</summary>
    [Rule("LOG-RECOVER-5")]
    private void RecoverCheckpoints()
    {
        foreach (var file in CheckpointFiles)
            file.Lower(partition => _logs.TryGetValue(partition, out var log) ? log.EndOffset : 0);
        foreach (var partition in _logs.Keys) NoteHighWatermark(partition, _highWatermarkFile.HighestOf(partition));
    }
}
