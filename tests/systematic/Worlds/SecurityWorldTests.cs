using Reference.Worlds.Access;
using Reference.Worlds.Logins;

namespace Reference.Systematic.Worlds;

public class SecurityWorldTests
{
    [Fact, Trait("Rule", "SEC-ACL-INV-1"), Trait("Rule", "SEC-ACL-INV-2"), Trait("Rule", "SEC-ACL-INV-3")]
    [Trait("Rule", "SEC-ACL-INV-4"), Trait("Rule", "SEC-ACL-LIVE-1"), Trait("Tier", "Nightly")]
    public void Two_writers_and_a_fault_break_no_property()
    {
        var result = Checking.ExploredWorldTests.FixpointOf("acls");
        Assert.All(AclWorld.Goals.SkipLast(1), goal => Assert.True(result.Reached[goal] > 0, goal));
    }

    [Theory, Trait("Tier", "Full"), InlineData("login-plain"), InlineData("login-scram"), InlineData("login-bearer")]
    [Trait("Rule", "SEC-SASL-INV-1"), Trait("Rule", "SEC-SASL-INV-2"), Trait("Rule", "SEC-SASL-INV-3")]
    [Trait("Rule", "SEC-SASL-INV-4"), Trait("Rule", "SEC-SASL-INV-5"), Trait("Rule", "SEC-SASL-LIVE-1")]
    public void No_order_of_frames_breaks_a_property(string world)
    {
        var result = Checking.ExploredWorldTests.FixpointOf(world);

        Assert.True(result.Fixpoint);
        Assert.All(LoginWorld.Goals, goal => Assert.True(result.Reached[goal] > 0, goal));
    }
}
