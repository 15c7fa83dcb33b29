using Microsoft.Extensions.Logging;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Hosting.Tls;

namespace Reference.Broker.Connections;

/// <summary>The TLS of a running broker: the stores of each listener, for the connections that it accepts and for those
/// that it opens.</summary>
/// <exception cref="UserError">A store can't be used.</exception>
internal sealed class BrokerTls(BrokerSettings settings, IClock clock, ILogger log)
{
    private readonly ImmutableDictionary<string, TlsContext> _contexts =
        settings.Tls.ToImmutableDictionary(l => l.Key, l => new TlsContext(l.Value.Tls, clock, log));

    private volatile object _followed = ImmutableSortedDictionary<string, string>.Empty;

    public bool IsUsedBy(string listener) => _contexts.ContainsKey(listener);

    /// <summary>Returns the network by which this broker reaches a listener of other brokers.</summary>
    public INetwork Over(INetwork network, string listener) =>
        _contexts.TryGetValue(listener, out var tls) ? tls.Over(network) : network;

    /// <summary>Shakes hands with a client of a listener that uses TLS, and maps its subject to a user's name. If that
    /// fails, it disposes the connection.</summary>
    /// <exception cref="TlsException">The client is refused.</exception>
    /// <exception cref="IOException">The client has left.</exception>
    public async Task<IConnection> AcceptAsync(IConnection accepted, string listener, CancellationToken cancellation)
    {
        var connection = await _contexts[listener].AcceptAsync(accepted, cancellation).ConfigureAwait(false);
        if (connection.CertificateSubject is not { } subject || settings.ProtocolOf(listener).UsesSasl())
            return connection;
        connection.CertificateSubject = settings.Tls[listener].Principals.NameOf(subject);
        if (connection.CertificateSubject is not null) return connection;
        connection.Dispose();
        throw new TlsException($"no rule of ssl.principal.mapping.rules applies to {Properties.Shown(subject)}");
    }

    /// <summary>Returns why the stores that dynamic settings name can't be used, or null if they can.</summary>
    /// <param name="dynamic">All dynamic settings of this broker, or of all brokers.</param>
    /// <param name="isOwn">Whether they are those of this broker.</param>
    public string? Refuse(ImmutableSortedDictionary<string, string> dynamic, bool isOwn)
    {
        var keys = dynamic.Keys.Where(key => DynamicStores.FormOf(key) is not null).ToList();
        foreach (var key in keys)
        {
            if (!isOwn) return $"Cannot update {Properties.Shown(key)} for all brokers. Name one broker.";
            if (settings.Node?.ListenerNames.Any(
                name => key.StartsWith(ListenerTls.PrefixOf(name), StringComparison.Ordinal)) == true)
                return $"Cannot update {Properties.Shown(key)}. Replace the file that the controller's listener reads.";
            if (ListenerTls.WhyUnused(key, _contexts.Keys) is { } why)
                return $"Cannot update {Properties.Shown(key)}, because {why}.";
        }
        try
        {
            foreach (var (listener, tls) in _contexts)
            {
                var stores = DynamicStores.Of(listener, tls.Settings, dynamic, settings.PasswordEncoder);
                if (keys.Exists(key => key.StartsWith(ListenerTls.PrefixOf(listener), StringComparison.Ordinal))
                    || (isOwn && !tls.Stores.Follows(stores.Keys, stores.Trust)))
                    tls.Stores.Check(stores.Keys, stores.Trust);
            }
            return null;
        }
        catch (UserError e)
        {
            return $"Cannot update the stores: {e.Message}.";
        }
    }

    /// <summary>Takes the stores that the dynamic settings name.</summary>
    /// <param name="dynamic">Returns the latest dynamic settings of this broker.</param>
    public void Follow(Func<ImmutableSortedDictionary<string, string>> dynamic)
    {
        var latest = dynamic();
        if (latest == _followed) return;

        // No lock may guard the reading of the files, so a caller that was overtaken corrects its own work.
        do FollowAll(latest = dynamic());
        while (latest != dynamic());
        _followed = latest;
    }

    private void FollowAll(ImmutableSortedDictionary<string, string> dynamic)
    {
        foreach (var (listener, tls) in _contexts)
        {
            try
            {
                var stores = DynamicStores.Of(listener, tls.Settings, dynamic, settings.PasswordEncoder);
                tls.Stores.Follow(stores.Keys, stores.Trust);
            }
            catch (UserError e)
            {
                log.LogWarning("the listener {Listener} keeps its stores: {Reason}", listener, e.Message);
            }
        }
    }
}
