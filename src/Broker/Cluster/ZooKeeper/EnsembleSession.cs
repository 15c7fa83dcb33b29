using Microsoft.Extensions.Logging;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;

namespace Reference.Broker.Cluster;

/// <summary>Receives the events of the broker's ZooKeeper session, in the order in which they happen. The methods must
/// not block.</summary>
public interface ISessionListener
{
    /// <summary>Called when the broker has connected to a ZooKeeper server, either with a new session or with its
    /// earlier session.</summary>
    void OnConnected(ZooKeeperClient client);

    /// <summary>Called when the broker has lost its connection to ZooKeeper. The session survives if the broker
    /// connects again in time.</summary>
    void OnDisconnected();

    /// <summary>Called when the broker's ZooKeeper session has expired. The broker then opens a new session.</summary>
    void OnExpired();
}

/// <summary>Keeps the broker's ZooKeeper session open. When a session expires, this class opens a new one.</summary>
public sealed class EnsembleSession(ZooKeeperClientSettings settings, INetwork network, IClock clock, ILogger log)
    : IAsyncDisposable
{
    private readonly object _gate = new();
    private readonly List<ISessionListener> _listeners = [];
    private readonly BackgroundTasks _background = new();
    private ZooKeeperClient? _client;
    private ZooKeeperClient? _unchecked;      // the client of a session that listeners must not use yet
    private Func<ZooKeeperClient, Task>? _check;
    private bool _ended, _isAway;

    /// <summary>The ZooKeeper client of the current session.</summary>
    public ZooKeeperClient Client => Volatile.Read(ref _client)
        ?? throw new InvalidOperationException("the session hasn't been opened");

    /// <summary>This task fails if an error stops the ZooKeeper client. Without this client, the broker would miss all
    /// changes of the cluster metadata, so the broker must stop too.</summary>
    public Task Faulted => _background.Failed;

    /// <summary>Opens the first ZooKeeper session. When a session expires, the next session opens
    /// automatically.</summary>
    public void Start() => Open();

    /// <summary>Adds a listener for session events. If the session is already connected, the listener is notified
    /// immediately.</summary>
    public void Add(ISessionListener listener)
    {
        lock (_gate)
        {
            _listeners.Add(listener);
            if (_client is { State: ClientState.Connected } client && client != _unchecked)
                listener.OnConnected(client);
        }
    }

    /// <summary>Makes each later session pass a check before the listeners hear of it. If the check throws a
    /// <see cref="UserError"/>, <see cref="Faulted"/> fails. It also sees the current session, to have something to
    /// compare with.</summary>
    internal void CheckLaterSessions(Func<ZooKeeperClient, Task> check)
    {
        lock (_gate)
        {
            _check = check;
            _background.Run(CheckAsync(Client));
        }
    }

    /// <summary>Closes the ZooKeeper session. ZooKeeper then immediately deletes the broker's ephemeral
    /// znodes.</summary>
    public async ValueTask DisposeAsync()
    {
        ZooKeeperClient? client;
        lock (_gate)
        {
            _ended = true;
            _listeners.Clear();
            client = _client;
        }
        if (client is not null) await client.DisposeAsync().ConfigureAwait(false);
    }

    internal bool IsAway => Volatile.Read(ref _isAway);

    /// <inheritdoc cref="ZooKeeperClient.IsStalling"/>
    internal bool IsStalling => Volatile.Read(ref _client) is { IsStalling: true };

    /// <summary>Ends the session, and opens no other until <see cref="Return"/> is called.</summary>
    internal void Leave()
    {
        lock (_gate)
        {
            _isAway = true;
            Notify(Client, ClientState.Expired);
        }
        _background.Run(Client.DisposeAsync().AsTask());
    }

    internal void Return()
    {
        lock (_gate)
        {
            _isAway = false;
            if (!_ended) Open();
        }
    }

    /// <summary>Returns a client for a new session with the same servers and login. It hasn't been started.</summary>
    internal ZooKeeperClient NewClient() => new(settings, network, clock, log);

    private void Open(int afterMs = 0)
    {
        var client = NewClient();
        client.StateChanged += state => OnState(client, state);
        lock (_gate) (_client, _unchecked) = (client, _check is null ? null : client);
        _background.Run(RunAsync(client, afterMs));
    }

    private async Task RunAsync(ZooKeeperClient client, int afterMs)
    {
        if (afterMs > 0) await clock.Delay(afterMs, default).ConfigureAwait(false);
        client.Start();
        await client.Completion.ConfigureAwait(false);
    }

    private void OnState(ZooKeeperClient client, ClientState state)
    {
        lock (_gate)
        {
            if (_ended || _isAway || client != _client) return;
            if (state == ClientState.Connected && client == _unchecked) _background.Run(CheckAsync(client));
            else Notify(client, state);
            if (state == ClientState.Expired) Open();
            // A session whose login is refused is given up, so that other brokers take over.
            if (state == ClientState.AuthFailed) Open(EnsembleTroubles.RetryMs);
        }
    }

    private void Notify(ZooKeeperClient client, ClientState state)
    {
        foreach (var listener in _listeners.ToArray())
        {
            if (state == ClientState.Connected) listener.OnConnected(client);
            else if (state == ClientState.Disconnected) listener.OnDisconnected();
            else if (state is ClientState.Expired or ClientState.AuthFailed) listener.OnExpired();
        }
    }

    private async Task CheckAsync(ZooKeeperClient client)
    {
        try
        {
            await _check!(client).ConfigureAwait(false);
        }
        catch (ZooKeeperException e) when (EnsembleTroubles.IsConnectionLost(e))
        {
            return;     // the next connection checks again
        }
        catch (Exception e) when (EnsembleTroubles.IsDenial(e))
        {
            // The registration reads the same znode. It reports the denial, and repeats the read.
        }
        lock (_gate)
        {
            if (_isAway || client != _unchecked) return;
            _unchecked = null;
            if (client.State == ClientState.Connected) Notify(client, ClientState.Connected);
        }
    }
}
