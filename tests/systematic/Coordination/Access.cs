using Reference.Coordination;
using Reference.Worlds.Services;

namespace Reference.Systematic.Coordination;

public class AccessTests
{
    private static readonly Identity Alice = new("digest", Reference.Coordination.Access.Digest("alice:secret"));
    private static readonly Identity ClientIp = new("ip", "10.1.2.3");

    private static AclList List(params Acl[] entries) => new([.. entries]);

    [Fact, Trait("Rule", "COORD-ACL-1")]
    public void An_ACL_entry_gives_its_permissions_only_to_the_callers_that_it_names()
    {
        var acl = List(new(Permissions.Read, "world", "anyone"), new(Permissions.Write, "digest", Alice.Id),
            new(Permissions.Create, "ip", "10.1.0.0/16"));
        Assert.True(Allows(Permissions.Read));
        Assert.False(Allows(Permissions.Write, ClientIp));
        Assert.True(Allows(Permissions.Write, ClientIp, Alice));
        Assert.True(Allows(Permissions.Create, ClientIp));
        Assert.False(Allows(Permissions.Create, new Identity("ip", "10.2.0.1")));
        Assert.False(Allows(Permissions.Delete, ClientIp, Alice));
        Assert.True(Allows(Permissions.Write | Permissions.Admin, Alice));

        bool Allows(Permissions wanted, params Identity[] callers) =>
            Reference.Coordination.Access.Allows(acl, wanted, [.. callers]);
    }

    [Fact, Trait("Rule", "COORD-ACL-2")]
    public void An_ACL_with_the_auth_scheme_expands_to_the_clients_authenticated_identities()
    {
        var auth = List(new Acl(Permissions.All, "auth", ""));
        Assert.Equal(List(new Acl(Permissions.All, "digest", Alice.Id)),
            Reference.Coordination.Access.Resolve(auth, [ClientIp, Alice]));
        Assert.Null(Reference.Coordination.Access.Resolve(auth, [ClientIp]));
        var named = new Acl(Permissions.All, "digest", Alice.Id);
        Assert.Equal(List(named, named), Reference.Coordination.Access.Resolve(List(named, auth.Entries[0]), [Alice]));
    }

    [Fact, Trait("Rule", "COORD-ACL-2")]
    public void An_invalid_ACL_is_refused_and_a_repeated_entry_is_stored_once()
    {
        Assert.Null(Reference.Coordination.Access.Resolve(AclList.Empty, []));
        Assert.Null(Reference.Coordination.Access.Resolve(List(new Acl(Permissions.All, "world", "someone")), []));
        Assert.Null(Reference.Coordination.Access.Resolve(List(new Acl(Permissions.All, "kerberos", "a")), []));
        Assert.Null(Reference.Coordination.Access.Resolve(List(new Acl(Permissions.All, "digest", "alice")), []));
        Assert.Null(Reference.Coordination.Access.Resolve(List(new Acl(Permissions.All, "ip", "10.1.0.0/33")), []));
        var twice = new Acl(Permissions.Read, "ip", "10.1.2.3");
        Assert.Equal(List(twice), Reference.Coordination.Access.Resolve(List(twice, twice with { }), []));
    }

    [Fact, Trait("Rule", "COORD-ACL-3")]
    public void A_digest_identity_contains_a_hash_instead_of_the_password()
    {
        Assert.Equal("super:xQJmxLMiHGwaqBvst5y6rkB6HQs=", Reference.Coordination.Access.Digest("super:admin"));
        Assert.Equal(Alice,
            Reference.Coordination.Access.Authenticate("digest", Requests.Bytes("alice:secret"), "10.1.2.3"));
        Assert.Equal(ClientIp, Reference.Coordination.Access.Authenticate("ip", Blob.None, "10.1.2.3"));
        Assert.Null(Reference.Coordination.Access.Authenticate("kerberos", Blob.None, "10.1.2.3"));
    }

    [Fact, Trait("Rule", "COORD-ACL-4")]
    public void Password_hashes_are_hidden_from_clients_that_may_not_administer_the_znode() =>
        Assert.Equal(List(new Acl(Permissions.Read, "digest", "alice:x"), new Acl(Permissions.Read, "world", "anyone")),
            Reference.Coordination.Access.Mask(
                List(new Acl(Permissions.Read, "digest", Alice.Id), new Acl(Permissions.Read, "world", "anyone"))));

    [Theory, Trait("Rule", "COORD-ACL-5")]
    [InlineData("10.1.2.3", "10.1.2.3", true)]
    [InlineData("10.1.2.3", "10.1.2.4", false)]
    [InlineData("10.1.0.0/16", "10.1.255.255", true)]
    [InlineData("10.1.0.0/17", "10.1.128.0", false)]
    [InlineData("0.0.0.0/0", "192.168.1.1", true)]
    [InlineData("::1", "::1", true)]
    [InlineData("::1", "0:0:0:0:0:0:0:1", true)]
    [InlineData("fe80::/10", "fe80::1%eth0", true)]
    [InlineData("2001:db8::/32", "2001:db9::1", false)]
    [InlineData("127.0.0.1", "::ffff:127.0.0.1", true)]
    [InlineData("127.0.0.1", "::1", false)]
    [InlineData("10.1.2.3", "nobody", false)]
    public void An_IP_prefix_in_CIDR_notation_matches_only_the_addresses_in_its_range(
        string prefix, string address, bool holds) =>
        Assert.Equal(holds, IpPrefix.Contains(prefix, address));

    [Theory, Trait("Rule", "COORD-ACL-5")]
    [InlineData("10.1.2")]
    [InlineData("10.1.2.256")]
    [InlineData("10.1.2.3/33")]
    [InlineData("10.1.2.3/-1")]
    [InlineData("::1/129")]
    [InlineData("1:2:3")]
    [InlineData("::1::")]
    [InlineData("12345::")]
    [InlineData("10.1.2.3::")]
    [InlineData("")]
    public void An_invalid_address_or_prefix_length_is_rejected(string prefix) =>
        Assert.False(IpPrefix.IsValid(prefix));
}
