using Step = Reference.Kernel.Step<Reference.Replication.Access.EditState, Reference.Replication.Access.EditEffect>;

namespace Reference.Replication.Access;

/// <summary>Writes one change of ACLs to the ensemble, while other brokers write theirs.</summary>
internal class AclEditor
{
    public static Step Begin(AclEdit edit) => Read(new(edit, Fence: -1, new([], []), IsInDoubt: false));

    public Step Take(EditState s, EditInput input) => input switch
    {
        ZnodesRead m => OnRead(s, m),
        EditWritten => new(s, [s.Result]),
        EditOvertaken => Read(s),
        EditUnanswered => Read(s with { IsInDoubt = true }),
        _ => throw new ArgumentOutOfRangeException(nameof(input), input, "unknown input"),
    };

    private static Step Read(EditState s) => new(s, [new ReadZnodes(s.Edit.Resources)]);

    private Step OnRead(EditState s, ZnodesRead m)
    {
        var whole = m.Znodes.Where(znode => !znode.Acls.IsDamaged).ToList();
        ImmutableArray<AclZnode> changed =
        [
            .. whole.Select(znode => (Old: znode, New: Apply(s.Edit, znode.Acls)))
                .Where(both => !both.New.Entries.SequenceEqual(both.Old.Acls.Entries))
                .Select(both => both.Old with { Acls = both.New }),
        ];
        if (MayHaveTakenEffect(s, m.Fence)) return new(s, [s.Result with { IsUnknown = !changed.IsEmpty }]);

        var result = new EditEnded([.. whole.SelectMany(z => z.Acls.Acls()).Where(acl => IsRemoved(s.Edit, acl))],
            [.. m.Znodes.Where(znode => znode.Acls.IsDamaged).Select(znode => znode.Acls.Resource)]);
        var next = s with { Fence = m.Fence, Result = result };
        return changed.IsEmpty ? new(next, [result]) : Write(next, changed);
    }

    /// <summary>An edit keeps every entry that its filters don't select.</summary>
    [Rule("SEC-ACL-14")]
    protected virtual ResourceAcls Apply(AclEdit edit, ResourceAcls old) => ResourceAcls.Of(old.Resource,
        old.Acls().Where(acl => !IsRemoved(edit, acl)).Concat(edit.Added.Where(acl => acl.Resource == old.Resource))
            .Select(acl => acl.Entry));

    /// <summary>The notes are part of the transaction. Otherwise a crash could hide a revocation from all
    /// brokers.</summary>
    [Rule("SEC-ACL-15")]
    protected virtual Step Write(EditState s, ImmutableArray<AclZnode> changed) =>
        new(s, [new WriteZnodes(FenceOf(s), changed, [.. changed.Select(znode => znode.Acls.Resource)])]);

    /// <summary>A znode's own version isn't enough, because it starts at 0 again when the znode is deleted and
    /// created.</summary>
    [Rule("SEC-ACL-16")]
    protected virtual int FenceOf(EditState s) => s.Fence;

    /// <summary>If the fence has moved after a write that got no response, that write may have moved it. Repeating it
    /// could then restore what somebody has revoked since.</summary>
    [Rule("SEC-ACL-17")]
    protected virtual bool MayHaveTakenEffect(EditState s, int fence) => s.IsInDoubt && fence != s.Fence;

    private static bool IsRemoved(AclEdit edit, Acl acl) => edit.Filters.Any(filter => filter.Selects(acl));
}
