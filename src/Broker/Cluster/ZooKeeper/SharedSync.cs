using Reference.Clients.ZooKeeper;
using Reference.Hosting;

namespace Reference.Broker.Cluster;

/// <summary>Lets many readers share one <c>sync</c> request, which costs a round trip to the ensemble's
/// leader.</summary>
internal sealed class SharedSync
{
    private readonly Batcher<ZooKeeperClient, bool, bool> _syncs = new(async (client, _) =>
    {
        await client.SyncAsync().ConfigureAwait(false);
        return true;
    });

    /// <summary>Waits until the client's server knows all changes that were committed before this call.</summary>
    /// <exception cref="ZooKeeperException">The connection was lost, or the session has ended.</exception>
    public Task CatchUpAsync(ZooKeeperClient client) => _syncs.SendAsync(client);
}
