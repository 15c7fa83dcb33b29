using Microsoft.Extensions.Logging;
using Reference.Broker.Connections;
using Reference.Broker.Settings;
using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Replication.Stalls;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>Stores all partitions of a broker and serves the requests for them. One event loop owns all replicas and
/// logs.</summary>
/// <remarks>The thread that receives a record batch validates it, using its log's published settings. The event loop
/// then appends the batch, and responds when it has finished its current work. No memory is allocated per record. If a
/// log is damaged or can't be written, <see cref="Completion"/> fails, and the process must stop.</remarks>
public sealed partial class HostedPartitions : IPartitions
{
    private readonly LogFolders _folders;
    private readonly ILogger _log;
    private readonly Action? _flush;
    private readonly Dictionary<BrokerId, LeaderFetcher> _fetchers = [];
    private readonly Dictionary<long, IPendingAppend> _pendingAppends = [];
    private readonly List<HostedPartition> _changed = [];
    private readonly List<PendingFetch> _dueFetches = [];
    private readonly List<Action> _afterBatch = [];
    private readonly EventLoop<Work> _loop;
    private readonly LogMoves _moves;
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _closing = new();
    private LeadershipChanged? _leadershipChanged;
    private long _token;
    private int _lentFiles;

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
        ReplicaObservers observers, Action? afterBatch, IClock? clientClock = null)
    {
        (Steady, Clocks) = (new(clientClock ?? clock), new(clock, isShared: clientClock is not null));
        (Settings, _folders, Cluster, Clock, _log, _flush) = (settings, folders, cluster, clock, log, afterBatch);
        Replica = new(cluster.Self, settings.ReplicaLagTimeMaxMs);
        Sessions = new(settings.FetchSessionSlots);
        LeaderLimit = new(clock, () => Live.LeaderThrottledRate);
        FollowerLimit = new(clock, () => Live.FollowerThrottledRate);
        _moves = new(this, folders, new(clock, () => Live.AlterLogDirsRate));
        _loop = new("the partitions", int.MaxValue, work => work.Run(), AfterBatch);
        Waiting = new(folders.All.Count);
        Workers = new(this, folders);
        Lookup = new(this, cluster, folders.Offline);
        Orders = new(this, cluster, folders, _moves, observers, log);
        Remote = new(this, cluster, log);
        Checkpoints = new(this, folders);
        Statistics = new(this, new(clock, log));
        Operators = new(this, folders, _moves);
        Timers = new(this, _loop.Inbox);
        foreach (var (id, partitionLog) in folders.Logs) Orders.Host(id, partitionLog, folders.TailKept);
        foreach (var (id, target) in folders.Interrupted) Ask(() => _moves.Begin(Find(id)!, target));
        foreach (var full in folders.All.Where(folder => folder.IsFull))
            WhenDone(full.Reserve!.SpaceRecovered, FetchAgain);
        Completion = Task.WhenAny(_failed.Task, _loop.RunAsync()).Unwrap();
        Watch(Workers.EndThreadsAfterAsync(Completion));
    }

    /// <summary>This task completes when all partitions are closed. It fails if a log is damaged or can't be
    /// written.</summary>
    public Task Completion { get; }

    /// <summary>The clock by which producers expire.</summary>
    internal MonotonicWallClock Steady { get; }

    internal OtherClocks Clocks { get; }

    internal WaitingWork Waiting { get; }

    internal Withdrawal Withdrawal { get; } = new();

    internal FolderWorkers Workers { get; }

    internal PartitionLookup Lookup { get; }

    internal ReplicaOrders Orders { get; }

    internal RemoteEffects Remote { get; }

    internal Checkpoints Checkpoints { get; }

    internal PartitionStatistics Statistics { get; }

    internal OperatorRequests Operators { get; }

    internal PartitionTimers Timers { get; }

    internal ICluster Cluster { get; }

    internal BrokerSettings Settings { get; }

    internal Contacts Contacts => field ??= new(Clock);

    /// <summary>The settings with the changes that an operator has made while the broker runs.</summary>
    internal BrokerSettings Live => Cluster.Settings ?? Settings;

    internal RateLimit LeaderLimit { get; }

    internal RateLimit FollowerLimit { get; }

    internal IClock Clock { get; }

    internal Replica Replica { get; }

    internal ProduceScheduler Produces => field ??= new(this);

    internal LastRefusals Refusals { get; } = new();

    internal FetchSessions Sessions
    {
        get
        {
            AssertInside();
            return field;
        }
    }

    /// <summary>Returns what the sender of a fetch may read. It is null if the broker has no authorizer.</summary>
    internal Func<Caller, IFetchRights>? RightsOf { get; set; }

    /// <summary>
    /// Asks the transaction coordinator whether a partition is part of a producer's ongoing transaction. It is called
    /// on the event loop, and its task must always complete. If it is null, nothing is verified.
    /// </summary>
    internal Func<TransactionClaim, long, short, PartitionId, Task<ErrorCode>>? Verifier { get; set; }

    /// <inheritdoc cref="PartitionLookup.Find"/>
    internal HostedPartition? Find(PartitionId id) => Lookup.Find(id);

    internal FolderWorker WorkerOf(PartitionId id) => Workers.Of(_folders.HomeOf(id) ?? _folders.All[0]);

    /// <inheritdoc cref="LoopScope.AssertInside"/>
    internal void AssertInside() => _loop.AssertInside();

    /// <summary>Sets the function that is called when this broker starts or stops leading a partition. The function
    /// runs on the event loop.</summary>
    internal void WhenLeadershipChanges(LeadershipChanged changed) => Post(Work.Of(() => _leadershipChanged = changed));

    internal void NotifyLeadershipChanged(PartitionId id, LeaderEpoch term, bool leads) =>
        _leadershipChanged?.Invoke(id, term, leads);

    internal int LentFiles => Volatile.Read(ref _lentFiles);

    /// <summary>Any thread can call this method.</summary>
    internal void CountLentFiles(int change) => Interlocked.Add(ref _lentFiles, change);

    internal long NextToken() => _token++;

    /// <summary>Remembers that the request <c>produce</c> is waiting for the result of a log append. The <c>token</c>
    /// identifies the append.</summary>
    internal void ExpectAppendResult(long token, IPendingAppend produce) => _pendingAppends[token] = produce;

    internal void AnswerProduce(HostedPartition partition, AnswerProduce answer)
    {
        if (answer.Error == ReplicaError.None && partition.HasLostRole)
            answer = new(answer.Token, ReplicaError.NotLeader, -1);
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
            _fetchers[leader] = fetcher = new(this, Cluster, leader, _log, _closing.Token);
        return fetcher;
    }

    internal void LogInfo(string what) => _log.LogInformation("{What}", what);

    internal void LogWarning(string what) => _log.LogWarning("{What}", what);

    internal void LogError(string what) => _log.LogError("{What}", what);

    /// <inheritdoc cref="SetAsideRecords.Trouble"/>
    internal string? SetAsideTrouble =>
        _folders.All.Select(folder => folder.SetAside.Trouble).FirstOrDefault(trouble => trouble is not null);

    private void FetchAgain()
    {
        foreach (var partition in Lookup.All) partition.FetchAgain();
    }

    private void AfterBatch()
    {
        Produces.EndBatch();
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
                if (fetch.IsDue || !fetch.MayGainFrom(partition)) continue;
                _dueFetches.Add(fetch);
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
        Checkpoints.WriteIfDue();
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
            // The task was cancelled, because the broker is closing.
        }
        catch (Exception e)
        {
            _failed.TrySetException(e);
        }
    }

    /// <summary>Runs an action on the event loop. The returned task completes when the action is done.</summary>
    internal Task Do(Action run) => Ask(() =>
    {
        run();
        return true;
    });

    /// <summary>Computes a value on the event loop, without waiting for stalled log directories.</summary>
    internal Task<T> Ask<T>(Func<T> ask)
    {
        var (work, result) = Work.WithResult(ask);
        Post(work);
        return result;
    }

    /// <summary>
    /// Queues work for the event loop. An idle loop normally runs on the caller's thread, but not if the caller is
    /// another event loop, such as the group coordinator's, which a stalled disk would then block too.
    /// </summary>
    internal void Post(Work work)
    {
        if (!_loop.Inbox.Add(work)) work.Cancel();
        else if (_loop.Scope.IsInsideAnother) Watch(WakeLaterAsync());
        else _loop.Inbox.Wake();
    }

    /// <summary>Runs the rest of some work behind all that waits, or at once if the loop is closing.</summary>
    internal void ContinueLater(Action rest)
    {
        if (!_loop.Inbox.Post(Work.Of(rest))) rest();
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
