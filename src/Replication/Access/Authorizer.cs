using static Reference.Replication.Access.AclOperation;

namespace Reference.Replication.Access;

/// <param name="SuperUsers">The principals that may do everything (<c>super.users</c>).</param>
/// <param name="AllowEveryoneIfNoAclFound">Whether a resource without any ACL is open to all.</param>
internal sealed record AuthorizerSettings(ImmutableArray<string> SuperUsers, bool AllowEveryoneIfNoAclFound = false);

/// <summary>The client whose request is being authorized.</summary>
/// <param name="Principal">The client's authenticated principal.</param>
/// <param name="Host">Its IP address as Java writes it, such as <c>0:0:0:0:0:0:0:1</c>.</param>
/// <param name="ShortHost">The same address in short form, such as <c>::1</c>.</param>
internal readonly record struct Requester(string Principal, string Host, string ShortHost);

/// <summary>The authorizer's decision, with its cause.</summary>
internal enum AccessVerdict
{
    Allowed,

    /// <summary>Nobody has an ACL for the resource.</summary>
    NoAclFound,

    /// <summary>The resource has ACLs, but none allows this.</summary>
    NotAllowed,

    Denied,

    /// <summary>An ACL that applies to the resource can't be read.</summary>
    Damaged,
}

/// <summary>Decides who may do what, as a function of the ACLs.</summary>
internal class Authorizer(AuthorizerSettings settings)
{
    /// <summary>
    /// A character that no topic name contains. Appended to a prefix, it gives a sample name that matches the prefix
    /// but has no ACLs of its own.
    /// </summary>
    private const string AnyRest = "\0";

    [Rule("SEC-ACL-1")]
    public AccessVerdict Judge(AclTable acls, Requester who, AclOperation operation, ResourceType type, string name)
    {
        if (settings.SuperUsers.Contains(who.Principal)) return AccessVerdict.Allowed;
        var verdict = AccessVerdict.NoAclFound;
        foreach (var applying in ApplyingTo(acls, type, name))
        {
            if (Blocks(applying)) return AccessVerdict.Damaged;
            if (applying.Entries.IsEmpty) continue;
            if (Has(applying, who, operation, AclPermission.Deny)) return AccessVerdict.Denied;
            if (Has(applying, who, operation, AclPermission.Allow)) verdict = AccessVerdict.Allowed;
            else if (verdict == AccessVerdict.NoAclFound) verdict = AccessVerdict.NotAllowed;
        }
        var isOpen = verdict == AccessVerdict.NoAclFound && settings.AllowEveryoneIfNoAclFound;
        return isOpen ? AccessVerdict.Allowed : verdict;
    }

    /// <summary>
    /// Returns whether the client may perform the operation on at least one resource of this type, whether or not that
    /// resource exists.
    /// </summary>
    public bool AllowsSome(AclTable acls, Requester who, AclOperation operation, ResourceType type) => acls.Resources
        .Where(r => r.Resource.Type == type && Has(r, who, operation, AclPermission.Allow))
        .Select(r => r.Resource.Kind == PatternType.Prefixed ? r.Resource.Name + AnyRest : r.Resource.Name)
        .Prepend(AnyRest).Any(name => Judge(acls, who, operation, type, name) == AccessVerdict.Allowed);

    /// <summary>
    /// A fetch with a replica id needs ClusterAction, because a follower reads uncommitted records, and its fetch
    /// offset advances the high watermark.
    /// </summary>
    [Rule("SEC-ACL-7")]
    public virtual AccessVerdict JudgeFetcher(AclTable acls, Requester who, int replicaId) => replicaId < 0
        ? AccessVerdict.Allowed
        : Judge(acls, who, ClusterAction, ResourceType.Cluster, ResourcePattern.ClusterName);

    /// <summary>
    /// A produce request with a transactional batch needs Write on its transactional id. The batch's flag decides this,
    /// because a client could simply omit the id from its request.
    /// </summary>
    [Rule("SEC-ACL-8")]
    public virtual AccessVerdict JudgeProducer(AclTable acls, Requester who, string? id, bool hasTransactionalBatch) =>
        !hasTransactionalBatch ? AccessVerdict.Allowed
        : id is null ? AccessVerdict.NotAllowed
        : Judge(acls, who, Write, ResourceType.TransactionalId, id);

    [Rule("SEC-ACL-2")]
    protected virtual IEnumerable<ResourceAcls> ApplyingTo(AclTable acls, ResourceType type, string name) =>
        acls.OfPrefixes(type, name).Append(acls.Of(new(type, PatternType.Literal, name)))
            .Append(acls.Of(new(type, PatternType.Literal, ResourcePattern.Wildcard)));

    /// <summary>
    /// Returns whether an ACL entry applies to the requested operation. Allowing Read, Write, Delete or Alter implies
    /// Describe, and AlterConfigs implies DescribeConfigs. A Deny entry implies nothing.
    /// </summary>
    [Rule("SEC-ACL-3")]
    protected virtual bool Concerns(AclEntry entry, AclOperation asked) =>
        entry.Operation == asked || entry.Operation == All || (entry.Permission == AclPermission.Allow
            && (asked, entry.Operation) is (Describe, Read or Write or Delete or Alter)
                or (DescribeConfigs, AlterConfigs));

    /// <summary>An unreadable ACL znode blocks access, because it may have contained a Deny entry.</summary>
    [Rule("SEC-ACL-4")]
    protected virtual bool Blocks(ResourceAcls applying) => applying.IsDamaged;

    private bool Has(ResourceAcls applying, Requester who, AclOperation asked, AclPermission permission)
    {
        return IsIn(applying.EntriesOf(who.Principal)) || IsIn(applying.EntriesOf(AclEntry.Everyone));

        bool IsIn(ReadOnlySpan<AclEntry> entries)
        {
            foreach (var entry in entries)
                if (entry.Permission == permission && IsFrom(who, entry.Host) && Concerns(entry, asked)) return true;
            return false;
        }
    }

    private static bool IsFrom(Requester who, string host) => host == ResourcePattern.Wildcard
        || host.Equals(who.Host, StringComparison.OrdinalIgnoreCase)
        || host.Equals(who.ShortHost, StringComparison.OrdinalIgnoreCase);
}
