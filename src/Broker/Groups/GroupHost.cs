using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;
using Reference.Broker.Cluster;
using Reference.Broker.Partitions;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Groups;

namespace Reference.Broker.Groups;

/// <summary>Creates objects that observe each step of a group coordinator, for example to check invariants.</summary>
public delegate IReadOnlyList<IStepObserver<CoordinatorState, GroupInput, GroupEffect>> GroupObservers(
    int partition, GroupSettings settings);

/// <summary>Runs the broker's group coordinators on one event loop. Each partition of the topic
/// <c>__consumer_offsets</c> has its own coordinator.</summary>
public sealed class GroupHost
{
    private const int Capacity = 4096;

    private readonly IClock _clock;
    private readonly GroupObservers _observers;
    private readonly GroupSettings _groupSettings;
    private readonly Coordinator _coordinator;
    private readonly EventLoop<Action> _loop;
    private readonly Alarms<GroupAlarm> _alarms;
    private readonly Dictionary<int, GroupPartition> _partitions = [];
    private readonly Dictionary<long, TaskCompletionSource<GroupAnswer>> _pending = [];
    private readonly long _wallOffsetMs;
    private long _token;

    public GroupHost(BrokerSettings settings, HostedPartitions partitions, IClock clock, ILogger log,
        GroupObservers observers)
    {
        (Settings, Partitions, Log, _clock, _observers) = (settings, partitions, log, clock, observers);
        _wallOffsetMs = clock.WallMs - clock.NowMs;
        _groupSettings = new(settings.GroupMinSessionTimeoutMs, settings.GroupMaxSessionTimeoutMs,
            settings.GroupInitialRebalanceDelayMs, settings.OffsetsRetentionMs)
        {
            MaxSize = settings.GroupMaxSize,
        };
        _coordinator = new(_groupSettings);
        _loop = new("the group coordinators", Capacity, run => run(), () => { });
        _alarms = new(clock, alarm => Post(() => OnAlarm(alarm)));
        partitions.WhenLeadershipChanges(OnLeadershipChanged);
        SetExpiryAlarm();
    }

    /// <summary>Raised on the event loop, as its last item.</summary>
    internal event Action? Closed;

    /// <summary>Passes on what the partitions report, since they have only one listener.</summary>
    internal event LeadershipChanged? LeadershipChanged;

    public BrokerSettings Settings { get; }

    public HostedPartitions Partitions { get; }

    public ILogger Log { get; }

    /// <summary>The current Unix time in milliseconds. Changes of the system clock after the broker's start don't
    /// affect this time.</summary>
    public long NowMs => _clock.NowMs + _wallOffsetMs;

    /// <summary>The source of deleted topics, or null before <see cref="WatchTopics"/> is called.</summary>
    internal TopicWatch? Topics { get; private set; }

    /// <summary>The coordinators that are active or reading their logs.</summary>
    internal GroupPartition[] Coordinators =>
        [.. _partitions.Values.Where(p => p.State.Phase != CoordinatorPhase.Idle)];

    /// <summary>Runs the group coordinators until <see cref="Close"/> is called. The task fails if a coordinator throws
    /// an exception.</summary>
    public Task RunAsync() => _loop.RunAsync();

    /// <summary>Returns the consumer groups that this broker coordinates. Any thread can call this method.</summary>
    public Task<Group[]> GroupsAsync() => _loop.Ask(() => _partitions.Values
        .Where(p => p.State.Phase == CoordinatorPhase.Active).SelectMany(p => p.State.Groups.Values).ToArray());

    /// <summary>Stops all group coordinators. Clients that wait for a response are disconnected, and then look for
    /// another coordinator.</summary>
    public void Close()
    {
        _alarms.Dispose();
        _loop.Inbox.Close(() =>
        {
            foreach (var asked in _pending.Values) asked.SetCanceled();
            Closed?.Invoke();
        });
    }

