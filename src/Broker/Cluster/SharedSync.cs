using Reference.Clients.ZooKeeper;

namespace Reference.Broker.Cluster;

/// <summary>Lets many readers share one <c>sync</c> request, which costs a round trip to the ensemble's
/// leader.</summary>
internal sealed class SharedSync
{
    private readonly object _gate = new();
    private (ZooKeeperClient Client, Task Done)? _unsent;

    /// <summary>Waits until the client's server knows all changes that were committed before this call.</summary>
    /// <exception cref="ZooKeeperException">The connection was lost, or the session has ended.</exception>
    public Task CatchUpAsync(ZooKeeperClient client)
    {
        lock (_gate)
        {
            if (_unsent?.Client != client) _unsent = (client, SendAsync(client));
            return _unsent!.Value.Done;
        }
    }

    private async Task SendAsync(ZooKeeperClient client)
    {
        await Task.Yield();
        lock (_gate) if (_unsent?.Client == client) _unsent = null;
        await client.SyncAsync().ConfigureAwait(false);
    }
}
