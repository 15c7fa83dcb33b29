using System.Runtime.ExceptionServices;
using Reference.Hosting;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Wire.Messages;
using Reference.Wire.Offsets;
using Reference.Wire.Protocol;
using Reference.Wire.Traces;

namespace Reference.Clients.Kafka;

/// <summary>The settings of a <see cref="GroupReader"/>. <see cref="ConsumerGroupSettings"/> has further settings, such
/// as the session timeout.</summary>
public sealed record GroupReaderSettings
{
    /// <summary>The maximum number of records that one call of <see cref="GroupReader.PollAsync"/> returns
    /// (<c>max.poll.records</c>).</summary>
    public int MaxPollRecords { get; init; } = 500;

    /// <summary>Where to start in a partition if the group hasn't committed an offset. True means at the first record,
    /// and false means at the next new record (<c>auto.offset.reset</c>).</summary>
    public bool FromEarliest { get; init; }

    /// <summary>Whether the reader commits its offsets automatically (<c>enable.auto.commit</c>).</summary>
    public bool AutoCommit { get; init; } = true;

    /// <summary>The time between two automatic commits of offsets, in milliseconds
    /// (<c>auto.commit.interval.ms</c>).</summary>
    public int AutoCommitMs { get; init; } = 5000;

    /// <summary>Called with the partition and the offset after each successful commit.</summary>
    public Action<TopicPartition, long>? Committed { get; init; }

    /// <summary>Called after each rebalance, with the group's generation and all partitions of this member.</summary>
    public Action<int, IEnumerable<TopicPartition>>? Assigned { get; init; }

    /// <summary>If set, records this group member's steps in a trace for the <c>replay</c> command. The caller must
    /// dispose the <c>TraceWriter</c>.</summary>
    public TraceWriter? Trace { get; init; }

    /// <summary>Whether to fail if the group has no offset for a partition (<c>auto.offset.reset=none</c>).</summary>
    public bool NeedsCommittedOffsets { get; init; }

    /// <summary>How the reader fetches records.</summary>
    public ConsumerSettings Fetching { get; init; } = new() { MaxWaitMs = 200 };

    /// <summary>Whether to use the consumer protocol, if the brokers offer it (<c>group.protocol</c>).</summary>
    internal bool PrefersConsumerProtocol { get; init; }

    /// <summary>Whether a poll waits for open transactions, which may yet commit later offsets of a new partition's
    /// former owner.</summary>
    internal bool WaitsForTransactions { get; init; }

    /// <summary>Called with the member's generation or epoch before each commit is sent.</summary>
    internal Action<int>? Committing { get; init; }

    /// <summary>If set, it commits the offsets of a request in a transaction, and returns the first error. The request
    /// itself isn't sent.</summary>
    internal Func<OffsetCommitRequest, Task<ErrorCode>>? CommitInTransaction { get; init; }
}

/// <summary>Reads topics as a member of a consumer group. It sends heartbeats, takes part in rebalances, and commits
/// offsets.</summary>
/// <remarks>The member's state machine is <see cref="GroupConsumer"/>, or <c>EpochConsumer</c> for the consumer
/// protocol, and this class carries out its effects. The coordinator may take minutes to respond, so requests to it
/// have connections of their own.</remarks>
public sealed partial class GroupReader : IAsyncDisposable
{
    private const int TickMs = 50;
    private const int RetryMs = 50;

    private readonly ClusterClient _cluster, _coordination;
    private readonly string _group;
    private readonly ConsumerGroupSettings _membership;
    private readonly GroupReaderSettings _settings;
    private readonly Action<string> _log;
    private readonly Core<ConsumerState, ConsumerInput, ConsumerEffect> _core;
    private readonly Consumer _consumer;
    private readonly AdminClient _admin;
    private readonly object _gate = new();
    private readonly SingleCallerGuard _guard = new("a member of a group");
    private readonly Queue<ConsumerEffect> _pendingEffects = [];    // run by PollAsync
    private readonly Queue<ConsumedRecord> _fetched = [];           // not returned by PollAsync yet
    private readonly SortedDictionary<TopicPartition, long> _positions = [], _committed = [];
    private readonly CancellationTokenSource _ended = new();
    private volatile int _coordinator = -1;
    private long _lastCommitMs;
    private volatile ExceptionDispatchInfo? _failure;

