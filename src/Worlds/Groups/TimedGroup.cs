using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Ensembles;
using static Reference.Replication.Groups.GroupInvariants;

namespace Reference.Worlds.Groups;

/// <summary>The settings for simulating a consumer group with clocks. They limit the number of members, generations and
/// crashes.</summary>
/// <param name="Rules">Creates the state machines.</param>
/// <param name="Members">The number of members.</param>
/// <param name="Generations">The number of generations after which a run ends.</param>
/// <param name="Crashes">The total number of times that a member may crash.</param>
/// <param name="IsStatic">Whether the members are static.</param>
/// <param name="SessionTimeoutMs">The session timeout of each member.</param>
public sealed record TimedGroupSetup(Rules Rules, int Members = 2, int Generations = 3, int Crashes = 1,
    bool IsStatic = false, int SessionTimeoutMs = TimedGroupSetup.SessionMs)
{
    /// <summary>Times in milliseconds. <c>TickMs</c> is the length of a clock tick, <c>SessionMs</c> is the usual
    /// session timeout, and <c>MaxPollMs</c> is the longest time between two polls.</summary>
    /// <remarks>A member sends a heartbeat in each tick.</remarks>
    internal const int TickMs = 1_000, SessionMs = 3_000, MaxPollMs = 6_000;

    /// <summary>The oldest timestamp that the simulation stores, as a negative number of milliseconds from now. Older
    /// timestamps are replaced by this value.</summary>
    internal const long LongAgoMs = -(2 * MaxPollMs) - (2 * TickMs);

    internal static GroupSettings CoordinatorSettings { get; } = new(MinSessionTimeoutMs: 0, InitialDelayMs: 0);

    /// <summary>The numbers of the invariants to evaluate, such as GROUP-INV-7. If the list is empty, all invariants
    /// are evaluated.</summary>
    public ImmutableArray<string> Judged { get; init; } = [];

    /// <summary>Whether the simulation describes each event in words.</summary>
    public bool Tells { get; init; } = true;

    /// <summary>The state machine of the coordinator.</summary>
    public Coordinator Coordinator { get; } = Rules.New<Coordinator>(CoordinatorSettings);

    /// <summary>One state machine for each member of the consumer group.</summary>
    public ImmutableArray<GroupConsumer> Consumers { get; } =
        [.. Enumerable.Range(0, Members)
            .Select(m => Rules.New<GroupConsumer>(MemberSettings(m, IsStatic, SessionTimeoutMs)))];

    /// <summary>The longest time that a rebalance may take, in milliseconds.</summary>
    /// <remarks>With static members, the coordinator may first wait until any member joins.</remarks>
    internal long LongestRebalanceMs => IsStatic ? 2 * MaxPollMs : MaxPollMs;

    internal static ConsumerGroupSettings MemberSettings(int m, bool isStatic, int sessionMs) =>
        new(["t"], [Assignor.Range], isStatic ? $"i{m + 1}" : null, sessionMs, TickMs, MaxPollMs);
}

/// <summary>A simulated consumer group with clocks. The coordinator and the members run the real code, with their
/// timeouts.</summary>
/// <remarks>A message takes less than a tick. Each member looks at its clock once a tick, and its application may or
/// may not poll in a tick. The simulation stores all times relative to the present. So the same situation is the same
/// state, whenever it occurs. Every alarm rings at its time, even if a later alarm has replaced it.</remarks>
public sealed partial record TimedGroup : IWorld<TimedGroup>
{
    private const string Name = "g";
    private const int Tick = 0, Ring = 1, Look = 2, Poll = 3, Crash = 4, Die = 5;
    private const ulong Assigned = 1, Rebalanced = 2, SlowInTime = 4, LeftOverdue = 8, SessionEnded = 16,
        StaleAlarm = 32, NeverCame = 64;

    /// <inheritdoc/>
    public static IReadOnlyList<string> Kinds { get; } =
        ["tick", "alarm", "look at the clock", "poll", "!crash", "!crash when told its id"];

