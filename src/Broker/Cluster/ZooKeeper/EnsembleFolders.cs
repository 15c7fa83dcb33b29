using Microsoft.Extensions.Logging;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Hosting;

namespace Reference.Broker.Cluster;

/// <summary>Creates the persistent znodes under which Kafka brokers store their data. The paths are the same as in
/// Kafka 2.x.</summary>
public static class EnsembleFolders
{
    internal static readonly ImmutableArray<string> Paths =
    [
        "/consumers",
        "/brokers", "/brokers/ids", "/brokers/topics", "/brokers/seqid",
        "/config", "/config/changes", "/config/topics", "/config/clients", "/config/users", "/config/brokers",
        "/admin", "/admin/delete_topics",
        "/isr_change_notification", "/latest_producer_id_block", "/log_dir_event_notification", "/cluster",
    ];

    /// <summary>Creates the znodes that every broker needs, if they don't exist yet.</summary>
    /// <exception cref="ZooKeeperException">ZooKeeper can't be reached, or refuses to create a znode that doesn't exist
    /// yet.</exception>
    public static async Task CreateAsync(ZooKeeperClient client) =>
        await Task.WhenAll([.. Paths.Select(path => CreateIfMissing(client, path))]).ConfigureAwait(false);

    /// <summary>Creates the cluster's root znode if <c>zookeeper.connect</c> contains its path, as in
    /// <c>host:2181/kafka</c>.</summary>
    public static async Task CreateChrootAsync(string connect, ZooKeeperClientSettings settings, INetwork network,
        IClock clock, ILogger log, int timeoutMs)
    {
        var slash = connect.IndexOf('/', StringComparison.Ordinal);
        if (slash < 0 || connect[slash..].Trim('/').Length == 0) return;
        await using var client = new ZooKeeperClient(settings with { Connect = connect[..slash] }, network, clock, log);
        client.Start();
        await client.WaitConnectedAsync(timeoutMs).ConfigureAwait(false);
        var path = "";
        foreach (var name in connect[slash..].Split('/', StringSplitOptions.RemoveEmptyEntries))
            await CreateIfMissing(client, path += $"/{name}").ConfigureAwait(false);
    }

    internal static async Task CreateIfMissing(ZooKeeperClient client, string path)
    {
        try
        {
            await client.CreateAsync(path, Blob.None).ConfigureAwait(false);
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NodeExists)
        {
            // nothing to do
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoAuth)
        {
            // The ensemble checks the parent's ACL before it looks for the znode.
            if (await client.ExistsAsync(path).ConfigureAwait(false) is null) throw;
        }
    }
}
