using Reference.Checking;
using Reference.Checking.Observed;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Ensembles;
using static Reference.Replication.Groups.GroupInvariants;

namespace Reference.Worlds.Groups;

/// <summary>The limits of a small simulated consumer group. They say how many generations, commits and faults may
/// happen in one run.</summary>
/// <remarks>A run ends when the group's generation exceeds <paramref name="Generations"/>. <paramref name="Stalls"/>
/// limits how often a running member is too slow: it polls too late, loses its session, or misses a
/// rebalance.</remarks>
public sealed record GroupSetup(int Members, int Partitions, int Generations, int Commits, int Crashes, int Failovers,
    int Stalls, Coordinator Rules)
{
    /// <summary>The numbers of the invariants to evaluate, such as GROUP-INV-4. If the list is empty, all invariants
    /// are evaluated.</summary>
    public ImmutableArray<string> CheckedIds { get; init; } = [];

    /// <summary>Whether members keep most of their partitions during a rebalance. Kafka calls such members
    /// cooperative.</summary>
    public bool IsCooperative { get; init; }

    /// <summary>Whether the simulation describes each event in words.</summary>
    public bool Narrates { get; init; } = true;

    /// <summary>The state machine of a member that gives up all its partitions before a rebalance.</summary>
    public GroupConsumer EagerConsumer { get; } =
        new(new(["t"], [Assignor.Range], SessionTimeoutMs: SessionMs, HeartbeatMs: 0, MaxPollMs: MaxPollMs));

    /// <summary>The state machine of a consumer that uses cooperative rebalancing. Unlike an eager consumer, it doesn't
    /// give up all of its partitions when a rebalance starts.</summary>
    public GroupConsumer CooperativeConsumer { get; } = new(
        new(["t"], [Assignor.CooperativeSticky], SessionTimeoutMs: SessionMs, HeartbeatMs: 0, MaxPollMs: MaxPollMs));

    internal const int SessionMs = 10_000, MaxPollMs = 60_000;
}

/// <summary>A member of the simulated consumer group.</summary>
/// <param name="State">The state of the member's state machine.</param>
/// <param name="IsUp">Whether the member's process is running.</param>
/// <param name="IdCount">The number of member ids that the coordinator has given to this member.</param>
/// <param name="Positions">The next offset in each partition that the member reads, or −1 if the member hasn't asked
/// for it yet.</param>
/// <param name="PendingCommit">The commit to which the coordinator hasn't responded yet.</param>
public sealed record GroupWorldMember(
    [NotInFingerprint("no response to an earlier request is in flight", Part = "Request")] ConsumerState State,
    bool IsUp, int IdCount, ImmutableSortedDictionary<TopicPartition, long> Positions,
    (TopicPartition Partition, long Offset)? PendingCommit) : IFingerprinted
{
    /// <summary>Adds this group member to the hash <c>f</c>, which a search uses to recognize situations that it has
    /// already visited. The id of the member's last request isn't hashed, because it can't affect the rest of the
    /// run.</summary>
    public void AddTo(ref Fingerprint f)
    {
        f.Add(State with { Request = 0 });
        f.Add(IsUp);
        f.Add(IdCount);
        foreach (var (partition, position) in Positions)
        {
            f.Add(partition);
            f.Add(position);
        }
        f.Add(Positions.Count);
        f.Add(PendingCommit?.Offset ?? -1);
        f.Add(PendingCommit?.Partition ?? default);
    }
}

/// <summary>A simulation of a consumer group that is small enough for an exhaustive search of its states. The
/// coordinator and the members run the real code.</summary>
/// <remarks>The simulation has no clocks. A dead member's session may expire at any time. Sessions of running members
/// expire only a limited number of times. Requests and responses arrive at once, because a slow network looks the same
/// as a slow member. The coordinator's log commits writes in order. When another broker becomes coordinator, any prefix
/// of the uncommitted writes may survive. Instead of the log's records, the simulation stores the state that a
/// coordinator would load from them.</remarks>
public sealed partial record GroupWorld : IWorld<GroupWorld>
{
    private const string Name = "g";
    private const int Poll = 0, Heartbeat = 1, Read = 2, Commit = 3, Store = 4, RebalanceTimeout = 5, Evict = 6,
        PollTimeout = 7, Load = 8, Crash = 9, FailOver = 10;
    private const int JoinToken = 0, SyncToken = 1, HeartbeatToken = 2, CommitToken = 3, FetchToken = 4, LeaveToken = 5,
        TokenKinds = 8;
    private const ulong Assigned = 1, Committed = 2, Refused = 4, Rebalanced = 8, Loaded = 16, MemberDropped = 32;