    /// <inheritdoc/>
    public static IReadOnlyList<string> Goals { get; } =
        ["assigned", "rebalanced", "silent for a session and polled in time", "left for want of polls", "session ended",
            "a stale alarm rang", "a pending member never came"];

    [NotInFingerprint("the same in every state of a run")]
    private readonly TimedGroupSetup _setup;
    private CoordinatorState _coordinator;
    private ImmutableArray<TimedMember> _members;
    private ImmutableSortedSet<(long AtMs, string Member)> _alarms = [];
    private int _crashes;

    /// <summary>Creates the simulation. The coordinator is ready, and no member has polled for records yet.</summary>
    public TimedGroup(TimedGroupSetup setup)
    {
        (_setup, _crashes) = (setup, setup.Crashes);
        _coordinator = setup.Coordinator.Take(setup.Coordinator.Take(CoordinatorState.Start, new Elected(0)).State,
            new LogRead(0, 0)).State;
        _members =
            [.. Enumerable.Range(0, setup.Members).Select(_ => new TimedMember(ConsumerState.Start, true, 0, false))];
    }

    /// <inheritdoc/>
    public Broken? Broken { get; private init; }

    /// <inheritdoc/>
    public ulong Reached { get; private init; }

    /// <inheritdoc/>
    public IReadOnlyList<string> Trail { get; private init; } = [];

    private Group? Group => _coordinator.Groups.GetValueOrDefault(Name);

    private bool IsTimeUp => !_alarms.IsEmpty && _alarms[0].AtMs <= 0;

    /// <inheritdoc/>
    public void Moves(List<Move> moves)
    {
        if ((Group?.Generation ?? 0) <= _setup.Generations) AddMoves(moves);
    }

    private void AddMoves(List<Move> moves)
    {
        if (CanTick()) moves.Add(new(Tick, _members.Length));
        if (IsTimeUp) moves.Add(new(Ring, _members.Length));
        for (var m = 0; m < _members.Length; m++)
            for (var kind = Look; kind <= Die; kind++)
                if (Can(kind, m)) moves.Add(new(kind, m));
    }

    /// <inheritdoc/>
    public TimedGroup? After(Move move)
    {
        var m = move.Owner;
        if (move.Kind is >= Look && !(m < _members.Length && Can(move.Kind, m))) return null;
        var world = this with { Trail = [] };
        return (move.Kind switch
        {
            Tick => CanTick() ? world.Later() : null,
            Ring => IsTimeUp ? world.Rings() : null,
            Look => world.Looks(m),
            Poll => world.Tell(m, new Polled(0), "polls"),
            Crash => (world with { _crashes = _crashes - 1, Trail = Line($"{m + 1} is killed") })
                .With(m, _members[m] with { IsUp = false }),
            Die => (world.Asks(m, new SendJoin(0, "", Protocols)) with { _crashes = _crashes - 1 })
                .Says($"{m + 1} is killed when it gets its id").With(m, _members[m] with { IsUp = false }),
            _ => null,
        })?.JudgedWhole();
    }

