using Reference.Checking;
using Reference.Replication.Groups;

namespace Reference.Specifications.Groups.Coordinators;

/// <summary>Simulates the clients, the log and the timers of one group coordinator. Each step of the coordinator is
/// compared with <see cref="CoordinatorModel"/>.</summary>
internal sealed partial class CoordinatorWorld(Rules rules) : RandomWorld<CoordinatorWorld>, IWorld<CoordinatorWorld>
{
    private const string BusyGroup = "g";
    private const int MaxGroupSize = 4, MaxStallEvents = 30;

    private GroupSettings _settings = null!;
    private Coordinator _coordinator = null!;
    private CoordinatorState _state = null!;
    private CoordinatorModel _model = null!;
    private int _groupSize, _staticPercent;
    private long _nowMs, _token;

    /// <summary>The remaining duration of a simulated stall, counted in events. During a stall, no write to the
    /// coordinator's log completes.</summary>
    private int _stalledEvents;

    private enum Event
    {
        Start, Proceed, Join, Restart, Routine, Commit, Delete, Store, Timer, Expiry, Load,
        Rejoin, Leave, FailWrite, ChangeTerm, Silence,
    }

    public static IReadOnlyList<string> Kinds { get; } =
    [
        "start", "follow the protocol", "join", "restart a static member", "routine request", "commit offsets",
        "delete a group", "store", "timer", "expire offsets", "load",
        "!join again", "!leave", "!fail a write", "!change the coordinator", "!all clients stop",
    ];

    public static IReadOnlyList<string> Goals => CoordinatorGoals.All;

    protected override void Start()
    {
        _settings = new(MinSessionTimeoutMs: Dice.AnyOf(10, 60), MaxSessionTimeoutMs: Dice.AnyOf(60, 200),
            InitialDelayMs: Dice.AnyOf(0, 0, 1, 8, 20), OffsetsRetentionMs: Dice.AnyOf(10, 100, 500),
            StoreRetryMs: Dice.AnyOf(3, 7));
        (_groupSize, _staticPercent) = (1 + Dice.Below(MaxGroupSize), Dice.AnyOf(0, 50, 100));
        _coordinator = rules.New<Coordinator>(_settings);
        StartBroker();
    }

    protected override void AddMoves(List<Move> moves)
    {
        for (var kind = Event.Proceed; kind <= Event.Silence; kind++)
            for (var copies = Weight(kind); copies > 0; copies--) moves.Add(new((int)kind, 0));
    }

    /// <summary>Returns how likely an event is now, relative to the other events. The weight 0 means that the event
    /// can't happen.</summary>
    private int Weight(Event kind) => kind switch
    {
        Event.Proceed when _model[BusyGroup].Phase is not (GroupPhase.Empty or GroupPhase.Stable) => 5,
        Event.Restart when !_model[BusyGroup].Members.Any(member => member.Instance is not null) => 0,
        Event.Restart when _model[BusyGroup].Phase == GroupPhase.Stable => 3,
        Event.Delete or Event.Expiry when _model[BusyGroup] is { Phase: GroupPhase.Empty, Generation: > 0 } => 2,
        Event.Store or Event.FailWrite when _stalledEvents > 0 => 0,
        Event.Store or Event.FailWrite => Math.Min(6, 2 * _appends.Length),
        Event.Timer => _timers.IsEmpty ? 0 : 2,
        Event.Load => _model.Phase == CoordinatorPhase.Active ? 0 : 10,
        Event.Rejoin or Event.Leave => 4,
        _ => 1,
    };

    protected override void Take(Move move)
    {
        _nowMs += Dice.Below(2);
        _stalledEvents = Math.Max(0, _stalledEvents - 1);
        var group = Dice.OneIn(5) ? Dice.AnyIn(_model.Groups) : _model[BusyGroup];
        var requests = RequestsFor(group);
        var hasRoom = group.Members.Count + group.Pending.Count < _groupSize;
        switch ((Event)move.Kind)
        {
            case Event.Join when hasRoom: Give(requests.FirstJoin(Dice.Below(100) < _staticPercent)); break;
            case Event.Join or Event.Proceed: Give(requests.NextInProtocol()); break;
            case Event.Restart: RestartMember(); break;
            case Event.Routine: Give(requests.Routine()); break;
            case Event.Commit: Give(requests.Commit()); break;
            case Event.Delete: Give(requests.Delete()); break;
            case Event.Rejoin: Give(requests.Rejoin()); break;
            case Event.Leave: Give(requests.Leave()); break;
            case Event.Store: CommitAppend(); break;
            case Event.FailWrite: FailAppend(); break;
            case Event.Timer: FireAnyTimer(); break;
            case Event.Expiry: ExpireOffsets(group); break;
            case Event.Load: ContinueLoading(); break;
            case Event.ChangeTerm: ChangeTerm(); break;
            case Event.Silence when Dice.OneIn(4): RunWithoutClients(); break;
        }
    }

    private RandomRequests RequestsFor(GroupModel group) => new(Dice, _settings, group, ++_token, _nowMs);

    private void RestartMember()
    {
        var group = _model[BusyGroup];
        var member = Dice.AnyIn(group.Members.Where(m => m.Instance is not null).ToList());
        Give(RequestsFor(group).Restart(member));
    }

    private void ExpireOffsets(GroupModel group)
    {
        if (group.Phase == GroupPhase.Empty && group.Offsets.Any() && Dice.OneIn(2))
            WaitUntil(Dice.Near(group.ExpiryMs(Dice.AnyIn(group.Offsets.ToList()).Value)));
        Give(new ExpiryDue(_nowMs));
    }

    private void WaitUntil(long timeMs) => _nowMs = Math.Max(_nowMs, timeMs);
}
