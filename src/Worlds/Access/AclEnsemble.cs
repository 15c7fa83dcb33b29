using Reference.Replication.Access;

namespace Reference.Worlds.Access;

/// <summary>The znodes of the ACLs at one moment.</summary>
/// <param name="Acls">Their data.</param>
/// <param name="Versions">Their versions.</param>
/// <param name="Fence">The version of the fence.</param>
/// <param name="Notes">All notes that were ever created.</param>
internal sealed partial record AclEnsemble(AclTable Acls, ImmutableSortedDictionary<ResourcePattern, int> Versions,
    int Fence, ImmutableArray<ResourcePattern> Notes) : IFingerprinted
{
    public NoteCount Count => new(Notes.Length, 0, 0, Notes.Length);

    public static AclEnsemble Of(ImmutableArray<Acl> acls)
    {
        var table = AclTable.Empty.With(acls.GroupBy(acl => acl.Resource, acl => acl.Entry, ResourceAcls.Of));
        return new(table, table.Resources.ToImmutableSortedDictionary(r => r.Resource, _ => 0), 0, []);
    }

    public AclZnode Read(ResourcePattern resource) =>
        new(Acls.Of(resource), Versions.TryGetValue(resource, out var version) ? version : null);

    /// <summary>Returns null if a version isn't the expected one.</summary>
    public AclEnsemble? After(WriteZnodes write)
    {
        if (write.Fence >= 0 && write.Fence != Fence) return null;
        if (write.Znodes.Any(znode => znode.Version != Read(znode.Acls.Resource).Version)) return null;
        var versions = write.Znodes.Aggregate(Versions, (all, znode) => znode.Acls.IsEmpty
            ? all.Remove(znode.Acls.Resource)
            : all.SetItem(znode.Acls.Resource, znode.Version + 1 ?? 0));
        return new(Acls.With(write.Znodes.Select(z => z.Acls)), versions, Fence + 1, Notes.AddRange(write.Notes));
    }
}
