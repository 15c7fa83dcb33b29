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
    public void Every_protocol_state_machine_runs_in_some_simulation() => Assert.All(CoreCatalog.All, core =>
        Assert.Contains(RuleCatalog.WorldsOf(core),
            world => NaiveForm.RulesOf(core).Any(rule => RuleCatalog.Applies(world, rule))));

    [Fact]
    public void Different_simulations_have_different_names() => Assert.Empty(
        RuleCatalog.Worlds.Concat(ZooBugs.All.Select(bug => bug.Simulation))
            .GroupBy(world => world.Name, world => world.About).Where(same => same.Distinct().Count() > 1)
            .Select(same => same.Key));

    [Fact]
    public void Gaps_md_lists_each_protocol_rule_that_the_break_command_cannot_override() =>
        Assert.True(GapsPage.Untried() == GapsPage.UntriedPart.Read(), $"spec/gaps.md is stale: {Renew} RULE");

    /// <summary>Controllers, replicas and the coordination service take long, so they are left to the night and to
    /// <see cref="HostileBreakTests"/>.</summary>
    [Fact, Trait("Tier", "Full")]
    public void The_break_command_detects_an_injected_bug_in_each_rule_whose_search_is_short()
    {
        var gaps = GapsPage.ReadUnnoticed();
        AssertAsListed(id =>
            !gaps.Contains(id) && id.Split('-') is not (["CTRL" or "COORD", ..] or ["REPL", not "IDEM", _]));
    }

    [Fact, Trait("Tier", "Nightly")]
    public void Gaps_md_lists_exactly_the_rules_whose_injected_bugs_go_undetected() => AssertAsListed(_ => true);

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
