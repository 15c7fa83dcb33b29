using Reference.Broker.Storage;
using Reference.Replication;

namespace Reference.Broker.Partitions;

/// <summary>Decides when the log directories write their checkpoint files.</summary>
internal sealed class Checkpoints(HostedPartitions host, LogFolders folders)
{
    private const int LogsPerMsOfPause = 32;

    private bool _highWatermarksDirty, _recoveryPointsDirty, _isPaused;

    public void NoteHighWatermark(PartitionId id, long offset)
    {
        folders.NoteHighWatermark(id, offset);
        _highWatermarksDirty = true;
    }

    /// <summary>Truncates a log. Its checkpoints are lowered to the new end first.</summary>
    public void Truncate(HostedPartition partition, long end, Action<long> cut)
    {
        if (end < partition.Log.RecoveryPoint) RequestForLogs();
        var home = folders.HomeOf(partition.Id);
        partition.OnDisk(() =>
        {
            home?.PrepareTruncation(partition.Id, end);
            cut(end);
        });
    }

    /// <summary>Schedules an update of the checkpoint files that store the recovery point and the start offset of each
    /// log.</summary>
    public void RequestForLogs() => _recoveryPointsDirty = true;

    public void RequestAll() => (_highWatermarksDirty, _recoveryPointsDirty) = (true, true);

    public void DropRequests() => (_highWatermarksDirty, _recoveryPointsDirty) = (false, false);

    public void Resume() => _isPaused = false;

    public void WriteIfDue()
    {
        if (_isPaused || !(_highWatermarksDirty || _recoveryPointsDirty)) return;
        foreach (var folder in folders.All) Write(folder, _highWatermarksDirty, _recoveryPointsDirty);
        DropRequests();
        // A checkpoint lists all logs. With many logs, pause between writes, or every flush would rewrite the file.
        _isPaused = folders.All.Any(folder => folder.IsCrowded);
        if (_isPaused) host.Timers.ResumeCheckpointsAfter(host.Lookup.All.Count / LogsPerMsOfPause);
    }

    /// <summary>
    /// Skips a log directory whose disk has stalled. It requests its checkpoints again when it resumes.
    /// </summary>
    private void Write(LogFolder folder, bool highWatermarks, bool logs)
    {
        if (host.Workers.Of(folder) is not { } worker) Begin();
        else if (!worker.IsParked) worker.Run(Begin);

        void Begin()
        {
            if (highWatermarks) host.Watch(folder.CheckpointHighWatermarksAsync());
            if (logs) host.Watch(folder.CheckpointLogsAsync());
        }
    }
}
