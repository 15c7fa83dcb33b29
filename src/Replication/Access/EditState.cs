namespace Reference.Replication.Access;

/// <summary>A change of ACLs, which takes effect as a whole.</summary>
/// <param name="Resources">The patterns whose znodes it may change.</param>
/// <param name="Added">The ACLs to add.</param>
/// <param name="Filters">They select the ACLs to remove.</param>
internal sealed partial record AclEdit(
    ImmutableArray<ResourcePattern> Resources, ImmutableArray<Acl> Added, ImmutableArray<AclFilter> Filters)
    : IFingerprinted;

/// <summary>The data of a pattern's znode, and its version. That is null if the znode doesn't exist.</summary>
internal readonly partial record struct AclZnode(ResourceAcls Acls, int? Version) : IFingerprinted;

/// <param name="Edit">The edit that is under way.</param>
/// <param name="Fence">The version of the fence on which the last write depends. Each write raises it.</param>
/// <param name="Result">What the last write does if it succeeds.</param>
/// <param name="IsInDoubt">Whether a write got no response, so that it may have taken effect.</param>
internal sealed partial record EditState(AclEdit Edit, int Fence, EditEnded Result, bool IsInDoubt) : IFingerprinted;

internal abstract record EditInput;

/// <summary>The fence was read before the znodes.</summary>
internal sealed record ZnodesRead(int Fence, ImmutableArray<AclZnode> Znodes) : EditInput;

internal sealed record EditWritten : EditInput;

/// <summary>A version has changed, so nothing was written.</summary>
internal sealed record EditOvertaken : EditInput;

internal sealed record EditUnanswered : EditInput;

internal abstract partial record EditEffect : IFingerprinted;

/// <summary>The host syncs, reads the fence and these znodes, and reports <see cref="ZnodesRead"/>.</summary>
internal sealed partial record ReadZnodes(ImmutableArray<ResourcePattern> Resources) : EditEffect;

/// <summary>The host sends one transaction, and reports <see cref="EditWritten"/>, <see cref="EditOvertaken"/> or
/// <see cref="EditUnanswered"/>.</summary>
/// <param name="Fence">The version that the fence must have, or −1 for any.</param>
/// <param name="Znodes">The new data of znodes, with the versions that they must have. Empty ones are deleted.</param>
/// <param name="Notes">The patterns for which to create a note.</param>
internal sealed partial record WriteZnodes(
    int Fence, ImmutableArray<AclZnode> Znodes, ImmutableArray<ResourcePattern> Notes) : EditEffect;

/// <summary>The host responds to the client.</summary>
/// <param name="Removed">The ACLs that the filters have removed.</param>
/// <param name="Damaged">The patterns that were left alone, because their znodes can't be read.</param>
/// <param name="IsUnknown">Whether it is unknown if the edit has taken effect.</param>
internal sealed partial record EditEnded(
    ImmutableArray<Acl> Removed, ImmutableArray<ResourcePattern> Damaged, bool IsUnknown = false) : EditEffect;
