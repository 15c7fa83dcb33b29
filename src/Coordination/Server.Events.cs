namespace Reference.Coordination;

public partial class Server
{
    /// <summary>Fires the watches that a transaction triggers, and returns the remaining watches. A client gets an
    /// event only if it may read the znode that the event names. The state is the one before the transaction.</summary>
    [Rule("COORD-WATCH-5")]
    protected virtual Watches FireWatches(ServerState s, Operation operation, Applied applied,
        ImmutableArray<Effect>.Builder effects)
    {
        if (s.Watches.Count == 0) return s.Watches;

        // A multi can delete a znode and create it anew with another ACL, so neither tree knows the ACLs in between.
        var (watches, created, step) = (s.Watches, ImmutableDictionary<string, AclList>.Empty, 0);
        foreach (var change in applied.Changes)
        {
            if (operation is Multi multi)
            {
                while (multi.Operations[step] is Check) step++;
                if (multi.Operations[step++] is Create create) created = created.SetItem(create.Path, create.Acl);
            }
            var first = effects.Count;
            watches = watches.Fire(change, effects);
            for (var i = effects.Count - 1; i >= first; i--)
            {
                var (connection, _, path) = (Notify)effects[i];
                var acl = created.GetValueOrDefault(path)
                    ?? (s.Committed.Tree.Find(path) ?? applied.State.Tree.Find(path))!.Acl;
                if (!Access.Allows(acl, Permissions.Read, s.Connections[connection].Identities)) effects.RemoveAt(i);
            }
        }
        return watches;
    }
}
