using Microsoft.Extensions.Logging;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Replication.Controllers;
using Blob = Reference.Coordination.Blob;
using CreateMode = Reference.Coordination.CreateMode;

namespace Reference.Broker.Cluster;

/// <summary>Sends ZooKeeper the reads and writes that a state machine requests. The results arrive in the same order as
/// the requests.</summary>
/// <param name="answer">Receives each result, with the generation number that the caller passed to
/// <see cref="Run"/>.</param>
/// <param name="changed">Called when a watched znode has changed.</param>
/// <param name="clock">The clock for the timestamps in znodes.</param>
/// <param name="log">Receives a line for each znode with unreadable data.</param>
public sealed class MetadataZnodes(Action<int, Input> answer, Action<MetadataKey> changed, IClock clock, ILogger log)
{
    // Even with the longest topic names, this many deletions fill only a third of ZooKeeper's largest transaction.
    private const int RemovalsPerWrite = 1000;

    private readonly MessageQueue<(ZooKeeperClient Client, int Generation, Effect Request)> _requests =
        new(int.MaxValue);
    private readonly MessageQueue<(int Generation, Task<Input?> Answer)> _answers = new(int.MaxValue);
    private readonly Dictionary<MetadataKey, Action<WatchedEvent>> _watchers = [];

    /// <summary>Keeps sending the queued requests to ZooKeeper until <see cref="Close"/> is called.</summary>
    public Task RunAsync() => Task.WhenAll([SendAllAsync(), AnswerAllAsync()]);

    /// <summary>Queues a read or write request to ZooKeeper. If the connection is lost before ZooKeeper responds, no
    /// result is reported.</summary>
    public void Run(ZooKeeperClient client, int generation, Effect request) =>
        _requests.Post((client, generation, request));

    /// <summary>Processes the requests that are already in the queue, and then stops.</summary>
    public void Close() => _requests.Close();

    private async Task SendAllAsync()
    {
        while (await _requests.DrainAsync().ConfigureAwait(false) is { } batch)
        {
            foreach (var (client, generation, request) in batch)
            {
                // A request for a lost connection has no result.
                if (client.State != ClientState.Connected) continue;
                if (request is Watch watch) Watch(client, watch.Keys);
                else _answers.Post((generation, await Issue(client, request).ConfigureAwait(false)));
            }
        }
        _answers.Close();
    }

    private async Task AnswerAllAsync()
    {
        while (await _answers.DrainAsync().ConfigureAwait(false) is { } batch)
        {
            foreach (var (generation, task) in batch)
                if (await task.ConfigureAwait(false) is { } input) answer(generation, input);
        }
    }

    private async ValueTask<Task<Input?>> Issue(ZooKeeperClient client, Effect request)
    {
        switch (request)
        {
            case Read read: return NullIfLost(ReadAll(client, read.Keys));
            case List list: return NullIfLost(ListAll(client, list.Folder));
            case Write write:
                try
                {
                    var operations = await Operations(client, write.Operations).ConfigureAwait(false);
                    return NullIfLost(WriteAll(client, operations));
                }
                catch (ZooKeeperException e) when (IsConnectionLost(e))
                {
                    return Task.FromResult<Input?>(null);
                }
            default:
                throw new ArgumentOutOfRangeException(nameof(request), request, "no effect for the metadata store");
        }
    }

    /// <summary>Waits for the result of a request. Returns null if the connection to ZooKeeper is lost before the
    /// result arrives.</summary>
    private static async Task<Input?> NullIfLost(Task<Input> task)
    {
        try
        {
            return await task.ConfigureAwait(false);
        }
        catch (ZooKeeperException e) when (IsConnectionLost(e))
        {
            return null;
        }
    }

    private static bool IsConnectionLost(ZooKeeperException e) =>
        e.Error is ZooKeeperError.ConnectionLoss or ZooKeeperError.SessionExpired or ZooKeeperError.SessionMoved;

    private void Watch(ZooKeeperClient client, ImmutableArray<MetadataKey> keys)
    {
        foreach (var key in keys)
        {
            if (!_watchers.TryGetValue(key, out var watcher)) _watchers[key] = watcher = _ => changed(key);
            _ = NullIfLost(key.IsFolder ? WatchFolder(client, key, watcher) : WatchEntry(client, key, watcher));
        }
    }

