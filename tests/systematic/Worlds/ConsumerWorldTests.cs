using Reference.Checking;
using Reference.Worlds.Groups;
using Reference.Worlds.Zoo;
using static Reference.Worlds.Catalog.ConsumerWorlds;

namespace Reference.Systematic.Worlds;

/// <summary>Checks the consumer protocol. The tests of the published state counts explore its correct rules.</summary>
public class ConsumerWorldTests
{
    [Fact, Trait("Rule", "GROUP-INV-14"), Trait("Rule", "GROUP-ASSIGN-4")]
    public void A_former_owner_commits_if_a_partition_is_freed_within_its_epoch()
    {
        var world = Entry("consumers", Three);

        var found = world.Explore(new(Rules.Correct.With(typeof(FreesWithinEpoch)), []), 0, new(Workers: 1)).Violation;

        Assert.Equal("GROUP-INV-14", found?.Broken.Invariant);
        Assert.Null(world.Unguarded(new(Rules.Correct, [])).Replay(found!.In(world.Name).Moves).Broken);
    }

    [Fact, Trait("Rule", "GROUP-INV-13")]
    public void A_partition_gets_two_readers_if_a_heartbeat_omits_one_that_the_member_is_about_to_read()
    {
        var setup = Faulty with { AssignsLate = true, FailedWrites = 0, Failovers = 0 };

        var found = Entry("consumers", setup).Explore(new(Rules.Correct, ["GROUP-INV-13"]), 0, new(Workers: 1));

        Assert.Equal("GROUP-INV-13", found.Violation?.Broken.Invariant);
    }

    [Fact, Trait("Rule", "GROUP-INV-15"), Trait("Rule", "GROUP-INV-16"), Trait("Rule", "GROUP-INV-17")]
    [Trait("Rule", "GROUP-LIVE-3"), Trait("Tier", "Full")]
    public void Random_runs_reach_every_goal_and_break_nothing() => Walk(runs: 20);

    [Fact, Trait("Tier", "Nightly")]
    public void Many_random_runs_break_nothing() => Walk(runs: 400);

    private static void Walk(int runs)
    {
        var results = Walked
            .Select(world => world.Unguarded(new(Rules.Correct, [], Narrates: false)).Simulate(1, runs, null, 80))
            .ToList();

        Assert.All(results, result => Assert.True(result.Found is null, result.ToString()));
        Assert.All(ConsumerWorld.Goals, goal => Assert.Contains(results, result => result.Reached[goal] > 0));
    }
}
