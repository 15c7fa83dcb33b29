using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Ensembles;
using static Reference.Replication.Groups.GroupInvariants;

namespace Reference.Worlds.Groups;

/// <summary>The settings for simulating a consumer group with clocks. They limit the number of members, generations and
/// crashes.</summary>
/// <param name="Rules">Creates the protocol's state machines, possibly with injected bugs.</param>
/// <param name="Members">The number of members.</param>
/// <param name="Generations">The number of generations after which a run ends.</param>
/// <param name="Crashes">The total number of times that a member may crash.</param>
/// <param name="IsStatic">Whether each member has a <c>group.instance.id</c>.</param>
/// <param name="SessionTimeoutMs">The session timeout of each member.</param>
public sealed record TimedGroupSetup(Rules Rules, int Members = 2, int Generations = 3, int Crashes = 1,
    bool IsStatic = false, int SessionTimeoutMs = TimedGroupSetup.SessionMs)
{
    /// <summary>Three durations in milliseconds: <c>TickMs</c> is the length of a clock tick, <c>SessionMs</c> is the
    /// default session timeout, and <c>MaxPollMs</c> is the longest time allowed between two polls.</summary>
    /// <remarks>A member sends a heartbeat in each tick.</remarks>
    internal const int TickMs = 1_000, SessionMs = 3_000, MaxPollMs = 6_000;

    /// <summary>The lower bound to which the simulation clamps old timestamps. Timestamps are in milliseconds relative
    /// to the current time, so past times are negative.</summary>
    internal const long LongAgoMs = -(2 * MaxPollMs) - (2 * TickMs);

    internal static GroupSettings CoordinatorSettings { get; } = new(MinSessionTimeoutMs: 0, InitialDelayMs: 0);

    /// <summary>The numbers of the invariants to evaluate, such as GROUP-INV-7. If the list is empty, all invariants
    /// are evaluated.</summary>
    public ImmutableArray<string> CheckedIds { get; init; } = [];

    /// <summary>Whether the simulation describes each event in words.</summary>
    public bool Narrates { get; init; } = true;

    /// <summary>The state machine of the coordinator.</summary>
    public Coordinator Coordinator { get; } = Rules.New<Coordinator>(CoordinatorSettings);

    /// <summary>One state machine for each member of the consumer group.</summary>
    public ImmutableArray<GroupConsumer> Consumers { get; } =
        [.. Enumerable.Range(0, Members)
            .Select(m => Rules.New<GroupConsumer>(MemberSettings(m, IsStatic, SessionTimeoutMs)))];

    /// <summary>The longest time that a rebalance may take, in milliseconds.</summary>
    /// <remarks>The limit is doubled for static members, because the coordinator keeps waiting until at least one
    /// member rejoins.</remarks>
    internal long LongestRebalanceMs => IsStatic ? 2 * MaxPollMs : MaxPollMs;

    internal static ConsumerGroupSettings MemberSettings(int m, bool isStatic, int sessionMs) =>
        new(["t"], [Assignor.Range], isStatic ? $"i{m + 1}" : null, sessionMs, TickMs, MaxPollMs);
}

/// <summary>A simulated consumer group with clocks. The coordinator and the members run the real code, with their
/// timeouts.</summary>
/// <remarks>Messages arrive at once. Each member checks its timers once per tick, and its application may or may not
/// poll in a tick. All times are stored relative to the present, so equal situations at different times are the same
/// state. Every timer fires when it is due, even if the coordinator has since set a later one.</remarks>
public sealed partial record TimedGroup : IWorld<TimedGroup>
{
    private const string Name = "g";
    private const int Tick = 0, Fire = 1, CheckTimers = 2, Poll = 3, Crash = 4, CrashPending = 5;
    private const ulong Assigned = 1, Rebalanced = 2, SlowButAlive = 4, LeftOverdue = 8, SessionEnded = 16,
        StaleAlarm = 32, NeverJoined = 64;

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
        var elected = setup.Coordinator.Take(CoordinatorState.Start, new Elected(0)).State;
        _coordinator = setup.Coordinator.Take(elected, new LogRead(0, 0)).State;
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

    private bool IsAlarmDue => !_alarms.IsEmpty && _alarms[0].AtMs <= 0;

    /// <inheritdoc/>
    public void Moves(List<Move> moves)
    {
        if ((Group?.Generation ?? 0) <= _setup.Generations) AddMoves(moves);
    }

    private void AddMoves(List<Move> moves)
    {
        if (CanTick()) moves.Add(new(Tick, _members.Length));
        if (IsAlarmDue) moves.Add(new(Fire, _members.Length));
        for (var m = 0; m < _members.Length; m++)
            for (var kind = CheckTimers; kind <= CrashPending; kind++)
                if (Can(kind, m)) moves.Add(new(kind, m));
    }

