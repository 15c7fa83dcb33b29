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

    private readonly ICluster _cluster;
    private readonly LogFolders _folders;
    private readonly ILogger _log;
    private readonly ReplicaObservers _observers;
    private readonly Action? _flush;
    private readonly Dictionary<PartitionId, HostedPartition> _partitions = [];
    private readonly Dictionary<BrokerId, LeaderFetcher> _fetchers = [];
    private readonly Dictionary<long, IPendingAppend> _pendingAppends = [];
    private readonly List<HostedPartition> _changed = [];
    private readonly List<Action> _afterBatch = [];
    private readonly Dictionary<HostAlarm, HashSet<HostedPartition>> _alarmed =
        new() { [HostAlarm.LagCheck] = [], [HostAlarm.Retry] = [], [HostAlarm.Checkpoint] = [] };
    private readonly RequestTimeouts _timeouts = new();
    private readonly Alarms<HostAlarm> _alarms;
    private readonly EventLoop<Work> _loop;
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _closing = new();
    private ImmutableDictionary<PartitionId, LogSettings> _publishedSettings =
        ImmutableDictionary<PartitionId, LogSettings>.Empty;
    private LeadershipChanged? _leadershipChanged;
    private long? _timeoutAlarmMs;
    private long _token;
    private Task _compaction = Task.CompletedTask;
    private bool _highWatermarksDirty, _recoveryPointsDirty;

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
        _loop = new("the partitions", Capacity, work => work.Run(), AfterBatch);
        _alarms = new(clock, alarm => _loop.Inbox.Post(Work.Of(() => OnAlarm(alarm))));
        if (settings.LogCleanerEnable) _alarms.Set(HostAlarm.Compaction, settings.LogCleanerBackoffMs);
        _alarms.Set(HostAlarm.Retention, settings.LogRetentionCheckIntervalMs);
        foreach (var (id, partitionLog) in folders.Logs) Host(id, partitionLog, folders.TailKept);
        Completion = Task.WhenAny(_failed.Task, _loop.RunAsync()).Unwrap();
    }

    /// <summary>This task completes when all partitions are closed. It fails if a log is damaged or can't be
    /// written.</summary>
    public Task Completion { get; }

    /// <summary>The partitions that this broker stores, with the settings of their logs. The event loop replaces this
    /// snapshot after each change, and any thread can read it.</summary>
    internal ImmutableDictionary<PartitionId, LogSettings> PublishedSettings => Volatile.Read(ref _publishedSettings);

    internal BrokerSettings Settings { get; }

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

    /// <summary>Returns a partition, or null if this broker doesn't store it.</summary>
    internal HostedPartition? Find(PartitionId id)
    {
        AssertInside();
        return _partitions.GetValueOrDefault(id);
    }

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

    /// <summary>Starts the timeout of a waiting request. If the request is still waiting after this time,
    /// <see cref="IDelayedRequest.Expire"/> is called.</summary>
    internal void StartTimeout(IDelayedRequest request, int ms)
    {
        _timeouts.Add(request, ms, Clock.NowMs);
        if (_timeoutAlarmMs is { } at && at <= Clock.NowMs + ms) return;
        _timeoutAlarmMs = Clock.NowMs + ms;
        _alarms.Set(HostAlarm.Timeouts, ms);
    }

    /// <summary>Sets a timer for a partition's state machine. Partitions that wait for the same kind of timeout share
    /// one timer.</summary>
    internal void SetAlarm(HostedPartition partition, ReplicaAlarm alarm)
    {
        var name = (HostAlarm)alarm;
        var alarmed = _alarmed[name];
        if (alarmed.Count == 0) _alarms.Set(name, PeriodOf(name));
        alarmed.Add(partition);
    }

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

    /// <summary>Removes a partition from this broker and deletes its log.</summary>
    internal void Delete(HostedPartition partition)
    {
        _partitions.Remove(partition.Id);
        _trafficOfDeleted += partition.Snapshot().Traffic;
        Volatile.Write(ref _publishedSettings, _publishedSettings.Remove(partition.Id));
        foreach (var alarmed in _alarmed.Values) alarmed.Remove(partition);
        foreach (var fetch in partition.WaitingFetches.ToArray()) fetch.Expire();
        _folders.Delete(partition.Id);
        (_highWatermarksDirty, _recoveryPointsDirty) = (true, true);
    }

    internal void WriteIsr(HostedPartition partition, WriteIsr order) => Watch(WriteIsrAsync(partition, order));

    internal void ReadState(HostedPartition partition, ReadState order) => Watch(ReadStateAsync(partition, order));

    private async Task WriteIsrAsync(HostedPartition partition, WriteIsr order)
    {
        int? version = null;
        try
        {
            version = await _cluster.WriteIsr(partition.Id, order).ConfigureAwait(false);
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
            var state = await _cluster.ReadState(partition.Id).ConfigureAwait(false);
            Post(Work.Of(() => partition.Take(new StateRead(order.LeaderEpoch, state))));
        }
        catch (OperationCanceledException)
        {
            // The broker is closing, and its partitions are next.
        }
    }

    private static int PeriodOfLagCheck(BrokerSettings settings) => Math.Max(1, settings.ReplicaLagTimeMaxMs / 2);

    private int PeriodOf(HostAlarm alarm) => alarm switch
    {
        HostAlarm.LagCheck => PeriodOfLagCheck(Settings),
        HostAlarm.Checkpoint => Settings.HighWatermarkCheckpointIntervalMs,
        _ => RetryMs,
    };

    private HostedPartition Host(PartitionId id, PartitionLog log, bool tailKept)
    {
        var topic = _cluster.ConfigOf(id.Topic);
        ChangeSettings(id, log, topic);
        var epochs = log.Epochs.Entries.Select(entry => new EpochStart(new(entry.Epoch), entry.StartOffset)).ToArray();
        var found = new ReplicaLog(LeaderEpochs.Of(epochs), log.StartOffset, log.EndOffset, log.RecoveryPoint,
            _folders.HighWatermarkOf(id));
        var state = Replica.Recover(found, SettingsOf(topic), tailKept, log.IsIncomplete);
        var partition = _partitions[id] = new(this, id, log, new(state, Replica.Take, _observers(id, state)));
        partition.SetFlushDeadline();       // A killed process may have left unflushed records.
        return partition;
    }

    /// <summary>Changes the settings of a log. Also makes the new settings visible to the threads that validate record
    /// batches.</summary>
    private void ChangeSettings(PartitionId id, PartitionLog log, TopicSettings topic)
    {
        log.Settings = LogSettings.Of(topic);
        Volatile.Write(ref _publishedSettings, _publishedSettings.SetItem(id, log.Settings));
    }

    private static ReplicaSettings SettingsOf(TopicSettings topic) => new(
        topic.MinInsyncReplicas,
        topic.FlushMessages <= 1 ? AcknowledgementPoint.Flushed : AcknowledgementPoint.Appended);

    private void OnAlarm(HostAlarm alarm)
    {
        if (alarm == HostAlarm.Timeouts)
        {
            _timeouts.Expire(Clock.NowMs);
            _timeoutAlarmMs = _timeouts.FirstDueMs;
            if (_timeoutAlarmMs is { } due) _alarms.Set(alarm, Math.Max(1, due - Clock.NowMs));
            return;
        }

        if (alarm == HostAlarm.Compaction)
        {
            Compact(new(_partitions.Values));
            return;
        }
        if (alarm == HostAlarm.Retention)
        {
            foreach (var partition in _partitions.Values) partition.ApplyRetention();
            _alarms.Set(alarm, Settings.LogRetentionCheckIntervalMs);
            return;
        }

        var wanted = _alarmed[alarm].ToArray();
        _alarmed[alarm].Clear();
        foreach (var partition in wanted) partition.Take(new AlarmFired((ReplicaAlarm)alarm, Clock.NowMs));
    }

    /// <summary>Applies retention ahead of its next check. Any thread can call this method.</summary>
    internal Task ApplyRetentionAsync()
    {
        var (work, done) = Work.WithResult(() =>
        {
            OnAlarm(HostAlarm.Retention);
            return true;
        });
        Post(work);
        return done;
    }

    /// <summary>Compacts each log in the queue that needs compaction, one after the other. When the queue is empty,
    /// this method sets a timer for the next check of all logs.</summary>
    private void Compact(Queue<HostedPartition> round)
    {
        while (round.TryDequeue(out var partition))
        {
            if (partition.BeginCompaction() is not { } compaction) continue;
            _compaction = compaction;
            WhenDone(compaction, () =>
            {
                partition.EndCompaction(compaction.Result);
                Compact(round);
            });
            return;
        }
        _alarms.Set(HostAlarm.Compaction, Settings.LogCleanerBackoffMs);
    }

    private void AfterBatch()
    {
        for (var at = 0; at < _changed.Count; at++) _changed[at].UpdateLedger();
        for (var at = 0; at < _changed.Count; at++)
        {
            var partition = _changed[at];
            partition.IsChanged = false;
            partition.FlushIfRequested();
            partition.ResumeReads();
            partition.TryCompleteDeletes();
            for (var waiting = partition.WaitingFetches.Count - 1; waiting >= 0; waiting--)
            {
                if (waiting < partition.WaitingFetches.Count) partition.WaitingFetches[waiting].TryComplete();
            }
        }
        _changed.Clear();
        foreach (var answer in _afterBatch) answer();
        _afterBatch.Clear();
        _flush?.Invoke();
        if (_highWatermarksDirty || _recoveryPointsDirty) WriteCheckpoints();
    }

    private void WriteCheckpoints()
    {
        foreach (var folder in _folders.All)
        {
            if (_highWatermarksDirty) Watch(folder.CheckpointHighWatermarksAsync());
            if (_recoveryPointsDirty) Watch(folder.CheckpointLogsAsync());
        }
        (_highWatermarksDirty, _recoveryPointsDirty) = (false, false);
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

    internal void Post(Work work)
    {
        if (!_loop.Inbox.Post(work)) work.Cancel();
    }

    /// <summary>The kinds of timer that the event loop sets. The replicas' state machines request the timers
    /// <c>LagCheck</c>, <c>Retry</c> and <c>Checkpoint</c>.</summary>
    private enum HostAlarm
    {
        LagCheck = ReplicaAlarm.LagCheck,
        Retry = ReplicaAlarm.Retry,
        Checkpoint = ReplicaAlarm.Checkpoint,
        Timeouts,
        Retention,
        Compaction,
    }
}

/// <summary>Creates objects that observe each step of a replica's state machine, for example to check
/// invariants.</summary>
public delegate IReadOnlyList<IStepObserver<ReplicaState, ReplicaInput, ReplicaEffect>> ReplicaObservers(
    PartitionId id, ReplicaState initial);
