using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Replication.Controllers;
using Config = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace Reference.Broker.Cluster;

/// <summary>Caches and changes the settings of users, clients and addresses, which are their quotas and credentials,
/// and those of groups. An <em>entity</em> is a path below <c>/config</c>, such as <c>users/alice/clients/app</c>,
/// spelt as in <see cref="EntityNames"/>.</summary>
internal sealed class EntityConfigs(BrokerCluster cluster)
{
    private readonly object _gate = new();
    private ImmutableDictionary<string, Config> _current = [];
    private Task _latest = Task.CompletedTask;
    private bool _hasBegun = true;

    /// <summary>Raised after <see cref="Current"/> has changed, by one thread at a time.</summary>
    public event Action? Changed;

    /// <summary>The entities that have settings. One whose znode can't be read has none, so that nobody logs in with a
    /// credential that may have been deleted.</summary>
    public ImmutableDictionary<string, Config> Current => Volatile.Read(ref _current);

    /// <summary>Waits until <see cref="Current"/> has all changes from before the call.</summary>
    /// <remarks>Reads run one after the other. Otherwise a slow one could bring back a deleted credential.</remarks>
    public Task RefreshAsync()
    {
        lock (_gate)
        {
            if (_hasBegun) (_hasBegun, _latest) = (false, ReadAfterAsync(_latest));
            return _latest;
        }
    }

    /// <summary>Changes an entity's settings, and waits until this broker uses them.</summary>
    /// <param name="entity">The entity.</param>
    /// <param name="change">Returns the new settings, or null to leave them. It may be called again with newer
    /// settings, which after a lost connection can be its own result.</param>
    /// <exception cref="ZooKeeperException">The ensemble refuses the change.</exception>
    /// <exception cref="OperationCanceledException">The broker is closing.</exception>
    public async Task AlterAsync(string entity, Func<Config, Config?> change)
    {
        await cluster.ReadLatest(client => WriteAsync(client, entity, change)).ConfigureAwait(false);
        await RefreshAsync().ConfigureAwait(false);
    }

    /// <summary>Stores a change together with the notification for all brokers. Returns false if the function has left
    /// the settings as they are. As in Kafka, a znode with neither settings nor children is deleted.</summary>
    public static async Task<bool> WriteAsync(ZooKeeperClient client, string entity, Func<Config, Config?> change)
    {
        var isStored = await StoreAsync(client, entity, change).ConfigureAwait(false);
        if (entity.Split('/') is ["users", var user, "clients", _])
            await DeleteEmptyUserAsync(client, $"/config/users/{user}").ConfigureAwait(false);
        return isStored;
    }

    /// <remarks>A znode that is created again starts at version 0 again. So each deletion raises the version of the
    /// folder, such as <c>/config/users</c>, and each write depends on that version too.</remarks>
    [Rule("CTRL-CONFIG-6")]
    private static async Task<bool> StoreAsync(ZooKeeperClient client, string entity, Func<Config, Config?> change)
    {
        var (folder, path, hasChildren) = ($"/config/{entity.Split('/')[0]}", $"/config/{entity}", false);
        while (true)
        {
            var deletions = await VersionOfAsync(client, folder).ConfigureAwait(false);
            var (current, version) = await ConfigZnodes.ReadAsync(client, path).ConfigureAwait(false);
            if (change(current.Values) is not { } next) return false;
            if (version is null && next.IsEmpty) return true;
            var data = Blob.Wrap(ZnodeJson.Write(new TopicOverrides(next), 0));
            Clients.ZooKeeper.Operation[] store = version is not { } v ? [new CreateOperation(path, data)]
                : next.IsEmpty && !hasChildren
                    ? [new SetDataOperation(folder, Blob.None, deletions), new DeleteOperation(path, v)]
                    : [new CheckOperation(folder, deletions), new SetDataOperation(path, data, v)];
            try
            {
                await ConfigZnodes.StoreAsync(client, entity, store).ConfigureAwait(false);
                return true;
            }
            catch (ZooKeeperMultiException e) when (e.Error == ZooKeeperError.NotEmpty)
            {
                hasChildren = true;
            }
            catch (ZooKeeperMultiException e) when (e.Error == ZooKeeperError.NoNode)
            {
                await CreateFolderAsync(client, ConfigWatch.Path).ConfigureAwait(false);
                await CreateFolderAsync(client, path[..path.LastIndexOf('/')]).ConfigureAwait(false);
            }
            catch (ZooKeeperMultiException e) when (e.Error is ZooKeeperError.BadVersion or ZooKeeperError.NodeExists)
            {
                // another client has just changed the settings
            }
        }
    }

