using Reference.Specifications.Catalog;
using Reference.Systematic.Spec;
using Reference.Worlds.Breaking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Breaking;

/// <summary>Tests that no core and no rule drops out of the checks, unless the manual says so.</summary>
public class RuleCatalogTests
{
    private const string Renew = "dotnet run -c Release --project tests/systematic -- gaps";

    [Fact]
    public void Every_core_has_a_world_that_applies_its_rules() => Assert.All(CoreCatalog.All, core =>
        Assert.Contains(RuleCatalog.WorldsOf(core),
            world => NaiveForm.RulesOf(core).Any(rule => RuleCatalog.Applies(world, rule))));

    [Fact]
    public void A_name_in_a_saved_run_stands_for_one_world() => Assert.Empty(
        RuleCatalog.Worlds.Concat(ZooBugs.All.Select(bug => bug.Simulation))
            .GroupBy(world => world.Name, world => world.About).Where(same => same.Distinct().Count() > 1)
            .Select(same => same.Key));

    [Fact]
    public void The_gaps_name_each_rule_of_a_core_that_break_cannot_try() =>
        Assert.True(GapsPage.Untried() == GapsPage.UntriedPart.Read(), $"spec/gaps.md is stale: {Renew} RULE");

    /// <summary>Controllers, replicas and the coordination service take long, so they are left to the night and to
    /// <see cref="HostileBreakTests"/>.</summary>
    [Fact, Trait("Tier", "Full")]
    public void Break_notices_the_wrong_rules_of_ZAB_producers_groups_and_the_small_cores()
    {
        var gaps = GapsPage.ReadUnnoticed();
        AssertAsListed(id =>
            !gaps.Contains(id) && id.Split('-') is not (["CTRL" or "COORD", ..] or ["REPL", not "IDEM", _]));
    }

    [Fact, Trait("Tier", "Nightly")]
    public void Break_notices_a_wrong_rule_if_and_only_if_it_is_not_a_listed_gap() => AssertAsListed(_ => true);

    private static void AssertAsListed(Func<string, bool> isTried)
    {
        var (gaps, rules) = (GapsPage.ReadUnnoticed(), GapsPage.RulesOf(RuleKind.Breakable).ToList());

        var changed = rules.Where(rule => isTried(rule.Id))
            .Where(rule => RuleCatalog.IsNoticed(rule, GapsPage.Runs) == gaps.Contains(rule.Id))
            .Select(rule => rule.Id).ToList();

        Assert.Empty(gaps.Except(rules.Select(rule => rule.Id)));
        Assert.True(changed is [], $"if the change is meant: {Renew} {string.Join(' ', changed)}");
    }
}
