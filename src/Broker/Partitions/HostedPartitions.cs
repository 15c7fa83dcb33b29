using Microsoft.Extensions.Logging;
using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Broker.Partitions;

/// <summary>Stores all partitions of a broker and serves the requests for them. One event loop owns all replicas and
/// logs.</summary>
/// <remarks>The thread that receives a record batch validates it, using <see cref="PublishedSettings"/>. The event loop
/// then appends the batch, and responds when it has finished its current work. No memory is allocated per record. If a
/// log is damaged or can't be written, <see cref="Completion"/> fails, and the process must stop.</remarks>
public sealed partial class HostedPartitions : IPartitions
{
    // replica.fetch.backoff.ms. It is short, because followers of a new leader wait this long.
    private const int RetryMs = 50;
    private const int Capacity = 4096;
    private const int LogsPerMsOfPause = 32;

    private readonly ICluster _cluster;
    private readonly LogFolders _folders;
    private readonly ILogger _log;
    private readonly ReplicaObservers _observers;
    private readonly Action? _flush;
    private readonly Dictionary<PartitionId, HostedPartition> _partitions = [];
    private readonly Dictionary<BrokerId, LeaderFetcher> _fetchers = [];
    private readonly Dictionary<long, IPendingAppend> _pendingAppends = [];
    private readonly List<HostedPartition> _changed = [];
    private readonly List<PendingFetch> _dueFetches = [];
    private readonly List<Action> _afterBatch = [];
    private readonly Dictionary<HostAlarm, HashSet<HostedPartition>> _alarmed =
        new() { [HostAlarm.LagCheck] = [], [HostAlarm.Retry] = [], [HostAlarm.Checkpoint] = [] };
    private readonly RequestTimeouts _timeouts = new();
    private readonly Alarms<HostAlarm> _alarms;
    private readonly EventLoop<Work> _loop;
    private readonly LogMoves _moves;
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _closing = new();
    private ImmutableDictionary<PartitionId, LogSettings> _publishedSettings =
        ImmutableDictionary<PartitionId, LogSettings>.Empty;
    private LeadershipChanged? _leadershipChanged;
    private long? _timeoutAlarmMs;
    private long _token;
    private ImmutableDictionary<string, int> _awaitedFlushes = [];
    private Task _compaction = Task.CompletedTask;
    private bool _highWatermarksDirty, _recoveryPointsDirty, _areCheckpointsPaused;

    /// <summary>Creates a replica for each log in the log directory. Each replica stays inactive until the controller
    /// makes it a leader or a follower.</summary>
    /// <param name="observers">Creates the observers of each replica, such as the trace and the check of
    /// invariants.</param>
    /// <param name="afterBatch">Runs each time the event loop has finished its current work, for example to write the
    /// trace.</param>
    public HostedPartitions(BrokerSettings settings, LogFolder folder, ICluster cluster, IClock clock, ILogger log,
        ReplicaObservers observers, Action? afterBatch = null)
        : this(settings, new LogFolders(folder), cluster, clock, log, observers, afterBatch)
    {
    }

    internal HostedPartitions(BrokerSettings settings, LogFolders folders, ICluster cluster, IClock clock, ILogger log,
        ReplicaObservers observers, Action? afterBatch)
    {
        (Settings, _folders, _cluster, Clock, _log, _observers, _flush) =
            (settings, folders, cluster, clock, log, observers, afterBatch);
        Replica = new(cluster.Self, settings.ReplicaLagTimeMaxMs);
        Sessions = new(settings.FetchSessionSlots);
        RefusedReplicas = new(clock, log);
        LeaderLimit = new(clock, () => Live.LeaderThrottledRate);
        FollowerLimit = new(clock, () => Live.FollowerThrottledRate);
        _moves = new(this, folders, new(clock, () => Live.AlterLogDirsRate));
        _loop = new("the partitions", Capacity, work => work.Run(), AfterBatch);
        _alarms = new(clock, alarm => _loop.Inbox.Post(Work.Of(() => OnAlarm(alarm))));
        if (settings.LogCleanerEnable) PauseCompaction();
        _alarms.Set(HostAlarm.Retention, settings.LogRetentionCheckIntervalMs);
        ScheduleProducerExpiry();
        foreach (var (id, partitionLog) in folders.Logs) Host(id, partitionLog, folders.TailKept);
        foreach (var (id, target) in folders.Interrupted) Post(Work.Of(() => _moves.Begin(_partitions[id], target)));
        Completion = Task.WhenAny(_failed.Task, _loop.RunAsync()).Unwrap();
    }

    /// <summary>This task completes when all partitions are closed. It fails if a log is damaged or can't be
    /// written.</summary>
    public Task Completion { get; }

