using Reference.Checking;
using Reference.Models;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Specifications.Events;
using Reference.Worlds.Nodes;

namespace Reference.Specifications.Clusters;

/// <summary>Runs one broker's controller code among brokers, clients, admin tools and competing controllers.</summary>
/// <remarks>Each action is judged by what ZooKeeper and the brokers have told the controller so far. Whenever ZooKeeper
/// has nothing more to tell, the znodes themselves must be in order, without any further traffic.</remarks>
public sealed partial class ControllerWorld(Rules rules)
    : RandomWorld<ControllerWorld>, IWorld<ControllerWorld>, IEndsQuietly
{
    private const int OddValueRarity = 10;
    private const string Recovered = "the cluster recovers";

    private static readonly BrokerId Me = new(1);

    private static readonly ImmutableArray<RandomEvent<ControllerWorld>> Events =
    [
        new("the ensemble works", w => w.Serve(w.Dice.AnyOf(1, 2, 3, 8)), w => !w._ensemble.Requests.IsEmpty),
        new("a reply arrives", w => w.Deliver(), w => !w._ensemble.Replies.IsEmpty),
        new("several replies arrive", w => w.RunEnsemble(w.Dice.AnyOf(2, 4, 50)), w => !w._ensemble.IsIdle),
        new("the controller catches up", w => w.CatchUp(), w => !w._ensemble.IsIdle || !w.Sent.IsEmpty),
        new("brokers respond", w => w.Respond(w.Dice.SomeOf(w.Sent), canFail: true), w => !w.Sent.IsEmpty),
        new("timers fire", w => w.Fire(w.Dice.SomeOf(w._node.Alarms)), w => !w._node.Timers.IsEmpty),
        new("connect", w => w.Connect(), w => !w._ensemble.IsConnected || w.StoredEpoch == int.MaxValue),
        new("another candidate acts", w => w.ChangeController(), w => !w.HoldsSeat),
        new("the controller seems dead", w => w.SuspectController(), w => !w.HoldsSeat && w._ensemble.IsConnected),
        new("brokers start or stop", w => w.StartOrStopBrokers(), w => w.HoldsSeat),
        new("brokers change during a read", w => w.StartOrStopBrokers(), w => w.IsReadingStates),
        new("a leader changes an ISR", w => w.ChangeIsrs(), w => w.HoldsSeat),
        new("a tool writes znodes", w => w.RunTool(), w => w.HoldsSeat),
        new("a write meets a conflict", w => w.RaceWithWrite(), w => w._ensemble.Requests.Any(r => r is Write)),
        new("a client changes topics", w => w.AskAboutTopics(), w => w._isActive),
        new("leaders must move", w => w.AskToMoveLeaders(), w => w._isActive),
        new("inputs overtake the ensemble", w => w.RaceWithEnsemble(), w => w.IsReadingStates || !w._writes.IsEmpty),
        new("!an unexpected input arrives", w => w.SendUnexpectedInput()),
        new("!the connection breaks", w => w.BreakConnection(), w => w._ensemble.IsConnected),
        new("!the controller is replaced", w => w.ChangeController(), w => w.HoldsSeat),
        new("!faults stop", w => w.Recover(), w => w._isActive || !w._ensemble.IsIdle),
        new("!the ensemble denies a request", w => w.Deny(), w => !w._ensemble.Requests.IsEmpty),
        new("an operator acts", w => w.OperatorActs(), w => w._isActive),
        new("the roster is read", w => w.ReadRoster(), w => w._roster is null || !w._doomed.IsEmpty),
        new("!the ensemble denies a move", w => w.DenyOperator(), w => w._isActive && w._movesPartitions),
    ];

    private static readonly ImmutableArray<Reachable<Effect>> RareEffects =
    [
        new("a controller resigns", e => e is Resign),
        new("no controller can be elected", e => e is CannotElect),
        new("a dead controller is removed", e => Writes<RemoveEntry>(e, MetadataKind.Controller)),
        new("a client creates a topic", e => Writes<CreateEntry>(e, MetadataKind.Topic)),
        new("a topic grows", e => Writes<SetEntry>(e, MetadataKind.Topic)),
        new("a topic is deleted", e => Writes<RemoveEntry>(e, MetadataKind.Topic)),
        new("a broker misses a deletion", e => Writes<CreateEntry>(e, MetadataKind.MissedDeletion)),
        new("leftover settings are overwritten", e => Writes<SetEntry>(e, MetadataKind.TopicSettings)),
        new("a report of lost records is cleared", e => Writes<SetEntry>(e, MetadataKind.Broker)),
        new("no replica is allowed to lead", e => e is ReportNoCandidate),
        new("a stopping broker still leads", e => e is AnswerShutdown { Remaining: not [] }),
        new("a former replica must delete its log", e =>
            e is Write w && w.Operations.Any(o => o is SetEntry { Value: TopicAssignment { Leftovers.Count: > 0 } })),
        new("a controller makes way after a denial", e => e is StartOver),
        new("a request times out", e => e is AnswerTopics a && a.Topics.Any(t => t.Error == ErrorCode.RequestTimedOut)),
    ];

    private readonly ControllerFence _fence = rules.New<ControllerFence>();
    private Controller _controller = null!;
    private ControllerNode _node = ControllerNode.Started;

    /// <summary>Without deletions and moves, partitions live longer and go through more elections.</summary>
    private bool _deletesTopics, _movesPartitions;

    private int _lossRarity, _errorRarity, _racks;

    public static IReadOnlyList<string> Kinds { get; } = Events.Kinds();

    public static IReadOnlyList<string> Goals { get; } =
        [Recovered, .. RareEffects.Select(goal => goal.Name), .. ControllerState.Goals.Select(goal => goal.Name)];

    /// <summary>Orders its work as if two partitions were thousands.</summary>
    private sealed class Overwhelmed(ControllerSettings settings) : Controller(settings)
    {
        protected override int Bulk => 2;
    }

    private ImmutableArray<Send> Sent => _node.Awaited;

    private RandomTopics Random => new(Dice, OddValueRarity);

    private ControllerSettings Settings => _controller.Settings;

    QuietEnd IEndsQuietly.QuietEnd => new(Kinds.ToList().IndexOf("!faults stop"));

    protected override void Start()
    {
        var settings = Random.ControllerSettings(Me);
        var isCorrect = rules.ClassOf(typeof(Controller)) == typeof(Controller);
        _controller = isCorrect && Dice.OneIn(4) ? new Overwhelmed(settings) : rules.New<Controller>(settings);
        Note(() => $"broker {Me} runs the controller's code with {Settings}");
        (_deletesTopics, _lossRarity, _errorRarity) = (Dice.OneIn(2), Dice.AnyOf(2, 16), Dice.AnyOf(2, 30));
        // The properties expect a replica's failure to be handled at once, but this controller may put that off.
        if (_controller is Overwhelmed) _errorRarity = int.MaxValue;
        (_racks, _movesPartitions) = (Dice.AnyOf(1, 1, 2, 3), Dice.OneIn(2));
        _defaults = new(Settings.MinInsyncReplicas, Settings.UncleanLeaderElection);
        foreach (var id in RandomTopics.Brokers) Register(id);
        foreach (var name in Dice.SomeOf(RandomTopics.Names).Add(Dice.AnyIn(RandomTopics.Names))) WriteTopic(name);
        foreach (var p in StoredPartitions().Where(p => p.State?.Leader.Value >= 0)) NoteLeading(p.Id, p.State!);
        if (Dice.OneIn(2)) Register(AnyBroker());
        if (Dice.OneIn(3)) Put(MetadataKey.Controller, new ControllerZnode(Dice.AnyOf(Me, AnyBroker())));
        Connect();
        if (Dice.OneIn(2)) Put(MetadataKey.ControllerEpoch, new ControllerEpochZnode(Dice.AnyOf(4, 7, int.MaxValue)));
    }

    protected override void AddMoves(List<Move> moves) => Events.AddMoves(this, moves);

    protected override void Take(Move move) => Events.Take(this, move);

    private static bool Writes<TOperation>(Effect effect, MetadataKind kind) =>
        effect is Write write && write.Operations.Any(o => o is TOperation && o.Key.Kind == kind);

    private static MetadataValue? ValueIn(MetadataOperation operation) =>
        (operation as SetEntry)?.Value ?? (operation as CreateEntry)?.Value;

    private void ReadRoster()
    {
        BrokerSet known = [.. RandomTopics.Brokers.Where(_ => !Dice.OneIn(6))];
        Give(new RosterRead(new(known, [.. known.Where(_ => Dice.OneIn(6))])));
    }

    private void Give(Input input)
    {
        if (Broken is not null) return;
        Note(() => $"the controller learns: {input}");
        var step = _node.Decide(_controller, input);
        (_node, var effects) = (step.Node, step.Taken.Effects);
        Pin(input, effects);
        Report(step.Judge([])?.Broken);
        if (_controller is IModelExempt) Report(step.Judge([PartitionJudge.Invariant])?.Broken);
        if (IsCalm) foreach (var goal in ControllerState.Goals) Reach(goal.Name, goal.Reached(_node.State));

        var denied = input is Denied { IsWrite: true } ? _writes[0].Write : null;
        Hear(input);
        NoteElectionReasons(input);
        NoteRequest(input, effects, denied);
        CheckSeat(input, effects, denied);
        foreach (var effect in effects)
        {
            Check(effect, input, effects.Any(e => e is Resign));
            step.Run(effect);
            _node = step.Node;
        }
        _ensemble = _ensemble.Ask(step.ToStore);
        if (step.StartsOver) StartOverLater();
        CheckAnswersAreDue(input);
        _duties = _duties.RemoveAll(duty => duty.IsDone(this));
        _failed = [];
        // With very many partitions, the controller may also wait for its brokers (CTRL-LEAD-10).
        if (IsCalm && Broken is null && (_controller is not Overwhelmed || IsIdle)) CheckCalm();
    }

    private void Check(Effect effect, Input input, bool resigns)
    {
        Note(() => $"the controller acts: {effect}");
        foreach (var goal in RareEffects) Reach(goal.Name, goal.Reached(effect));
        switch (effect)
        {
            case Write write: CheckWrite(write, input); break;
            case SetAlarm set: CheckTimer(set); break;
            case AnswerTopics a: CheckAnswer(a.Call, [.. a.Topics.Select(t => (t.Topic, t.Error))]); break;
            case AnswerPartitions a:
                CheckAnswer(a.Call,
                [.. a.Partitions.Select(p => ($"{p.Partition}", p.Error))]); break;
            case AnswerShutdown answer: CheckAnswer(answer, input, resigns); break;
            case Send send: CheckSend(send); break;
            case Activate: (_isActive, _judged) = (true, []); break;
            case Resign: EndTerm(); break;
        }
    }

    private void CheckTimer(SetAlarm set)
    {
        Require("CTRL", "retries and the checks for preferred leaders wait as long as the settings say",
            set.Alarm is CallDue || (_controller is Overwhelmed && set.Alarm is RetryBroker && set.AfterMs > 0)
            || set.AfterMs == set.Alarm switch
            {
                RetryBroker => Settings.RetryMs,
                ReportsDue => LeaderChoice.PatienceMs,
                _ => Settings.LeaderImbalanceCheckMs,
            });
    }

    private void Fire(IEnumerable<Alarm> timers)
    {
        foreach (var timer in timers) Give(new AlarmFired(timer));
    }
}
