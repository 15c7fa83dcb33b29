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

    /// <summary>Called whenever the reader has committed an offset of a partition.</summary>
    public Action<TopicPartition, long>? Committed { get; init; }

    /// <summary>Called after each rebalance, with the group's generation and all partitions of this member.</summary>
    public Action<int, IEnumerable<TopicPartition>>? Assigned { get; init; }

    /// <summary>If set, records this group member's steps in a trace for the <c>replay</c> command. The caller must
    /// dispose the <c>TraceWriter</c>.</summary>
    public TraceWriter? Trace { get; init; }
}

/// <summary>Reads topics as a member of a consumer group. It sends heartbeats, takes part in rebalances, and commits
/// offsets.</summary>
/// <remarks><see cref="GroupConsumer"/> decides what the member does, and this class does it. The coordinator may take
/// minutes to respond, so requests to it have connections of their own.</remarks>
public sealed class GroupReader : IAsyncDisposable
{
    private const int TickMs = 50;
    private const int RetryMs = 50;

    private readonly ClusterClient _cluster, _coordination;
    private readonly string _group;
    private readonly ConsumerGroupSettings _membership;
    private readonly GroupReaderSettings _settings;
    private readonly Action<string> _say;
    private readonly Core<ConsumerState, ConsumerInput, ConsumerEffect> _core;
    private readonly Consumer _reader;
    private readonly AdminClient _admin;
    private readonly object _gate = new();
    private readonly OneCaller _caller = new("a member of a group");
    private readonly Queue<ConsumerEffect> _orders = [];                   // run by PollAsync
    private readonly Queue<ConsumedRecord> _read = [];                     // not returned by PollAsync yet
    private readonly SortedDictionary<TopicPartition, long> _given = [], _committed = [];
    private readonly CancellationTokenSource _ended = new();
    private volatile int _coordinator = -1;
    private long _lastCommitMs;

    /// <param name="cluster">The client that reads records. The caller disposes it.</param>
    /// <param name="coordination">A second client, for requests to the coordinator. The reader disposes it.</param>
    /// <param name="group">The name of the group (<c>group.id</c>).</param>
    /// <param name="membership">The settings of the membership.</param>
    /// <param name="settings">The settings of the reader.</param>
    /// <param name="say">Receives messages for the user.</param>
    public GroupReader(ClusterClient cluster, ClusterClient coordination, string group,
        ConsumerGroupSettings membership, GroupReaderSettings settings, Action<string> say)
    {
        (_cluster, _coordination, _group, _membership, _settings, _say) =
            (cluster, coordination, group, membership, settings, say);
        _core = new(ConsumerState.Start, new GroupConsumer(membership).Take,
            settings.Trace is { } trace ? [trace.Of(TracedCores.GroupMember, $"of group {group}", membership)] : []);
        (_reader, _admin) = (new(cluster, new() { MaxWaitMs = 200 }), new(cluster));
        _ = TickAsync();
    }

    private long NowMs => _cluster.Clock.NowMs;

    /// <summary>Returns the next records, or none if nothing arrived in a short time. By polling again, the caller
    /// confirms that it has processed the records of the previous poll.</summary>
    /// <exception cref="KafkaException">The consumer can't stay in this group.</exception>
    /// <exception cref="InvalidOperationException">Another call is running.</exception>
    public async Task<List<ConsumedRecord>> PollAsync()
    {
        using var turn = _caller.Begin();
        Take(new Polled(NowMs));
        await RunOrders().ConfigureAwait(false);
        if (_settings.AutoCommit && NowMs - _lastCommitMs >= _settings.AutoCommitMs)
            await CommitAsync(_given).ConfigureAwait(false);
        if (_read.Count == 0)
            foreach (var record in await _reader.PollAsync().ConfigureAwait(false)) _read.Enqueue(record);
        await RunOrders().ConfigureAwait(false);

        List<ConsumedRecord> records = [];
        while (records.Count < _settings.MaxPollRecords && _read.TryDequeue(out var record))
        {
            records.Add(record);
            _given[new(record.Topic, record.Partition)] = record.Offset + 1;
        }
        return records;
    }