    /// <summary>The partitions that this broker stores, with the settings of their logs. The event loop replaces this
    /// snapshot after each change, and any thread can read it.</summary>
    internal ImmutableDictionary<PartitionId, LogSettings> PublishedSettings => Volatile.Read(ref _publishedSettings);

    internal BrokerSettings Settings { get; }

    internal Contacts Contacts => field ??= new(Clock);

    /// <summary>The settings with the changes that an operator has made while the broker runs.</summary>
    internal BrokerSettings Live => _cluster.Settings ?? Settings;

    internal RateLimit LeaderLimit { get; }

    internal RateLimit FollowerLimit { get; }

    internal IClock Clock { get; }

    internal Replica Replica { get; }

    internal LastRefusals Refusals { get; } = new();

    internal FetchSessions Sessions
    {
        get
        {
            AssertInside();
            return field;
        }
    }

    /// <inheritdoc cref="LoopScope.AssertInside"/>
    internal void AssertInside() => _loop.AssertInside();

    /// <summary>Sets the function that is called when this broker starts or stops leading a partition. The function
    /// runs on the event loop.</summary>
    internal void WhenLeadershipChanges(LeadershipChanged changed) => Post(Work.Of(() => _leadershipChanged = changed));

    internal void NotifyLeadershipChanged(PartitionId id, LeaderEpoch term, bool leads) =>
        _leadershipChanged?.Invoke(id, term, leads);

    /// <summary>Returns the broker epoch that the controller has last reported for a broker.</summary>
    internal BrokerEpoch BrokerEpochOf(BrokerId broker) => _cluster.BrokerEpochOf(broker);

    internal long NextToken() => _token++;

    /// <summary>Remembers that the request <c>produce</c> is waiting for the result of a log append. The <c>token</c>
    /// identifies the append.</summary>
    internal void ExpectAppendResult(long token, IPendingAppend produce) => _pendingAppends[token] = produce;

    internal void AnswerProduce(HostedPartition partition, AnswerProduce answer)
    {
        if (_pendingAppends.Remove(answer.Token, out var produce))
            produce.Answer(answer.Token, answer.Error, answer.BaseOffset);
        else LogInfo($"{partition.Id}: no request waits for the response {answer}");
    }

    /// <summary>Marks a partition as changed, so that the event loop checks whether waiting requests for this partition
    /// can now be answered.</summary>
    internal void MarkChanged(HostedPartition partition)
    {
        if (!partition.IsChanged) _changed.Add(partition);
        partition.IsChanged = true;
    }

    /// <summary>Schedules an action, such as sending a response. The event loop runs the action when it has finished
    /// its current work.</summary>
    internal void WhenBatchDone(Action run) => _afterBatch.Add(run);

    /// <summary>Waits for a task, and then runs an action on the event loop. If the task fails, the broker
    /// stops.</summary>
    internal void WhenDone(Task task, Action then) => Watch(PostAfter(task, then));

    private async Task PostAfter(Task task, Action then)
    {
        await task.ConfigureAwait(false);
        _loop.Inbox.Post(Work.Of(then));
    }

    internal LeaderFetcher FetcherOf(BrokerId leader)
    {
        if (!_fetchers.TryGetValue(leader, out var fetcher))
            _fetchers[leader] = fetcher = new(this, _cluster, leader, _log, _closing.Token);
        return fetcher;
    }

    internal void CheckpointHighWatermark(PartitionId id, long offset)
    {
        _folders.NoteHighWatermark(id, offset);
        _highWatermarksDirty = true;
    }

    /// <inheritdoc cref="LogFolder.PrepareTruncation"/>
    internal void PrepareTruncation(HostedPartition partition, long end)
    {
        _folders.PrepareTruncation(partition.Id, end);
        if (end < partition.Log.RecoveryPoint) RequestLogCheckpoint();
    }

    /// <summary>Schedules an update of the checkpoint files that store the recovery point and the start offset of each
    /// log.</summary>
    internal void RequestLogCheckpoint() => _recoveryPointsDirty = true;

    internal void LogInfo(string what) => _log.LogInformation("{What}", what);

    internal void LogWarning(string what) => _log.LogWarning("{What}", what);

    internal void WriteIsr(HostedPartition partition, WriteIsr order)
    {
        _folders.FlushJournals();       // A restarted leader must know that it may have changed the ISR (REPL-LEAD-3).
        Watch(WriteIsrAsync(partition, order));
    }

    internal void ReadState(HostedPartition partition, ReadState order) => Watch(ReadStateAsync(partition, order));

    internal async Task<PartitionState?> ReadStateAsync(HostedPartition partition)
    {
        try
        {
            return await _cluster.ReadState(partition.Id, partition.Log.TopicId).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return null;        // The broker is closing, and its partitions are next.
        }
    }