    /// <inheritdoc/>
    public static IReadOnlyList<string> Kinds { get; } =
        ["poll", "beat", "read", "commit", "store", "rebalance due", "session due", "poll overdue", "load", "!crash",
            "!fail over"];

    /// <inheritdoc/>
    public static IReadOnlyList<string> Goals { get; } =
        ["assigned", "committed", "a stale commit refused", "rebalanced", "loaded anew", "went on without a member"];

    [NotInFingerprint("the same in every state of a run")]
    private readonly GroupSetup _setup;
    private CoordinatorState _coordinator, _log;
    private Sequence<Append> _appends = [];
    private ImmutableArray<GroupWorldMember> _members;
    private SeenGroup _seen = SeenGroup.None;
    private int _commits, _crashes, _failovers, _stalls;

    /// <summary>Creates the simulation. The coordinator is ready, and no member has polled for records yet.</summary>
    public GroupWorld(GroupSetup setup)
    {
        (_setup, _commits, _crashes, _failovers, _stalls) =
            (setup, setup.Commits, setup.Crashes, setup.Failovers, setup.Stalls);
        _log = setup.Rules.Take(CoordinatorState.Start, new Elected(0)).State;
        _coordinator = setup.Rules.Take(_log, new LogRead(0, 0)).State;
        _members = [.. Enumerable.Range(0, setup.Members).Select(_ => new GroupWorldMember(
            ConsumerState.Start, true, 0, ImmutableSortedDictionary<TopicPartition, long>.Empty, null))];
    }

    /// <inheritdoc/>
    public Broken? Broken { get; private init; }

    /// <inheritdoc/>
    public ulong Reached { get; private init; }

    /// <inheritdoc/>
    public IReadOnlyList<string> Trail { get; private init; } = [];

    public ImmutableArray<GroupWorldMember> Members => _members;

    /// <summary>The group as its coordinator knows it. Null before the first member joins, and while a new coordinator
    /// is reading its log.</summary>
    public Group? Group => _coordinator.Groups.GetValueOrDefault(Name);

    private GroupConsumer MemberCore => _setup.IsCooperative ? _setup.CooperativeConsumer : _setup.EagerConsumer;

    /// <inheritdoc/>
    public void Moves(List<Move> moves)
    {
        if ((Group?.Generation ?? 0) <= _setup.Generations) AddMoves(moves);
    }

    private void AddMoves(List<Move> moves)
    {
        for (var m = 0; m < _members.Length; m++)
        {
            if (!_members[m].IsUp) continue;
            for (var kind = Poll; kind <= Crash; kind++)
                if (kind is Poll or Heartbeat or Read or PollTimeout or Crash && Can(kind, m)) moves.Add(new(kind, m));
            foreach (var (partition, position) in _members[m].Positions)
                if (position >= 0 && Can(Commit, m)) moves.Add(new(Commit, m, 0, partition.Partition));
        }
        if (_appends.Count > 0) moves.Add(new(Store, _members.Length));
        if (CanRebalanceTimeOut()) moves.Add(new(RebalanceTimeout, _members.Length));
        for (var m = 0; m < _members.Length; m++)
            for (var id = 1; id <= _members[m].IdCount; id++)
                if (CanEvict(m, id)) moves.Add(new(Evict, _members.Length, m, id));
        if (_coordinator.Phase == CoordinatorPhase.Loading) moves.Add(new(Load, _members.Length));
        for (var kept = 0; _failovers > 0 && kept <= _appends.Count; kept++)
            moves.Add(new(FailOver, _members.Length, 0, kept));
    }

