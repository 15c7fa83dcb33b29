using Reference.Checking;
using Reference.Coordination;
using Reference.Specifications.Services;
using Reference.Worlds.Catalog;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Specifications;

public class ServiceChecksTests
{
    public static TheoryData<string> Bugs => [.. ZooBugs.All.Where(bug => bug.Fits(Service)).Select(bug => bug.Id)];

    private static WorldEntry Service => ServiceChecks.All.Single(world => world.Name == "spec-service");

    [Fact, Trait("Tier", "Full")]
    public void A_client_may_be_the_superuser_both_by_skipACL_and_by_its_password() => Assert.Null(Service
        .Unguarded(new(Rules.Correct, [])).Simulate(seed: 1861563720, runs: 20, stepsPerRun: 1000).Found);

    [Theory, MemberData(nameof(Bugs)), Trait("Tier", "Full")]
    public void The_specification_finds_each_known_bug_of_the_coordination_service(string id)
    {
        var rules = ZooBugs.Find(id)!.AddTo(Rules.Correct);

        var result = Service.Unguarded(new(rules, [])).Simulate(seed: 1, runs: 1000);

        Assert.NotNull(result.Found);
    }

    [Theory]
    [InlineData(typeof(IgnoresSlowLinks), "COORD-INV-27"), InlineData(typeof(RenewsOnSlowLinks), "COORD-TIME-2")]
    public void Random_runs_find_a_planted_bug_in_session_expiry(Type wrong, string rule) => Assert.Equal(rule,
        Service.Unguarded(new(Rules.Correct.With(wrong), [])).Simulate(seed: 1, runs: 300).Found?.Broken.Invariant);

    private sealed class IgnoresSlowLinks(Settings settings) : Server(settings)
    {
        protected override Leadership PauseTimeouts(Leadership l, ServerId server, Moment at) => l;
    }

    private sealed class RenewsOnSlowLinks(Settings settings) : Server(settings)
    {
        protected override Leadership PauseTimeouts(Leadership l, ServerId server, Moment at) =>
            base.PauseTimeouts(base.PauseTimeouts(l, server, at with { NowMs = 0 }), server, at);
    }
}
