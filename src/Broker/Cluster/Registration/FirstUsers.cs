using Reference.Broker.Settings;
using Reference.Clients.ZooKeeper;

namespace Reference.Broker.Cluster;

/// <summary>Stores a new cluster's initial SCRAM credentials.</summary>
internal static class FirstUsers
{
    /// <summary>Marks that the credentials were stored. Otherwise each restart would recreate deleted users.</summary>
    public const string Stored = "/cluster/first_users";

    public static async Task StoreAsync(ZooKeeperClient client, ImmutableArray<FirstUser> users)
    {
        if (users.IsEmpty) return;
        await client.SyncAsync().ConfigureAwait(false);
        if (await client.ExistsAsync(Stored).ConfigureAwait(false) is not null) return;
        foreach (var user in users)
            await EntityConfigs.WriteAsync(client, $"users/{EntityNames.Encode(user.Name)}",
                config => config.ContainsKey(user.Mechanism) ? null : config.Add(user.Mechanism, user.Credential))
                .ConfigureAwait(false);
        await EnsembleFolders.CreateIfMissing(client, Stored).ConfigureAwait(false);
    }
}
