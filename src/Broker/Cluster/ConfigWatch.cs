using Reference.Broker.Settings;
using Reference.Clients.ZooKeeper;
using Reference.Replication.Controllers;

namespace Reference.Broker.Cluster;

/// <summary>Watches ZooKeeper for notifications about changed settings. After each notification, the broker reads its
/// settings again.</summary>
/// <param name="cluster">The cluster metadata, which contains the settings.</param>
/// <param name="changed">Called after settings have changed.</param>
public sealed class ConfigWatch(BrokerCluster cluster, Action changed) : ISessionListener
{
    /// <summary>The path of the znode whose children are notifications about changed settings.</summary>
    public const string Path = "/config/changes";

    private readonly object _gate = new();
    private GuardedWatches? _watches;
    private bool _isReading, _isDue;

    /// <inheritdoc/>
    public void OnConnected(ZooKeeperClient client) => Reload();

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
    public static TopicOverrides SettingsIn(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return ConfigZnodes.Parse(bytes);
        }
        catch (InvalidDataException)
        {
            return TopicOverrides.None;
        }
    }

    private void Reload()
    {
        lock (_gate)
        {
            _isDue = true;
            if (_isReading) return;
            _isReading = true;
        }
        cluster.RunReadOfSettings(ReadWhileDueAsync());
    }

    private async Task ReadWhileDueAsync()
    {
        _watches ??= cluster.NewWatches();
        while (TakeDue())
        {
            await cluster.Insist("watch for changes of settings", WatchAsync).ConfigureAwait(false);
            if (await cluster.Configs.ReadAllAgain().ConfigureAwait(false)) changed();
            await cluster.Entities.RefreshAsync().ConfigureAwait(false);
        }
    }

    private bool TakeDue()
    {
        lock (_gate)
        {
            (_isReading, _isDue) = (_isDue, false);
            return _isReading;
        }
    }

    private async Task<bool> WatchAsync(ZooKeeperClient client)
    {
        await _watches!.SetAsync(client, Path, isFolder: true, Reload).ConfigureAwait(false);
        return true;
    }
}