    /// <param name="cluster">The client that reads records. The caller disposes it.</param>
    /// <param name="coordination">A second client, for requests to the coordinator. The reader disposes it.</param>
    /// <param name="group">The name of the group (<c>group.id</c>).</param>
    /// <param name="membership">The member's topics, assignors and timeouts.</param>
    /// <param name="settings">The settings of the reader.</param>
    /// <param name="log">Receives messages for the user.</param>
    public GroupReader(ClusterClient cluster, ClusterClient coordination, string group,
        ConsumerGroupSettings membership, GroupReaderSettings settings, Action<string> log)
    {
        (_cluster, _coordination, _group, _membership, _settings, _log) =
            (cluster, coordination, group, membership, settings, log);
        _core = CoreOf(TracedCores.GroupMember);
        if (settings.PrefersConsumerProtocol)
            (_epochCore, _memberId) = (CoreOf(TracedCores.EpochMember), $"{Guid.NewGuid()}");
        (_consumer, _admin) = (new(cluster, settings.Fetching), new(cluster));
        _ = WatchAsync(TickAsync());
    }

    /// <summary>The partitions that this member reads, or is about to.</summary>
    internal ImmutableSortedSet<TopicPartition> Owned
    {
        get
        {
            lock (_gate)
                return _epochCore is { } core ? EpochConsumerState.Named(core.State.Owned) : _core.State.Owned;
        }
    }

    private long NowMs => _cluster.Clock.NowMs;

    /// <summary>Returns the next records, or none if nothing arrived in a short time. By polling again, the caller
    /// confirms that it has processed the records of the previous poll.</summary>
    /// <exception cref="KafkaException">The consumer can't stay in this group, or a partition can't be read at its
    /// current offset.</exception>
    /// <exception cref="InvalidOperationException">Another call is running.</exception>
    public async Task<List<ConsumedRecord>> PollAsync()
    {
        using var call = _guard.Enter();
        _failure?.Throw();
        Take(new Polled(NowMs));
        await ApplyRebalance().ConfigureAwait(false);
        if (_settings.AutoCommit && NowMs - _lastCommitMs >= _settings.AutoCommitMs)
            await CommitAsync(_positions).ConfigureAwait(false);
        if (_fetched.Count == 0)
            foreach (var record in await _consumer.PollAsync().ConfigureAwait(false)) _fetched.Enqueue(record);
        await ApplyRebalance().ConfigureAwait(false);

        List<ConsumedRecord> records = [];
        while (records.Count < _settings.MaxPollRecords && _fetched.TryDequeue(out var record))
        {
            records.Add(record);
            _positions[new(record.Topic, record.Partition)] = record.Offset + 1;
        }
        return records;
    }

    /// <summary>Takes back the last records of the latest poll, which the caller hasn't processed. They aren't
    /// committed, and the next poll returns them again.</summary>
    public void PutBack(IReadOnlyList<ConsumedRecord> records)
    {
        if (records.Count == 0) return;
        using var call = _guard.Enter();
        foreach (var record in records.Reverse()) _positions[new(record.Topic, record.Partition)] = record.Offset;
        List<ConsumedRecord> all = [.. records, .. _fetched];
        _fetched.Clear();
        foreach (var record in all) _fetched.Enqueue(record);
    }

    /// <summary>Commits the offsets of all records that the reader has returned.</summary>
    internal async Task CommitAsync()
    {
        using var call = _guard.Enter();
        await CommitAsync(_positions).ConfigureAwait(false);
    }

    /// <summary>Leaves the group. If <see cref="GroupReaderSettings.AutoCommit"/> is set, the reader first commits the
    /// offsets of all records that it has returned.</summary>
    /// <exception cref="InvalidOperationException">A poll is running.</exception>
    public async Task CloseAsync()
    {
        using var call = _guard.Enter();
        if (_settings.AutoCommit) await CommitAsync(_positions).ConfigureAwait(false);
        Take(new Closing(NowMs));
        await _leaveRequest.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync().ConfigureAwait(false);
        _coordination.Dispose();
    }

