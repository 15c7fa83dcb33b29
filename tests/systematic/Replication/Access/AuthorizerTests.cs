using Reference.Replication.Access;
using static Reference.Replication.Access.AccessVerdict;
using static Reference.Replication.Access.AclOperation;
using static Reference.Replication.Access.AclPermission;

namespace Reference.Systematic.Replication.Access;

public class AuthorizerTests
{
    private const string Alice = "User:alice", Bob = "User:bob";

    private static readonly Authorizer Closed = new(new(["User:root"])), Open = new(new([], true));
    private static readonly ResourcePattern Orders = new(ResourceType.Topic, PatternType.Literal, "orders"),
        Prefix = new(ResourceType.Topic, PatternType.Prefixed, "or");

    [Theory, InlineData(Alice, true), InlineData("U:a:b", true), InlineData(":a", false), InlineData("a", false)]
    public void A_principal_is_valid_only_in_the_form_type_colon_name(string text, bool isPrincipal) =>
        Assert.Equal(isPrincipal, AclEntry.IsPrincipal(text));

    [Fact, Trait("Rule", "SEC-ACL-1")]
    public void A_Deny_ACL_overrides_an_Allow_ACL_but_does_not_apply_to_a_super_user()
    {
        var acls = Table(On(Orders, Alice, Read, Allow), On(Prefix, AclEntry.Everyone, All, Deny));

        Assert.Equal(Denied, Judge(Closed, acls, Alice, Read));
        Assert.Equal(Allowed, Judge(Closed, acls, "User:root", Read));
    }

    [Fact, Trait("Rule", "SEC-ACL-1")]
    public void The_setting_allow_everyone_if_no_acl_found_applies_only_to_resources_without_any_ACL()
    {
        Assert.Equal(NoAclFound, Judge(Closed, AclTable.Empty, Alice, Read));
        Assert.Equal(Allowed, Judge(Open, AclTable.Empty, Alice, Read));
        Assert.Equal(NotAllowed, Judge(Open, Table(On(Prefix, Bob, Write, Deny)), Alice, Read));
    }

    [Fact, Trait("Rule", "SEC-ACL-3")]
    public void An_Allow_ACL_implies_Describe_but_a_Deny_ACL_does_not()
    {
        var acls = Table(On(Orders, Alice, Write, Allow), On(Orders, Alice, Read, Deny));

        Assert.Equal(Allowed, Judge(Closed, acls, Alice, Describe));
        Assert.Equal(NotAllowed, Judge(Closed, acls, Alice, DescribeConfigs));
    }

    [Theory, Trait("Rule", "SEC-ACL-2")]
    [InlineData("0:0:0:0:0:0:0:A", Allowed), InlineData("::a", Allowed), InlineData("::b", NotAllowed)]
    public void An_IPv6_address_matches_in_both_spellings(string host, object verdict)
    {
        var acls = Table(new Acl(Orders, new(Alice, host, Read, Allow)));

        Assert.Equal(verdict, Closed.Judge(acls, new(Alice, "0:0:0:0:0:0:0:a", "::a"), Read, Orders.Type, "orders"));
    }

    [Fact, Trait("Rule", "SEC-ACL-4")]
    public void An_unreadable_ACL_znode_denies_access_only_to_its_own_resources()
    {
        var acls = Table(On(Orders, Alice, Read, Allow)).With([new(Prefix, [], IsDamaged: true)]);

        Assert.Equal(Damaged, Judge(Open, acls, Alice, Read));
        Assert.Equal(Allowed, Judge(Open, acls, Alice, Read, "other"));
        Assert.Equal(Allowed, Judge(Closed, acls, "User:root", Read));
    }

