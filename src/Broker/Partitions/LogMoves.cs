using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Broker.Partitions;

/// <summary>Moves logs between the broker's directories while they are in use. It copies one log at a time, in small
/// steps on the event loop of the partitions.</summary>
internal sealed class LogMoves(HostedPartitions host, LogFolders folders, RateLimit limit) : IDelayedRequest
{
    private const int StepBytes = 1024 * 1024, PauseMs = 100;
    // The final flush blocks the event loop, so background flushes first reduce the unflushed bytes.
    private const int MaxUnflushedBytes = 4 * StepBytes, MaxBackgroundFlushes = 5;

    private readonly List<HostedPartition> _queue = [];
    private bool _isBusy;
    private long _lastSize = long.MaxValue, _unflushed;
    private int _flushes;

    bool IDelayedRequest.IsCompleted => false;

    /// <summary>
    /// Starts to move a log to another log directory, and cancels an earlier move to a different one.
    /// </summary>
    [Rule("LOG-MOVE-1")]
    public ErrorCode Begin(PartitionId id, string path)
    {
        var name = Path.TrimEndingDirectorySeparator(path);
        if (!LogFiles.CanHaveFuture(id)) return Refuse(ErrorCode.InvalidTopicException, "its name isn't usable");
        if (folders.All.FirstOrDefault(folder => folder.Name == name) is not { } target)
            return Refuse(ErrorCode.LogDirNotFound, "that isn't in log.dirs");
        if (host.Find(id) is { } partition) return Begin(partition, target);
        folders.Prefer(id, target);
        var error = host.Lookup.WhyMissing(id);
        return error == ErrorCode.NotLeaderOrFollower ? ErrorCode.ReplicaNotAvailable : error;

        ErrorCode Refuse(ErrorCode error, string why)
        {
            var topic = Properties.Shown(id.Topic[..Math.Min(id.Topic.Length, TopicRules.MaxNameLength)]);
            host.LogInfo($"{topic}-{id.Partition} can't move to the requested folder, because {why}");
            return error;
        }
    }

    public ErrorCode Begin(HostedPartition partition, LogFolder target)
    {
        if (partition.Future?.Target == target) return ErrorCode.None;
        Cancel(partition);
        if (folders.HomeOf(partition.Id) == target) return ErrorCode.None;
        partition.Log.Settle();
        try
        {
            if (!target.IsFree(partition.Id)) throw new IOException(target.NameIsTaken(partition.Id).Message);
            if (!target.HasRoomForLogs) throw new IOException($"too few files can be opened. {Descriptors.Remedy}");
            partition.Future = target.CreateFuture(partition.Id, partition.Log.Settings);
        }
        catch (IOException e)
        {
            ReportFailure(partition, target, e);
            return ErrorCode.KafkaStorageError;
        }
        _queue.Add(partition);
        if (!_isBusy) ContinueAfter(0);
        return ErrorCode.None;
    }

    /// <summary>Cancels a partition's move to another log directory, if any, and deletes the future replica.</summary>
    public void Cancel(HostedPartition partition)
    {
        if (partition.Future is not { } future) return;
        Remove(partition);
        future.Discard();
    }

    /// <summary>Closes the future replicas. Their folders stay, so that the next start resumes the moves.</summary>
    public void Close()
    {
        foreach (var partition in _queue) partition.Future!.Log.Dispose();
        _queue.Clear();
    }

    void IDelayedRequest.Expire() => Step();

    private void Step()
    {
        _isBusy = false;
        if (_queue is not [var partition, ..]) return;
        var future = partition.Future!;
        if (partition.IsParked || host.Workers.IsParked(future.Target))
        {
            ContinueAfter(PauseMs);
            return;
        }
        try
        {
            if (!Advance(partition, future)) return;
            future.Target.Prepare(future, partition.Log, partition.State.Log.CheckpointedHighWatermark);
        }
        catch (IOException e) when (e is not CorruptFileException)
        {
            ReportFailure(partition, future.Target, e);
            Cancel(partition);
            ContinueAfter(0);
            return;
        }
        Remove(partition);
        var highWatermark = partition.State.Log.CheckpointedHighWatermark;
        partition.Worker = host.Workers.Of(future.Target);
        partition.ContinueWith(future.Target.Adopt(future, folders.HomeOf(partition.Id)!, highWatermark));
        host.LogInfo($"{partition.Id}: moved to {future.Target.Name}");
        ContinueAfter(0);
    }

    /// <summary>
    /// Returns true if the future replica can replace the log now. Otherwise, schedules the next step of the copy.
    /// </summary>
    private bool Advance(HostedPartition partition, FutureLog future)
    {
        var waitMs = limit.WaitMs();
        var hasCopied = waitMs == 0 && Copy(partition, future);
        var isLevel = future.IsLevelWith(partition.Log);
        if (!isLevel && (hasCopied || waitMs > 0)) ContinueAfter(Math.Min(waitMs, PauseMs));
        else if (!isLevel || !partition.CanChangeLogs)
        {
            _queue.RemoveAt(0);
            _queue.Add(partition);
            ContinueAfter(PauseMs);
        }
        else if (_unflushed > MaxUnflushedBytes && _flushes++ < MaxBackgroundFlushes) Flush(partition, future);
        else return true;
        return false;
    }

    /// <summary>
    /// Copies what producers have appended since the last step, plus <see cref="StepBytes"/>, so that the copy catches
    /// up.
    /// </summary>
    private bool Copy(HostedPartition partition, FutureLog future)
    {
        var size = partition.Log.Size;
        var (left, before) = (StepBytes + Math.Max(size - _lastSize, 0), _unflushed);
        _lastSize = size;
        do
        {
            var bytes = future.CopyFrom(partition.Log, limit.Portion(StepBytes), partition.State.HighWatermark);
            if (bytes == 0) break;
            limit.Charge(bytes, canBeSlowed: true);
            (left, _unflushed) = (left - bytes, _unflushed + bytes);
        }
        while (left > StepBytes / 2 && limit.WaitMs() == 0);
        return _unflushed > before;
    }

    private void Flush(HostedPartition partition, FutureLog future)
    {
        (_isBusy, _unflushed, _lastSize) = (true, 0, long.MaxValue);
        var (done, point) = future.Log.BeginFlush();
        host.WhenDone(Task.WhenAny([done]), () => host.Workers.WhenReady(() =>
        {
            if (partition.Future == future && done.Exception?.InnerException is { } failure)
            {
                ReportFailure(partition, future.Target, failure);
                Cancel(partition);
            }
            else future.Log.MarkFlushed(point);
            Step();
        }));
    }

    private void ContinueAfter(int ms)
    {
        _isBusy = true;
        if (ms > 0) host.Timers.StartTimeout(this, ms);
        else host.WhenBatchDone(() => host.Post(Work.Of(Step)));
    }

    private void Remove(HostedPartition partition)
    {
        if (_queue is [var first, ..] && first == partition) (_lastSize, _unflushed, _flushes) = (long.MaxValue, 0, 0);
        _queue.Remove(partition);
        partition.Future = null;
    }

    private void ReportFailure(HostedPartition partition, LogFolder target, Exception e) =>
        host.LogWarning($"{partition.Id} stays where it is, because it can't be copied to {target.Name}: {e.Message}");
}
