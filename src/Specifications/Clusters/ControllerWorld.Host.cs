using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Passes inputs to the controller, checks each step, and carries out the effects.</summary>
public sealed partial class ControllerWorld
{
    private static readonly Requirement ConnectsFirst = new("CTRL-SEND-2",
        "the controller sends a request only over an open connection that has no other request in flight");
    private static readonly Requirement WatchesFirst = new("CTRL-STORE-1",
        "the controller sets a watch before it reads the watched znode");

    private ControllerState _state = ControllerState.Initial;
    private ImmutableArray<Alarm> _timers = [];
    private ImmutableArray<RegisteredBroker> _connections = [];
    private ImmutableArray<Send> _sent = [];

    private void Give(Input input)
    {
        if (Broken is not null) return;
        Note(() => $"the controller learns: {input}");
        var step = _controller.Take(_state, input);
        CheckNewRegistrations(step.State);
        (_model, var broken) = _model.After(input, step);
        Report(broken);
        Report(WatchesFirst.Check(step.Effects.LastOrDefault(e => e is Watch or Read or List) is not Watch,
            () => "no read follows the last watch"));
        Check(ControllerState.Invariants, step.State);
        if (step.Effects.Any(effect => effect is Write)) Check(ControllerState.StepInvariants, (_state, step.State));
        _state = step.State;
        foreach (var effect in step.Effects) CarryOut(effect);
    }

    private void Check<T>(ImmutableArray<Invariant<T>> invariants, T value)
    {
        foreach (var invariant in invariants)
            if (!invariant.Holds(value)) Report(new(invariant.Rule, invariant.Claim, $"{value}"));
    }

    private void CarryOut(Effect effect)
    {
        Note(() => $"the controller acts: {effect}");
        NoteGoals(effect);
        switch (effect)
        {
            case Watch or Read or List or Write: _ensemble = _ensemble.Ask(effect); break;
            case SetAlarm set: _timers = _timers.Remove(set.Alarm).Add(set.Alarm); break;
            case AnswerTopics answer: _waiting = _waiting.Remove(answer.Call); break;
            case AnswerShutdown answer: _waiting = _waiting.Remove(answer.Call); break;
            case ConnectBroker reach: _connections = _connections.Add(reach.Broker); break;
            case Resign: (_connections, _sent) = ([], []); break;
            case DisconnectBroker forget:
                _connections = _connections.RemoveAll(broker => broker.Id == forget.Broker);
                _sent = _sent.RemoveAll(send => send.To == forget.Broker);
                break;
            case Send send:
                var isOpen = _connections.Any(b => b.Id == send.To && b.Epoch == send.Request.BrokerEpoch);
                Report(ConnectsFirst.Check(isOpen && _sent.All(other => other.To != send.To), () => $"{send}"));
                _sent = _sent.Add(send);
                break;
        }
    }

    private void Fire(IEnumerable<Alarm> timers)
    {
        foreach (var timer in timers)
        {
            _timers = _timers.Remove(timer);
            Give(new AlarmFired(timer));
        }
    }
}
