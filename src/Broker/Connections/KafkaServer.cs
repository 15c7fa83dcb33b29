using System.Net;
using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Hosting.Tls;
using Reference.Replication.Admission;

namespace Reference.Broker.Connections;

/// <summary>Accepts connections from clients and other brokers, and serves them.</summary>
/// <param name="network">The network on which the server listens.</param>
/// <param name="handler">Handles the requests.</param>
/// <param name="requestMaxBytes">The maximal size of a request (<c>socket.request.max.bytes</c>). The server closes a
/// connection that sends a longer request.</param>
/// <param name="maxIdleMs">How long a connection may be idle before the server closes it
/// (<c>connections.max.idle.ms</c>). If the number is negative, there is no limit.</param>
/// <param name="memory">Limits the memory for requests and responses.</param>
/// <param name="clock">Measures how long connections are idle, and the pause after a connection that couldn't be
/// accepted.</param>
/// <param name="log">Receives the reasons for closed connections.</param>
public sealed class KafkaServer(
    INetwork network,
    IRequestHandler handler,
    int requestMaxBytes,
    long maxIdleMs,
    ClientMemory memory,
    IClock clock,
    ILogger log) : IDisposable
{
    /// <summary>The server checks for idle connections this many times during each period of
    /// <c>connections.max.idle.ms</c>.</summary>
    private const int ChecksPerTimeout = 10;

    private readonly object _gate = new();
    private readonly CancellationTokenSource _disposed = new();
    private readonly HashSet<ServerConnection> _connections = [];
    private readonly BackgroundTasks _background = new();
    private readonly List<(IListener Port, string? Name)> _listeners = [];
    private readonly Backlog _backlog = new(RequestWeight.OfAll);
    private long _lastConnection;
    private bool _ended;
    private volatile bool _turnsAllAway;

    public RequestTimes Times { get; } = new(clock);

    /// <summary>The <see cref="Caller.Connection"/> of the latest connection.</summary>
    internal long LastConnection => Volatile.Read(ref _lastConnection);

    /// <summary>The limits on the number of connections, or null if there are none.</summary>
    internal ConnectionLimits? Limits { get; init; }

    /// <summary>The TLS of the listeners that have it, and the log of failed handshakes.</summary>
    internal (BrokerTls Listeners, AuditLog Audit)? Tls { get; init; }

    /// <summary>The logins of the listeners that have SASL.</summary>
    internal ImmutableDictionary<string, Logins.LoginDesk> Logins { get; init; } = [];

    /// <summary>Returns the cluster's feature levels, for a client that asks for versions before its login.</summary>
    internal Func<FinalizedFeatures> Features { get; init; } = () => FinalizedFeatures.None;

    /// <summary>Lets a test see and change the responses of a login, whose requests never reach the handler.</summary>
    internal LoginInterceptor? InterceptLogin { get; init; }

    public int ConnectionCount
    {
        get
        {
            lock (_gate) return _connections.Count;
        }
    }

    /// <summary>Starts to listen for connections, and returns the actual address and port.</summary>
    /// <exception cref="AddressInUseException">Another process listens on this address.</exception>
    public IPEndPoint Listen(IPEndPoint endpoint) => Listen(endpoint, name: null);

    /// <summary>Like <see cref="Listen(IPEndPoint)"/>, for a listener with a name. A server can have several.</summary>
    internal IPEndPoint Listen(IPEndPoint endpoint, string? name)
    {
        _listeners.Add((network.ListenForClients(endpoint), name));
        return _listeners[^1].Port.Local;
    }

    /// <summary>Accepts and serves connections until the server is disposed.</summary>
    public async Task RunAsync()
    {
        if (maxIdleMs >= 0) _background.Run(CloseIdleAsync());
        Task[] parts = [.. _listeners.Select(l => AcceptAllAsync(l.Port, l.Name)), _background.Failed];
        await await Task.WhenAny(parts).ConfigureAwait(false);
    }

    private async Task AcceptAllAsync(IListener port, string? name)
    {
        var acceptor = new Acceptor(port, clock, log);
        while (await acceptor.AcceptAsync().ConfigureAwait(false) is { } accepted)
        {
            if (Limits is not null) await Limits.Rates.PaceAsync(name).ConfigureAwait(false);
            if (_turnsAllAway) accepted.Abort();
            else if (Limits?.TryAdd(accepted.Remote.Address, name) == false) accepted.Dispose();
            else _background.Run(AdmitAsync(accepted, name));
        }
    }

    /// <summary>Whatever goes wrong here ends only this connection.</summary>
    private async Task AdmitAsync(IConnection accepted, string? listener)
    {
        var remote = accepted.Remote;
        try
        {
            if (Limits is not null && !await Limits.Rates.AdmitAsync(remote.Address).ConfigureAwait(false))
                accepted.Dispose();
            else if (listener is not null && Tls?.Listeners.IsUsedBy(listener) == true)
                await ServeTlsAsync(accepted, listener).ConfigureAwait(false);
            else await ServeAsync(accepted, listener).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            log.LogError(e, "{Remote}: closed, because serving the connection failed", remote);
            accepted.Abort();
        }
        finally
        {
            Limits?.Remove(remote.Address, listener);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        ServerConnection[] open;
        lock (_gate)
        {
            _ended = true;
            open = [.. _connections];
        }
        foreach (var (port, _) in _listeners) port.Dispose();
        _disposed.Cancel();
        foreach (var connection in open) connection.End();
    }

    /// <summary>
    /// If <paramref name="isOn"/>, aborts all open connections and every new one. Otherwise, accepts connections again.
    /// </summary>
    internal void TurnAllAway(bool isOn)
    {
        ServerConnection[] open;
        lock (_gate) (_turnsAllAway, open) = (isOn, isOn ? [.. _connections] : []);
        foreach (var connection in open) connection.Abort();
    }

    private async Task CloseIdleAsync()
    {
        try
        {
            while (true)
            {
                await clock.Delay(Math.Max(1, maxIdleMs / ChecksPerTimeout), _disposed.Token).ConfigureAwait(false);
                ServerConnection[] open;
                lock (_gate) open = [.. _connections];
                foreach (var connection in open) connection.AbortIfIdle(clock.NowMs - maxIdleMs);
            }
        }
        catch (OperationCanceledException)
        {
            // The server was disposed.
        }
    }

    private async Task ServeTlsAsync(IConnection accepted, string listener)
    {
        var (tls, audit) = Tls!.Value;
        IConnection secured;
        try
        {
            secured = await tls.AcceptAsync(accepted, listener, _disposed.Token).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            if (e is TlsException) audit.Refuse(RefusalKind.Tls, $"{accepted.Remote} on {listener}", e.Message);
            return;
        }
        await ServeAsync(secured, listener).ConfigureAwait(false);
    }

    private async Task ServeAsync(IConnection accepted, string? listener)
    {
        var number = Interlocked.Increment(ref _lastConnection);
        var connection = new ServerConnection(memory.Add(accepted), handler, number, requestMaxBytes, Times, log)
        {
            Listener = listener,
            Backlog = _backlog,
            Logins = listener is null ? null : Logins.GetValueOrDefault(listener),
            Features = Features,
            InterceptLogin = InterceptLogin,
        };
        bool isOpen;
        lock (_gate) isOpen = !_ended && !_turnsAllAway && _connections.Add(connection);
        if (!isOpen) connection.Abort();
        try
        {
            await connection.RunAsync().ConfigureAwait(false);
        }
        finally
        {
            lock (_gate) _connections.Remove(connection);
        }
    }
}
