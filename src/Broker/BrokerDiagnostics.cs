using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Models;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Wire.Traces;

namespace Reference.Broker;

/// <summary>Records a broker's steps in a trace file, and checks the broker's invariants. Tracing and checking can each
/// be turned off in the broker's settings.</summary>
public sealed class BrokerDiagnostics : IDisposable
{
    private readonly TraceWriter? _trace;
    private readonly bool _checks;

    /// <summary>Opens the trace file if the settings name one.</summary>
    /// <exception cref="UserError">The trace file can't be written.</exception>
    public BrokerDiagnostics(BrokerSettings settings)
    {
        _trace = settings.Trace is { } path ? TraceWriter.Create(path) : null;
        _checks = settings.CheckInvariants;
        var identity = new ReplicaIdentity(new(settings.BrokerId), settings.ReplicaLagTimeMaxMs);
        Observers = new()
        {
            Identified = id => identity = new(id, settings.ReplicaLagTimeMaxMs),
            Replicas = (id, initial) =>
                ObserversOf(TracedCores.PartitionReplica, id.ToString(), flushEach: false, identity, initial),
            Controller = (config, _) =>
                ObserversOf(TracedCores.ClusterController, "controller", flushEach: true, config),
            Registrar = (config, initial) =>
                ObserversOf(TracedCores.Registration, "registration", flushEach: true, config, initial),
            Groups = (partition, config) =>
                ObserversOf(TracedCores.GroupCoordinator, $"{partition}", flushEach: true, config),
            Transactions = (partition, config) =>
                ObserversOf(TracedCores.Transactions, $"{partition}", flushEach: true, config),
            AfterBatch = _trace is null ? null : _trace.Flush,
        };
    }

    /// <summary>The observers that the broker notifies after each of its steps.</summary>
    public BrokerObservers Observers { get; }

    /// <inheritdoc/>
    public void Dispose() => _trace?.Dispose();

    private List<IStepObserver<TState, TInput, TEffect>> ObserversOf<TState, TInput, TEffect>(
        TracedCore<TState, TInput, TEffect> core, string name, bool flushEach, params object[] header)
        where TState : IFingerprinted
        where TInput : class
        where TEffect : class
    {
        List<IStepObserver<TState, TInput, TEffect>> observers = [];
        if (_trace is not null) observers.Add(_trace.ObserverFor(core, name, header));
        if (_trace is not null && flushEach) observers.Add(new TraceFlusher<TState, TInput, TEffect>(_trace));
        if (!_checks) return observers;
        var rules = core.ModelledCore?.Invoke(header);
        observers.Add(new InvariantCheck<TState, TInput, TEffect>(
            $"{core.Kind} {name}", core.StateInvariants, core.StepInvariants)
        {
            Model = rules is null ? null : (before, input, step) => ProvedModels.Refuses(rules, before, input, step),
        });
        return observers;
    }

    /// <summary>Flushes the trace file after each step of a state machine. Partition replicas don't use this class: for
    /// them, the broker flushes the trace file once for each batch of steps.</summary>
    private sealed class TraceFlusher<TState, TInput, TEffect>(TraceWriter trace)
        : IStepObserver<TState, TInput, TEffect>
    {
        public void Stepped(TState before, TInput input, in Step<TState, TEffect> step) => trace.Flush();
    }
}
