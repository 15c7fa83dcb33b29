using Reference.Hosting;
using Reference.Wire.Traces;
using Service = Reference.Coordination;

namespace Reference.Ensemble;

/// <summary>This part of the event loop creates the observers that check invariants and record a trace. The server's
/// settings turn these observers on.</summary>
public sealed partial class EnsembleLoop
{
    private List<IStepObserver<Service.ServerState, Service.Input, Service.Effect>> ObserversOf(
        Service.Settings settings, Service.ServiceState service)
    {
        List<IStepObserver<Service.ServerState, Service.Input, Service.Effect>> observers = [];
        if (_trace is not null)
            observers.Add(_trace.ObserverFor(TracedCores.Service, settings.Me.ToString(), settings, service));
        if (_settings.CheckInvariants)
            observers.Add(new InvariantCheck<Service.ServerState, Service.Input, Service.Effect>(
                "service", [], Service.Invariants.OfSteps));
        return observers;
    }
}
