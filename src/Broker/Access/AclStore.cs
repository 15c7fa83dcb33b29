using Reference.Broker.Cluster;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Replication.Access;
using Operation = Reference.Clients.ZooKeeper.Operation;

namespace Reference.Broker.Access;

/// <summary>Carries out the reads and writes of <see cref="AclCache"/> and <see cref="AclEditor"/>. Each method throws
/// a <see cref="ZooKeeperException"/> if the ensemble can't be reached, or refuses.</summary>
internal sealed class AclStore(ZooKeeperClient client)
{
    private const int ReadsAtOnce = 1000;

    /// <summary>Beyond this many notes, it is faster to read all ACLs.</summary>
    private const int MaxNewNotes = 20_000;

    public async Task<NotesRead> ReadAsync(ReadNotes order, Action<WatchedEvent> watcher)
    {
        if (order.Syncs) await client.SyncAsync().ConfigureAwait(false);
        var now = await CountNotesAsync().ConfigureAwait(false);
        // A watch on the next note saves listing the others.
        foreach (var (kind, next) in CountsIn(now))
            if (await client.ExistsAsync(AclZnodes.NotePath(kind, next), watcher).ConfigureAwait(false) is not null)
                watcher(new(WatchedEventType.DataChanged, AclZnodes.NotesOf(kind)));
        if (order.After is not { } seen || seen.FoldersZxid != now.FoldersZxid
            || now.Literal - seen.Literal is < 0 or > MaxNewNotes
            || now.Prefixed - seen.Prefixed is < 0 or > MaxNewNotes)
            return new(now, [], IsComplete: false);

        var notes = CountsIn(seen).Zip(CountsIn(now)).SelectMany(
            both => Enumerable.Range(both.First.Count, both.Second.Count - both.First.Count),
            (both, number) => (both.First.Kind, number));
        var named = await EachAsync(notes, ReadNoteAsync).ConfigureAwait(false);
        return new(now, [.. named.OfType<ResourcePattern>()], IsComplete: !named.Contains(null));
    }

    public async Task<AclsRead> ReadAsync(ReadAcls order)
    {
        var resources = order.Resources?.AsEnumerable()
            ?? (await EachAsync(AclZnodes.Shelves, ListAsync).ConfigureAwait(false)).SelectMany(shelf => shelf);
        return new([.. (await EachAsync(resources, ReadZnodeAsync).ConfigureAwait(false)).Select(z => z.Acls)]);
    }

    public async Task<ZnodesRead> ReadAsync(ReadZnodes order)
    {
        await client.SyncAsync().ConfigureAwait(false);
        var fence = await StatOfAsync(AclZnodes.Fence).ConfigureAwait(false);
        return new(fence.Version, [.. await EachAsync(order.Resources, ReadZnodeAsync).ConfigureAwait(false)]);
    }

    public async Task<EditInput> WriteAsync(WriteZnodes order)
    {
        try
        {
            await client.MultiWithinLimitAsync(
            [
                new SetDataOperation(AclZnodes.Fence, Blob.None, order.Fence),
                .. order.Znodes.Select(OperationFor),
                .. order.Notes.Select(resource => new CreateOperation(
                    $"{AclZnodes.NotesOf(resource.Kind)}/{AclZnodes.NotePrefix}", AclZnodes.NoteAbout(resource),
                    CreateMode.PersistentSequential)),
            ]).ConfigureAwait(false);
            return new EditWritten();
        }
        catch (ZooKeeperException e) when (EnsembleTroubles.IsConnectionLost(e))
        {
            return new EditUnanswered();
        }
        catch (ZooKeeperException e)
            when (e.Error is ZooKeeperError.BadVersion or ZooKeeperError.NodeExists or ZooKeeperError.NoNode)
        {
            if (e.Error == ZooKeeperError.NoNode) await CreateFoldersAsync().ConfigureAwait(false);
            return new EditOvertaken();
        }
    }

