using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Broker.Partitions;

/// <summary>Moves logs between the broker's directories while they are in use. It copies one log at a time, in small
/// jobs, during which only that log's partition waits.</summary>
internal sealed class LogMoves(HostedPartitions host, LogFolders folders, RateLimit limit) : IDelayedRequest
{
    private const int PauseMs = 100;
    // The partition waits for the final flush, so background flushes first reduce the unflushed bytes.
    private const int MaxUnflushedSteps = 4, MaxBackgroundFlushes = 5;

    private readonly List<HostedPartition> _queue = [];
    private bool _isBusy;
    private long _lastSize = long.MaxValue, _unflushed;
    private int _flushes;

    bool IDelayedRequest.IsCompleted => false;

    private int StepBytes => folders.All[0].Limits.MoveStepBytes;

    /// <summary>
    /// Starts to move a log to another log directory, and cancels an earlier move to a different one.
    /// </summary>
    [Rule("LOG-MOVE-1")]
    public ErrorCode Begin(PartitionId id, string path)
    {
        var name = Path.TrimEndingDirectorySeparator(path);
        if (!LogFiles.CanHaveFuture(id)) return Refuse(ErrorCode.InvalidTopicException, "its name isn't usable");
        if (folders.All.FirstOrDefault(folder => folder.Name == name) is not { } target)
            return folders.OfflineDirs.Contains(name)
                ? Refuse(ErrorCode.KafkaStorageError, "that log folder is offline")
                : Refuse(ErrorCode.LogDirNotFound, "that isn't in log.dirs");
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
            if (target.IsFull) throw new IOException("its disk is full");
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
        var aside = future.SetAside();
        host.Workers.Of(future.Target).DeleteLater(() => future.Target.DeleteFiles(aside));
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
        _isBusy = _queue.Count > 0;
        if (_queue is [{ Future: { } future } partition, ..]) partition.WhenReady(() => Step(partition, future));
    }

    private void Step(HostedPartition partition, FutureLog future)
    {
        if (partition.Future != future) ContinueAfter(0);
        else if (host.Workers.Of(future.Target).IsStalled) ContinueAfter(PauseMs);
        else if (partition.IsCatchingUp) partition.AfterCatchingUp(Step);
        else if (limit.WaitMs() is > 0 and var waitMs && !future.IsLevelWith(partition.Log))
            ContinueAfter(Math.Min(waitMs, PauseMs));
        else
        {
            var (highWatermark, mayEnd) = (partition.State.HighWatermark, partition.CanChangeLogs);
            future.Log.Frozen = future.Log.Outline;
            partition.InBackground(log => Advance(partition, log, future, highWatermark, mayEnd), next =>
            {
                future.Log.Frozen = null;
                next();
            });
        }
    }

    /// <summary>The job of one step. Returns what the event loop does next.</summary>
    private Action Advance(HostedPartition partition, PartitionLog log, FutureLog future, long committed, bool mayEnd)
    {
        try
        {
            var hasCopied = Copy(log, future, committed);
            if (!future.IsLevelWith(log)) return hasCopied ? () => ContinueAfter(0) : GiveWay;
            if (!mayEnd) return GiveWay;
            if (_unflushed > MaxUnflushedSteps * StepBytes && _flushes++ < MaxBackgroundFlushes)
            {
                var (done, point) = future.Log.BeginFlush();
                return () => AwaitFlush(partition, future, done, point);
            }
            future.Log.CompleteAsCopyOf(log);
            return () => Switch(partition, future);
        }
        catch (IOException e) when (e is not CorruptFileException)
        {
            return () => Fail(partition, future, e);
        }
    }

    /// <summary>Replaces the log by its complete copy. Nothing else may happen to the partition in between.</summary>
    private void Switch(HostedPartition partition, FutureLog future)
    {
        var (source, target) = (partition.Worker, host.Workers.Of(future.Target));
        if (target.IsStalled)
        {
            partition.WaitFor(target, () => Switch(partition, future));
            return;
        }
        var highWatermark = partition.State.Log.CheckpointedHighWatermark;
        try
        {
            target.Folder.Prepare(future, highWatermark);
        }
        catch (IOException e)
        {
            Fail(partition, future, e);
            return;
        }
        Remove(partition);
        var aside = target.Folder.Adopt(future, source.Folder, highWatermark);
        source.DeleteLater(() => source.Folder.DeleteFiles(aside));
        partition.MoveTo(target, future.Log);
        partition.InBackground(target.Folder.Reopen, reopened =>
        {
            partition.ContinueWith(target.Folder.Install(partition.Id, reopened));
            host.LogInfo($"{partition.Id}: moved to {target.Folder.Name}");
            partition.FetchAgain();
            ContinueAfter(0);
        });
    }

    private void GiveWay()
    {
        _queue.Add(_queue[0]);
        _queue.RemoveAt(0);
        ContinueAfter(PauseMs);
    }

    private void Fail(HostedPartition partition, FutureLog future, Exception e)
    {
        ReportFailure(partition, future.Target, e);
        Cancel(partition);
        ContinueAfter(0);
    }

    /// <summary>
    /// Copies what producers have appended since the last step, plus <see cref="StepBytes"/>, so that the copy catches
    /// up.
    /// </summary>
    private bool Copy(PartitionLog log, FutureLog future, long highWatermark)
    {
        var size = log.Size;
        var (left, before) = (StepBytes + Math.Max(size - _lastSize, 0), _unflushed);
        _lastSize = size;
        do
        {
            var bytes = future.CopyFrom(log, limit.Portion(StepBytes), highWatermark);
            if (bytes == 0) break;
            limit.Charge(bytes, canBeSlowed: true);
            (left, _unflushed) = (left - bytes, _unflushed + bytes);
        }
        while (left > StepBytes / 2 && limit.WaitMs() == 0);
        return _unflushed > before;
    }

    private void AwaitFlush(HostedPartition partition, FutureLog future, Task done, FlushPoint point)
    {
        (_unflushed, _lastSize) = (0, long.MaxValue);
        host.WhenDone(Task.WhenAny([done]), () => partition.WhenReady(() =>
        {
            if (partition.Future == future && done.Exception?.InnerException is { } failure)
                Fail(partition, future, failure);
            else
            {
                future.Log.MarkFlushed(point);
                Step(partition, future);
            }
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
