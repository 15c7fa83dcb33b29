using Reference.Broker.Storage;
using Reference.Replication;

namespace Reference.Broker.Partitions;

/// <summary>Decides when the log directories write their checkpoint files.</summary>
internal sealed class Checkpoints(HostedPartitions host, LogFolders folders)
{
    private const int LogsPerMsOfPause = 32, MsBetweenFlushes = 1000;

    private bool _highWatermarksDirty, _recoveryPointsDirty, _isPaused, _hasFlushed, _waitsAfterFlush;

    /// <summary>What waits for a directory's next write of its logs' start offsets.</summary>
    private readonly Dictionary<FolderWorker, List<Action>> _awaitingStarts = [];
    private readonly HashSet<FolderWorker> _storingStarts = [];

    public void NoteHighWatermark(PartitionId id, long offset)
    {
        folders.NoteHighWatermark(id, offset);
        _highWatermarksDirty = true;
    }

    /// <summary>Schedules an update of the checkpoint files that store the recovery point and the start offset of each
    /// log.</summary>
    public void RequestForLogs() => _recoveryPointsDirty = true;

    /// <summary>Runs an action on the event loop once the present start offsets of a directory's logs are on disk.
    /// </summary>
    public void WhenStartsStored(FolderWorker worker, Action then)
    {
        if (!_awaitingStarts.TryAdd(worker, [then])) _awaitingStarts[worker].Add(then);
    }

    /// <summary>Notes a higher recovery point. Writing each would cost more than the flushes themselves. The price:
    /// after a crash, damage to the records of the last second may pass for a torn tail, and is then cut off
    /// (LOG-RECOVER-1) instead of stopping the broker.</summary>
    public void NoteFlush()
    {
        _hasFlushed = true;
        if (!_waitsAfterFlush) SaveFlushes();
    }

    public void SaveFlushes()
    {
        (_waitsAfterFlush, _hasFlushed) = (_hasFlushed, false);
        if (!_waitsAfterFlush) return;
        RequestForLogs();
        host.Timers.SaveFlushesAfter(MsBetweenFlushes);
    }

    public void RequestAll() => (_highWatermarksDirty, _recoveryPointsDirty) = (true, true);

    public void DropRequests() => (_highWatermarksDirty, _recoveryPointsDirty) = (false, false);

    public void Resume() => _isPaused = false;

    public void WriteIfDue()
    {
        if (_awaitingStarts.Count > 0) foreach (var worker in host.Workers.All) StoreStarts(worker);
        if (_isPaused || !(_highWatermarksDirty || _recoveryPointsDirty)) return;
        foreach (var worker in host.Workers.All) Write(worker, _highWatermarksDirty, _recoveryPointsDirty);
        DropRequests();
        // A checkpoint lists all logs. With many logs, pause between writes, or every flush would rewrite the file.
        _isPaused = folders.All.Any(folder => folder.IsCrowded);
        if (_isPaused) host.Timers.ResumeCheckpointsAfter(host.Lookup.All.Count / LogsPerMsOfPause);
    }

    /// <summary>One write runs at a time, and the next serves all that has come meanwhile.</summary>
    private void StoreStarts(FolderWorker worker)
    {
        if (worker.IsStalled || _storingStarts.Contains(worker) || !_awaitingStarts.Remove(worker, out var waiting))
            return;
        _storingStarts.Add(worker);
        worker.Run(() => host.WhenDone(worker.Folder.StoreStartsAsync(), () =>
        {
            _storingStarts.Remove(worker);
            foreach (var then in waiting) then();
        }));
    }

    /// <summary>
    /// Skips a log directory whose disk has stalled. It requests its checkpoints again when it resumes.
    /// </summary>
    private void Write(FolderWorker worker, bool highWatermarks, bool logs)
    {
        if (worker.IsStalled) return;
        worker.Run(() =>
        {
            if (highWatermarks) host.Watch(worker.Folder.CheckpointHighWatermarksAsync());
            if (logs) host.Watch(worker.Folder.CheckpointLogsAsync());
        });
    }
}