    /// <inheritdoc/>
    public TimedGroup? After(Move move)
    {
        var m = move.Owner;
        if (move.Kind is >= CheckTimers && !(m < _members.Length && Can(move.Kind, m))) return null;
        var world = this with { Trail = [] };
        return (move.Kind switch
        {
            Tick => CanTick() ? world.AdvanceClock() : null,
            Fire => IsAlarmDue ? world.FireAlarm() : null,
            CheckTimers => world.TickMember(m),
            Poll => world.StepMember(m, new Polled(0), "polls"),
            Crash => (world with { _crashes = _crashes - 1, Trail = TrailWith($"{m + 1} is killed") })
                .With(m, _members[m] with { IsUp = false }),
            CrashPending => (world.RequestJoin(m, new SendJoin(0, "", Protocols)) with { _crashes = _crashes - 1 })
                .Log($"{m + 1} is killed when it gets its id").With(m, _members[m] with { IsUp = false }),
            _ => null,
        })?.CheckInvariants();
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
    private bool CanTick() => !IsAlarmDue && _members.All(m => m.HasTicked || !m.IsUp);

    private bool Can(int kind, int m) => _members[m] is { IsUp: true } member && kind switch
    {
        CheckTimers => !member.HasTicked,
        Poll => member.State.PolledMs < 0 || member.State.Phase == ConsumerPhase.Outside || member.State.MustRejoin,
        Crash => _crashes > 0,
        CrashPending =>
            _crashes > 0 && !_setup.IsStatic && member.State is { Phase: ConsumerPhase.Outside, Member: "" },
        _ => false,
    };

    private static ImmutableArray<GroupProtocol> Protocols { get; } =
        [new(Assignor.Range, ConsumerProtocol.Write(new Subscription(["t"], [])))];

    private static string Id(int m, int incarnation) =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{m + 1}.{incarnation}");

    private ImmutableArray<string> TrailWith(string line) => _setup.Narrates ? [.. Trail, line] : [];

    private TimedGroup Log(string line) => this with { Trail = TrailWith(line) };

    private TimedGroup With(int m, TimedMember member) => this with { _members = _members.SetItem(m, member) };

    private TimedGroup TickMember(int m) =>
        With(m, _members[m] with { HasTicked = true }).StepMember(m, new Ticked(0), "");

    /// <summary>Advances the clock of the simulation by one tick.</summary>
    /// <remarks>Times that are too old to matter become equal, so that the explorer finds fewer states.</remarks>
    private TimedGroup AdvanceClock()
    {
        static long Shift(long ms) => Math.Max(ms - TimedGroupSetup.TickMs, TimedGroupSetup.LongAgoMs);
        var coordinator = Group is not { } g ? _coordinator : _coordinator.With(g with
        {
            SinceMs = Shift(g.SinceMs),
            RebalanceDueMs = Shift(g.RebalanceDueMs),
            Pending = g.Pending.ToImmutableSortedDictionary(p => p.Key, p => Shift(p.Value), StringComparer.Ordinal),
            Members = g.Members.ToImmutableSortedDictionary(
                m => m.Key, m => m.Value with { DeadlineMs = Shift(m.Value.DeadlineMs) }, StringComparer.Ordinal),
        });
        return this with
        {
            _coordinator = coordinator,
            _alarms = [.. _alarms.Select(a => (a.AtMs - TimedGroupSetup.TickMs, a.Member))],
            _members = [.. _members.Select(m => m with
            {
                HasTicked = false,
                State = m.State with
                {
                    PolledMs = Shift(m.State.PolledMs),
                    LastHeardMs = Shift(m.State.LastHeardMs),
                    LastHeartbeatMs = Shift(m.State.LastHeartbeatMs),
                },
            })],
            Trail = TrailWith("a tick passes"),
        };
    }

    /// <summary>Fires the coordinator's timer with the earliest deadline: either a member's session timeout or the
    /// group's rebalance timeout.</summary>
    /// <remarks>The rebalance timer is stored with an empty member id.</remarks>
    private TimedGroup FireAlarm()
    {
        var (_, id) = _alarms[0];
        var world = this with { _alarms = _alarms.Remove(_alarms[0]) };
        if (id.Length == 0) return world.StepCoordinator(new RebalanceDue(Name, 0), "the rebalance is due");
        if (Group is { } g && g.Members.TryGetValue(id, out var member) && member.DeadlineMs > 0)
            world = world with { Reached = Reached | StaleAlarm };
        if (Group?.Pending.ContainsKey(id) ?? false) world = world with { Reached = Reached | NeverJoined };
        return world.StepCoordinator(new SessionDue(Name, id, 0), $"an alarm for the session of {id} rings");
    }

    /// <summary>Passes an input to a member's state machine, and carries out the effects at once.</summary>
    private TimedGroup StepMember(int m, ConsumerInput input, string what)
    {
        var step = _setup.Consumers[m].Take(_members[m].State, input);
        _narrator?.Add(m, _members[m].State, input, step,
            new(TimedGroupSetup.MemberSettings(m, _setup.IsStatic, _setup.SessionTimeoutMs)));
        var world = With(m, _members[m] with { State = step.State with { Request = 0 } });
        if (what.Length > 0) world = world.Log($"{m + 1} {what}");
        foreach (var effect in step.Effects) world = world.RunEffect(m, effect);
        return world;
    }

    private TimedGroup RunEffect(int m, ConsumerEffect effect)
    {
        switch (effect)
        {
            case FindCoordinator:
                return StepMember(m, new CoordinatorFound(0), "");
            case SendJoin e:
                return RequestJoin(m, e);
            case SendSync e:
                return StepCoordinator(
                    new SyncRequested(Token(m, SyncToken), Name, e.Generation, e.Member, Instance(m), e.Assignments, 0),
                    $"→coordinator {m + 1} syncs");
            case SendHeartbeat when m == _cutOff:
                return Log($"a heartbeat of {m + 1} is lost");
            case SendHeartbeat e:
                return StepCoordinator(
                    new HeartbeatReceived(Token(m, HeartbeatToken), Name, e.Generation, e.Member, Instance(m), 0),
                    $"→coordinator heartbeat of {m + 1}, generation {e.Generation}");
            case SendLeave e:
                return (this with { Reached = Reached | LeftOverdue })
                    .StepCoordinator(new LeaveRequested(Token(m, LeaveToken), Name, [(e.Member, null)], 0),
                        $"→coordinator {m + 1} leaves");
            case Revoke:
                return StepMember(m, new Released(0), "");
            case Assign:
                return this with { Reached = Reached | Assigned };
            case NotifyUser e:
                return Log($"{m + 1}: {e.Text}");
            default:
                return this;
        }
    }

    private TimedGroup RequestJoin(int m, SendJoin e)
    {
        var id = e.Member.Length == 0 ? Id(m, _members[m].IdCount + 1) : "";
        var world = id.Length == 0 ? this : With(m, _members[m] with { IdCount = _members[m].IdCount + 1 });
        var request = new JoinRequested(Token(m, JoinToken), Name, e.Member, id, Instance(m), "c", "h",
            _setup.SessionTimeoutMs, TimedGroupSetup.MaxPollMs, "consumer", e.Protocols, true, 0);
        return world.StepCoordinator(request, $"→coordinator {m + 1} joins");
    }

    private const int JoinToken = 0, SyncToken = 1, HeartbeatToken = 2, LeaveToken = 3, TokenKinds = 4;

    private static long Token(int m, int kind) => (m * TokenKinds) + kind;

    private string? Instance(int m) => _setup.IsStatic ? $"i{m + 1}" : null;

    private TimedGroup StepCoordinator(GroupInput input, string what)
    {
        var before = Group;
        var step = _setup.Coordinator.Take(_coordinator, input);
        if (_narrator is not null) Narrate(input, step);
        var world = (this with { _coordinator = step.State }).Log(what);
        if (before is { Generation: > 0 } && (world.Group?.Generation ?? 0) > before.Generation)
            world = world with { Reached = world.Reached | Rebalanced };
        world = world.CheckRemovals(before);
        foreach (var effect in step.Effects)
        {
            world = effect switch
            {
                Append append => world.WriteToLog(append)
                    .StepCoordinator(new Appended(append.Number, 0), "the log has committed the append"),
                Answer answer => world.DeliverAnswer(answer),
                SetSessionAlarm alarm => world with { _alarms = world._alarms.Add((alarm.AtMs, alarm.Member)) },
                SetRebalanceAlarm alarm => world with { _alarms = world._alarms.Add((alarm.AtMs, "")) },
                _ => world,
            };
        }
        return world;
    }

    private TimedGroup DeliverAnswer(Answer answer)
    {
        var (m, kind) = ((int)(answer.Token / TokenKinds), (int)(answer.Token % TokenKinds));
        var member = _members[m];
        if (!member.IsUp) return this;
        switch (kind)
        {
            // This response may be for a process that died when it got its id. The member's own state machine didn't
            // send the request.
            case JoinToken when member.State.Phase == ConsumerPhase.Joining:
                var topics =
                    ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal).Add("t", _members.Length);
                return StepMember(m, new JoinAnswered(member.State.Request, (JoinAnswer)answer.Body, topics, 0), "");
            case SyncToken when member.State.Phase == ConsumerPhase.Syncing:
                return StepMember(m, new SyncAnswered(member.State.Request, (SyncAnswer)answer.Body, 0), "");
            case HeartbeatToken:
                var error = answer.Body.Error;
                var isSlow = error == GroupError.None && -member.State.PolledMs > TimedGroupSetup.SessionMs;
                var world = this with { Reached = Reached | (isSlow ? SlowButAlive : 0) };
                var (sent, current) = (member.State.Generation, Group?.Generation ?? -1);
                if (IsViolated(HeartbeatsNeedTheCurrentGeneration, (error, sent, current)))
                    world = world.WithViolation(HeartbeatsNeedTheCurrentGeneration,
                        Verdicts.StaleHeartbeat(m, sent, current));
                return world.StepMember(m, new HeartbeatAnswered(member.State.Generation, error, 0), "");
            default:
                return this;
        }
    }

