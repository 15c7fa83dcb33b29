using Reference.Checking;
using Reference.Hosting;
using Reference.Models;
using Reference.Zab;
using Service = Reference.Coordination;
using ServiceStep = Reference.Kernel.Step<Reference.Coordination.ServerState, Reference.Coordination.Effect>;

namespace Reference.Deterministic.Watching;

/// <summary>Observes the steps of all ensemble servers, and checks the same invariants as the model checker.</summary>
internal sealed class EnsembleMonitor(IEnumerable<int> voters, IEnumerable<int> observers, Action<Broken> report)
    : InvariantMonitor(report)
{
    private readonly Dictionary<int, Service.ServerState> _services = [];
    private EnsembleHistory _broadcast = new()
    {
        Members = [.. voters.Select(id => new NodeId(id))],
        Disks = voters.Concat(observers).ToImmutableSortedDictionary(id => new NodeId(id), _ => Durable.New),
    };
    private Service.ServiceHistory _service = Service.ServiceHistory.New;
    private long _lastZxid;

    /// <summary>Receives the state of the first server that has applied a transaction.</summary>
    public Action<Service.ServerState> Committed { get; init; } = _ => { };

    /// <summary>Receives the history before a server starts, and what that server has found on its disk.</summary>
    public Action<EnsembleHistory, NodeId, Durable> Starting { get; init; } = (_, _, _) => { };

    /// <summary>The ways in which a leader has caught up, such as "catch-up by Trunc".</summary>
    public HashSet<string> CatchUps { get; } = [];

    /// <summary>The steps of ZAB so far.</summary>
    public long Steps { get; private set; }

    /// <summary>Those steps for which the model of failover has duties.</summary>
    public long StepsWithDuties { get; private set; }

    /// <summary>Whether a server had its vote after its latest step.</summary>
    public bool HasVote(int server) => _broadcast.Disks[new(server)].HasVote;

    /// <summary>Returns the observer for a server that starts. The connections of its last process are gone.</summary>
    /// <param name="took">Receives the name of each message or other input that ZAB takes.</param>
    /// <param name="listed">The voters in the server's config file, if they may differ from the first ones.</param>
    public IStepObserver<NodeState, Input, Effect> Of(int server, Action<string> took, IEnumerable<int>? listed = null)
    {
        if (_services.Remove(server, out var last))
            _service = last.Connections.Keys.Aggregate(_service, (history, gone) => history.WithoutConnection(gone));
        var members = listed?.Select(id => new NodeId(id)) ?? _broadcast.Members;
        return new Observer(this, server, new(new(server), [.. members]), took);
    }

    private void Add(int server, string name, NodeState before, Input input, Step<NodeState, Effect> step)
    {
        var node = new NodeId(server);
        if (input is Started) Starting(_broadcast, node, before.Durable);
        _broadcast = _broadcast.After(node, before, input, step);
        var taken = new TakenStep(node, before, input, step, _broadcast.Members);
        Check(TakenStep.Invariants, taken, name, input);
        if (input is Received { Message: Ping or Pong }) return;
        if (before.Leading is not null && input is Received { Message: Diff or Trunc or Snap } first)
            CatchUps.Add($"catch-up by {first.Message.GetType().Name}");
        Check(EnsembleHistory.Invariants, _broadcast, name, input);
        // Some of these read the whole log. In between, the server's own checks of each step keep them true.
        if (step.State.Phase != Phase.Broadcast) Check(NodeState.Invariants, step.State, name, input);
    }

    private void Add(int server, string name, Service.ServerState before, Service.Input input, ServiceStep step)
    {
        _services[server] = step.State;
        _service = _service.After(new(server), before, input, step);
        Check(Service.ServiceHistory.Invariants, _service, name, input);
        if (input is Service.Activated) Check(Service.Invariants.OfServers, step.State, name, input);
        if (input is Service.Requested asked)
            Check([Service.GateProperties.CredentialsStopAtTheGate], asked.Request, name, input);
        if (input is Service.ConnectRequested)
            Check([Service.Invariants.NoClientIsAheadOfItsServer], step.State, name, input);
        if (input is not Service.Delivered delivered || step.Ignored is not null || delivered.Zxid <= _lastZxid) return;
        _lastZxid = delivered.Zxid;
        Committed(step.State);
    }

    private sealed class Observer(EnsembleMonitor watch, int server, PeerSettings settings, Action<string> took)
        : IStepObserver<NodeState, Input, Effect>, IStepObserver<Service.ServerState, Service.Input, Service.Effect>
    {
        private readonly string _name = $"server {server}";

        public void Stepped(NodeState before, Input input, in Step<NodeState, Effect> step)
        {
            watch.Add(server, _name, before, input, step);
            watch.Steps++;
            if (FailoverJudge.Judges(settings, before, input)) watch.StepsWithDuties++;
            took((input is Received received ? received.Message : (object)input).GetType().Name);
            if (!ReferenceEquals(before.Durable.History.Members, step.State.Durable.History.Members))
                took(nameof(MemberConfig));
        }

        public void Stepped(Service.ServerState before, Service.Input input, in ServiceStep step) =>
            watch.Add(server, _name, before, input, step);
    }
}
