using System.Net;
using Reference.Broker.Settings;
using Reference.Hosting;

namespace Reference.Broker.Connections;

/// <summary>Counts a broker's connections, and refuses those beyond <c>max.connections</c> or
/// <c>max.connections.per.ip</c>.</summary>
internal sealed class ConnectionLimits
{
    private readonly Func<BrokerSettings> _settings;
    private readonly AuditLog _audit;
    private readonly Dictionary<IPAddress, int> _overrides = [], _open = [];
    private readonly Dictionary<string, int> _ofListeners = [];
    private int _all;

    /// <param name="settings">Returns the settings with the changes that an operator has made.</param>
    /// <param name="rates">The limits on new connections.</param>
    /// <param name="audit">Hears of each refused connection.</param>
    /// <exception cref="UserError">A host with a limit of its own has no address.</exception>
    public ConnectionLimits(Func<BrokerSettings> settings, IConnectionRates rates, AuditLog audit)
    {
        (_settings, Rates, _audit) = (settings, rates, audit);
        foreach (var (host, limit) in settings().MaxConnectionsPerIpOverrides)
            _overrides[BrokerPorts.AddressOf(host, "max.connections.per.ip.overrides")] = limit;
    }

    public IConnectionRates Rates { get; }

    /// <summary>Where brokers have a listener of their own, clients can't lock them out.</summary>
    public static bool IsOnlyForBrokers(BrokerSettings settings, string? listener) => !settings.OtherListeners.IsEmpty
        && (listener == settings.InterBrokerListenerName || listener == settings.ControlPlaneListenerName);

    /// <summary>Counts a new connection, unless it is beyond a limit. Returns whether it may stay.</summary>
    [Rule("SEC-QUOTA-6")]
    public bool TryAdd(IPAddress client, string? listener)
    {
        lock (_open)
        {
            var (count, limits) = (_open.GetValueOrDefault(client), _settings());
            var ofListener = _ofListeners.GetValueOrDefault(listener ?? "");
            if (count >= _overrides.GetValueOrDefault(client, limits.MaxConnectionsPerIp))
                return Refuse(client, "max.connections.per.ip");
            if (_all >= limits.MaxConnections && !IsOnlyForBrokers(limits, listener))
                return Refuse(client, QuotaSettings.ConnectionsKey);
            if (ofListener >= limits.Quotas.LimitOf(listener, QuotaSettings.ConnectionsKey))
                return Refuse(client, $"{QuotaSettings.ConnectionsKey} of the listener {listener}");
            (_open[client], _ofListeners[listener ?? ""], _all) = (count + 1, ofListener + 1, _all + 1);
            return true;
        }
    }

    public void Remove(IPAddress client, string? listener)
    {
        lock (_open)
        {
            _all--;
            _ofListeners[listener ?? ""]--;
            if (--_open[client] == 0) _open.Remove(client);
        }
    }

    private bool Refuse(IPAddress client, string key)
    {
        _audit.Refuse(RefusalKind.Limit, client.ToString(),
            $"closed a new connection, because the limit {key} is reached. Raise it, or close other connections");
        return false;
    }
}
