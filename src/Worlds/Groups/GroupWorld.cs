using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Ensembles;
using static Reference.Replication.Groups.GroupInvariants;

namespace Reference.Worlds.Groups;

/// <summary>The limits of a small simulated consumer group. They say how many generations, commits and faults may
/// happen in one run.</summary>
/// <remarks><paramref name="Generations"/> is the number of generations after which a run ends. <paramref name="Slow"/>
/// is the total number of times that a running member may count as dead. The member then polls too late, loses its
/// session, or is left out of a rebalance.</remarks>
public sealed record GroupSetup(int Members, int Partitions, int Generations, int Commits, int Crashes, int Failovers,
    int Slow, Coordinator Rules)
{
    /// <summary>The numbers of the invariants to evaluate, such as GROUP-INV-4. If the list is empty, all invariants
    /// are evaluated.</summary>
    public ImmutableArray<string> Judged { get; init; } = [];

    /// <summary>Whether members keep most of their partitions during a rebalance. Kafka calls such members
    /// cooperative.</summary>
    public bool IsCooperative { get; init; }

    /// <summary>Whether the simulation describes each event in words.</summary>
    public bool Tells { get; init; } = true;

    /// <summary>The state machine of a member that gives up all its partitions before a rebalance.</summary>
    public GroupConsumer Consumer { get; } =
        new(new(["t"], [Assignor.Range], SessionTimeoutMs: SessionMs, HeartbeatMs: 0, MaxPollMs: MaxPollMs));

    /// <summary>The state machine of a member that keeps most of its partitions during a rebalance.</summary>
    public GroupConsumer Cooperative { get; } =
        new(new(["t"], [Assignor.CooperativeSticky], SessionTimeoutMs: SessionMs, HeartbeatMs: 0,
            MaxPollMs: MaxPollMs));

    internal const int SessionMs = 10_000, MaxPollMs = 60_000;
}

/// <summary>A member of the simulated consumer group.</summary>
/// <param name="State">The state of the member's state machine.</param>
/// <param name="IsUp">Whether the member's process is running.</param>
/// <param name="Ids">The number of ids that the member has had.</param>
/// <param name="Positions">The next offset in each partition that the member reads, or −1 if the member hasn't asked
/// for it yet.</param>
/// <param name="Open">The commit to which the coordinator hasn't responded yet.</param>
public sealed record GroupWorldMember(
    [NotInFingerprint("no response to an earlier request is in flight", Part = "Request")] ConsumerState State,
    bool IsUp, int Ids, ImmutableSortedDictionary<TopicPartition, long> Positions,
    (TopicPartition Partition, long Offset)? Open) : IFingerprinted
{
    /// <summary>Adds the group member's state to a fingerprint. The member's last request id is left out, because it
    /// can't affect the rest of the simulation.</summary>
    public void AddTo(ref Fingerprint f)
    {
        f.Add(State with { Request = 0 });
        f.Add(IsUp);
        f.Add(Ids);
        foreach (var (partition, position) in Positions)
        {
            f.Add(partition);
            f.Add(position);
        }
        f.Add(Positions.Count);
        f.Add(Open?.Offset ?? -1);
        f.Add(Open?.Partition ?? default);
    }
}

/// <summary>A small simulation of a consumer group, whose states the explorer can visit. The coordinator and the
/// members run the real code.</summary>
/// <remarks>The simulation has no clocks. A dead member's session may end at any time, and a running member's session a
/// limited number of times. Requests and responses arrive at once, because a slow network looks the same as a slow
/// member. The log commits records in their order. When another broker becomes coordinator, any number of the records
/// in flight may survive, and no member learns how many. The simulation stores the log as the state that a coordinator
/// reads from it.</remarks>
public sealed partial record GroupWorld : IWorld<GroupWorld>
{
    private const string Name = "g";
    private const int Poll = 0, Beat = 1, Read = 2, Commit = 3, Store = 4, Due = 5, Evict = 6, Overdue = 7, Load = 8,
        Crash = 9, FailOver = 10;
    private const int JoinToken = 0, SyncToken = 1, BeatToken = 2, CommitToken = 3, FetchToken = 4, LeaveToken = 5,
        Tokens = 8;
    private const ulong Assigned = 1, Committed = 2, Refused = 4, Rebalanced = 8, Loaded = 16, WithoutThem = 32;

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
    private ImmutableSortedDictionary<TopicPartition, long> _acknowledged =
        ImmutableSortedDictionary<TopicPartition, long>.Empty;
    private int _commits, _crashes, _failovers, _slow;

