using Reference.Broker.Connections;
using Reference.Broker.Quotas;

namespace Reference.Broker;

/// <summary>Connects the quotas to the ports.</summary>
public sealed partial class KafkaBroker
{
    private QuotaAccounts? _quotas;

    /// <summary>Returns the handler that stands behind the check of rights.</summary>
    private MutationGate StartQuotas(RequestDispatch dispatch)
    {
        _quotas = new(settings.Quotas, clock, _audit);
        _quotas.Follow(_cluster!);
        dispatch.Route(new QuotaRequests(_cluster!, _quotas), QuotaRequests.Keys);
        return new(dispatch, _quotas, _cluster!);
    }

    /// <summary>Returns the handler that stands before the check of rights, so that refused requests count
    /// too.</summary>
    private QuotaGate Metered(IRequestHandler handler) => new(handler, _quotas!, clock);

    private ConnectionLimits NewConnectionLimits()
    {
        ConnectionLimits.CheckHosts(settings);
        var rates = new ConnectionRates(() => _cluster!.Settings, _quotas!, clock, _audit);
        return new(() => _cluster!.Settings, rates, _audit);
    }
}
