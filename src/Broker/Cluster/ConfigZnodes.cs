using System.Text;
using System.Text.Json;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Replication.Controllers;
using Operation = Reference.Clients.ZooKeeper.Operation;

namespace Reference.Broker.Cluster;

/// <summary>Reads and writes the znodes below <c>/config</c>.</summary>
internal static class ConfigZnodes
{
    /// <exception cref="InvalidDataException">The data aren't settings.</exception>
    public static TopicOverrides Parse(ReadOnlyMemory<byte> data) =>
        (TopicOverrides)ZnodeJson.Read(MetadataKey.TopicSettings(""), data, 0);

    /// <summary>Returns the settings in a znode, and its version, which is null if the znode doesn't exist.</summary>
    public static async Task<(TopicOverrides Settings, int? Version)> ReadAsync(ZooKeeperClient client, string path)
    {
        try
        {
            var (data, stat) = await client.GetDataAsync(path).ConfigureAwait(false);
            return (ConfigWatch.SettingsIn(data.Memory), stat.Version);
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return (TopicOverrides.None, null);
        }
    }

    /// <summary>Carries out the operations in one transaction with a notification, so that no broker can miss
    /// them.</summary>
    /// <param name="client">The session.</param>
    /// <param name="entity">The changed znode, as a path below <c>/config</c>.</param>
    /// <param name="operations">The change and its conditions.</param>
    /// <exception cref="ZooKeeperMultiException">An operation has failed, and nothing has changed.</exception>
    public static async Task StoreAsync(ZooKeeperClient client, string entity, params Operation[] operations)
    {
        var note = Encoding.UTF8.GetBytes($$"""{"version":2,"entity_path":"{{JsonEncodedText.Encode(entity)}}"}""");
        var notify =
            new CreateOperation($"{ConfigWatch.Path}/config_change_", Blob.Wrap(note), CreateMode.PersistentSequential);
        var made = await client.MultiWithinLimitAsync([.. operations, notify]).ConfigureAwait(false);
        await RemoveOlderNotifications(client, made[^1].Path).ConfigureAwait(false);
    }

    /// <summary>Returns the entity that a notification names, or null if it has another form.</summary>
    public static string? EntityIn(ReadOnlyMemory<byte> notification)
    {
        try
        {
            using var json = JsonDocument.Parse(notification);
            return json.RootElement.TryGetProperty("entity_path", out var path) ? path.GetString() : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>
    /// Deletes old config change notifications. Our brokers need only the newest, because they reread all settings
    /// after a gap. Nothing is deleted while an Apache Kafka broker is registered: it needs every notification, and
    /// purges them itself.
    /// </summary>
    [Rule("CTRL-MIX-16")]
    private static async Task RemoveOlderNotifications(ZooKeeperClient client, string? newest)
    {
        try
        {
            var names = await client.GetChildrenAsync(ConfigWatch.Path).ConfigureAwait(false);
            var older = names.Where(name => string.CompareOrdinal($"{ConfigWatch.Path}/{name}", newest) < 0);
            if (!older.Any()) return;
            var brokers = await Registrations.ReadAsync(client, Replication.BrokerId.None).ConfigureAwait(false);
            if (brokers.Any(broker => broker.Registration.IsKafka)) return;

            var deletions = older.Select(name => client.DeleteAsync($"{ConfigWatch.Path}/{name}"));
            await Task.WhenAll([.. deletions]).ConfigureAwait(false);
        }
        catch (ZooKeeperException)
        {
            // the next change removes what is left
        }
    }
}
