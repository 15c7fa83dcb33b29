using Reference.Broker.Settings;
using System.Globalization;
using Reference.Clients.ZooKeeper;
using Reference.Replication.Controllers;

namespace Reference.Broker.Cluster;

/// <summary>Watches ZooKeeper for notifications about changed settings. After each notification, the broker reads its
/// settings again, or only those that it names if there are many.</summary>
/// <param name="cluster">The cluster metadata, which contains the settings.</param>
/// <param name="changed">Called after settings have changed.</param>
public sealed class ConfigWatch(BrokerCluster cluster, Action changed) : ISessionListener
{
    /// <summary>The path of the znode whose children are notifications about changed settings.</summary>
    public const string Path = "/config/changes";

    private const int FewTopics = 100, SequenceDigits = 10;

    private readonly object _gate = new();
    private GuardedWatches? _watches;
    private bool _isReading, _isDue;
    private (ZooKeeperClient? Client, long Number) _seen;       // the last notification whose change has been read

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
            var entity = await cluster.Insist("watch for changes of settings", WatchAsync).ConfigureAwait(false);
            var reading = entity?.Split('/') switch
            {
                ["topics", var topic] => cluster.Configs.ReadAgain(topic),
                ["brokers", _] => cluster.Configs.ReadBroker(),
                ["users" or "clients" or "ips" or GroupConfigs.Folder, ..] => Task.FromResult(false),
                _ => cluster.Configs.ReadAllAgain(),
            };
            if (await reading.ConfigureAwait(false)) changed();
            if (entity?.Split('/') is not ["topics" or "brokers", _])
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

    /// <summary>Sets the watch. Returns the one entity that has changed, or null if all must be read: because there are
    /// few, or because the broker may have missed a notification, as each one deletes the earlier ones.</summary>
    private async Task<string?> WatchAsync(ZooKeeperClient client)
    {
        var before = _seen;
        _seen = default;
        await _watches!.SetAsync(client, Path, isFolder: true, Reload).ConfigureAwait(false);
        if (cluster.Configs.Count <= FewTopics) return null;
        try
        {
            var newest = (await client.GetChildrenAsync(Path).ConfigureAwait(false)).MaxBy(NumberOf) ?? "";
            if (NumberOf(newest) < 0) return null;
            _seen = (client, NumberOf(newest));
            if (before != (client, _seen.Number - 1)) return null;
            var (data, _) = await client.GetDataAsync($"{Path}/{newest}").ConfigureAwait(false);
            return ConfigZnodes.EntityIn(data.Memory);
        }
        catch (ZooKeeperException e) when (!EnsembleTroubles.IsConnectionLost(e))
        {
            return null;
        }
    }

    private static long NumberOf(string name) =>
        long.TryParse(name.AsSpan(Math.Max(0, name.Length - SequenceDigits)), NumberStyles.None,
            CultureInfo.InvariantCulture, out var number) ? number : -1;
}