    [Fact]
    public void An_Allow_ACL_covered_by_a_prefixed_Deny_does_not_count_as_access_to_any_topic()
    {
        var acls = Table(On(Orders, Alice, Write, Allow), On(Prefix, Alice, Write, Deny), On(Prefix, Bob, Write, Allow),
            On(Orders with { Name = "or" }, Bob, Write, Deny));

        Assert.False(Closed.AllowsSome(acls, Who(Alice), Write, ResourceType.Topic));
        Assert.True(Closed.AllowsSome(acls, Who(Bob), Write, ResourceType.Topic));
        Assert.True(Open.AllowsSome(acls, Who(Alice), Write, ResourceType.Topic));
    }

    /// <summary>The resource names use only the letters a and b, so that many are prefixes of each other.</summary>
    [Fact, Trait("Rule", "SEC-ACL-1"), Trait("Rule", "SEC-ACL-2"), Trait("Rule", "SEC-ACL-3")]
    public void The_authorizers_binary_search_agrees_with_a_linear_scan_of_all_ACLs()
    {
        var random = new Random(1);
        ResourceType[] types = [ResourceType.Topic, ResourceType.Group];
        var operations = Enum.GetValues<AclOperation>();
        HashSet<AccessVerdict> seen = [];
        for (var round = 0; round < 300; round++)
        {
            Acl[] all = [.. Enumerable.Range(0, random.Next(60)).Select(_ => new Acl(
                new(Any(types), Any(PatternType.Literal, PatternType.Prefixed), random.Next(30) == 0 ? "*" : Word()),
                new(Any(Alice, Bob, "User:al", AclEntry.Everyone), Any("*", "10.0.0.1", "10.0.0.2"), Any(operations),
                    Any(Allow, Allow, Deny))))];
            var acls = Table(all);
            for (var question = 0; question < 200; question++)
            {
                var (who, operation, type, name) = (Who(Any(Alice, Bob)), Any(operations[1..]), Any(types), Word());
                var verdict = Closed.Judge(acls, who, operation, type, name);
                Assert.Equal(Scan(all, who, operation, type, name), verdict);
                seen.Add(verdict);
            }
        }
        Assert.Equal([Allowed, NoAclFound, NotAllowed, Denied], seen.Order());

        T Any<T>(params T[] choices) => choices[random.Next(choices.Length)];

        string Word() => random.GetString("ab", random.Next(1, 6));
    }

    private static AccessVerdict Scan(Acl[] all, Requester who, AclOperation asked, ResourceType type, string name)
    {
        var applying = all.Where(acl => acl.Resource.Type == type && (acl.Resource.Kind == PatternType.Prefixed
            ? name.StartsWith(acl.Resource.Name, StringComparison.Ordinal)
            : acl.Resource.Name == name || acl.Resource.Name == "*")).Select(acl => acl.Entry).ToList();
        var mine = applying.Where(e => e.Principal == who.Principal || e.Principal == "User:*")
            .Where(e => e.Host == who.Host || e.Host == "*").ToLookup(e => e.Permission, e => e.Operation);
        AclOperation[] implying = asked switch
        {
            Describe => [Read, Write, Delete, Alter],
            DescribeConfigs => [AlterConfigs],
            _ => [],
        };
        return applying.Count == 0 ? NoAclFound
            : mine[Deny].Intersect([asked, All]).Any() ? Denied
            : mine[Allow].Intersect([asked, All, .. implying]).Any() ? Allowed
            : NotAllowed;
    }

    private static Requester Who(string principal) => new(principal, "10.0.0.1", "10.0.0.1");

    private static Acl On(ResourcePattern resource, string principal, AclOperation what, AclPermission permission) =>
        new(resource, new(principal, "*", what, permission));

    private static AclTable Table(params Acl[] acls) =>
        AclTable.Empty.With(acls.GroupBy(acl => acl.Resource, acl => acl.Entry, ResourceAcls.Of));

    private static AccessVerdict Judge(
        Authorizer authorizer, AclTable acls, string principal, AclOperation operation, string topic = "orders") =>
        authorizer.Judge(acls, Who(principal), operation, ResourceType.Topic, topic);
}