    private Task _leaveRequest = Task.CompletedTask;

    private Core<TState, ConsumerInput, ConsumerEffect> CoreOf<TState>(
        TracedCore<TState, ConsumerInput, ConsumerEffect> kind) where TState : IFingerprinted
    {
        var (initial, take) = kind.Begin([_membership]);
        return new(initial, take,
            _settings.Trace is { } trace ? [trace.ObserverFor(kind, $"of group {_group}", _membership)] : []);
    }

    private void Take(ConsumerInput input)
    {
        lock (_gate)
        {
            if (_epochCore is null && input is EpochAnswered or EpochsUnsupported) return;
            var effects = _epochCore?.Take(input).Effects ?? _core.Take(input).Effects;
            _settings.Trace?.Flush();
            foreach (var effect in effects) Run(effect);
        }
    }

    private void Run(ConsumerEffect effect)
    {
        switch (effect)
        {
            case FindCoordinator: _ = WatchAsync(FindCoordinatorAsync()); break;
            case SendJoin e: _ = WatchAsync(AskCoordinator(() => JoinAsync(e))); break;
            case SendSync e: _ = WatchAsync(AskCoordinator(() => SyncAsync(e))); break;
            case SendHeartbeat e: _ = WatchAsync(AskCoordinator(() => HeartbeatAsync(e))); break;
            case SendEpochHeartbeat e: _ = WatchAsync(AskCoordinator(() => HeartbeatAsync(e))); break;
            case SendLeave e:
                _leaveRequest = LeaveAsync(
                    Apis.LeaveGroup, new() { GroupId = _group, Members = [new() { MemberId = e.Member }] });
                break;
            case SendEpochLeave e: _leaveRequest = LeaveAsync(Apis.ConsumerGroupHeartbeat, HeartbeatIn(e.Epoch)); break;
            case NotifyUser e: _log(e.Text); break;
            default: _pendingEffects.Enqueue(effect); break;
        }
    }

    /// <summary>Keeps the failure of a background task for the next poll, so that the caller hears of it.</summary>
    private async Task WatchAsync(Task task)
    {
        try
        {
            await task.ConfigureAwait(false);
        }
        catch (Exception e)
        {
            _failure ??= ExceptionDispatchInfo.Capture(e);
        }
    }

    /// <summary>Sends a request to the group's coordinator, and handles the response. If the coordinator can't be
    /// reached, this consumer looks up which broker is the coordinator now.</summary>
    private async Task AskCoordinator(Func<Task<ConsumerInput>> ask)
    {
        ConsumerInput answer;
        try
        {
            answer = await ask().ConfigureAwait(false);
        }
        catch (IOException e) when (!e.IsFinal())
        {
            _coordination.Disconnect(_coordinator);
            answer = new CoordinatorLost(NowMs);
        }
        catch (ObjectDisposedException)
        {
            return;     // the reader was closed
        }
        Take(answer);
    }

    private async Task<ConsumerInput> JoinAsync(SendJoin e)
    {
        var r = await (await Coordinator().ConfigureAwait(false)).Send(Apis.JoinGroup, new JoinGroupRequest
        {
            GroupId = _group,
            SessionTimeoutMs = _membership.SessionTimeoutMs,
            RebalanceTimeoutMs = _membership.MaxPollMs,
            MemberId = e.Member,
            GroupInstanceId = _membership.Instance,
            ProtocolType = "consumer",
            Protocols = [.. e.Protocols.Select(p => new JoinGroupProtocol
            {
                Name = p.Name,
                Metadata = OffsetsRecords.Unwrap(p.Metadata),
            })],
        }).ConfigureAwait(false);
        var members = r.Members
            .Select(m => new JoinedMember(m.MemberId, m.GroupInstanceId, OffsetsRecords.Wrap(m.Metadata)))
            .ToImmutableArray();
        var answer = new JoinAnswer((GroupError)r.Error, r.GenerationId, r.ProtocolName, r.Leader, r.MemberId, members);
        return new JoinAnswered(e.Request, answer, await PartitionCountsOf(members).ConfigureAwait(false), NowMs);
    }

