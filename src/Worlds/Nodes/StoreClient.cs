using Reference.Replication.Controllers;

namespace Reference.Worlds.Nodes;

/// <summary>What the metadata store keeps for a core's connection. The world decides when a request is served, and
/// when a response or an event arrives.</summary>
/// <param name="Session">The latest session, which may have ended, or 0.</param>
/// <param name="Watches">The znodes whose next change is reported.</param>
/// <param name="ReadSoFar">The first results of a read that has to be served again for its other znodes.</param>
internal readonly partial record struct StoreClient(
    long Session, ImmutableSortedSet<MetadataKey> Watches, ImmutableArray<MetadataEntry> ReadSoFar) : IFingerprinted
{
    public static StoreClient Of(long session) => new(session, [], []);

    /// <summary>Carries out a request. The events of its change must arrive before its response.</summary>
    public (StoreClient Client, StoreChange? Change, Input? Response) Serve(
        MetadataStore store, Effect request, bool readsOneByOne = false)
    {
        switch (request)
        {
            case Watch watch: return (this with { Watches = Watches.Union(watch.Keys) }, null, null);
            case List list: return (this, null, new Listed(list.Folder, store.List(list.Folder)));
            case Read read when readsOneByOne && ReadSoFar.Length + 1 < read.Keys.Length:
                return (this with { ReadSoFar = ReadSoFar.Add(store.Read(read.Keys[ReadSoFar.Length])) }, null, null);
            case Read read:
                var rest = read.Keys.Skip(ReadSoFar.Length).Select(store.Read);
                return (this with { ReadSoFar = [] }, null, new Found([.. ReadSoFar, .. rest]));
            case Write write: return (this, StoreChange.Of(store, Session, write.Operations, out var wrote), wrote);
            default: throw new InvalidOperationException($"the ensemble can't handle {request}");
        }
    }

    /// <summary>Fires the watches that a change concerns, each for the last time.</summary>
    public StoreClient Notice(StoreChange change, Action<Changed> send)
    {
        var watches = Watches;
        foreach (var key in change.Keys.SelectMany(change.WatchedAs).Distinct().Where(Watches.Contains))
        {
            watches = watches.Remove(key);
            send(new(key));
        }
        return this with { Watches = watches };
    }
}
