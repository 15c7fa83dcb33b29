namespace Reference.Coordination;

public partial class Server
{
    /// <summary>Fires the watches that a transaction triggers, and returns the remaining watches. A client gets an
    /// event only if it has read permission on the event's znode. <c>s</c> is the state before the
    /// transaction.</summary>
    [Rule("COORD-WATCH-5")]
    protected virtual Watches FireWatches(ServerState s, Operation operation, Applied applied,
        ImmutableArray<Effect>.Builder effects)
    {
        if (s.Watches.Count == 0) return s.Watches;

        // A multi can delete a znode and recreate it with another ACL. The trees before and after the multi don't show
        // the ACLs in between, so this loop tracks them.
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
