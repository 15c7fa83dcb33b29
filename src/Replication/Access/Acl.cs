namespace Reference.Replication.Access;

// The enums in this file use the numbers of Kafka's wire protocol, and the names in Kafka's ACL znodes.

internal enum ResourceType : sbyte { Topic = 2, Group, Cluster, TransactionalId, DelegationToken, User }

internal enum PatternType : sbyte { Literal = 3, Prefixed }

internal enum AclPermission : sbyte { Deny = 2, Allow }

internal enum AclOperation : sbyte
{
    All = 2,
    Read,
    Write,
    Create,
    Delete,
    Alter,
    Describe,
    ClusterAction,
    DescribeConfigs,
    AlterConfigs,
    IdempotentWrite,
    CreateTokens,
    DescribeTokens,
}

/// <summary>The resources to which ACLs apply: one name, or all names with a prefix. Each has one znode.</summary>
internal readonly partial record struct ResourcePattern(ResourceType Type, PatternType Kind, string Name)
    : IComparable<ResourcePattern>, IFingerprinted
{
    /// <summary>The only name of the resource <see cref="ResourceType.Cluster"/>.</summary>
    public const string ClusterName = "kafka-cluster";

    /// <summary>Matches every resource name in a literal pattern, and every host in an ACL entry.</summary>
    public const string Wildcard = "*";

    public bool Covers(string name) => Kind == PatternType.Prefixed
        ? name.StartsWith(Name, StringComparison.Ordinal)
        : Name == name || Name == Wildcard;

    public int CompareTo(ResourcePattern other) =>
        Type != other.Type ? Type - other.Type
        : Kind != other.Kind ? Kind - other.Kind
        : string.CompareOrdinal(Name, other.Name);

    public override string ToString() => Kind == PatternType.Prefixed ? $"{Type} prefix '{Name}'" : $"{Type} '{Name}'";
}

/// <summary>Allows or denies one operation to a principal, such as <c>User:alice</c>, from one address.</summary>
internal readonly partial record struct AclEntry(
    string Principal, string Host, AclOperation Operation, AclPermission Permission)
    : IComparable<AclEntry>, IFingerprinted
{
    public const string Everyone = "User:*";

    /// <summary>Returns whether a text has the form <c>type:name</c>.</summary>
    public static bool IsPrincipal(string text) => text.IndexOf(':', StringComparison.Ordinal) > 0;

    public int CompareTo(AclEntry other) =>
        Principal != other.Principal ? string.CompareOrdinal(Principal, other.Principal)
        : Host != other.Host ? string.CompareOrdinal(Host, other.Host)
        : Operation != other.Operation ? Operation - other.Operation
        : Permission - other.Permission;

    public override string ToString() => $"{Permission} {Operation} to {Principal} from {Host}";
}

internal readonly partial record struct Acl(ResourcePattern Resource, AclEntry Entry) : IFingerprinted
{
    public override string ToString() => $"{Entry} on {Resource}";
}
