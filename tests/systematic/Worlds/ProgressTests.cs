using Reference.Checking;
using Reference.Worlds.Catalog;
using static Reference.Systematic.Worlds.StallingCores;

namespace Reference.Systematic.Worlds;

public class ProgressTests
{
    [Theory, InlineData("heal-partition"), InlineData("heal-service")]
    [InlineData("heal-group"), InlineData("heal-group-static"), InlineData("heal-group-stalled")]
    [InlineData("heal-group-outage"), InlineData("heal-writes"), InlineData("heal-load"), InlineData("heal-cluster")]
    [Trait("Tier", "Full")]
    public void Correct_rules_recover_from_random_faults(string world)
    {
        var result = Check(world).World.Make(Rules.Correct, [], null).Simulate(seed: 1, runs: 30, stepsPerRun: 100);
        Assert.Null(result.Found);
        Assert.InRange(result.Reached["recovered"], 15, 30);
    }

    [Theory]
    [InlineData("heal-partition", typeof(NeverExpandsIsr), "REPL-LIVE-1")]
    [InlineData("heal-partition", typeof(WaitsForDeadFollower), "REPL-LIVE-2")]
    [InlineData("heal-partition", typeof(NeedsSpareReplica), "REPL-LIVE-2")]
    [InlineData("heal-service", typeof(RefusesLatestZxid), "COORD-LIVE-1")]
    [InlineData("heal-service", typeof(DropsWrites), "COORD-LIVE-2")]
    [InlineData("heal-service", typeof(KeepsInheritedSessions), "COORD-LIVE-3")]
    [InlineData("heal-group", typeof(KeepsInheritedMembers), "GROUP-LIVE-1")]
    [InlineData("heal-group", typeof(NeverFinishesLoading), "GROUP-LIVE-2")]
    [Trait("Rule", "REPL-LIVE-1"), Trait("Rule", "REPL-LIVE-2"), Trait("Rule", "GROUP-LIVE-1")]
    [Trait("Rule", "GROUP-LIVE-2"), Trait("Rule", "COORD-LIVE-1"), Trait("Rule", "COORD-LIVE-2")]
    [Trait("Rule", "COORD-LIVE-3")]
    public void A_wrong_rule_that_prevents_recovery_breaks_a_progress_property(string world, Type core, string rule)
    {
        var (check, rules) = (Check(world), Rules.Correct.With(core));
        var found = check.Find(rules, 1);
        Assert.Equal(rule, found?.Broken.Invariant);

        var stage = check.World.Make(rules, [], null);
        Assert.Contains("FAULTS STOP", Drawn(stage, stage.Shrink(found!)));
    }

    [Fact, Trait("Rule", "ZAB-LIVE-2"), Trait("Rule", "ZAB-ELECT-7")]
    [Trait("Tier", "Full")]
    public void Every_election_ends_after_two_crashes()
    {
        var explored = Checking.ExploredWorldTests.FixpointOf("election-ends-2");
        Assert.True(explored.Fixpoint, $"{explored}");
        Assert.NotEqual(0, explored.Reached["elected"]);
    }

    [Fact, Trait("Rule", "ZAB-LIVE-2"), Trait("Rule", "ZAB-ELECT-4")]
    public void Every_election_ends_if_one_voter_notices_that_its_candidate_is_dead()
    {
        var check = Check("election-ends-silent");
        if (check.Find(Rules.Correct, 1) is { } found)
            Assert.Fail(Drawn(check.World.Make(Rules.Correct, [], null), found));
    }

    [Fact, Trait("Rule", "ZAB-LIVE-2")]
    public void A_server_that_keeps_its_old_vote_in_a_later_round_causes_a_livelock()
    {
        var world = ProgressChecks.Livelock;
        var found = world.Explore(new(0, true, new())).Violation;
        Assert.Equal("ZAB-LIVE-2", found?.Broken.Invariant);

        var drawing = Drawn(world.Make(true), found!.In(world.Name));
        Assert.Matches("(?s)LOSES POWER.*RULE BROKEN HERE.*REPEAT FOREVER.*repeat their votes", drawing);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-7")]
    [Trait("Tier", "Full")]
    public void A_server_that_passes_on_the_votes_of_its_peers_causes_a_livelock()
    {
        var rules = Rules.Correct.With(typeof(PassesOnVotes));
        var explored = ElectionCheck.TwoCrashes.Explore(rules, seed: 0, new());
        Assert.Equal("ZAB-LIVE-2", explored.Violation?.Broken.Invariant);
    }

    private static ProgressCheck Check(string world) => ProgressChecks.All.Single(check => check.World.Name == world);

    private static string Drawn(Stage stage, Finding finding)
    {
        var text = new StringWriter();
        Story.Print(stage, finding, text);
        return text.ToString();
    }
}
