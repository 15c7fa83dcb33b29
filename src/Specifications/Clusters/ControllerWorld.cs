using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Tests one broker's controller code in a simulated environment of brokers, clients, admin tools and
/// competing controllers. Each step of the code is checked against its specification,
/// <see cref="ControllerModel"/>.</summary>
public sealed partial class ControllerWorld(Rules rules) : RandomWorld<ControllerWorld>, IWorld<ControllerWorld>
{
    /// <summary>Controls how often the simulation gives the controller an unusual or invalid value. 10 means about one
    /// time in ten.</summary>
    private const int OddValueRarity = 10;

    private static readonly BrokerId Me = new(1);

    private static readonly ImmutableArray<RandomEvent<ControllerWorld>> Events =
    [
        new("the ensemble works", w => w.ServeSome(), w => !w._ensemble.Requests.IsEmpty),
        new("a reply arrives", w => w.Deliver(), w => !w._ensemble.Replies.IsEmpty),
        new("several replies arrive", w => w.RunEnsemble(w.Dice.AnyOf(1, 2, 4)), w => !w._ensemble.IsIdle),
        new("the controller catches up", w => w.CatchUp(), w => !w._ensemble.IsIdle || !w._sent.IsEmpty),
        new("brokers respond", w => w.SomeBrokersRespond(), w => !w._sent.IsEmpty),
        new("timers fire", w => w.Fire(w.Dice.SomeOf(w._timers)), w => !w._timers.IsEmpty),
        new("connect", w => w.Connect(), w => !w._ensemble.IsConnected || w.StoredEpoch == int.MaxValue),
        new("another candidate acts", w => w.ChangeController(), w => !w._model.IsController),
        new("the controller seems dead", w => w.SuspectController(), w => w._model.Phase == ControllerPhase.Standby),
        new("brokers start or stop", w => w.StartOrStopBrokers(), w => w._model.IsController),
        new("brokers change during a read", w => w.StartOrStopBrokers(), w => w.IsReadingStates),
        new("a leader changes an ISR", w => w.ChangeIsrs(), w => w._model.IsController),
        new("a tool writes znodes", w => w.RunTool(), w => w._model.IsController),
        new("a write meets a conflict", w => w.RaceWithWrite(), w => w._ensemble.Requests.Any(r => r is Write)),
        new("a client changes topics", w => w.AskAboutTopics(), w => w._model.IsActive),
        new("leaders must move", w => w.AskToMoveLeaders(), w => w._model.IsActive),
        new("inputs overtake the ensemble", w => w.RaceWithEnsemble(), w => w.IsReadingStates || w.IsWritingStates),
        new("!an unexpected input arrives", w => w.SendUnexpectedInput()),
        new("!the connection breaks", w => w.BreakConnection(), w => w._ensemble.IsConnected),
        new("!the controller is replaced", w => w.ChangeController(), w => w._model.IsController),
        new("!faults stop", w => w.Recover(), w => w._model.IsActive || !w._ensemble.IsIdle),
    ];

    private readonly ControllerFence _fence = rules.New<ControllerFence>();
    private Controller _controller = null!;
    private ControllerModel _model = null!;

    /// <summary>Whether clients and tools delete topics in this run. Without deletions, partitions live longer and go
    /// through more elections.</summary>
    private bool _deletesTopics;

    /// <summary>Controls how often a restarting broker loses records in the current run. The higher the number, the
    /// rarer the losses.</summary>
    private int _lossRarity;

    /// <inheritdoc/>
    public static IReadOnlyList<string> Kinds { get; } = Events.Kinds();

    private RandomTopics Random => new(Dice, OddValueRarity);

    /// <inheritdoc/>
    protected override void Start()
    {
        var settings = RandomSettings.Of(Me, Dice);
        Note(() => $"broker {Me} runs the controller's code with {settings}");
        (_controller, _model) = (rules.New<Controller>(settings), new(settings));
        (_deletesTopics, _lossRarity) = (Dice.OneIn(2), Dice.AnyOf(2, 16));
        foreach (var id in RandomTopics.Brokers) Register(id);
        foreach (var name in Dice.SomeOf(RandomTopics.Names).Add(Dice.AnyIn(RandomTopics.Names)))
        {
            var restarted = AnyBroker();
            Unregister(restarted);
            WriteTopic(name);
            Register(restarted);
        }
        if (Dice.OneIn(3)) Put(Znodes.Controller, new ControllerZnode(Dice.AnyOf(Me, AnyBroker())));
        Connect();
        if (Dice.OneIn(2)) Put(Znodes.ControllerEpoch, new ControllerEpochZnode(Dice.AnyOf(4, 7, int.MaxValue)));
    }

    /// <inheritdoc/>
    protected override void AddMoves(List<Move> moves) => Events.AddMoves(this, moves);

    /// <inheritdoc/>
    protected override void Take(Move move) => Events.Take(this, move);
}