    /// <summary>Leaves the group. If <see cref="GroupReaderSettings.AutoCommit"/> is set, the reader commits its
    /// offsets first.</summary>
    /// <exception cref="InvalidOperationException">A poll is running.</exception>
    public async Task CloseAsync()
    {
        using var turn = _caller.Begin();
        if (_settings.AutoCommit) await CommitAsync(_given).ConfigureAwait(false);
        Take(new Closing(NowMs));
        await _lastWord.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync().ConfigureAwait(false);
        _coordination.Dispose();
    }

    private Task _lastWord = Task.CompletedTask;

    private void Take(ConsumerInput input)
    {
        lock (_gate)
        {
            var step = _core.Take(input);
            _settings.Trace?.Flush();
            foreach (var effect in step.Effects) Run(effect);
        }
    }

    private void Run(ConsumerEffect effect)
    {
        switch (effect)
        {
            case FindCoordinator: _ = FindAsync(); break;
            case SendJoin e: _ = Answered(() => JoinAsync(e)); break;
            case SendSync e: _ = Answered(() => SyncAsync(e)); break;
            case SendBeat e: _ = Answered(() => BeatAsync(e)); break;
            case SendLeave e: _lastWord = LeaveAsync(e); break;
            case Say e: _say(e.What); break;
            default: _orders.Enqueue(effect); break;
        }
    }

