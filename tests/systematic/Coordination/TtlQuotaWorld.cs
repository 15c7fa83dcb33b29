using Reference.Checking;
using Reference.Coordination;
using Reference.Worlds.Services;

namespace Reference.Systematic.Coordination;

public class TtlQuotaWorldTests
{
    [Fact, Trait("Rule", "COORD-TTL-2"), Trait("Rule", "COORD-QUOTA-2"), Trait("Tier", "Full")]
    public void Model_checking_of_TTLs_and_quotas_finds_no_violation_and_reaches_every_coverage_goal()
    {
        var found = Explore(settings => new(settings));

        Assert.Null(found.Violation);
        Assert.True(found.Fixpoint);
        Assert.All(TtlQuotaWorld.Goals, goal => Assert.True(found.Reached.GetValueOrDefault(goal) > 0, goal));
    }

    [Fact, Trait("Rule", "COORD-INV-29"), Trait("Tier", "Full")]
    public void Model_checking_finds_a_server_whose_writes_do_not_restart_the_TTL() =>
        Assert.Equal("COORD-INV-29", Explore(s => new CountsFromCreation(s)).Violation?.Broken.Invariant);

    [Fact, Trait("Rule", "COORD-INV-32"), Trait("Tier", "Full")]
    public void Model_checking_finds_a_server_that_ignores_byte_quotas() =>
        Assert.Equal("COORD-INV-32", Explore(s => new LimitsOnlyZnodes(s)).Violation?.Broken.Invariant);

    [Fact, Trait("Rule", "COORD-INV-33"), Trait("Tier", "Full")]
    public void Model_checking_finds_a_server_that_expires_only_TTL_znodes_that_have_had_children() =>
        Assert.Equal("COORD-INV-33", Explore(s => new WaitsForChildren(s)).Violation?.Broken.Invariant);

    private static Exploration Explore(Func<Settings, Server> make) => Explorer.Run(
        new WorldModel<TtlQuotaWorld>(() => TtlQuotaWorld.Start(make, requests: 3, ticks: 2, elections: 0)),
        new(Workers: 1));

    private sealed class CountsFromCreation(Settings settings) : Server(settings)
    {
        protected override bool HasExpired(Node node, Moment at) =>
            node is { TtlMs: > 0, Children.IsEmpty: true } && at.WallMs - node.CtimeMs > node.TtlMs;
    }

    private sealed class LimitsOnlyZnodes(Settings settings) : Server(settings)
    {
        protected override bool ExceedsQuota(Tree tree, string path, int znodes, int bytes) =>
            base.ExceedsQuota(tree, path, znodes, 0);
    }

    private sealed class WaitsForChildren(Settings settings) : Server(settings)
    {
        protected override bool HasExpired(Node node, Moment at) => node.Creations > 0 && base.HasExpired(node, at);
    }
}