    /// <inheritdoc/>
    public GroupWorld? After(Move move)
    {
        var m = move.Owner;
        if (move.Kind <= Crash && move.Kind is Poll or Heartbeat or Read or PollTimeout or Crash or Commit
            && !(m < _members.Length && _members[m].IsUp && Can(move.Kind, m))) return null;
        var world = this with { Trail = [] };
        return (move.Kind switch
        {
            Poll => world.StepMember(m, new Polled(0), "polls"),
            Heartbeat => world.StepMember(m, new Ticked(0), "beats"),
            Read => world.SendRequest(new OffsetsRequested(Token(m, FetchToken), Name,
                [.. _members[m].Positions.Where(p => p.Value < 0).Select(p => p.Key)], 0)),
            Commit => _members[m].Positions.GetValueOrDefault(new("t", move.Detail), -1) >= 0
                ? world.CommitOffset(m, new("t", move.Detail)) : null,
            Store => _appends.Count > 0 ? world.FinishAppend() : null,
            RebalanceTimeout => CanRebalanceTimeOut()
                ? (world with { _stalls = _stalls - (AwaitsOnlyDeadMembers() ? 0 : 1) })
                    .StepCoordinator(new RebalanceDue(Name, Group!.RebalanceDueMs), "the rebalance stops waiting")
                : null,
            Evict => move.Other < _members.Length && CanEvict(move.Other, move.Detail)
                ? world.EvictMember(move.Other, move.Detail) : null,
            PollTimeout => (world with { _stalls = _stalls - 1, Reached = Reached | MemberDropped })
                .StepMember(m, new Ticked(GroupSetup.MaxPollMs + 1), "doesn't poll in time"),
            Load => _coordinator.Phase == CoordinatorPhase.Loading ? world.FinishLoading() : null,
            Crash => world with
            {
                _crashes = _crashes - 1,
                _members = _members.SetItem(m, _members[m] with { IsUp = false, PendingCommit = null }),
                Trail = TrailWith($"{m + 1} is killed"),
            },
            FailOver => _failovers > 0 && move.Detail <= _appends.Count ? world.MoveCoordinator(move.Detail) : null,
            _ => null,
        })?.CheckInvariants();
    }