    /// <summary>Sends a request to the group's coordinator, and handles the response. If the coordinator can't be
    /// reached, the reader looks for the current coordinator.</summary>
    private async Task Answered(Func<Task<ConsumerInput>> ask)
    {
        ConsumerInput answer;
        try
        {
            answer = await ask().ConfigureAwait(false);
        }
        catch (IOException)
        {
            _coordination.Drop(_coordinator);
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
            GroupId = _group, SessionTimeoutMs = _membership.SessionTimeoutMs,
                RebalanceTimeoutMs = _membership.MaxPollMs, MemberId = e.Member, GroupInstanceId = _membership.Instance,
                ProtocolType = "consumer",
            Protocols =
                [.. e.Protocols.Select(p =>
                    new JoinGroupProtocol { Name = p.Name, Metadata = OffsetsRecords.Unwrap(p.Metadata) })],
        }).ConfigureAwait(false);
        var members =
            r.Members.Select(m => new JoinedMember(m.MemberId, m.GroupInstanceId, OffsetsRecords.Wrap(m.Metadata)))
                .ToImmutableArray();
        var answer = new JoinAnswer((GroupError)r.Error, r.GenerationId, r.ProtocolName, r.Leader, r.MemberId, members);
        return new JoinTold(e.Request, answer, await PartitionsOf(members).ConfigureAwait(false), NowMs);
    }

    private async Task<ImmutableSortedDictionary<string, int>> PartitionsOf(ImmutableArray<JoinedMember> members)
    {
        var topics = members.SelectMany(m => ConsumerProtocol.ReadSubscription(m.Metadata)?.Topics ?? []).Distinct()
            .ToList();
        if (topics.Count > 0) await _cluster.RefreshAsync(topics).ConfigureAwait(false);
        return topics.ToImmutableSortedDictionary(t => t, t => _cluster.Topic(t)?.Partitions.Length
            ?? 0, StringComparer.Ordinal);
    }

    private async Task<ConsumerInput> SyncAsync(SendSync e)
    {
        var r = await (await Coordinator().ConfigureAwait(false)).Send(Apis.SyncGroup, new SyncGroupRequest
        {
            GroupId = _group, GenerationId = e.Generation, MemberId = e.Member, GroupInstanceId = _membership.Instance,
            Assignments =
                [.. e.Assignments.Select(a =>
                    new SyncGroupAssignment { MemberId = a.Key, Assignment = OffsetsRecords.Unwrap(a.Value) })],
        }).ConfigureAwait(false);
        var assignment = OffsetsRecords.Wrap(r.Assignment);
        if (r.Error == ErrorCode.None)
            _settings.Assigned?.Invoke(e.Generation, ConsumerProtocol.ReadAssignment(assignment) ?? []);
        return new SyncTold(e.Request, new((GroupError)r.Error, assignment), NowMs);
    }

    private async Task<ConsumerInput> BeatAsync(SendBeat e)
    {
        var asked = (await Coordinator().ConfigureAwait(false))
            .Send(Apis.Heartbeat, new HeartbeatRequest { GroupId = _group, GenerationId = e.Generation,
                MemberId = e.Member, GroupInstanceId = _membership.Instance });
        return new BeatTold(e.Generation, (GroupError)(await _coordination.Within(asked, _membership.SessionTimeoutMs)
            .ConfigureAwait(false)).Error, NowMs);
    }

    private async Task LeaveAsync(SendLeave e)
    {
        try
        {
            var asked = (await Coordinator().ConfigureAwait(false))
                .Send(Apis.LeaveGroup,
                    new LeaveGroupRequest { GroupId = _group, Members = [new() { MemberId = e.Member }] });
            await _coordination.Within(asked, _membership.HeartbeatMs).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The coordinator removes the member when its session times out.
        }
    }

    private async Task FindAsync()
    {
        while (!_ended.IsCancellationRequested)
        {
            try
            {
                var connection = await _coordination.AnyConnection().ConfigureAwait(false);
                var found =
                    await _coordination.Within(connection.Send(Apis.FindCoordinator,
                        new FindCoordinatorRequest { Key = _group }), _membership.SessionTimeoutMs)
                        .ConfigureAwait(false);
                if (found.Error == ErrorCode.None)
                {
                    if (!_coordination.Brokers.ContainsKey(found.NodeId))
                        await _coordination.RefreshAsync([]).ConfigureAwait(false);
                    _coordinator = found.NodeId;
                    Take(new CoordinatorFound(NowMs));
                    return;
                }
            }
            catch (IOException)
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
    private async Task RunOrders()
    {
        while (TryNext() is { } order)
        {
            switch (order)
            {
                case Assign e: await Begin(e.Partitions).ConfigureAwait(false); break;
                case Revoke e:
                    _say($"this member gives up {Names(e.Partitions)}");
                    if (_settings.AutoCommit)
                        await CommitAsync(_given.Where(g => e.Partitions.Contains(g.Key)).ToDictionary())
                            .ConfigureAwait(false);
                    Stop(e.Partitions);
                    Take(new Released(NowMs));
                    break;
                case Lose e:
                    _say($"this member lost {Names(e.Partitions)}");
                    Stop(e.Partitions);
                    break;
                case Fail e: throw new KafkaException((ErrorCode)e.Error, $"group {_group}: {e.Why}");
                default: throw new InvalidOperationException($"there is no code for the effect {order}");
            }
        }
    }

    private ConsumerEffect? TryNext()
    {
        lock (_gate) return _orders.TryDequeue(out var order) ? order : null;
    }

    private void Stop(ImmutableSortedSet<TopicPartition> partitions)
    {
        foreach (var p in partitions)
        {
            _reader.Unassign(p.Topic, p.Partition);
            _given.Remove(p);
            _committed.Remove(p);
        }
        var kept = _read.Where(r => !partitions.Contains(new(r.Topic, r.Partition))).ToList();
        _read.Clear();
        foreach (var record in kept) _read.Enqueue(record);
    }

    private async Task Begin(ImmutableSortedSet<TopicPartition> partitions)
    {
        _say(partitions.IsEmpty ? "this member got no further partitions" : $"this member reads {Names(partitions)}");
        if (partitions.IsEmpty) return;
        if (await CommittedAsync(partitions).ConfigureAwait(false) is not { } committed) return;
        foreach (var p in partitions)
            _reader.Assign(p.Topic, p.Partition, committed.GetValueOrDefault(p, -1) is >= 0 and var at ? at
                : await StartOf(p).ConfigureAwait(false));
    }

    /// <summary>Returns the offset where the reader starts if the group hasn't committed an offset for a partition.
    /// Waits until the partition has a leader.</summary>
    private async Task<long> StartOf(TopicPartition p)
    {
        while (true)
        {
            try
            {
                return await _admin.OffsetAsync(p.Topic, p.Partition, _settings.FromEarliest ? -2 : -1)
                    .ConfigureAwait(false);
            }
            catch (Exception e) when (e is IOException || e is KafkaException { Error: var error }
                && error.IsRetriable())
            {
                await _cluster.Clock.Delay(RetryMs, _ended.Token).ConfigureAwait(false);
            }
        }
    }

    private bool OwnsAny(ImmutableSortedSet<TopicPartition> partitions)
    {
        lock (_gate) return _core.State.Owned.Overlaps(partitions);
    }

    /// <summary>Asks the group coordinator for the committed offsets of the given partitions, and retries after errors.
    /// Gives up and returns null if this consumer no longer owns any of these partitions. The next poll can then look
    /// for a new coordinator.</summary>
    private async Task<Dictionary<TopicPartition, long>?> CommittedAsync(ImmutableSortedSet<TopicPartition> partitions)
    {
        var request =
            new OffsetFetchRequest { GroupId = _group,
                Topics =
                [.. partitions.GroupBy(p => p.Topic)
                    .Select(t =>
                        new OffsetFetchTopic { Name = t.Key, Partitions = [.. t.Select(p => p.Partition)] })] };
        while (OwnsAny(partitions))
        {
            try
            {
                var connection = await Coordinator().ConfigureAwait(false);
                var fetched = await _coordination.Within(connection.Send(Apis.OffsetFetch, request),
                    _membership.SessionTimeoutMs).ConfigureAwait(false);
                if (fetched.Error == ErrorCode.None)
                    return fetched.Topics.SelectMany(t =>
                        t.Partitions.Select(p => (new TopicPartition(t.Name, p.Index), p.Offset))).ToDictionary();
                if (fetched.Error == ErrorCode.NotCoordinator) Take(new CoordinatorLost(NowMs));
            }
            catch (IOException)
            {
                _coordination.Drop(_coordinator);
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
        ConsumerState state;
        lock (_gate) state = _core.State;
        var due = offsets.Where(o => MayCommit(state, o.Key) && _committed.GetValueOrDefault(o.Key, -1) != o.Value)
            .ToList();
        if (due.Count == 0 || state.Generation < 0) return;
        try
        {
            var connection = await Coordinator().ConfigureAwait(false);
            var answered = await _coordination.Within(connection.Send(Apis.OffsetCommit, new OffsetCommitRequest
            {
                GroupId = _group, GenerationId = state.Generation, MemberId = state.Member,
                    GroupInstanceId = _membership.Instance,
                Topics =
                    [.. due.GroupBy(o => o.Key.Topic)
                        .Select(t =>
                            new OffsetCommitTopic { Name = t.Key,
                                Partitions =
                                [.. t.Select(o =>
                                    new OffsetCommitPartition { Index = o.Key.Partition, Offset = o.Value })] })],
            }), _membership.SessionTimeoutMs).ConfigureAwait(false);
            var refused = answered.Topics.SelectMany(t => t.Partitions).Select(p => p.Error)
                .FirstOrDefault(e => e != ErrorCode.None);
            if (refused == ErrorCode.None) Committed(due);
            else _say($"offsets of {Names(due.Select(d => d.Key))} were not committed: {refused}");
        }
        catch (IOException e)
        {
            _coordination.Drop(_coordinator);
            Take(new CoordinatorLost(NowMs));
            _say($"offsets of {Names(due.Select(d => d.Key))} were not committed: {e.Message}");
        }
    }

    /// <summary>Returns whether this member may commit its position in a partition that it has read.</summary>
    /// <remarks>In a cooperative rebalance, a partition leaves <c>Owned</c> before its last offset is committed. So a
    /// member that is giving up partitions may commit all its positions.</remarks>
    private static bool MayCommit(ConsumerState state, TopicPartition partition) =>
        state.Owned.Contains(partition) || state.Phase == ConsumerPhase.Releasing;

    private void Committed(List<KeyValuePair<TopicPartition, long>> offsets)
    {
        foreach (var (partition, offset) in offsets)
        {
            _committed[partition] = offset;
            _settings.Committed?.Invoke(partition, offset);
        }
    }

    private static string Names(IEnumerable<TopicPartition> partitions) => string.Join(' ', partitions);
}
