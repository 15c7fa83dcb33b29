using System.Net;
using Reference.Broker.Settings;
using Reference.Hosting;

namespace Reference.Broker.Connections;

/// <summary>Counts a broker's connections, and refuses those beyond <c>max.connections</c> or
/// <c>max.connections.per.ip</c>.</summary>
/// <param name="settings">Returns the settings with the changes that an operator has made.</param>
/// <param name="rates">The limits on new connections.</param>
/// <param name="audit">Hears of each refused connection.</param>
internal sealed class ConnectionLimits(Func<BrokerSettings> settings, IConnectionRates rates, AuditLog audit)
{
    private readonly Dictionary<IPAddress, int> _open = [];
    private readonly Dictionary<string, int> _ofListeners = [];
    private volatile Overrides? _overrides;
    private int _all;

    public IConnectionRates Rates => rates;

    /// <exception cref="UserError">A host with a limit of its own has no address.</exception>
    public static void CheckHosts(BrokerSettings settings)
    {
        foreach (var host in settings.MaxConnectionsPerIpOverrides.Keys)
            BrokerPorts.AddressOf(host, ConnectionKeys.Overrides);
    }

    /// <summary>Where brokers have a listener of their own, clients can't lock them out.</summary>
    public static bool IsOnlyForBrokers(BrokerSettings settings, string? listener) => !settings.OtherListeners.IsEmpty
        && (listener == settings.InterBrokerListenerName || listener == settings.ControlPlaneListenerName);

    /// <summary>Counts a new connection, unless it is beyond a limit. Returns whether it may stay.</summary>
    [Rule("SEC-QUOTA-6")]
    public bool TryAdd(IPAddress client, string? listener)
    {
        var limits = settings();
        var ofClient = LimitOf(client, limits);
        lock (_open)
        {
            var count = _open.GetValueOrDefault(client);
            var ofListener = _ofListeners.GetValueOrDefault(listener ?? "");
            if (count >= ofClient) return Refuse(client, ConnectionKeys.PerIp);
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

    /// <summary>If none of the admitted hosts has an address any more, a limit of 0 would keep everybody out.</summary>
    private int LimitOf(IPAddress client, BrokerSettings limits)
    {
        var (hosts, overrides) = (limits.MaxConnectionsPerIpOverrides, _overrides);
        if (overrides?.OfHosts != hosts) _overrides = overrides = new(hosts, Resolve(hosts));
        var admitsNobody = limits.MaxConnectionsPerIp == 0 && overrides.OfAddresses.Count == 0;
        return overrides.OfAddresses.GetValueOrDefault(
            client, admitsNobody ? int.MaxValue : limits.MaxConnectionsPerIp);
    }

    private Dictionary<IPAddress, int> Resolve(ImmutableSortedDictionary<string, int> hosts)
    {
        Dictionary<IPAddress, int> limits = [];
        foreach (var (host, limit) in hosts)
        {
            try
            {
                limits[Addresses.Resolve(host)] = limit;
            }
            catch (UserError e)
            {
                audit.Refuse(RefusalKind.Limit, $"an entry of {ConnectionKeys.Overrides}", e.Message);
            }
        }
        return limits;
    }

    private bool Refuse(IPAddress client, string key)
    {
        audit.Refuse(RefusalKind.Limit, client.ToString(),
            $"closed a new connection, because the limit {key} is reached. Raise it, or close other connections");
        return false;
    }

    private sealed record Overrides(
        ImmutableSortedDictionary<string, int> OfHosts, Dictionary<IPAddress, int> OfAddresses);
}