    /// <inheritdoc/>
    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.Add(_coordinator);
        foreach (var member in _members) f.Add(member);
        foreach (var (at, member) in _alarms)
        {
            f.Add(at);
            f.Add(member);
        }
        f.Add(_alarms.Count);
        f.Add(_crashes);
        return f.Value;
    }

    /// <summary>Returns whether the simulated clock can advance by one tick. The clock waits until all due timers have
    /// fired and every running consumer has checked its timeouts.</summary>
    private bool CanTick() => !IsTimeUp && _members.All(m => m.HasLooked || !m.IsUp);

    private bool Can(int kind, int m) => _members[m] is { IsUp: true } member && kind switch
    {
        Look => !member.HasLooked,
        Poll => member.State.PolledMs < 0 || member.State.Phase == ConsumerPhase.Outside || member.State.MustRejoin,
        Crash => _crashes > 0,
        Die => _crashes > 0 && !_setup.IsStatic && member.State is { Phase: ConsumerPhase.Outside, Member: "" },
        _ => false,
    };

    private static ImmutableArray<GroupProtocol> Protocols { get; } =
        [new(Assignor.Range, ConsumerProtocol.Write(new Subscription(["t"], [])))];

    private static string Id(int m, int life) =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{m + 1}.{life}");

    private ImmutableArray<string> Line(string line) => _setup.Tells ? [.. Trail, line] : [];

    private TimedGroup Says(string line) => this with { Trail = Line(line) };

    private TimedGroup With(int m, TimedMember member) => this with { _members = _members.SetItem(m, member) };

    private TimedGroup Looks(int m) => With(m, _members[m] with { HasLooked = true }).Tell(m, new Ticked(0), "");

    /// <summary>Advances the clock of the simulation by one tick.</summary>
    /// <remarks>Times that are too old to matter become equal, so that the explorer finds fewer states.</remarks>
    private TimedGroup Later()
    {
        static long Shift(long ms) => Math.Max(ms - TimedGroupSetup.TickMs, TimedGroupSetup.LongAgoMs);
        var coordinator = Group is not { } g ? _coordinator : _coordinator.With(g with
        {
            SinceMs = Shift(g.SinceMs), RebalanceMs = Shift(g.RebalanceMs), Pending =
                g.Pending.ToImmutableSortedDictionary(p => p.Key, p => Shift(p.Value), StringComparer.Ordinal),
            Members = g.Members.ToImmutableSortedDictionary(m => m.Key, m => m.Value
                with { DeadlineMs = Shift(m.Value.DeadlineMs) }, StringComparer.Ordinal),
        });
        return this with
        {
            _coordinator = coordinator,
            _alarms = [.. _alarms.Select(a => (a.AtMs - TimedGroupSetup.TickMs, a.Member))],
            _members =
                [.. _members.Select(m => m
                    with { HasLooked = false, State = m.State
                        with { PolledMs = Shift(m.State.PolledMs), HeardMs = Shift(m.State.HeardMs),
                            BeatMs = Shift(m.State.BeatMs) } })],
            Trail = Line("a tick passes"),
        };
    }

    /// <summary>Fires the coordinator's oldest timer: either a member's session timeout or the group's rebalance
    /// timeout.</summary>
    /// <remarks>An alarm without a member's id is for the rebalance.</remarks>
    private TimedGroup Rings()
    {
        var (_, id) = _alarms[0];
        var world = this with { _alarms = _alarms.Remove(_alarms[0]) };
        if (id.Length == 0) return world.Take(new RebalanceDue(Name, 0), "the rebalance is due");
        if (Group is { } g && g.Members.TryGetValue(id, out var member) && member.DeadlineMs > 0)
            world = world with { Reached = Reached | StaleAlarm };
        if (Group?.Pending.ContainsKey(id) ?? false) world = world with { Reached = Reached | NeverCame };
        return world.Take(new SessionDue(Name, id, 0), $"an alarm for the session of {id} rings");
    }

    /// <summary>Passes an input to a member's state machine, and carries out the effects at once.</summary>
    private TimedGroup Tell(int m, ConsumerInput input, string what)
    {
        var step = _setup.Consumers[m].Take(_members[m].State, input);
        _narrator?.Add(m, _members[m].State, input, step,
            new(TimedGroupSetup.MemberSettings(m, _setup.IsStatic, _setup.SessionTimeoutMs)));
        var world = With(m, _members[m] with { State = step.State with { Request = 0 } });
        if (what.Length > 0) world = world.Says($"{m + 1} {what}");
        foreach (var effect in step.Effects) world = world.Run(m, effect);
        return world;
    }

    private TimedGroup Run(int m, ConsumerEffect effect)
    {
        switch (effect)
        {
            case FindCoordinator:
                return Tell(m, new CoordinatorFound(0), "");
            case SendJoin e:
                return Asks(m, e);
            case SendSync e:
                return Take(new SyncRequested(Token(m, SyncToken), Name, e.Generation, e.Member, Instance(m),
                    e.Assignments, 0), $"→coordinator {m + 1} syncs");
            case SendBeat when m == _cutOff:
                return Says($"a heartbeat of {m + 1} is lost");
            case SendBeat e:
                return Take(new HeartbeatReceived(Token(m, BeatToken), Name, e.Generation, e.Member, Instance(m), 0),
                    $"→coordinator heartbeat of {m + 1}, generation {e.Generation}");
            case SendLeave e:
                return (this with { Reached = Reached | LeftOverdue })
                    .Take(new LeaveRequested(Token(m, LeaveToken), Name, [(e.Member, null)], 0),
                        $"→coordinator {m + 1} leaves");
            case Revoke:
                return Tell(m, new Released(0), "");
            case Assign:
                return this with { Reached = Reached | Assigned };
            case Say e:
                return Says($"{m + 1}: {e.What}");
            default:
                return this;
        }
    }

    private TimedGroup Asks(int m, SendJoin e)
    {
        var id = e.Member.Length == 0 ? Id(m, _members[m].Ids + 1) : "";
        var world = id.Length == 0 ? this : With(m, _members[m] with { Ids = _members[m].Ids + 1 });
        return world.Take(new JoinRequested(Token(m, JoinToken), Name, e.Member, id, Instance(m), "c", "h",
            _setup.SessionTimeoutMs, TimedGroupSetup.MaxPollMs, "consumer", e.Protocols, true, 0),
            $"→coordinator {m + 1} joins");
    }

    private const int JoinToken = 0, SyncToken = 1, BeatToken = 2, LeaveToken = 3, TokenKinds = 4;

    private static long Token(int m, int kind) => (m * TokenKinds) + kind;

    private string? Instance(int m) => _setup.IsStatic ? $"i{m + 1}" : null;

    private TimedGroup Take(GroupInput input, string what)
    {
        var before = Group;
        var step = _setup.Coordinator.Take(_coordinator, input);
        if (_narrator is not null) Narrate(input, step);
        var world = (this with { _coordinator = step.State }).Says(what);
        if (before is { Generation: > 0 } && (world.Group?.Generation ?? 0) > before.Generation)
            world = world with { Reached = world.Reached | Rebalanced };
        world = world.JudgedRemovals(before);
        foreach (var effect in step.Effects)
        {
            world = effect switch
            {
                Append append => world.Stored(append)
                    .Take(new Appended(append.Number, 0), "the log has committed the append"),
                Answer answer => world.Answered(answer),
                SetSessionAlarm alarm => world with { _alarms = world._alarms.Add((alarm.AtMs, alarm.Member)) },
                SetRebalanceAlarm alarm => world with { _alarms = world._alarms.Add((alarm.AtMs, "")) },
                _ => world,
            };
        }
        return world;
    }

    private TimedGroup Answered(Answer answer)
    {
        var (m, kind) = ((int)(answer.Token / TokenKinds), (int)(answer.Token % TokenKinds));
        var member = _members[m];
        if (!member.IsUp) return this;
        switch (kind)
        {
            // This response may be for a process that died when it got its id. The member's own state machine didn't
            // send the request.
            case JoinToken when member.State.Phase == ConsumerPhase.Joining:
                return Tell(m,
                    new JoinTold(member.State.Request, (JoinAnswer)answer.Body,
                        ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal)
                        .Add("t", _members.Length), 0), "");
            case SyncToken when member.State.Phase == ConsumerPhase.Syncing:
                return Tell(m, new SyncTold(member.State.Request, (SyncAnswer)answer.Body, 0), "");
            case BeatToken:
                var told = answer.Body.Error;
                var slow = told == GroupError.None && -member.State.PolledMs > TimedGroupSetup.SessionMs ? SlowInTime
                    : 0;
                var world = this with { Reached = Reached | slow };
                var (named, present) = (member.State.Generation, Group?.Generation ?? -1);
                if (Breaks(HeartbeatsNeedTheCurrentGeneration, (told, named, present)))
                    world =
                        world.Failed(HeartbeatsNeedTheCurrentGeneration, Verdicts.StaleHeartbeat(m, named, present));
                return world.Tell(m, new BeatTold(member.State.Generation, told, 0), "");
            default:
                return this;
        }
    }

    /// <summary>Checks that the coordinator hasn't removed a healthy member from the group. A member is healthy while
    /// it polls for records often enough.</summary>
    private TimedGroup JudgedRemovals(Group? before)
    {
        if (before is null) return this;
        var world = this;
        foreach (var id in before.Members.Keys)
        {
            if (Group?.Members.ContainsKey(id) ?? false) continue;
            var holder = -1;
            for (var m = 0; m < _members.Length; m++)
                if (_members[m].IsUp && _members[m].State.Beats && _members[m].State.Member == id) holder = m;
            if (holder < 0) world = world with { Reached = world.Reached | SessionEnded };
            else if (world.Breaks(PollingMembersStay,
                (-_members[holder].State.PolledMs, TimedGroupSetup.MaxPollMs, TimedGroupSetup.TickMs)))
                world = world.Failed(PollingMembersStay, Verdicts.HealthyMemberRemoved(holder, _members[holder].State));
        }
        return world;
    }

    private TimedGroup JudgedWhole()
    {
        foreach (var claim in CoordinatorState.Invariants)
            if (Breaks(claim, _coordinator)) return Failed(claim, Verdicts.Of(claim, Group!));
        for (var m = 0; m < _members.Length; m++)
            if (_members[m] is { IsUp: true, HasLooked: true, State: var s }
                && Breaks(StalledMembersOwnNothing, (-s.PolledMs, TimedGroupSetup.MaxPollMs, s.Owned.Count)))
                return Failed(StalledMembersOwnNothing, GroupVerdicts.StalledOwner(m, s));
        if (!IsTimeUp && Group is { Phase: GroupPhase.PreparingRebalance or GroupPhase.CompletingRebalance } g
            && g.Members.Values.Any(m => m.IsWaiting) && Breaks(RebalancesEnd, (-g.SinceMs, _setup.LongestRebalanceMs)))
            return Failed(RebalancesEnd, Verdicts.EndlessRebalance(g, _setup.LongestRebalanceMs));
        return JudgedOwners();
    }

    /// <summary>Checks that each partition has at most one owner in each generation.</summary>
    private TimedGroup JudgedOwners()
    {
        for (var a = 0; a < _members.Length; a++)
            for (var b = a + 1; b < _members.Length; b++)
                if (Breaks(OneOwnerPerPartition, (Of(a), Of(b))))
                    return Failed(OneOwnerPerPartition,
                        GroupVerdicts.TwoOwners(a, b, Of(a).Generation, Of(a).Owned.Intersect(Of(b).Owned).Min));
        return this;

        (int Generation, ImmutableSortedSet<TopicPartition> Owned) Of(int m) =>
            _members[m] is { IsUp: true, State: var state } ? (state.Generation, state.Owned) : (-1, []);
    }

    /// <summary>Returns whether the given invariant is enabled and violated. Always returns false once the simulation
    /// has recorded its first violation.</summary>
    private bool Breaks<T>(Invariant<T> invariant, T of) =>
        Broken is null && (_setup.Judged.IsEmpty || _setup.Judged.Contains(invariant.Rule)) && !invariant.Holds(of);

    private TimedGroup Failed<T>(Invariant<T> invariant, Verdict verdict) => this with
    {
        Broken = new(invariant.Rule, invariant.Claim, $"{verdict.First.Text} {verdict.Second.Text}"),
        _verdict = verdict,
    };
}

/// <summary>One consumer in <c>TimedGroup</c>, which simulates a consumer group and its timeouts.</summary>
/// <param name="State">The state of the member's state machine.</param>
/// <param name="IsUp">Whether the member's process is running.</param>
/// <param name="Ids">The number of ids for which the member has asked.</param>
/// <param name="HasLooked">Whether the member has looked at its clock in this tick.</param>
public sealed record TimedMember(ConsumerState State, bool IsUp, int Ids, bool HasLooked) : IFingerprinted
{
    /// <summary>Adds this group member to a fingerprint. If the member has crashed, its consumer state is ignored,
    /// because a restart resets that state anyway.</summary>
    public void AddTo(ref Fingerprint f)
    {
        f.Add(IsUp ? State : ConsumerState.Start);
        f.Add(IsUp);
        f.Add(Ids);
        f.Add(HasLooked);
    }
}
