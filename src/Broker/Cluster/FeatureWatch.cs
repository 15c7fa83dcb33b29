using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Replication.Admission;
using Reference.Replication.Controllers;

namespace Reference.Broker.Cluster;

/// <summary>Keeps <see cref="BrokerCluster.Features"/> up to date, and stops the broker at a level that it doesn't
/// support.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no handle to free.")]
internal sealed class FeatureWatch(BrokerCluster cluster, ILogger log) : ISessionListener
{
    private readonly SemaphoreSlim _oneRead = new(1);
    private readonly GuardedWatches _watches = cluster.NewWatches();

    /// <summary>Returns when the broker knows the levels, and follows their changes from then on.</summary>
    /// <exception cref="UserError">This build doesn't support them.</exception>
    public async Task StartAsync(EnsembleSession session)
    {
        await cluster.ReadLatest(FinalizeIfNewAsync).ConfigureAwait(false);
        await cluster.Retry(ReadAsync).ConfigureAwait(false);
        session.Add(this);
    }

    /// <summary>Reads the levels from the ensemble, and puts them into force.</summary>
    /// <exception cref="UserError">This build doesn't support them.</exception>
    [Rule("CTRL-FEATURE-1")]
    public async Task<FinalizedFeatures> ReadAsync(ZooKeeperClient client)
    {
        await _oneRead.WaitAsync().ConfigureAwait(false);
        try
        {
            await client.SyncAsync().ConfigureAwait(false);
            await _watches.SetAsync(client, FeatureZnode.Path, isFolder: false, Reload).ConfigureAwait(false);
            var read = await FeatureZnode.ReadAsync(client).ConfigureAwait(false);
            if (read.Beyond(Feature.MaxLevelOf) is { } level)
                throw new UserError($"the cluster uses {level}, which this build doesn't support. Start a newer build, "
                    + "or lower the level with the command features downgrade");
            if (!read.Levels.SequenceEqual(cluster.Features.Levels))
                log.LogInformation("the cluster's features are {Levels}",
                    string.Join(", ", Feature.All.Select(feature => $"{feature.Name}={read.LevelOf(feature)}")));
            return cluster.Features = read;
        }
        finally
        {
            _oneRead.Release();
        }
    }

    /// <inheritdoc/>
    public void OnConnected(ZooKeeperClient client) => Reload();

    /// <inheritdoc/>
    public void OnDisconnected()
    {
        // The levels stay in force, and OnConnected reads them again.
    }

    /// <inheritdoc/>
    public void OnExpired() => OnDisconnected();

    private void Reload() => cluster.Background.Run(cluster.Insist("follow the cluster's features", ReadAsync));

    /// <summary>Runs before the cluster id is stored, so a broker that finds the id also finds the levels.</summary>
    [Rule("CTRL-FEATURE-2")]
    private static async Task<bool> FinalizeIfNewAsync(ZooKeeperClient client) =>
        await client.ExistsAsync(MetadataKey.Cluster.Path).ConfigureAwait(false) is null
        && (await client.GetChildrenAsync(MetadataKey.Brokers.Path).ConfigureAwait(false)).IsEmpty
        && (await client.GetChildrenAsync(MetadataKey.Topics.Path).ConfigureAwait(false)).IsEmpty
        && await FeatureZnode.TryWriteAsync(client, FinalizedFeatures.Newest).ConfigureAwait(false);
}
