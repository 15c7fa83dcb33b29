using Reference.Clients.ZooKeeper;
using Reference.Replication.Controllers;

namespace Reference.Broker.Cluster;

/// <summary>Reads and removes a broker's znodes under <see cref="MissedDeletion.Root"/>.</summary>
internal static class MissedDeletionZnodes
{
    public static async Task<MissedDeletion[]> ReadAsync(
        ZooKeeperClient client, int broker, Action<WatchedEvent>? watcher = null)
    {
        var folder = MissedDeletion.FolderOf(broker);
        if (await client.ExistsAsync(folder, watcher).ConfigureAwait(false) is null) return [];
        var names = await client.GetChildrenAsync(folder, watcher).ConfigureAwait(false);
        return [.. names.Select(MissedDeletion.Parse).OfType<MissedDeletion>()];
    }

    /// <summary>Returns false if the znode is gone already.</summary>
    public static async Task<bool> TryRemoveAsync(ZooKeeperClient client, MetadataKey key)
    {
        try
        {
            await client.DeleteAsync(key.Path).ConfigureAwait(false);
            return true;
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return false;
        }
    }
}
