using Reference.Checking;
using Reference.Replication.Controllers;

namespace Reference.Worlds.Nodes;

/// <summary>One transaction of the metadata store, with the znodes that it has changed.</summary>
internal sealed record StoreChange(MetadataStore Before, MetadataStore After, ImmutableArray<MetadataKey> Keys)
{
    /// <summary>Returns null if the store refuses the write.</summary>
    public static StoreChange? Of(
        MetadataStore store, long session, ImmutableArray<MetadataOperation> operations, out Wrote response)
    {
        (var after, response, var keys) = store.Write(session, operations);
        return response.Error == MetadataError.None ? new(store, after, keys) : null;
    }

    public static StoreChange OfExpiry(MetadataStore store, long session) => new(store, store.EndSession(session),
        [.. store.Entries.Where(entry => entry.Value.Owner == session).Select(entry => entry.Key)]);

    /// <summary>A changed znode fires its own watches, and if it is new or gone, those of its folder.</summary>
    public MetadataKey[] WatchedAs(MetadataKey key) =>
        MetadataStore.FolderOf(key) is { } folder && Before.Entries.ContainsKey(key) != After.Entries.ContainsKey(key)
            ? [key, folder]
            : [key];

    public Objection? Judge(ImmutableArray<string> checks, Func<string, Verdict>? explain = null) =>
        Objection.ToChange(Before, After, checks, MetadataStore.Invariants, MetadataStore.StepInvariants, explain);
}
