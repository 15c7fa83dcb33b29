using Reference.Checking.Playing;
using Reference.Worlds.Catalog;
using Reference.Worlds.Playground;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Playground;

/// <summary>Tests that a user can switch protocol rules off and on in a simulation.</summary>
public class ScenarioTests
{
    [Fact]
    public void Every_simulation_starts_with_all_rules_on() =>
        Assert.All(Scenario.Worlds, world => Assert.True(new Scenario(world.Name).CanStart()));

    [Fact]
    public void Simulations_with_the_same_name_have_the_same_limits() =>
        Assert.All(WorldCatalog.All.Concat(ZooBugs.All.Select(bug => bug.Simulation)),
            world => Assert.Equal(world.About, new Scenario(world.Name).About));

    [Fact]
    public void Switching_a_rule_off_injects_the_simulations_known_bug_for_that_rule() => Assert.All(ZooBugs.All, bug =>
    {
        var correct = Scenario.OfBug(bug.Id).Toggle(bug.Rule);
        Assert.Equal(new(bug.World), correct);
        Assert.Contains(bug.Rule, correct.Rules);
        Assert.Equal(bug.Rule, correct.Toggle(bug.Rule).Bug?.Rule);
    });

    [Fact]
    public void A_rule_without_a_known_bug_gets_the_wrong_version_of_its_saved_run() =>
        Assert.All(SavedRuns.All.Select(run => new Scenario(run.World, run.Off)).Where(s => s.Bug is null),
            saved => Assert.Equal(saved, new Scenario(saved.World).Toggle(saved.RulesOff[0])));

    [Fact]
    public void Several_bugs_in_one_state_machine_each_break_an_invariant()
    {
        const string Off = "ZAB-DISC-7/IsAhead/never,B2,ZAB-ELECT-9/IsSupported/always";
        foreach (var bug in (string[])["B2", "A11", "A13"])
        {
            var run = SavedRuns.OfBug(bug)!;
            Assert.NotNull(new Scenario(run.World, Off).Stage().Replay(MoveText.Read(run.Moves)).Broken);
        }
    }

    [Fact]
    public void A_rule_can_be_switched_off_beside_a_known_bug()
    {
        Assert.Equal(["ZAB-SYNC-9", "ZAB-BCAST-4"], Scenario.OfBug("B2").Toggle("ZAB-BCAST-4").RulesOff);
        Assert.Equal(["REPL-ACK-3", "REPL-IDEM-1"], Scenario.OfBug("D10").Toggle("REPL-IDEM-1").RulesOff);
    }

    [Fact]
    public void Unknown_names_and_impossible_combinations_are_rejected()
    {
        Scenario[] wrong = [new("none"), new("zab", "Z9"), new("zab", "D1"), new("zab", "B2,C3"), new("zab", "a/b/c")];
        Assert.All(wrong, scenario => Assert.Throws<InvalidDataException>(scenario.Stage));
    }
}