    /// <summary>Passes a request to the coordinator for one partition of <c>__consumer_offsets</c>. If this broker
    /// doesn't lead the partition, the response is an error.</summary>
    /// <param name="partition">The partition of the offsets topic.</param>
    /// <param name="input">Creates the coordinator's input from a number that identifies the request, and from the
    /// current time.</param>
    public Task<GroupAnswer> Ask(int partition, Func<long, long, GroupInput> input)
    {
        var answered = new TaskCompletionSource<GroupAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!Post(() => Take(partition, input, answered))) answered.SetCanceled();
        return answered.Task;
    }

    /// <summary>Passes a request to the coordinators of all partitions that this broker leads, and returns their
    /// responses.</summary>
    public async Task<IReadOnlyList<GroupAnswer>> AskAll(Func<long, long, GroupInput> input)
    {
        var active =
            new TaskCompletionSource<List<Task<GroupAnswer>>>(TaskCreationOptions.RunContinuationsAsynchronously);
        var isOpen = Post(() =>
        {
            var answers = new List<Task<GroupAnswer>>();
            foreach (var (index, partition) in _partitions)
            {
                if (partition.State.Phase == CoordinatorPhase.Idle) continue;
                var answered =
                    new TaskCompletionSource<GroupAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
                Take(index, input, answered);
                answers.Add(answered.Task);
            }
            active.SetResult(answers);
        });
        if (!isOpen) active.SetCanceled();
        return await Task.WhenAll(await active.Task.ConfigureAwait(false)).ConfigureAwait(false);
    }

    /// <summary>Runs an action on the event loop of the coordinators. Returns false if the coordinators have
    /// stopped.</summary>
    internal bool Post(Action run) => _loop.Inbox.Post(run);

    /// <summary>Computes a value on the event loop of the coordinators.</summary>
    internal Task<T> Ask<T>(Func<T> read) => _loop.Ask(read);

    /// <summary>Makes the coordinators follow the cluster's topics. Call it before the broker takes requests.</summary>
    internal TopicWatch WatchTopics(BrokerCluster cluster)
    {
        if (Topics is null) cluster.ViewChanged += (Topics = new(this, cluster)).OnViewChanged;
        return Topics;
    }

    /// <summary>Passes a task's result to the event loop. If the task fails, so does the loop, which stops the
    /// broker.</summary>
    internal void RunInBackground<T>(Task<T> task, Action<T> done)
    {
        _ = WatchAsync();

        async Task WatchAsync()
        {
            try
            {
                var result = await task.ConfigureAwait(false);
                Post(() => done(result));
            }
            catch (OperationCanceledException)
            {
                // The broker is closing.
            }
            catch (Exception e)
            {
                Post(() => ExceptionDispatchInfo.Throw(e));
            }
        }
    }

    /// <inheritdoc cref="LoopScope.AssertInside"/>
    internal void AssertInside() => _loop.AssertInside();

    internal void Answer(Answer answer)
    {
        if (_pending.Remove(answer.Token, out var asked)) asked.SetResult(answer.Body);
    }

    internal void SetAlarm(GroupAlarm alarm, long atMs) => _alarms.Set(alarm, Math.Max(0, atMs - NowMs));

    internal void LogInfo(string what) => Log.LogInformation("{What}", what);

    private void Take(int partition, Func<long, long, GroupInput> input, TaskCompletionSource<GroupAnswer> answered)
    {
        var token = ++_token;
        _pending[token] = answered;
        PartitionAt(partition).Take(input(token, NowMs));
    }

    private GroupPartition PartitionAt(int index)
    {
        if (!_partitions.TryGetValue(index, out var partition))
            _partitions[index] = partition =
                new(this, index, new(CoordinatorState.Start, _coordinator.Take, _observers(index, _groupSettings)));
        return partition;
    }

    private void OnLeadershipChanged(PartitionId partition, LeaderEpoch term, bool leads)
    {
        LeadershipChanged?.Invoke(partition, term, leads);
        if (partition.Topic != InternalTopics.ConsumerOffsets) return;
        Post(() =>
        {
            // The epochs begin again if the topic was deleted, and the old coordinator would ignore them.
            if (leads && _partitions.GetValueOrDefault(partition.Partition)?.State.Epoch >= term.Value)
                _partitions.Remove(partition.Partition);
            PartitionAt(partition.Partition).Take(leads ? new Elected(term.Value) : new Resigned(term.Value));
        });
    }

    private void OnAlarm(GroupAlarm alarm)
    {
        if (alarm.Partition == GroupAlarm.Expiry.Partition)
        {
            foreach (var partition in _partitions.Values) partition.Take(new ExpiryDue(NowMs));
            SetExpiryAlarm();
            return;
        }
        PartitionAt(alarm.Partition).Take(alarm.Member is { } member
            ? new SessionDue(alarm.Group, member, NowMs)
            : new RebalanceDue(alarm.Group, NowMs));
    }

    private void SetExpiryAlarm() => _alarms.Set(GroupAlarm.Expiry, Settings.OffsetsRetentionCheckIntervalMs);
}

/// <summary>Identifies a timer of a group coordinator, for example for the end of a member's session.</summary>
/// <param name="Partition">The partition of the offsets topic.</param>
/// <param name="Group">The group.</param>
/// <param name="Member">The member whose session may end, or null for the group's rebalance.</param>
public readonly record struct GroupAlarm(int Partition, string Group, string? Member)
{
    /// <summary>The timer that regularly starts a check for expired offsets.</summary>
    public static readonly GroupAlarm Expiry = new(-1, "", null);
}
