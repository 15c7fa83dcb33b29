using Microsoft.Extensions.Logging;
using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Broker.Partitions;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Replication.Groups;

namespace Reference.Broker.Groups;

/// <summary>Creates objects that observe each step of a group coordinator, for example to check invariants.</summary>
public delegate IReadOnlyList<IStepObserver<CoordinatorState, GroupInput, GroupEffect>> GroupObservers(
    int partition, GroupSettings settings);

/// <summary>Runs the broker's group coordinators on one event loop. Each partition of the topic
/// <c>__consumer_offsets</c> has its own coordinator.</summary>
public sealed class GroupHost
{
    private readonly Alarms<GroupAlarm> _alarms;
    private readonly Dictionary<GroupAlarm, long> _dueMs = [];
    private readonly CoordinatorSet<GroupPartition, GroupAnswer> _partitions;
    private FactsOfCluster? _facts;

    public GroupHost(BrokerSettings settings, HostedPartitions partitions, IClock clock, ILogger log,
        GroupObservers observers)
    {
        (Loop, Partitions, Clock) = (new(settings, partitions, clock, log), partitions, clock);
        var limits = CoordinatorSettingsOf(settings);
        var coordinator = new Coordinator(limits);
        _partitions = new(Loop, InternalTopics.ConsumerOffsets,
            index => new(this, index, new(CoordinatorState.Start, coordinator.Take, observers(index, limits))));
        Regexes = new(Loop, clock, (partition, result, sender) => _partitions.At(partition).Take(result, sender));
        _alarms = new(clock, PostAlarm);
        Loop.FollowLeadership();
        SetExpiryAlarm();
    }

    internal static GroupSettings CoordinatorSettingsOf(BrokerSettings settings) =>
        new(settings.GroupMinSessionTimeoutMs, settings.GroupMaxSessionTimeoutMs,
            settings.GroupInitialRebalanceDelayMs, settings.OffsetsRetentionMs)
        {
            MaxSize = settings.GroupMaxSize,
        };

    internal CoordinatorLoop Loop { get; }

    internal IClock Clock { get; }

    internal RegexMatcher Regexes { get; }

    public BrokerSettings Settings => Loop.Settings;

    public HostedPartitions Partitions { get; }

    public ILogger Log => Loop.Log;

    /// <summary>The current Unix time in milliseconds. Changes of the system clock after the broker's start don't
    /// affect this time.</summary>
    public long NowMs => Loop.NowMs;

    /// <summary>The source of deleted topics, or null before <see cref="WatchTopics"/> is called.</summary>
    internal TopicWatch? Topics { get; private set; }

    internal ClusterFacts Facts => _facts?.Current ?? ClusterFacts.None;

    /// <summary>The coordinators that are active or reading their logs.</summary>
    internal GroupPartition[] Coordinators =>
        [.. _partitions.All.Values.Where(p => p.State.Phase != CoordinatorPhase.Idle)];

    /// <summary>Runs the group coordinators until <see cref="Close"/> is called. The task fails if a coordinator throws
    /// an exception.</summary>
    public Task RunAsync() => Loop.RunAsync();

    /// <summary>Returns the consumer groups that this broker coordinates. Any thread can call this method.</summary>
    public Task<Group[]> GroupsAsync() => Loop.Ask(() => _partitions.All.Values
        .Where(p => p.State.Phase == CoordinatorPhase.Active).SelectMany(p => p.State.Groups.Values).ToArray());

    /// <summary>Stops all group coordinators. Clients that wait for a response are disconnected, and then look for
    /// another coordinator.</summary>
    public void Close()
    {
        _alarms.Dispose();
        Loop.Close();
    }

    /// <summary>Passes a request to the coordinator for one partition of <c>__consumer_offsets</c>. If this broker
    /// doesn't lead the partition, the response is an error.</summary>
    /// <param name="partition">The partition of the offsets topic.</param>
    /// <param name="input">Creates the coordinator's input from a number that identifies the request, and from the
    /// current time.</param>
    public Task<GroupAnswer> Ask(int partition, Func<long, long, GroupInput> input) =>
        _partitions.Ask(partition, (coordinator, token) => coordinator.Take(input(token, NowMs)));

