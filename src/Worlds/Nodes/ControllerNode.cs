using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Worlds.Nodes;

/// <summary>The simulated host of a broker's controller, in every world that has one.</summary>
internal sealed partial record ControllerNode(ControllerState State) : IFingerprinted
{
    public static readonly ControllerNode Started = new(ControllerState.Initial);

    /// <summary>The timers that are set, oldest first.</summary>
    public ImmutableArray<SetAlarm> Timers { get; init; } = [];

    public ImmutableArray<RegisteredBroker> Connections { get; init; } = [];

    /// <summary>The requests to brokers whose responses the controller still gets, oldest first.</summary>
    public ImmutableArray<Send> Awaited { get; init; } = [];

    public IEnumerable<Alarm> Alarms => Timers.Select(timer => timer.Alarm);

    /// <summary>Takes an input, and carries out the effects.</summary>
    public ControllerStep Take(Controller core, Input input)
    {
        var step = Decide(core, input);
        step.RunAll();
        return step;
    }

    /// <summary>Takes an input, but carries out no effect yet.</summary>
    public ControllerStep Decide(Controller core, Input input)
    {
        var node = input switch
        {
            AlarmFired fired => Without(fired.Alarm),
            Answered answered => WithoutRequestTo(answered.Broker, answered.BrokerEpoch),
            Unanswered failed => WithoutRequestTo(failed.Broker, failed.BrokerEpoch),
            _ => this,
        };
        return new(core, node, input, core.Take(State, input));
    }

    public ControllerNode Without(Alarm alarm) => this with { Timers = Timers.RemoveAll(set => set.Alarm == alarm) };

    private ControllerNode WithoutRequestTo(BrokerId broker, BrokerEpoch epoch) =>
        this with { Awaited = Awaited.RemoveAll(send => send.To == broker && send.Request.BrokerEpoch == epoch) };
}

/// <inheritdoc/>
internal sealed class ControllerStep(Controller core, ControllerNode node, Input input,
    Step<ControllerState, Effect> taken) : BrokerStep<ControllerState, Input, Effect>(node.State, input, taken)
{
    public ControllerNode Node { get; private set; } = node with { State = taken.State };

    public ImmutableArray<Effect> ToStore { get; private set; } = [];
    public ImmutableArray<Send> ToBrokers { get; private set; } = [];
    public ImmutableArray<(CallId Call, Effect Answer)> ToClients { get; private set; } = [];
    public ImmutableArray<Effect> ToOperator { get; private set; } = [];
    public ImmutableArray<RegisteredBroker> Probed { get; private set; } = [];

    /// <summary>The brokers whose old connections are closed. A resignation closes all others too.</summary>
    public BrokerSet Closed { get; private set; } = BrokerSet.Empty;

    /// <summary>A world with probes answers this with <see cref="ProbingStarted"/>.</summary>
    public bool Activates => ToOperator.Any(news => news is Activate);

    public bool Resigns { get; private set; }
    public bool StartsOver { get; private set; }

    public override void Run(Effect effect)
    {
        switch (effect)
        {
            case Watch or Read or List or Write: ToStore = ToStore.Add(effect); break;
            case Send e: (Node, ToBrokers) = (Node with { Awaited = Node.Awaited.Add(e) }, ToBrokers.Add(e)); break;
            case ConnectBroker e: Reconnect(e.Broker.Id, e.Broker); break;
            case DisconnectBroker e: Reconnect(e.Broker); break;
            case ProbeBrokers: Probed = Probed.AddRange(Node.Connections.OrderBy(broker => broker.Id)); break;
            case Resign: (Node, Resigns) = (Node with { Connections = [], Awaited = [] }, true); break;
            case StartOver: StartsOver = true; break;
            case SetAlarm e: Node = Node with { Timers = Node.Without(e.Alarm).Timers.Add(e) }; break;
            case AnswerTopics e: ToClients = ToClients.Add((e.Call, e)); break;
            case AnswerPartitions e: ToClients = ToClients.Add((e.Call, e)); break;
            case AnswerShutdown e: ToClients = ToClients.Add((e.Call, e)); break;
            case AnswerIsrs e: ToClients = ToClients.Add((e.Call, e)); break;
            case AnswerProducerIds e: ToClients = ToClients.Add((e.Call, e)); break;
            case Activate or CannotElect or ReportNoCandidate or ReportIncompleteLeader or ReportRefusedMove
                or ReportMissingLogs or ReportUnreached:
                ToOperator = ToOperator.Add(effect);
                break;
            default: { }        // compiles only if no case is missing
            case JoinCluster or Registered or Unregistered or MarkTailKept or Refuse: throw Unknown(effect);
            case null: throw new ArgumentNullException(nameof(effect));
        }
    }

    /// <summary>Asks the controller's invariants, and then the proved models.</summary>
    public Objection? Judge(ImmutableArray<string> checks, Func<string, Verdict>? explain = null)
    {
        var hasDecided = !ReferenceEquals(Before.Writes, Taken.State.Writes) || Taken.Effects.Any(e => e is Write);
        return Violation(checks, ControllerState.Invariants, hasDecided ? ControllerState.StepInvariants : [], explain)
            ?? Objection.OfModel(checks, core, core.Settings.Me, Before, Input, Taken);
    }

    private void Reconnect(BrokerId id, params ReadOnlySpan<RegisteredBroker> successor)
    {
        (Closed, Probed) = (Closed.Add(id), Probed.AddRange(successor));
        Node = Node with
        {
            Connections = Node.Connections.RemoveAll(broker => broker.Id == id).AddRange(successor),
            Awaited = Node.Awaited.RemoveAll(send => send.To == id),
        };
    }
}
