using System.Globalization;
using Reference.Clients.ZooKeeper;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Broker.Cluster;

/// <summary>Reads which brokers are registered, without asking a controller.</summary>
internal static class Registrations
{
    public static async Task<List<(int Id, BrokerRegistration Registration)>> ReadAsync(
        ZooKeeperClient client, BrokerId except)
    {
        List<(int, BrokerRegistration)> all = [];
        foreach (var name in await client.GetChildrenAsync(MetadataKey.Brokers.Path).ConfigureAwait(false))
        {
            if (!int.TryParse(name, CultureInfo.InvariantCulture, out var id) || id == except.Value) continue;
            try
            {
                var key = MetadataKey.Broker(new(id));
                var (data, stat) = await client.GetDataAsync(key.Path).ConfigureAwait(false);
                all.Add((id, (BrokerRegistration)ZnodeJson.Read(key, data.Memory, stat.Version)));
            }
            catch (Exception e) when (EnsembleTroubles.IsDenial(e))
            {
                // The broker has just left, or its znode is unreadable, which the controller reports.
            }
        }

        return all;
    }

    /// <summary>Returns no ids if the ensemble fails.</summary>
    public static async Task<int[]> TryReadLatestIdsAsync(ZooKeeperClient client)
    {
        try
        {
            await client.SyncAsync().ConfigureAwait(false);
            var names = await client.GetChildrenAsync(MetadataKey.Brokers.Path).ConfigureAwait(false);
            return [.. names.Select(name => int.TryParse(name, CultureInfo.InvariantCulture, out var id) ? id : -1)
                .Where(id => id >= 0)];
        }
        catch (ZooKeeperException)
        {
            return [];
        }
    }
}
