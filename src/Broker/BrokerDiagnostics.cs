using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Wire.Traces;

namespace Reference.Broker;

/// <summary>Records a broker's steps in a trace file, and checks the broker's invariants. Tracing and checking can each
/// be turned off in the broker's settings.</summary>
public sealed class BrokerWatch : IDisposable
{
    private readonly TraceWriter? _trace;
    private readonly bool _checks;

    /// <summary>Opens the trace file if the settings name one.</summary>
    /// <exception cref="UserError">The trace file can't be written.</exception>
    public BrokerWatch(BrokerSettings settings)
    {
        _trace = settings.Trace is { } path ? TraceWriter.At(path) : null;
        _checks = settings.CheckInvariants;
        var identity = new ReplicaIdentity(new(settings.BrokerId), settings.ReplicaLagTimeMaxMs);
        Observers = new()
        {
            Replicas = (id, initial) => Of(TracedCores.OneReplica, id.ToString(), eachStep: false, identity, initial),
            Controller = (its, _) => Of(TracedCores.OneController, "controller", eachStep: true, its),
            Registrar = (its, initial) => Of(TracedCores.Registration, "registration", eachStep: true, its, initial),
            Groups = (partition, its) => Of(TracedCores.GroupCoordinator, $"{partition}", eachStep: true, its),
            AfterBatch = _trace is null ? null : _trace.Flush,
        };
    }

    /// <summary>The observers that the broker notifies after each of its steps.</summary>
    public BrokerObservers Observers { get; }

    /// <inheritdoc/>
    public void Dispose() => _trace?.Dispose();

    private List<IStepObserver<TState, TInput, TEffect>> Of<TState, TInput, TEffect>(
        TracedCore<TState, TInput, TEffect> core, string name, bool eachStep, params object[] header)
        where TState : IFingerprinted
        where TInput : class
        where TEffect : class
    {
        List<IStepObserver<TState, TInput, TEffect>> observers = [];
        if (_trace is not null) observers.Add(_trace.Of(core, name, header));
        if (_trace is not null && eachStep) observers.Add(new Flushing<TState, TInput, TEffect>(_trace));
        if (_checks)
            observers.Add(new InvariantCheck<TState, TInput, TEffect>($"{core.Kind} {name}", core.OfNodes,
                core.OfSteps));
        return observers;
    }

    /// <summary>Flushes the trace file after each step of a state machine. Partition replicas don't use this class,
    /// because the broker flushes their steps in batches.</summary>
    private sealed class Flushing<TState, TInput, TEffect>(TraceWriter trace) : IStepObserver<TState, TInput, TEffect>
    {
        public void Stepped(TState before, TInput input, in Step<TState, TEffect> step) => trace.Flush();
    }
}
