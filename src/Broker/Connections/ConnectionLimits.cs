using System.Net;
using Microsoft.Extensions.Logging;
using Reference.Broker.Settings;
using Reference.Hosting;

namespace Reference.Broker.Connections;

/// <summary>Counts a broker's connections, and refuses those beyond <c>max.connections</c> or
/// <c>max.connections.per.ip</c>.</summary>
internal sealed class ConnectionLimits
{
    private const long BetweenReportsMs = 60_000;

    private readonly BrokerSettings _settings;
    private readonly IClock _clock;
    private readonly ILogger _log;
    private readonly Dictionary<IPAddress, int> _overrides = [], _open = [];
    private int _all;
    private long _nextReportMs = long.MinValue;

    /// <exception cref="UserError">A host with a limit of its own has no address.</exception>
    public ConnectionLimits(BrokerSettings settings, IClock clock, ILogger log)
    {
        (_settings, _clock, _log) = (settings, clock, log);
        foreach (var (host, limit) in settings.MaxConnectionsPerIpOverrides)
            _overrides[BrokerPorts.AddressOf(host, "max.connections.per.ip.overrides")] = limit;
    }

    /// <summary>Returns the settings with the changes that an operator has made while the broker runs.</summary>
    public Func<BrokerSettings>? Current { get; init; }

    /// <summary>Counts a new connection, unless it is beyond a limit. Returns whether it may stay.</summary>
    public bool TryAdd(IPAddress client, string? listener)
    {
        lock (_open)
        {
            var (count, limits) = (_open.GetValueOrDefault(client), Current?.Invoke() ?? _settings);
            if (count >= _overrides.GetValueOrDefault(client, limits.MaxConnectionsPerIp))
                return Refuse(client, "max.connections.per.ip");
            if (_all >= limits.MaxConnections && !IsOnlyForBrokers(listener))
                return Refuse(client, "max.connections");
            (_open[client], _all) = (count + 1, _all + 1);
            return true;
        }
    }

    public void Remove(IPAddress client)
    {
        lock (_open)
        {
            _all--;
            if (--_open[client] == 0) _open.Remove(client);
        }
    }

    /// <summary>Where brokers have a listener of their own, clients can't lock them out.</summary>
    private bool IsOnlyForBrokers(string? listener) => !_settings.OtherListeners.IsEmpty
        && (listener == _settings.InterBrokerListenerName || listener == _settings.ControlPlaneListenerName);

    private bool Refuse(IPAddress client, string key)
    {
        if (_clock.NowMs < _nextReportMs) return false;
        _nextReportMs = _clock.NowMs + BetweenReportsMs;
        _log.LogWarning("{Client}: closed a new connection, because the limit {Key} is reached. Raise it, or close "
            + "other connections. This line appears at most once a minute", client, key);
        return false;
    }
}