    private static async Task<Input> WatchFolder(
        ZooKeeperClient client, MetadataKey key, Action<WatchedEvent> watcher) =>
        new Listed(key, await client.GetChildrenAsync(key.Path, watcher).ConfigureAwait(false));

    private static async Task<Input> WatchEntry(ZooKeeperClient client, MetadataKey key, Action<WatchedEvent> watcher)
    {
        await client.ExistsAsync(key.Path, watcher).ConfigureAwait(false);
        return new Changed(key);
    }

    private static async Task<Input> ListAll(ZooKeeperClient client, MetadataKey folder)
    {
        try
        {
            return new Listed(folder, await client.GetChildrenAsync(folder.Path).ConfigureAwait(false));
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return new Listed(folder, []);
        }
    }

    private async Task<Input> ReadAll(ZooKeeperClient client, ImmutableArray<MetadataKey> keys)
    {
        var reads = new Task<MetadataEntry>[keys.Length];
        for (var i = 0; i < reads.Length; i++) reads[i] = ReadOne(client, keys[i]);
        return new Found([.. await Task.WhenAll(reads).ConfigureAwait(false)]);
    }

    private async Task<MetadataEntry> ReadOne(ZooKeeperClient client, MetadataKey key)
    {
        try
        {
            var (data, stat) = await client.GetDataAsync(key.Path).ConfigureAwait(false);
            if (Parse(key, data, stat.Version) is not { } value) return new(key, null);
            return new(key, new(value, stat.Version, stat.Czxid, stat.EphemeralOwner, stat.Mzxid));
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return new(key, null);
        }
    }

    /// <summary>Parses the data of a znode. Returns null for invalid data, so that the znode counts as
    /// missing.</summary>
    /// <remarks>An invalid controller epoch counts as the highest possible epoch instead. If it counted as missing,
    /// each broker would try again and again to create its znode.</remarks>
    private MetadataValue? Parse(MetadataKey key, Blob data, int version)
    {
        try
        {
            return ZnodeJson.Read(key, data.Memory, version);
        }
        catch (InvalidDataException) when (key == MetadataKey.ControllerEpoch)
        {
            return ControllerEpochZnode.Max;
        }
        catch (InvalidDataException e)
        {
            log.LogError("{Problem}. The controller treats this znode as missing", e.Message);
            return null;
        }
    }

    private static async Task<Input> WriteAll(ZooKeeperClient client,
        (ImmutableArray<Operation> Operations, ImmutableArray<int> Index) write)
    {
        try
        {
            return new Wrote(await Transact(client, write.Operations).ConfigureAwait(false));
        }
        catch (ZooKeeperMultiException e) when (ErrorOf(e.Error) is { } error)
        {
            return new Wrote(0, error, write.Index[e.FailedIndex]);
        }
    }

    /// <summary>Carries out all operations in one ZooKeeper transaction, and returns the transaction's zxid.</summary>
    /// <remarks>The zxid comes from a znode that the transaction has created or changed. Without such a znode, the
    /// result is 0.</remarks>
    private static async Task<long> Transact(ZooKeeperClient client, ImmutableArray<Operation> operations)
    {
        var multi = client.MultiAsync(operations);
        var made = operations.OfType<CreateOperation>().FirstOrDefault();
        var stat = made is null ? Task.FromResult<Reference.Coordination.Stat?>(null) : client.ExistsAsync(made.Path);
        var results = await multi.ConfigureAwait(false);
        return results.FirstOrDefault(r => r.Stat is not null)?.Stat?.Mzxid
            ?? (await stat.ConfigureAwait(false))?.Czxid
            ?? 0;
    }

    private static MetadataError? ErrorOf(ZooKeeperError error) => error switch
    {
        ZooKeeperError.NoNode or ZooKeeperError.NotEmpty => MetadataError.NoNode,
        ZooKeeperError.NodeExists => MetadataError.NodeExists,
        ZooKeeperError.BadVersion => MetadataError.BadVersion,
        _ => null,
    };