    /// <summary>Checks that the coordinator hasn't removed a healthy member from the group. A member is healthy while
    /// it polls for records often enough.</summary>
    private TimedGroup CheckRemovals(Group? before)
    {
        if (before is null) return this;
        var world = this;
        foreach (var id in before.Members.Keys)
        {
            if (Group?.Members.ContainsKey(id) ?? false) continue;
            var holder = -1;
            for (var m = 0; m < _members.Length; m++)
                if (_members[m].IsUp && _members[m].State.SendsHeartbeats && _members[m].State.Member == id) holder = m;
            if (holder < 0) world = world with { Reached = world.Reached | SessionEnded };
            else if (world.IsViolated(PollingMembersStay,
                (-_members[holder].State.PolledMs, TimedGroupSetup.MaxPollMs, TimedGroupSetup.TickMs)))
                world = world.WithViolation(PollingMembersStay,
                    Verdicts.HealthyMemberRemoved(holder, _members[holder].State));
        }
        return world;
    }

    private TimedGroup CheckInvariants()
    {
        foreach (var invariant in CoordinatorState.Invariants)
            if (IsViolated(invariant, _coordinator)) return WithViolation(invariant, Verdicts.Of(invariant, Group!));
        for (var m = 0; m < _members.Length; m++)
            if (_members[m] is { IsUp: true, HasTicked: true, State: var s }
                && IsViolated(StalledMembersOwnNothing, (-s.PolledMs, TimedGroupSetup.MaxPollMs, s.Owned.Count)))
                return WithViolation(StalledMembersOwnNothing, GroupVerdicts.StalledOwner(m, s));
        if (!IsAlarmDue && Group is { Phase: GroupPhase.PreparingRebalance or GroupPhase.CompletingRebalance } g
            && g.Members.Values.Any(m => m.IsWaiting)
            && IsViolated(RebalancesEnd, (-g.SinceMs, _setup.LongestRebalanceMs)))
            return WithViolation(RebalancesEnd, Verdicts.EndlessRebalance(g, _setup.LongestRebalanceMs));
        return IsChecked(OneOwnerPerPartition) && GroupVerdicts.OfOwners(_members.Length, Owner) is { } verdict
            ? WithViolation(OneOwnerPerPartition, verdict) : this;

        ConsumerState? Owner(int m) => _members[m].IsUp ? _members[m].State : null;
    }