    internal void NoteSuccessor(PartitionId id, PartitionState stored)
    {
        LogInfo($"{id}: the ensemble shows that this leader has been replaced: {stored}");
        (_cluster as ILearnsLeaders)?.Learn(id, stored);
    }

    /// <summary>Counts the flushes without which records aren't acknowledged.</summary>
    internal void CountAwaitedFlushes(string root, int more) => Volatile.Write(
        ref _awaitedFlushes, _awaitedFlushes.SetItem(root, _awaitedFlushes.GetValueOrDefault(root) + more));

    /// <summary>Returns whether acknowledgements wait for a flush in a log directory. Any thread can ask.</summary>
    internal bool AwaitsFlush(string root) => Volatile.Read(ref _awaitedFlushes).GetValueOrDefault(root) > 0;

    private async Task WriteIsrAsync(HostedPartition partition, WriteIsr order)
    {
        int? version = null;
        try
        {
            version = await _cluster.WriteIsr(partition.Id, order, partition.Log.TopicId).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            _log.LogWarning("{Partition}: the ISR change failed ({Order}): {Why}", partition.Id, order, e.Message);
        }
        Post(Work.Of(() => partition.Take(
            version is { } v ? new IsrWritten(order.LeaderEpoch, v) : new IsrWriteFailed(order.LeaderEpoch))));
    }

    private async Task ReadStateAsync(HostedPartition partition, ReadState order)
    {
        try
        {
            var state = await _cluster.ReadState(partition.Id, partition.Log.TopicId).ConfigureAwait(false);
            Post(Work.Of(() => partition.Take(new StateRead(order.LeaderEpoch, state))));
        }
        catch (OperationCanceledException)
        {
            // The broker is closing, and its partitions are next.
        }
    }

    private void AfterBatch()
    {
        for (var at = 0; at < _changed.Count; at++) _changed[at].UpdateLedger();
        for (var at = 0; at < _changed.Count; at++)
        {
            var partition = _changed[at];
            partition.WakeSessions();
            partition.IsChanged = false;
            partition.FlushIfRequested();
            partition.ResumeReads();
            for (var waiting = partition.WaitingFetches.Count - 1; waiting >= 0; waiting--)
            {
                var fetch = partition.WaitingFetches[waiting];
                if (!fetch.IsDue) _dueFetches.Add(fetch);
                fetch.IsDue = true;
            }
        }
        _changed.Clear();
        foreach (var fetch in _dueFetches)
        {
            fetch.IsDue = false;
            fetch.TryComplete();
        }
        _dueFetches.Clear();
        foreach (var answer in _afterBatch) answer();
        _afterBatch.Clear();
        _flush?.Invoke();
        if ((_highWatermarksDirty || _recoveryPointsDirty) && !_areCheckpointsPaused) WriteCheckpoints();
    }

    private void WriteCheckpoints()
    {
        foreach (var folder in _folders.All)
        {
            if (_highWatermarksDirty) Watch(folder.CheckpointHighWatermarksAsync());
            if (_recoveryPointsDirty) Watch(folder.CheckpointLogsAsync());
        }
        (_highWatermarksDirty, _recoveryPointsDirty) = (false, false);
        // Each write lists all logs. So if there are many, a log that is flushed often must not cause one each time.
        _areCheckpointsPaused = _folders.All.Any(folder => folder.IsCrowded);
        if (_areCheckpointsPaused) _alarms.Set(HostAlarm.CheckpointPause, _partitions.Count / LogsPerMsOfPause);
    }

    /// <summary>Lets a task run in the background. If it fails, so does <see cref="Completion"/>, and the broker stops.
    /// </summary>
    internal async void Watch(Task task)
    {
        try
        {
            await task.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_closing.IsCancellationRequested)
        {
            // The task has ended as it was told to.
        }
        catch (Exception e)
        {
            _failed.TrySetException(e);
        }
    }

    /// <summary>Runs an action on the event loop. The returned task completes when the action is done.</summary>
    internal Task Do(Action run)
    {
        var (work, done) = Work.WithResult(() =>
        {
            run();
            return true;
        });
        Post(work);
        return done;
    }

    /// <summary>An idle loop runs on the caller's thread. If that is in another loop, such as the groups', a stalled
    /// disk would stop that one too.</summary>
    internal void Post(Work work)
    {
        if (!_loop.Inbox.Add(work)) work.Cancel();
        else if (_loop.Scope.IsInsideAnother) Watch(WakeLaterAsync());
        else _loop.Inbox.Wake();
    }

    private async Task WakeLaterAsync()
    {
        await Task.Yield();
        _loop.Inbox.Wake();
    }
}

/// <summary>Creates objects that observe each step of a replica's state machine, for example to check
/// invariants.</summary>
public delegate IReadOnlyList<IStepObserver<ReplicaState, ReplicaInput, ReplicaEffect>> ReplicaObservers(
    PartitionId id, ReplicaState initial);
