using Reference.Checking;
using Reference.Worlds.Catalog;

namespace Reference.Systematic.Checking;

/// <summary>Counts all states of some small simulations, and compares the counts with the expected numbers.</summary>
public class ExploredWorldTests
{
    /// <summary>The test cases. Each consists of a simulation's name and the number of states that an exhaustive search
    /// is expected to visit.</summary>
    public static TheoryData<string, long> Counts => new()
    {
        { "election", 26_735 },
        { "oracle-1", 60_962 },
        { "oracle-2", 322_277 },
        { "oracle-1-snapshot", 279_905 },
        { "full-1", 1_477_627 },
        { "isr-small", 11_598 },
        { "isr-crash", 121_513 },
        { "producer", 281_077 },
        { "producer-2", 2_015_108 },
        { "load", 7_567 },
        { "group-2", 10_837 },
        { "group-2-crash", 109_430 },
    };

    [Theory, MemberData(nameof(Counts))]
    public void The_explorer_visits_every_state_of_a_small_world(string name, long states)
    {
        var found = ExploredWorlds.All.Single(w => w.Name == name).Explore(new(0, true, new()));
        Assert.True(found.Violation is null, found.ToString());
        Assert.True(found.Fixpoint, found.ToString());
        Assert.Equal(states, found.States);
    }

    [Fact]
    public void Another_seed_gives_the_same_number_of_states()
    {
        var world = ExploredWorlds.All.Single(w => w.Name == "oracle-1");
        var (one, other) = (world.Explore(new(0, true, new())), world.Explore(new(7, true, new())));
        Assert.Equal((one.States, one.Transitions, one.Depth), (other.States, other.Transitions, other.Depth));
        Assert.NotEqual(one.Chain, other.Chain);
    }

    [Fact]
    public void The_same_seed_gives_the_same_state_hashes_in_ten_explorations()
    {
        var world = ExploredWorlds.All.Single(w => w.Name == "oracle-1");
        Assert.Single(Enumerable.Range(0, 10)
            .Select(run => world.Explore(new(5, true, new(Workers: 1 + run % 2))).Chain).Distinct());
    }
}
