using Reference.Specifications.Catalog;
using Reference.Systematic.Architecture;
using Reference.Systematic.Spec;
using Reference.Worlds.Catalog;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Breaking;

/// <summary>Tests that no core and no rule drops out of the checks, unless the manual says so.</summary>
public class RuleCatalogTests
{
    private const string Renew = "dotnet run -c Release --project tests/systematic -- gaps";

    [Fact]
    public void The_blind_spots_name_exactly_the_cores_without_a_world()
    {
        var cores = CoreCatalog.All.Where(core => !RuleCatalog.WorldsOf(core).Any()).Select(core => $"`{core.Name}`");

        Assert.Contains($"No world runs {string.Join(" or ", cores)},",
            File.ReadAllText(Path.Combine(RuleIndex.Root(), "docs/check/checks.md")));
    }

    [Fact]
    public void A_name_in_a_saved_run_stands_for_one_world() => Assert.Empty(
        RuleCatalog.Worlds.Concat(ZooBugs.All.Select(bug => bug.Simulation))
            .GroupBy(world => world.Name, world => world.About).Where(same => same.Distinct().Count() > 1)
            .Select(same => same.Key));

    [Fact]
    public void The_gaps_name_each_rule_of_a_core_that_break_cannot_try() =>
        Assert.True(GapsPage.Untried() == GapsPage.UntriedPart.Read(), $"spec/gaps.md is stale: {Renew} RULE");

    [Fact, Trait("Tier", "Full")]
    public void Break_notices_every_wrong_rule_that_is_not_a_listed_gap() => AssertResults(ofGaps: false);

    [Fact, Trait("Tier", "Nightly")]
    public void Break_notices_no_listed_gap() => AssertResults(ofGaps: true);

    private static void AssertResults(bool ofGaps)
    {
        var (gaps, rules) = (GapsPage.ReadUnnoticed(), GapsPage.RulesOf(RuleKind.Breakable).ToList());

        var changed = rules.Where(rule => gaps.Contains(rule.Id) == ofGaps)
            .Where(rule => RuleCatalog.IsNoticed(rule, GapsPage.Runs) == ofGaps).Select(rule => rule.Id).ToList();

        Assert.Empty(gaps.Except(rules.Select(rule => rule.Id)));
        Assert.True(changed is [], $"if the change is meant: {Renew} {string.Join(' ', changed)}");
    }
}