    /// <summary>Translates the metadata operations in <c>write</c> into one ZooKeeper transaction. One metadata
    /// operation can become several ZooKeeper operations. The second result maps each ZooKeeper operation back to its
    /// index in <c>write</c>.</summary>
    /// <remarks>This method also writes to ZooKeeper, outside the transaction. It creates the missing parents of
    /// partition states, and deletes most descendants of a large topic that is being removed.</remarks>
    private async ValueTask<(ImmutableArray<Operation>, ImmutableArray<int>)> Operations(ZooKeeperClient client,
        ImmutableArray<MetadataOperation> write)
    {
        var operations = ImmutableArray.CreateBuilder<Operation>(write.Length);
        var index = ImmutableArray.CreateBuilder<int>(write.Length);
        var topic = "";
        for (var i = 0; i < write.Length; i++)
        {
            switch (write[i])
            {
                case CheckVersion check:
                    operations.Add(new CheckOperation(check.Key.Path, check.Version));
                    break;
                case CreateEntry create:
                    if (create.Key.Kind == MetadataKind.Partition)
                        MakeFolders(client, create.Key, isFirst: create.Key.Name != topic);
                    topic = create.Key.Name;
                    var data = ZnodeJson.Write(create.Value, clock.WallMs);
                    operations.Add(new CreateOperation(create.Key.Path, Blob.Wrap(data.Length == 0 ? null : data),
                        create.Ephemeral ? CreateMode.Ephemeral : CreateMode.Persistent));
                    break;
                case SetEntry set:
                    operations.Add(new SetDataOperation(
                        set.Key.Path, Blob.Wrap(ZnodeJson.Write(set.Value, clock.WallMs)), set.Version));
                    break;
                case RemoveEntry remove:
                    if (remove.Key.Kind == MetadataKind.Topic)
                    {
                        var removals = RemoveBelow(client, remove.Key.Path, [.. operations.OfType<CheckOperation>()]);
                        operations.AddRange(await removals.ConfigureAwait(false));
                    }
                    operations.Add(new DeleteOperation(remove.Key.Path, remove.Version));
                    break;
            }
            while (index.Count < operations.Count) index.Add(i);
        }
        return (operations.ToImmutable(), index.ToImmutable());
    }

    /// <summary>Creates the missing parents of the znode that will store a partition's state.</summary>
    private static void MakeFolders(ZooKeeperClient client, MetadataKey partition, bool isFirst)
    {
        var folder = partition.Path[..partition.Path.LastIndexOf('/')];
        if (isFirst) Make(folder[..folder.LastIndexOf('/')]);
        Make(folder);

        void Make(string path) => _ = IgnoreExisting(client.CreateAsync(path, Blob.None));
    }

    private static async Task IgnoreExisting(Task<string> creation)
    {
        try
        {
            await creation.ConfigureAwait(false);
        }
        catch (ZooKeeperException e) when (
            e.Error is ZooKeeperError.NodeExists or ZooKeeperError.NoNode || IsConnectionLost(e))
        {
            // The znode exists already, or the write that needs it will fail and give the reason.
        }
    }

    /// <summary>Returns the operations that delete everything below a znode. The subtree can be too large for one
    /// ZooKeeper transaction. If so, this method first shrinks the subtree by deleting znodes in separate
    /// transactions.</summary>
    /// <param name="checks">The version checks that begin each of the separate transactions. They fail if another
    /// broker has become the controller.</param>
    private static async Task<ImmutableArray<DeleteOperation>> RemoveBelow(ZooKeeperClient client, string path,
        ImmutableArray<Operation> checks)
    {
        var below = await ListBelow(client, path).ConfigureAwait(false);
        while (below.Length > RemovalsPerWrite)
        {
            try
            {
                await client.MultiAsync([.. checks, .. below[..RemovalsPerWrite]]).ConfigureAwait(false);
                below = below[RemovalsPerWrite..];
            }
            catch (ZooKeeperMultiException e) when (e.FailedIndex < checks.Length)
            {
                return [];      // the main write will fail for the same reason
            }
            catch (ZooKeeperMultiException)
            {
                // another client also deletes these znodes
                below = await ListBelow(client, path).ConfigureAwait(false);
            }
        }
        return below;
    }

    /// <summary>Returns operations that delete all descendants of a znode. Each znode's children are deleted before the
    /// znode itself.</summary>
    private static async Task<ImmutableArray<DeleteOperation>> ListBelow(ZooKeeperClient client, string path)
    {
        try
        {
            var names = await client.GetChildrenAsync(path).ConfigureAwait(false);
            var below = await Task.WhenAll([.. names.Select(name => ListBelow(client, $"{path}/{name}"))])
                .ConfigureAwait(false);
            return [.. names.Zip(below).SelectMany(child => child.Second.Add(new($"{path}/{child.First}")))];
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return [];
        }
    }
}
