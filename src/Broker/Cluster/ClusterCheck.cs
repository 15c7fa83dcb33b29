using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Replication.Admission;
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

    private static readonly EnsembleCheck Rules = new();

    /// <summary>When the cluster id was stored, as the first session that was checked has shown it.</summary>
    private Founding? _founding;

    /// <summary>The key that gives <see cref="Connect"/>.</summary>
    public string Key { get; init; } = "zookeeper.connect";

    /// <summary>Checks the ensemble before a broker starts.</summary>
    /// <exception cref="UserError">The ensemble is the wrong one.</exception>
    public async Task BeforeStartAsync(ZooKeeperClient client)
    {
        if (Topics.Count == 0 && Cluster is null) return;       // a new broker has nothing to compare
        var (served, _) = await ReadClusterAsync(client).ConfigureAwait(false);
        var topics = await Task.WhenAll([.. Topics.Select(topic => client.ExistsAsync(MetadataKey.Topic(topic).Path))])
            .ConfigureAwait(false);
        Obey(Rules.BeforeStart(Cluster, Topics.Count, served, topics.Count(stat => stat is not null)), served);
    }

    /// <summary>Checks the ensemble before a running broker uses a new session.</summary>
    /// <exception cref="UserError">The ensemble has lost its data, or was replaced.</exception>
    public async Task BeforeSessionAsync(ZooKeeperClient client)
    {
        var (served, founding) = await ReadClusterAsync(client).ConfigureAwait(false);
        _founding ??= founding;
        Obey(Rules.BeforeSession(Cluster, served, isAnotherZnode: founding != _founding), served);
    }

    private void Obey(EnsembleVerdict verdict, string? served)
    {
        if (verdict == EnsembleVerdict.Right) return;
        var ensemble = $"the ensemble at {Key}={Connect}";
        var listed = string.Join(", ", Topics.Take(MaxListed)) + (Topics.Count > MaxListed ? ", …" : "");
        throw Refusal(verdict switch
        {
            EnsembleVerdict.OtherCluster =>
                $"{Folders} belongs to cluster {Cluster}, but {ensemble} serves cluster {served}",
            EnsembleVerdict.UnknownTopics =>
                $"{Folders} holds partitions, but {ensemble} knows none of their topics ({listed})",
            EnsembleVerdict.FoundedAgain => $"{ensemble} isn't the one that this broker has started with: cluster "
                + $"{Cluster} was founded again there",
            _ => $"{Folders} holds the data of {(Cluster is null ? "a cluster" : $"cluster {Cluster}")}, but "
                + $"{ensemble} is empty: it has no {MetadataKey.Cluster.Path}",
        });
    }

    private UserError Refusal(string cause) =>
        new($"{cause}. Correct {Key}, with the path at its end if it has one, or restore the ensemble's data. To give "
            + "up the records instead, start the broker with an empty log.dirs");

    private static async Task<(string? Id, Founding? When)> ReadClusterAsync(ZooKeeperClient client)
    {
        await client.SyncAsync().ConfigureAwait(false);
        try
        {
            var (data, stat) = await client.GetDataAsync(MetadataKey.Cluster.Path).ConfigureAwait(false);
            var cluster = (ClusterIdZnode)ZnodeJson.Read(MetadataKey.Cluster, data.Memory, stat.Version);
            return (cluster.Id, new(stat.Czxid, stat.CtimeMs));
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return (null, null);
        }
    }

    /// <summary>Two new ensembles tend to use the same zxids, so the time counts too.</summary>
    private sealed record Founding(long Czxid, long CtimeMs);
}
