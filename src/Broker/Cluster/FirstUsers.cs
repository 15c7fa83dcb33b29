using Reference.Broker.Settings;
using Reference.Clients.ZooKeeper;

namespace Reference.Broker.Cluster;

/// <summary>Stores the SCRAM credentials with which a cluster begins.</summary>
internal static class FirstUsers
{
    /// <summary>Exists once they are stored. Otherwise each start would bring back a user who has been deleted.
    /// </summary>
    private const string Stored = "/cluster/first_users";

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
