using Reference.Checking;
using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Tests one ZAB server's state machine by sending it generated messages. Each step of the state machine is
/// compared with its specification, <see cref="ServerModel"/>.</summary>
internal sealed class ServerWorld(Rules rules) : RandomWorld<ServerWorld>, IWorld<ServerWorld>
{
    private CheckedServer _server = null!;

    private enum Kind
    {
        Start, Connect, ValidMessage, AnyMessage, Disk, Propose, Snapshot, Alarm,
        Vote, FatalMessage, OddInput, Disconnect, Restart,
    }

    public static IReadOnlyList<string> Kinds { get; } =
    [
        "start", "connect", "valid message", "any message", "disk", "propose", "snapshot", "alarm",
        "!vote", "!message that ends a term", "!odd input", "!disconnect", "!restart",
    ];

    public static IReadOnlyList<string> Goals { get; } = [.. ServerGoals.All.Select(goal => goal.Name)];

    private ServerModel Model => _server.Model;

    protected override void Start()
    {
        var setup = EnsembleSetup.Random(Dice);
        Note(setup.ToString);
        Boot(Dice.AnyIn(setup.Members), setup, Dice.Disk());
    }

    protected override void AddMoves(List<Move> moves)
    {
        foreach (var peer in Model.Others)
        {
            if (Model.Links.Contains(peer)) Add(Kind.ValidMessage, LeaderOr(peer));
            else Add(Kind.Connect, peer);
            if (Model.Term.Epoch == 0) Add(Kind.Vote, peer);
        }
        if (!Model.Links.IsEmpty) AddAll(Kind.AnyMessage, Kind.FatalMessage, Kind.Disconnect);
        if (!Model.PendingWrites.IsEmpty) Add(Kind.Disk);
        if (Model.IsEstablished) Add(Kind.Propose);
        if (Model.Term.ServesClients || _server.Snapshot is not null) Add(Kind.Snapshot);
        if (Model.IsElecting || Model.IsEstablished) Add(Kind.Alarm);
        AddAll(Kind.OddInput, Kind.Restart);

        void Add(Kind kind, int peer = 0) => moves.Add(new((int)kind, Model.Self - 1, peer));

        void AddAll(params ReadOnlySpan<Kind> kinds)
        {
            foreach (var kind in kinds) Add(kind);
        }
    }

    protected override void Take(Move move)
    {
        if ((Kind)move.Kind != Kind.Restart) Give(InputOf((Kind)move.Kind, move.Other));
        else Boot(Model.Self, Model.Setup, Dice.OneIn(4) ? DiskModel.Empty : _server.DiskAfterCrash(Dice));
        if ((Kind)move.Kind is Kind.ValidMessage or Kind.Disk) TryFatalMessage();
    }

    /// <summary>Checks that the server stops leading or following when it receives a fatal message. To keep the
    /// simulation going, the method tests this on a throwaway copy of the server. If the test fails, the method repeats
    /// it on the original server, so that the failure is reported.</summary>
    private void TryFatalMessage()
    {
        if (Broken is not null || Model.Links.IsEmpty || Model.Phase is Phase.Election or Phase.Broadcast) return;
        var message = FatalMessage();
        if (_server.After(message).Check() is not null) Give(message);
    }

    private Input InputOf(Kind kind, int peer) => kind switch
    {
        Kind.Connect => new Connected(new(peer)),
        Kind.ValidMessage => From(peer, messages => messages.Causing(Reaction.Accept)),
        Kind.AnyMessage when Dice.OneIn(2) => From(AnyLink(), messages => messages.Causing(Reaction.Ignore)),
        Kind.AnyMessage => From(AnyLink(), messages => messages.Any()),
        Kind.FatalMessage => FatalMessage(),
        Kind.Vote => From(peer, messages => messages.Ballot()),
        Kind.Disk => _server.FinishSomeWrites(Dice),
        Kind.Propose => new Proposed(Dice.Payload()),
        Kind.Snapshot => _server.NextSnapshotInput,
        Kind.Alarm => AnyAlarm(),
        Kind.Disconnect => new Disconnected(new(AnyLink())),
        _ => Dice.OneIn(2) ? AnyAlarm() : OddInput(),
    };

    /// <summary>Returns an input that may be a duplicate, come at the wrong time, or name an unknown server.</summary>
    private Input OddInput()
    {
        var anyone = new NodeId(1 + Dice.Below(Model.Setup.Members.Length + 1));
        return Dice.AnyOf(new Connected(anyone), new Disconnected(anyone), From(anyone.Value, all => all.Any()),
            new Proposed(Dice.Payload()), _server.NextSnapshotInput, new SnapshotTaken(new(Model.Applied + 1)));
    }

    private Received FatalMessage() => From(LeaderOr(AnyLink()), messages => messages.Causing(Reaction.EndTerm));

    private AlarmFired AnyAlarm() => new(Dice.AnyIn(_server.Alarms).Alarm);

    /// <summary>Returns the leader's id if the simulated server is a follower, and otherwise the given id.</summary>
    private int LeaderOr(int peer) => Model.Follows ? Model.Term.Leader!.Value : peer;

    private int AnyLink() => Dice.AnyIn(Model.Links);

    private Received From(int peer, Func<RandomMessages, Message> draw) => new(new(peer), draw(new(Dice, Model, peer)));

    private void Boot(int id, EnsembleSetup setup, DiskModel disk)
    {
        _server = CheckedServer.Boot(rules, id, setup, disk);
        Give(new Started());
    }

    private void Give(Input input)
    {
        _server = _server.After(input);
        var taken = _server.LastStep;
        Note(() => StepDescription.Of(taken), taken.Node.Value);
        Pin(input, taken.Step.Effects);
        Report(_server.Check());
        foreach (var goal in ServerGoals.All) Reach(goal.Name, goal.Reached(taken));
    }
}
