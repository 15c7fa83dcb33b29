using Reference.Checking;
using Reference.Replication.Access;

namespace Reference.Worlds.Access;

/// <param name="First">The ACLs at the start.</param>
/// <param name="Scripts">The edits that each writer makes, one after the other.</param>
/// <param name="Faults">The number of faults in one run.</param>
internal sealed record AclSetup(ImmutableArray<Acl> First, ImmutableArray<ImmutableArray<AclEdit>> Scripts, int Faults)
{
    public const string Alice = "User:alice", TransactionalId = "x";

    private static readonly ResourcePattern Topic = new(ResourceType.Topic, PatternType.Literal, "t"),
        Prefix = Topic with { Kind = PatternType.Prefixed };

    private static readonly Acl BobReads = Reads("User:bob", Topic), CarolReads = Reads("User:carol", Topic),
        AllRead = Reads(AclEntry.Everyone, Topic), NotAlice = Reads(Alice, Prefix, AclPermission.Deny);

    /// <summary>One writer denies Alice and then allows everyone. The other empties the topic's znode, and creates it
    /// again.</summary>
    public static AclSetup TwoWriters(int faults) => new([BobReads],
        [[Add(NotAlice), Add(AllRead), Remove(Topic, AclEntry.Everyone)], [Remove(Topic), Add(CarolReads)]], faults);

    public static AclSetup OneWriter => new([BobReads], [[Add(NotAlice), Add(AllRead), Remove(Topic, "User:bob")]], 2);

    /// <summary>Alice, who may describe the cluster, sends requests, and gets the right to a transactional id
    /// meanwhile.</summary>
    public static AclSetup Requests =>
        new([OfAlice(AclOperation.Describe, ResourceType.Cluster, ResourcePattern.ClusterName)], [[Add(ToTransact)]], 0)
        {
            HasClient = true,
        };

    public static Acl ToFollow =>
        OfAlice(AclOperation.ClusterAction, ResourceType.Cluster, ResourcePattern.ClusterName);

    public static Acl ToTransact => OfAlice(AclOperation.Write, ResourceType.TransactionalId, TransactionalId);

    public bool HasClient { get; init; }

    public ImmutableArray<string> CheckedIds { get; init; } = [];

    public bool Narrates { get; init; }

    /// <summary>All patterns that ever have ACLs.</summary>
    public ImmutableSortedSet<ResourcePattern> Resources { get; } =
        [.. First.Select(acl => acl.Resource), .. Scripts.SelectMany(script => script.SelectMany(e => e.Resources))];

    public override string ToString() => $"a broker follows the ACLs: {Words.Count(Scripts.Length, "writer")}, "
        + $"{Words.Count(Scripts.Sum(script => script.Length), "edit")}, "
        + (HasClient ? "a client that asks for more than it may" : $"at most {Words.Count(Faults, "fault")}");

    private static Acl Reads(string principal, ResourcePattern resource, AclPermission permission = AclPermission.Allow)
        => new(resource, new(principal, ResourcePattern.Wildcard, AclOperation.Read, permission));

    private static Acl OfAlice(AclOperation operation, ResourceType type, string name) =>
        new(new(type, PatternType.Literal, name), new(Alice, ResourcePattern.Wildcard, operation, AclPermission.Allow));

    private static AclEdit Add(Acl acl) => new([acl.Resource], [acl], []);

    private static AclEdit Remove(ResourcePattern resource, string? principal = null) =>
        new([resource], [], [new() { Kind = resource.Kind, Name = resource.Name, Principal = principal }]);
}