    private async Task<ImmutableSortedDictionary<string, int>> PartitionCountsOf(ImmutableArray<JoinedMember> members)
    {
        var topics = members
            .SelectMany(m => ConsumerProtocol.ReadSubscription(m.Metadata)?.Topics ?? [])
            .Distinct()
            .ToList();
        if (topics.Count > 0) await _cluster.RefreshAsync(topics).ConfigureAwait(false);
        return topics.ToImmutableSortedDictionary(
            t => t, t => _cluster.Topic(t)?.Partitions.Length ?? 0, StringComparer.Ordinal);
    }

    private async Task<ConsumerInput> SyncAsync(SendSync e)
    {
        var r = await (await Coordinator().ConfigureAwait(false)).Send(Apis.SyncGroup, new SyncGroupRequest
        {
            GroupId = _group,
            GenerationId = e.Generation,
            MemberId = e.Member,
            GroupInstanceId = _membership.Instance,
            Assignments = [.. e.Assignments.Select(a => new SyncGroupAssignment
            {
                MemberId = a.Key,
                Assignment = OffsetsRecords.Unwrap(a.Value),
            })],
        }).ConfigureAwait(false);
        var assignment = OffsetsRecords.Wrap(r.Assignment);
        if (r.Error == ErrorCode.None)
            _settings.Assigned?.Invoke(e.Generation, ConsumerProtocol.ReadAssignment(assignment) ?? []);
        return new SyncAnswered(e.Request, new((GroupError)r.Error, assignment), NowMs);
    }

    private async Task<ConsumerInput> HeartbeatAsync(SendHeartbeat e)
    {
        var connection = await Coordinator().ConfigureAwait(false);
        var asked = connection.Send(Apis.Heartbeat, new HeartbeatRequest
        {
            GroupId = _group,
            GenerationId = e.Generation,
            MemberId = e.Member,
            GroupInstanceId = _membership.Instance,
        });
        var response = await _coordination.WithTimeout(asked, _membership.SessionTimeoutMs).ConfigureAwait(false);
        return new HeartbeatAnswered(e.Generation, (GroupError)response.Error, NowMs);
    }

