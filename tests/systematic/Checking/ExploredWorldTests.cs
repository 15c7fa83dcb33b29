using System.Collections.Concurrent;
using Reference.Checking;
using Reference.Systematic.Manual;
using Reference.Worlds.Catalog;

namespace Reference.Systematic.Checking;

/// <summary>Explores every listed world, and compares the results with docs/reference/states.md.</summary>
public class ExploredWorldTests
{
    private const long Small = 2_000, Medium = 20_000, Large = 1_000_000, Beginning = 5_000;
    private const string Advice = "if the change is meant: dotnet run -c Release --project tests/systematic -- states";

    private static readonly Dictionary<string, StateCount> Published = StateCounts.Read();
    private static readonly ConcurrentDictionary<string, Lazy<Exploration>> Fixpoints = [];

    /// <summary>Explores a listed world once for all tests. It must have its published fixpoint.</summary>
    internal static Exploration FixpointOf(string name)
    {
        var found = Fixpoints.GetOrAdd(name, _ => new(() => Explore(name, new()))).Value;
        Assert.True(StateCount.Of(name, found) == Published[name], $"{found}; {Advice} {name}");
        return found;
    }

    public static TheoryData<string> Between(long above, long atMost) =>
        [.. Published.Values.Where(count => SizeOf(count) > above && SizeOf(count) <= atMost).Select(c => c.World)];

    public static TheoryData<string> LongFixpoints => [.. Published.Values
        .Where(count => count is { IsFixpoint: true, States: <= Large } && SizeOf(count) > Medium)
        .Select(count => count.World)];

    [Fact]
    public void Every_listed_world_has_a_published_count() =>
        Assert.Equal(StateCounts.Worlds.Select(world => world.Name).Order(), Published.Keys.Order());

    [Theory, InlineData("oracle-2-2"), InlineData("isr-crash"), InlineData("isr-3"), InlineData("election-ends-1")]
    public void The_name_of_a_removed_world_stands_for_one_with_a_fixpoint(string name) =>
        Assert.True(Published[ExploredWorlds.All.Single(world => world.HasName(name)).Name].IsFixpoint);

    [Theory, MemberData(nameof(Between), 0L, Small)]
    public void A_small_world_has_its_published_number_of_states(string name) => Assert.True(FixpointOf(name).Fixpoint);

    [Theory, MemberData(nameof(Between), Small, Medium), Trait("Tier", "Nightly")]
    [InlineData("full-1")]
    public void A_larger_world_has_its_published_number_of_states(string name) =>
        A_small_world_has_its_published_number_of_states(name);

    [Theory, MemberData(nameof(LongFixpoints)), Trait("Tier", "Nightly")]
    [InlineData("failover-crash"), InlineData("failover-silent"), InlineData("failover-stall")]
    [InlineData("failover-slow-disks"), InlineData("ensemble-id-fault"), InlineData("ensemble-id-upgrade")]
    [InlineData("cluster-seat"), InlineData("cluster-kill"), InlineData("lost-disk")]
    public void A_long_search_has_its_published_number_of_states(string name) =>
        A_small_world_has_its_published_number_of_states(name);

    /// <summary>The command <c>states</c> explores the rest of these worlds.</summary>
    [Theory, MemberData(nameof(Between), Medium, long.MaxValue), Trait("Tier", "Nightly")]
    public void The_first_states_of_a_large_world_break_no_invariant(string name) =>
        Assert.InRange(Explore(name, new(MaxStates: Beginning)).States, Beginning, long.MaxValue);

    [Fact]
    [Trait("Tier", "Full")]
    public void Another_seed_gives_the_same_number_of_states()
    {
        var world = ExploredWorlds.All.Single(w => w.Name == "oracle-1");
        var (one, other) = (FixpointOf(world.Name), world.Explore(new(7, true, new())));
        Assert.Equal((one.States, one.Transitions, one.Depth), (other.States, other.Transitions, other.Depth));
        Assert.NotEqual(one.Chain, other.Chain);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void The_same_seed_gives_the_same_state_hashes_with_any_number_of_workers()
    {
        var world = ExploredWorlds.All.Single(w => w.Name == "oracle-1");
        Assert.Single(Enumerable.Range(0, 4)
            .Select(run => world.Explore(new(5, true, new(Workers: 1 + run % 2))).Chain).Distinct());
    }

    private static long SizeOf(StateCount count) =>
        count.IsFixpoint && !StateCounts.Worlds.Any(w => w.Name == count.World && w.IsLong) ? count.States
        : long.MaxValue;

    private static Exploration Explore(string name, Bounds bounds)
    {
        var found = StateCounts.Worlds.Single(w => w.Name == name).Explore(new(0, true, bounds));
        Assert.True(found.Violation is null, found.ToString());
        return found;
    }
}