    /// <summary>Creates the simulation. The coordinator is ready, and no member has polled for records yet.</summary>
    public GroupWorld(GroupSetup setup)
    {
        (_setup, _commits, _crashes, _failovers, _slow) =
            (setup, setup.Commits, setup.Crashes, setup.Failovers, setup.Slow);
        _log = setup.Rules.Take(CoordinatorState.Start, new Elected(0)).State;
        _coordinator = setup.Rules.Take(_log, new LogRead(0, 0)).State;
        _members =
            [.. Enumerable.Range(0, setup.Members)
                .Select(_ => new GroupWorldMember(ConsumerState.Start, true, 0,
                    ImmutableSortedDictionary<TopicPartition, long>.Empty, null))];
    }

    /// <inheritdoc/>
    public Broken? Broken { get; private init; }

    /// <inheritdoc/>
    public ulong Reached { get; private init; }

    /// <inheritdoc/>
    public IReadOnlyList<string> Trail { get; private init; } = [];

    public ImmutableArray<GroupWorldMember> Members => _members;

    /// <summary>The group as its coordinator knows it. Null before the first member joins.</summary>
    public Group? Group => _coordinator.Groups.GetValueOrDefault(Name);

    private GroupConsumer Member => _setup.IsCooperative ? _setup.Cooperative : _setup.Consumer;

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
                if (kind is Poll or Beat or Read or Overdue or Crash && Can(kind, m)) moves.Add(new(kind, m));
            foreach (var (partition, position) in _members[m].Positions)
                if (position >= 0 && Can(Commit, m)) moves.Add(new(Commit, m, 0, partition.Partition));
        }
        if (_appends.Count > 0) moves.Add(new(Store, _members.Length));
        if (CanBeDue()) moves.Add(new(Due, _members.Length));
        for (var m = 0; m < _members.Length; m++)
            for (var id = 1; id <= _members[m].Ids; id++)
                if (CanEvict(m, id)) moves.Add(new(Evict, _members.Length, m, id));
        if (_coordinator.Phase == CoordinatorPhase.Loading) moves.Add(new(Load, _members.Length));
        for (var kept = 0; _failovers > 0 && kept <= _appends.Count; kept++)
            moves.Add(new(FailOver, _members.Length, 0, kept));
    }

    /// <inheritdoc/>
    public GroupWorld? After(Move move)
    {
        var m = move.Owner;
        if (move.Kind <= Crash && move.Kind is Poll or Beat or Read or Overdue or Crash or Commit
            && !(m < _members.Length && _members[m].IsUp && Can(move.Kind, m))) return null;
        var world = this with { Trail = [] };
        return (move.Kind switch
        {
            Poll => world.Tell(m, new Polled(0), "polls"),
            Beat => world.Tell(m, new Ticked(0), "beats"),
            Read =>
                world.Ask(new OffsetsRequested(Token(m, FetchToken), Name,
                    [.. _members[m].Positions.Where(p => p.Value < 0).Select(p => p.Key)], 0)),
            Commit => _members[m].Positions.GetValueOrDefault(new("t", move.Detail), -1) >= 0
                ? world.Commits(m, new("t", move.Detail)) : null,
            Store => _appends.Count > 0 ? world.Stores() : null,
            Due => CanBeDue() ? (world with { _slow = _slow - (IsDueForTheDead() ? 0 : 1) })
                .Take(new RebalanceDue(Name, Group!.RebalanceMs), "the rebalance stops waiting") : null,
            Evict => move.Other < _members.Length && CanEvict(move.Other, move.Detail)
                ? world.Evicts(move.Other, move.Detail) : null,
            Overdue => (world with { _slow = _slow - 1, Reached = Reached | WithoutThem })
                .Tell(m, new Ticked(GroupSetup.MaxPollMs + 1), "doesn't poll in time"),
            Load => _coordinator.Phase == CoordinatorPhase.Loading ? world.Loads() : null,
            Crash =>
                world
                    with { _crashes = _crashes - 1,
                        _members = _members.SetItem(m, _members[m] with { IsUp = false, Open = null }),
                        Trail = Line($"{m + 1} is killed") },
            FailOver => _failovers > 0 && move.Detail <= _appends.Count ? world.FailsOver(move.Detail) : null,
            _ => null,
        })?.Judged();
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
        foreach (var (partition, offset) in _acknowledged)
        {
            f.Add(partition);
            f.Add(offset);
        }
        f.Add(_acknowledged.Count);
        f.Add(_commits);
        f.Add(_crashes);
        f.Add(_failovers);
        f.Add(_slow);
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
            Beat => member.State is { Beats: true, MustRejoin: false },
            Read => member.State.Phase == ConsumerPhase.Stable && member.Positions.Any(p => p.Value < 0),
            Commit => _commits > 0 && member.Open is null && member.State.Phase == ConsumerPhase.Stable,
            Overdue => _slow > 0 && member.State.Beats,
            Crash => _crashes > 0,
            _ => false,
        };
    }

    private static string Id(int m, int life) =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{m + 1}.{life}");

    /// <summary>Returns the index of the running member that has the given id now, or −1 if there is none.</summary>
    private int HolderOf(string id)
    {
        for (var m = 0; m < _members.Length; m++)
            if (_members[m].IsUp && _members[m].State.Member == id) return m;
        return -1;
    }

    /// <summary>Returns whether the group's rebalance is waiting only for members that have died.</summary>
    private bool IsDueForTheDead() =>
        Group is { } g && g.Members.Values.Where(m => g.Phase == GroupPhase.PreparingRebalance ? m.Join is null
            : m.Sync is null).All(m => HolderOf(m.Id) < 0);

    private bool CanBeDue() => Group is { Phase: GroupPhase.PreparingRebalance or GroupPhase.CompletingRebalance } g
        && _coordinator.Phase == CoordinatorPhase.Active
        && (IsDueForTheDead()
            ? g.Members.Values.Any(m => g.Phase == GroupPhase.PreparingRebalance ? m.Join is null : m.Sync is null)
            || g.Members.IsEmpty : _slow > 0) && !_coordinator.IsAppending(Name);

    private bool CanEvict(int m, int life) =>
        _coordinator.Phase == CoordinatorPhase.Active && Group?.Members.GetValueOrDefault(Id(m, life)) is { } known
        && (HolderOf(known.Id) < 0 || (_slow > 0 && !known.IsWaiting && _members[m].State.Beats));

    private GroupWorld Evicts(int m, int life)
    {
        var id = Id(m, life);
        var known = Group!.Members[id];
        // The connection of a dead process is gone. So its requests get no response, and its session can end.
        var world = HolderOf(id) >= 0 ? this with { _slow = _slow - 1 }
            : this with { _coordinator = _coordinator.With(Group.With(known with { Join = null, Sync = null })) };
        return (world with { Reached = Reached | WithoutThem })
            .Take(new SessionDue(Name, id, known.DeadlineMs), $"the session of {id} ends");
    }

    private static long Token(int m, int kind) => (m * Tokens) + kind;

    private ImmutableArray<string> Line(string line) => _setup.Tells ? [.. Trail, line] : [];

    /// <summary>Passes an input to a member's state machine, and carries out the effects at once.</summary>
    private GroupWorld Tell(int m, ConsumerInput input, string what = "")
    {
        var step = Member.Take(_members[m].State, input);
        _narrator?.Add(m, _members[m].State, input, step, Member);
        var world = this
            with { _members = _members.SetItem(m, _members[m] with { State = step.State }), Trail = what.Length > 0
                ? Line($"{m + 1} {what}") : Trail };
        foreach (var effect in step.Effects) world = world.Run(m, effect);
        return world;
    }

    private GroupWorld Run(int m, ConsumerEffect effect)
    {
        var member = _members[m];
        switch (effect)
        {
            case FindCoordinator:
                return Tell(m, new CoordinatorFound(0));
            case SendJoin e:
                var id = e.Member.Length == 0 ? Id(m, member.Ids + 1) : "";
                var asked =
                    Ask(new JoinRequested(Token(m, JoinToken), Name, e.Member, id, null, "c", "h", GroupSetup.SessionMs,
                        GroupSetup.MaxPollMs, "consumer", e.Protocols, false, 0));
                return asked.Group?.Members.ContainsKey(id) ?? false
                    ? asked
                    with { _members = asked._members.SetItem(m, asked._members[m] with { Ids = member.Ids + 1 }) }
                    : asked;
            case SendSync e:
                return Ask(new SyncRequested(Token(m, SyncToken), Name, e.Generation, e.Member, null, e.Assignments,
                    0));
            case SendBeat e:
                return Ask(new HeartbeatReceived(Token(m, BeatToken), Name, e.Generation, e.Member, null, 0));
            case SendLeave e:
                return Ask(new LeaveRequested(Token(m, LeaveToken), Name, [(e.Member, null)], 0));
            case Revoke e:
                return (this
                    with { _members = _members.SetItem(m, member
                        with { Positions = member.Positions.RemoveRange(e.Partitions) }) }).Tell(m, new Released(0));
            case Lose e:
                return this
                    with { _members = _members.SetItem(m, member
                        with { Positions = member.Positions.RemoveRange(e.Partitions) }) };
            case Assign e:
                return this
                    with { _members = _members.SetItem(m, member
                        with { Positions = member.Positions.SetItems(
                            e.Partitions.Select(p => KeyValuePair.Create(p, -1L))) }), Reached = Reached | Assigned };
            default:
                return this;
        }
    }

    /// <summary>Clears all timestamps and deadlines in the coordinator's state. This simulation has no clock, so they
    /// would only increase the number of states to explore.</summary>
    private static CoordinatorState Timeless(CoordinatorState s) => s.Groups.TryGetValue(Name, out var g)
        ? s.With(g
            with { SinceMs = 0, RebalanceMs = 0, InitialUntilMs = null,
                Members = g.Members.ToImmutableSortedDictionary(m => m.Key, m => m.Value with { DeadlineMs = 0 },
                    StringComparer.Ordinal) })
        : s;

    /// <summary>Delivers a member's request to the coordinator.</summary>
    private GroupWorld Ask(GroupRequest request) =>
        Take(request, $"→coordinator {request.GetType().Name} of {(request.Token / Tokens) + 1}");

    /// <summary>Passes an input to the coordinator's state machine.</summary>
    private Step<CoordinatorState, GroupEffect> Coordinate(CoordinatorState state, GroupInput input)
    {
        var step = _setup.Rules.Take(state, input);
        if (_narrator is not null) Narrate(state, input, step);
        return step;
    }

    private GroupWorld Take(GroupInput input, string what)
    {
        var step = Coordinate(_coordinator, input);
        var before = Group?.Generation ?? 0;
        var world = this with { _coordinator = Timeless(step.State), Trail = Line(what) };
        if (before > 0 && (world.Group?.Generation ?? 0) > before)
            world = world with { Reached = world.Reached | Rebalanced };
        foreach (var effect in step.Effects)
        {
            world = effect switch
            {
                Append append => world with { _appends = world._appends.Add(append) },
                Answer answer => world.Answered(answer),
                _ => world,
            };
        }
        return world;
    }

    private GroupWorld Answered(Answer answer)
    {
        var (m, kind) = ((int)(answer.Token / Tokens), (int)(answer.Token % Tokens));
        var member = _members[m];
        if (!member.IsUp) return this;
        switch (kind)
        {
            case JoinToken:
                return Tell(m,
                    new JoinTold(member.State.Request, (JoinAnswer)answer.Body,
                        ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal)
                        .Add("t", _setup.Partitions), 0));
            case SyncToken:
                return Tell(m, new SyncTold(member.State.Request, (SyncAnswer)answer.Body, 0));
            case BeatToken:
                return Tell(m, new BeatTold(member.State.Generation, answer.Body.Error, 0));
            case CommitToken when member.Open is { } open:
                var told = this with { _members = _members.SetItem(m, member with { Open = null }) };
                return answer.Body.Error == GroupError.None
                    ? told
                        with { _acknowledged = _acknowledged.SetItem(open.Partition,
                            Math.Max(open.Offset, _acknowledged.GetValueOrDefault(open.Partition))),
                            Reached = Reached | Committed }
                    : told
                        with { Reached = Reached | (
                            answer.Body.Error is GroupError.IllegalGeneration or GroupError.UnknownMemberId ? Refused
                            : 0) };
            case FetchToken when answer.Body is OffsetsAnswer { Error: GroupError.None } offsets:
                var positions =
                    member.Positions.SetItems(
                        offsets.Offsets.Select(o => KeyValuePair.Create(o.Partition, o.Offset?.Offset ?? 0)));
                return (this with { _members = _members.SetItem(m, member with { Positions = positions }) })
                    .JudgedOffsets(m, offsets);
            default:
                return this;
        }
    }

    /// <summary>Simulates a group member that processes one record and then commits the offset after that
    /// record.</summary>
    private GroupWorld Commits(int m, TopicPartition partition)
    {
        var member = _members[m];
        var offset = member.Positions[partition] + 1;
        var world = this
            with { _commits = _commits - 1,
                _members = _members.SetItem(m, member
                    with { Positions = member.Positions.SetItem(partition, offset), Open = (partition, offset) }) };
        return world.Ask(new CommitRequested(Token(m, CommitToken), Name, member.State.Generation, member.State.Member,
            null,
            ImmutableSortedDictionary<TopicPartition, CommittedOffset>.Empty.Add(partition, new(offset, -1, "", 0)),
                0));
    }

    /// <summary>Commits the oldest pending write to the coordinator's log, and notifies the coordinator.</summary>
    private GroupWorld Stores() => (this with { _appends = _appends.RemoveFirst(1) }).Written(_appends[0])
        .Take(new Appended(_appends[0].Number, 0), "the log has committed the append");

    private GroupWorld Written(Append append)
    {
        var world = this;
        foreach (var record in append.Records)
        {
            if (record is OffsetRecord { Value: { } value } offset
                && world._log.Groups.GetValueOrDefault(Name)?.Offsets.GetValueOrDefault(offset.Partition) is { } before
                && world.Breaks(CommittedOffsetsNeverGoBack, (before.Offset, value.Offset)))
                world = world.Failed(CommittedOffsetsNeverGoBack,
                    Verdicts.OffsetWentBack(offset.Partition, before.Offset, value.Offset));
        }
        return world with { _log = Timeless(Coordinate(world._log, new RecordsRead(0, append.Records)).State) };
    }

    /// <summary>Simulates a failover of the group coordinator. The parameter <c>kept</c> says how many of the old
    /// coordinator's pending log writes survive, oldest first.</summary>
    private GroupWorld FailsOver(int kept)
    {
        var world = this
            with { _failovers = _failovers - 1,
                Trail = Line($"another broker becomes coordinator, with {kept} of {_appends.Count} appends") };
        for (var k = 0; k < kept; k++) world = world.Written(_appends[k]);
        world = world
            with { _appends = [],
                _coordinator = Coordinate(CoordinatorState.Start, new Elected(_coordinator.Epoch + 1)).State };
        for (var m = 0; m < _members.Length; m++)
        {
            if (!_members[m].IsUp) continue;
            world = world with { _members = world._members.SetItem(m, world._members[m] with { Open = null }) };
            world = world.Tell(m, new CoordinatorLost(0));
        }
        return world;
    }

    /// <summary>A new coordinator has finished reading its log.</summary>
    private GroupWorld Loads() =>
        (this with { _coordinator = _coordinator with { Groups = _log.Groups }, Reached = Reached | Loaded })
            .Take(new LogRead(_coordinator.Epoch, 0), "the coordinator has read its log");

    private GroupWorld Judged()
    {
        if (Broken is not null) return this;
        foreach (var claim in CoordinatorState.Invariants)
            if (Breaks(claim, _coordinator)) return Failed(claim, Verdicts.Of(claim, Group!));
        for (var a = 0; a < _members.Length; a++)
            for (var b = a + 1; b < _members.Length; b++)
                if (Breaks(OneOwnerPerPartition, (Of(a), Of(b))))
                    return Failed(OneOwnerPerPartition,
                        GroupVerdicts.TwoOwners(a, b, Of(a).Generation, Of(a).Owned.Intersect(Of(b).Owned).Min));
        return this;

        (int Generation, ImmutableSortedSet<TopicPartition> Owned) Of(int m) =>
            _members[m] is { IsUp: true, State: { Phase: ConsumerPhase.Stable } state }
                ? (state.Generation, state.Owned) : (-1, []);
    }

    /// <summary>Checks the committed offsets that the coordinator returns to a group member. No offset may be lower
    /// than the last one whose commit was acknowledged.</summary>
    private GroupWorld JudgedOffsets(int m, OffsetsAnswer answer)
    {
        foreach (var (partition, offset) in answer.Offsets)
        {
            var (acknowledged, told) = (_acknowledged.GetValueOrDefault(partition), offset?.Offset ?? 0);
            if (Breaks(CommittedOffsetsAreReturned, (acknowledged, told)))
                return Failed(CommittedOffsetsAreReturned, Verdicts.OffsetForgotten(m, partition, acknowledged, told));
        }
        return this;
    }

    /// <summary>Returns whether the given invariant is violated. Always returns false if the invariant is disabled, or
    /// if the run has already recorded a violation.</summary>
    private bool Breaks<T>(Invariant<T> invariant, T of) =>
        Broken is null && (_setup.Judged.IsEmpty || _setup.Judged.Contains(invariant.Rule)) && !invariant.Holds(of);

    private GroupWorld Failed<T>(Invariant<T> invariant, Verdict verdict) => this with
    {
        Broken = new(invariant.Rule, invariant.Claim, $"{verdict.First.Text} {verdict.Second.Text}"),
        _verdict = verdict,
    };
}