    private async Task LeaveAsync<TRequest, TResponse>(Api<TRequest, TResponse> api, TRequest request)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        try
        {
            var connection = await Coordinator().ConfigureAwait(false);
            var asked = connection.Send(api, request);
            await _coordination.WithTimeout(asked, _membership.HeartbeatMs).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The coordinator removes the member when its session times out.
        }
    }

    private async Task FindCoordinatorAsync()
    {
        while (!_ended.IsCancellationRequested)
        {
            try
            {
                var connection = await _coordination.AnyConnection().ConfigureAwait(false);
                var asked = connection.Send(Apis.FindCoordinator, new FindCoordinatorRequest { Key = _group });
                var found = await _coordination.WithTimeout(asked, _membership.SessionTimeoutMs).ConfigureAwait(false);
                found.Error.ThrowIfMissingRight($"group {_group}");
                if (found.Error == ErrorCode.None)
                {
                    if (!_coordination.Brokers.ContainsKey(found.NodeId))
                        await _coordination.RefreshAsync([]).ConfigureAwait(false);
                    _coordinator = found.NodeId;
                    Take(new CoordinatorFound(NowMs));
                    return;
                }
            }
            catch (IOException e) when (!e.IsFinal())
            {
                // The next attempt asks another broker.
            }
            catch (ObjectDisposedException)
            {
                return;
            }
            await _cluster.Clock.Delay(RetryMs, default).ConfigureAwait(false);
        }
    }

    private async Task TickAsync()
    {
        try
        {
            while (true)
            {
                await _cluster.Clock.Delay(TickMs, _ended.Token).ConfigureAwait(false);
                Take(new Ticked(NowMs));
            }
        }
        catch (OperationCanceledException)
        {
            // The reader was closed.
        }
    }

    private Task<KafkaConnection> Coordinator() => _coordination.ConnectionTo(_coordinator);

    /// <summary>Applies a rebalance: starts reading newly assigned partitions, and stops reading revoked ones. Each
    /// poll calls this method before and after fetching, because the assignment must not change during a
    /// fetch.</summary>
    private async Task ApplyRebalance()
    {
        while (NextEffect() is { } effect)
        {
            switch (effect)
            {
                case Assign e: await StartReading(e.Partitions).ConfigureAwait(false); break;
                case Revoke e:
                    _log($"this member gives up {Names(e.Partitions)}");
                    if (_settings.AutoCommit)
                        await CommitAsync(_positions.Where(g => e.Partitions.Contains(g.Key)).ToDictionary())
                            .ConfigureAwait(false);
                    StopReading(e.Partitions);
                    Take(new Released(NowMs));
                    break;
                case Lose e:
                    _log($"this member lost {Names(e.Partitions)}");
                    StopReading(e.Partitions);
                    break;
                case FallBack:
                    lock (_gate) _epochCore = null;
                    break;
                case Fail e: throw new KafkaException((ErrorCode)e.Error, $"group {_group}: {e.Why}");
                default: throw new InvalidOperationException($"there is no code for the effect {effect}");
            }
        }
    }

    private ConsumerEffect? NextEffect()
    {
        lock (_gate) return _pendingEffects.TryDequeue(out var effect) ? effect : null;
    }

    private void StopReading(ImmutableSortedSet<TopicPartition> partitions)
    {
        foreach (var p in partitions)
        {
            _consumer.Unassign(p.Topic, p.Partition);
            _positions.Remove(p);
            _committed.Remove(p);
        }
        var kept = _fetched.Where(r => !partitions.Contains(new(r.Topic, r.Partition))).ToList();
        _fetched.Clear();
        foreach (var record in kept) _fetched.Enqueue(record);
    }

    private async Task StartReading(ImmutableSortedSet<TopicPartition> partitions)
    {
        _log(partitions.IsEmpty ? "this member got no further partitions" : $"this member reads {Names(partitions)}");
        if (partitions.IsEmpty) return;
        if (await FetchOffsetsAsync(partitions).ConfigureAwait(false) is not { } committed) return;
        foreach (var p in partitions)
        {
            var offset = committed.GetValueOrDefault(p, -1);
            if (offset < 0 && _settings.NeedsCommittedOffsets)
                throw new KafkaException(ErrorCode.OffsetOutOfRange,
                    $"group {_group} has no offset for {p}, and auto.offset.reset is none");
            if (offset < 0)
            {
                offset = await InitialOffsetOf(p).ConfigureAwait(false);
                // The end moves on. Unless it is committed, the next reader would skip what arrives in between.
                if (!_settings.FromEarliest) _positions[p] = offset;
            }
            _consumer.Assign(p.Topic, p.Partition, offset);
        }
    }

    /// <summary>Returns the offset where the reader starts if the group hasn't committed an offset for a partition.
    /// Waits until the partition has a leader.</summary>
    private async Task<long> InitialOffsetOf(TopicPartition p)
    {
        while (true)
        {
            try
            {
                return await _admin.OffsetAsync(p.Topic, p.Partition, _settings.FromEarliest ? -2 : -1)
                    .ConfigureAwait(false);
            }
            catch (Exception e)
                when (e is IOException io ? !io.IsFinal() : e is KafkaException kafka && kafka.Error.IsRetriable())
            {
                await _cluster.Clock.Delay(RetryMs, _ended.Token).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Asks the group coordinator for the committed offsets of the given partitions, and retries after errors.
    /// Gives up and returns null if this consumer no longer owns any of these partitions.</summary>
    private async Task<Dictionary<TopicPartition, long>?> FetchOffsetsAsync(
        ImmutableSortedSet<TopicPartition> partitions)
    {
        var request = new OffsetFetchRequest
        {
            GroupId = _group,
            RequireStable = _settings.WaitsForTransactions,
            Topics = [.. partitions.GroupBy(p => p.Topic).Select(t => new OffsetFetchTopic
            {
                Name = t.Key,
                Partitions = [.. t.Select(p => p.Partition)],
            })],
        };
        while (Owned.Overlaps(partitions))
        {
            try
            {
                var connection = await Coordinator().ConfigureAwait(false);
                var fetched = await _coordination
                    .WithTimeout(connection.Send(Apis.OffsetFetch, request), _membership.SessionTimeoutMs, connection)
                    .ConfigureAwait(false);
                fetched.Error.ThrowIfMissingRight($"group {_group}");
                foreach (var topic in fetched.Topics)
                    foreach (var one in topic.Partitions) one.Error.ThrowIfMissingRight($"topic {topic.Name}");
                if (fetched.Error == ErrorCode.None
                    && !fetched.Topics.Any(t => t.Partitions.Any(p => p.Error == ErrorCode.UnstableOffsetCommit)))
                    return fetched.Topics
                        .SelectMany(t => t.Partitions.Select(p => (new TopicPartition(t.Name, p.Index), p.Offset)))
                        .ToDictionary();
                if (fetched.Error == ErrorCode.NotCoordinator) Take(new CoordinatorLost(NowMs));
            }
            catch (IOException e) when (!e.IsFinal())
            {
                _coordination.Disconnect(_coordinator);
                Take(new CoordinatorLost(NowMs));
            }
            await _cluster.Clock.Delay(RetryMs, _ended.Token).ConfigureAwait(false);
        }
        return null;
    }

    /// <summary>Commits offsets for the group. If the coordinator refuses some offsets, the next commit includes them
    /// again.</summary>
    private async Task CommitAsync(IEnumerable<KeyValuePair<TopicPartition, long>> offsets)
    {
        _lastCommitMs = NowMs;
        var (member, generation, allowed) = CommitRights();
        var due = offsets.Where(o => allowed.Contains(o.Key) && _committed.GetValueOrDefault(o.Key, -1) != o.Value)
            .ToList();
        if (due.Count == 0 || generation < 0) return;
        _settings.Committing?.Invoke(generation);
        try
        {
            var refused = await (_settings.CommitInTransaction ?? SendCommitAsync)(new()
            {
                GroupId = _group,
                GenerationId = generation,
                MemberId = member,
                GroupInstanceId = _membership.Instance,
                Topics = [.. due.GroupBy(o => o.Key.Topic).Select(t => new OffsetCommitTopic
                {
                    Name = t.Key,
                    Partitions =
                        [.. t.Select(o => new OffsetCommitPartition { Index = o.Key.Partition, Offset = o.Value })],
                })],
            }).ConfigureAwait(false);
            if (refused == ErrorCode.None) MarkCommitted(due);
            else _log($"offsets of {Names(due.Select(d => d.Key))} were not committed: {refused}");
        }
        catch (IOException e)
        {
            _coordination.Disconnect(_coordinator);
            Take(new CoordinatorLost(NowMs));
            _log($"offsets of {Names(due.Select(d => d.Key))} were not committed: {e.Message}");
        }
    }

    private async Task<ErrorCode> SendCommitAsync(OffsetCommitRequest request)
    {
        var asked = (await Coordinator().ConfigureAwait(false)).Send(Apis.OffsetCommit, request);
        var answered = await _coordination.WithTimeout(asked, _membership.SessionTimeoutMs).ConfigureAwait(false);
        return answered.Topics.SelectMany(t => t.Partitions, (_, p) => p.Error)
            .FirstOrDefault(e => e != ErrorCode.None);
    }

    /// <summary>Returns what a commit must name, and the partitions whose positions it may have.</summary>
    /// <remarks>In a cooperative rebalance, a partition leaves <c>Owned</c> before its last offset is committed. So a
    /// classic member that is giving up partitions may commit all its positions.</remarks>
    private (string Member, int Generation, ImmutableSortedSet<TopicPartition> Partitions) CommitRights()
    {
        lock (_gate)
        {
            if (_epochCore is { } core) return (_memberId, core.State.Epoch, Owned);
            var s = _core.State;
            return (s.Member, s.Generation, s.Phase == ConsumerPhase.Releasing ? [.. _positions.Keys] : s.Owned);
        }
    }

    private void MarkCommitted(List<KeyValuePair<TopicPartition, long>> offsets)
    {
        foreach (var (partition, offset) in offsets)
        {
            _committed[partition] = offset;
            _settings.Committed?.Invoke(partition, offset);
        }
    }

    private static string Names(IEnumerable<TopicPartition> partitions) => string.Join(' ', partitions);
}
