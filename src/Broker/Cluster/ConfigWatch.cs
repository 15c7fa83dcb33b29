using Reference.Broker.Settings;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Replication.Controllers;

namespace Reference.Broker.Cluster;

/// <summary>Watches ZooKeeper for notifications about changed settings. The broker rereads the settings that they
/// name, or all if it may have missed one.</summary>
/// <param name="cluster">The cluster metadata, which contains the settings.</param>
/// <param name="changed">Called after settings have changed.</param>
public sealed class ConfigWatch(BrokerCluster cluster, Action changed) : ISessionListener
{
    /// <summary>The path of the znode whose children are notifications about changed settings.</summary>
    public const string Path = ConfigZnodes.Changes;

    private GuardedWatches? _watches;
    private ZnodeChildren? _seen;       // the notifications whose changes have been read

    /// <summary>An item is true if it asks for all settings.</summary>
    private Batcher<ValueTuple, bool, bool> Reads =>
        LazyInitializer.EnsureInitialized(ref field, () => new((_, asked) => ReadAsync(asked.Contains(true))));

    /// <inheritdoc/>
    public void OnConnected(ZooKeeperClient client) => Reload(readsAll: true);

    /// <inheritdoc/>
    public void OnDisconnected()
    {
        // OnConnected reloads the settings.
    }

    /// <inheritdoc/>
    public void OnExpired()
    {
        // OnConnected reloads the settings.
    }

    /// <summary>Returns the settings in a znode's data. If the data is invalid, returns empty settings.</summary>
    public static TopicOverrides SettingsIn(ReadOnlyMemory<byte> bytes) => ConfigZnodes.ParseOrEmpty(bytes);

    private void Reload(bool readsAll) => cluster.RunReadOfSettings(Reads.SendAsync(default, readsAll));

    private async Task<bool> ReadAsync(bool readsAll)
    {
        _watches ??= cluster.NewWatches();
        if (readsAll) _seen = null;
        var entities = await cluster.Insist("watch for changes of settings", WatchAsync).ConfigureAwait(false);
        var hasChanged = await cluster.RereadSettingsAsync(entities).ConfigureAwait(false);
        if (hasChanged) changed();
        return hasChanged;
    }

    /// <summary>Sets the watch. Returns the entities that have changed, or null if a new notification is gone or names
    /// none.</summary>
    [Rule("CTRL-CONFIG-7")]
    private async Task<string[]?> WatchAsync(ZooKeeperClient client)
    {
        (var before, _seen) = (_seen, null);
        await _watches!.SetAsync(client, Path, isFolder: true, () => Reload(readsAll: false)).ConfigureAwait(false);
        try
        {
            var now = _seen = await client.GetChildrenWithStatAsync(Path).ConfigureAwait(false);
            if (before is null || before.Stat.Czxid != now.Stat.Czxid) return null;
            string[] added = [.. now.Names.Except(before.Names)];
            if (CreationsIn(now) - CreationsIn(before) != added.Length) return null;

            var notes = await added.InChunksAsync(name => client.GetDataAsync($"{Path}/{name}")).ConfigureAwait(false);
            var named = Array.ConvertAll(notes, note => ConfigZnodes.EntitiesIn(note.Data.Memory));
            return named.Any(entities => entities is []) ? null : [.. named.SelectMany(entities => entities)];
        }
        catch (ZooKeeperException)
        {
            return null;
        }
    }

    /// <summary>A folder's <c>cversion</c> counts the creations and the deletions of its children.</summary>
    private static long CreationsIn(ZnodeChildren folder) => ((long)folder.Stat.Cversion + folder.Names.Length) / 2;
}