    /// <summary>Passes a request to the coordinators of all partitions that this broker leads, and returns their
    /// responses.</summary>
    public async Task<IReadOnlyList<GroupAnswer>> AskAll(Func<long, long, GroupInput> input)
    {
        var active =
            new TaskCompletionSource<List<Task<GroupAnswer>>>(TaskCreationOptions.RunContinuationsAsynchronously);
        var isOpen = Loop.Post(() =>
        {
            var answers = new List<Task<GroupAnswer>>();
            foreach (var partition in Coordinators)
            {
                var answered =
                    new TaskCompletionSource<GroupAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
                partition.Take(input(_partitions.Expect(answered), NowMs));
                answers.Add(answered.Task);
            }
            active.SetResult(answers);
        });
        if (!isOpen) active.SetCanceled();
        return await Task.WhenAll(await active.Task.ConfigureAwait(false)).ConfigureAwait(false);
    }

    /// <summary>Makes the coordinators follow the cluster's topics. Call it before the broker takes requests.</summary>
    internal TopicWatch WatchTopics(BrokerCluster cluster)
    {
        if (Topics is null) cluster.ViewChanged += (Topics = new(this, cluster)).OnViewChanged;
        _facts ??= new(cluster, Loop);
        return Topics;
    }

    /// <summary>Passes a heartbeat to a coordinator, with a token and the current time.</summary>
    internal Task<GroupAnswer> Ask(int partition, ConsumerHeartbeatReceived heartbeat, Caller sender) =>
        _partitions.Ask(partition,
            (coordinator, token) => coordinator.Take(heartbeat with { Token = token, NowMs = NowMs }, sender));

    internal void Answer(Answer answer) => _partitions.Answer(answer.Token, answer.Body);

    internal void SetAlarm(GroupAlarm alarm, long atMs)
    {
        _dueMs[alarm] = atMs;
        _alarms.Set(alarm, Math.Max(0, atMs - NowMs));
    }

    /// <summary>Follows a jump of a test's clock on the event loop, so that no heartbeat gets in between.</summary>
    internal void FireDueAlarms()
    {
        foreach (var (alarm, _) in _dueMs.OrderBy(one => one.Value).ToArray()) FireIfDue(alarm, NowMs);
    }

    /// <summary>For the test cluster: makes some alarms fire later, so that skipped time ends no live session.
    /// </summary>
    internal void Postpone(Func<GroupAlarm, bool> isMeant, long ms)
    {
        foreach (var (alarm, dueMs) in _dueMs.Where(one => isMeant(one.Key)).ToArray()) SetAlarm(alarm, dueMs + ms);
    }

    private void PostAlarm(GroupAlarm alarm)
    {
        var firedMs = NowMs;
        Loop.Post(() => FireIfDue(alarm, firedMs));
    }

    /// <summary>Drops an alarm that was set again while it waited in the inbox.</summary>
    [Rule("LIMIT-QUEUE-3")]
    private void FireIfDue(GroupAlarm alarm, long firedMs)
    {
        if (!_dueMs.TryGetValue(alarm, out var dueMs) || dueMs > firedMs) return;
        _dueMs.Remove(alarm);
        OnAlarm(alarm);
    }

    private void OnAlarm(GroupAlarm alarm)
    {
        if (alarm.Partition == GroupAlarm.Expiry.Partition)
        {
            foreach (var partition in _partitions.All.Values) partition.Take(new ExpiryDue(Loop.ConfirmedNowMs()));
            SetExpiryAlarm();
            return;
        }
        _partitions.At(alarm.Partition).Take(alarm.Member is { } member
            ? new SessionDue(alarm.Group, member, NowMs)
            : new RebalanceDue(alarm.Group, NowMs));
    }

    private void SetExpiryAlarm() =>
        SetAlarm(GroupAlarm.Expiry, NowMs + Math.Min(Settings.OffsetsRetentionCheckIntervalMs, long.MaxValue / 2));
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
