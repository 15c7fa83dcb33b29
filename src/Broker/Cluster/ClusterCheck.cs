using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Replication.Controllers;

namespace Reference.Broker.Cluster;

/// <summary>Makes sure that the ensemble is the one that knows a broker's partitions. The check only reads.</summary>
/// <param name="Folders">The broker's <c>log.dirs</c>.</param>
/// <param name="Connect">The broker's <c>zookeeper.connect</c>.</param>
/// <param name="Cluster">The cluster to which the folders belong, or null if they don't say.</param>
/// <param name="Topics">The topics of which the folders hold partitions.</param>
internal sealed record ClusterCheck(string Folders, string Connect, string? Cluster, IReadOnlyCollection<string> Topics)
{
    private const int MaxListed = 3;

    /// <summary>Checks the ensemble before a broker starts. A broker without partitions has nothing to lose, and may
    /// found its cluster anew.</summary>
    /// <exception cref="UserError">The ensemble is the wrong one.</exception>
    [Rule("CTRL-REG-6")]
    public async Task BeforeStartAsync(ZooKeeperClient client)
    {
        if (Topics.Count == 0 && Cluster is null) return;
        var served = await ReadClusterAsync(client).ConfigureAwait(false);
        if (served is not null) RefuseOther(served);
        if (Topics.Count == 0) return;
        if (served is null) throw Empty();
        var known = await Task.WhenAll([.. Topics.Select(topic => client.ExistsAsync(MetadataKey.Topic(topic).Path))])
            .ConfigureAwait(false);
        var listed = string.Join(", ", Topics.Take(MaxListed)) + (Topics.Count > MaxListed ? ", …" : "");
        if (known.All(stat => stat is null))
            throw Refusal($"{Folders} holds partitions, but the ensemble at zookeeper.connect={Connect} knows none of "
                + $"their topics ({listed})");
    }

    /// <summary>Checks the ensemble before a running broker uses a new session.</summary>
    /// <exception cref="UserError">The ensemble has lost its data, or was replaced.</exception>
    [Rule("CTRL-REG-6")]
    public async Task BeforeSessionAsync(ZooKeeperClient client) =>
        RefuseOther(await ReadClusterAsync(client).ConfigureAwait(false) ?? throw Empty());

    private void RefuseOther(string served)
    {
        if (Cluster is not null && served != Cluster)
            throw Refusal($"{Folders} belongs to cluster {Cluster}, but the ensemble at zookeeper.connect={Connect} "
                + $"serves cluster {served}");
    }

    private UserError Empty() =>
        Refusal($"{Folders} holds the data of {(Cluster is null ? "a cluster" : $"cluster {Cluster}")}, but the "
            + $"ensemble at zookeeper.connect={Connect} is empty: it has no {MetadataKey.Cluster.Path}");

    private static UserError Refusal(string cause) =>
        new($"{cause}. Correct zookeeper.connect, with the path at its end, or restore the ensemble's data. To give up "
            + "the records instead, start the broker with an empty log.dirs");

    private static async Task<string?> ReadClusterAsync(ZooKeeperClient client)
    {
        await client.SyncAsync().ConfigureAwait(false);
        try
        {
            var (data, stat) = await client.GetDataAsync(MetadataKey.Cluster.Path).ConfigureAwait(false);
            return ((ClusterIdZnode)ZnodeJson.Read(MetadataKey.Cluster, data.Memory, stat.Version)).Id;
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return null;
        }
    }
}