    /// <inheritdoc/>
    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.Add(_coordinator);
        f.Add(_log);
        foreach (var append in _appends)
            foreach (var record in append.Records) Add(ref f, record);
        f.Add(_appends.Count);
        foreach (var member in _members) f.Add(member);
        f.Add(_seen);
        f.Add(_commits);
        f.Add(_crashes);
        f.Add(_failovers);
        f.Add(_stalls);
        return f.Value;
    }

    private static void Add(ref Fingerprint f, GroupRecord record)
    {
        if (record is OffsetRecord offset)
        {
            f.Add(offset.Partition);
            f.Add(offset.Value);
            return;
        }
        var value = ((GenerationRecord)record).Value;
        f.Add(value?.Generation ?? -1);
        f.Add(value?.ProtocolType);
        f.Add(value?.Protocol);
        f.Add(value?.Leader);
        foreach (var member in value?.Members ?? [])
        {
            f.Add(member.Id);
            f.Add(member.Subscription);
            f.Add(member.Assignment);
        }
    }

    private bool Can(int kind, int m)
    {
        var member = _members[m];
        return kind switch
        {
            Poll =>
                member.State is { Phase: ConsumerPhase.Outside } or { Phase: ConsumerPhase.Stable, MustRejoin: true },
            Heartbeat => member.State is { SendsHeartbeats: true, MustRejoin: false },
            Read => member.State.Phase == ConsumerPhase.Stable && member.Positions.Any(p => p.Value < 0),
            Commit => _commits > 0 && member.PendingCommit is null && member.State.Phase == ConsumerPhase.Stable,
            PollTimeout => _stalls > 0 && member.State.SendsHeartbeats,
            Crash => _crashes > 0,
            _ => false,
        };
    }

    private static string Id(int m, int incarnation) =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{m + 1}.{incarnation}");

    /// <summary>Returns the index of the running consumer whose current member id is <c>id</c>, or −1 if there is
    /// none.</summary>
    private int HolderOf(string id)
    {
        for (var m = 0; m < _members.Length; m++)
            if (_members[m].IsUp && _members[m].State.Member == id) return m;
        return -1;
    }

    /// <summary>Returns whether the group's rebalance is waiting only for members that have died.</summary>
    private bool AwaitsOnlyDeadMembers() => Group is { } g && g.Members.Values
        .Where(m => g.Phase == GroupPhase.PreparingRebalance ? m.JoinToken is null : m.SyncToken is null)
        .All(m => HolderOf(m.Id) < 0);

    private bool CanRebalanceTimeOut()
    {
        if (Group is not { Phase: GroupPhase.PreparingRebalance or GroupPhase.CompletingRebalance } g) return false;
        if (_coordinator.Phase != CoordinatorPhase.Active) return false;
        var mayTimeOut = AwaitsOnlyDeadMembers() ? g.Members.Values.Any(IsAwaited) || g.Members.IsEmpty : _stalls > 0;
        return mayTimeOut && !_coordinator.IsAppending(Name);

        bool IsAwaited(Member m) =>
            g.Phase == GroupPhase.PreparingRebalance ? m.JoinToken is null : m.SyncToken is null;
    }

    private bool CanEvict(int m, int incarnation) =>
        _coordinator.Phase == CoordinatorPhase.Active
        && Group?.Members.GetValueOrDefault(Id(m, incarnation)) is { } known
        && (HolderOf(known.Id) < 0 || (_stalls > 0 && !known.IsWaiting && _members[m].State.SendsHeartbeats));

    private GroupWorld EvictMember(int m, int incarnation)
    {
        var id = Id(m, incarnation);
        var known = Group!.Members[id];
        // The connection of a dead process is gone. So its requests get no response, and its session can end.
        var world = HolderOf(id) >= 0 ? this with { _stalls = _stalls - 1 } : this with
        {
            _coordinator = _coordinator.With(Group.With(known with { JoinToken = null, SyncToken = null })),
        };
        return (world with { Reached = Reached | MemberDropped })
            .StepCoordinator(new SessionDue(Name, id, known.DeadlineMs), $"the session of {id} ends");
    }

    private static long Token(int m, int kind) => (m * TokenKinds) + kind;

    private ImmutableArray<string> TrailWith(string line) => _setup.Narrates ? [.. Trail, line] : [];

    /// <summary>Passes an input to a member's state machine, and carries out the effects at once.</summary>
    private GroupWorld StepMember(int m, ConsumerInput input, string what = "")
    {
        var step = MemberCore.Take(_members[m].State, input);
        _narrator?.Add(m, _members[m].State, input, step, MemberCore);
        var world = this with
        {
            _members = _members.SetItem(m, _members[m] with { State = step.State }),
            Trail = what.Length > 0 ? TrailWith($"{m + 1} {what}") : Trail,
        };
        foreach (var effect in step.Effects) world = world.RunEffect(m, effect);
        return world;
    }

    private GroupWorld RunEffect(int m, ConsumerEffect effect)
    {
        var member = _members[m];
        switch (effect)
        {
            case FindCoordinator:
                return StepMember(m, new CoordinatorFound(0));
            case SendJoin e:
                var id = e.Member.Length == 0 ? Id(m, member.IdCount + 1) : "";
                var asked = SendRequest(new JoinRequested(Token(m, JoinToken), Name, e.Member, id, null, "c", "h",
                    GroupSetup.SessionMs, GroupSetup.MaxPollMs, "consumer", e.Protocols, false, 0));
                if (asked.Group?.Members.ContainsKey(id) is not true) return asked;
                var admitted = asked._members[m] with { IdCount = member.IdCount + 1 };
                return asked with { _members = asked._members.SetItem(m, admitted) };
            case SendSync e:
                return SendRequest(
                    new SyncRequested(Token(m, SyncToken), Name, e.Generation, e.Member, null, e.Assignments, 0));
            case SendHeartbeat e:
                return SendRequest(
                    new HeartbeatReceived(Token(m, HeartbeatToken), Name, e.Generation, e.Member, null, 0));
            case SendLeave e:
                return SendRequest(new LeaveRequested(Token(m, LeaveToken), Name, [(e.Member, null)], 0));
            case Revoke e:
                var revoked = member with { Positions = member.Positions.RemoveRange(e.Partitions) };
                return (this with { _members = _members.SetItem(m, revoked) }).StepMember(m, new Released(0));
            case Lose e:
                var remaining = member.Positions.RemoveRange(e.Partitions);
                return this with { _members = _members.SetItem(m, member with { Positions = remaining }) };
            case Assign e:
                var unread = e.Partitions.Select(p => KeyValuePair.Create(p, -1L));
                var owner = member with { Positions = member.Positions.SetItems(unread) };
                return this with { _members = _members.SetItem(m, owner), Reached = Reached | Assigned };
            default:
                return this;
        }
    }

    /// <summary>Clears all timestamps and deadlines in the coordinator's state. Times mean nothing in this simulation,
    /// which has no clock, and keeping them would only increase the number of states to explore.</summary>
    private static CoordinatorState WithoutTimestamps(CoordinatorState s)
    {
        if (!s.Groups.TryGetValue(Name, out var g)) return s;
        var members = g.Members.ToImmutableSortedDictionary(
            m => m.Key, m => m.Value with { DeadlineMs = 0 }, StringComparer.Ordinal);
        return s.With(g with { SinceMs = 0, RebalanceDueMs = 0, InitialUntilMs = null, Members = members });
    }

    /// <summary>Delivers a member's request to the coordinator.</summary>
    private GroupWorld SendRequest(GroupRequest request) =>
        StepCoordinator(request, $"→coordinator {request.GetType().Name} of {(request.Token / TokenKinds) + 1}");

    /// <summary>Computes the coordinator's step for an input, without carrying out the effects.</summary>
    private Step<CoordinatorState, GroupEffect> Coordinate(CoordinatorState state, GroupInput input)
    {
        var step = _setup.Rules.Take(state, input);
        if (_narrator is not null) Narrate(state, input, step);
        return step;
    }

    private GroupWorld StepCoordinator(GroupInput input, string what)
    {
        var step = Coordinate(_coordinator, input);
        var before = Group?.Generation ?? 0;
        var world = this with { _coordinator = WithoutTimestamps(step.State), Trail = TrailWith(what) };
        if (before > 0 && (world.Group?.Generation ?? 0) > before)
            world = world with { Reached = world.Reached | Rebalanced };
        foreach (var effect in step.Effects)
        {
            world = effect switch
            {
                Append append => world with { _appends = world._appends.Add(append) },
                Answer answer => world.DeliverAnswer(answer),
                _ => world,
            };
        }
        return world;
    }

    private GroupWorld DeliverAnswer(Answer answer)
    {
        var (m, kind) = ((int)(answer.Token / TokenKinds), (int)(answer.Token % TokenKinds));
        var member = _members[m];
        if (!member.IsUp) return this;
        switch (kind)
        {
            case JoinToken:
                var topics =
                    ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal).Add("t", _setup.Partitions);
                return StepMember(m, new JoinAnswered(member.State.Request, (JoinAnswer)answer.Body, topics, 0));
            case SyncToken:
                return StepMember(m, new SyncAnswered(member.State.Request, (SyncAnswer)answer.Body, 0));
            case HeartbeatToken:
                return StepMember(m, new HeartbeatAnswered(member.State.Generation, answer.Body.Error, 0));
            case CommitToken when member.PendingCommit is { } pending:
                var world = this with { _members = _members.SetItem(m, member with { PendingCommit = null }) };
                if (answer.Body.Error != GroupError.None)
                {
                    var isStale = answer.Body.Error is GroupError.IllegalGeneration or GroupError.UnknownMemberId;
                    return world with { Reached = Reached | (isStale ? Refused : 0) };
                }
                var seen = _seen.Commit($"{pending.Partition}", pending.Offset);
                return world with { _seen = seen, Reached = Reached | Committed };
            case FetchToken when answer.Body is OffsetsAnswer { Error: GroupError.None } offsets:
                var positions = member.Positions.SetItems(
                    offsets.Offsets.Select(o => KeyValuePair.Create(o.Partition, o.Offset?.Offset ?? 0)));
                return (this with { _members = _members.SetItem(m, member with { Positions = positions }) })
                    .CheckOffsets(m, offsets);
            default:
                return this;
        }
    }

    /// <summary>Simulates a group member that processes one record and then commits the offset after that
    /// record.</summary>
    private GroupWorld CommitOffset(int m, TopicPartition partition)
    {
        var member = _members[m];
        var offset = member.Positions[partition] + 1;
        var positions = member.Positions.SetItem(partition, offset);
        var committing = member with { Positions = positions, PendingCommit = (partition, offset) };
        var world = this with { _commits = _commits - 1, _members = _members.SetItem(m, committing) };
        var offsets =
            ImmutableSortedDictionary<TopicPartition, CommittedOffset>.Empty.Add(partition, new(offset, -1, "", 0));
        return world.SendRequest(new CommitRequested(
            Token(m, CommitToken), Name, member.State.Generation, member.State.Member, null, offsets, 0));
    }

    /// <summary>Commits the oldest pending write to the coordinator's log, and notifies the coordinator.</summary>
    private GroupWorld FinishAppend() => (this with { _appends = _appends.RemoveFirst(1) }).WriteToLog(_appends[0])
        .StepCoordinator(new Appended(_appends[0].Number, 0), "the log has committed the append");

    private GroupWorld WriteToLog(Append append)
    {
        var world = this;
        foreach (var record in append.Records)
        {
            if (record is OffsetRecord { Value: { } value } offset
                && world._log.Groups.GetValueOrDefault(Name)?.Offsets.GetValueOrDefault(offset.Partition) is { } before
                && world.IsViolated(CommittedOffsetsNeverGoBack, (before.Offset, value.Offset)))
                world = world.WithViolation(CommittedOffsetsNeverGoBack,
                    Verdicts.OffsetWentBack(offset.Partition, before.Offset, value.Offset));
        }
        var step = Coordinate(world._log, new RecordsRead(0, append.Records));
        return world with { _log = WithoutTimestamps(step.State) };
    }

    /// <summary>Simulates a failover of the group coordinator. The parameter <c>kept</c> says how many of the old
    /// coordinator's pending log writes survive, oldest first.</summary>
    private GroupWorld MoveCoordinator(int kept)
    {
        var world = this with
        {
            _failovers = _failovers - 1,
            Trail = TrailWith($"another broker becomes coordinator, with {kept} of {_appends.Count} appends"),
        };
        for (var k = 0; k < kept; k++) world = world.WriteToLog(_appends[k]);
        world = world with
        {
            _appends = [],
            _coordinator = Coordinate(CoordinatorState.Start, new Elected(_coordinator.Epoch + 1)).State,
        };
        for (var m = 0; m < _members.Length; m++)
        {
            if (!_members[m].IsUp) continue;
            var member = world._members[m] with { PendingCommit = null };
            world = world with { _members = world._members.SetItem(m, member) };
            world = world.StepMember(m, new CoordinatorLost(0));
        }
        return world;
    }

    /// <summary>Makes a new coordinator finish reading its log.</summary>
    private GroupWorld FinishLoading() =>
        (this with { _coordinator = _coordinator with { Groups = _log.Groups }, Reached = Reached | Loaded })
            .StepCoordinator(new LogRead(_coordinator.Epoch, 0), "the coordinator has read its log");

    private GroupWorld CheckInvariants()
    {
        if (Broken is not null) return this;
        foreach (var invariant in CoordinatorState.Invariants)
            if (IsViolated(invariant, _coordinator)) return WithViolation(invariant, Verdicts.Of(invariant, Group!));
        return IsChecked(OneOwnerPerPartition) && GroupVerdicts.OfOwners(_members.Length, Owner) is { } verdict
            ? WithViolation(OneOwnerPerPartition, verdict) : this;

        ConsumerState? Owner(int m) =>
            _members[m] is { IsUp: true, State: { Phase: ConsumerPhase.Stable } state } ? state : null;
    }

    private GroupWorld CheckOffsets(int m, OffsetsAnswer answer)
    {
        foreach (var (partition, offset) in answer.Offsets)
            if (IsChecked(CommittedOffsetsAreReturned) && _seen.Fetch($"{partition}", offset?.Offset ?? -1) is not null)
                return WithViolation(CommittedOffsetsAreReturned,
                    Verdicts.OffsetForgotten(m, partition, _seen.Committed[$"{partition}"], offset?.Offset ?? 0));
        return this;
    }

    /// <summary>An invariant is checked if it is enabled, until the run's first violation.</summary>
    private bool IsChecked<T>(Invariant<T> invariant) =>
        Broken is null && (_setup.CheckedIds.IsEmpty || _setup.CheckedIds.Contains(invariant.Rule));

    private bool IsViolated<T>(Invariant<T> invariant, T of) => IsChecked(invariant) && !invariant.Holds(of);

    private GroupWorld WithViolation<T>(Invariant<T> invariant, Verdict verdict) => this with
    {
        Broken = new(invariant.Rule, invariant.Claim, $"{verdict.First.Text} {verdict.Second.Text}"),
        _verdict = verdict,
    };
}
