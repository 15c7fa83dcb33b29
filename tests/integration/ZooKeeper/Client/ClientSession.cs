using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Integration.ZooKeeper.Servers;

namespace Reference.Integration.ZooKeeper.Client;

/// <summary>A ZooKeeper client for tests. It records its watch events and its changes of state in order.</summary>
internal sealed class ClientSession : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(40);

    private readonly ConcurrentQueue<object> _events = new();
    private readonly SemaphoreSlim _eventCount = new(0);

    private ClientSession(ZooKeeperClientSettings settings)
    {
        Client = new ZooKeeperClient(settings, Network, SystemClock.Instance, NullLogger.Instance);
        Client.StateChanged += state => AddEvent(state);
    }

    public CuttableNetwork Network { get; } = new();

    public ZooKeeperClient Client { get; }

    public static async Task<ClientSession> ConnectAsync(string connect,
        Func<ZooKeeperClientSettings, ZooKeeperClientSettings>? change = null)
    {
        var settings = new ZooKeeperClientSettings { Connect = connect, SessionTimeoutMs = 2000 };
        var session = new ClientSession(change?.Invoke(settings) ?? settings);
        session.Client.Start();
        await session.Client.WaitConnectedAsync((long)Limit.TotalMilliseconds);
        Assert.Equal(ClientState.Connected, await session.NextAsync());
        return session;
    }

    /// <summary>Starts a client, but doesn't wait until the client is connected.</summary>
    public static ClientSession StartConnecting(ZooKeeperClientSettings settings)
    {
        var session = new ClientSession(settings);
        session.Client.Start();
        return session;
    }

    /// <summary>Records a watch event. Tests pass this method to the client when they set a watch.</summary>
    public void Watch(WatchedEvent seen) => AddEvent(seen);

    /// <summary>Waits for the client's next watch event or change of state, and returns it.</summary>
    public async Task<object> NextAsync()
    {
        if (!await _eventCount.WaitAsync(Limit)) throw new TimeoutException("the client got no event and no new state");
        Assert.True(_events.TryDequeue(out var next));
        return next;
    }

    /// <summary>Fails the test if the client's next event isn't the given watch event.</summary>
    public async Task ExpectAsync(WatchedEventType type, string path) =>
        Assert.Equal(new WatchedEvent(type, path), await NextAsync());

    /// <summary>Fails the test if the client's next event isn't a change to the given state.</summary>
    public async Task ExpectAsync(ClientState state) => Assert.Equal(state, await NextAsync());

    /// <summary>True if the test has already read every recorded event.</summary>
    public bool HasNoEvents => _events.IsEmpty;

    public static Blob Bytes(string text) => Blob.Of(System.Text.Encoding.UTF8.GetBytes(text));

    public ValueTask DisposeAsync() => Client.DisposeAsync();

    private void AddEvent(object item)
    {
        _events.Enqueue(item);
        _eventCount.Release();
    }
}
