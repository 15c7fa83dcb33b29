using Reference.Checking;
using Reference.Specifications.Catalog;
using Reference.Worlds.Breaking;
using Reference.Worlds.Catalog;

namespace Reference.Systematic.Breaking;

/// <summary>Tests that the hostile worlds notice a wrong form of each rule of the brokers' cores,
/// even of those that <c>break</c> misses.</summary>
public class HostileBreakTests
{
    [Theory, Trait("Tier", "Nightly")]
    [InlineData("spec-replica"), InlineData("spec-controller"), InlineData("spec-registrar")]
    [InlineData("spec-group-coordinator"), InlineData("spec-group-consumer"), InlineData("spec-transactions")]
    public void A_wrong_form_of_each_rule_is_noticed(string name)
    {
        var world = SpecifiedWorlds.All.Single(w => w.Name == name);
        var core = world.Cores[0];
        // No input leads to CTRL-MIX-15, which a host asks for. MixedWorldTests break it.
        var rulesOfInputs = NaiveForm.RulesOf(core).Except(["CTRL-MIX-15"]);

        var unnoticed = rulesOfInputs.Where(rule => !NaiveForm.Of(rule, [core]).Any(form =>
            StageOf(rule, Rules.Correct.With(form.Subclass)).Simulate(seed: 1, runs: 100).Found is not null));

        Assert.Equal("", string.Join(' ', unnoticed));

        Stage StageOf(string rule, Rules rules) => rule[..rule.LastIndexOf('-')] switch
        {
            "CTRL-REACH" => SpecifiedWorlds.All.Single(w => w.Name == "spec-probes").Unguarded(new(rules, [])),
            _ when rule == "CTRL-LEAD-10" => TimedClusterWorlds.Busy.Make(rules, [], null),
            _ when rule == "CTRL-LEAD-11" =>
                SpecifiedWorlds.All.Single(w => w.Name == "spec-disks").Unguarded(new(rules, [])),
            "REPL-FORGET" => CompactionWorlds.Entry("compaction-delete", rule == "REPL-FORGET-2"
                ? new(typeof(Reference.Worlds.Zoo.MissesTombstone)) : null).Unguarded(new(rules, [])),
            "CTRL-MIX" => SpecifiedWorlds.All.Single(w => w.Name == "spec-mixed").Unguarded(new(rules, [])),
            _ => world.Unguarded(new(rules, [])),
        };
    }
}
