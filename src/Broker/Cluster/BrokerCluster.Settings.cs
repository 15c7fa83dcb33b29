using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Replication.Controllers;

namespace Reference.Broker.Cluster;

/// <summary>Changes settings, and lets a client see its own change on any broker.</summary>
public sealed partial class BrokerCluster
{
    private const int CatchUpMs = 5000;

    private volatile Task _readOfSettings = Task.CompletedTask;

    /// <summary>The content of <c>/brokers/known</c>, or null until it has been read.</summary>
    internal Roster? Roster { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>How many brokers can get a new topic's replicas, including those that are down.</summary>
    internal int KnownBrokers => View.Brokers.Keys.Union((Roster?.Placeable ?? []).Select(id => id.Value)).Count();

    private ConfigChangeBatcher Edits => LazyInitializer.EnsureInitialized(ref field, () => new(StoreAsync));

    /// <summary>Stores changes, and waits until this broker has read them.</summary>
    /// <exception cref="OperationCanceledException">The broker is closing.</exception>
    internal async Task AlterSettingsAsync(IReadOnlyCollection<ConfigEdit> edits)
    {
        await Edits.StoreAsync(edits).ConfigureAwait(false);
        try
        {
            await RereadSettingsAsync([.. edits.Where(edit => edit.Result is not null).Select(edit => edit.Entity)])
                .ConfigureAwait(false);
        }
        catch (ZooKeeperException e)
        {
            foreach (var edit in edits) edit.Refusal ??= e;
        }
    }

    private async Task<bool> StoreAsync(IReadOnlyCollection<ConfigEdit> edits)
    {
        var merged = edits.GroupBy(edit => edit.Entity).ToDictionary(same => same.Key, ConfigEdit.Merge);
        try
        {
            await ReadLatest(async client =>
            {
                // A Kafka broker exits at any of our feature levels.
                var writer = new ConfigWriter(client, mayShareNotifications: Features.Levels.Values.Any(l => l > 0));
                await writer.WriteAsync(merged.Values).ConfigureAwait(false);
                return true;
            }).ConfigureAwait(false);
        }
        catch (ZooKeeperException e)
        {
            foreach (var edit in merged.Values.Where(edit => !edit.IsDone)) edit.Refusal = e;
        }
        foreach (var edit in edits) (edit.IsDone, edit.Refusal) = (true, merged[edit.Entity].Refusal);
        return true;
    }

    /// <summary>Returns whether the settings of a topic or of this broker have changed.</summary>
    /// <param name="entities">Paths below <c>/config</c>, or null for all.</param>
    internal async Task<bool> RereadSettingsAsync(string[]? entities)
    {
        var byFolder = (entities ?? []).Distinct().ToLookup(entity => entity.Split('/') switch
        {
            ["topics" or "brokers", _] and [var folder, _] => folder,
            _ => EntityConfigs.Caches(entity) ? "entities" : null,
        });
        var readsAll = entities is null || byFolder.Contains(null);
        var topics = readsAll ? Configs.CachedTopics : byFolder["topics"].Select(entity => entity.Split('/')[1]);
        var hasChanged = (readsAll || byFolder.Contains("brokers")) && await Configs.ReadBroker().ConfigureAwait(false);
        hasChanged |= await Configs.ReadAgain(topics).ConfigureAwait(false);
        if (readsAll || byFolder.Contains("entities"))
            await Entities.RefreshAsync(readsAll ? null : byFolder["entities"]).ConfigureAwait(false);
        return hasChanged;
    }

    /// <summary>Runs the reads that a notification about changed settings has started.</summary>
    internal void RunReadOfSettings(Task reading) => Background.Run(_readOfSettings = reading);

    /// <summary>Waits until the broker has read every change of settings from before this call. A broker that can't
    /// reach the ensemble goes on with what it knows.</summary>
    internal async Task CatchUpWithSettingsAsync()
    {
        if (_session.Client is not { State: ClientState.Connected } client) return;
        await _clock.IsDoneWithin(CatchUpAsync(), CatchUpMs).ConfigureAwait(false);

        // Notifications arrive before the response to a later sync.
        async Task CatchUpAsync()
        {
            await _sync.CatchUpAsync(client).ConfigureAwait(false);
            await _readOfSettings.ConfigureAwait(false);
        }
    }
}