    [Rule("CTRL-CONFIG-6")]
    private static async Task DeleteEmptyUserAsync(ZooKeeperClient client, string path)
    {
        const string Users = "/config/users";
        try
        {
            if (await client.ExistsAsync($"{path}/clients").ConfigureAwait(false) is { } clients)
            {
                if (clients.NumChildren > 0) return;
                await client.DeleteAsync($"{path}/clients").ConfigureAwait(false);
            }
            var deletions = await VersionOfAsync(client, Users).ConfigureAwait(false);
            if (await ConfigZnodes.ReadAsync(client, path).ConfigureAwait(false) is ({ Values.IsEmpty: true }, { } v))
                await client.MultiAsync(new SetDataOperation(Users, Blob.None, deletions), new DeleteOperation(path, v))
                    .ConfigureAwait(false);
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.BadVersion)
        {
            await DeleteEmptyUserAsync(client, path).ConfigureAwait(false);
        }
        catch (ZooKeeperException e) when (EnsembleTroubles.IsDenial(e))
        {
            // Somebody else has just given the user a client, or deleted it.
        }
    }

    private static async Task<int> VersionOfAsync(ZooKeeperClient client, string folder) =>
        (await client.ExistsAsync(folder).ConfigureAwait(false))?.Version ?? 0;

    private static async Task CreateFolderAsync(ZooKeeperClient client, string folder)
    {
        var path = "";
        foreach (var name in folder.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            try
            {
                if (await client.ExistsAsync(path += $"/{name}").ConfigureAwait(false) is null)
                    await client.CreateAsync(path, Blob.None).ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NodeExists
                || (e.Error == ZooKeeperError.NoNode && path.StartsWith("/config/users/", StringComparison.Ordinal)))
            {
                // another client was faster, or has just deleted the empty user
            }
        }
    }

    private async Task ReadAfterAsync(Task earlier)
    {
        await Task.Yield();
        await Task.WhenAny([earlier]).ConfigureAwait(false);
        lock (_gate) _hasBegun = true;
        var found = await cluster.ReadLatest(client =>
            All(((string[])["users", "clients", "ips", GroupConfigs.Folder])
                .Select(folder => ReadFolderAsync(client, folder))))
            .ConfigureAwait(false);
        var before = Current;
        if (found.Length == before.Count
            && found.All(e => before.TryGetValue(e.Key, out var old) && old.SequenceEqual(e.Value))) return;
        Volatile.Write(ref _current, found.ToImmutableDictionary());
        Changed?.Invoke();
    }

    private async Task<KeyValuePair<string, Config>[]> ReadFolderAsync(ZooKeeperClient client, string folder)
    {
        try
        {
            var names = await client.GetChildrenAsync($"/config/{folder}").ConfigureAwait(false);
            return await All(names.Select(name => ReadAsync(client, $"{folder}/{name}"))).ConfigureAwait(false);
        }
        catch (ZooKeeperException e) when (EnsembleTroubles.IsDenial(e))
        {
            return Skip(folder, e);
        }
    }

    private async Task<KeyValuePair<string, Config>[]> ReadAsync(ZooKeeperClient client, string entity)
    {
        try
        {
            var (data, stat) = await client.GetDataAsync($"/config/{entity}").ConfigureAwait(false);
            var hasClients = stat.NumChildren > 0 && entity.Split('/') is ["users", _];
            var below = hasClients ? await ReadFolderAsync(client, $"{entity}/clients").ConfigureAwait(false) : [];
            return Parse(entity, data.Memory) is { IsEmpty: false } config ? [new(entity, config), .. below] : below;
        }
        catch (ZooKeeperException e) when (EnsembleTroubles.IsDenial(e))
        {
            return Skip(entity, e);
        }
    }

    private Config? Parse(string entity, ReadOnlyMemory<byte> data)
    {
        try
        {
            return data.IsEmpty ? null : ConfigZnodes.Parse(data).Values;
        }
        catch (InvalidDataException)
        {
            // The parser's message could quote a credential.
            cluster.Troubles.Log($"the broker ignores the znode /config/{entity}, which doesn't have this form: "
                + """{"version":1,"config":{"name":"value"}}""");
            return null;
        }
    }

    private KeyValuePair<string, Config>[] Skip(string entity, ZooKeeperException e)
    {
        if (e.Error != ZooKeeperError.NoNode)
            cluster.Troubles.Log($"the broker ignores the quotas and credentials in /config/{entity}: "
                + EnsembleTroubles.Explain(e));
        return [];
    }

    private static async Task<T[]> All<T>(IEnumerable<Task<T[]>> reads) =>
        [.. (await Task.WhenAll(reads.ToArray()).ConfigureAwait(false)).SelectMany(found => found)];
}
