using Microsoft.Extensions.Logging;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Replication.Controllers;
using static Reference.Broker.Cluster.EnsembleTroubles;
using Blob = Reference.Coordination.Blob;
using CreateMode = Reference.Coordination.CreateMode;

namespace Reference.Broker.Cluster;

/// <summary>Sends ZooKeeper the reads and writes that a state machine requests. The results arrive in the same order as
/// the requests.</summary>
/// <param name="answer">Receives each result, with the generation number that the caller passed to
/// <see cref="Run"/>.</param>
/// <param name="changed">Called when a watched znode has changed.</param>
/// <param name="clock">The clock for the timestamps in znodes.</param>
/// <param name="log">Receives a line for each denied request, and for each znode with unreadable data.</param>
public sealed partial class MetadataZnodes(
    Action<int, Input> answer, Action<MetadataKey> changed, IClock clock, ILogger log)
{
    // Even with the longest topic names, this many deletions fill only a third of ZooKeeper's largest transaction.
    private const int RemovalsPerWrite = 1000;

    // Thousands of operations at once would make the ensemble keep other clients waiting, even for their pings.
    private const int OperationsAhead = 1000;

    private const int FoldersWorthTransaction = 32, TopicsListedAhead = 100;

    private readonly MessageQueue<(ZooKeeperClient Client, int Generation, Effect Request)> _requests =
        new(int.MaxValue);
    private readonly MessageQueue<(int Generation, Task<Input?> Answer)> _answers = new(int.MaxValue);
    private readonly Dictionary<string, Task<ILookup<string, DeleteOperation>>> _listings = [];

    internal EnsembleTroubles Troubles { get; } = new(clock, log);

    /// <summary>What the requests are for, in the words of a report to the operator.</summary>
    internal string Purpose { get; set; } = "use the ensemble";

    /// <summary>Keeps sending the queued requests to ZooKeeper until <see cref="Close"/> is called. The task fails as
    /// soon as one of its parts fails.</summary>
    public async Task RunAsync()
    {
        using var ended = new CancellationTokenSource();
        Task[] both = [SendAllAsync(), AnswerAllAsync()];
        var first = await Task.WhenAny([.. both, _watches.RunAsync(ended.Token)]).ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
        await first.ConfigureAwait(false);
        await Task.WhenAll(both).ConfigureAwait(false);
    }

    /// <summary>Queues a read or write request to ZooKeeper. If the connection is lost before ZooKeeper responds, no
    /// result is reported.</summary>
    public void Run(ZooKeeperClient client, int generation, Effect request) =>
        _requests.Post((client, generation, request));

    /// <summary>Processes the requests that are already in the queue, and then stops.</summary>
    public void Close()
    {
        _requests.Close();
        _rereads.Dispose();
    }

    private async Task SendAllAsync()
    {
        var (ahead, operations) = (new Queue<(Task Answer, int Operations)>(), 0);
        while (await _requests.DrainAsync().ConfigureAwait(false) is { } batch)
        {
            for (var at = 0; at < batch.Count; at++)
            {
                var (client, generation, request) = batch[at];
                while (ahead.TryPeek(out var oldest) && (oldest.Answer.IsCompleted || operations > OperationsAhead))
                {
                    if (!oldest.Answer.IsCompleted) await Task.WhenAny([oldest.Answer]).ConfigureAwait(false);
                    operations -= ahead.Dequeue().Operations;
                }
                // A request for a lost connection has no result.
                if (client.State != ClientState.Connected)
                {
                    _listings.Clear();
                    continue;
                }
                if (_listings.Count == 0)
                    ListAhead(client, batch.Skip(at).TakeWhile(r => r.Generation == generation).Select(r => r.Request));
                var result = await Issue(client, request).ConfigureAwait(false);
                _answers.Post((generation, OutcomeOf(result, request)));
                if (request is not Write write) continue;
                ahead.Enqueue((result, write.Operations.Length));
                operations += write.Operations.Length;
            }
        }
        _answers.Close();
    }

    /// <summary>Lists the znodes of the topics that the next writes remove, so that they share the round trips.
    /// </summary>
    private void ListAhead(ZooKeeperClient client, IEnumerable<Effect> next)
    {
        string[] paths = [.. next.Take(TopicsListedAhead).Select(RemovedBy).TakeWhile(path => path is not null)!];
        var listing = ListBelow(client, paths);
        foreach (var path in paths) _listings[path] = listing;

        static string? RemovedBy(Effect request) =>
            request is Write { Operations: [_, RemoveEntry { Key.Kind: MetadataKind.Topic } removal, ..] }
                ? removal.Key.Path
                : null;
    }

    private async Task AnswerAllAsync()
    {
        while (await _answers.DrainAsync().ConfigureAwait(false) is { } batch)
        {
            foreach (var (generation, task) in batch)
                if (await task.ConfigureAwait(false) is { } input) answer(generation, input);
        }
    }

    /// <summary>Sends a request. The outer task completes when the next request may follow, and the inner one when the
    /// result has arrived.</summary>
    private async ValueTask<Task<Input?>> Issue(ZooKeeperClient client, Effect request)
    {
        switch (request)
        {
            case Watch watch: return WatchAll(client, watch.Keys);
            case Read read: return await BeginReading(client, read.Keys).ConfigureAwait(false);
            case List list: return ListAll(client, list.Folder);
            case Write write:
                try
                {
                    List<Task> parents = [];
                    var operations = await Operations(client, write.Operations, parents).ConfigureAwait(false);
                    return WriteAll(client, write, operations, parents);
                }
                catch (ZooKeeperException e)
                {
                    return Task.FromException<Input?>(e);
                }
            default:
                throw new ArgumentOutOfRangeException(nameof(request), request, "no effect for the metadata store");
        }
    }

    /// <summary>Waits for the result of a request. Returns null if the request has no result, or if the connection to
    /// ZooKeeper is lost before the result arrives.</summary>
    [Rule("CTRL-STORE-2")]
    private async Task<Input?> OutcomeOf(Task<Input?> result, Effect request)
    {
        try
        {
            return await result.ConfigureAwait(false);
        }
        catch (ZooKeeperException e) when (IsConnectionLost(e))
        {
            return null;
        }
        catch (Exception e) when (IsDenial(e))
        {
            Troubles.Report(Purpose, e);
            return new Denied(request is Write, Explain(e));
        }
    }

    /// <summary>Sends the transaction that <see cref="Operations"/> has made of a write, and reports its result.
    /// <paramref name="parents"/> are the creations of znodes that the transaction needs.</summary>
    private static async Task<Input?> WriteAll(ZooKeeperClient client, Write write,
        (ImmutableArray<Operation> Operations, ImmutableArray<int> Index) sent, List<Task> parents)
    {
        try
        {
            var transaction = write.Operations is [CheckVersion, RemoveEntry { Key.Kind: MetadataKind.IsrChange }, ..]
                ? RemoveNotifications(client, sent.Operations)
                : Transact(client, sent.Operations);
            await Task.WhenAll([.. parents]).ConfigureAwait(false);
            return new Wrote(await transaction.ConfigureAwait(false));
        }
        catch (ZooKeeperMultiException e) when (ErrorOf(e.Error) is { } error)
        {
            var index = sent.Index[e.FailedIndex];
            // Someone has removed one of the folders that every broker needs. Trying again wouldn't help.
            if (error == MetadataError.NoNode
                && write.Operations[index] is CreateEntry { Key.Kind: not MetadataKind.Partition })
                throw;
            return new Wrote(0, error, index);
        }
    }

    /// <summary>Carries out all operations in one ZooKeeper transaction, and returns the transaction's zxid.</summary>
    /// <remarks>The zxid comes from a znode that the transaction has created or changed. Without such a znode, the
    /// result is 0.</remarks>
    private static async Task<long> Transact(ZooKeeperClient client, ImmutableArray<Operation> operations)
    {
        var multi = client.MultiWithinLimitAsync(operations);
        var made = operations.OfType<CreateOperation>().FirstOrDefault();
        var stat = made is null ? Task.FromResult<Reference.Coordination.Stat?>(null) : client.ExistsAsync(made.Path);
        var results = await multi.ConfigureAwait(false);
        return results.FirstOrDefault(r => r.Stat is not null)?.Stat?.Mzxid
            ?? (await stat.ConfigureAwait(false))?.Czxid
            ?? 0;
    }

    /// <summary>Deletes notifications, after the check that comes first in <paramref name="operations"/>. They needn't
    /// go together, so an ensemble with a low <c>jute.maxbuffer</c> gets them one by one.</summary>
    [Rule("CTRL-STORE-3")]
    private static async Task<long> RemoveNotifications(ZooKeeperClient client, ImmutableArray<Operation> operations)
    {
        try
        {
            await client.MultiWithinLimitAsync(operations).ConfigureAwait(false);
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.TooLarge)
        {
            await Task.WhenAll([.. operations.Skip(1).Select(removal => client.MultiAsync(operations[0], removal))])
                .ConfigureAwait(false);
        }
        return 0;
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
        ImmutableArray<MetadataOperation> write, List<Task> parents)
    {
        var operations = ImmutableArray.CreateBuilder<Operation>(write.Length);
        var index = ImmutableArray.CreateBuilder<int>(write.Length);
        await MakeParents(client, write, parents).ConfigureAwait(false);
        for (var i = 0; i < write.Length; i++)
        {
            switch (write[i])
            {
                case CheckVersion check:
                    operations.Add(new CheckOperation(check.Key.Path, check.Version));
                    break;
                case CreateEntry create:
                    var data = ZnodeJson.Write(
                        create.Value is BrokerRegistration own ? own with { TimestampMs = clock.WallMs } : create.Value,
                        clock.WallMs);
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
                        // The new version makes leaders' writes fail that are still on their way (CTRL-ID-2).
                        operations.Add(new SetDataOperation(MetadataKey.Topics.Path, Blob.None, -1));
                    }
                    operations.Add(new DeleteOperation(remove.Key.Path, remove.Version));
                    break;
            }
            while (index.Count < operations.Count) index.Add(i);
        }
        return (operations.ToImmutable(), index.ToImmutable());
    }

    /// <summary>Creates the missing parents of partitions' states and of missed deletions. Many go into one
    /// transaction, and are created one by one only if some of them exist.</summary>
    /// <param name="client">The client.</param>
    /// <param name="write">The operations that may need parents.</param>
    /// <param name="parents">Receives the creations that are still in flight.</param>
    private static async ValueTask MakeParents(ZooKeeperClient client, ImmutableArray<MetadataOperation> write,
        List<Task> parents)
    {
        string[] folders = [.. write.OfType<CreateEntry>()
            .Where(create => create.Key.Kind is MetadataKind.Partition or MetadataKind.MissedDeletion)
            .Select(create => ParentOf(create.Key.Path))];
        parents.AddRange(folders.Select(ParentOf).Distinct().Select(Make));
        if (folders.Length >= FoldersWorthTransaction)
        {
            try
            {
                await client.MultiWithinLimitAsync([.. folders.Select(path => new CreateOperation(path, Blob.None))])
                    .ConfigureAwait(false);
                return;
            }
            catch (ZooKeeperException e) when (!IsConnectionLost(e))
            {
                // The single creations tell whether this matters.
            }
        }
        parents.AddRange(folders.Select(Make));

        Task Make(string path) => IgnoreExisting(client.CreateAsync(path, Blob.None));

        static string ParentOf(string path) => path[..path.LastIndexOf('/')];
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
    private async Task<ImmutableArray<DeleteOperation>> RemoveBelow(ZooKeeperClient client, string path,
        ImmutableArray<Operation> checks)
    {
        var listing = _listings.Remove(path, out var begun) ? begun : ListBelow(client, path);
        ImmutableArray<DeleteOperation> below = [.. (await listing.ConfigureAwait(false))[path]];
        while (below.Length > RemovalsPerWrite)
        {
            try
            {
                await client.MultiWithinLimitAsync([.. checks, .. below[..RemovalsPerWrite]]).ConfigureAwait(false);
                below = below[RemovalsPerWrite..];
            }
            catch (ZooKeeperMultiException e) when (e.FailedIndex < checks.Length)
            {
                return [];      // the main write will fail for the same reason
            }
            catch (ZooKeeperMultiException e) when (ErrorOf(e.Error) is not null)
            {
                // another client also deletes these znodes
                below = [.. (await ListBelow(client, path).ConfigureAwait(false))[path]];
            }
        }
        return below;
    }

    /// <summary>Returns for each of some znodes the operations that delete its descendants, children first.</summary>
    private static async Task<ILookup<string, DeleteOperation>> ListBelow(ZooKeeperClient client, params string[] roots)
    {
        List<(string Root, string Path)> found = [], level = [.. roots.Distinct().Select(root => (root, root))];
        for (; level.Count > 0; found.AddRange(level))
        {
            var names = await level.InChunksAsync(znode => ChildrenOf(znode.Path)).ConfigureAwait(false);
            level = [.. level.SelectMany((znode, i) => names[i].Select(name => (znode.Root, $"{znode.Path}/{name}")))];
        }
        found.Reverse();
        return found.ToLookup(znode => znode.Root, znode => new DeleteOperation(znode.Path));

        async Task<IEnumerable<string>> ChildrenOf(string path)
        {
            try
            {
                return await client.GetChildrenAsync(path).ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
            {
                return [];
            }
        }
    }
}