    /// <summary>An invariant is checked if it is enabled, until the run's first violation.</summary>
    private bool IsChecked<T>(Invariant<T> invariant) =>
        Broken is null && (_setup.CheckedIds.IsEmpty || _setup.CheckedIds.Contains(invariant.Rule));

    private bool IsViolated<T>(Invariant<T> invariant, T of) => IsChecked(invariant) && !invariant.Holds(of);

    private TimedGroup WithViolation<T>(Invariant<T> invariant, Verdict verdict) => this with
    {
        Broken = new(invariant.Rule, invariant.Claim, $"{verdict.First.Text} {verdict.Second.Text}"),
        _verdict = verdict,
    };
}

/// <summary>One consumer in <c>TimedGroup</c>, which simulates a consumer group and its timeouts.</summary>
/// <param name="State">The state of the member's state machine.</param>
/// <param name="IsUp">Whether the member's process is running.</param>
/// <param name="IdCount">How many times the member has requested a new member id.</param>
/// <param name="HasTicked">Whether the member has checked its timers in the current tick.</param>
public sealed record TimedMember(ConsumerState State, bool IsUp, int IdCount, bool HasTicked) : IFingerprinted
{
    /// <summary>Adds this group member to a fingerprint. If the member has crashed, its consumer state is ignored,
    /// because a restart resets that state anyway.</summary>
    public void AddTo(ref Fingerprint f)
    {
        f.Add(IsUp ? State : ConsumerState.Start);
        f.Add(IsUp);
        f.Add(IdCount);
        f.Add(HasTicked);
    }
}