    /// <summary>Counts the notes of both folders at one moment.</summary>
    public async Task<NoteCount> CountNotesAsync()
    {
        var (literal, prefixed) = (AclZnodes.NotesOf(PatternType.Literal), AclZnodes.NotesOf(PatternType.Prefixed));
        while (true)
        {
            var stats = await Task.WhenAll([.. new[] { literal, prefixed, literal }.Select(StatOfAsync)])
                .ConfigureAwait(false);
            if (stats is [var one, var other, var again] && one == again)
                return new(Creations(one), Creations(other), Math.Max(one.Czxid, other.Czxid),
                    Math.Max(one.Pzxid, other.Pzxid));
        }

        // The version of a folder's children counts creations and deletions, while notes are numbered by creations.
        static int Creations(Stat folder) => (int)(((long)folder.Cversion + folder.NumChildren) / 2);
    }

    /// <summary>Deletes the notes that were created before the given time.</summary>
    public async Task DeleteNotesAsync(long beforeMs)
    {
        foreach (var folder in AclZnodes.Kinds.Select(AclZnodes.NotesOf))
        {
            var names = await client.GetChildrenAsync(folder).ConfigureAwait(false);
            foreach (var path in names.Order(StringComparer.Ordinal).Select(name => $"{folder}/{name}"))
            {
                if (await client.ExistsAsync(path).ConfigureAwait(false) is not { } stat) continue;
                if (stat.CtimeMs >= beforeMs) break;
                await client.DeleteAsync(path).ConfigureAwait(false);
            }
        }
    }

    public async Task CreateFoldersAsync()
    {
        foreach (var path in AclZnodes.Folders)
        {
            try
            {
                if (await client.ExistsAsync(path).ConfigureAwait(false) is null)
                    await client.CreateAsync(path, Blob.None).ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NodeExists)
            {
                // Another broker was faster.
            }
        }
    }

    private static (PatternType Kind, int Count)[] CountsIn(NoteCount count) =>
        [(PatternType.Literal, count.Literal), (PatternType.Prefixed, count.Prefixed)];

    private static Operation OperationFor(AclZnode znode) => (AclZnodes.PathOf(znode.Acls.Resource), znode) switch
    {
        (var path, { Version: null }) => new CreateOperation(path, AclZnodes.DataOf(znode.Acls)),
        (var path, { Version: { } version, Acls.IsEmpty: true }) => new DeleteOperation(path, version),
        (var path, { Version: { } version }) => new SetDataOperation(path, AclZnodes.DataOf(znode.Acls), version),
    };

    private static async Task<List<TResult>> EachAsync<T, TResult>(IEnumerable<T> all, Func<T, Task<TResult>> read)
    {
        List<TResult> results = [];
        foreach (var chunk in all.Chunk(ReadsAtOnce))
            results.AddRange(await Task.WhenAll([.. chunk.Select(read)]).ConfigureAwait(false));
        return results;
    }

    private async Task<Stat> StatOfAsync(string folder)
    {
        while (true)
        {
            if (await client.ExistsAsync(folder).ConfigureAwait(false) is { } stat) return stat;
            await CreateFoldersAsync().ConfigureAwait(false);
        }
    }

    private async Task<IEnumerable<ResourcePattern>> ListAsync((ResourceType Type, PatternType Kind) shelf)
    {
        try
        {
            var names = await client.GetChildrenAsync(AclZnodes.FolderOf(shelf.Type, shelf.Kind)).ConfigureAwait(false);
            return names.Select(name => new ResourcePattern(shelf.Type, shelf.Kind, name));
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return [];
        }
    }

    private async Task<ResourcePattern?> ReadNoteAsync((PatternType Kind, int Number) note)
    {
        try
        {
            var (data, _) = await client.GetDataAsync(AclZnodes.NotePath(note.Kind, note.Number)).ConfigureAwait(false);
            return AclZnodes.NamedIn(note.Kind, data.Memory);
        }
        catch (ZooKeeperException e) when (e.Error is ZooKeeperError.NoNode or ZooKeeperError.NoAuth)
        {
            return null;
        }
    }

    private async Task<AclZnode> ReadZnodeAsync(ResourcePattern resource)
    {
        try
        {
            var (data, stat) = await client.GetDataAsync(AclZnodes.PathOf(resource)).ConfigureAwait(false);
            return new(AclZnodes.AclsIn(resource, data.Memory), stat.Version);
        }
        catch (ZooKeeperException e) when (e.Error is ZooKeeperError.NoNode or ZooKeeperError.NoAuth)
        {
            return new(e.Error == ZooKeeperError.NoNode ? new(resource, []) : AclZnodes.Damaged(resource), null);
        }
    }
}
