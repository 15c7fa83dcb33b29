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
    private Task _reading = Task.CompletedTask;

    /// <inheritdoc/>
    public void OnConnected(ZooKeeperClient client) => Reload(client);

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
            return (TopicOverrides)ZnodeJson.Read(MetadataKey.TopicSettings(""), bytes, 0);
        }
        catch (InvalidDataException)
        {
            return TopicOverrides.None;
        }
    }

    private void Reload(ZooKeeperClient client)
    {
        lock (_gate) _reading = ReadAsync(client, _reading);
    }

    private async Task ReadAsync(ZooKeeperClient client, Task before)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            await client.GetChildrenAsync(Path, _ => Reload(client)).ConfigureAwait(false);
        }
        catch (ZooKeeperException)
        {
            return;      // the connection or the session is lost, and the next one reads again
        }
        var broker = await cluster.Configs.ReadBroker().ConfigureAwait(false);
        var known = cluster.Configs.CachedTopics.ToArray();
        var different = await Task.WhenAll([.. known.Select(cluster.Configs.ReadAgain)]).ConfigureAwait(false);
        if (broker || different.Contains(true)) changed();
    }
}
